import type { Snapshot } from '../../agent/sdk/snapshot.ts'
import type { Cluster } from '../cluster/cluster.ts'
import type { Reaction, SimulatedProcess } from '../cluster/simulated-process.ts'
import type { FaultDetail } from '../faults/fault.ts'
import type { Injector } from '../faults/injector.ts'
import type { Admins } from '../workload/admins.ts'
import type { Machine } from '../world/machine.ts'
import {
  CHURN_BAKE_MS,
  type Disturbance,
  type Drill,
  DRILL_GROUP,
  type DrillValue,
  drillWrite,
  type Harm,
} from './drill.ts'
import { Fleet } from './fleet.ts'
import { type OrdinaryEvent, OrdinaryEvents } from './ordinary-events.ts'

/** Longer than all drills of a run. A harm lasts this long, unless the machine is repaired. */
export const DRILLS_MS_MAX = 3_600_000
/** Covers the policy's timeout, and the time after which central forgets an ephemeral node. */
const HARM_OBSERVED_MS = 120_000
const COMMIT_MS_MAX = 300_000
const POLL_MS = 500
/** Time for new machines to join, so that the next write meets a steady fleet. */
const REST_MS = 3_000
const CENTRAL_DOWN_MS = 4_000
/** A short bake meets as many ordinary events as a bake of ten minutes does at their real rates. */
const CHURN_SPEED = 600_000 / CHURN_BAKE_MS
/** Central learns of a process within this time after its start. Until then, its machine counts as new. */
const START_REPORTED_MS = 2_000
/** Ordinary events run for this long before the write. Those in progress also end within this time. */
const CHURN_MARGIN_MS = 90_000
/** Covers three waves that each time out. */
const CHURN_OBSERVED_MS = 500_000

/** Runs drills one after another, and records which machines read each value. */
export class DrillRunner {
  readonly values: DrillValue[] = []
  readonly fleet: Fleet
  readonly #cluster: Cluster
  readonly #admins: Admins
  readonly #injector: Injector
  /** For each value, the machines whose process ran at its write, and those that have read it. */
  readonly #machines = new Map<string, { readonly old: Set<Machine>; readonly read: Set<Machine> }>()
  readonly #harmed = new Set<Machine>()
  readonly #hung = new Set<SimulatedProcess>()
  #faults = 0
  #deadCount = 0

  constructor(cluster: Cluster, admins: Admins, injector: Injector) {
    this.#cluster = cluster
    this.#admins = admins
    this.#injector = injector
    this.fleet = new Fleet(cluster, DRILL_GROUP)
  }

  /** A harmful drill must be the last, because it leaves its machines harmed. */
  async run(drills: readonly Drill[]): Promise<void> {
    this.#cluster.onRead = (reaction, values) => this.#read(reaction, values)
    for (const drill of drills) {
      if ('disturbance' in drill) await this.#runHarmless(drill.id, drill.disturbance)
      else if (drill.events === undefined) await this.#runHarmful(drill.id, drill.harm, HARM_OBSERVED_MS)
      else await this.#runWithChurn(drill.id, drill.harm, drill.events)
      await this.#wait(REST_MS)
    }
    this.#cluster.onRead = () => {}
    for (const { program } of this.#hung)
      if (program?.lifetime.suspensions.some(({ toMs }) => toMs === undefined)) program.kill('crash')
  }

  async #runHarmless(id: string, disturbance: Disturbance): Promise<void> {
    const value = await this.#write(id)
    await this.#untilWave(value, disturbance.wave)
    await this.#wait(disturbance.afterMs)
    this.#cluster.world.record('fault', `${id}: ${disturbance.kind} in the ${disturbance.wave} wave`, 'turn')
    await this.#disturb(disturbance, value.readers.at(-1)?.node ?? '')
    await this.#until(() => this.#hasEnded(value), COMMIT_MS_MAX)
    value.untilMs = this.#cluster.world.nowMs
    while (this.fleet.members.size < value.fleetSize) await this.fleet.add()
  }

  /** `node` is baking the value. */
  async #disturb({ kind, stepMs }: Disturbance, node: string): Promise<void> {
    const { fleet } = this
    const members = [...fleet.members]
    switch (kind) {
      case 'failover':
        return this.#crashLeader()
      case 'reboot':
        this.#inject({ kind: 'power', machine: node, downMs: stepMs })
        return this.#wait(stepMs)
      case 'spot-replacement':
        fleet.terminate(node)
        this.#deadCount++
        await this.#wait(stepMs)
        return void (await fleet.add())
      case 'scale-to-zero':
        return void (await Promise.all(members.map(name => fleet.evict(name))))
      case 'scale-to-zero-and-back':
        await Promise.all(members.map(name => fleet.evict(name)))
        await this.#wait(stepMs)
        return void (await Promise.all(members.map(() => fleet.add())))
      default:
        for (const name of [node, ...members.filter(one => one !== node)]) {
          await (kind === 'deploy-new-first' ? fleet.add() : fleet.evict(name))
          await this.#wait(stepMs)
          if (kind === 'deploy-new-first') await fleet.evict(name)
          else await fleet.add({ like: name, reusesName: kind === 'deploy-same-names' })
        }
    }
  }

  async #runWithChurn(id: string, harm: Harm, kinds: readonly OrdinaryEvent[]): Promise<void> {
    const { world, agents } = this.#cluster
    const events = new OrdinaryEvents(this.fleet, this.#injector, CHURN_SPEED)
    events.start(kinds)
    await this.#wait(CHURN_MARGIN_MS)
    const writtenMs = world.nowMs
    await this.#runHarmful(id, harm, CHURN_OBSERVED_MS)
    events.isStopped = true
    const disturbed = [...events.disturbedUntilMs].flatMap(([node, toMs]) => (toMs >= writtenMs ? node : []))
    for (const value of this.values) value.churn = { addedCount: agents.size - value.fleetSize, disturbed }
    await this.#wait(CHURN_MARGIN_MS)
  }

  async #runHarmful(id: string, harm: Harm, observedMs: number): Promise<void> {
    const { world } = this.#cluster
    if (harm.replacesHarmless === true) {
      await this.#untilWave(await this.#write(`${id}-before`), 'last')
      // A replaced value does not have to commit.
      this.values.pop()
    }
    if (harm.failoverAfterMs !== undefined) world.after(harm.failoverAfterMs, () => this.#crashLeader())
    const values = [await this.#write(id, harm)]
    while (values.length < harm.writes) {
      await this.#wait(harm.gapMs)
      values.push(await this.#write(`${id}-${values.length + 1}`, harm))
    }
    await this.#until(() => values.every(value => this.#hasEnded(value)), observedMs)
    for (const value of values) value.untilMs = world.nowMs
    await this.#admins.run(drillWrite(`${id}-fix`))
  }

  async #write(id: string, harm?: Harm): Promise<DrillValue> {
    const fleetSize = this.#cluster.topology.nodes.length
    const value = {
      id,
      ...(harm && { harm }),
      fleetSize,
      deadCount: this.#deadCount,
      readers: [],
      untilMs: Infinity,
    }
    this.values.push(value)
    const reportedMs = this.#cluster.world.nowMs - START_REPORTED_MS
    const running = [...this.#cluster.processes.values()].filter(
      ({ snapshot, program }) =>
        snapshot !== undefined && (program?.lifetime.fromMs ?? Infinity) <= reportedMs,
    )
    this.#machines.set(id, { old: new Set(running.map(({ machine }) => machine)), read: new Set() })
    await this.#admins.run(drillWrite(id))
    return value
  }

  #read({ node, process, revision, phase }: Reaction, values: Snapshot['values']): void {
    const { world, machines } = this.#cluster
    const value = this.values.find(({ id }) => id === values['drill'])
    const [machine, known] = [machines.get(node), this.#machines.get(value?.id ?? '')]
    if (value === undefined || machine === undefined || known === undefined) return
    if (!known.read.has(machine)) value.readers.push({ node, revision, isNew: !known.old.has(machine) })
    known.read.add(machine)
    const { harm } = value
    if (harm === undefined || this.#harmed.has(machine) || (phase === 'prepare' && harm.at === 'load')) return
    if (harm.process !== undefined) {
      if (harm.process === process) this.#harmProcess(`${node}/${process}`, revision, value, harm)
      return
    }
    this.#harmed.add(machine)
    this.fleet.broken.add(node)
    const start = (): void => {
      world.record('fault', `${value.id}: harms ${node} (${harm.effect})`, 'turn')
      void this.#harm(machine, harm)
    }
    if (harm.afterMs === 0) start()
    else world.after(harm.afterMs, start)
  }

  #harmProcess(name: string, revision: number, value: DrillValue, { effect, afterMs, downMs }: Harm): void {
    const { world, processes } = this.#cluster
    const process = processes.get(name)
    // A process that was down at the write and then only exits cleanly looks like a script.
    const isKnown = process !== undefined && this.#machines.get(value.id)?.old.has(process.machine)
    if (isKnown || afterMs > 0 || effect !== 'liveness-kill')
      value.exposedMs ??= world.nowMs + (isKnown ? 0 : afterMs)
    const start = (): void => {
      if (process?.snapshot?.revision !== revision) return
      world.record('fault', `${value.id}: harms ${name} (${effect})`, 'turn')
      if (effect === 'exit') void process.stop()
      else if (effect === 'liveness-kill') void process.restartAfter(downMs)
      else if (effect === 'crash') process.program?.kill('crash')
      else if (effect === 'fail-requests') process.failingRevision = revision
      else {
        process.hang()
        this.#hung.add(process)
      }
    }
    if (afterMs === 0) start()
    else process?.program?.later(afterMs, start)
  }

  async #harm(machine: Machine, { effect, downMs, replacement }: Harm): Promise<void> {
    const { name } = machine
    const forMs = DRILLS_MS_MAX
    if (effect === 'reboot') {
      this.#harmed.delete(machine)
      return this.#inject({ kind: 'power', machine: name, downMs })
    }
    if (effect === 'evict') await this.fleet.evict(name)
    else if (effect === 'kill') this.#inject({ kind: 'power', machine: name, downMs: forMs })
    else if (effect === 'cut-off') this.#inject({ kind: 'partition', machines: [name], stops: 'both', forMs })
    else for (const one of ['agent', 'app']) this.#inject({ kind: 'pause', program: `${name}/${one}`, forMs })
    if (replacement === undefined) return
    this.#deadCount++
    await this.#wait(downMs)
    if (this.values.every(({ untilMs }) => untilMs < Infinity)) return
    this.fleet.terminate(name)
    await this.fleet.add({ like: name, reusesName: replacement === 'same-name' })
  }

  #crashLeader(): void {
    this.#inject({ kind: 'leader-crash', forMs: CENTRAL_DOWN_MS })
  }

  #inject(detail: FaultDetail): void {
    this.#injector.inject({ id: `f${++this.#faults}`, atMs: 0, ...detail })
  }

  #hasEnded({ id }: DrillValue): boolean {
    const { job } = this.#admins.results.find(({ operation }) => operation.id === id) ?? {}
    return job === undefined || Boolean(this.#cluster.central.control?.job(job).finishedAt)
  }

  #untilWave({ readers, fleetSize }: DrillValue, wave: Disturbance['wave']): Promise<void> {
    return this.#until(() => readers.length >= (wave === 'first' ? 1 : fleetSize), COMMIT_MS_MAX)
  }

  async #until(isDone: () => boolean, timeoutMs: number): Promise<void> {
    for (let waitedMs = 0; waitedMs < timeoutMs && !isDone(); waitedMs += POLL_MS) await this.#wait(POLL_MS)
  }

  #wait(ms: number): Promise<void> {
    return this.#cluster.admin.wait(ms)
  }
}
