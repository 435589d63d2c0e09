import type { CborValue } from '../../actors/vocabulary/canonical/cbor-value.ts'
import { digestOf } from '../../actors/vocabulary/canonical/digest.ts'
import { nodeClock } from '../../runtime/lib/ports/node/node-clock.ts'
import { ClientCore, type ProcessAnswer } from './client-core.ts'
import { coreMembers, warnOfReport, warnOfType } from './core-client.ts'
import type { KonorClient } from './konor-client.ts'
import { measuredProblem } from './measured-feed.ts'
import type { Snapshot, ValuesOf } from './snapshot.ts'

const GROUP = 'test'

/** What the process under test answered. */
export type TestOutcome =
  | { readonly outcome: 'ok' }
  | { readonly outcome: 'rejected'; readonly reason: string }

/** One call of `report`. */
export interface TestMeasurement {
  readonly metric: string
  readonly value: number
}

export interface TestClient<Config = unknown> extends KonorClient<Config> {
  /** Activates these values, all of them, as the agent would; resolves with what the listeners made of it. */
  push(values: ValuesOf<Config>): Promise<TestOutcome>
  /** Offers these values without activating them; resolves with what the prepare listeners say. */
  prepare(values: ValuesOf<Config>): Promise<TestOutcome>
  /** What the program reported, oldest first; what the agent would refuse is left out, with a process warning. */
  readonly reported: readonly TestMeasurement[]
  /** Why the program refused what it met at its start; undefined while it has not. */
  readonly refused: string | undefined
  /** Shows the snapshot as stale or fresh, as when central goes away and comes back. */
  setStale(stale: boolean): void
}

/**
 * A client without an agent, for the unit tests of programs: it behaves as the real one does (swapped before the
 * listeners run, one change at a time, values encoded and decoded on the way), and `push` takes the place of a rollout.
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
      awaited.get(keyOf(outcome))?.(answerOf(outcome))
      awaited.delete(keyOf(outcome))
    },
    warn: warnOfType,
  })
  core.meet(snapshotOf(initialValues, 1), false, true)
  const reported: TestMeasurement[] = []
  let refused: string | undefined
  let closed = false
  const ask = (phase: ProcessAnswer['phase'], activation: number, tell: () => void): Promise<TestOutcome> =>
    new Promise((resolve, reject) => {
      if (closed) return reject(new Error('the test client is closed'))
      awaited.set(keyOf({ phase, activation }), resolve)
      tell()
    })
  const close = async (): Promise<void> => {
    closed = true
    core.close()
  }
  return {
    ...coreMembers(core, close),
    get snapshot() {
      return core.snapshot
    },
    push: async values => {
      const next = snapshotOf(values, core.snapshot.activation + 1)
      return ask('applied', next.activation, () => core.change(next))
    },
    prepare: async values => {
      const candidate = snapshotOf(values, core.snapshot.activation + 1)
      return ask('prepare', candidate.activation, () => core.prepare(candidate))
    },
    reported,
    report: (metric, value) => {
      const problem = measuredProblem(metric, value)
      if (problem === undefined) reported.push({ metric, value })
      else warnOfReport(problem)
    },
    refuse: reason => void (refused = reason),
    get refused() {
      return refused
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

function answerOf({ outcome, reason }: ProcessAnswer): TestOutcome {
  return outcome === 'ok' ? { outcome } : { outcome, reason: reason ?? '' }
}

function keyOf({ phase, activation }: Pick<ProcessAnswer, 'phase' | 'activation'>): string {
  return `${phase}/${activation}`
}
