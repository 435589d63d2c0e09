import type { AlertContent } from '../../../actors/alert/statechart.ts'
import { nodeAddress, subscriptionAddress } from '../../../actors/domain/addresses.ts'
import { pathAfterKind } from '../../../actors/domain/address.ts'
import type { Address } from '../../../actors/domain/address.ts'
import { systemInput } from '../../core/leader/input-of.ts'
import type { FoldedRecord, SealingLeader } from '../../core/leader/leader.ts'
import { contextOf, isDone, isInState, nodeStateOf, liveAt } from '../../core/kernel/actor-record.ts'
import { runAtOnce, type Sliced } from '../../core/kernel/slices.ts'
import type { CancelTimer, Clock } from '../../lib/ports/clock.ts'
import type { Logger } from '../../lib/ports/logger.ts'
import { AlertReconciler } from './alert-reconciler.ts'
import { ANOMALIES, type Anomaly, type AnomalyConfig } from './anomalies/anomaly.ts'
import { type Condition, watchConditions } from './watch-conditions.ts'
import { NodeHistories } from './node-histories.ts'
import { watchFailures } from './watch-failures.ts'
import { type GroupMember, GroupWatch } from './watch-groups.ts'
import { NodeWatch } from './watch-nodes.ts'
import { watchProcesses } from './watch-processes.ts'
import { watchRollouts } from './watch-rollouts.ts'
import type { HealthFleet } from './health-fleet.ts'
import { type HealthStore, RESOLUTION_MS } from './health-store.ts'
import type { AlertKind } from './alert-kinds.ts'

/** Maximum number of pending bucket writes. Further buckets are dropped. */
const WRITES_WAITING_MAX = 3
/** Maximum number of services whose open places one record closes. */
const SETTLED_MAX = 100

export interface AnalyticsOptions {
  readonly leader: SealingLeader
  readonly fleet: HealthFleet
  readonly store: HealthStore
  readonly clock: Clock
  readonly logger: Logger
  /** Opaque IDs of the webhooks that receive alerts. */
  readonly targets?: readonly string[]
  readonly anomalies?: AnomalyConfig
  readonly conditions?: readonly Condition[]
  /** Grace period after startup. No node counts as silent before central could have received its heartbeat. */
  readonly silenceFromMs: number
  /** Called when a bucket cannot be stored. */
  onLost?(): void
}

export interface Analytics {
  /** The active alerts. */
  readonly raised: readonly AlertContent[]
  stop(): Promise<void>
}

/**
 * Monitors node health. Every ten seconds, stores the received measurements, runs the anomaly detectors and updates
 * alerts.
 */
export function startAnalytics(options: AnalyticsOptions): Analytics {
  return new RunningAnalytics(options)
}

class RunningAnalytics implements Analytics {
  readonly #options: AnalyticsOptions
  readonly #config: AnomalyConfig
  readonly #nodes: NodeWatch
  readonly #groups: GroupWatch
  readonly #histories: NodeHistories
  readonly #alerts: AlertReconciler
  #rollouts: readonly Anomaly[]
  #programs: readonly Anomaly[]
  #conditions: readonly AlertContent[]
  readonly #startedAtMs: number
  readonly #unsubscribe: () => void
  #cancel: CancelTimer = () => {}
  #settling: Promise<void> = Promise.resolve()
  #writing: Promise<void> = Promise.resolve()
  #writes = 0
  #stopped = false

  constructor(options: AnalyticsOptions) {
    const { leader, logger, clock, anomalies = ANOMALIES, targets = [], conditions = [] } = options
    this.#options = options
    this.#config = anomalies
    this.#startedAtMs = clock.monotonicMs()
    this.#nodes = new NodeWatch(anomalies, this.#startedAtMs)
    this.#groups = new GroupWatch(anomalies)
    this.#alerts = new AlertReconciler({ leader, logger, targets })
    const open = this.#alerts.open()
    for (const alert of open) this.#adopt(alert as Anomaly)
    this.#histories = new NodeHistories(leader.view, this.#startedAtMs, clock.wallMs())
    this.#rollouts = runAtOnce(this.#watchChanges(false))
    // Retain these alerts unchanged until the first evaluation.
    this.#programs = open.filter(({ kind }) => kind === 'missing-program') as Anomaly[]
    this.#conditions = open.filter(alert => conditions.some(({ kind }) => kind === alert.kind))
    this.#unsubscribe = leader.onFolded(folded => {
      this.#recordLiveness(folded)
      this.#histories.observe(leader.view, folded.changed, clock.monotonicMs(), clock.wallMs())
    })
    this.#scheduleNext()
  }

  get raised(): readonly AlertContent[] {
    return [
      ...this.#nodes.raised(),
      ...this.#groups.raised(),
      ...this.#rollouts,
      ...this.#programs,
      ...this.#conditions,
    ]
  }

  async stop(): Promise<void> {
    if (this.#stopped) return
    this.#stopped = true
    this.#cancel()
    this.#unsubscribe()
    this.#store()
    await Promise.all([this.#settling, this.#writing])
  }

  #scheduleNext(afterMs = RESOLUTION_MS['10s']): void {
    this.#cancel = this.#options.clock.startTimer(afterMs, () => void this.#evaluateInSteps())
  }

  /** An evaluation scans every group several times. Its pauses do not postpone the next one. */
  async #evaluateInSteps(): Promise<void> {
    const { clock, leader } = this.#options
    const nextMs = clock.monotonicMs() + RESOLUTION_MS['10s']
    const steps = this.#evaluate()
    do await leader.pacer.pause()
    while (!this.#stopped && steps.next().done !== true)
    if (!this.#stopped) this.#scheduleNext(Math.max(0, nextMs - clock.monotonicMs()))
  }

  *#evaluate(): Sliced<void> {
    const { clock, leader, logger, silenceFromMs, conditions = [] } = this.#options
    const nowMs = clock.monotonicMs()
    const rows = this.#store(leader.pacer.pause)
    this.#nodes.observeBucket(rows, nowMs, node => this.#nodeExists(node))
    const listenedMs = nowMs - this.#startedAtMs
    const canJudge = listenedMs >= Math.max(silenceFromMs, this.#config.silent.silentAfterMs)
    this.#groups.evaluate(this.#members(nowMs), nowMs, canJudge)
    yield
    this.#rollouts = yield* this.#watchChanges(canJudge)
    yield
    this.#conditions = watchConditions(conditions, leader.view, this.#alerts.open(), logger)
    yield
    this.#programs = watchProcesses(leader.view, clock.wallMs())
    this.#settling = this.#alerts.reconcile(this.raised)
  }

  *#watchChanges(mayRecord: boolean): Sliced<readonly Anomaly[]> {
    const { leader, clock, logger } = this.#options
    const { alerts, byGroup, settled } = watchFailures(
      leader.view,
      this.#histories,
      clock.monotonicMs(),
      clock.wallMs(),
    )
    if (settled.length > 0 && mayRecord)
      leader
        .submitFact(systemInput('settle-vacancies', { settled: settled.slice(0, SETTLED_MAX) }))
        .catch((err: unknown) => logger.warn({ err }, 'cannot close the places of ended nodes; retrying'))
    yield
    return [...alerts, ...(yield* watchRollouts(leader.view, this.#alerts.open(), byGroup, clock.wallMs()))]
  }

  /** Writes the current bucket to the store and returns its rows. */
  #store(pause?: () => Promise<void>) {
    const { fleet, store, clock, logger, onLost } = this.#options
    const rows = fleet.takeBucket(node => this.#nodeExists(node))
    if (rows.length === 0) return rows
    if (this.#writes >= WRITES_WAITING_MAX) {
      logger.warn({ rows: rows.length }, 'dropped a health history bucket because the disk is too slow')
      onLost?.()
      return rows
    }
    this.#writes++
    // The samples belong to the bucket that contains the previous evaluation.
    const written = store.write(clock.wallMs() - RESOLUTION_MS['10s'], rows, pause).catch((err: unknown) => {
      logger.warn({ err, rows: rows.length }, 'cannot store a health history bucket')
      onLost?.()
    })
    this.#writing = written.finally(() => this.#writes--)
    return rows
  }

  /**
   * Returns the counted members of each group. Absent nodes are excluded, because a replaced node stays silent
   * forever. A group with only absent nodes uses those, so that losing a whole group does not clear its alert.
   */
  #members(nowMs: number): ReadonlyMap<string, readonly GroupMember[]> {
    const { leader, fleet, clock } = this.#options
    const counted = new Map<string, GroupMember[]>()
    const absent = new Map<string, GroupMember[]>()
    for (const record of leader.view.list('node')) {
      const { liveness } = nodeStateOf(record)
      if (isDone(record) || liveness === 'left') continue
      const { name, version, groups: belongs, sinceMs } = contextOf(record)
      // A new node has sent no heartbeat yet. Measure its silence from the time it joined.
      const joinedAtMs = liveness === 'alive' ? nowMs - (clock.wallMs() - sinceMs) : -Infinity
      const lastSeenMs = fleet.lastSeenMs(name) ?? Math.max(this.#startedAtMs, joinedAtMs)
      const isSilent = nowMs - lastSeenMs >= this.#config.silent.silentAfterMs
      const member = { node: name, isSilent, lastSeenMs, isLive: liveness !== 'offline', version }
      for (const group of Object.keys(belongs)) {
        const subscription = leader.view.get(subscriptionAddress(group, name))
        // The group's record of ended pods and containers covers this node.
        if (subscription === undefined || contextOf(subscription).stay === null) continue
        const groups = isInState(subscription, 'following') ? counted : absent
        if (groups === absent && !isInState(subscription, 'absent')) continue
        const members = groups.get(group)
        if (members === undefined) groups.set(group, [member])
        else members.push(member)
      }
    }
    return new Map([...absent, ...counted])
  }

  #recordLiveness({ outputs }: FoldedRecord): void {
    const nowMs = this.#options.clock.monotonicMs()
    for (const { type, data } of outputs) {
      const node = data['node']
      if (type !== 'node.liveness' || typeof node !== 'string' || data['liveness'] === 'left') continue
      this.#nodes.livenessChanged(node, nowMs)
      if (data['liveness'] !== 'alive') this.#options.fleet.suspected(node)
    }
  }

  #adopt({ kind, subject, evidence }: Anomaly): void {
    const name = pathAfterKind(subject as Address)
    this.#nodes.adopt({ kind: kind as AlertKind, evidence }, name)
    this.#groups.adopt(kind as AlertKind, name)
  }

  #nodeExists(node: string): boolean {
    return liveAt(this.#options.leader.view, nodeAddress(node)) !== undefined
  }
}
