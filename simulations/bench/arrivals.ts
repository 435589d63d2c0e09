import { createHash } from 'node:crypto'
import { performance } from 'node:perf_hooks'
import type { Etcd3, Watcher } from 'etcd3'
import { connect } from '../../agent/sdk/connect.ts'
import type { KonorClient } from '../../agent/sdk/konor-client.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import type { BenchContext } from './bench.ts'

/** Maximum number of completed names to retain before they are awaited. */
const NAMES_MAX = 10_000

/**
 * A countdown latch per name. It completes when the expected number of parties have reported that name, even before it
 * is awaited.
 */
export class Arrivals {
  readonly #expected: number
  readonly #counts = new Map<string, number>()
  readonly #completeAtMs = new Map<string, number>()
  readonly #waiting = new Map<string, (atMs: number) => void>()

  constructor(expected: number) {
    this.#expected = expected
  }

  arrived(name: string): void {
    const count = (this.#counts.get(name) ?? 0) + 1
    this.#counts.set(name, count)
    if (count !== this.#expected) return
    const nowMs = performance.now()
    this.#counts.delete(name)
    const resolve = this.#waiting.get(name)
    this.#waiting.delete(name)
    if (resolve !== undefined) return resolve(nowMs)
    this.#completeAtMs.set(name, nowMs)
    for (const oldest of this.#completeAtMs.keys()) {
      if (this.#completeAtMs.size <= NAMES_MAX) break
      this.#completeAtMs.delete(oldest)
    }
  }

  /** Resolves with the `performance.now()` time at which the last party reported `name`. */
  all(name: string): Promise<number> {
    const atMs = this.#completeAtMs.get(name)
    this.#completeAtMs.delete(name)
    if (atMs !== undefined) return Promise.resolve(atMs)
    return new Promise(resolve => this.#waiting.set(name, resolve))
  }
}

/** Processes of one group, spread evenly over agents. `swapped` signals when all have a value of `key`. */
export interface Processes {
  readonly swapped: Arrivals
  close(): Promise<void>
}

/** The clients run in this process, each with its own connection and name. */
export async function connectProcesses(
  count: number,
  options: { readonly group: string; readonly sockets: readonly string[]; readonly prepare: boolean },
): Promise<Processes> {
  const { group, sockets, prepare } = options
  const swapped = new Arrivals(count)
  const clients: KonorClient[] = []
  for (let index = 0; index < count; index++) {
    const socket = sockets[index % sockets.length] ?? ''
    const client = await connect({ group, process: `bench-${index}`, socket, prepare })
    client.onChange(() => swapped.arrived(client.get('key', '')))
    clients.push(client)
  }
  return {
    swapped,
    close: async () => {
      await Promise.all(clients.map(client => client.close()))
    },
  }
}

/** Returns a 256-byte value that differs from those of other turns, so that none is stored as a delta. */
export function valueOf(turn: number): string {
  return createHash('shake256', { outputLength: 128 }).update(String(turn)).digest('hex')
}

export interface Watchers {
  /** Puts a new value and returns the milliseconds until the last watcher received it. */
  change(): Promise<number>
}

/** Starts watchers of one etcd key with etcd's Node client. */
export async function startWatchers(
  context: BenchContext,
  etcd: Etcd3,
  key: string,
  count: number,
): Promise<Watchers> {
  const seen = new Arrivals(count)
  const watchers: Watcher[] = []
  for (let index = 0; index < count; index++) {
    const watcher = await etcd.watch().key(key).create()
    watcher.on('put', pair => seen.arrived(pair.value.toString()))
    watchers.push(watcher)
  }
  context.teardown(async () => {
    await Promise.all(watchers.map(watcher => watcher.cancel()))
  })
  await pollUntil('the watchers stand', () => watchers.every(watcher => watcher.id !== null))
  let turn = 0
  return {
    async change() {
      const value = valueOf(++turn)
      const all = seen.all(value)
      const startMs = performance.now()
      await etcd.put(key).value(value)
      return (await all) - startMs
    },
  }
}
