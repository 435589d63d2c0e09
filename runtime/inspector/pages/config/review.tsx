import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import type { DiffView, GroupView } from '../../../core/contract/views.ts'
import { unreplacedWarnings } from '../../../core/contract/preview-warnings.ts'
import { isSealed } from '../../../lib/sealing/sealed-value.ts'
import { secretKeys, isLikelySecret } from '../../../core/manifest/detect-secrets.ts'
import { openPage } from '../../app/route.ts'
import { send, Problem, problemOf } from '../../data/api.ts'
import { usePermissionBlocker } from '../../data/session.ts'
import { useStore } from '../../data/store.ts'
import { requestedReview, reviewProblem } from './unsent-bar.tsx'
import { WhitespaceWarning } from './whitespace.tsx'
import { Action } from '../../parts/action.tsx'
import { EntryChanges } from '../../parts/diff.tsx'
import { namesText, plural } from '../../parts/format-text.ts'
import { PreviewedAction } from '../../parts/previewed-action.tsx'
import { type AffectedGroups, layersOf, useAffectedGroups } from '../groups/affected-groups.ts'
import { type Change, changeCommands } from './change-commands.ts'
import { ConcurrentChanges } from './concurrent-changes.tsx'
import { SyntaxWarnings } from './editor/syntax-warnings.tsx'
import { changesOf, type Edits, type Submission } from './edits.ts'
import { Rehearsal } from './rehearsal.tsx'
import { sendRequest } from '../requests/send-request.ts'
import { SealChoices, sealingOf, storedValues } from './seal-choices.tsx'
import type { IsSecret } from './secrets.ts'
import { parseTypedText } from './typed-value.ts'
import type { Editing } from './use-edits.ts'
import type { BaseVersion } from './base-version.tsx'
import { MESSAGE_LENGTH_MAX } from '../../../core/contract/change-message.ts'
import { GroupEffects } from '../../parts/group-effects.tsx'
import { WithWarnings } from '../../parts/findings.tsx'
import { JumpChoice, jumpSearch, jumpsNamedIn } from '../../parts/jump-choice.tsx'

interface ReviewProps {
  readonly start: BaseVersion
  readonly edits: Edits
  readonly editing: Editing
  readonly isSecret: IsSecret
  readonly approvals: number
}

/** Central is asked only after the user stops typing. */
const DEBOUNCE_MS = 500

/** Shows the changes, their impact and a rehearsal before anything is sent. */
export function Review({ start, edits, editing, isSecret: isKnownSecret, approvals }: ReviewProps) {
  const { set, from } = start
  const { forget: done, submission, setMessage } = editing
  const { message = '', request } = submission
  const reach = useAffectedGroups(group => layersOf(group).includes(set.path))
  const changes = changesOf(edits, set.items)
  const wrong = Object.entries(edits).find(([, text]) => text !== null && 'problem' in parseTypedText(text))
  const denied = usePermissionBlocker(`configset${set.path}`)
  // Typing the same value that another user has just set overwrites nothing.
  const concurrentChanges = editing.concurrentChanges.filter(({ key }) =>
    changes.some(one => one.key === key),
  )
  const others = `${namesText(concurrentChanges.map(({ key }) => key))} changed while you were editing`
  const unreadable = wrong && `the value of ${wrong[0]} is invalid`
  const disabledReason =
    denied ?? start.disabledReason ?? unreadable ?? (concurrentChanges.length > 0 ? others : undefined)
  const written = Object.fromEntries(
    changes.flatMap(({ key, after }) => (after === undefined ? [] : [[key, after]])),
  )
  const likely = secretKeys(written)
  const [isUrgent, setUrgent] = useState(false)
  const body = {
    set: written,
    remove: changes.filter(({ op }) => op === 'removed').map(({ key }) => key),
    ...sealingOf(edits, Object.keys(written), likely),
  }
  const { effect, allowJump, choice } = useJumpChoice(
    start,
    reach.groups,
    wrong === undefined ? body : undefined,
  )
  const willSeal = sealPredicate(start, edits, effect, likely, isKnownSecret)
  const isSecret: IsSecret = key => isKnownSecret(key) || willSeal(key)
  useSealedMarks(set, reach, edits, effect, editing.edit)
  // A secret would appear in the shell history and the process list.
  const hasSecret = Object.entries(written).some(
    ([key, value]) => isSecret(key) || isLikelySecret(key, value) || edits[key]?.seal !== undefined,
  )
  const command =
    hasSecret || request ? {} : changeCommands(set.path, body, from, message.trim(), isUrgent, allowJump)
  useReportedProblem(set.path, disabledReason, effect)
  return (
    <section class="review">
      <ReviewHeading path={set.path} />
      <EntryChanges changes={changes} isSecret={isSecret} />
      <WhitespaceWarning values={body.set} />
      <ConcurrentChanges changes={concurrentChanges} isSecret={isSecret} editing={editing} />
      <SealChoices {...{ set, edits, changes, likely, willSeal }} edit={editing.edit} />
      <p>{isUrgent ? URGENT_EFFECT : reach.text}</p>
      <RequestNote {...{ approvals, request }} />
      {approvals === 0 && !request && <UrgentChoice {...{ isUrgent, setUrgent }} />}
      <MessageField {...{ message, setMessage }} isRequired={isUrgent} />
      <div class="actions">
        <ApplyAction
          {...{ start, isUrgent, isSecret, done, allowJump }}
          change={body}
          count={changes.length}
          message={message.trim()}
          effect={reach.text}
          disabledReason={disabledReason ?? whyNotApplicable(approvals, submission)}
          command={command.apply}
        />
        <RequestAction
          {...{ start, allowJump, submission, disabledReason, done }}
          change={body}
          count={changes.length}
          command={command.request}
        />
        {reach.groups.length > 0 && wrong === undefined && <Rehearsal set={set} change={body} />}
        <button type="button" onClick={() => editing.discard(Object.keys(editing.edits))}>
          Discard changes
        </button>
      </div>
      {/* The effect loads late, and must not move the buttons. */}
      {choice}
      {wrong === undefined && <EditEffect found={effect} isSecret={isSecret} />}
    </section>
  )
}

/** The user's choice decides, and then central's preview. It knows about copies and `kube-sync`. */
function sealPredicate(
  { set }: BaseVersion,
  edits: Edits,
  effect: EditEffectResult,
  likely: readonly string[],
  isSecret: IsSecret,
): IsSecret {
  const stored =
    effect === undefined || effect instanceof Problem ? undefined : storedValues(effect, set.path)
  const isNewSecret = (key: string): boolean =>
    likely.includes(key) && !set.items.some(one => one.key === key)
  return key =>
    edits[key]?.seal ?? (stored?.has(key) ? isSealed(stored.get(key)) : isSecret(key) || isNewSecret(key))
}

/**
 * Marks the edits that only central recognizes as secrets, which keeps them out of browser storage. Any other edit may
 * be stored once central has seen it, or at once if central has no sealed value to compare it with.
 */
function useSealedMarks(
  set: BaseVersion['set'],
  reach: AffectedGroups,
  edits: Edits,
  effect: EditEffectResult,
  edit: Editing['edit'],
): void {
  useLayoutEffect(() => {
    const stored =
      effect === undefined || effect instanceof Problem ? undefined : storedValues(effect, set.path)
    const hasOtherLayers = !reach.isLoaded || reach.groups.some(group => layersOf(group).length > 1)
    const hasOriginals = hasOtherLayers || set.items.some(({ value }) => isSealed(value))
    // Each mark renders the review again, which marks the next edit.
    for (const [key, text] of Object.entries(edits)) {
      if (!text) continue
      if (!text.wasSealed && text.seal !== true && isSealed(stored?.get(key)))
        return edit(key, { ...text, wasSealed: true })
      if (text.isUnchecked && (stored?.has(key) || !hasOriginals))
        return edit(key, { ...text, isUnchecked: false })
    }
  })
}

function whyNotApplicable(approvals: number, { request }: Submission): string | undefined {
  if (request !== undefined) return 'these changes belong to a change request'
  return approvals > 0 ? 'this path requires an approved change request' : undefined
}

function RequestNote({
  approvals,
  request,
}: {
  readonly approvals: number
  readonly request: Submission['request']
}) {
  if (request !== undefined)
    return (
      <p>
        You are editing <a href={`/requests/${request.id}`}>a change request</a>. Select Update to submit it
        again.
      </p>
    )
  if (approvals === 0) return null
  return <p>This path needs {plural(approvals, 'approval')}. Select Request to start a review.</p>
}

/** Takes the focus when the user asks for the review. */
function ReviewHeading({ path }: { readonly path: string }) {
  const heading = useRef<HTMLHeadingElement>(null)
  const isRequested = useStore(requestedReview) === path
  useLayoutEffect(() => {
    if (!isRequested) return
    requestedReview.set(undefined)
    heading.current?.focus({ preventScroll: true })
    heading.current?.scrollIntoView()
  }, [isRequested])
  return (
    <h3 ref={heading} tabIndex={-1}>
      Review changes
    </h3>
  )
}

/** The review may be out of sight, so the bar repeats its problems. Schema errors are a preview's last warnings. */
function useReportedProblem(path: string, blocker: string | undefined, effect: EditEffectResult): void {
  const warnings = effect instanceof Problem ? [effect.message] : unreplacedWarnings(effect ?? {})
  const warning = warnings.length > 0 ? `Warning: ${warnings.toReversed().join('; ')}` : undefined
  const text = blocker === undefined ? warning : `Blocked: ${blocker}`
  useLayoutEffect(() => {
    reviewProblem.set(text === undefined ? undefined : { path, text })
    return () => reviewProblem.set(undefined)
  }, [path, text])
}

export const URGENT_EFFECT =
  'This change goes to all nodes at once. It does not wait for group order, soak times, windows or waves. A rejection still rolls it back.'

interface ApplyActionProps extends Omit<RequestActionProps, 'submission'> {
  readonly message: string
  readonly effect: string
  readonly isUrgent: boolean
  readonly isSecret: IsSecret
}

function ApplyAction({
  start: { set, from },
  change,
  count,
  message,
  isUrgent,
  allowJump,
  ...action
}: ApplyActionProps) {
  const query = {
    ...(from !== undefined && { from: String(from) }),
    ...(isUrgent && { urgent: 'true' }),
    allowJump,
  }
  const ifMatch = String(set.version)
  return (
    <PreviewedAction
      {...action}
      verb="apply"
      object={`${plural(count, isUrgent ? 'urgent change' : 'change')} to ${set.path}`}
      isDestructive={isUrgent}
      disabledReason={
        action.disabledReason ?? (isUrgent && message === '' ? 'an urgent change needs a message' : undefined)
      }
      effect={isUrgent ? URGENT_EFFECT : action.effect}
      warnings={<ValueWarnings values={change.set} />}
      done={({ id }) => {
        action.done()
        openPage(`/jobs/${id}`)
      }}
      write={{ method: 'PATCH', path: `/config${set.path}/`, query, body: change, ifMatch, message }}
    />
  )
}

function ValueWarnings({ values }: { readonly values: Change['set'] }) {
  return (
    <>
      <SyntaxWarnings values={values} />
      <WhitespaceWarning values={values} />
    </>
  )
}

interface UrgentChoiceProps {
  readonly isUrgent: boolean
  readonly setUrgent: (isUrgent: boolean) => void
}

function UrgentChoice({ isUrgent, setUrgent }: UrgentChoiceProps) {
  return (
    <p>
      <label>
        <input
          type="checkbox"
          checked={isUrgent}
          onChange={event => setUrgent(event.currentTarget.checked)}
        />{' '}
        Urgent: skip group order, soak times, windows and waves
      </label>
    </p>
  )
}

function MessageField({
  message,
  setMessage,
  isRequired,
}: {
  readonly message: string
  readonly setMessage: (text: string) => void
  readonly isRequired: boolean
}) {
  return (
    <label class="why">
      Message{' '}
      <input
        value={message}
        maxLength={MESSAGE_LENGTH_MAX}
        required={isRequired}
        placeholder={`${isRequired ? 'required' : 'optional'}, shown in the history`}
        onInput={event => setMessage(event.currentTarget.value)}
      />
    </label>
  )
}

interface RequestActionProps {
  readonly start: BaseVersion
  readonly change: Change
  readonly allowJump: readonly string[]
  readonly count: number
  readonly submission: Submission
  readonly disabledReason: string | undefined
  readonly command: string | undefined
  readonly done: () => void
}

function RequestAction({
  start: { set, from },
  change,
  allowJump,
  count,
  submission: { message = '', idempotencyKey, request },
  disabledReason,
  command,
  done,
}: RequestActionProps) {
  const requested = { path: set.path, ...change, from, ifVersion: set.version }
  const body = { changes: [requested], title: message.trim() }
  return (
    <Action
      verb={request ? 'update' : 'request'}
      object={`${request ? 'the request with ' : ''}${plural(count, 'change')} to ${set.path}`}
      disabledReason={disabledReason}
      effect={
        <>
          <p>
            This submits a change request for review. Nothing changes until the request is approved and
            published. {request && 'It loses its earlier approvals.'}
          </p>
          <ValueWarnings values={change.set} />
        </>
      }
      command={command}
      act={() =>
        sendRequest({ search: jumpSearch(allowJump), body, idempotencyKey, replaces: request, done })
      }
    />
  )
}

/** Undefined while it is being computed. */
type EditEffectResult = DiffView | Problem | undefined

/** Previews an edit, and offers to allow a jump that central refuses. Any further edit withdraws that choice. */
function useJumpChoice(start: BaseVersion, groups: readonly GroupView[], change: Change | undefined) {
  const id = JSON.stringify(change)
  const [chosen, setChosen] = useState<{ readonly id: string; readonly names: readonly string[] }>()
  const allowJump = chosen !== undefined && chosen.id === id ? chosen.names : []
  const effect = useEditEffect(start, groups, change, allowJump)
  const refused = jumpsNamedIn(effect instanceof Problem ? [] : (effect?.warnings ?? []), [
    start.set.path,
    ...Object.keys(change?.set ?? {}),
    ...(change?.remove ?? []),
  ])
  const choice = refused.length + allowJump.length > 0 && (
    <JumpChoice
      isAllowed={allowJump.length > 0}
      setAllowed={isAllowed => setChosen(isAllowed ? { id, names: refused } : undefined)}
    />
  )
  return { effect, allowJump, choice }
}

/** Returns what an edit changes in each group. It previews a request, which needs no approval or publisher role. */
function useEditEffect(
  { set, from }: BaseVersion,
  groups: readonly GroupView[],
  change: Change | undefined,
  allowJump: readonly string[],
): EditEffectResult {
  const body = { changes: [{ path: set.path, ...change, from }] }
  const id = JSON.stringify([body, set.version, allowJump])
  // The effect is relative to each group's revision, which can change long after the ConfigSet's version.
  const revisions = JSON.stringify(
    groups.map(one => [one.specDigest, one.committed, one.candidate, one.held]),
  )
  const [result, setResult] = useState<{ readonly id: string; readonly found: DiffView | Problem }>()
  useEffect(() => {
    if (change === undefined) return undefined
    const superseded = new AbortController()
    const { signal } = superseded
    const preview = async (): Promise<void> => {
      const found = await send<{ readonly diff: DiffView }>(
        'POST',
        `/requests/preview${jumpSearch(allowJump)}`,
        {
          body,
          signal,
        },
      ).then(({ diff }) => diff, problemOf)
      if (!signal.aborted) setResult({ id, found })
    }
    const timer = window.setTimeout(() => void preview(), DEBOUNCE_MS)
    return () => {
      window.clearTimeout(timer)
      superseded.abort()
    }
  }, [id, revisions])
  return result?.id === id ? result.found : undefined
}

function EditEffect({ found, isSecret }: { readonly found: EditEffectResult; readonly isSecret: IsSecret }) {
  if (found === undefined) return <p class="quiet">Computing the effect in each group…</p>
  if (found instanceof Problem)
    return <p class="note warn">Cannot compute the effect in each group: {found.message}</p>
  return (
    <WithWarnings of={found}>
      <GroupEffects diff={found} isSecret={isSecret} />
    </WithWarnings>
  )
}
