import type { GroupNodeView, GroupView, JobView, NodeView } from '../../control/views.ts'
import { troubleOf } from '../../kinds/group/spread.ts'
import { nodeClock } from '../../ports/node/node-clock.ts'
import type { Client } from '../client/client.ts'

/** What has just begun waits for everybody: names help when it takes longer than it should. */
const PATIENCE_MS = 2_000
/** The awaited nodes are read one by one, so not at each look, and less often in large groups. */
const ASK_EVERY_MS = 1_000
const NODES_READ_AT_ONCE = 1_000
const NODES_NAMED_MAX = 3
/** Paused groups whose commands are told; the job's reason names all. */
const GROUPS_HINTED_MAX = 3

type Asks = Pick<Client, 'get' | 'list'>

/** Whether a freeze holds a job up: its reason says how it goes on. */
export function isFrozen({ reason }: { readonly reason?: string | undefined }): boolean {
  // `the cluster is frozen`, as older centrals say it.
  return /\bfrozen( since |$)/.test(reason ?? '')
}

/** What somebody can do for the paused groups of a job. The reason of a deployment says that itself. */
export function hintOf({ plan: { steps } }: JobView): string {
  const paused = steps
    .filter(({ state, kind }) => state === 'paused' && kind !== 'deploy')
    .map(({ target }) => groupOf(target))
  const ways = paused
    .slice(0, GROUPS_HINTED_MAX)
    .map(name => `konor rollout resume ${name}; or give up with: konor rollout abort ${name}`)
  return ways.length === 0 ? '' : `go on with: ${ways.join('; ')}`
}

/** `group/web` → `web`. */
function groupOf(target: string): string {
  return target.slice(target.indexOf('/') + 1)
}

/** The nodes that the rollout of a group waits for, and until when; empty while it is young, or waits for nobody. */
export function createWaiting(client: Asks): (group: GroupView) => Promise<string> {
  const beganMs = nodeClock.monotonicMs()
  const told = new Map<string, { readonly atMs: number; readonly text: string }>()
  return async group => {
    const nowMs = nodeClock.monotonicMs()
    if (group.rollout === undefined || nowMs - beganMs < PATIENCE_MS) return ''
    const last = told.get(group.name)
    const askEveryMs = ASK_EVERY_MS * Math.ceil(Math.max(1, group.counts.nodes) / NODES_READ_AT_ONCE)
    if (last !== undefined && nowMs - last.atMs < askEveryMs) return last.text
    const text = await waitingText(client, group)
    told.set(group.name, { atMs: nowMs, text })
    return text
  }
}

/** `waiting for n2 (offline since 22:41), until 22:53`: what comes then, an end or the next wave, its policy knows. */
export async function waitingText(client: Asks, { name, rollout }: GroupView): Promise<string> {
  if (rollout === undefined) return ''
  const route = `/api/v1/groups/${encodeURIComponent(name)}/nodes`
  const nodes = await client.list<GroupNodeView>(route)
  const open = nodes.filter(
    node =>
      node.absent !== true &&
      node.draining !== true &&
      node.offered !== false &&
      !isThrough(node, rollout.revision, rollout.phase),
  )
  // Only policies that want every node wait for those that are away: the living come first.
  const living = open.filter(({ liveness }) => liveness === 'alive' || liveness === 'suspect')
  const awaited = living.length > 0 ? living : open
  const until = rollout.deadlineAt === undefined ? '' : `until ${timeOfDay(rollout.deadlineAt)}`
  if (awaited.length === 0) return until
  const named = await Promise.all(
    awaited.slice(0, NODES_NAMED_MAX).map(node => nodeText(client, node, rollout.waitsFor)),
  )
  const more = awaited.length > named.length ? [`${awaited.length - named.length} more`] : []
  return `waiting for ${[...named, ...more, ...(until === '' ? [] : [until])].join(', ')}`
}

function isThrough({ progress, processes }: GroupNodeView, revision: number, phase: string): boolean {
  if (progress?.revision !== revision) return false
  if (progress.phase === 'applied' && troubleOf(processes) !== undefined) return false
  if (progress.phase === 'applied' || progress.phase === 'rejected') return true
  return phase.startsWith('staging') && progress.phase !== 'staging'
}

async function nodeText(
  client: Asks,
  { node, liveness, progress, processes }: GroupNodeView,
  waitsFor = '',
): Promise<string> {
  // This text is cached and `waitsFor` is not, so two accounts of one process could contradict each other.
  const named = processes.find(({ process }) => waitsFor.includes(`${process} on ${node} `))
  const output = named?.said === undefined ? undefined : `${named.process}: ${named.said}`
  const how = named === undefined ? (troubleOf(processes) ?? progress?.phase) : output
  if (liveness === 'alive') return how === undefined ? node : `${node} (${how})`
  const { since } = await client.get<NodeView>(`/api/v1/nodes/${encodeURIComponent(node)}`)
  return `${node} (${liveness} since ${timeOfDay(since)})`
}

/** `22:41`, in the time zone of the reader. */
export function timeOfDay(iso: string): string {
  const at = new Date(iso)
  return [at.getHours(), at.getMinutes()].map(part => String(part).padStart(2, '0')).join(':')
}
