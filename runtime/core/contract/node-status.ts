import type { GroupNodeView } from './group-views.ts'

/**
 * A node's status for one revision, most urgent first. `has it` means that the agent serves the revision. `applied`,
 * `gone`, `unhealthy` and `stale` describe a process.
 * `harmed` means that the node has applied a candidate which harms it.
 */
export const NODE_ROLLOUT_STATUSES = [
  'refused',
  'harmed',
  'gone',
  'offline',
  'unhealthy',
  'stale',
  'suspect',
  'offered',
  'stored',
  'has it',
  'applied',
  'alive',
  'not offered yet',
  'draining',
  'absent',
  'left',
] as const

export type NodeRolloutStatus = (typeof NODE_ROLLOUT_STATUSES)[number]

/** Completes a sentence whose subject is a node with this `linkFault`. */
export const LINK_FAULT_TEXTS = {
  lost: 'has no link to central',
  stalling: 'has a link that keeps stalling, probably because of an MTU black hole',
} as const

const UNHEALTHY_STATUSES = new Set<NodeRolloutStatus>([
  'refused',
  'harmed',
  'gone',
  'offline',
  'unhealthy',
  'stale',
  'suspect',
])

export function isUnhealthyStatus(status: NodeRolloutStatus): boolean {
  return UNHEALTHY_STATUSES.has(status)
}

/** Returns a sort key that puts the most urgent status first. */
export function urgencyOf(status: NodeRolloutStatus): number {
  return NODE_ROLLOUT_STATUSES.indexOf(status)
}

interface NodeWithStatuses extends Pick<GroupNodeView, 'liveness'> {
  readonly groups: readonly { readonly status?: NodeRolloutStatus }[]
}

/** Returns a node's most urgent status among its groups, or its liveness if it has no group. */
export function overallStatus({ liveness, groups }: NodeWithStatuses): NodeRolloutStatus {
  return (
    groups.flatMap(({ status }) => status ?? []).sort((a, b) => urgencyOf(a) - urgencyOf(b))[0] ?? liveness
  )
}

const STATUS_BY_PHASE: Readonly<Record<string, NodeRolloutStatus>> = {
  staging: 'offered',
  staged: 'stored',
  activated: 'has it',
  rejected: 'refused',
}

export type NodeStatusFacts = Pick<
  GroupNodeView,
  'liveness' | 'progress' | 'active' | 'offered' | 'absent' | 'draining' | 'programs'
> & { readonly processes: readonly Pick<GroupNodeView['processes'][number], 'state'>[] }

/** @param revision the candidate, or else the committed revision. Undefined if the group has none. */
export function nodeStatusOf(node: NodeStatusFacts, revision: number | undefined): NodeRolloutStatus {
  const { liveness, progress, active, offered, absent, draining, processes, programs } = node
  if (absent === true) return 'absent'
  if (draining === true) return 'draining'
  if (liveness === 'offline' || liveness === 'left') return liveness
  const phase = progress?.revision === revision ? progress?.phase : undefined
  if (phase !== undefined && phase !== 'applied') return STATUS_BY_PHASE[phase] ?? 'offered'
  const unhealthy = processes.map(({ state }) => state).find(state => state !== 'running')
  // A stopped process is a problem whether or not the rollout has reached its node.
  if (phase === undefined && (offered === false || revision === undefined))
    return unhealthy ?? 'not offered yet'
  if (phase === undefined && active !== revision) return 'offered'
  return programs === 'none' ? 'has it' : (unhealthy ?? 'applied')
}

/**
 * Returns true if a node has a problem or is still in progress. If no process reads the group, delivery counts as
 * done.
 */
export function isAwaited(node: NodeStatusFacts, revision: number | undefined): boolean {
  const is = nodeStatusOf(node, revision)
  return (
    isUnhealthyStatus(is) ||
    is === 'offered' ||
    is === 'stored' ||
    (is === 'has it' && node.programs !== 'none')
  )
}
