import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import type { DiffView } from '../../../core/contract/views.ts'
import { yamlText } from '../../../lib/text/yaml-text.ts'
import { navigate } from '../../app/route.ts'
import { getJson, Problem, send } from '../../data/api.ts'
import { EntryChanges } from '../../parts/diff.tsx'
import { Field, Form, SecretText } from '../../parts/form.tsx'
import { namesText, plural } from '../../parts/format-text.ts'
import { newIdempotencyKey, sendRequest } from '../requests/send-request.ts'
import { sealedDocument, withStoredSeals } from './sealed-document.ts'
import { fieldChanges, redactedDocument, type Declared } from './documents.ts'
import type { Base } from './use-edit.tsx'
import { WithWarnings } from '../../parts/findings.tsx'
import { FocusedHeading } from '../../parts/panel.tsx'

/** Longer changes are collapsed, so that the button below them stays in view. */
const COLLAPSE_ABOVE_CHARACTERS = 600

interface ResourceFormProps {
  readonly document: Declared
  /**
   * The keys of a ConfigSet to seal before the review. If set, the manifest is shown only after the review, with the
   * ciphertext of these keys and of those that a Schema seals.
   */
  readonly sealed?: readonly string[] | undefined
  /** The document as typed. It is sent instead, so that errors cite its lines. */
  readonly yaml?: string
  /** The declaration to replace. Without it, the resource must be new. */
  readonly base?: Base | undefined
  /** The resource's page. `apiPath` is its API path. */
  readonly href: string
  readonly apiPath?: string
  readonly denied?: string | undefined
  readonly missingInput: string | undefined
  /** One sentence that describes the effect. */
  readonly effect: string
  /** Called when the draft is no longer needed. */
  readonly done: () => void
}

/** Central's dry-run result for a document. */
interface Reviewed {
  readonly of: string
  readonly sealed: readonly string[]
  readonly document: Declared
  readonly diff: DiffView
  readonly needsRequest: boolean
}

/** A form for a resource, next to its YAML. */
export function ResourceForm({
  children,
  ...props
}: ResourceFormProps & { readonly children: ComponentChildren }) {
  const { form, review, reviewed } = useReview(props, children)
  const manifest =
    props.sealed === undefined
      ? props.document
      : reviewed && withStoredSeals(reviewed.document, reviewed.diff)
  return (
    <div class="making">
      {form}
      <div>
        {review}
        <section aria-label="Manifest">
          <h2>Manifest</h2>
          {manifest === undefined ? (
            <p class="quiet">Select Review to get the manifest, with its secrets sealed.</p>
          ) : (
            <AsYaml document={manifest} />
          )}
        </section>
      </div>
    </div>
  )
}

/** Returns a form with the button Review, and the review that follows. Only a reviewed document can be applied. */
export function useReview(props: ResourceFormProps, fields: ComponentChildren) {
  const { document, yaml, base, denied } = props
  const sealed = props.sealed ?? []
  // An empty `sealed` becomes undefined when the form learns that no Schema applies. The review stays valid.
  const of = JSON.stringify([document, yaml, base?.specDigest, sealed])
  const [last, setReviewed] = useState<Reviewed>()
  const reviewed = last?.of === of ? last : undefined
  // A Schema may arrive after the review, which then disappears without any input.
  const newlySealed = sealed.filter(key => last?.sealed.includes(key) === false)
  const isSame = base !== undefined && fieldChanges(base.document, document).length === 0
  const missingInput = props.missingInput ?? (isSame ? 'nothing has changed' : undefined)
  const discard = base === undefined || isSame || yaml !== undefined ? undefined : props.done
  const review = async (): Promise<void> => {
    await assertNameIsFree(props)
    const sent = { ...props, document: await sealedDocument(document, props.sealed) }
    try {
      const { diff } = await sendApply<{ readonly diff: DiffView }>(sent, { dryRun: 'true' })
      setReviewed({ of, sealed, document: sent.document, diff, needsRequest: false })
    } catch (thrown) {
      if (!(thrown instanceof Problem) || !thrown.needsRequest) throw thrown
      const body = { documents: yaml ?? [sent.document] }
      const { diff } = await send<{ readonly diff: DiffView }>('POST', '/requests/preview?keepEdits=false', {
        body,
      })
      setReviewed({ of, sealed, document: sent.document, diff, needsRequest: true })
    }
  }
  return {
    reviewed,
    form: (
      <Form
        label="Review"
        {...{ denied, missingInput, discard }}
        isDone={reviewed !== undefined}
        act={review}
      >
        {fields}
      </Form>
    ),
    review:
      reviewed !== undefined ? (
        <Review {...props} missingInput={missingInput} {...reviewed} />
      ) : (
        newlySealed.length > 0 && (
          <p class="note warn" role="status">
            The review is out of date, because {namesText(newlySealed)} will now be sealed. Select Review
            again.
          </p>
        )
      ),
  }
}

function sendApply<Answer>(
  { document, yaml, base }: ResourceFormProps,
  query: Readonly<Record<string, string>>,
  message = '',
): Promise<Answer> {
  const search = new URLSearchParams({
    ...query,
    keepEdits: 'false',
    ...(base?.specDigest && { ifSpec: base.specDigest }),
  })
  return send('POST', `/apply?${search}`, {
    message,
    ...(yaml === undefined ? { body: document } : { yaml }),
  })
}

function Review(props: ResourceFormProps & Reviewed) {
  const { document, yaml, base, href, effect, missingInput, done, diff, needsRequest } = props
  const [message, setMessage] = useState('')
  const [idempotencyKey] = useState(newIdempotencyKey)
  const apply = async (): Promise<void> => {
    // An apply overwrites an existing resource, and another user may have taken the name since the review.
    await assertNameIsFree(props)
    const body = { title: message, documents: yaml ?? [document], ifSpec: base?.specDigest }
    if (needsRequest) return sendRequest({ search: '?keepEdits=false', body, idempotencyKey, done })
    await sendApply(props, {}, message)
    done()
    navigate(href)
    window.scrollTo(0, 0)
  }
  return (
    <section class="review" aria-label="Review changes">
      <FocusedHeading>Review changes</FocusedHeading>
      <Form label={needsRequest ? 'Submit request' : 'Apply'} missingInput={missingInput} act={apply}>
        <div>
          <p>
            {needsRequest
              ? 'This change requires approval. Nothing changes until the request is approved and published.'
              : effect}
          </p>
          {base !== undefined && <EntryChanges changes={fieldChanges(base.document, document)} />}
          {diff.sets.map(
            ({ path, changes }) => changes.length > 0 && <EntryChanges key={path} changes={changes} />,
          )}
          {diff.groups.map(({ group, variant, changes }) => (
            <details
              key={`${group} ${variant}`}
              open={changes.length > 0 && JSON.stringify(changes).length <= COLLAPSE_ABOVE_CHARACTERS}
            >
              <summary>
                Nodes in {group}
                {variant === undefined ? '' : ` with ${variant}`} receive{' '}
                {plural(changes.length, base === undefined ? 'value' : 'change')}
              </summary>
              <EntryChanges changes={changes} />
            </details>
          ))}
          <WithWarnings of={diff} />
        </div>
        <Field
          label="Message"
          hint="Optional. The reason for this change."
          value={message}
          set={setMessage}
        />
      </Form>
    </section>
  )
}

async function assertNameIsFree({
  document: { metadata },
  base,
  href,
  apiPath = href,
}: ResourceFormProps): Promise<void> {
  if (base !== undefined) return
  try {
    await getJson(apiPath)
  } catch (thrown) {
    // The dry run gives a better error for an invalid name.
    if (thrown instanceof Problem && (thrown.status === 404 || thrown.status === 400)) return
    throw thrown
  }
  const name = 'path' in metadata ? metadata.path : metadata.name
  throw new Problem(409, { title: `${name} already exists. Choose another name.` })
}

function AsYaml({ document }: { readonly document: Declared }) {
  return (
    <>
      <SecretText name="the YAML" text={yamlText(document)} redacted={yamlText(redactedDocument(document))} />
      <p class="quiet">
        You can also save this YAML to a file and run <code>konor apply -f FILE</code>.
      </p>
    </>
  )
}
