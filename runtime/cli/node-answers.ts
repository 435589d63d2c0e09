import { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import type { GroupNodeView, GroupView, JobView } from '../core/contract/views.ts'
import { nodeClock } from '../lib/ports/node/node-clock.ts'
import { type Client, patientClient } from './client/client.ts'
import { hungProcessHelp } from './output/hung-process-help.ts'
import type { Session } from './session.ts'
import { sleep } from './sleep.ts'

const POLL_MS = 200
/** Nodes that are named with their reason; the others are counted. */
const NODES_TOLD_MAX = 10

type Asks = Pick<Client, 'get' | 'list'>

/**
 * A retry asks nodes again that refused what their group runs, and its job is over as soon as they are asked. Notes
 * which they are before it is sent, and answers how to wait for them: `KONOR_CLI_ROLLOUT_FAILED` when one refuses
 * again.
 */
export async function watchRetry(
  { io, followTimeoutMs }: Pick<Session, 'io' | 'followTimeoutMs'>,
  client: Asks,
  name: string,
): Promise<(job: JobView) => Promise<void>> {
  const route = `${routeOf(name)}/nodes`
  const before = await client.list<GroupNodeView>(route)
  const refusedAt = new Map(before.filter(isRefusing).map(({ node, since }) => [node, since]))
  const isAsked = (one: GroupNodeView): boolean =>
    refusedAt.has(one.node) &&
    isThere(one) &&
    (one.since === refusedAt.get(one.node) || !['applied', 'rejected'].includes(one.progress?.phase ?? ''))
  return async job => {
    // Something was rolled out, and its policy has judged what nodes said.
    if (refusedAt.size === 0 || job.groups.some(({ outcome }) => outcome === 'committed')) return
    const reads = patientClient(client, io, followTimeoutMs, true)
    const deadlineMs = nodeClock.monotonicMs() + followTimeoutMs
    let nodes = await reads.list<GroupNodeView>(route)
    for (let asked = nodes.filter(isAsked); asked.length > 0; asked = nodes.filter(isAsked)) {
      const who = asked.map(({ node }) => node).slice(0, NODES_TOLD_MAX)
      if (nodeClock.monotonicMs() > deadlineMs)
        throw new KonorError('KONOR_CLI_TIMED_OUT', `${name}: no response yet from ${who.join(', ')}`)
      io.progress(`${name}: waiting for ${who.join(', ')}`)
      await sleep(POLL_MS)
      nodes = await reads.list<GroupNodeView>(route)
    }
    io.progress(undefined)
    if (nodes.some(isRefusing)) throw refused(name, nodes)
  }
}

/** `KONOR_CLI_ROLLOUT_FAILED` when a group is degraded, as after an undo to values that its nodes refuse. */
export async function refuseDegraded(client: Asks, name: string): Promise<void> {
  const group = await client.get<GroupView>(routeOf(name))
  if (group.state === 'degraded')
    throw refused(name, await client.list<GroupNodeView>(`${routeOf(name)}/nodes`), group.reason)
}

function routeOf(name: string): string {
  return `/api/v1/groups/${encodeURIComponent(name)}`
}

function isThere({ liveness }: GroupNodeView): boolean {
  return liveness === 'alive' || liveness === 'suspect'
}

function isRefusing({ progress, absent, draining }: GroupNodeView): boolean {
  return progress?.phase === 'rejected' && absent !== true && draining !== true
}

function refused(
  name: string,
  nodes: readonly GroupNodeView[],
  reason = 'the group is degraded',
): KonorError {
  const refusing = nodes.filter(isRefusing)
  const count = refusing.length === 1 ? '1 node' : `${refusing.length} nodes`
  const errors = refusing
    .slice(0, NODES_TOLD_MAX)
    .map(({ node, progress }) => ({ message: `${node}: ${progress?.reason ?? 'no reason given'}` }))
  const what = refusing.length === 0 ? reason : `${count} rejected the committed revision`
  return new KonorError('KONOR_CLI_ROLLOUT_FAILED', `${name}: ${what}`, {
    errors,
    ...hungProcessHelp([what, ...errors.map(({ message }) => message)]),
  })
}
