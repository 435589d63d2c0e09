import type { GroupView } from '../../../control/views.ts'
import { countedNodes, spreadOf } from '../../../kinds/group/spread.ts'
import { Reason, Status } from '../../parts/status.tsx'
import { ContinueRollout } from '../../parts/steer.tsx'
import { useNow } from '../../parts/time.tsx'
import { clockTime, plural, span } from '../../parts/words.ts'

/** A rollout at a glance: how far it is, what it waits for, and until when. */
export function RolloutCard({
  group,
  isLinked = false,
  isBare = false,
}: {
  readonly group: GroupView
  readonly isLinked?: boolean
  /** Without its head and its bar: it stands below a heading that says more. */
  readonly isBare?: boolean
}) {
  const { name, rollout, candidate, counts } = group
  if (rollout === undefined) return null
  const { wave, policy, waitsFor, until, reason, revision } = rollout
  const { done, words } = spreadOf(group)
  const applied = (words === 'applied' ? wave?.applied : wave?.has) ?? done
  const counted = countedNodes(counts)
  const reached = wave?.nodes ?? counted
  const failed = wave?.failed ?? rollout.counts['rejected'] ?? 0
  return (
    <article class="card">
      {!isBare && (
        <>
          <header>
            {isLinked ? (
              <a href={`/groups/${encodeURIComponent(name)}`}>{name}</a>
            ) : (
              <strong>Revision {revision}</strong>
            )}
            <Status is={stateWord(group)} />
          </header>
          <Progress applied={applied} reached={reached} all={counted} failed={failed} />
        </>
      )}
      <p>
        {wave !== undefined && (
          <>
            Wave {wave.index}
            {wave.index <= wave.of && ` of ${wave.of}`}, {wave.target}.{' '}
          </>
        )}
        {applied.toLocaleString()} of {plural(reached, 'node')} {applied === 1 ? 'has' : 'have'}
        {words === 'applied' ? ' applied' : ''} revision {revision}
        {words === 'applied' ? '' : ' (no program reads it: agents say so)'}
        {candidate === undefined ? '' : `, under the policy ${policy}`}.
        {failed > 0 && <strong class="bad"> {failed.toLocaleString()}&nbsp;failed.</strong>}
      </p>
      {(reason ?? waitsFor) !== undefined && (
        <p class="why">
          <Reason text={reason ?? waitsFor} />
          {isLinked && <ContinueRollout group={group} />}
        </p>
      )}
      {until !== undefined && <Until at={until} />}
    </article>
  )
}

/** A rollout that waits for a person is not called rolling. */
export function stateWord({ state, rollout }: GroupView): string {
  return rollout?.needsPerson && state === 'rolling' ? 'waits for a person' : state
}

interface ProgressProps {
  readonly applied: number
  readonly reached: number
  readonly all: number
  readonly failed: number
}

/** All nodes as a bar: those that have applied it, were reached, or failed. */
function Progress({ applied, reached, all, failed }: ProgressProps) {
  const width = (count: number): number => (all === 0 ? 0 : (100 * count) / all)
  const label = `${applied} of ${all} nodes have applied it, ${reached} may have it, ${failed} failed`
  return (
    <svg class="progress" viewBox="0 0 100 4" preserveAspectRatio="none" role="img" aria-label={label}>
      <rect class="all" width="100" height="4" />
      <rect class="reached" width={width(reached)} height="4" />
      <rect class="applied" width={width(applied)} height="4" />
      <rect class="failed" x={width(applied)} width={width(failed)} height="4" />
    </svg>
  )
}

function Until({ at }: { readonly at: string }) {
  const ms = Date.parse(at) - useNow(1_000)
  return (
    <p class="quiet">
      Until {clockTime(at)}
      {ms > 0 ? `, in ${span(ms)}` : ''}
    </p>
  )
}
