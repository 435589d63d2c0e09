import type { DeploymentView } from '../core/contract/deployment-views.ts'
import type { GroupView, JobView, NodeView } from '../core/contract/views.ts'
import { isFullyRolledOut } from '../core/kinds/group/revision-progress.ts'
import type { UpgradeView } from '../core/contract/upgrade-views.ts'
import { displayName } from '../core/contract/display-name.ts'
import { DEPLOYMENT_STATES, isInDesiredState } from '../core/contract/deployment-states.ts'
import { OPEN_UPGRADE_STATES, UPGRADE_STATES } from '../core/contract/upgrade-states.ts'
import { usageError } from './arguments.ts'

/** Whether a condition holds, may hold later, or never will. */
export type ConditionState = 'holds' | 'not-yet' | 'never'

/** Evaluates a view, which is undefined if the resource does not exist. */
export type Condition = (view: unknown) => ConditionState

const JOB_STATES = ['accepted', 'queued', 'running', 'paused', 'succeeded', 'failed', 'cancelled', 'ended']
const JOB_ENDS = ['succeeded', 'failed', 'cancelled']
const GROUP_STATES = ['steady', 'rolling', 'paused', 'degraded']
const NODE_LIFECYCLES = ['joining', 'syncing', 'operating', 'reacting', 'draining', 'left']
const NODE_LIVENESS = ['alive', 'suspect', 'offline']

/**
 * Returns the condition that `--for` names for a kind. Throws `KONOR_CLI_USAGE` with the valid conditions if it is
 * unknown.
 */
export function conditionOf(kind: string, wanted: string): Condition {
  const text = conditionName(wanted)
  if (text === 'exists') return view => (view === undefined ? 'not-yet' : 'holds')
  if (text === 'deleted') return view => (view === undefined ? 'holds' : 'not-yet')
  const own = OF_KIND[kind]?.(text)
  if (own !== undefined) return view => (view === undefined ? 'not-yet' : own(view))
  const known = [...(KNOWN[kind] ?? []), 'exists', 'deleted'].join(', ')
  throw usageError(`--for=${text}: unknown condition for kind ${kind}; expected ${known}`)
}

/** Prefixes such as `state=` and `condition=` are optional. */
export function conditionName(wanted: string): string {
  return wanted.replace(/^(condition|state|lifecycle|liveness)=/, '')
}

const KNOWN: Readonly<Record<string, readonly string[]>> = {
  job: ['committed', ...JOB_STATES],
  request: ['committed'],
  group: [...GROUP_STATES, 'committed', 'applied', 'revision=N'],
  deployment: DEPLOYMENT_STATES,
  offer: [...UPGRADE_STATES.map(displayName), 'ended'],
  node: [...NODE_LIFECYCLES, ...NODE_LIVENESS],
}

const OF_KIND: Readonly<Record<string, (text: string) => Condition | undefined>> = {
  job: text => (JOB_STATES.includes(text) ? view => jobVerdict((view as JobView).state, text) : undefined),
  group(text) {
    const revision = /^revision=(\d{1,15})$/.exec(text)?.[1]
    if (revision !== undefined) return view => hasCommitted(view as GroupView, Number(revision))
    if (text === 'committed')
      return view => evaluateNewestChange(view as GroupView, ({ committed }) => committed !== null)
    if (text === 'applied') return view => evaluateNewestChange(view as GroupView, isApplied)
    if (text === 'steady') return view => toConditionState(isSteady(view as GroupView))
    return GROUP_STATES.includes(text)
      ? view => toConditionState((view as GroupView).state === text)
      : undefined
  },
  deployment: text =>
    DEPLOYMENT_STATES.some(state => state === text)
      ? view => deploymentVerdict(view as DeploymentView, text)
      : undefined,
  offer: text =>
    KNOWN['offer']?.includes(displayName(text))
      ? view => upgradeVerdict(view as UpgradeView, text)
      : undefined,
  node(text) {
    if (NODE_LIVENESS.includes(text)) return view => toConditionState((view as NodeView).liveness === text)
    return NODE_LIFECYCLES.includes(text)
      ? view => toConditionState((view as NodeView).lifecycle === text)
      : undefined
  },
}

/** Returns a queued job that will roll out to the group. */
export function queuedJob({ held }: GroupView): string | undefined {
  return held.find(({ job }) => job !== undefined)?.job
}

/** Whether no rollout is running or about to start. */
function isSteady(group: GroupView): boolean {
  return group.state === 'steady' && (queuedJob(group) === undefined || group.frozen !== undefined)
}

/** Evaluates the newest change. What the group ran before it does not count. */
function evaluateNewestChange(group: GroupView, holds: (group: GroupView) => boolean): ConditionState {
  if (group.rolledBack !== undefined) return 'never'
  return toConditionState(group.candidate === undefined && queuedJob(group) === undefined && holds(group))
}

/** A rollback has its own revision number, which must not satisfy a wait for the revision that it rolled back. */
function hasCommitted({ committed, rolledBack }: GroupView, wanted: number): ConditionState {
  const content = committed?.restores ?? committed?.revision ?? 0
  const isUndone = rolledBack?.revision !== undefined && wanted > content && wanted <= rolledBack.revision
  return isUndone ? 'never' : toConditionState((committed?.revision ?? 0) >= wanted)
}

/** Whether every process runs the committed revision or, without processes, every agent has it. */
function isApplied({ committed, counts }: GroupView): boolean {
  return committed !== null && isFullyRolledOut({ counts })
}

/** Whether a job can meet the condition only by ending. */
export function isJobEnd(condition: string): boolean {
  return [...JOB_ENDS, 'ended'].includes(conditionName(condition))
}

function jobVerdict(state: string, wanted: string): ConditionState {
  const hasEnded = JOB_ENDS.includes(state)
  if (state === wanted || (wanted === 'ended' && hasEnded)) return 'holds'
  return hasEnded ? 'never' : 'not-yet'
}

/** A failed or aborted operation never becomes ready. That needs a retry, which is another job. */
function deploymentVerdict({ state, held, actions }: DeploymentView, wanted: string): ConditionState {
  if (wanted !== 'ready' && wanted !== 'committed') return toConditionState(state === wanted)
  // A delivery without Argo CD ends at `committed`. One with Argo CD continues past it.
  if (isInDesiredState(state) && held === undefined)
    return state === 'committed' && wanted === 'ready' ? 'never' : 'holds'
  return actions.includes('retry') ? 'never' : 'not-yet'
}

function upgradeVerdict({ state }: UpgradeView, wanted: string): ConditionState {
  const isOpen = OPEN_UPGRADE_STATES.includes(state)
  if (displayName(state) === displayName(wanted) || (wanted === 'ended' && !isOpen)) return 'holds'
  return isOpen ? 'not-yet' : 'never'
}

function toConditionState(holds: boolean): ConditionState {
  return holds ? 'holds' : 'not-yet'
}
