import type { Digest } from '../../actors/domain/canonical/digest.ts'
import type { CommandOrder } from '../../actors/domain/command-order.ts'
import type { DesiredState } from '../../actors/domain/desired-state.ts'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import type { GroupReport, ProcessReport } from '../../actors/domain/report.ts'
import type { CountedRequests } from '../../actors/domain/request-counts.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import type { Faults } from '../../runtime/lib/ports/fault-points.ts'
import type { Logger } from '../../runtime/lib/ports/logger.ts'
import { type AgentStore, RetryingWriter } from '../store/agent-store.ts'
import type { BundleSource } from './bundle-source.ts'
import { CommandFence } from './command-fence.ts'
import type { RequestWatch } from './request-watch.ts'
import { GroupRuntime, GroupRuntimes, GROUPS_MAX } from './group-runtime.ts'
import type { GroupAction, WriteCause } from './group-input.ts'
import { type CommittedProof, type GroupRecord } from '../store/group-record.ts'
import type {
  Acknowledgement,
  Admission,
  GroupEvent,
  GroupService,
  PendingAck,
  ProgramStatus,
  Registration,
  ServedState,
} from './group-service.ts'
import { candidateOf, committedOf, REGISTRATIONS_MAX, instanceKey } from './group-state.ts'
import { readProof, verifyProof } from './group-proofs.ts'
import {
  digestOfActivation,
  type UpdateKind,
  updateKindOf,
  reportOfGroup,
  servedState,
} from './group-views.ts'
import { listProcesses } from './process-table.ts'
import { withRecord } from '../store/node-state.ts'
import type { FormerKeysLookup } from '../../runtime/network/links/former-keys.ts'

export interface GroupHostOptions {
  readonly store: AgentStore
  readonly bundles: BundleSource
  /** The node's name until a name is stored. */
  readonly name: string
  /** Called when a group's report changed and must be sent to central. */
  readonly onReport: (group: string, kind: UpdateKind) => void
  readonly formerKeys?: (group: string, revision: number) => FormerKeysLookup
  readonly clock: Clock
  readonly logger: Logger
  readonly faults: Faults
}

/** Central's message at the start of a link. */
export interface WelcomeMessage extends CommandOrder {
  readonly groups: readonly string[]
  /** Groups that stay unchanged and stale although central does not list them. */
  readonly orphaned?: readonly string[]
}

/**
 * Runs the cores of all groups on a node, performs their actions and fences stale commands. Implements `GroupService`
 * for local processes. Central's commands run serially, behind the `CommandFence`.
 */
export class GroupHost implements GroupService {
  readonly #options: GroupHostOptions
  readonly #runtimes = new GroupRuntimes(
    record =>
      new GroupRuntime(
        record,
        this.#options.clock,
        (runtime, action) => this.#perform(runtime, action),
        async generation => {
          const bytes = await this.#options.bundles.obtain(record.group, generation, false)
          return bytes instanceof Uint8Array ? bytes : undefined
        },
      ),
  )
  readonly #servedListeners = new Set<(group: string) => void>()
  readonly #fence: CommandFence
  readonly #writes: RetryingWriter
  #stopped = false
  #peerReachedMs = -Infinity
  /** Called when a cell may have settled. Wakes `start` and `recordCleanStop`. */
  #onProgress: () => void = () => {}

  constructor(options: GroupHostOptions) {
    this.#options = options
    const { clock, logger } = options
    this.#writes = new RetryingWriter({ clock, logger, onBlocked: () => this.#onProgress() })
    this.#fence = new CommandFence(options.store, this.#writes)
  }

  /** Loads the stored groups. Resolves when every group serves what it can without central. */
  async start(): Promise<void> {
    const { store, clock, logger } = this.#options
    store.probe.start(clock, () => this.#onDiskChanged())
    for (const record of store.state.groups) {
      this.#runtimes.open(record)
      const { group, active, fallback } = record
      const { revision, activation } = active ?? {}
      // Logged at every start, so that the log of this run explains why the group is behind.
      if (fallback !== null)
        logger.info({ group, revision, activation, fallback }, 'serving a fallback revision')
    }
    for (const { state, group } of store.state.tokens)
      if (state === 'redeemed' && group !== undefined) this.joined(group)
    const booted = { type: 'BOOTED', recovered: store.recovered, restarted: true } as const
    for (const runtime of this.#runtimes.values()) runtime.dispatch(booted)
    // Do not wait for a group whose fallback cannot be written. Wait for all others until they are served.
    await this.#until(() =>
      this.#runtimes
        .values()
        .every(runtime => runtime.isSettled || (this.#isBlocked && runtime.state.writing !== null)),
    )
  }

  get labels(): Readonly<Record<string, string>> {
    const { labels, boundLabels } = this.#options.store.state
    return { ...labels, ...boundLabels }
  }

  get order(): CommandOrder {
    return this.#fence.order
  }

  get node(): string {
    return this.#options.store.state.name ?? this.#options.name
  }

  /** Adds the node to a group, of which it may hold no generation yet. Returns false at `GROUPS_MAX`. */
  joined(group: string): boolean {
    const stored = (): GroupRecord | undefined =>
      this.#options.store.state.groups.find(one => one.group === group)
    if (this.#runtimes.join(group, stored)) return true
    // Rejecting only this group, and not the link, keeps the other groups served.
    const error = new KonorError(
      'KONOR_AGENT_TOO_MANY_GROUPS',
      `this node already serves the maximum of ${GROUPS_MAX} groups`,
    )
    this.#options.logger.error({ err: error, code: error.code, group }, 'cannot serve a group')
    return false
  }

  /** Handles the start of a link. Rejects with `KONOR_AGENT_FENCED` if the sender is not the newest central. */
  welcomed(welcome: WelcomeMessage): Promise<void> {
    return this.#fence.run(welcome, () => {
      for (const group of welcome.groups) this.joined(group)
      for (const runtime of this.#runtimes.values()) {
        if (welcome.orphaned?.includes(runtime.group) === true) continue
        if (!welcome.groups.includes(runtime.group)) runtime.dispatch({ type: 'REMOVED' })
        runtime.dispatch({ type: 'LINK_UP' })
      }
    })
  }

  /** Handles a desired state. Rejects with `KONOR_AGENT_FENCED` if its epoch is older than an accepted one. */
  desired(desire: DesiredState, traceparent?: string, signature?: Uint8Array): Promise<void> {
    return this.#fence.run(desire, () => {
      const isServed = this.joined(desire.group)
      const runtime = this.#runtimes.get(desire.group)
      if (!isServed || runtime === undefined) return
      runtime.traceparent = traceparent
      runtime.dispatch({ type: 'DESIRED', desire, proof: this.#proofOf(runtime, desire, signature) })
    })
  }

  /**
   * Handles a signed revision from a peer, and returns whether the desired state changed. Central's signature counts
   * as a command from central, so it advances the fence. Rejects with `KONOR_AGENT_BAD_PROOF`, or with
   * `KONOR_AGENT_FENCED` if a newer central was already seen.
   */
  async peerCommitted(group: string, proof: CommittedProof): Promise<boolean> {
    verifyProof(this.#options.store.state.cluster, group, proof)
    const runtime = this.#member(group)
    let isNew = false
    await this.#fence.run(proof, () => {
      const before = runtime.state.desire
      runtime.dispatch({ type: 'PEER_COMMITTED', proof })
      isNew = runtime.state.desire !== before
    })
    return isNew
  }

  /** Returns the group's newest signed revision on disk, if any. */
  proofOf(group: string): CommittedProof | undefined {
    const { member, proof } = this.#runtimes.get(group)?.state.record ?? {}
    return member === true ? (proof ?? undefined) : undefined
  }

  /** @param silentMs how long central had been silent before the link closed. */
  linkDown(silentMs = 0): void {
    const isolatedMs = Math.min(silentMs, this.#options.clock.monotonicMs() - this.#peerReachedMs)
    this.#fence.enqueue(() => {
      for (const runtime of this.#runtimes.values()) runtime.dispatch({ type: 'LINK_DOWN', isolatedMs })
    })
  }

  /** Renews the leases of candidates. While another agent answers, central may merely be down. */
  peerReached(): void {
    this.#peerReachedMs = this.#options.clock.monotonicMs()
    for (const runtime of this.#runtimes.values())
      if (!runtime.state.linked && candidateOf(runtime.state) !== null)
        runtime.dispatch({ type: 'PEER_REACHED' })
  }

  /** Returns the groups that the node reports on. */
  groups(): readonly string[] {
    return this.#runtimes.members().map(runtime => runtime.group)
  }

  report(group: string): GroupReport | undefined {
    const runtime = this.#runtimes.get(group)
    if (runtime?.state.record.member !== true) return undefined
    const report = reportOfGroup(runtime.state)
    return this.#options.store.probe.isUnwritable ? { ...report, unwritable: true } : report
  }

  /** Returns all processes of a group. A report holds only a limited number. */
  programs(group: string): readonly ProcessReport[] {
    const runtime = this.#runtimes.get(group)
    return runtime === undefined ? [] : listProcesses(runtime.state.programs)
  }

  /** Returns the group's `processes`, or undefined until central has sent a desired state since the start. */
  listedProcesses(group: string): readonly string[] | undefined {
    const state = this.#runtimes.get(group)?.state
    return state?.desire && !state.isFromPeer ? (state.desire.processes ?? []) : undefined
  }

  /** Whether the group has a committed revision, and this node serves none yet. */
  lacksFirstRevision(group: string): boolean {
    const state = this.#runtimes.get(group)?.state
    return Boolean(state?.desire?.committed) && this.state(group) === undefined
  }

  /** Whether a process has lost its connection, and that is not counted as a crash yet. */
  hasLostConnection(group: string): boolean {
    return [...(this.#runtimes.get(group)?.state.crashes.values() ?? [])].some(
      ({ lost }) => lost !== undefined,
    )
  }

  traceparent(group: string): string | undefined {
    return this.#runtimes.get(group)?.traceparent
  }

  state(group: string): ServedState | undefined {
    const runtime = this.#runtimes.get(group)
    const state = runtime && servedState(runtime.state)
    return state && runtime.withDecryptedDigest(state)
  }

  formerKeys(group: string, revision: number): FormerKeysLookup {
    return this.#options.formerKeys?.(group, revision) ?? {}
  }

  committedRevision(group: string): number {
    return committedOf(this.#member(group).state)?.revision ?? 0
  }

  bundle(group: string, activation?: number): Uint8Array | undefined {
    const runtime = this.#runtimes.get(group)
    if (runtime === undefined) return undefined
    const digest = digestOfActivation(runtime.state, activation)
    return digest === undefined ? undefined : runtime.bundles.get(digest as Digest)
  }

  values(group: string): ReadonlyMap<string, unknown> | undefined {
    return this.state(group) === undefined ? undefined : this.#runtimes.get(group)?.values()
  }

  /** The number of registrations of local processes, across all groups. */
  get processes(): number {
    return this.#runtimes.values().reduce((sum, { state }) => sum + state.registrations.size, 0)
  }

  isMember(group: string): boolean {
    return this.#runtimes.get(group)?.state.record.member === true
  }

  register(
    registration: Registration,
    heldActivation: number | undefined,
    notify: (event: GroupEvent) => void,
  ): PendingAck {
    const runtime = this.#member(registration.group)
    const key = instanceKey(registration)
    const { registrations } = runtime.state
    if (registrations.size >= REGISTRATIONS_MAX && !registrations.has(key))
      throw new KonorError(
        'KONOR_AGENT_TOO_MANY_PROCESSES',
        `${registration.group} already has the maximum of ${REGISTRATIONS_MAX} registered processes`,
      )
    runtime.listen(registration, notify)
    runtime.dispatch({ type: 'REGISTERED', registration, heldActivation })
    return runtime.pendingAckOf(registration)
  }

  admit(registration: Registration, heldActivation: number | undefined): Admission {
    return this.#runtimes.get(registration.group)?.gate.admit(registration, heldActivation)
  }

  acknowledge(registration: Registration, acknowledgement: Acknowledgement): void {
    const runtime = this.#member(registration.group)
    runtime.answered(registration, 'revision')
    const { activation, phase } = acknowledgement
    const { record, preparing, prepared, failedRound, registrations } = runtime.state
    const prepares = [preparing?.round, failedRound?.round, prepared, record.active].map(
      one => one?.activation,
    )
    const isAwaited =
      phase === 'applied' ? record.active?.activation === activation : prepares.includes(activation)
    if (!isAwaited || !registrations.has(instanceKey(registration)))
      throw new KonorError(
        'KONOR_SOCKET_STALE_ACK',
        `the agent does not expect this process to acknowledge activation ${activation}`,
      )
    const { reason } = acknowledgement
    const cleaned = reason === undefined ? {} : { reason: this.#runtimes.withoutSecrets(reason) }
    runtime.dispatch({
      type: 'ACKNOWLEDGED',
      registration,
      acknowledgement: { ...acknowledgement, ...cleaned },
    })
  }

  status(registration: Registration, reported: ProgramStatus): void {
    const { state, said, unhealthy, drifted, blocked, canary, idle, paused, unchanged } = reported
    const { withoutAdmission, unusedConfigMaps, otherSecrets } = reported
    const status = {
      state,
      said: said && this.#runtimes.withoutSecrets(said),
      ...(unhealthy !== undefined && {
        unhealthy: this.#runtimes.withoutSecrets(unhealthy) || 'no reason given',
      }),
      ...(drifted && { drifted }),
      ...(canary && { canary }),
      ...(blocked && { blocked }),
      ...(idle && { idle }),
      ...(unchanged && { unchanged }),
      ...(paused && { paused }),
      ...(withoutAdmission && { withoutAdmission }),
      ...(unusedConfigMaps && { unusedConfigMaps }),
      ...(otherSecrets && { otherSecrets }),
    }
    this.#runtimes.get(registration.group)?.dispatch({ type: 'STATUS', registration, status })
  }

  counted(registration: Registration, answer: CountedRequests): void {
    const runtime = this.#runtimes.get(registration.group)
    runtime?.requests.record(registration, answer)
    runtime?.answered(registration, 'poll')
  }

  ranOnce(group: string): void {
    this.#runtimes.get(group)?.dispatch({ type: 'RAN_ONCE' })
  }

  /** Returns the request counts by which central judges a group's changes. */
  requests(group: string): Pick<RequestWatch, 'evidenceFor' | 'routes'> | undefined {
    return this.#runtimes.get(group)?.requests
  }

  bye(registration: Registration): void {
    const runtime = this.#runtimes.get(registration.group)
    runtime?.unlisten(registration)
    runtime?.dispatch({ type: 'BYE', registration, isBehind: runtime.gate.isBehind(registration) })
  }

  disconnected(registration: Registration): void {
    const runtime = this.#runtimes.get(registration.group)
    runtime?.unlisten(registration)
    runtime?.dispatch({ type: 'DISCONNECTED', registration, isBehind: runtime.gate.isBehind(registration) })
  }

  onServed(listener: (group: string) => void): () => void {
    this.#servedListeners.add(listener)
    return () => this.#servedListeners.delete(listener)
  }

  /** Records a graceful shutdown, so that the next start counts no crash for the processes that a reboot ends. */
  async recordCleanStop(): Promise<void> {
    const runtimes = this.#runtimes.members()
    for (const runtime of runtimes) runtime.dispatch({ type: 'STOPPING' })
    await this.#until(() => this.#isBlocked || runtimes.every(runtime => runtime.isRecorded))
  }

  /** Stops all timers and new writes. Writes in progress still complete. */
  async stop(): Promise<void> {
    this.#stopped = true
    this.#fence.stop()
    this.#writes.stop()
    for (const runtime of this.#runtimes.values()) runtime.stop()
    this.#onProgress()
    await this.#options.store.probe.stop()
    await this.#options.store.settled()
    await this.#options.bundles.stop(digest => this.#runtimes.needsBundle(digest))
  }

  get #isBlocked(): boolean {
    return this.#writes.isBlocked || this.#options.store.probe.isHung
  }

  #onDiskChanged(): void {
    const { store, logger, onReport } = this.#options
    const { isUnwritable, isHung } = store.probe
    const why = isHung ? 'its disk does not respond' : 'check disk space and permissions'
    if (isUnwritable) logger.error({}, `cannot write to the data directory: ${why}`)
    else logger.info({}, 'the data directory is writable again')
    for (const runtime of this.#runtimes.members()) {
      if (!isUnwritable) runtime.dispatch({ type: 'DISK_RECOVERED' })
      onReport(runtime.group, 'turn')
    }
    this.#onProgress()
  }

  #member(group: string): GroupRuntime {
    const runtime = this.#runtimes.get(group)
    if (runtime?.state.record.member === true) return runtime
    throw new KonorError('KONOR_AGENT_UNKNOWN_GROUP', `this node is not subscribed to group ${group}`)
  }

  /**
   * Returns the signed revision to share with peers, or undefined without a valid signature. The desired state applies
   * either way, because it arrived over the link to central.
   */
  #proofOf(
    runtime: GroupRuntime,
    desire: DesiredState,
    signature: Uint8Array | undefined,
  ): CommittedProof | undefined {
    try {
      return readProof(this.#options.store.state.cluster, desire, signature, runtime.state.record.proof)
    } catch (error) {
      this.#options.logger.error(
        { err: error, group: desire.group },
        'cannot verify a signed revision from central',
      )
      return undefined
    }
  }

  #perform(runtime: GroupRuntime, action: GroupAction): void {
    const { logger } = this.#options
    switch (action.do) {
      case 'obtain':
        return void this.#obtain(runtime, action)
      case 'persist':
        return void this.#persist(runtime, action.record, action.cause)
      case 'push':
        return runtime.notify(action.event, action.to)
      case 'report':
        return this.#options.onReport(runtime.group, action.isDetail ? 'detail' : updateKindOf(runtime.state))
      case 'announce':
        for (const listener of this.#servedListeners) listener(runtime.group)
        return
      case 'collect':
        return void this.#options.bundles.collect(digest => this.#runtimes.needsBundle(digest))
      case 'warn':
        return logger.warn({ ...action.fields, code: action.code }, action.message)
    }
  }

  async #obtain(runtime: GroupRuntime, action: Extract<GroupAction, { do: 'obtain' }>): Promise<void> {
    const { generation, localOnly } = action
    const { digest } = generation
    const bytes = await this.#options.bundles.obtain(runtime.group, generation, localOnly)
    if (this.#stopped) return
    if (bytes instanceof Uint8Array) {
      runtime.bundles.set(digest, bytes)
      runtime.dispatch({
        type: 'OBTAINED',
        digest,
        isInlined: this.#options.store.generations.isInlined(digest),
      })
    } else {
      // An excused node waits for its disk as it would for a link, so the attempt does not count.
      const isExcused = runtime.state.desire?.excused === true && this.#options.store.probe.isUnwritable
      const kind = isExcused && bytes.kind === 'passing' ? 'offline' : bytes.kind
      runtime.dispatch({ type: 'OBTAIN_FAILED', digest, failure: { ...bytes, kind } })
    }
    this.#onProgress()
  }

  async #persist(runtime: GroupRuntime, record: GroupRecord, cause: WriteCause): Promise<void> {
    const { faults, logger } = this.#options
    const written = await this.#writes.untilWritten(async () => {
      if (cause === 'activate') faults.hit('agent.before-activate')
      await this.#options.store.update(state => withRecord(state, record))
    })
    if (!written) return
    const { active, fallback, group } = record
    const { traceparent } = runtime
    const { revision, activation } = active ?? {}
    const fields = { group, cause, revision, activation, fallback, traceparent }
    // Bookkeeping writes change nothing that a process sees.
    const level = ['reserve', 'staged', 'proved', 'programs'].includes(cause) ? 'debug' : 'info'
    try {
      if (cause === 'activate') faults.hit('agent.after-activate')
    } catch (error) {
      logger.error({ err: error, group }, 'fault after a durable activation')
    }
    runtime.dispatch({ type: 'PERSISTED' })
    // The log is synchronous, so it follows the push to the processes.
    logger[level](fields, 'group state changed')
    this.#onProgress()
  }

  async #until(condition: () => boolean): Promise<void> {
    while (!this.#stopped && !condition())
      await new Promise<void>(resolve => {
        this.#onProgress = resolve
      })
  }
}
