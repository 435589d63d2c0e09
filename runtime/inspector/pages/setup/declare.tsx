import type { ComponentChildren } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import type { DiffView } from '../../../core/contract/views.ts'
import type { JobView } from '../../../core/contract/views.ts'
import { navigate } from '../../app/route.ts'
import { getJson, Problem, send } from '../../data/api.ts'
import { EntryChanges } from '../../parts/diff.tsx'
import { Form, SecretText } from '../../parts/form.tsx'
import { plural } from '../../parts/format-text.ts'
import { redactedDocument, type Declared } from './documents.ts'
import { FocusedHeading, Warnings } from '../../parts/panel.tsx'

/** Longer changes are collapsed, so that the button below them stays in view. */
const FEW_CHARACTERS = 600

interface DeclareProps {
  readonly document: Declared
  /** The new resource's page. `apiPath` is its API path. */
  readonly href: string
  readonly apiPath?: string
  readonly denied?: string | undefined
  readonly lacks: string | undefined
  /** One sentence that describes the effect. */
  readonly effect: string
  /** Called when the draft is no longer needed. */
  readonly done: () => void
  readonly children: ComponentChildren
}

/** Central's dry-run result for a document. `diff` is absent if the change requires approval. */
interface Reviewed {
  readonly of: string
  readonly diff?: DiffView
}

/** A form for a new resource, next to its YAML. Only a reviewed document can be applied. */
export function Declare(props: DeclareProps) {
  const { document, href, apiPath = href, denied, lacks, children } = props
  const of = JSON.stringify(document)
  const [last, setReviewed] = useState<Reviewed>()
  const reviewed = last?.of === of ? last : undefined
  const review = async (): Promise<void> => {
    await refuseTaken(document, apiPath)
    try {
      const { diff } = await send<{ readonly diff: DiffView }>('POST', '/apply?dryRun=true', {
        body: document,
      })
      setReviewed({ of, diff })
    } catch (thrown) {
      if (!(thrown instanceof Problem) || thrown.code !== 'KONOR_REQUEST_NEEDED') throw thrown
      setReviewed({ of })
    }
  }
  return (
    <div class="making">
      <Form label="Review" {...{ denied, lacks }} isDone={reviewed !== undefined} act={review}>
        {children}
      </Form>
      <div>
        {reviewed !== undefined && <Review {...props} apiPath={apiPath} diff={reviewed.diff} />}
        <AsYaml document={document} />
      </div>
    </div>
  )
}

function Review(props: DeclareProps & { readonly apiPath: string; readonly diff: DiffView | undefined }) {
  const { document, href, apiPath, effect, done, diff } = props
  const apply = async (): Promise<void> => {
    // An apply overwrites an existing resource, and another user may have taken the name since the review.
    await refuseTaken(document, apiPath)
    const { id } =
      diff === undefined
        ? await send<JobView>('POST', '/requests', { body: { documents: [document], submit: true } })
        : await send<JobView>('POST', '/apply', { body: document })
    done()
    navigate(diff === undefined ? `/requests/${id}` : href)
    window.scrollTo(0, 0)
  }
  return (
    <section class="review" aria-label="Review changes">
      <FocusedHeading>Review changes</FocusedHeading>
      <Form label={diff === undefined ? 'Submit request' : 'Apply'} act={apply}>
        <div>
          <p>
            {diff === undefined
              ? 'This change requires approval. Nothing changes until the request is approved and published.'
              : effect}
          </p>
          {diff?.sets.map(
            ({ path, changes }) => changes.length > 0 && <EntryChanges key={path} changes={changes} />,
          )}
          {diff?.groups.map(({ group, variant, changes }) => (
            <details key={`${group} ${variant}`} open={JSON.stringify(changes).length <= FEW_CHARACTERS}>
              <summary>
                Nodes in {group}
                {variant === undefined ? '' : ` with ${variant}`} receive {plural(changes.length, 'value')}
              </summary>
              <EntryChanges changes={changes} />
            </details>
          ))}
          <Warnings of={diff?.warnings} />
        </div>
      </Form>
    </section>
  )
}

async function refuseTaken({ metadata }: Declared, apiPath: string): Promise<void> {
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
  const [yaml, setYaml] = useState<{ stringify(value: unknown, options: object): string }>()
  // Until the YAML library loads, show JSON, which is also valid YAML.
  useEffect(() => void import('yaml').then(setYaml, () => undefined), [])
  // Quote strings such as `yes` and `0644`, as `konor apply` requires.
  const textOf = (one: Declared): string =>
    yaml?.stringify(one, { compat: 'yaml-1.1' }) ?? JSON.stringify(one, null, 2)
  return (
    <section aria-label="Manifest">
      <h2>Manifest</h2>
      <SecretText name="the YAML" text={textOf(document)} redacted={textOf(redactedDocument(document))} />
      <p class="quiet">
        You can also save this YAML to a file and run <code>konor apply -f FILE</code>.
      </p>
    </section>
  )
}
