import { isKonorError } from '../../actors/domain/errors/konor-error.ts'
import type { Operation, RegisterValue } from '../checkers/linearizable.ts'
import type { Cluster } from '../cluster/cluster.ts'
import type { RetryingRequest } from './admins.ts'
import type { AdminOperation, OperationOf } from './admin-operation.ts'

/** No group includes this path, so races cause no rollouts. */
const RACE_PATH = '/races'
const FRESH_WAIT_MS = 30_000

/** An operation on a key, with the version that a read returned. */
export interface KeyOperation extends Operation {
  readonly key: string
  readonly version?: number
  /** True times of the request and the response. Without a response, `toMs` is when the admin gave up. */
  readonly fromMs: number
  readonly toMs: number
}

/** Runs admin races on keys and records their history, with unique integer timestamps. */
export class RegisterRaces {
  readonly operations: KeyOperation[] = []
  readonly #cluster: Cluster
  readonly #request: RetryingRequest
  #instant = 0

  constructor(cluster: Cluster, sendWithRetry: RetryingRequest) {
    this.#cluster = cluster
    this.#request = sendWithRetry
  }

  async race(operation: OperationOf<'race'>): Promise<void> {
    const racers = Array.from({ length: operation.admins }, async (_, index) => {
      await this.#cluster.admin.wait(index * operation.gapMs)
      await this.#run(operation, index)
    })
    await Promise.all(racers)
  }

  /** Reads the key, swaps in a unique value, and reads it again. */
  async #run(operation: OperationOf<'race'>, index: number): Promise<void> {
    const seen = await this.#read(operation, `${index}a`)
    if (seen === undefined) return
    await this.#swap(operation, index, seen)
    await this.#read(operation, `${index}b`)
  }

  async #read(
    operation: OperationOf<'race'>,
    part: string,
  ): Promise<{ readonly value: RegisterValue; readonly version: number } | undefined> {
    const { key } = operation
    const { world } = this.#cluster
    const [startedAt, fromMs] = [++this.#instant, world.nowMs]
    const who = racer(operation, part)
    try {
      const { value, version } = (await this.#request(
        operation,
        async control => {
          await control.waitForIndex(await control.barrier(), FRESH_WAIT_MS)
          return control.key(RACE_PATH, key).catch((error: unknown) => {
            if (isKonorError(error, 'KONOR_ENGINE_NOT_FOUND')) return { value: null, version: 0 }
            throw error
          })
        },
        part,
      )) as { readonly value: RegisterValue; readonly version: number }
      const did = { kind: 'read', value } as const
      this.operations.push({
        key,
        startedAt,
        endedAt: ++this.#instant,
        did,
        version,
        fromMs,
        toMs: world.nowMs,
      })
      world.record(who, `read ${key}: ${value ?? 'nothing'}, at version ${version}`)
      return { value, version }
    } catch {
      // A read without a response constrains nothing.
      return undefined
    }
  }

  async #swap(
    operation: OperationOf<'race'>,
    index: number,
    { value: expected, version }: { readonly value: RegisterValue; readonly version: number },
  ): Promise<void> {
    const { key } = operation
    const value = `${operation.id}.${index}`
    const { world } = this.#cluster
    const [startedAt, fromMs] = [++this.#instant, world.nowMs]
    const change = { path: RACE_PATH, set: { [key]: value }, remove: [], ifMatch: { version, key } }
    const did = { kind: 'swap', expected, value } as const
    const recordOutcome = (isDone: boolean | undefined): void => {
      world.record(racer(operation, `${index}`), OUTCOMES[`${isDone}`](key))
      const endedAt = isDone === undefined ? Infinity : ++this.#instant
      this.operations.push({ key, startedAt, endedAt, did: { ...did, isDone }, fromMs, toMs: world.nowMs })
    }
    try {
      await this.#request(operation, (control, caller) => control.changeEntries(change, caller), `${index}w`)
      recordOutcome(true)
    } catch (error) {
      if (isKonorError(error, 'KONOR_ENGINE_VERSION_MOVED')) recordOutcome(false)
      else recordOutcome(undefined)
    }
  }
}

/** Returns a racer's name. Racers are numbered from 1. */
function racer({ by = 'admin' }: AdminOperation, part: string): string {
  return `${by} ${Number.parseInt(part, 10) + 1}`
}

const OUTCOMES = {
  true: (key: string) => `wrote ${key}, which was unchanged since the read`,
  false: (key: string) => `was rejected: ${key} changed since the read`,
  undefined: (key: string) => `got no response to the write of ${key}`,
} as const
