// Polls a group's routes for a day after a change, and journals the broken ones. A healthy group journals nothing.
// After that day, it polls a group that has routes only to renew their history.

import { isDeepStrictEqual } from 'node:util'
import type { PolicyOptions } from '../../../../actors/domain/policy-options.ts'
import { REQUEST_SLOT_MS } from '../../../../actors/domain/request-counts.ts'
import { openRoutes } from '../../../../actors/group/broken-routes.ts'
import type { GroupContext } from '../../../../actors/group/context.ts'
import { liveContexts } from '../../../core/kernel/actor-record.ts'
import type { BrokenRoutesBody } from '../../../core/leader/commands/broken-routes.ts'
import { systemInput } from '../../../core/leader/input-of.ts'
import type { Leader } from '../../../core/leader/leader.ts'
import { isWatchedForRoutes, routeChanges } from '../../../core/leader/route-changes.ts'
import { groupNamed } from '../../../core/leader/state-queries.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import type { Logger } from '../../../lib/ports/logger.ts'
import type { RequestPoll } from './request-poll.ts'
import { sampleGroup } from './sample-nodes.ts'

/** The polls of a bake also ask about routes, and take the place of these. */
const POLL_EVERY_MS = 30_000
/** A round visits its groups in steps, because a thousand simultaneous answers would delay writes. */
const STEP_MS = 50
const STEP_GROUPS_MIN = 10
const STEPS_MAX = REQUEST_SLOT_MS / STEP_MS

interface WatchOptions {
  readonly leader: Leader
  readonly requests: RequestPoll
  /** Returns the options of a group's policy, and of those that follow it. */
  readonly policiesOf: (group: GroupContext) => readonly PolicyOptions[]
  readonly clock: Clock
  readonly logger: Logger
}

/** Returns the function that stops the watch. */
export function watchRoutes(options: WatchOptions): () => void {
  const { leader, requests, clock, logger } = options
  const busy = new Set<string>()
  const tick = (): void => {
    const [all, { memory }] = [liveContexts(leader.view.list('group')), requests.routes]
    const groups = all.filter(
      group =>
        openRoutes(group).length > 0 ||
        isWatchedForRoutes(leader.view, group, clock.wallMs()) ||
        (memory.hasRoutes(group.name) && memory.isDue(group, clock.monotonicMs())),
    )
    requests.routes.retain(new Set(groups.map(({ name }) => name)))
    memory.retain(new Set(all.map(({ name }) => name)))
    const names = groups.map(({ name }) => name)
    step(names, Math.max(STEP_GROUPS_MIN, Math.ceil(names.length / STEPS_MAX)), REQUEST_SLOT_MS)
  }
  const step = (names: readonly string[], size: number, leftMs: number): void => {
    cancel =
      names.length > size
        ? clock.startTimer(STEP_MS, () => step(names.slice(size), size, leftMs - STEP_MS))
        : clock.startTimer(leftMs, tick)
    for (const name of names.slice(0, size).filter(one => !busy.has(one))) {
      busy.add(name)
      watchGroup(options, name)
        .catch((cause: unknown) => logger.warn({ err: cause, group: name }, 'cannot record broken routes'))
        .finally(() => busy.delete(name))
    }
  }
  let cancel = clock.startTimer(REQUEST_SLOT_MS, tick)
  return () => cancel()
}

async function watchGroup(options: WatchOptions, name: string): Promise<void> {
  const { leader, requests, clock } = options
  const first = groupNamed(leader.view, name)
  if (first === undefined) return
  const policies = options.policiesOf(first).filter(({ watchRequests }) => watchRequests)
  const { atMs = -Infinity, isIncomplete } = requests.routes.lastPoll(name) ?? {}
  const dueMs = atMs + (isIncomplete ? REQUEST_SLOT_MS : POLL_EVERY_MS)
  if (policies.length > 0 && clock.monotonicMs() >= dueMs) await poll(options, first)
  const group = groupNamed(leader.view, name)
  if (group === undefined) return
  const changeAt = policies.length > 0 ? routeChanges(leader.view, group, clock.wallMs()) : () => undefined
  const body: BrokenRoutesBody = {
    group: name,
    routes: requests.routes.recordsOf(group, changeAt, policies),
  }
  if (!isDeepStrictEqual(body.routes, group.brokenRoutes ?? []))
    await leader.submit(() => ({ input: systemInput('broken-routes', body) }))
}

function poll({ leader, requests }: WatchOptions, { name }: GroupContext): Promise<unknown> {
  const nodes = sampleGroup(leader.view, name)
  return requests.pacer.run(`routes of ${name}`, nodes.length, () => requests.ask(leader.view, name, [nodes]))
}
