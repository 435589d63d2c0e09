import type { GroupNodeView, GroupView, JobView, RolloutView, NodeView } from '../../core/contract/views.ts'
import { undoCommand } from '../../core/contract/stop-command.ts'
import { describeUnhealthyProcess, isUnhealthy } from '../../core/kinds/group/revision-progress.ts'
import type { Client } from '../client/client.ts'
import { groupRoute, nodeRoute } from '../client/routes.ts'
import type { Cause } from '../../core/contract/cause.ts'

const NODES_NAMED_MAX = 3
/** Maximum number of paused groups that get a command hint. The job's reason names all of them. */
const GROUPS_HINTED_MAX = 3

type ReadClient = Pick<Client, 'get' | 'list'>

/** Whether a freeze blocks a job. The job's reason then explains how to proceed. */
export function isFrozen({ cause }: { readonly cause?: Cause | undefined }): boolean {
  return cause?.code === 'frozen'
}

/**
 * Returns the commands that resume or stop a job's paused groups. A deployment's reason already includes its own
 * hint.
 */
export function hintOf({ id, kind, deliversOutputs, plan: { steps } }: JobView): string {
  const paused = steps
    .filter(({ state, kind }) => state === 'paused' && kind !== 'deploy')
    .map(({ target }) => groupOf(target))
    .slice(0, GROUPS_HINTED_MAX)
  if (paused.length === 0) return ''
  const forEach = (verb: string): string => paused.map(name => `konor rollout ${verb} ${name}`).join('; ')
  const stop = undoCommand({ kind, job: id, deliversOutputs }) ?? forEach('abort')
  return `continue with: ${forEach('resume')}; or roll back with: ${stop}`
}

/** `group/web` → `web`. */
function groupOf(target: string): string {
  return target.slice(target.indexOf('/') + 1)
}

export interface AwaitedNodes {
  /** `n1, n2 (offline since 22:41:07 UTC)`. Empty when the rollout waits for no node. */
  readonly names: string
  /** Whether the rollout waits only for healthy nodes that need more time. */
  readonly isRoutine: boolean
}

/** Returns the nodes that a group's rollout waits for. */
export async function awaitedNodes(client: ReadClient, { name, rollout }: GroupView): Promise<AwaitedNodes> {
  // While its window is closed, a rollout waits for no node.
  if (rollout === undefined || rollout.phase === 'closed') return { names: '', isRoutine: false }
  const route = `${groupRoute(name)}/nodes`
  const nodes = await client.list<GroupNodeView>(route)
  const open = nodes.filter(
    node =>
      node.absent !== true &&
      node.draining !== true &&
      node.offered !== false &&
      node.excused !== true &&
      !hasFinished(node, rollout),
  )
  // Prefer live nodes. Only policies that require every node wait for offline ones.
  const live = open.filter(({ liveness }) => liveness === 'alive' || liveness === 'suspect')
  const awaited = live.length > 0 ? live : open
  const named = await Promise.all(
    awaited.slice(0, NODES_NAMED_MAX).map(node => nodeText(client, node, rollout.waitCause)),
  )
  const more = awaited.length > named.length ? [`${awaited.length - named.length} more`] : []
  // The nodes were read after the group, whose text may still name those that have finished since.
  const finished = nodes.filter(
    ({ progress }) => progress?.revision === rollout.revision && progress.phase === 'applied',
  )
  const isOutdated = open.length === 0 && finished.length > (rollout.counts['has'] ?? Infinity)
  const isRoutine =
    (live.length > 0 || isOutdated) &&
    rollout.waitCause?.code !== 'blocked' &&
    live.every(({ processes }) => describeUnhealthyProcess(processes) === undefined)
  return { names: [...named, ...more].join(', '), isRoutine }
}

function hasFinished(
  { progress, processes }: GroupNodeView,
  { revision, phase, wave, waitCause }: RolloutView,
): boolean {
  if (progress?.revision !== revision) return false
  // A wave does not wait for every missing process, and central names those that block it.
  const mayBlock = wave === undefined || waitCause?.code === 'blocked'
  // Only a wave waits for an unhealthy process after its acknowledgement.
  const awaited = wave === undefined ? processes?.filter(one => !isUnhealthy(one)) : processes
  if (progress.phase === 'applied' && mayBlock && describeUnhealthyProcess(awaited) !== undefined)
    return false
  if (progress.phase === 'applied' || progress.phase === 'rejected') return true
  return phase.startsWith('staging') && progress.phase !== 'staging'
}

async function nodeText(
  client: ReadClient,
  { node, liveness, processes }: GroupNodeView,
  waitCause: Cause | undefined,
): Promise<string> {
  // This text is cached and `waitsFor` is not, so two descriptions of one process could contradict each other.
  const described = waitCause?.code === 'blocked' ? waitCause.processes.filter(one => one.node === node) : []
  const named = processes.find(({ process }) => described.some(one => one.process === process))
  const output = named?.message === undefined ? undefined : `${named.process}: ${named.message}`
  const how = named === undefined ? describeUnhealthyProcess(processes) : output
  if (liveness === 'alive') return how === undefined ? node : `${node} (${how})`
  const { since } = await client.get<NodeView>(nodeRoute(node))
  return `${node} (${liveness} since ${timeOfDay(since)})`
}

/** Formats a time as `22:41:07 UTC`. */
export function timeOfDay(iso: string): string {
  return `${iso.slice(11, 19)} UTC`
}
