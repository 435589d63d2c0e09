import { isSealed } from '../../../lib/sealing/sealed-value.ts'
import type { RequestView } from '../../../core/contract/request-views.ts'
import { openPage } from '../../app/route.ts'
import { useStoredDraft } from '../../data/stored-drafts.ts'
import { Action } from '../../parts/action.tsx'
import { EntryChanges } from '../../parts/diff.tsx'
import { pathHref } from '../../parts/format-text.ts'
import { changesOf, type Draft, draftName, type Edits, unsentKeys, withoutSecrets } from '../config/edits.ts'
import { type SetPage, useSetPage } from '../config/set-page.ts'
import { typedTextOf } from '../config/typed-value.ts'
import { requestedReview } from '../config/unsent-bar.tsx'
import { newIdempotencyKey } from './send-request.ts'

type Change = RequestView['changes'][number]

/** Loads the entries that the author saw. They are empty if the ConfigSet was new or that version has expired. */
function useBase({ base }: RequestView, change: Change | undefined) {
  const version = change && (change.from ?? base[change.path])
  const { data, problem } = useSetPage(version ? change?.path : undefined, version)
  const isMissing = problem !== undefined
  return { items: data?.items ?? [], isLoaded: !version || data !== undefined || isMissing, isMissing }
}

/** Converts a request's change back to the edits of a ConfigSet's page. */
function editsOf({ set, remove, seal = [], unseal = [] }: Change, items: SetPage['items']): Edits {
  const sealedAsTheyAre = items
    .filter(({ key }) => seal.includes(key))
    .map(({ key, value }) => [key, value] as const)
  const written = [...sealedAsTheyAre, ...Object.entries(set)].map(([key, value]) => {
    const isToSeal = seal.includes(key) || isSealed(value)
    return [key, { ...typedTextOf(value), ...((isToSeal || unseal.includes(key)) && { seal: isToSeal }) }]
  })
  return Object.fromEntries([...written, ...remove.map(key => [key, null])])
}

/** Shows a change as it was requested, for a request that has no plan to compare with the present. */
export function RequestedChange({
  request,
  change,
}: {
  readonly request: RequestView
  readonly change: Change
}) {
  const { items, isLoaded, isMissing } = useBase(request, change)
  const edits = editsOf(change, items)
  // A removal is listed only for a key with an old value.
  const old = isMissing ? change.remove.map(key => ({ key, value: 'unknown' })) : items
  return (
    <section>
      <h3>{change.path}</h3>
      {isLoaded ? (
        <EntryChanges changes={changesOf(edits, old)} isSecret={key => edits[key]?.seal === true} />
      ) : (
        <p class="quiet">Loading…</p>
      )}
      {isMissing && <p class="quiet">The old values are not available.</p>}
    </section>
  )
}

/** Opens a request in the editor of its ConfigSet, which merges what others have changed since. */
export function EditRequest({ request }: { readonly request: RequestView }) {
  const { id, title, review, changes, documents, base, unless } = request
  const [change] = changes.length === 1 && documents === undefined ? changes : []
  const { items, isLoaded } = useBase(request, change)
  const [unsent, keep] = useStoredDraft<Draft>(draftName(change?.path ?? ''))
  if (change === undefined || !base[change.path] || !isLoaded) return null
  const { path } = change
  const open = async (): Promise<void> => {
    const edits = editsOf(change, items)
    const seen = items.filter(({ key }) => Object.hasOwn(edits, key)).map(({ key, value }) => [key, value])
    const submission = { message: title, idempotencyKey: newIdempotencyKey(), request: { id, review } }
    const draft = { edits, begun: Object.fromEntries(seen), dropped: [], submission }
    keep(
      draft,
      withoutSecrets(draft, () => false),
    )
    openPage(pathHref(path))
    requestedReview.set(path)
  }
  const hasUnsent = unsent !== undefined && unsentKeys(unsent).length > 0
  return (
    <Action
      verb="edit"
      object="this request"
      disabledReason={
        unless?.submit ?? (hasUnsent ? `send or discard your changes in ${path} first` : undefined)
      }
      effect={`This opens the request in the editor of ${path}, where you can merge later changes of its keys. The request stays as it is until you select Update.`}
      act={open}
    />
  )
}
