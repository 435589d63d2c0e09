import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import type { AppendRequest, JournalHead, JournalRecord } from '../../runtime/journal/journal.ts'
import { MemoryJournal } from '../../runtime/journal/memory-journal.ts'
import type { JournalFollower, SharedJournal } from '../../runtime/journal/shared-journal.ts'
import type { LogService } from '../../runtime/journal/stream/log-service.ts'
import { StreamJournal } from '../../runtime/journal/stream/stream-journal.ts'
import type { CentralRolesOptions } from '../../runtime/server/central/high-availability/central-roles.ts'
import type { Machine } from './machine.ts'
import type { Network } from './network.ts'
import type { Program } from './program.ts'
import { SimulatedLog } from './log-service/simulated-log.ts'
import { drawAppendMs, FIRST_TRY_MS, type JournalStore, ambiguousAppendError } from './simulated-journal.ts'
import { LogConnection } from './log-service/log-connection.ts'

/** Timeout for a response from the log. */
const RESPONSE_TIMEOUT_MS = 4_000
/** Retry interval for a subscription that cannot be served. */
const RETRY_MS = 300

/**
 * `plain` is an ideal multi-writer journal as the port specifies it, whose only fault is a lost response. `stream` is
 * the production journal on a simulated log service, with all of its faults.
 */
export type SharedLogKind = 'plain' | 'stream'

/** One central's access to the log. */
export interface OpenLog {
  readonly journal: SharedJournal
  readonly service: CentralRolesOptions['service']
}

/** A log on its own machine, which any number of centrals reach over the network. */
export class SharedLog {
  readonly store: JournalStore
  readonly machine: Machine
  readonly network: Network
  readonly subscriptions = new Set<Subscription>()
  /** Listeners for broadcasts, for the `plain` kind. */
  readonly listeners = new Set<(message: Uint8Array) => void>()

  /** The log service, for the `stream` kind. */
  readonly service: SimulatedLog | undefined

  constructor(network: Network, machine: Machine, store: JournalStore, kind: SharedLogKind) {
    this.network = network
    this.machine = machine
    this.store = store
    this.service = kind === 'stream' ? new SimulatedLog(network, machine, store) : undefined
  }

  /** Opens the log for one run of a central. */
  openFor(program: Program): OpenLog {
    if (this.service === undefined) {
      const client = new SharedLogClient(this, program)
      return { journal: client, service: monitored(client, () => client.head()) }
    }
    const connection = new LogConnection(this.service, program)
    const journal = openSimulatedStreamJournal(this.service, program, connection)
    const append = journal.append.bind(journal)
    journal.append = request => {
      this.store.onAppendRequested(request, program)
      // The log stores deltas, and the checkers need whole blobs.
      for (const { digest, bytes } of request.blobs) this.store.disk.blobs.set(digest, bytes)
      return append(request)
    }
    return { journal, service: monitored(connection, () => connection.get('status', 'leader')) }
  }

  appended(): void {
    this.store.appended(this.machine.world.nowMs)
    for (const subscription of this.subscriptions) subscription.pump()
  }

  beat(epoch: number, lastSeq?: number): void {
    for (const subscription of this.subscriptions) subscription.beat(epoch, lastSeq)
  }

  isCutTo(name: string): boolean {
    return !this.machine.isUp || this.network.isBlocked(this.machine.name, name)
  }

  isCutFrom(name: string): boolean {
    return !this.machine.isUp || this.network.isBlocked(name, this.machine.name)
  }
}

/** The log has a quorum if its leader responds to `ping`. It denies no permission, and reports no storage use. */
function monitored(
  client: Pick<LogService, 'broadcast' | 'listen'>,
  ping: () => Promise<unknown>,
): OpenLog['service'] {
  return {
    broadcast: message => client.broadcast(message),
    listen: listener => client.listen(listener),
    status: () =>
      ping().then(
        () => ({ hasQuorum: true, detail: 'the log responds' }),
        () => ({ hasQuorum: undefined, detail: 'the log does not respond' }),
      ),
    usage: async () => undefined,
    writeFailure: undefined,
    watchPermissions: () => ({ missing: [], stop() {} }),
  }
}

class SharedLogClient implements SharedJournal {
  readonly #log: SharedLog
  readonly #program: Program
  readonly #inner: MemoryJournal

  constructor(log: SharedLog, program: Program) {
    this.#log = log
    this.#program = program
    this.#inner = new MemoryJournal({ disk: log.store.disk, faults: program.faults })
  }

  head(): Promise<JournalHead> {
    return this.#request(() => this.#inner.head())
  }

  append(request: AppendRequest): Promise<JournalHead> {
    this.#log.store.onAppendRequested(request, this.#program)
    const { conditions, random } = this.#log.store
    return this.#request(async () => {
      await this.#sleepOnLogMachine(FIRST_TRY_MS + drawAppendMs(random, conditions.appendMs))
      if (conditions.isFull) throw new KonorError('KONOR_JOURNAL_FULL', "the log's disk is full")
      const isAmbiguous = conditions.ambiguous > 0 && random.fraction() < conditions.ambiguous
      if (isAmbiguous && random.fraction() < 0.5) throw ambiguousAppendError()
      const after = await this.#inner.append(request)
      this.#log.appended()
      const { world } = this.#log.machine
      for (const { payload } of request.records)
        world.trace.record(world.nowMs, 'append', this.#program.name, payload)
      if (isAmbiguous) throw ambiguousAppendError()
      return after
    }, ambiguousAppendError)
  }

  async *read(fromSeq: number, toSeq?: number): AsyncGenerator<JournalRecord> {
    const records = await this.#request(async () => {
      const all: JournalRecord[] = []
      for await (const record of this.#inner.read(fromSeq, toSeq)) all.push(record)
      return all
    })
    yield* records
  }

  find(id: string): Promise<number | undefined> {
    return this.#request(() => this.#inner.find(id))
  }

  getBlob(digest: Parameters<MemoryJournal['getBlob']>[0]): Promise<Uint8Array | undefined> {
    return this.#request(() => this.#inner.getBlob(digest))
  }

  getCheckpoint(atSeq?: number): ReturnType<MemoryJournal['getCheckpoint']> {
    return this.#request(() => this.#inner.getCheckpoint(atSeq))
  }

  putCheckpoint(checkpoint: Parameters<MemoryJournal['putCheckpoint']>[0]): Promise<void> {
    return this.#request(() => this.#inner.putCheckpoint(checkpoint))
  }

  follow(fromSeq: number, follower: JournalFollower): () => void {
    const subscription = new Subscription(this.#log, this.#program, fromSeq, follower)
    return () => subscription.close()
  }

  sendHeartbeat(epoch: number, lastSeq?: number): Promise<void> {
    return this.#request(async () => this.#log.beat(epoch, lastSeq))
  }

  broadcast(message: Uint8Array): Promise<void> {
    return this.#request(async () => {
      for (const listener of this.#log.listeners) listener(message)
    })
  }

  listen(onMessage: (message: Uint8Array) => void): () => void {
    const { network, machine, listeners } = this.#log
    const near = this.#program.machine.name
    const listener = (message: Uint8Array): void =>
      void this.#program.later(network.linkDelayMs(machine.name, near), () => {
        if (!this.#log.isCutTo(near)) onMessage(message)
      })
    const stop = (): void => void listeners.delete(listener)
    listeners.add(listener)
    this.#program.onEnd(stop)
    return stop
  }

  async close(): Promise<void> {
    await this.#inner.close()
  }

  #sleepOnLogMachine(delayMs: number): Promise<void> {
    return new Promise(resolve => this.#log.machine.world.after(delayMs, resolve))
  }

  /** Sends a request to the log. A request that times out may still have taken effect. */
  #request<T>(work: () => Promise<T>, onSilence: () => KonorError = silent): Promise<T> {
    const [log, program] = [this.#log, this.#program]
    const near = program.machine.name
    return new Promise((resolve, reject) => {
      // A program that has ended sends nothing.
      if (!program.isAlive) return
      const cancel = program.later(RESPONSE_TIMEOUT_MS, () => reject(onSilence()))
      const answer = (act: () => void): void => {
        if (log.isCutTo(near)) return
        program.later(log.network.linkDelayMs(log.machine.name, near), () => {
          cancel()
          act()
        })
      }
      log.machine.world.after(log.network.linkDelayMs(near, log.machine.name), () => {
        if (log.isCutFrom(near)) return
        work().then(
          value => answer(() => resolve(value)),
          (error: Error) => answer(() => reject(error)),
        )
      })
    })
  }
}

/** Delivers the log's records to one central in order, across network failures. */
class Subscription {
  readonly #log: SharedLog
  readonly #program: Program
  readonly #follower: JournalFollower
  #nextSeq: number
  #isInFlight = false
  #isStopped = false

  constructor(log: SharedLog, program: Program, fromSeq: number, follower: JournalFollower) {
    this.#log = log
    this.#program = program
    this.#nextSeq = fromSeq
    this.#follower = follower
    log.subscriptions.add(this)
    program.onEnd(() => this.close())
    this.pump()
  }

  close(): void {
    this.#isStopped = true
    this.#log.subscriptions.delete(this)
  }

  /** Sends the pending records, unless a batch is already in flight. */
  pump(): void {
    const { records } = this.#log.store.disk
    if (this.#isStopped || this.#isInFlight || this.#nextSeq > records.length) return
    this.#isInFlight = true
    const batch = records.slice(this.#nextSeq - 1)
    this.#log.machine.world.after(this.#delayMs(), () => {
      this.#isInFlight = false
      if (this.#isStopped) return
      if (this.#isCut()) return void this.#log.machine.world.after(RETRY_MS, () => this.pump())
      this.#nextSeq += batch.length
      for (const record of batch)
        this.#program.enter(() => this.#isStopped || this.#follower.onRecord(record))
      this.pump()
    })
  }

  beat(epoch: number, lastSeq: number | undefined): void {
    this.#log.machine.world.after(this.#delayMs(), () => {
      if (!this.#isCut())
        this.#program.enter(() => this.#isStopped || this.#follower.onHeartbeat(epoch, lastSeq))
    })
  }

  #delayMs(): number {
    return this.#log.network.linkDelayMs(this.#log.machine.name, this.#program.machine.name)
  }

  #isCut(): boolean {
    return this.#log.isCutTo(this.#program.machine.name)
  }
}

function silent(): KonorError {
  return new KonorError('KONOR_JOURNAL_IO', 'the log did not respond in time')
}

/** Opens the production shared journal on the simulated log service, for one run of a central. */
export function openSimulatedStreamJournal(
  log: SimulatedLog,
  program: Program,
  service: LogConnection = new LogConnection(log, program),
): StreamJournal {
  const { clock, random, logger, faults } = program
  return new StreamJournal({ service, clock, random, logger, faults })
}
