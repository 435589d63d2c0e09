import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import type { GroupNodeView, GroupView, JobView } from '../core/contract/views.ts'
import { nodeClock } from '../lib/ports/node/node-clock.ts'
import { type Client, retryingClient } from './client/client.ts'
import { rolloutHelp } from './output/rollout-help.ts'
import { hungProcessHelp } from './output/hung-process-help.ts'
import type { Session } from './session.ts'
import { sleep } from './sleep.ts'
import { groupRoute } from './client/routes.ts'

const POLL_MS = 200
/** Maximum number of nodes listed with their reason. The rest are only counted. */
const NODES_LISTED_MAX = 10

type ReadClient = Pick<Client, 'get' | 'list'>

/**
 * A retry offers the committed revision again to the nodes that rejected it, and its job finishes without waiting for
 * them. Call this before the retry to record those nodes. The returned function waits for their responses, and throws
 * `KONOR_CLI_ROLLOUT_FAILED` if a node rejects again.
 */
export async function watchRetry(
  { io, followTimeoutMs }: Pick<Session, 'io' | 'followTimeoutMs'>,
  client: ReadClient,
  name: string,
): Promise<(job: JobView) => Promise<void>> {
  const route = `${groupRoute(name)}/nodes`
  const before = await client.list<GroupNodeView>(route)
  const refusedAt = new Map(before.filter(isRejecting).map(({ node, since }) => [node, since]))
  const isAwaited = (one: GroupNodeView): boolean =>
    refusedAt.has(one.node) &&
    isLive(one) &&
    (one.since === refusedAt.get(one.node) || !['applied', 'rejected'].includes(one.progress?.phase ?? ''))
  return async job => {
    // If a revision rolled out, its policy has already evaluated the nodes' responses.
    if (refusedAt.size === 0 || job.groups.some(({ outcome }) => outcome === 'committed')) return
    const reads = retryingClient(client, io, followTimeoutMs, true)
    const deadlineMs = nodeClock.monotonicMs() + followTimeoutMs
    let nodes = await reads.list<GroupNodeView>(route)
    for (let awaited = nodes.filter(isAwaited); awaited.length > 0; awaited = nodes.filter(isAwaited)) {
      const who = awaited.map(({ node }) => node).slice(0, NODES_LISTED_MAX)
      if (nodeClock.monotonicMs() > deadlineMs)
        throw new KonorError('KONOR_CLI_TIMED_OUT', `${name}: no response yet from ${who.join(', ')}`)
      io.progress(`${name}: waiting for ${who.join(', ')}`)
      await sleep(POLL_MS)
      nodes = await reads.list<GroupNodeView>(route)
    }
    io.progress(undefined)
    if (nodes.some(isRejecting)) throw rejectionError(name, nodes)
  }
}

/**
 * Throws `KONOR_CLI_ROLLOUT_FAILED` if the group is degraded, for example after an undo to values that its nodes
 * reject.
 */
export async function refuseDegraded(client: ReadClient, name: string): Promise<void> {
  const group = await client.get<GroupView>(groupRoute(name))
  if (group.state === 'degraded')
    throw rejectionError(name, await client.list<GroupNodeView>(`${groupRoute(name)}/nodes`), group)
}

function isLive({ liveness }: GroupNodeView): boolean {
  return liveness === 'alive' || liveness === 'suspect'
}

function isRejecting({ progress, absent, draining }: GroupNodeView): boolean {
  return progress?.phase === 'rejected' && absent !== true && draining !== true
}

function rejectionError(
  name: string,
  nodes: readonly GroupNodeView[],
  { reason = 'the group is degraded', cause }: Pick<GroupView, 'reason' | 'cause'> = {},
): KonorError {
  const refusing = nodes.filter(isRejecting)
  const count = refusing.length === 1 ? '1 node' : `${refusing.length} nodes`
  const errors = refusing
    .slice(0, NODES_LISTED_MAX)
    .map(({ node, progress }) => ({ message: `${node}: ${progress?.reason ?? 'no reason given'}` }))
  const what = refusing.length === 0 ? reason : `${count} rejected the committed revision`
  return new KonorError('KONOR_CLI_ROLLOUT_FAILED', `${name}: ${what}`, {
    errors,
    help: rolloutHelp(name),
    ...hungProcessHelp([cause, ...refusing.map(({ progress }) => progress?.cause)]),
  })
}
