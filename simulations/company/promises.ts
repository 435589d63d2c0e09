// Checks the five promises. It sees the values in each process, the results of commands and the alerts, and no rule.

import type { Snapshot } from '../../agent/sdk/snapshot.ts'
import type { Cluster } from '../cluster/cluster.ts'
import type { SimulatedProcess } from '../cluster/simulated-process.ts'
import { describeValues, type Wanted } from '../drills/incidents/incident-stage.ts'

/** A person accepts this delay between a result and the values, which covers an agent's reconnect. */
const ARRIVAL_MS = 30_000
/** A person waits this long for the alerts of a past fault to end. */
const CONVERGENCE_MS = 30 * 60_000
const POLL_MS = 5_000

export type PromiseNumber = 1 | 2 | 3 | 4 | 5

/** One occasion on which a promise applied. */
export interface Trial {
  readonly promise: PromiseNumber
  /** Undefined if the promise held. */
  readonly failure: string | undefined
}

/** Some values, and the groups that use their ConfigSet. */
export interface Change {
  readonly values: Wanted
  readonly groups: readonly string[]
}

export class PromiseChecker {
  readonly trials: Trial[] = []
  /** The processes that cannot load values, because the scenario made them hang. */
  readonly hung = new WeakSet<object>()
  readonly #cluster: Cluster

  constructor(cluster: Cluster) {
    this.#cluster = cluster
  }

  /** Promise 1: a good change arrives without a person. `obstacle` is what the user saw instead of a success. */
  goodChange({ values }: Change, obstacle: string | undefined): void {
    this.#record(1, obstacle && `${describeValues(values)} needed a person: ${obstacle}`)
  }

  /** Promise 2: a harmful change does not succeed, and no process of a later environment loads it. */
  harmfulChange({ values }: Change, hasSucceeded: boolean, later: readonly string[]): void {
    const reached = this.#cluster.observations.find(
      ({ snapshot }) => later.includes(snapshot.group) && has(snapshot, values),
    )
    const what = reached ? `reached ${reached.node}` : 'succeeded'
    this.#record(2, reached || hasSucceeded ? `the harmful ${describeValues(values)} ${what}` : undefined)
  }

  /** Promise 3: each process that can load values gets the mitigation, and keeps it until `meanwhile` has ended. */
  async mitigation(change: Change, meanwhile: () => Promise<unknown>): Promise<void> {
    const { observations } = this.#cluster
    const first = observations.length
    const late = (await this.#lacking(change)).find(({ program }) => program && !this.hung.has(program))
    await meanwhile()
    const arrived = new Set<string>()
    const lost = observations.slice(first).find(({ node, process, snapshot }) => {
      if (has(snapshot, change.values)) arrived.add(`${node}/${process}`)
      return arrived.has(`${node}/${process}`) && !has(snapshot, change.values)
    })
    const missing = late ?? (await this.#lacking(change))[0]
    const what = lost ? `was reverted on ${lost.node}` : missing && `has not reached ${missing.machine.name}`
    this.#record(3, what && `the mitigation ${describeValues(change.values)} ${what}`)
  }

  /** Promise 4: after a success, running processes have the values, or the command's output names their node. */
  async success(changes: readonly Change[], output: string): Promise<void> {
    const named = new Set(output.split(/[^\w-]+/))
    const failures = await Promise.all(
      changes.map(async change =>
        (await this.#lacking(change))
          .filter(({ machine }) => !named.has(machine.name))
          .map(
            ({ machine }) =>
              `a command succeeded, but ${machine.name} lacks ${describeValues(change.values)}`,
          ),
      ),
    )
    this.#record(4, failures.flat()[0])
  }

  /** Promise 5: once all faults have ended, the alerts end, and each process runs its group's committed values. */
  async convergence(): Promise<void> {
    const { admin, world } = this.#cluster
    const untilMs = world.nowMs + CONVERGENCE_MS
    while (world.nowMs < untilMs && (await this.#divergence()) !== undefined) await admin.wait(POLL_MS)
    this.#record(5, await this.#divergence())
  }

  #divergence(): Promise<string | undefined> {
    return this.#cluster.requestWithRetry(async control => {
      const [alert] = control.alerts({ limit: 1 }, { state: 'raised' }).items
      if (alert !== undefined) return `the alert ${alert.id} does not end: ${alert.summary}`
      for (const { snapshot, machine } of this.#cluster.processes.values()) {
        if (snapshot === undefined) continue
        const { items } = await control.values(snapshot.group)
        const isSame =
          items.length === Object.keys(snapshot.values).length &&
          items.every(({ key, value }) => snapshot.values[key] === value)
        if (!isSame) return `${machine.name} does not run the committed values`
      }
      return undefined
    })
  }

  /** Returns the processes that run without the values now, and still do after the accepted delay. */
  async #lacking({ values, groups }: Change): Promise<readonly SimulatedProcess[]> {
    const { processes, admin } = this.#cluster
    const lacks = ({ snapshot }: SimulatedProcess): boolean =>
      snapshot !== undefined && groups.includes(snapshot.group) && !has(snapshot, values)
    let lacking = [...processes.values()].filter(lacks)
    for (let waitedMs = 0; waitedMs < ARRIVAL_MS && lacking.length > 0; waitedMs += POLL_MS) {
      await admin.wait(POLL_MS)
      lacking = lacking.filter(one => one.snapshot === undefined || lacks(one))
    }
    return lacking.filter(lacks)
  }

  #record(promise: PromiseNumber, failure: string | undefined): void {
    if (failure !== undefined) this.#cluster.world.record('!!', `promise ${promise}: ${failure}`, 'turn')
    this.trials.push({ promise, failure })
  }
}

export function has({ values }: Pick<Snapshot, 'values'>, wanted: Wanted): boolean {
  return Object.entries(wanted).every(([key, value]) => values[key] === value)
}
