import type { ExecutionContext } from 'ava'
import { silentLogger } from '../../lib/ports/logger.ts'
import type { Clock } from '../../lib/ports/clock.ts'
import { nodeClock } from '../../lib/ports/node/node-clock.ts'
import { nodeRandom } from '../../lib/ports/node/node-random.ts'
import type { ApiDependencies, ApiOptions, Centrals } from './api-context.ts'
import { createApi } from './create-api.ts'
import { createMemoryControl, GOOD_KEY } from './memory-control.test.kit.ts'
import { createMetrics } from './metrics/create-metrics.ts'
import { KINDS } from '../../kinds.ts'

/** Starts a real server on a free loopback port with an in-memory `Control`. Closes it when the test ends. */
export async function startTestApi(
  t: ExecutionContext,
  options: ApiOptions = {},
  clock: Clock = nodeClock,
  more: Partial<ApiDependencies> = {},
) {
  const memory = createMemoryControl()
  const metrics = createMetrics('0.0.0-test')
  const api = await createApi({
    kinds: KINDS,
    control: memory.control,
    logger: silentLogger,
    clock,
    random: nodeRandom,
    metrics,
    options,
    ...more,
  })
  const url = await api.listen('127.0.0.1:0')
  t.teardown(() => api.close())
  const call = (
    path: string,
    init: RequestInit & { headers?: Record<string, string> } = {},
  ): Promise<Response> =>
    fetch(`${url}${path}`, { ...init, headers: { 'x-api-key': GOOD_KEY, ...init.headers } })
  const send = (method: string, path: string, body?: unknown, headers: Record<string, string> = {}) =>
    call(path, {
      method,
      ...(body === undefined ? {} : { body: JSON.stringify(body) }),
      headers: { ...(body === undefined ? {} : { 'content-type': 'application/json' }), ...headers },
    })
  return { ...memory, api, url, call, send, metrics }
}

/** Fakes a follower of the leader at `leaderUrl`, or a leader if it is omitted. */
export function fakeCentrals(leaderUrl?: string): Centrals {
  return {
    list: () => [],
    urls: () => [],
    leads: () => leaderUrl === undefined,
    leaderUrl: () => leaderUrl,
    seal: text => Buffer.from(`secret ${text}`).toString('base64url'),
    refusal: () => undefined,
    unreachedLeader: () => undefined,
    isAbandoned: () => false,
    staleMs: () => undefined,
    handOver: () => Promise.reject(new Error('not part of this test')),
  }
}
