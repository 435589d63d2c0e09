import type { ComponentChildren } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import type { DiffView, JobView } from '../../core/contract/views.ts'
import { Problem, problemOf, send, type Write } from '../data/api.ts'
import { createStore, type Store, useStore } from '../data/store.ts'
import { Action, type ActionProps } from './action.tsx'
import { EntryChanges } from './diff.tsx'
import { WithWarnings } from './findings.tsx'
import { ForceChoice } from './force-choice.tsx'
import { GroupEffects } from './group-effects.tsx'
import { ProblemNotice } from './panel.tsx'

/** A write whose route accepts `dryRun`. */
export interface JobWrite extends Write {
  readonly method: 'POST' | 'PATCH'
  readonly path: string
  readonly query?: Readonly<Record<string, string | readonly string[]>>
}

interface PreviewedActionProps extends Omit<ActionProps, 'act' | 'isShown'> {
  readonly write: JobWrite
  /** Shown before central's own warnings. */
  readonly warnings?: ActionProps['effect']
  readonly isSecret?: (key: string) => boolean
  /** Another action, which the dialog offers if the dry run fails. */
  readonly fallback?: ComponentChildren
  readonly done: (job: JobView) => void
}

/** An action whose dialog shows the effective change in each group. It can be confirmed only after a successful dry run. */
export function PreviewedAction({
  write,
  isSecret,
  done,
  effect,
  warnings,
  fallback,
  ...action
}: PreviewedActionProps) {
  const [isShown] = useState(() => createStore(false))
  const [forced] = useState(() => createStore(false))
  return (
    <Action
      {...action}
      isShown={isShown}
      effect={
        <>
          <p>{effect}</p>
          {warnings}
          <Preview {...{ write, isSecret, isShown, fallback, forced }} />
        </>
      }
      act={async () => done(await sendWrite<JobView>(withForce(write, forced.get())))}
    />
  )
}

function withForce(write: JobWrite, isForced: boolean): JobWrite {
  return isForced ? { ...write, query: { ...write.query, force: 'true' } } : write
}

export function sendWrite<Body>({ method, path, query = {}, ...write }: JobWrite): Promise<Body> {
  const search = new URLSearchParams(
    Object.entries(query).flatMap(([name, values]) => [values].flat().map(one => [name, one])),
  ).toString()
  return send<Body>(method, search === '' ? path : `${path}?${search}`, write)
}

interface PreviewProps {
  readonly fallback: ComponentChildren
  readonly write: JobWrite
  readonly isSecret: PreviewedActionProps['isSecret']
  readonly isShown: Store<boolean>
  /** Lets the user confirm a change that looks like an accident. The confirmation ends with the dialog. */
  readonly forced?: Store<boolean>
}

const NEVER = createStore(false)

/** Shows the dry run of a write. */
export function Preview({ write, isSecret, isShown, fallback, forced }: PreviewProps) {
  const isForced = useStore(forced ?? NEVER)
  const [found, setFound] = useState<DiffView | Problem>()
  const [refusal, setRefusal] = useState<string>()
  useEffect(() => () => forced?.set(false), [])
  useEffect(() => {
    const closed = new AbortController()
    const query = { ...withForce(write, isForced).query, dryRun: 'true' }
    sendWrite<{ readonly diff: DiffView }>({ ...write, query, signal: closed.signal }).then(
      ({ diff }) => {
        setFound(diff)
        isShown.set(true)
      },
      (thrown: unknown) => {
        if (closed.signal.aborted) return
        const problem = problemOf(thrown)
        if (problem.needsForce) setRefusal(problem.message)
        setFound(problem)
      },
    )
    return () => {
      closed.abort()
      isShown.set(false)
    }
  }, [isForced])
  const choice = forced && refusal !== undefined && (
    <ForceChoice {...{ refusal, isForced }} setForced={value => forced.set(value)} />
  )
  if (found === undefined) return <p class="quiet">Loading…</p>
  return (
    <>
      {choice}
      {found instanceof Problem ? (
        <>
          {!(choice && found.needsForce) && <ProblemNotice problem={found} />}
          {fallback}
        </>
      ) : (
        <EffectiveChanges diff={found} isSecret={isSecret} />
      )}
    </>
  )
}

function EffectiveChanges({
  diff,
  isSecret = () => false,
}: Pick<PreviewProps, 'isSecret'> & { readonly diff: DiffView }) {
  const { sets, documents = [], nodes = [], hidden = [] } = diff
  const isEffective = diff.groups.some(({ changes }) => changes.length > 0)
  // If no group gets other values, only the ConfigSets show what the write does.
  const declared = isEffective ? [] : sets
  return (
    <WithWarnings of={diff}>
      {!isEffective && hidden.length === 0 && (
        <p class="note warn">No committed values change in any group.</p>
      )}
      <GroupEffects diff={diff} isSecret={isSecret} />
      {declared.map(({ path, changes }) => (
        <section key={path}>
          <h3>{path}</h3>
          <EntryChanges changes={changes} isSecret={isSecret} />
        </section>
      ))}
      {documents.map(({ address, changes }) => (
        <section key={address}>
          <h3>{address}</h3>
          <EntryChanges changes={changes} />
        </section>
      ))}
      {nodes.map(({ group, joining, leaving }) => (
        <p
          key={group}
        >{`Nodes of ${group}: ${joining.length} will join, and ${leaving.length} will leave.`}</p>
      ))}
    </WithWarnings>
  )
}
