import { isDeepStrictEqual } from 'node:util'
import { isKonorError } from '../../actors/domain/errors/konor-error.ts'
import { BINDING_NAME_LENGTH_MAX } from '../../actors/domain/report.ts'
import { NO_ACK } from '../sdk/client-core.ts'
import { connectClient, type SocketClient } from '../sdk/connect.ts'
import type { Verdict as Response } from '../sdk/konor-client.ts'
import type { ProgramStatus } from '../sdk/process-status.ts'
import type { Snapshot } from '../sdk/snapshot.ts'
import { BindingSync, type Delivery, type SyncResult } from './binding-sync.ts'
import type { Binding } from './copies.ts'
import type { CopyLineage } from './copy-lineage.ts'
import { DefaultCanaries } from './default-canary.ts'
import { escapesOf } from './escapes.ts'
import { type FollowedSet, Follower } from './follower.ts'
import { type CanarySummary, GroupCanaries, type Trial } from './group-canaries.ts'
import { blockerAmong, isIdle, notesAmong, oldFaultAmong, whyPaused } from './group-verdict.ts'
import type { KubeApi } from './kube-api.ts'
import type { SyncPorts } from './namespace-api.ts'
import { PodRequests } from './pod-requests.ts'
import { scrapeWith } from './pod-scrape.ts'
import type { Blocker } from './workloads.ts'
import type { FormerKey, FormerKeysLookup } from '../../runtime/network/links/former-keys.ts'

const PROCESS = 'kube-sync'
/** The pause between two passes while a revision is being applied, and otherwise. */
const PAUSE_MS = { applying: 1_000, idle: 3_000 }
/** A deploy may follow a commit at once, and its Jobs need the committed values. */
const COMMIT_POLL_MS = 100
/** Central usually answers within milliseconds. Otherwise, the next pass asks again. */
const FORMER_KEYS_WAIT = { attempts: 5, pauseMs: 50 }
/** A container without a readiness probe is available as soon as it starts, even if it then crashes. */
const SETTLE_MS = 3_000
/** A bake must not continue while no pod is being observed. */
const SLOW_PASS_MS = 10_000
const SLOW_API: Blocker = {
  why: 'Kubernetes: the API is slow to answer',
  isFinal: false,
  isExternal: true,
  isHarmless: true,
}

export interface KubeSyncOptions extends SyncPorts {
  readonly bindings: readonly Binding[]
  readonly socket?: string | undefined
  readonly signal: AbortSignal
  readonly openSet: (group: string, path: string) => FollowedSet
}

/** Keeps the bound workloads on their groups' values until `signal` aborts. Throws if the agent refuses it. */
export async function runKubeSync(options: KubeSyncOptions): Promise<void> {
  const { clock, signal } = options
  const reads = new Map<string, ReturnType<KubeApi>>()
  const api: KubeApi = (method, path, body) => {
    // Keeping later pages would hold a whole scan in memory.
    if (method !== 'GET' || path.includes('&continue=')) return options.api(method, path, body)
    const response = reads.get(path) ?? options.api(method, path)
    reads.set(path, response)
    return response
  }
  const groups = [...new Set(options.bindings.map(({ group }) => group))].map(
    group => new GroupSync(group, { ...options, print: line => options.print(`${group}: ${line}`) }, api),
  )
  const ended = new AbortController()
  const followers = groups
    .flatMap(({ syncs }) => syncs)
    .flatMap(sync => {
      const { binding } = sync
      const { group, follow } = binding
      if (follow === undefined) return []
      return [new Follower(binding, follow, options.openSet(group, follow), options, sync).run(ended.signal)]
    })
  try {
    while (!signal.aborted) {
      reads.clear()
      await Promise.all(groups.map(group => group.pass()))
      const pauseMs = groups.some(({ isApplying }) => isApplying) ? PAUSE_MS.applying : PAUSE_MS.idle
      const awaiting = groups.filter(({ awaitsCommit }) => awaitsCommit)
      const stepMs = awaiting.length > 0 ? COMMIT_POLL_MS : pauseMs
      const untilMs = clock.monotonicMs() + pauseMs
      while (clock.monotonicMs() + stepMs / 2 < untilMs && awaiting.every(group => group.awaitsCommit)) {
        await new Promise<void>(resolve => clock.startTimer(stepMs, resolve))
        await Promise.all(awaiting.map(group => group.readCommit()))
      }
    }
  } finally {
    ended.abort()
    await Promise.all([...groups.map(group => group.stop()), ...followers])
  }
}

/** The revision that the workloads should run. */
interface Goal {
  readonly snapshot: Snapshot
  /** When the update began. A paused workload postpones that. */
  sinceMs: number
  /** Set until the agent has its response. */
  respond?: ((response: Response | typeof NO_ACK) => void) | undefined
  availableSinceMs?: number | undefined
  isApplied?: boolean
  isMitigation?: boolean
  /** The group had no committed revision, and the pods already ran these values. */
  isUnchanged?: boolean
  /** The crashes from before this process started. Once the revision is applied, each pass reports one. */
  readonly missed: string[]
  formerKeys?: readonly FormerKey[] | undefined
  /** Null if the revision is no trial. Undefined until its first pass. */
  trial?: Trial | null
}

/** Represents the workloads of one group as one process. */
class GroupSync {
  readonly #group: string
  readonly #options: KubeSyncOptions
  readonly syncs: readonly BindingSync[]
  readonly #defaults: DefaultCanaries
  readonly #canaries: GroupCanaries
  readonly #requests: PodRequests
  #client: SocketClient | undefined
  #isDisconnecting = false
  #goal: Goal | undefined
  /** The last goal, and the last committed one. During a canary, the workloads follow the one that is committed. */
  #earlier: readonly Goal[] = []
  #committedRevision: number | undefined
  #status: ProgramStatus | undefined
  #isIdle = false

  constructor(group: string, options: KubeSyncOptions, cachedApi: KubeApi) {
    this.#group = group
    this.#options = options
    this.#defaults = new DefaultCanaries(
      options.bindings.filter(one => one.group === group),
      cachedApi,
    )
    const { bindings } = this
    const originals = new Map(bindings.map(({ namespace }) => [namespace, new Map<string, CopyLineage>()]))
    this.syncs = bindings.map(
      binding => new BindingSync(binding, { ...options, api: cachedApi }, originals.get(binding.namespace)),
    )
    this.#canaries = new GroupCanaries(bindings, options)
    this.#requests = new PodRequests({ scrape: scrapeWith(options.clock), api: options.api }, options.clock)
  }

  get bindings(): readonly Binding[] {
    return this.#defaults.bindings
  }

  get isApplying(): boolean {
    return this.#goal?.respond !== undefined
  }

  /** Whether a rollout still waits for the response. */
  get #isAwaited(): boolean {
    return this.isApplying && this.#waitedMs < (this.#client?.deadlineMs ?? 0)
  }

  get #workloadFlags(): Pick<ProgramStatus, 'idle' | 'unchanged'> {
    const isUnchanged = this.#goal?.isUnchanged === true && this.#committedRevision === 0
    return { ...(this.#isIdle && { idle: true }), ...(isUnchanged && { unchanged: true }) }
  }

  get #waitedMs(): number {
    return this.#options.clock.monotonicMs() - (this.#goal?.sinceMs ?? 0)
  }

  get awaitsCommit(): boolean {
    return this.#goal?.isApplied === true && this.#goal.snapshot.revision !== this.#committedRevision
  }

  async readCommit(): Promise<void> {
    // After an error, the client reconnects and the next pass asks again.
    const revision = await this.#client?.committedRevision().catch(() => undefined)
    this.#committedRevision = revision ?? this.#committedRevision
  }

  /** Returns false while central's answer is pending. If central cannot answer, an undo counts as a removal. */
  async #readFormerKeys(client: SocketClient, goal: Goal): Promise<boolean> {
    const { attempts, pauseMs } = FORMER_KEYS_WAIT
    for (let count = 0; goal.formerKeys === undefined && count < attempts; count++) {
      if (count > 0) await new Promise<void>(resolve => this.#options.clock.startTimer(pauseMs, resolve))
      const response = await client.formerKeys().catch(() => undefined)
      if (response === undefined) return true
      if (response['revision'] !== goal.snapshot.revision) return false
      const { formerKeys, pending } = response as FormerKeysLookup
      goal.formerKeys = formerKeys
      if (pending !== true) return true
    }
    return goal.formerKeys !== undefined
  }

  get #mayHaveCanary(): boolean {
    return this.bindings.some(({ canary, defaultCanary }) => (canary ?? defaultCanary) !== undefined)
  }

  async #chooseCanaries(): Promise<void> {
    const cancel = this.#options.clock.startTimer(SLOW_PASS_MS, () => this.#report(SLOW_API, []))
    await this.#defaults.choose(Boolean(this.#goal?.trial) && this.#goal?.isApplied !== true)
    cancel()
  }

  async pass(): Promise<void> {
    await this.#chooseCanaries()
    const client = this.#client ?? (await this.#connect())
    await this.readCommit()
    const goal = this.#goal
    if (client === undefined || goal === undefined) return this.#canaries.sweep()
    if (goal.trial === undefined) goal.trial = this.#trialOf(client, goal.snapshot)
    goal.isMitigation ??= client.markOf(goal.snapshot.activation)?.kind === 'immediate'
    // The SDK runs one listener at a time, so a rollback has to end the wait for the revision that it replaces.
    if (this.isApplying && client.snapshot.activation !== goal.snapshot.activation) {
      this.#respond(NO_ACK)
      return this.#canaries.sweep()
    }
    if (!(await this.#readFormerKeys(client, goal)) && goal.isApplied !== true) return
    goal.isUnchanged ??= await this.#runsAlready(goal)
    if (goal !== this.#goal) return
    if (goal.isUnchanged) goal.trial = null
    if (goal.trial !== null && this.#canaries.holds(goal.trial, this.#committedRevision))
      return this.#runCanaries(goal, goal.trial)
    return this.#update(client, goal)
  }

  /** After an error, the revision takes its whole policy. */
  async #runsAlready(goal: Goal): Promise<boolean> {
    if (this.#committedRevision !== 0) return false
    const delivery = this.#deliveryOf(goal)
    const results = await Promise.all(this.syncs.map(sync => sync.runsAlready(delivery).catch(() => false)))
    return results.every(Boolean)
  }

  /** A candidate that central has just withdrawn has lost its mark, and must not reach the workloads either. */
  #trialOf(client: SocketClient, { activation, revision }: Snapshot): Trial | null {
    const mark = client.markOf(activation) ?? { kind: 'trial' }
    const isWithdrawn = mark.kind === undefined && revision < (this.#committedRevision ?? 0)
    if (mark.kind !== 'trial' && !isWithdrawn) return null
    return { revision, mark, deadlineMs: client.deadlineMs, cleared: new Map(), untested: new Set() }
  }

  #deliveryOf({ snapshot, formerKeys, isMitigation }: Goal): Delivery {
    return { snapshot, formerKeys, isMitigation, committedRevision: this.#committedRevision }
  }

  #committedGoal(): Goal | undefined {
    return this.#earlier.find(
      ({ snapshot, trial }) =>
        snapshot.revision === this.#committedRevision && trial?.rejection === undefined,
    )
  }

  async #runCanaries(goal: Goal, trial: Trial): Promise<void> {
    const [blocker] = await Promise.all([
      this.#canaries.pass(trial, this.#deliveryOf(goal)),
      this.#canaries.refresh(),
    ])
    if (goal !== this.#goal || blocker === undefined) return
    // A rejected candidate has reached no workload, and its rollback would inherit a report of bad health.
    if (blocker.isFinal && trial.revision !== this.#committedRevision) this.#report(undefined, [blocker.why])
    else this.#report(blocker, [])
    const committed = this.#committedGoal()
    if (blocker.isFinal) this.#respond({ reject: blocker.why })
    // A deploy can reset the references meanwhile.
    if (committed !== undefined) await this.#deliver({ ...this.#deliveryOf(committed), keepsCopies: true })
  }

  async #deliver(delivery: Delivery): Promise<readonly SyncResult[]> {
    const results = await Promise.all(
      this.syncs.map(async sync => {
        const result = await sync.pass(delivery)
        if (result.serving) this.#requests.observe(sync.binding, delivery.snapshot.revision, result.serving)
        return result
      }),
    )
    this.#isIdle = isIdle(results) ?? this.#isIdle
    return results
  }

  async #update(client: SocketClient, goal: Goal): Promise<void> {
    const nowMs = this.#options.clock.monotonicMs()
    const cancel = this.#options.clock.startTimer(SLOW_PASS_MS, () => this.#report(SLOW_API, []))
    const [verdicts] = await Promise.all([
      this.#deliver(this.#deliveryOf(goal)),
      this.#canaries.sweep(),
      this.#canaries.refresh(),
    ])
    cancel()
    if (goal !== this.#goal) return
    if (goal.trial)
      this.#canaries.recordUpdates(
        goal.trial,
        verdicts.flatMap(({ outdated = [] }) => outdated),
      )
    const blocker = blockerAmong(verdicts, goal)
    // Two bindings can share a workload.
    for (const { missed = [] } of verdicts)
      goal.missed.push(...missed.filter(one => !goal.missed.includes(one)))
    const restarted =
      verdicts.flatMap(({ crashes }) => crashes)[0] ??
      (goal.isApplied === true ? goal.missed.shift() : undefined)
    if (restarted !== undefined && goal.isApplied === true) await this.#reportCrash(restarted)
    if (goal !== this.#goal) return
    if (blocker !== undefined || restarted !== undefined) goal.availableSinceMs = undefined
    else goal.availableSinceMs ??= nowMs
    const isSettled = nowMs - (goal.availableSinceMs ?? Infinity) >= SETTLE_MS
    const oldFault = oldFaultAmong(verdicts)
    const notes = notesAmong([...verdicts, this.#canarySummary()])
    const paused =
      isSettled && goal.isMitigation === true && this.isApplying ? whyPaused(verdicts) : undefined
    if (paused !== undefined) return this.#reportPaused(goal, paused)
    this.#report(blocker ?? oldFault, notes)
    if (blocker?.isFinal === true && !this.#isStaleFor(blocker)) this.#respond({ reject: blocker.why })
    else if (isSettled && goal.isApplied !== true) {
      goal.isApplied = true
      this.#options.print(`applied revision ${goal.snapshot.revision}`)
      this.#respond(undefined)
      client.withdrawRejection()
      if (oldFault === undefined) return
      await this.#untilAcknowledged()
      this.#report(oldFault, notes)
    }
  }

  #canarySummary(): CanarySummary {
    const { trial, snapshot, isUnchanged = false } = this.#goal ?? {}
    const isCandidate = !isUnchanged && snapshot?.revision !== this.#committedRevision
    return this.#canaries.summaryOf(trial ?? undefined, isCandidate)
  }

  /** A canary pod must not serve requests while nothing watches it. */
  async stop(): Promise<void> {
    await Promise.all([this.#disconnect(), this.#canaries.sweep()])
  }

  /** Leaves without `bye`. The pods keep running, so rollouts must not continue as if the node had no process. */
  async #disconnect(): Promise<void> {
    this.#isDisconnecting = true
    this.#respond(NO_ACK)
    await this.#client?.abandon()
    this.#client = this.#status = undefined
    this.#isDisconnecting = false
  }

  async #connect(): Promise<SocketClient | undefined> {
    const { socket, clock, print } = this.#options
    const onStart = (next: Snapshot): unknown => {
      const { isApplied, snapshot } = this.#goal ?? {}
      const isKnown = snapshot?.activation === next.activation && snapshot.digest === next.digest
      return isKnown && isApplied === true ? undefined : this.#setGoal(next)
    }
    try {
      // A prepare listener would queue behind an update that is stuck, and so block the change that fixes it.
      this.#client = await connectClient(
        {
          group: this.#group,
          process: PROCESS,
          require: true,
          prepare: false,
          ...(socket !== undefined && { socket }),
        },
        {
          clock,
          warn: print,
          isSlow: true,
          onStart,
          requests: this.#mayHaveCanary ? this.#requests.open : undefined,
        },
      )
      this.#client.onChange(({ next }) => this.#setGoal(next))
    } catch (thrown) {
      if (!isKonorError(thrown) || !thrown.spec.retryable) throw thrown
      this.#setStatus({ state: 'running', said: `waiting for the agent: ${thrown.message}` })
    }
    return this.#client
  }

  #setGoal(snapshot: Snapshot): unknown {
    if (this.#isDisconnecting) return NO_ACK
    const sinceMs = this.#options.clock.monotonicMs()
    this.#earlier = [this.#goal, this.#committedGoal()].filter(one => one !== undefined)
    return new Promise(respond => (this.#goal = { snapshot, sinceMs, respond, missed: [] }))
  }

  #respond(response: Response | typeof NO_ACK): void {
    this.#goal?.respond?.(response)
    if (this.#goal !== undefined) this.#goal.respond = undefined
  }

  /**
   * Whether a blocker only makes the process stale, instead of unhealthy or rejecting. That holds for a harmless one on
   * committed values, or from before a mitigation. A bake must stop while no pod is being observed.
   */
  #isStaleFor(blocker: Blocker | undefined): boolean {
    if (blocker?.isHarmless !== true || this.#goal === undefined) return false
    if (this.#goal.isMitigation === true && this.#status?.state === 'stale') return true
    return !this.#isAwaited && this.#goal.snapshot.revision <= (this.#committedRevision ?? -1)
  }

  /** A blocker is progress while a rollout waits for the update, and a problem at any other time. */
  #report(blocker: Blocker | undefined, notes: readonly string[]): void {
    const isAwaited = this.#isAwaited
    const isProgress = isAwaited && blocker?.isFinal === false
    // Every update briefly waits for Kubernetes. Reporting that would restart the agent's deadline again and again.
    const blocked =
      blocker?.isExternal === true && !(isAwaited && 2 * this.#waitedMs < (this.#client?.deadlineMs ?? 0))
    const said = isProgress ? `waiting for ${blocker.why}` : (blocker?.why ?? [...new Set(notes)].join('; '))
    const { state: canary } = this.#canarySummary()
    const isStale = this.#isStaleFor(blocker)
    const bypassed = this.syncs.find(one => one.binding.follow !== undefined && one.lacksPolicy)?.binding
    // At its timeout, a policy takes a running process without an acknowledgement for hung, and rolls back.
    this.#setStatus({
      state: isStale || (blocked && this.isApplying) ? 'stale' : 'running',
      ...(said !== '' && { said }),
      ...(blocked && { blocked }),
      ...(canary && { canary }),
      ...this.#workloadFlags,
      ...escapesOf(this.syncs, this.#options.bindings),
      ...(bypassed && {
        withoutAdmission: `${bypassed.namespace}/${bypassed.configMap}`.slice(0, BINDING_NAME_LENGTH_MAX),
      }),
    })
    // Until a mitigation is acknowledged, the process keeps the health that it had at the arrival.
    const keepsHealth = isProgress || (this.isApplying && blocker?.isOldFault === true)
    if (keepsHealth && this.#goal?.isMitigation === true) return
    this.#client?.reportHealth(blocker === undefined || isProgress || isStale, blocker?.why)
  }

  /** The other workloads have the mitigation. The response waits, without a deadline, until the pause ends. */
  #reportPaused(goal: Goal, why: string): void {
    goal.sinceMs = this.#options.clock.monotonicMs()
    this.#setStatus({ state: 'running', said: why, blocked: true, paused: true })
  }

  #setStatus(status: ProgramStatus): void {
    if (isDeepStrictEqual(status, this.#status)) return
    if (status.said !== undefined && status.said !== this.#status?.said) this.#options.print(status.said)
    this.#status = status
    this.#client?.status(status)
  }

  /** The agent counts a new instance after a lost connection as a crash, in bakes and in soaks. */
  async #reportCrash(said: string): Promise<void> {
    this.#options.print(said)
    this.#client?.status({ state: 'failed', said })
    await this.#disconnect()
    await this.#connect()
    await this.#untilAcknowledged()
  }

  /** The acknowledgement must precede a report of bad health, or the agent would hold it back. */
  #untilAcknowledged(): Promise<void> {
    return new Promise(resolve => this.#options.clock.startTimer(0, resolve))
  }
}
