import { useEffect, useState } from 'preact/hooks'
import type { DiffView, JobView } from '../../core/contract/views.ts'
import { Problem, problemOf, send, type Write } from '../data/api.ts'
import { createStore, type Store } from '../data/store.ts'
import { Action, type ActionProps } from './action.tsx'
import { EntryChanges } from './diff.tsx'
import { namesText } from './format-text.ts'
import { ProblemNotice, Warnings } from './panel.tsx'

/** A write whose route accepts `dryRun`. */
interface JobWrite extends Write {
  readonly method: 'POST' | 'PATCH'
  readonly path: string
  readonly query?: Readonly<Record<string, string>>
}

interface PreviewedActionProps extends Omit<ActionProps, 'act' | 'isShown'> {
  readonly write: JobWrite
  readonly isSecret?: (key: string) => boolean
  readonly done: (job: JobView) => void
}

/** An action whose dialog shows the effective change in each group. It can be confirmed only after a successful dry run. */
export function PreviewedAction({ write, isSecret, done, effect, ...action }: PreviewedActionProps) {
  const [isShown] = useState(() => createStore(false))
  return (
    <Action
      {...action}
      isShown={isShown}
      effect={
        <>
          <p>{effect}</p>
          <Preview {...{ write, isSecret, isShown }} />
        </>
      }
      act={async () => done(await sendWrite<JobView>(write))}
    />
  )
}

function sendWrite<Body>({ method, path, query, ...write }: JobWrite): Promise<Body> {
  const search = new URLSearchParams(query).toString()
  return send<Body>(method, search === '' ? path : `${path}?${search}`, write)
}

interface PreviewProps {
  readonly write: JobWrite
  readonly isSecret: PreviewedActionProps['isSecret']
  readonly isShown: Store<boolean>
}

function Preview({ write, isSecret, isShown }: PreviewProps) {
  const [found, setFound] = useState<DiffView | Problem>()
  useEffect(() => {
    const closed = new AbortController()
    const query = { ...write.query, dryRun: 'true' }
    sendWrite<{ readonly diff: DiffView }>({ ...write, query, signal: closed.signal }).then(
      ({ diff }) => {
        setFound(diff)
        isShown.set(true)
      },
      (thrown: unknown) => setFound(problemOf(thrown)),
    )
    return () => {
      closed.abort()
      isShown.set(false)
    }
  }, [])
  if (found === undefined) return <p class="quiet">Loading…</p>
  if (found instanceof Problem) return <ProblemNotice problem={found} />
  return <EffectiveChanges diff={found} isSecret={isSecret} />
}

/** Maximum number of distinct group diffs in a dialog. The remaining groups are only named. */
const SECTIONS_MAX = 20

function EffectiveChanges({
  diff,
  isSecret = () => false,
}: Pick<PreviewProps, 'isSecret'> & { readonly diff: DiffView }) {
  const { sets, hidden = [], warnings } = diff
  const sections = groupsByChanges(diff)
  const isEffective = sections.some(({ changes }) => changes.length > 0)
  const others = sections.slice(SECTIONS_MAX).flatMap(({ names }) => names)
  // If no group gets other values, only the ConfigSets show what the write does.
  const declared = isEffective ? [] : sets.map(({ path, changes }) => ({ names: [path], changes }))
  return (
    <>
      <Warnings of={warnings} />
      {!isEffective && hidden.length === 0 && (
        <p class="note warn">No committed values change in any group.</p>
      )}
      {(isEffective ? sections.slice(0, SECTIONS_MAX) : declared).map(({ names, changes }) => (
        <section key={names[0]}>
          <h3>{namesText(names, SECTIONS_MAX)}</h3>
          <EntryChanges changes={changes} isSecret={isSecret} />
        </section>
      ))}
      {others.length > 0 && <p class="quiet">Values also change in {namesText(others)}.</p>}
      {hidden.length > 0 && (
        <p class="quiet">
          The changes in {namesText(hidden)} are hidden, because you cannot read all of their ConfigSets.
        </p>
      )}
    </>
  )
}

/** Groups with identical changes share one section, so that a group that differs stands out. */
function groupsByChanges({ groups }: DiffView) {
  const sections = new Map<string, { names: string[]; changes: DiffView['groups'][number]['changes'] }>()
  for (const { group, variant, changes } of groups) {
    const key = JSON.stringify(changes)
    const section = sections.get(key) ?? { names: [], changes }
    section.names.push(variant === undefined ? group : `${group} (${variant})`)
    sections.set(key, section)
  }
  return [...sections.values()]
}
