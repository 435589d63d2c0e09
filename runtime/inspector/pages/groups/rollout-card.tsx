import type { ComponentChildren } from 'preact'
import { type NodeRolloutStatus, nodeStatusOf } from '../../../core/contract/node-status.ts'
import type { GroupNodeView, GroupView } from '../../../core/contract/views.ts'
import { countedNodes, revisionProgressOf } from '../../../core/kinds/group/revision-progress.ts'
import { useList } from '../../app/list.ts'
import { Reason, Status } from '../../parts/status.tsx'
import { PolicySteps } from '../../parts/policy-steps.tsx'
import { useNow } from '../../parts/time.tsx'
import { clockTime, namesText, plural, formatRemaining, groupHref } from '../../parts/format-text.ts'
import { phasesOf } from '../../../core/contract/group-status.ts'

/** Summarizes a rollout: the policy's steps, its progress, what it waits for, and its next deadline. */
export function RolloutCard({ group }: { readonly group: GroupView }) {
  const { rollout } = group
  if (rollout === undefined) return null
  return (
    <article class="card">
      <PolicySteps
        steps={rollout.steps}
        markerOf={step => (step !== rollout.step ? undefined : rollout.state === 'paused' ? 'paused' : 'now')}
      />
      <RolloutProgress group={group} />
    </article>
  )
}

interface RolloutProgressProps {
  readonly group: GroupView
  /** Appears after the reason for which the rollout waits. */
  readonly action?: ComponentChildren
}

export function RolloutProgress({ group, action }: RolloutProgressProps) {
  const { name, rollout, counts } = group
  if (rollout === undefined) return null
  const { wave, waitsFor, until, reason, revision } = rollout
  const { done, of, words } = revisionProgressOf(group)
  const applied = (words === 'applied' ? wave?.applied : wave?.has) ?? done
  const counted = countedNodes(counts)
  const reached = wave?.nodes ?? counted
  const failed = wave?.failed ?? rollout.counts['rejected'] ?? 0
  return (
    <>
      <Progress applied={applied} reached={reached} all={counted} failed={failed} />
      <p class="wave-progress">
        {wave !== undefined && (
          <span title={`This wave targets ${wave.target}`}>
            wave {wave.index}
            {wave.index <= wave.of && `/${wave.of}`}
          </span>
        )}{' '}
        <span>delivered {fraction(wave?.has ?? rollout.counts['has'] ?? done, reached)}</span>{' '}
        {words === 'applied' ? (
          <span>applied {fraction(applied, wave?.nodes ?? of)}</span>
        ) : (
          <span class="quiet">no process reads this group</span>
        )}{' '}
        {failed > 0 && <strong class="bad">failed {failed.toLocaleString()}</strong>}{' '}
        {applied < reached && <WaitingFor group={name} revision={revision} />}
      </p>
      {(reason ?? waitsFor) !== undefined && (
        <p class="why">
          <Reason text={reason ?? waitsFor} />
          {action}
        </p>
      )}
      {rollout.requestFinding !== undefined && (
        <p class="why">
          <Reason text={rollout.requestFinding} />
        </p>
      )}
      {until !== undefined && <Countdown at={until} />}
    </>
  )
}

function fraction(count: number, of: number): string {
  return `${count.toLocaleString()}/${of.toLocaleString()}`
}

/** Number of nodes fetched, and how many of them are named. */
const [AWAITED_MAX, NAMED_MAX] = [50, 3]
const IN_PROGRESS: ReadonlySet<NodeRolloutStatus> = new Set(['offered', 'stored', 'has it'])

/** Names the nodes that the rollout has reached and that have not applied the revision yet. */
function WaitingFor({ group, revision }: { readonly group: string; readonly revision: number }) {
  const path = `${groupHref(group)}/nodes?awaited=true`
  const { items = [], next = null } =
    useList<GroupNodeView>(path, { changesContinuously: () => true }, AWAITED_MAX).data ?? {}
  const names = items
    .filter(one => one.excused !== true && IN_PROGRESS.has(nodeStatusOf(one, revision)))
    .map(({ node }) => node)
  if (names.length === 0) return null
  const text =
    next === null ? namesText(names, NAMED_MAX) : `${names.slice(0, NAMED_MAX).join(', ')} and others`
  return <span>waiting for {text}</span>
}

export function GroupPhases({ group }: { readonly group: GroupView }) {
  return (
    <span>
      {phasesOf(group).map(phase => [<Status key={phase} is={phase} detail={group.reason} />, ' '])}
    </span>
  )
}

interface ProgressProps {
  readonly applied: number
  readonly reached: number
  readonly all: number
  readonly failed: number
}

/** A progress bar of all nodes: applied, reached and failed. */
function Progress({ applied, reached, all, failed }: ProgressProps) {
  const width = (count: number): number => (all === 0 ? 0 : (100 * count) / all)
  const label = `${applied} of ${plural(all, 'node')} done, ${reached} reached, ${failed} failed`
  return (
    <svg class="progress" viewBox="0 0 100 4" preserveAspectRatio="none" role="img" aria-label={label}>
      <rect class="all" width="100" height="4" />
      <rect class="reached" width={width(reached)} height="4" />
      <rect class="applied" width={width(applied)} height="4" />
      <rect class="failed" x={width(applied)} width={width(failed)} height="4" />
    </svg>
  )
}

function Countdown({ at }: { readonly at: string }) {
  const ms = Date.parse(at) - useNow(1_000)
  return (
    <p class="quiet">
      Next deadline: {clockTime(at)}
      {ms > 0 ? ` (in ${formatRemaining(ms)})` : ''}
    </p>
  )
}
