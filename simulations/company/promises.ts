// Checks the five promises. It sees the values in each process, the results of commands and the alerts, and no rule.

import type { Snapshot } from '../../agent/sdk/snapshot.ts'
import type { Cluster } from '../cluster/cluster.ts'
import type { SimulatedProcess } from '../cluster/simulated-process.ts'
import { describeValues, type Wanted } from '../drills/incidents/incident-stage.ts'
import { SERVICE } from '../drills/platforms.ts'
import { AlertChecker } from './alert-checker.ts'

/** A person accepts this delay between a result and the values, which covers an agent's reconnect. */
const ARRIVAL_MS = 30_000
/** A warning about a change stays for an hour after its commit. */
const CONVERGED_MS = 65 * 60_000
const POLL_MS = 5_000
const WATCH_MS = 1_000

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

/** Harmful values. `isLater` is true if the harm already shows before `production`. */
export interface Harm {
  readonly values: Wanted
  readonly production: string
  readonly isLater: boolean
}

/** A change has `stopped` if its wait fails, or if the product asks for a person. */
export type Ending = 'succeeded' | 'stopped' | 'was still running'

export class PromiseChecker {
  readonly trials: Trial[] = []
  /** The processes that cannot load values, because the scenario made them hang. */
  readonly hung = new WeakSet<object>()
  /** The nodes that cannot receive values, because the scenario has cut their link. */
  readonly unlinked = new Set<string>()
  readonly alerts: AlertChecker
  readonly #cluster: Cluster

  constructor(cluster: Cluster) {
    this.#cluster = cluster
    this.alerts = new AlertChecker(cluster, failure => this.#record(5, failure))
  }

  /** Promise 1: a good change arrives without a person. `obstacle` is what the user saw instead of a success. */
  goodChange({ values }: Change, obstacle: string | undefined): void {
    this.#record(1, obstacle && `${describeValues(values)} needed a person: ${obstacle}`)
  }

  /**
   * Promise 2: the product stops a harmful change. No process of a later environment loads it, and at most half of
   * production's services have it at once. `deliver` returns how the wait for the change ended.
   */
  async harmfulChange({ values, production, isLater }: Harm, deliver: () => Promise<Ending>): Promise<void> {
    const { observations } = this.#cluster
    const first = observations.length
    let spread: string | undefined
    const ending = await this.#watching(deliver, () => {
      const loaded = this.#lastLoaded([production])
      const harmed = loaded.filter(snapshot => has(snapshot, values)).length
      if (harmed > Math.ceil(loaded.length / 2))
        spread = `reached ${harmed} of ${loaded.length} in ${production}`
    })
    const reached = observations
      .slice(first)
      .find(({ snapshot }) => isLater && snapshot.group === production && has(snapshot, values))
    const what = reached ? `reached ${reached.node}` : ending === 'stopped' ? spread : ending
    this.#record(2, what && `the harmful ${describeValues(values)} ${what}`)
  }

  /**
   * Promise 3: each process that can load values gets the mitigation, also if it starts later, and keeps it until
   * `mitigate` has ended. A mitigation that every process already had counts only if it fails.
   */
  async mitigation(change: Change, mitigate: () => Promise<unknown>): Promise<void> {
    const { observations, processes } = this.#cluster
    const first = observations.length
    const isNeeded = this.#lastLoaded(change.groups).some(snapshot => !has(snapshot, change.values))
    const lackedMs = new Map<SimulatedProcess, number>()
    await this.#watching(mitigate, () => {
      for (const one of processes.values())
        if (
          lacks(one, change) &&
          one.program &&
          !this.hung.has(one.program) &&
          !this.unlinked.has(one.machine.name)
        )
          lackedMs.set(one, (lackedMs.get(one) ?? 0) + WATCH_MS)
    })
    const arrived = new Set<string>()
    const lost = observations.slice(first).find(({ node, process, snapshot }) => {
      if (has(snapshot, change.values)) arrived.add(`${node}/${process}`)
      return arrived.has(`${node}/${process}`) && !has(snapshot, change.values)
    })
    const [late] = [...lackedMs].find(([, ms]) => ms > ARRIVAL_MS) ?? (await this.#lacking(change))
    const what = lost ? `was reverted on ${lost.node}` : late && `has not reached ${late.machine.name}`
    if (isNeeded || what) this.#record(3, what && `the mitigation ${describeValues(change.values)} ${what}`)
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

  /** Promise 5: once all faults have ended, the alerts end, and each service runs its group's committed values. */
  async convergence(): Promise<void> {
    const { admin, world } = this.#cluster
    const untilMs = world.nowMs + CONVERGED_MS
    while (world.nowMs < untilMs && (await this.#divergence()) !== undefined) await admin.wait(POLL_MS)
    this.#record(5, await this.#divergence())
  }

  #divergence(): Promise<string | undefined> {
    return this.#cluster.requestWithRetry(async control => {
      const [alert] = control.alerts({ limit: 1 }, { state: 'raised' }).items
      if (alert !== undefined) return `the alert ${alert.id} does not end: ${alert.summary}`
      for (const { snapshot, machine } of this.#services()) {
        if (snapshot === undefined) return `the service on ${machine.name} is down`
        const { items } = await control.values(snapshot.group)
        const isSame =
          items.length === Object.keys(snapshot.values).length &&
          items.every(({ key, value }) => snapshot.values[key] === value)
        if (!isSame) return `${machine.name} does not run the committed values`
      }
      return undefined
    })
  }

  /** Returns the services of the machines that are up, including those that are stopped. */
  #services(): readonly SimulatedProcess[] {
    return [...this.#cluster.processes.values()].filter(
      ({ options, machine }) => options.name === SERVICE && machine.isUp,
    )
  }

  /** Returns the last values of each service, also if it has since crashed or stopped. */
  #lastLoaded(groups: readonly string[]): readonly Snapshot[] {
    return this.#services()
      .filter(({ options }) => groups.includes(options.group))
      .flatMap(
        ({ machine }) =>
          this.#cluster.observations.findLast(one => one.node === machine.name && one.process === SERVICE)
            ?.snapshot ?? [],
      )
  }

  async #watching<Result>(work: () => Promise<Result>, inspect: () => void): Promise<Result> {
    const { world } = this.#cluster
    const tick = (): void => {
      inspect()
      cancel = world.after(WATCH_MS, tick)
    }
    let cancel = world.after(WATCH_MS, tick)
    return work().finally(() => cancel())
  }

  /** Returns the processes that run without the values now, and still do after the accepted delay. */
  async #lacking(change: Change): Promise<readonly SimulatedProcess[]> {
    const { processes, admin } = this.#cluster
    let lacking = [...processes.values()].filter(one => lacks(one, change))
    for (let waitedMs = 0; waitedMs < ARRIVAL_MS && lacking.length > 0; waitedMs += POLL_MS) {
      await admin.wait(POLL_MS)
      lacking = lacking.filter(one => one.snapshot === undefined || lacks(one, change))
    }
    return lacking.filter(one => lacks(one, change))
  }

  #record(promise: PromiseNumber, failure: string | undefined): void {
    if (failure !== undefined) this.#cluster.world.record('!!', `promise ${promise}: ${failure}`, 'turn')
    this.trials.push({ promise, failure })
  }
}

function lacks({ snapshot }: SimulatedProcess, { values, groups }: Change): boolean {
  return snapshot !== undefined && groups.includes(snapshot.group) && !has(snapshot, values)
}

export function has({ values }: Pick<Snapshot, 'values'>, wanted: Wanted): boolean {
  return Object.entries(wanted).every(([key, value]) => values[key] === value)
}
