import {
  type CaseView,
  NEED_TONES,
  type NeedKind,
  type NeedsView,
  type NeedView,
} from '../../../core/contract/overview-views.ts'
import { Reason, Shape } from '../../parts/status.tsx'
import { Changed, Steer } from '../../parts/steer.tsx'
import { Time } from '../../parts/time.tsx'
import { Thaw } from './freeze.tsx'
import { NEED_WORDS, subjectOf } from './need-words.ts'
import { Held } from '../groups/truths.tsx'

/** Keys of a change that an item shows; the question before its button has more. */
const KEYS_MAX = 3

/** What needs the reader: each with its reason, its link and its button. */
export function NeedList({ needs: { items, unseen } }: { readonly needs: NeedsView }) {
  const title = items.length === 1 ? '1 item needs attention' : `${items.length} items need attention`
  return (
    <section class="needs" aria-label="Needs attention">
      <h2 aria-live="polite">
        {items.length === 0 && <Shape tone="good" />}
        {items.length === 0 ? 'Nothing needs attention' : title}
      </h2>
      {items.length > 0 && (
        <ul>
          {items.map(need => (
            <li key={`${need.kind} ${need.cases[0]?.name}`} class="need" data-tone={NEED_TONES[need.kind]}>
              <Shape tone={NEED_TONES[need.kind]} />
              {need.count === 1 && need.cases[0] ? (
                <One kind={need.kind} of={need.cases[0]} />
              ) : (
                <Many need={need} />
              )}
            </li>
          ))}
        </ul>
      )}
      {unseen.length > 0 && <p class="quiet">{unseen.join(' ')}</p>}
    </section>
  )
}

interface CaseProps {
  readonly kind: NeedKind
  readonly of: CaseView
}

function One({ kind, of }: CaseProps) {
  return (
    <div class="case">
      <div>
        <h3>
          <Subject {...{ kind, of }} /> {NEED_WORDS[kind].one}
        </h3>
        <Why {...{ kind, of }} />
        <Change of={of} />
        <Origin of={of} />
      </div>
      <Buttons {...{ kind, of }} />
    </div>
  )
}

/** The first case speaks for those of the same cause; each has its own buttons once they are unfolded. */
function Many({ need: { kind, count, cases, isRemainder } }: { readonly need: NeedView }) {
  const { many, list } = NEED_WORDS[kind]
  const [first] = cases
  const title = `${count.toLocaleString()} ${many}`
  const others = count - cases.length
  return (
    <div>
      <h3>{list === undefined ? title : <a href={list}>{title}</a>}</h3>
      {first !== undefined && !isRemainder && (
        <>
          <Why kind={kind} of={first} />
          <Origin of={first} />
        </>
      )}
      <details>
        <summary>
          {cases.map(one => subjectOf(kind, one).text).join(', ')}
          {others > 0 && ` and ${others.toLocaleString()} more`}
        </summary>
        {cases.map(one => (
          <div key={one.name + one.reason} class="case">
            <div>
              <strong>
                <Subject kind={kind} of={one} />
              </strong>
              <Why kind={kind} of={one} />
            </div>
            <Buttons kind={kind} of={one} />
          </div>
        ))}
        {others > 0 && (
          <p>
            {list === undefined ? (
              <>
                To list all of them, run <code>konor get alerts</code>.
              </>
            ) : (
              <a href={list}>View all</a>
            )}
          </p>
        )}
      </details>
    </div>
  )
}

function Subject({ kind, of }: CaseProps) {
  const { text, href } = subjectOf(kind, of)
  return href === undefined ? <>{text}</> : <a href={href}>{text}</a>
}

function Why({ kind, of: { reason, waits, nodes = [], held = [] } }: CaseProps) {
  if (kind.startsWith('request-')) return null
  // A node that is named as `NODE: REASON` is a link.
  const parts = reason.split(/([^\s:;]+)(?=: )/)
  const linked = parts.map((part, at) =>
    at % 2 === 1 && nodes.includes(part) ? (
      <a key={at} href={`/nodes/${encodeURIComponent(part)}`}>
        {part}
      </a>
    ) : (
      part
    ),
  )
  return (
    <>
      {reason !== '' && <p class="why">{nodes.length > 0 ? linked : <Reason text={reason} />}</p>}
      {waits !== undefined && (
        <p>
          <Reason text={waits} />
        </p>
      )}
      <Held held={held.slice(0, KEYS_MAX)} />
    </>
  )
}

function Change({ of: { name, revision, committed } }: { readonly of: CaseView }) {
  if (revision === undefined || committed === undefined) return null
  return <Changed group={name} from={committed} to={revision} keysMax={KEYS_MAX} />
}

function Origin({ of: { revision, by, message, job, at } }: { readonly of: CaseView }) {
  const parts = [
    revision !== undefined && `revision ${revision}`,
    by !== undefined && `by ${by}`,
    message !== undefined && `“${message}”`,
    at !== undefined && <Time at={at} />,
    job !== undefined && <a href={`/jobs/${job}`}>View job</a>,
  ].filter(Boolean)
  return parts.length === 0 ? null : <p class="origin">{parts.map((part, at) => [at > 0 && ' · ', part])}</p>
}

function Buttons({ kind, of }: CaseProps) {
  const { name, verbs = [] } = of
  const { href } = subjectOf(kind, of)
  return (
    <div class="buttons">
      {kind === 'frozen' && <Thaw />}
      {verbs.map(verb => (
        <Steer key={verb} verb={verb} of={name} />
      ))}
      {verbs.length === 0 && href !== undefined && (
        <a class="button" href={href}>
          {kind === 'request-to-review' ? 'Review' : 'Open'}
        </a>
      )}
    </div>
  )
}
