import { fileURLToPath } from 'node:url'
import type { GossipConfig, PresetName } from '../../runtime/network/gossip/core/config.ts'
import { ChildProgram } from '../kit/child-program.test.kit.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import type { TeardownContext } from '../kit/teardown-context.test.kit.ts'
import type { Command, ProcessBoot, Report, SelfEvent } from './member-protocol.ts'
import { insideNamespace } from './namespaces.ts'
import { nowMs, type LabCluster, SEEDS, watchForCrash } from './lab-cluster.ts'
import { MemberViews } from './member-views.ts'

const PROGRAM = fileURLToPath(new URL('member-program.js', import.meta.url))
const LOOPBACK = '127.0.0.1'
/** Allows for fifty processes starting on two shared cores. */
const START_TIMEOUT_MS = 120_000

export interface OurClusterOptions {
  readonly preset: PresetName
  /** Overrides for the preset. */
  readonly change?: Partial<GossipConfig>
  /** Network namespace for all processes. Defaults to the driver's. */
  readonly namespace?: string
}

/** Where a member process runs. */
export interface Place {
  readonly namespace?: string
  /** The bind address and port (0 for any). */
  readonly host?: string
  readonly port?: number
  readonly advertise?: string
}

export type QueryResponse = Extract<Report, { type: 'STATS' | 'ROTATION' }>

interface MemberSlot {
  readonly name: string
  readonly process: ChildProgram
  id: string
  address: string
}

/** A cluster of Konorkestra gossip members in OS processes. */
export class OurCluster implements LabCluster {
  readonly name = 'ours'
  readonly observations = new MemberViews()
  readonly crashes: string[] = []
  readonly #t: TeardownContext
  readonly #options: OurClusterOptions
  readonly #slots = new Map<string, MemberSlot>()
  readonly #nameOf = new Map<string, string>()
  readonly #responses: QueryResponse[] = []
  readonly #longestStallMs = new Map<string, number>()
  readonly #eventCounts = new Map<string, number>()
  readonly #killed = new Set<ChildProgram>()
  #nextId = 0

  constructor(t: TeardownContext, options: OurClusterOptions) {
    this.#t = t
    this.#options = options
  }

  get members(): readonly string[] {
    return [...this.#slots.keys()]
  }

  get pids(): readonly number[] {
    return [...new Set([...this.#slots.values()].map(({ process }) => process.pid))]
  }

  addressOf(member: string): string {
    return this.#slot(member).address
  }

  /** Returns how often one member, or all members together, reported this event. */
  eventCount(what: SelfEvent, by?: string): number {
    return this.#eventCounts.get(by === undefined ? what : `${what} ${by}`) ?? 0
  }

  /** Returns the longest stall that a member measured on itself, which may explain a false death. */
  longestStallMs(member: string): number {
    return this.#longestStallMs.get(member) ?? 0
  }

  /** Starts a member in its own process. */
  async add(place: Place = {}): Promise<string> {
    return this.#begin(await this.#spawn(place), place)
  }

  async kill(member: string): Promise<number> {
    const { process } = this.#slot(member)
    this.observations.expectExit(member)
    this.#slots.delete(member)
    const atMs = nowMs()
    this.#killed.add(process)
    await process.kill()
    return atMs
  }

  /** Starts a graceful leave. */
  leave(member: string): void {
    this.observations.expectExit(member)
    send(this.#slot(member).process, { do: 'leave', name: member })
    this.#slots.delete(member)
  }

  signal(member: string, signal: 'SIGSTOP' | 'SIGCONT'): void {
    this.#slot(member).process.signal(signal)
  }

  /** Sends a command to the process that hosts `member`, or to all processes. */
  command(command: Command, member?: string): void {
    const slots = member === undefined ? [...this.#slots.values()] : [this.#slot(member)]
    for (const process of new Set(slots.map(slot => slot.process))) send(process, command)
  }

  /** Sends a command and waits for every member's response. */
  async query(command: Extract<Command, { do: 'stats' | 'rotation' }>): Promise<QueryResponse[]> {
    this.#responses.length = 0
    this.command(command)
    return pollUntil(`every member answers ${command.do}`, () => {
      const answered = new Set(this.#responses.map(({ by }) => by))
      return this.members.every(member => answered.has(member)) && [...this.#responses]
    })
  }

  describe(): string {
    return this.observations.describe()
  }

  async #spawn(place: Place): Promise<ChildProgram> {
    const { preset, change = {} } = this.#options
    const boot: ProcessBoot = { preset, change, host: place.host ?? LOOPBACK }
    const namespace = place.namespace ?? this.#options.namespace
    const [file, args] = insideNamespace(namespace, process.execPath, [PROGRAM, JSON.stringify(boot)])
    const child: ChildProgram = new ChildProgram(this.#t, file, args, {
      onLine: line => this.#onReport(JSON.parse(line) as Report),
    })
    watchForCrash(child, () => this.#killed.has(child), this.crashes)
    await child.waitUntil('it is ready', () => child.stdout.includes('READY'), {
      timeoutMs: START_TIMEOUT_MS,
    })
    return child
  }

  async #begin(process: ChildProgram, place: Place): Promise<string> {
    const name = `m${this.#nextId++}`
    const seeds = [...this.#slots.values()].slice(0, SEEDS).map(({ address }) => address)
    const slot: MemberSlot = { name, process, id: '', address: '' }
    this.#slots.set(name, slot)
    this.observations.recordStart(name, nowMs())
    const advertise = place.advertise === undefined ? {} : { advertise: place.advertise }
    send(process, { do: 'start', name, port: place.port ?? 0, seeds, ...advertise })
    await process.waitUntil('the member has begun', () => slot.address !== '')
    return name
  }

  #onReport(report: Report): void {
    const atMs = nowMs()
    if (report.type === 'STARTED') {
      const slot = this.#slots.get(report.by)
      if (slot !== undefined) Object.assign(slot, { id: report.id, address: report.address })
      this.#nameOf.set(report.id, report.by)
    } else if (report.type === 'SEEN') {
      const of = this.#nameOf.get(report.of) ?? report.of
      this.observations.add({ by: report.by, sight: report.sight, of, atMs })
    } else if (report.type === 'TOLD') {
      for (const key of [report.what, `${report.what} ${report.by}`])
        this.#eventCounts.set(key, (this.#eventCounts.get(key) ?? 0) + 1)
      this.#recordStall(report.by, report.lagMs ?? 0)
    } else if (report.type !== 'READY') this.#responses.push(report)
  }

  #recordStall(by: string, lagMs: number): void {
    this.#longestStallMs.set(by, Math.max(lagMs, this.#longestStallMs.get(by) ?? 0))
  }

  #slot(member: string): MemberSlot {
    const slot = this.#slots.get(member)
    if (slot === undefined) throw new Error(`Member ${member} not found among ${this.members.join(' ')}`)
    return slot
  }
}

function send(process: ChildProgram, command: Command): void {
  process.write(`${JSON.stringify(command)}\n`)
}
