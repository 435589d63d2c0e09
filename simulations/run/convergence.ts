import { errors } from '../../actors/domain/errors/index.ts'
import { isKonorError } from '../../actors/domain/errors/konor-error.ts'
import type { GroupNodeView, GroupView } from '../../runtime/core/contract/views.ts'
import type { Cluster } from '../cluster/cluster.ts'
import { decidingJob } from '../checkers/accepted-jobs-end.ts'
import { forgottenNodes, type Violation } from '../checkers/evidence.ts'
import type { MemberRecord } from '../../runtime/network/gossip/core/member-record.ts'
import type { MemberLifetime } from '../cluster/gossip-log.ts'
import { groupNamed } from '../../runtime/core/leader/state-queries.ts'
import { bundleFor } from '../../actors/domain/layering.ts'
import { tokenLabelsOf } from '../../runtime/core/leader/commands/machine-rights.ts'

/**
 * Time for the cluster to converge after all faults end, counted from the last job that ended. A job may wait for a
 * lost node until its policy times out, and jobs that share a lock do so in sequence.
 */
export const CONVERGENCE_MS_MAX = 180_000
/** The cluster counts as settled after this long without activity. */
const IDLE_MS = 3_000

const PAGE = { limit: 1_000 }
/** A node that left gracefully before it was lost is `left` instead of `offline`. */
const GONE = new Set(['offline', 'left'])
const ENDED = new Set(['succeeded', 'failed', 'cancelled', 'paused'])

interface ConvergenceOptions {
  readonly timeoutMs?: number | undefined
  /** True if no user acts, so that a job which needs one has settled. */
  readonly isUnattended?: boolean
}

/** Runs until the cluster has settled. Anything that blocks progress for `timeoutMs` violates guarantee 5. */
export async function awaitConvergence(
  cluster: Cluster,
  gone: ReadonlySet<string>,
  { timeoutMs = CONVERGENCE_MS_MAX, isUnattended = false }: ConvergenceOptions = {},
): Promise<Violation[]> {
  const { world } = cluster
  // A node that joined after the restored backup counts as lost until it rejoins.
  const lost = (): ReadonlySet<string> => new Set([...gone, ...forgottenNodes(cluster)])
  let sinceMs = world.nowMs
  let ended = endedJobs(cluster)
  let reasons = unsettled(cluster, lost(), isUnattended)
  while (world.nowMs - sinceMs < timeoutMs) {
    await world.run(IDLE_MS)
    const before = reasons
    reasons = unsettled(cluster, lost(), isUnattended)
    if (before.length === 0 && reasons.length === 0) return []
    const now = endedJobs(cluster)
    if (now > ended) sinceMs = world.nowMs
    ended = Math.max(ended, now)
  }
  return reasons.map(what => ({
    promise: 5,
    what: `${what}: no progress for ${timeoutMs / 1_000} s after all faults ended`,
  }))
}

function endedJobs({ central }: Cluster): number {
  return central.control?.jobs(PAGE).items.filter(({ state }) => ENDED.has(state)).length ?? 0
}

function unsettled(cluster: Cluster, lost: ReadonlySet<string>, isUnattended: boolean): string[] {
  const { control } = cluster.central
  if (control === undefined) return [`no central is the leader (${String(cluster.central.failure)})`]
  const jobs = control.jobs(PAGE).items
  const moving = jobs
    .filter(({ id, state }) => !ENDED.has(decidingJob(jobs, id)?.state ?? state))
    .filter(({ needsPerson }) => !isUnattended || needsPerson !== true)
    .map(({ id, state }) => `job ${id} is ${state}`)
  const groups = control.groups(PAGE).items
  return [
    ...moving,
    ...gossipDisagreements(cluster),
    ...pendingEffects(cluster),
    ...prematurelyExitedAgents(cluster),
    ...groups.flatMap(group =>
      control
        .groupNodes(group.name, PAGE)
        .items.filter(({ node }) => control.node(node).lifecycle !== 'draining')
        .flatMap(node => unsettledNode(cluster, lost, group, node)),
    ),
    ...groups.flatMap(group => unsettledProcesses(cluster, lost, group.name)),
  ]
}

/** Lists pending effects. Each must complete or be abandoned in bounded time. */
function pendingEffects({ central }: Cluster): string[] {
  const effects = central.composed?.leader.view.effects() ?? new Map<string, object>()
  return [...effects.keys()].map(key => `effect ${key} is still pending`)
}

/** Lists agents that exited on a retryable error from central. */
function prematurelyExitedAgents({ agents }: Cluster): string[] {
  return [...agents].flatMap(([name, { failure }]) => {
    if (!isKonorError(failure, 'KONOR_AGENT_BAD_TOKEN')) return []
    const code = String(failure.details['code'])
    const mayWork = errors[code as keyof typeof errors]?.retryable === true
    return mayWork ? [`the agent of ${name} exited with ${code}`] : []
  })
}

function unsettledNode(
  cluster: Cluster,
  lost: ReadonlySet<string>,
  group: GroupView,
  node: GroupNodeView,
): string[] {
  const agent = cluster.agents.get(node.node)
  const at = `${node.node} in ${group.name}`
  // Skip an agent that exited with an error. Central must have detected a lost node.
  if (agent?.failure !== undefined) return []
  if (lost.has(node.node) && !hasSuccessor(cluster, node.node))
    return GONE.has(node.liveness) ? [] : [`${at} is down but still marked ${node.liveness}`]
  if (node.liveness !== 'alive') return [`${at} is ${node.liveness}`]
  if (group.committed === null || group.candidate !== undefined) return []
  const { revision } = group.committed
  const view = cluster.central.composed?.leader.view
  const committed = view && groupNamed(view, group.name)?.committed
  const { digest } = committed ? bundleFor(committed, tokenLabelsOf(view, node.node)) : group.committed
  const runsCommitted = node.active === revision && node.digest === digest
  const hasReason = node.progress?.reason !== undefined || node.fallback !== undefined
  const served = agent?.running?.link === 'up' ? agent.running.groups.state(group.name) : undefined
  if (served !== undefined && served.stale === runsCommitted)
    return [
      `${at} reports revision ${served.revision} as ${runsCommitted ? 'stale' : 'fresh'}, but ${revision} is committed`,
    ]
  return runsCommitted || hasReason
    ? []
    : [`${at} runs ${node.active} instead of the committed ${revision} and reports no reason`]
}

/** Returns whether another machine joined under this name after the node was removed. */
function hasSuccessor(cluster: Cluster, name: string): boolean {
  return [...cluster.agents.values()].some(
    ({ machine, running }) => machine.name !== name && running?.node === name,
  )
}

/** Lists running processes whose snapshot differs from the one that their agent serves. */
function unsettledProcesses(cluster: Cluster, lost: ReadonlySet<string>, group: string): string[] {
  return [...cluster.processes].flatMap(([name, process]) => {
    const agent = cluster.agents.get(process.machine.name)
    const isDisconnected = lost.has(process.machine.name) || agent?.running?.link !== 'up'
    if (process.options.group !== group || isDisconnected || process.program === undefined) return []
    const served = agent.running.groups.state(group)
    const read = process.snapshot
    if (served === undefined || read === undefined) return []
    if (served.activation === read.activation)
      return served.stale === read.stale
        ? []
        : [`${name} reports ${group} as ${read.stale ? 'stale' : 'fresh'}, but its agent does not`]
    return [
      `${name} reads activation ${read.activation} of ${group}, but its agent serves ${served.activation}`,
    ]
  })
}

/** Lists the gossip views that differ from the actual membership. Empty once they have converged. */
function gossipDisagreements({ gossip, topology }: Cluster): string[] {
  return topology.gossip === undefined ? [] : disagreements(gossip.lifetimes, id => gossip.nameOf(id))
}

/** Like `gossipDisagreements`, for members without a cluster. */
export function disagreements(
  lifetimes: readonly MemberLifetime[],
  nameOf: (id: string) => string = id => id,
): string[] {
  const present = lifetimes.filter(
    ({ program, silentSinceMs }) => program.end === undefined && silentSinceMs === undefined,
  )
  const ids = new Set(present.map(({ id }) => id))
  return present.flatMap(observer => {
    const held = new Map([...observer.member.records()].map(record => [record.id, record]))
    const missed = present
      .filter(({ id }) => held.get(id)?.status !== 'alive')
      .map(({ id, machine }) => `${observer.machine} sees ${machine} as ${held.get(id)?.status ?? 'unknown'}`)
    const stale = present
      .filter(({ id, member }) => held.get(id)?.status === 'alive' && !matchesSelf(held.get(id), member.self))
      .map(({ machine }) => `${observer.machine} has an outdated record of ${machine}`)
    const unknownMembers = [...held.values()]
      .filter(({ id, status }) => !ids.has(id) && (status === 'alive' || status === 'suspect'))
      .map(({ id, status }) => `${observer.machine} sees ${nameOf(id)} as ${status}, but it is gone`)
    return [...missed, ...stale, ...unknownMembers]
  })
}

function matchesSelf(held: MemberRecord | undefined, self: MemberLifetime['member']['self']): boolean {
  return held?.epoch === self.epoch && held.address === self.address && held.metaHash === self.metaHash
}
