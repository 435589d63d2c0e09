import type { ComponentChildren } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import type { DiffView } from '../../../core/contract/reads.ts'
import type { JobView } from '../../../core/contract/views.ts'
import { go } from '../../app/route.ts'
import { getJson, Problem, send } from '../../data/api.ts'
import { EntryChanges } from '../../parts/diff.tsx'
import { Form, SecretText } from '../../parts/form.tsx'
import { plural } from '../../parts/words.ts'
import { coveredDocument, type Declared } from './documents.ts'

/** Longer changes are folded, so that the button below them stays in sight. */
const FEW_CHARACTERS = 600

interface DeclareProps {
  readonly document: Declared
  /** The page that it will have; central has the thing itself at `asked`. */
  readonly href: string
  readonly asked?: string
  readonly denied?: string | undefined
  readonly lacks: string | undefined
  /** What comes of it, in a sentence. */
  readonly effect: string
  /** The draft is not needed any more. */
  readonly done: () => void
  readonly children: ComponentChildren
}

/** What central said of a document; without `diff`, others have to agree first. */
interface Reviewed {
  readonly of: string
  readonly diff?: DiffView
}

/** A form for something new, with its YAML beside it. Only what was reviewed can be applied. */
export function Declare(props: DeclareProps) {
  const { document, href, asked = href, denied, lacks, children } = props
  const of = JSON.stringify(document)
  const [last, setReviewed] = useState<Reviewed>()
  const reviewed = last?.of === of ? last : undefined
  const review = async (): Promise<void> => {
    await refuseTaken(document, asked)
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
        {reviewed !== undefined && <Review {...props} asked={asked} diff={reviewed.diff} />}
        <AsYaml document={document} />
      </div>
    </div>
  )
}

function Review(props: DeclareProps & { readonly asked: string; readonly diff: DiffView | undefined }) {
  const { document, href, asked, effect, done, diff } = props
  const heading = useRef<HTMLHeadingElement>(null)
  useEffect(() => heading.current?.focus(), [])
  const apply = async (): Promise<void> => {
    // Applying replaces what is there, and somebody may have taken the name since the review.
    await refuseTaken(document, asked)
    const { id } =
      diff === undefined
        ? await send<JobView>('POST', '/requests', { body: { documents: [document], submit: true } })
        : await send<JobView>('POST', '/apply', { body: document })
    done()
    go(diff === undefined ? `/requests/${id}` : href)
    window.scrollTo(0, 0)
  }
  return (
    <section class="review" aria-label="Review changes">
      <h2 ref={heading} tabIndex={-1}>
        Review changes
      </h2>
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
          {diff?.groups.map(({ group, changes }) => (
            <details key={group} open={JSON.stringify(changes).length <= FEW_CHARACTERS}>
              <summary>
                Nodes in {group} receive {plural(changes.length, 'value')}
              </summary>
              <EntryChanges changes={changes} />
            </details>
          ))}
          {diff?.warnings?.map(warning => (
            <p class="note warn" key={warning}>
              {warning}
            </p>
          ))}
        </div>
      </Form>
    </section>
  )
}

async function refuseTaken({ metadata }: Declared, asked: string): Promise<void> {
  try {
    await getJson(asked)
  } catch (thrown) {
    // The review says better what is wrong with a name.
    if (thrown instanceof Problem && (thrown.status === 404 || thrown.status === 400)) return
    throw thrown
  }
  const name = 'path' in metadata ? metadata.path : metadata.name
  throw new Problem(409, { title: `${name} already exists. Choose another name.` })
}

function AsYaml({ document }: { readonly document: Declared }) {
  const [yaml, setYaml] = useState<{ stringify(value: unknown, options: object): string }>()
  // Until the library is there it is JSON, which is YAML too.
  useEffect(() => void import('yaml').then(setYaml, () => undefined), [])
  // Texts such as `yes` and `0644` get the quotes that `konor apply` asks for.
  const textOf = (one: Declared): string =>
    yaml?.stringify(one, { compat: 'yaml-1.1' }) ?? JSON.stringify(one, null, 2)
  return (
    <section aria-label="Manifest">
      <h2>Manifest</h2>
      <SecretText name="the YAML" text={textOf(document)} covered={textOf(coveredDocument(document))} />
      <p class="quiet">
        You can also save this YAML to a file and run <code>konor apply -f FILE</code>.
      </p>
    </section>
  )
}
