import { isDeepStrictEqual } from 'node:util'
import {
  type CountedRequests,
  REQUEST_PROCESSES_MAX,
  successesOf,
} from '../../actors/domain/request-counts.ts'
import type { NodeRequests } from '../../actors/domain/request-reports.ts'
import type { Revision } from '../../actors/domain/revision.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import { type ActiveGeneration, sameGeneration } from '../store/group-record.ts'
import { HUNG_AFTER_POLLS, nextUptimeEndMs } from './bake.ts'
import type { GroupInput, Liveness } from './group-input.ts'
import type { GroupEvent, Registration } from './group-service.ts'
import { candidateOf, committedOf, type GroupState, instanceKey, isUnlisted } from './group-state.ts'
import { PollTimer, secondOf } from './poll-timer.ts'
import { RequestHistory } from './request-history.ts'
import { RegressionWatch } from './regression-watch.ts'
import { restartingProcesses } from './restart-turns.ts'
import { StoppedCounts } from './stopped-counts.ts'
import { RouteWatch } from './route-watch.ts'
import { TrafficMeter } from './traffic-meter.ts'
import { WorkHistory } from './work-history.ts'

/** An instance is silent after this many polls without counts. */
const SILENT_AFTER_POLLS = 3
/** Longer than a restart of a program whose metrics a client scrapes. */
const SOURCE_LOST_POLLS = 60
/** An agent restart loses the counts. A bake then continues for this long, so that central has new ones to judge. */
const RECOUNT_MS = 30_000
/** How many rolled-back revisions are remembered, to discard their late counts. */
const ROLLED_BACK_MAX = 8

interface WatchedGroup {
  readonly group: string
  readonly state: GroupState
  notify(event: GroupEvent, to: readonly string[]): void
  dispatch(input: GroupInput): void
}

/** Silence is measured in polls, so that a stall of the agent does not count against a process. */
interface PolledInstance {
  readonly process: string
  /** It counts for another program, whose routes are no named work. */
  readonly isWrapper: boolean
  readonly firstSecond: number
  /** The first second that its next counts cover. */
  nextSecond: number
  /** When the last poll that returned counts was sent. */
  aliveMs: number
  pollsWithoutCounts: number
  /** Polls without any answer, since it acknowledged the active generation. */
  unansweredPolls: number
  /** It reached `HUNG_AFTER_POLLS`, and has not answered since. A new candidate does not reset that. */
  isHung?: boolean
  /** It has been silent since before the candidate, so its silence is no evidence. */
  isExcused: boolean
  fromLog?: boolean
  /** It has lost its access log, or has not reached its metrics for `SOURCE_LOST_POLLS` polls. */
  hasLostSource?: boolean
  hasUnreadLines?: boolean
  hasSuccesses?: boolean
  hasRoutes?: boolean
  hasDurations?: boolean
}

interface ServedProcess {
  readonly history: RequestHistory
  readonly counts: StoppedCounts
  readonly meter: TrafficMeter
  leftMs: number
}

/** Polls a group's processes for request counts, keeps the history, and reports to the bake which ones answer. */
export class RequestWatch {
  readonly routes: RouteWatch
  readonly #host: WatchedGroup
  readonly #clock: Clock
  readonly #regressions: RegressionWatch
  readonly #timer: PollTimer
  readonly #work = new WorkHistory()
  readonly #instances = new Map<string, PolledInstance>()
  /** When each unanswered poll was sent. */
  readonly #askedMs = new Map<string, number>()
  /** The process names that have counted a request, and when an instance of each last left. */
  readonly #served = new Map<string, ServedProcess>()
  #candidate: { readonly generation: ActiveGeneration; readonly sinceMs: number } | undefined
  #activation: number | undefined
  #restarting: readonly string[] = []
  /** When a process last returned from a restart for a candidate. */
  #returnedMs = -Infinity
  #rolledBack: readonly Revision[] = []
  #status: 'off' | 'on' | 'stopped' = 'off'

  constructor(host: WatchedGroup, clock: Clock) {
    this.#host = host
    this.#clock = clock
    this.routes = new RouteWatch(clock)
    this.#regressions = new RegressionWatch(host, clock)
    this.#timer = new PollTimer(clock, isNewSecond => {
      const before = host.state
      if (isNewSecond) this.#poll()
      this.#schedule()
      if (isNewSecond && host.state === before) this.#skipQuietPolls()
    })
  }

  /** Called after each step of the group. */
  follow(input: GroupInput): void {
    if (this.#status === 'stopped') return
    this.#timer.resume()
    const { desire, isFromPeer, record, bake, registrations } = this.#host.state
    const wasOn = this.#status === 'on'
    // Only central knows the group's policy.
    const isWanted = desire === null || isFromPeer ? wasOn : desire.watchRequests === true
    if (!record.member || (!isWanted && bake?.rules.watchRequests !== true)) {
      if (desire !== null && !isFromPeer) this.#regressions.clear()
      return wasOn ? this.#turnOff() : undefined
    }
    this.#status = 'on'
    if (!wasOn) this.#regressions.start()
    this.#followCandidate()
    this.#followRestarts()
    if (record.active?.activation !== this.#activation)
      for (const { counts } of this.#served.values()) counts.changed(this.#clock.monotonicMs())
    this.#activation = record.active?.activation
    this.routes.follow(record.active?.revision)
    this.#regressions.follow()
    if (!wasOn) for (const registration of registrations.values()) this.#add(registration)
    else if (input.type === 'REGISTERED') this.#add(input.registration)
    else if (input.type === 'BYE' || input.type === 'DISCONNECTED') this.#remove(input.registration)
    if (this.#host.state.hung.length > 0) this.#reportHangs()
    this.#schedule()
  }

  /** Records an answer, or the last counts of a process that leaves. Only an answer proves liveness. */
  record(
    registration: Registration,
    { counts, unreachable, deferred, fromLog, byDefault, unreadable, unreadLines }: CountedRequests,
  ): void {
    const key = instanceKey(registration)
    const [instance, askedMs] = [this.#instances.get(key), this.#askedMs.get(key)]
    if (instance === undefined) return
    // An SDK under `konor run` counts the requests that the program also logs.
    const isRedundant =
      byDefault === true &&
      this.#instancesOf(instance.process).some(one => !one.isWrapper && one.hasSuccesses)
    instance.fromLog = fromLog === true && !isRedundant
    instance.hasUnreadLines = unreadLines === true && !isRedundant
    instance.hasLostSource =
      unreadable === true || (unreachable === true && instance.pollsWithoutCounts >= SOURCE_LOST_POLLS)
    if (unreachable !== true && !isRedundant) for (const count of counts) this.#count(instance, count)
    if (askedMs === undefined) return
    this.#askedMs.delete(key)
    instance.unansweredPolls = 0
    instance.isHung = false
    if (unreachable !== true) {
      instance.nextSecond = this.#second
      if (deferred !== true) instance.aliveMs = askedMs
      instance.pollsWithoutCounts = 0
      instance.isExcused = false
    }
    if (this.#askedMs.size === 0) this.#reportLiveness()
  }

  /** Returns the node's evidence about a candidate. */
  evidenceFor(revision: Revision): NodeRequests {
    const [nowMs, second] = [this.#clock.monotonicMs(), this.#second]
    const sinceMs = this.#candidate?.generation.revision === revision ? this.#candidate.sinceMs : undefined
    // A custom policy may ask even about a candidate whose failures are intended.
    const isExempt = this.#host.state.desire?.afterCommit?.exempt.includes(revision) === true
    const processes = (isExempt ? [] : [...this.#served]).flatMap(([process, { history, leftMs }]) => {
      if (this.#restarting.includes(process)) return []
      const instances = this.#instancesOf(process)
      // The candidate did not stop the requests of a process that had already left.
      if (instances.length === 0 && sinceMs !== undefined && leftMs < sinceMs) return []
      // The requests of a script stop when it ends.
      const { state } = this.#host
      if (
        instances.length === 0 &&
        isUnlisted(state, process) &&
        state.bake?.processes.has(process) === false
      )
        return []
      history.advanceTo(second)
      const isComplete = instances.every(({ nextSecond }) => nextSecond === second)
      const end = isComplete ? second : second - 1
      const durations = history.durations(end, sinceMs !== undefined)
      const counted = { process, recent: history.recent(end), ...(durations && { durations }) }
      if (sinceMs === undefined) return { ...counted, baseline: [] }
      return {
        ...counted,
        baseline: history.baseline(),
        ...(history.isBursty && { isBursty: true as const }),
        ...(instances.some(one => one.fromLog) && { fromLog: true as const }),
      }
    })
    const candidateMs = sinceMs === undefined ? null : Math.floor(nowMs - Math.max(sinceMs, this.#returnedMs))
    const running = [...this.#instances.values()].flatMap(one =>
      one.isWrapper || isExempt ? [] : one.process,
    )
    const work = [...new Set(running)]
      .filter(process => !this.#restarting.includes(process))
      .slice(0, REQUEST_PROCESSES_MAX)
      .map(process => this.#work.reportOf(process, nowMs))
    return { candidateMs, processes, work }
  }

  stop(): void {
    this.#status = 'stopped'
    this.#timer.stop()
  }

  get #second(): number {
    return secondOf(this.#clock.monotonicMs())
  }

  #instancesOf(process: string): readonly PolledInstance[] {
    return [...this.#instances.values()].filter(one => one.process === process)
  }

  #turnOff(): void {
    this.#status = 'off'
    this.#candidate = undefined
    this.#host.notify({ event: 'count', group: this.#host.group, stop: true }, [...this.#instances.keys()])
    for (const map of [this.#instances, this.#askedMs, this.#served, this.routes, this.#work]) map.clear()
    this.#reportHangs()
    this.#reportGaps()
  }

  #followCandidate(): void {
    const { state } = this.#host
    const { active } = state.record
    const committed = committedOf(state)
    if (this.#candidate !== undefined) {
      const { generation } = this.#candidate
      const isCommitted = sameGeneration(generation, committed)
      if (!isCommitted && generation.activation === active?.activation) return
      for (const { history } of this.#served.values()) history.endCandidate(this.#second, isCommitted)
      this.#work.endCandidate(this.#clock.monotonicMs(), isCommitted)
      if (!isCommitted)
        for (const watch of [this.#regressions, this.routes]) watch.rollBack(generation.revision)
      if (!isCommitted) this.#rolledBack = [...this.#rolledBack, generation.revision].slice(-ROLLED_BACK_MAX)
      this.#candidate = undefined
    }
    this.#rolledBack = this.#rolledBack.filter(revision => revision !== active?.revision)
    if (active === null || !sameGeneration(active, candidateOf(state))) return
    this.#candidate = { generation: active, sinceMs: this.#clock.monotonicMs() }
    for (const { history } of this.#served.values()) history.startCandidate(secondOf(this.#candidate.sinceMs))
    this.#work.startCandidate(this.#candidate.sinceMs)
    for (const instance of this.#instances.values()) {
      instance.isExcused = instance.pollsWithoutCounts >= SILENT_AFTER_POLLS
      instance.unansweredPolls = 0
    }
  }

  /** The evidence starts with the new process. The gap before it would look like lost traffic. */
  #followRestarts(): void {
    const before = this.#restarting
    this.#restarting = restartingProcesses(this.#host.state)
    if (before.length === 0 || this.#restarting.length > 0 || this.#candidate === undefined) return
    this.#returnedMs = this.#clock.monotonicMs()
    for (const process of before) this.#served.get(process)?.history.startCandidate(this.#second)
  }

  #add(registration: Registration): void {
    this.#remove(registration)
    if (registration.requests !== true) return
    this.#instances.set(instanceKey(registration), {
      process: registration.process,
      isWrapper: registration.wrapper === true,
      firstSecond: this.#second,
      nextSecond: this.#second,
      aliveMs: -Infinity,
      pollsWithoutCounts: 0,
      unansweredPolls: 0,
      isExcused: false,
    })
    this.#ask([instanceKey(registration)])
  }

  #remove(registration: Registration): void {
    this.#instances.delete(instanceKey(registration))
    this.#askedMs.delete(instanceKey(registration))
    const served = this.#served.get(registration.process)
    if (served !== undefined) served.leftMs = this.#clock.monotonicMs()
    served?.counts.changed(served.leftMs)
  }

  #ask(keys: readonly string[]): void {
    for (const key of keys) this.#askedMs.set(key, this.#clock.monotonicMs())
    this.#host.notify({ event: 'count', group: this.#host.group, routes: true, durations: true }, keys)
  }

  #schedule(): void {
    if (this.#status === 'on' && (this.#instances.size > 0 || this.#host.state.bake !== null))
      this.#timer.start()
  }

  /**
   * Called after a poll that changed nothing. If no process counts requests, neither will a later poll, until the
   * group takes a step or a process completes its uptime.
   */
  #skipQuietPolls(): void {
    const { bake, requests, mitigation, writing } = this.#host.state
    if (bake === null || this.#instances.size + this.#served.size + requests.length > 0) return
    // Old faults expire without a timer of their own, and a write suspends the timers of the bake.
    if (writing === null && !mitigation?.faults.length) this.#timer.skipUntil(nextUptimeEndMs(bake))
  }

  #poll(): void {
    const { programs, record } = this.#host.state
    for (const [key, instance] of this.#instances) {
      instance.pollsWithoutCounts++
      // Until the acknowledgement, the apply timeout limits a slow reload.
      const hasAcknowledged = programs.connected.get(key)?.answered === record.active?.activation
      if (hasAcknowledged && this.#askedMs.has(key)) instance.unansweredPolls++
      instance.isHung ||=
        instance.unansweredPolls >= HUNG_AFTER_POLLS && this.#hasEverServed(instance.process)
    }
    this.#reportHangs()
    this.#reportGaps()
    this.#reportTraffic()
    this.#reportLiveness()
    this.#regressions.judge()
    this.#ask([...this.#instances.keys()].filter(key => !this.#askedMs.has(key)))
  }

  /** The stored names outlast a restart of the agent. A process that hangs at each start counts no new request. */
  #hasEverServed(process: string): boolean {
    return this.#served.has(process) || this.#host.state.requests.some(one => one.process === process)
  }

  #reportHangs(): void {
    const names = [...this.#instances.values()].flatMap(({ process, isHung }) => (isHung ? process : []))
    if (!isDeepStrictEqual(names, this.#host.state.hung))
      this.#host.dispatch({ type: 'HUNG', processes: names })
  }

  /** The evidence of these processes stays, so that a candidate that breaks a log still shows lost traffic. */
  #reportGaps(): void {
    const namesOf = (lacks: (one: PolledInstance) => boolean | undefined): readonly string[] => [
      ...new Set([...this.#instances.values()].filter(lacks).map(({ process }) => process)),
    ]
    const without = (detail: 'hasRoutes' | 'hasDurations'): readonly string[] =>
      namesOf(one => one.hasSuccesses && !one[detail]).filter(
        name => !this.#instancesOf(name).some(one => one[detail]),
      )
    const gaps = {
      stopped: namesOf(one => this.#served.get(one.process)?.counts.haveStopped(this.#clock.monotonicMs())),
      withoutSource: namesOf(one => one.hasLostSource).filter(name =>
        this.#instancesOf(name).every(one => one.hasLostSource),
      ),
      withUnreadLines: namesOf(one => one.hasUnreadLines),
      withoutRoutes: without('hasRoutes'),
      withoutDurations: without('hasDurations'),
    }
    if (!isDeepStrictEqual(gaps, this.#host.state.countingGaps))
      this.#host.dispatch({ type: 'COUNTING_CHANGED', gaps })
  }

  #reportTraffic(): void {
    const [nowMs, wallMs] = [this.#clock.monotonicMs(), this.#clock.wallMs()]
    const traffic = new Map(
      [...this.#served].map(([process, { meter }]) => [process, meter.read(nowMs, wallMs)]),
    )
    const known = this.#host.state.traffic
    if (traffic.size !== known.size || [...traffic].some(([process, one]) => known.get(process) !== one))
      this.#host.dispatch({ type: 'TRAFFIC_CHANGED', traffic })
  }

  /** The least responsive instance represents its process. */
  #reportLiveness(): void {
    const rules = this.#host.state.bake?.rules
    if (rules?.watchRequests !== true) return
    const countedAtMs = (this.#candidate?.sinceMs ?? -Infinity) + Math.min(rules.bakeMs, RECOUNT_MS)
    const processes = new Map<string, Liveness>()
    for (const {
      process,
      aliveMs,
      pollsWithoutCounts,
      unansweredPolls,
      isExcused,
    } of this.#instances.values()) {
      if (isExcused) continue
      const others = processes.get(process) ?? {
        aliveMs: Infinity,
        isLagging: false,
        isSilent: false,
        isHung: false,
      }
      const hasServed = this.#served.has(process)
      processes.set(process, {
        aliveMs: aliveMs < countedAtMs ? -Infinity : Math.min(others.aliveMs, aliveMs),
        isLagging: others.isLagging || pollsWithoutCounts >= SILENT_AFTER_POLLS,
        isSilent: others.isSilent || (hasServed && pollsWithoutCounts >= SILENT_AFTER_POLLS),
        isHung: others.isHung || (hasServed && unansweredPolls >= HUNG_AFTER_POLLS),
      })
    }
    this.#host.dispatch({ type: 'POLLED', processes })
  }

  #count(instance: PolledInstance, count: CountedRequests['counts'][number]): void {
    if (count.revision === 0 || this.#rolledBack.includes(count.revision)) return
    if (count.routes !== undefined) this.routes.add(instance.process, count.revision, count.routes)
    if (count.routes !== undefined && !instance.isWrapper)
      this.#work.add(instance.process, count.routes, this.#clock.monotonicMs())
    instance.hasDurations ||= count.durations !== undefined
    instance.hasRoutes ||= count.routes !== undefined
    instance.hasSuccesses ||= successesOf(count) > 0
    if (count.total === 0) return
    this.#regressions.add(instance.process, count)
    const history = this.#served.get(instance.process)?.history ?? this.#openHistory(instance)
    this.#served.get(instance.process)?.counts.counted(this.#clock.monotonicMs())
    this.#served.get(instance.process)?.meter.add(count, this.#clock.monotonicMs())
    history?.advanceTo(this.#second)
    if (count.revision === this.#candidate?.generation.revision)
      history?.add(count, Math.max(instance.nextSecond, secondOf(this.#candidate.sinceMs)), true)
    else history?.add(count, instance.nextSecond, false)
  }

  /** At the limit, the name that left first makes room. Returns undefined if all names are still connected. */
  #openHistory({ process, firstSecond }: PolledInstance): RequestHistory | undefined {
    if (this.#served.size >= REQUEST_PROCESSES_MAX) {
      const gone = [...this.#served]
        .sort(([, one], [, other]) => one.leftMs - other.leftMs)
        .find(([name]) => this.#instancesOf(name).length === 0)
      if (gone === undefined) return undefined
      this.#served.delete(gone[0])
    }
    const history = new RequestHistory(firstSecond)
    if (this.#candidate !== undefined) history.startCandidate(secondOf(this.#candidate.sinceMs))
    this.#served.set(process, { history, counts: new StoppedCounts(), meter: new TrafficMeter(), leftMs: 0 })
    return history
  }
}
