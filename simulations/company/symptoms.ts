// Makes services misbehave, through an outage of a dependency or through a harmful value.

import type { Cluster } from '../cluster/cluster.ts'
import type { SimulatedProcess } from '../cluster/simulated-process.ts'
import type { Wanted } from '../drills/incidents/incident-stage.ts'
import { SERVICE } from '../drills/platforms.ts'
import { has, type PromiseChecker } from './promises.ts'

export const SYMPTOMS = ['unhealthy', 'crashing', 'hung', 'stopped', 'failing-requests'] as const
export type Symptom = (typeof SYMPTOMS)[number]

/** A service shows the symptom in each of its runs, also on a new pod. */
export interface Affliction {
  readonly symptom: Symptom
  readonly groups: readonly string[]
  /** Defaults to the service that every node runs. */
  readonly process?: string
  /** Limits it to these nodes. */
  readonly nodes?: readonly string[]
  /** The harmful values, and how long a run has them before the symptom begins. An outage has neither. */
  readonly values?: Wanted
  readonly afterS?: number
}

/** A crashing service stays up for this long. */
const CRASH_S = 5
const FAILURE_RATE = 0.5

/** Returns a function that ends the affliction, and restarts the services that hang or have stopped. */
export function afflict(
  cluster: Cluster,
  checker: Pick<PromiseChecker, 'hung'>,
  affliction: Affliction,
): () => void {
  const {
    symptom,
    groups,
    nodes,
    process = SERVICE,
    values = {},
    afterS = symptom === 'crashing' ? CRASH_S : 0,
  } = affliction
  const { world, processes } = cluster
  const exposedS = new WeakMap<object, number>()
  const usualRates = new Map<SimulatedProcess, number>()
  const repair = (service: SimulatedProcess): void => {
    service.traffic.failureRate = usualRates.get(service) ?? service.traffic.failureRate
    if (usualRates.delete(service)) service.repair()
  }
  const visit = (service: SimulatedProcess): void => {
    const { program, snapshot, traffic } = service
    if (program === undefined || snapshot === undefined) return
    const seconds = has(snapshot, values) ? (exposedS.get(program) ?? 0) + 1 : 0
    exposedS.set(program, seconds)
    if (seconds === 0) repair(service)
    if (seconds !== afterS + 1) return
    if (!usualRates.has(service)) usualRates.set(service, traffic.failureRate)
    if (symptom === 'hung') checker.hung.add(program)
    ONSETS[symptom](service)
  }
  const tick = (): void => {
    for (const service of processes.values()) {
      const { options, machine } = service
      if (
        options.name === process &&
        groups.includes(options.group) &&
        nodes?.includes(machine.name) !== false
      )
        visit(service)
    }
    cancel = world.after(1_000, tick)
  }
  let cancel = world.after(0, tick)
  const subject = (nodes ?? groups).join(' ')
  world.record(
    subject,
    `${affliction.values ? `with the next value, after ${afterS} s` : 'outage'}: ${process} is ${symptom}`,
    'turn',
  )
  return () => {
    cancel()
    world.record(subject, `no longer ${symptom}`, 'turn')
    for (const service of usualRates.keys()) repair(service)
  }
}

const ONSETS: Readonly<Record<Symptom, (service: SimulatedProcess) => unknown>> = {
  unhealthy: service => service.setProbe(false),
  crashing: service => service.program?.kill('crash'),
  hung: service => service.hang(),
  stopped: service => service.stop(),
  'failing-requests': service => (service.traffic.failureRate = FAILURE_RATE),
}
