import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
import { digestOf } from '../../actors/domain/canonical/digest.ts'
import { nodeClock } from '../../runtime/lib/ports/node/node-clock.ts'
import { ClientCore, type ProcessOutcome } from './client-core.ts'
import { coreMembers, unhealthyReason, warnOfReport, warnOfType } from './core-client.ts'
import type { KonorClient } from './konor-client.ts'
import { whyInvalidMeasurement } from './measurement-buffer.ts'
import type { Snapshot, ValuesOf } from './snapshot.ts'

const GROUP = 'test'

/** The response of the process under test. */
export type TestOutcome =
  | { readonly outcome: 'ok' }
  | { readonly outcome: 'rejected'; readonly reason: string }

type Step = (next: Snapshot) => Promise<TestOutcome>

/** One call of `report`. */
export interface TestMeasurement {
  readonly metric: string
  readonly value: number
}

/** The client that `createTestClient` returns. */
export interface TestClient<Config = unknown> extends KonorClient<Config> {
  /** Runs the prepare listeners. If they accept, it replaces all values and runs the change listeners. */
  push(values: ValuesOf<Config>): Promise<TestOutcome>
  /** Offers these values as a candidate without activating them. Resolves with the outcome of the prepare listeners. */
  prepare(values: ValuesOf<Config>): Promise<TestOutcome>
  /** The reported measurements, oldest first. Invalid ones are omitted, with a process warning. */
  readonly reported: readonly TestMeasurement[]
  /** The reason passed to `refuse`, or undefined if it was not called. */
  readonly refused: string | undefined
  /** The reason of the last `reportHealth(false, …)`, or undefined while the process is healthy. */
  readonly unhealthy: string | undefined
  /** Marks the snapshot as stale or fresh, as an outage of central and its recovery would. */
  setStale(stale: boolean): void
  /** The number of `countRequest` calls, and how many of them reported a failure. */
  readonly requests: { readonly total: number; readonly failed: number }
  /** The same for the calls with a `route`, by that name. */
  readonly routes: Readonly<Record<string, { readonly total: number; readonly failed: number }>>
  /** The keys that the process will use only after a restart, sorted. */
  readonly restartRequired: readonly string[]
}

/**
 * Creates a client without an agent, for unit tests. Like the real client, it swaps the snapshot before listeners run,
 * delivers one change at a time, and copies the values. `push` simulates a rollout.
 */
export function createTestClient(initialValues?: ValuesOf<unknown>): TestClient
export function createTestClient<Config>(initialValues?: ValuesOf<Config>): TestClient<Config>
export function createTestClient(initialValues: ValuesOf<unknown> = {}): TestClient {
  const awaited = new Map<string, (outcome: TestOutcome) => void>()
  const core = new ClientCore({
    group: GROUP,
    clock: nodeClock,
    settleMs: 0,
    acknowledge: outcome => {
      awaited.get(keyOf(outcome))?.(outcomeOf(outcome))
      awaited.delete(keyOf(outcome))
    },
    warn: warnOfType,
  })
  core.handleHello(snapshotOf(initialValues, 1), false, true)
  const reported: TestMeasurement[] = []
  const routes: Record<string, { total: number; failed: number }> = {}
  const requests = { total: 0, failed: 0 }
  let refused: string | undefined
  let unhealthy: string | undefined
  let closed = false
  let lastOffer: Promise<TestOutcome> | undefined
  const request = (
    phase: ProcessOutcome['phase'],
    activation: number,
    deliver: () => void,
  ): Promise<TestOutcome> =>
    new Promise((resolve, reject) => {
      if (closed) return reject(new Error('the test client is closed'))
      awaited.set(keyOf({ phase, activation }), resolve)
      deliver()
    })
  const validate: Step = next => request('prepare', next.activation, () => core.prepare(next))
  const validateAndApply: Step = async next => {
    const verdict = core.preparing ? await validate(next) : undefined
    if (verdict?.outcome === 'rejected') return verdict
    return request('applied', next.activation, () => core.change(next))
  }
  /** Like an agent, the client validates one candidate at a time. Without validators, it swaps synchronously. */
  const offer = async (values: ValuesOf<unknown>, step: Step): Promise<TestOutcome> => {
    const copy = snapshotOf(values, 0)
    const start = () => {
      const activation = core.snapshot.activation + 1
      return step({ ...copy, activation, revision: activation })
    }
    if (lastOffer === undefined && !core.preparing) return start()
    const result = lastOffer?.then(start, start) ?? start()
    lastOffer = result
    return result.finally(() => {
      if (lastOffer === result) lastOffer = undefined
    })
  }
  const close = async (): Promise<void> => {
    closed = true
    core.close()
  }
  return {
    ...coreMembers(core, close),
    get snapshot() {
      return core.snapshot
    },
    push: values => offer(values, validateAndApply),
    prepare: values => offer(values, validate),
    reported,
    report: (metric, value) => {
      const problem = whyInvalidMeasurement(metric, value)
      if (problem === undefined) reported.push({ metric, value })
      else warnOfReport(problem)
    },
    requests,
    routes,
    countRequest: (ok, options) => {
      const count = options?.route ? (routes[options.route] ??= { total: 0, failed: 0 }) : requests
      count.total++
      if (!ok) count.failed++
    },
    refuse: reason => void (refused = reason),
    get refused() {
      return refused
    },
    reportHealth: (healthy, reason) => void (unhealthy = unhealthyReason(healthy, reason)),
    get unhealthy() {
      return unhealthy
    },
    get restartRequired() {
      return core.restartRequired
    },
    setStale: stale => core.setStale(stale),
  }
}

function snapshotOf(values: Readonly<Record<string, CborValue>>, activation: number): Snapshot {
  const digest = digestOf(values)
  return {
    group: GROUP,
    revision: activation,
    digest,
    activation,
    stale: false,
    values: structuredClone(values),
  }
}

function outcomeOf({ outcome, reason }: ProcessOutcome): TestOutcome {
  return outcome === 'ok' ? { outcome } : { outcome, reason: reason ?? '' }
}

function keyOf({ phase, activation }: Pick<ProcessOutcome, 'phase' | 'activation'>): string {
  return `${phase}/${activation}`
}
