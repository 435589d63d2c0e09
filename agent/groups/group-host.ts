import type { Digest } from '../../actors/vocabulary/canonical/digest.ts'
import { type CommandOrder, compareOrder } from '../../actors/vocabulary/command-order.ts'
import type { Desire } from '../../actors/vocabulary/desire.ts'
import { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import type { GroupReport, ProgramReport } from '../../actors/vocabulary/report.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import type { Faults } from '../../runtime/lib/ports/fault-points.ts'
import type { Logger } from '../../runtime/lib/ports/logger.ts'
import { type AgentStore, PatientWrites } from '../store/agent-store.ts'
import type { BundleSource } from './bundle-source.ts'
import { GroupCell, GroupCells, GROUPS_MAX } from './group-cell.ts'
import type { GroupAction, WriteCause } from './group-input.ts'
import { type CommittedProof, type GroupRecord } from '../store/group-record.ts'
import type {
  Acknowledgement,
  GroupEvent,
  GroupService,
  Owed,
  ProgramStatus,
  Registration,
  ServedState,
} from './group-service.ts'
import { REGISTRATIONS_MAX, instanceKey } from './group-state.ts'
import { readProof, verifyProof } from './group-proofs.ts'
import {
  countProcesses,
  digestOfActivation,
  type News,
  newsOf,
  reportOfGroup,
  servedState,
} from './group-views.ts'
import { listPrograms } from './programs.ts'
import { withRecord } from '../store/node-state.ts'

export interface GroupHostOptions {
  readonly store: AgentStore
  readonly bundles: BundleSource
  /** The node's name until one is stored. */
  readonly name: string
  /** The report of a group changed and is to reach central. */
  readonly onReport: (group: string, news: News) => void
  readonly clock: Clock
  readonly logger: Logger
  readonly faults: Faults
}

/** What central says at the beginning of a link. */
export interface Welcomed extends CommandOrder {
  readonly groups: readonly string[]
  /** Groups that stay as they are, and stale, though central does not name them. */
  readonly orphaned?: readonly string[]
}

/**
 * Runs the cores of all groups of a node: carries their actions out, keeps the fence against older commands, and is
 * the `GroupService` of local processes. Central's words are taken one after the other, each after what it needs is
 * durable.
 */
export class GroupHost implements GroupService {
  readonly #options: GroupHostOptions
  readonly #cells = new GroupCells(
    record => new GroupCell(record, this.#options.clock, (cell, action) => this.#perform(cell, action)),
  )
  readonly #servedListeners = new Set<(group: string) => void>()
  #order: CommandOrder
  #commands: Promise<void> = Promise.resolve()
  readonly #writes: PatientWrites
  #stopped = false
  /** Called when a cell may have settled: wakes `start` and `settled`. */
  #onProgress: () => void = () => {}

  constructor(options: GroupHostOptions) {
    this.#options = options
    const { clock, logger } = options
    this.#writes = new PatientWrites({ clock, logger, onBlocked: () => this.#onProgress() })
    const { timeline, epoch } = options.store.state
    this.#order = { timeline, epoch }
  }

  /** Loads what is stored; resolves when every group serves what it can without central. */
  async start(): Promise<void> {
    const { store, logger } = this.#options
    for (const record of store.state.groups) {
      this.#cells.open(record)
      const { group, active, fallback } = record
      const { revision, activation } = active ?? {}
      // Told at each start: somebody who reads the log of this life alone must learn why the group is behind.
      if (fallback !== null)
        logger.info({ group, revision, activation, fallback }, 'serving a fallback revision')
    }
    for (const { state, group } of store.state.tokens)
      if (state === 'redeemed' && group !== undefined) this.joined(group)
    const booted = { type: 'BOOTED', recovered: store.recovered, restarted: true } as const
    for (const cell of this.#cells.values()) cell.take(booted)
    // A group whose way back cannot be written is not waited for: the others are, until they are served.
    await this.#until(() =>
      this.#cells
        .values()
        .every(cell => cell.isSettled || (this.#writes.isBlocked && cell.state.writing !== null)),
    )
  }

  get node(): string {
    return this.#options.store.state.name ?? this.#options.name
  }

  /** The node became a member of a group; it may hold no generation of it yet. False past the bound. */
  joined(group: string): boolean {
    const stored = (): GroupRecord | undefined =>
      this.#options.store.state.groups.find(one => one.group === group)
    if (this.#cells.join(group, stored)) return true
    // Refusing the one group, and not the link that named it, keeps all the others served.
    const error = new KonorError(
      'KONOR_AGENT_TOO_MANY_GROUPS',
      `this node already serves the maximum of ${GROUPS_MAX} groups`,
    )
    this.#options.logger.error({ err: error, code: error.code, group }, 'cannot serve a group')
    return false
  }

  /** Takes the beginning of a link. Rejects with `KONOR_AGENT_FENCED` when its sender is not the newest central. */
  welcomed(welcome: Welcomed): Promise<void> {
    return this.#command(welcome, () => {
      for (const group of welcome.groups) this.joined(group)
      for (const cell of this.#cells.values()) {
        if (welcome.orphaned?.includes(cell.group) === true) continue
        if (!welcome.groups.includes(cell.group)) cell.take({ type: 'REMOVED' })
        cell.take({ type: 'LINK_UP' })
      }
    })
  }

  /** Takes a desire. Rejects with `KONOR_AGENT_FENCED` when it is of an older epoch than one that was accepted. */
  desired(desire: Desire, traceparent?: string, signature?: Uint8Array): Promise<void> {
    return this.#command(desire, () => {
      const isServed = this.joined(desire.group)
      const cell = this.#cells.get(desire.group)
      if (!isServed || cell === undefined) return
      cell.traceparent = traceparent
      cell.take({ type: 'DESIRED', desire, proof: this.#proofOf(cell, desire, signature) })
    })
  }

  /**
   * Takes what a peer passed on as central's word; whether this node goes after something new now. Central's signature
   * counts as its command: the order of it is the highest from then on. Rejects with `KONOR_AGENT_BAD_PROOF`, and
   * with `KONOR_AGENT_FENCED` when a later central was heard already.
   */
  async peerCommitted(group: string, proof: CommittedProof): Promise<boolean> {
    verifyProof(this.#options.store.state.cluster, group, proof)
    const cell = this.#member(group)
    let isNew = false
    await this.#command(proof, () => {
      const before = cell.state.desire
      cell.take({ type: 'PEER_COMMITTED', proof })
      isNew = cell.state.desire !== before
    })
    return isNew
  }

  /** The newest proof of what a group committed, as it is on disk; undefined while there is none. */
  proofOf(group: string): CommittedProof | undefined {
    const { member, proof } = this.#cells.get(group)?.state.record ?? {}
    return member === true ? (proof ?? undefined) : undefined
  }

  linkDown(): void {
    this.#commands = this.#commands.then(() => {
      for (const cell of this.#cells.values()) cell.take({ type: 'LINK_DOWN' })
    })
  }

  /** Groups that have something to report. */
  groups(): readonly string[] {
    return this.#cells.members().map(cell => cell.group)
  }

  report(group: string): GroupReport | undefined {
    const cell = this.#cells.get(group)
    return cell?.state.record.member === true ? reportOfGroup(cell.state) : undefined
  }

  /** All of them, where a report holds only so many. */
  programs(group: string): readonly ProgramReport[] {
    const cell = this.#cells.get(group)
    return cell === undefined ? [] : listPrograms(cell.state.programs)
  }

  traceparent(group: string): string | undefined {
    return this.#cells.get(group)?.traceparent
  }

  state(group: string): ServedState | undefined {
    const cell = this.#cells.get(group)
    const state = cell && servedState(cell.state)
    return state && cell.asOpened(state)
  }

  bundle(group: string, activation?: number): Uint8Array | undefined {
    const cell = this.#cells.get(group)
    if (cell === undefined) return undefined
    const digest = digestOfActivation(cell.state, activation)
    return digest === undefined ? undefined : cell.bundles.get(digest as Digest)
  }

  values(group: string): ReadonlyMap<string, unknown> | undefined {
    return this.state(group) === undefined ? undefined : this.#cells.get(group)?.values()
  }

  /** Registrations of local processes, over all groups. */
  get processes(): number {
    return this.#cells.values().reduce((sum, { state }) => sum + state.registrations.size, 0)
  }

  belongs(group: string): boolean {
    return this.#cells.get(group)?.state.record.member === true
  }

  register(
    registration: Registration,
    heldActivation: number | undefined,
    notify: (event: GroupEvent) => void,
  ): Owed {
    const cell = this.#member(registration.group)
    const key = instanceKey(registration)
    const { registrations } = cell.state
    if (registrations.size >= REGISTRATIONS_MAX && !registrations.has(key))
      throw new KonorError(
        'KONOR_AGENT_TOO_MANY_PROCESSES',
        `${registration.group} already has the maximum of ${REGISTRATIONS_MAX} registered processes`,
      )
    cell.listen(registration, notify)
    cell.take({ type: 'REGISTERED', registration, heldActivation })
    return cell.owedBy(registration)
  }

  acknowledge(registration: Registration, acknowledgement: Acknowledgement): void {
    const cell = this.#member(registration.group)
    const { activation, phase } = acknowledgement
    const { record, preparing, prepared, registrations } = cell.state
    const prepares = [preparing?.round.activation, prepared?.activation, record.active?.activation]
    const isAwaited =
      phase === 'applied' ? record.active?.activation === activation : prepares.includes(activation)
    if (!isAwaited || !registrations.has(instanceKey(registration)))
      throw new KonorError(
        'KONOR_SOCKET_STALE_ACK',
        `the agent does not expect this process to acknowledge activation ${activation}`,
      )
    const { reason } = acknowledgement
    const cleaned = reason === undefined ? {} : { reason: this.#cells.withoutSecrets(reason) }
    cell.take({ type: 'ACKNOWLEDGED', registration, acknowledgement: { ...acknowledgement, ...cleaned } })
  }

  status(registration: Registration, { state, said }: ProgramStatus): void {
    const status = { state, said: said && this.#cells.withoutSecrets(said) }
    this.#cells.get(registration.group)?.take({ type: 'STATUS', registration, status })
  }

  bye(registration: Registration): void {
    const cell = this.#cells.get(registration.group)
    cell?.unlisten(registration)
    cell?.take({ type: 'BYE', registration })
  }

  disconnected(registration: Registration): void {
    const cell = this.#cells.get(registration.group)
    cell?.unlisten(registration)
    cell?.take({ type: 'DISCONNECTED', registration })
  }

  registered(group: string): number {
    const cell = this.#cells.get(group)
    return cell === undefined ? 0 : countProcesses(cell.state)
  }

  onServed(listener: (group: string) => void): () => void {
    this.#servedListeners.add(listener)
    return () => this.#servedListeners.delete(listener)
  }

  /** No timer fires and nothing is written any more; what is being written still ends. */
  async stop(): Promise<void> {
    this.#stopped = true
    this.#writes.stop()
    for (const cell of this.#cells.values()) cell.stop()
    this.#onProgress()
    await this.#options.store.settled()
    await this.#options.bundles.stop()
  }

  #member(group: string): GroupCell {
    const cell = this.#cells.get(group)
    if (cell?.state.record.member === true) return cell
    throw new KonorError('KONOR_AGENT_UNKNOWN_GROUP', `this node is not subscribed to group ${group}`)
  }

  /**
   * The proof that peers are shown. Without a good signature there is none, and the desire holds all the same: it came
   * over the link to central.
   */
  #proofOf(cell: GroupCell, desire: Desire, signature: Uint8Array | undefined): CommittedProof | undefined {
    try {
      return readProof(this.#options.store.state.cluster, desire, signature, cell.state.record.proof)
    } catch (error) {
      this.#options.logger.error(
        { err: error, group: desire.group },
        'cannot verify a signed revision from central',
      )
      return undefined
    }
  }

  #perform(cell: GroupCell, action: GroupAction): void {
    const { logger } = this.#options
    switch (action.do) {
      case 'obtain':
        return void this.#obtain(cell, action)
      case 'persist':
        return void this.#persist(cell, action.record, action.cause)
      case 'push':
        return cell.tell(action.event, action.to)
      case 'report':
        return this.#options.onReport(cell.group, action.isDetail ? 'detail' : newsOf(cell.state))
      case 'announce':
        for (const listener of this.#servedListeners) listener(cell.group)
        return
      case 'collect':
        return void this.#options.bundles.collect(digest => this.#cells.needs(digest))
      case 'warn':
        return logger.warn({ ...action.fields, code: action.code }, action.message)
    }
  }

  async #obtain(cell: GroupCell, action: Extract<GroupAction, { do: 'obtain' }>): Promise<void> {
    const { generation, localOnly } = action
    const { digest } = generation
    const bytes = await this.#options.bundles.obtain(cell.group, generation, localOnly)
    if (this.#stopped) return
    if (bytes instanceof Uint8Array) {
      cell.bundles.set(digest, bytes)
      cell.take({ type: 'OBTAINED', digest, isCarried: this.#options.store.generations.isCarried(digest) })
    } else cell.take({ type: 'OBTAIN_FAILED', digest, failure: bytes })
    this.#onProgress()
  }

  async #persist(cell: GroupCell, record: GroupRecord, cause: WriteCause): Promise<void> {
    const { faults, logger } = this.#options
    const written = await this.#writes.untilWritten(async () => {
      if (cause === 'activate') faults.hit('agent.before-activate')
      await this.#options.store.update(state => withRecord(state, record))
    })
    if (!written) return
    const { active, fallback, group } = record
    const { traceparent } = cell
    const { revision, activation } = active ?? {}
    const fields = { group, cause, revision, activation, fallback, traceparent }
    // Bookkeeping changes nothing that a process sees.
    const level = ['reserve', 'staged', 'proved', 'programs'].includes(cause) ? 'debug' : 'info'
    logger[level](fields, 'group state changed')
    try {
      if (cause === 'activate') faults.hit('agent.after-activate')
    } catch (error) {
      logger.error({ err: error, group }, 'fault after a durable activation')
    }
    cell.take({ type: 'PERSISTED' })
    this.#onProgress()
  }

  /** Takes one word of central after the one before it, once its order is durable as the highest. */
  #command(order: CommandOrder, take: () => void): Promise<void> {
    const { timeline, epoch } = order
    const done = this.#commands.then(async () => {
      const against = compareOrder(order, this.#order)
      if (against < 0)
        throw new KonorError(
          'KONOR_AGENT_FENCED',
          `rejected a stale command from timeline ${timeline}, epoch ${epoch}: already accepted timeline ${this.#order.timeline}, epoch ${this.#order.epoch}`,
        )
      if (against > 0) {
        const change = this.#writes.untilWritten(() =>
          this.#options.store.update(state => ({ ...state, timeline, epoch })),
        )
        if (!(await change)) return
        this.#order = { timeline, epoch }
      }
      if (!this.#stopped) take()
    })
    this.#commands = done.catch(() => undefined)
    return done
  }

  async #until(condition: () => boolean): Promise<void> {
    while (!this.#stopped && !condition())
      await new Promise<void>(resolve => {
        this.#onProgress = resolve
      })
  }
}
