import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import type { JobView, KeyView } from '../../runtime/core/contract/views.ts'
import type { Random } from '../../runtime/lib/ports/random.ts'
import type { Operation } from '../checkers/linearizable.ts'
import type { ControlResponse } from '../crash/control-client.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import type { Central } from './centrals-cluster.ts'

/** Maximum wait for a response from any central. It is more than twice the longest fault. */
const ANSWER_TIMEOUT_MS = 120_000
const PAUSE_MS = 50

export interface Request {
  readonly method: string
  readonly path: string
  readonly body?: unknown
  readonly headers?: Readonly<Record<string, string>>
}

/** Sends a request to each central in turn, starting at `first`, until one responds. */
export function requestAny<Body>(
  centrals: readonly Central[],
  first: number,
  { method, path, body, headers }: Request,
): Promise<ControlResponse<Body>> {
  let turn = first
  return pollUntil(
    `${method} ${path} is answered`,
    async () => {
      const central = centrals[turn++ % centrals.length]
      const answer = await central?.control.send<Body>(method, path, body, headers)
      return answer !== undefined && answer.status !== 503 && answer
    },
    { timeoutMs: ANSWER_TIMEOUT_MS },
  )
}

/**
 * A client that reads keys and updates them with compare-and-swap. It prefers its own central while that is reachable.
 */
export class SwappingClient {
  /** Operation history by key. */
  readonly histories = new Map<string, Operation[]>()
  /** Job IDs of the accepted writes. */
  readonly jobs: string[] = []
  readonly #centrals: readonly Central[]
  readonly #first: number
  readonly #random: Random

  constructor(centrals: readonly Central[], first: number, keys: readonly string[], random: Random) {
    this.#centrals = centrals
    this.#first = first
    this.#random = random
    for (const key of keys) this.histories.set(key, [])
  }

  async swapUntil(signal: AbortSignal): Promise<void> {
    const keys = [...this.histories]
    while (!signal.aborted) {
      const [key, history] = keys[Math.floor(this.#random.fraction() * keys.length)] ?? ['', []]
      const { value, version } = await this.#read(key, history)
      await this.#swap(key, history, `${value}`, version)
      await sleep(PAUSE_MS)
    }
  }

  async #read(key: string, history: Operation[]): Promise<KeyView> {
    const startedAt = performance.now()
    const request = { method: 'GET', path: `/api/v1/config${key}?fresh=true` }
    const { status, body } = await requestAny<KeyView>(this.#centrals, this.#first, request)
    if (status !== 200) throw new Error(`a read was answered ${status}: ${JSON.stringify(body)}`)
    history.push({ startedAt, endedAt: performance.now(), did: { kind: 'read', value: `${body.value}` } })
    return body
  }

  async #swap(key: string, history: Operation[], from: string, version: number): Promise<void> {
    const to = randomUUID()
    const startedAt = performance.now()
    const { status, body } = await requestAny<JobView>(this.#centrals, this.#first, {
      method: 'PUT',
      path: `/api/v1/config${key}`,
      body: { value: to },
      headers: { 'If-Match': `"${version}"`, 'Idempotency-Key': to },
    })
    if (status !== 202 && status !== 412)
      throw new Error(`a write was answered ${status}: ${JSON.stringify(body)}`)
    const isDone = status === 202
    history.push({
      startedAt,
      endedAt: performance.now(),
      did: { kind: 'swap', expected: from, value: to, isDone },
    })
    if (isDone) this.jobs.push(body.id)
  }
}
