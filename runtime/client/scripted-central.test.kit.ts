import { createServer, type IncomingHttpHeaders, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import type { ExecutionContext } from 'ava'
import type { ErrorCode } from '../../actors/domain/errors/index.ts'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import { PROBLEM_MEDIA_TYPE, problemOf } from '../core/contract/problem.ts'
import type { Clock } from '../lib/ports/clock.ts'
import { nodeRandom } from '../lib/ports/node/node-random.ts'
import type { ClientOptions } from './client.ts'
import { createClientOn } from './create-client.ts'
import { PROBE_MS } from './current-central.ts'

export const KEY = 'konor_the-secret-of-this-test'

export type Step = (response: ServerResponse) => void

interface ReceivedRequest {
  readonly url: URL
  readonly headers: IncomingHttpHeaders
  readonly body: string
}

/** Starts a server that responds with these steps in order, and then repeats the last one. */
export async function scripted(t: ExecutionContext, ...steps: readonly Step[]) {
  const received: ReceivedRequest[] = []
  const server = createServer((request, response) => {
    void text(request).then(body => {
      received.push({ url: new URL(request.url ?? '', 'http://central'), headers: request.headers, body })
      steps[Math.min(received.length, steps.length) - 1]?.(response)
    })
  })
  await new Promise<void>(resolve => server.listen(0, '127.0.0.1', resolve))
  const close = (): void => server.close().closeAllConnections()
  t.teardown(close)
  const queried = (name: string) => received.map(({ url }) => url.searchParams.get(name))
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    received: received,
    queried,
    close,
  }
}

export const json =
  (body: unknown, index = '1-1'): Step =>
  response =>
    response
      .writeHead(200, { 'content-type': 'application/json', 'konor-index': index })
      .end(JSON.stringify(body))

export const refusal =
  (code: ErrorCode, headers = {}, details = {}): Step =>
  response => {
    const problem = problemOf(new KonorError(code, 'refused', { details }), '/', 'trace')
    response
      .writeHead(problem.status, { 'content-type': PROBLEM_MEDIA_TYPE, ...headers })
      .end(JSON.stringify(problem))
  }

export const dropsConnection: Step = response => response.destroy()

export const dropsMidResponse: Step = response =>
  response.writeHead(200, { 'content-type': 'application/json' }).write('{"id":', () => response.destroy())

const PAUSE_MS_MAX = 10_000

/** Creates a client whose pauses elapse immediately. Longer timers, which are timeouts, fire only through `timeOut`. */
export function clientWithoutPauses(url: ClientOptions['url'], options: Partial<ClientOptions> = {}) {
  const pauses: number[] = []
  const timeouts = new Map<() => void, number>()
  let nowMs = 0
  const clock: Clock = {
    monotonicMs: () => nowMs,
    wallMs: () => nowMs,
    startTimer(delayMs, fire) {
      // A probe would use up a step.
      if (delayMs === PROBE_MS) return () => {}
      if (delayMs > PAUSE_MS_MAX) {
        timeouts.set(fire, nowMs + delayMs)
        return () => void timeouts.delete(fire)
      }
      pauses.push(delayMs)
      nowMs += delayMs
      const immediate = setImmediate(fire)
      return () => clearImmediate(immediate)
    },
  }
  /** Advances the clock to the next timeout. */
  const timeOut = (): void => {
    const [next] = [...timeouts].sort((a, b) => a[1] - b[1])
    if (next === undefined) throw new Error('nothing waits')
    nowMs = next[1]
    next[0]()
  }
  const client = createClientOn(clock, nodeRandom, { url, apiKey: KEY, timeoutMs: 120_000, ...options })
  return { client, pauses, timeouts, timeOut }
}
