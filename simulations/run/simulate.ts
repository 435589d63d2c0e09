import type { GroupView, JobView } from '../../runtime/core/contract/views.ts'
import { hasLostNodes } from '../../runtime/core/contract/cause.ts'
import type { Control } from '../../runtime/core/contract/control.ts'
import { exceededLimits } from '../checkers/bounds-and-damage.ts'
import {
  type Evidence,
  gatherEvidence,
  readRecords,
  readRestores,
  type Violation,
} from '../checkers/evidence.ts'
import { unreportedStaleness } from '../checkers/known-staleness.ts'
import { checkGuarantees } from '../checkers/guarantees.ts'
import { misreportedValues } from '../checkers/reported-values.ts'
import { type StateSample, statesOf } from '../checkers/deterministic-fold.ts'
import { recordWire, type WireEntry } from '../checkers/wire-history.ts'
import { Cluster } from '../cluster/cluster.ts'
import { adminCaller } from '../cluster/simulated-central.ts'
import { BoundaryRunner, boundaryWrite } from '../drills/boundaries/run-boundaries.ts'
import { DrillRunner, DRILLS_MS_MAX } from '../drills/drill-runner.ts'
import type { Fault, FaultKind } from '../faults/fault.ts'
import { startFork } from '../fork/start-fork.ts'
import { Injector } from '../faults/injector.ts'
import { Admins } from '../workload/admins.ts'
import {
  countOperations,
  type AdminOperation,
  type OperationCount,
  type OperationKind,
} from '../workload/admin-operation.ts'
import { OnCall } from '../workload/on-call.ts'
import { runTrace } from '../trace/run-trace.ts'
import type { TraceLine } from '../world/trace-log.ts'
import { LivelockError } from '../world/event-budget.ts'
import { World } from '../world/world.ts'
import { isSupervisedLoop } from '../workload/draw-operations.ts'
import { awaitConvergence } from './convergence.ts'
import { drawPlan, type RunPlan } from './run-plan.ts'
import type { SimulationOptions } from './simulation-options.ts'

/** Timeouts for a fault-free cluster start, and for admins to get their last responses after the fault phase. */
const START_MS_MAX = 60_000
const RESPONSES_MS_MAX = 120_000
/** Event rate limit, several times that of the busiest runs, plus an allowance per node. */
const EVENTS_PER_SECOND = 4_000
const EVENTS_PER_NODE_SECOND = 1_000
/** Interval for checking growth limits. */
const SAMPLE_MS = 1_000
/**
 * Several times the busiest second of a normal run. A higher rate indicates a feedback loop within central, or between
 * central and an agent.
 */
const RECORDS_PER_SECOND_MAX = 300
/** Interval for sampling each central's full state, which is expensive. */
const STATES_MS = 20_000
/** Delay from the final change to central's crash, and from the crash to its restart. */
const RESTART_MS = 1_000

export interface SimulationResult {
  readonly options: SimulationOptions
  /** Empty if all guarantees held. */
  readonly violations: readonly Violation[]
  readonly faults: readonly Fault[]
  readonly operations: readonly AdminOperation[]
  /** Hash of all events, and its intermediate values after every 1,024 events. */
  readonly traceHash: string
  readonly traceMarks: readonly string[]
  /** Start of the fault phase, in true time. */
  readonly faultPhaseAtMs: number
  /** Builds the run's trace on demand. */
  readonly traceLines: () => readonly TraceLine[]
  /** Returns every record that was ever durable, and every snapshot that a process saw. */
  readonly observed: () => Pick<Evidence, 'records' | 'observations'>
  /** What the checkers examined. Undefined if the run ended before they ran. */
  readonly evidence: Evidence | undefined
  readonly events: number
  readonly virtualMs: number
  readonly records: number
  readonly commits: number
  /** The jobs as admins see them at the end. */
  readonly jobs: readonly JobView[]
  /** Number of injected faults by kind. */
  readonly struck: ReadonlyMap<FaultKind, number>
  /** Number of completed and rejected operations by kind. */
  readonly done: ReadonlyMap<OperationKind, OperationCount>
}

/**
 * Runs one deterministic simulation. The cluster starts without faults, then goes through a phase of faults and admin
 * operations. Afterwards, with some machines lost permanently, it must settle and accept one more change. Finally all
 * checkers run.
 */
export async function simulate(
  options: SimulationOptions,
  plan: RunPlan = drawPlan(options),
): Promise<SimulationResult> {
  return new Simulation(options, plan).run()
}

class Simulation {
  readonly #options: SimulationOptions
  readonly #world: World
  readonly #cluster: Cluster
  readonly #injector: Injector
  readonly #admins: Admins
  readonly #onCall: OnCall
  readonly #drills: DrillRunner
  readonly #boundaries: BoundaryRunner
  /** Acts after the fault phase. With Namespaces, only the root key may do everything. */
  readonly #operator = adminCaller('admin')
  readonly #wire: readonly WireEntry[]
  readonly #states: StateSample[] = []
  /** Violations that were observed during the run. */
  readonly #seen: Violation[] = []
  readonly #plan: RunPlan
  #faultPhaseAtMs = 0
  #skips = 0
  #evidence: Evidence | undefined

  constructor(options: SimulationOptions, plan: RunPlan) {
    this.#options = options
    this.#plan = plan
    const eventsPerSecondMax = EVENTS_PER_SECOND + EVENTS_PER_NODE_SECOND * plan.topology.nodes.length
    this.#world = new World(plan.label, { hasNoJitter: plan.hasNoJitter === true, eventsPerSecondMax })
    this.#wire = recordWire(this.#world)
    this.#cluster = new Cluster(this.#world, plan.topology)
    this.#injector = new Injector(this.#cluster)
    this.#admins = new Admins(this.#cluster)
    this.#onCall = new OnCall(this.#cluster, this.#admins)
    this.#drills = new DrillRunner(this.#cluster, this.#admins, this.#injector)
    this.#boundaries = new BoundaryRunner(this.#cluster, this.#admins)
    for (const central of this.#cluster.central.all) central.onLeads = () => this.#sampleStates()
  }

  async run(): Promise<SimulationResult> {
    const violations = await this.#execute()
    const { records } = this.#cluster.central.store.disk
    const commits = readRecords(this.#cluster).flatMap(({ outputs }) =>
      outputs.filter(({ type }) => type === 'group.committed'),
    )
    return {
      options: this.#options,
      violations,
      faults: this.#plan.faults,
      operations: [
        ...this.#plan.operations,
        ...(this.#plan.drills ?? []),
        ...[...(this.#plan.boundaries?.keys() ?? [])].map(boundaryWrite),
      ],
      traceHash: this.#world.trace.hash,
      traceMarks: this.#world.trace.marks,
      faultPhaseAtMs: this.#faultPhaseAtMs,
      traceLines: () => this.#buildTrace(),
      observed: () => ({
        records: [...readRecords(this.#cluster), ...readRestores(this.#cluster).flatMap(({ lost }) => lost)],
        observations: this.#cluster.observations,
      }),
      evidence: this.#evidence,
      events: this.#world.events,
      virtualMs: this.#world.nowMs,
      records: records.length,
      commits: commits.length,
      jobs: this.#cluster.central.control?.jobs({ limit: 1_000 }).items ?? [],
      struck: this.#injector.injected,
      done: countOperations(this.#admins.results),
    }
  }

  /** Runs the simulation, and reports a busy loop or an uncaught exception as a violation. */
  async #execute(): Promise<Violation[]> {
    this.#watchGrowth(Infinity)
    try {
      return (await this.#begin()) ?? (await this.#runFaultPhase())
    } catch (thrown) {
      if (thrown instanceof LivelockError) return [{ promise: 12, what: thrown.message }]
      return [{ promise: 0, what: `uncaught ${thrown instanceof Error ? thrown.stack : String(thrown)}` }]
    }
  }

  /** Limits journal growth, because few events suffice to fill a journal. Records from before the run do not count. */
  #watchGrowth(before: number): void {
    this.#world.after(SAMPLE_MS, () => {
      const { length } = this.#cluster.central.store.disk.records
      const at = `at ${(this.#world.nowMs / 1_000).toFixed(3)} s`
      if (length - before > RECORDS_PER_SECOND_MAX)
        throw new LivelockError(`${length - before} records within a second ${at}: possible feedback loop`)
      this.#watchGrowth(length)
    })
  }

  async #begin(): Promise<Violation[] | undefined> {
    let begun = false
    const { origin } = this.#plan
    const starting = origin === undefined ? this.#cluster.bootstrap() : startFork(this.#cluster, origin)
    const beginning = starting.then(() => (begun = true))
    beginning.catch(() => this.#world.stop())
    if (await this.#world.run(START_MS_MAX, () => begun)) return undefined
    return [{ promise: 1, what: `the cluster did not start: ${String(await resultOrTimeout(beginning))}` }]
  }

  async #runFaultPhase(): Promise<Violation[]> {
    const { stormMs, faults, operations, restMs = 0 } = this.#plan
    // A plan that names its own admins starts with a rest, during which they get their keys.
    void this.#cluster.addOperators(operations.flatMap(({ by }) => by ?? []))
    await this.#world.run(restMs)
    this.#faultPhaseAtMs = this.#world.nowMs
    this.#injector.schedule(faults)
    this.#admins.schedule(operations)
    this.#watch()
    this.#onCall.interferes = this.#options.features.includes('controls')
    if (this.#plan.hasOnCall === true) this.#onCall.watch()
    this.#sampleStatesLater()
    await this.#world.run(stormMs)
    await this.#runDrills()
    if (this.#plan.finale === 'one-more-change')
      this.#world.record('world', 'all faults ended, and all stopped components restarted', 'turn')
    this.#admins.stop()
    this.#onCall.interferes = false
    this.#injector.heal()
    const lost = new Set([...this.#plan.lost, ...this.#drills.fleet.ended, ...this.#boundaries.ended])
    for (const machine of lost) this.#cluster.losePermanently(machine)
    await this.#world.run(
      RESPONSES_MS_MAX,
      () => this.#admins.underWay === 0 && !this.#cluster.central.isForwarding,
    )
    // An operation still in progress may have replaced a lost machine.
    for (const machine of lost) this.#cluster.losePower(machine)
    const unanswered = this.#admins.underWay
    if (unanswered > 0)
      return [{ promise: 1, what: `${unanswered} admins never got a response` }, ...this.#check()]
    const stuck = await this.#runRecoveryPhase(lost)
    return [...stuck, ...this.#check()]
  }

  async #runDrills(): Promise<void> {
    const { drills, boundaries } = this.#plan
    if (drills === undefined) return
    let hasEnded = false
    const running = boundaries === undefined ? this.#drills.run(drills) : this.#boundaries.run(boundaries)
    void Promise.allSettled([running]).then(() => (hasEnded = true))
    if (!(await this.#world.run(DRILLS_MS_MAX, () => hasEnded))) throw new Error('the drills did not end')
    await running
  }

  /** Waits for the cluster to settle, applies one more change to every group, and waits again. */
  async #runRecoveryPhase(lost: ReadonlySet<string>): Promise<Violation[]> {
    await this.#untilResponse(this.#request('thaw', control => control.thaw(this.#operator)))
    // A run from a journal must show which jobs wait for a user, so do not resume them.
    if (this.#plan.origin === undefined) {
      await this.#untilResponse(this.#resumeAll(() => true))
      this.#resumeLater()
    }
    this.#abortTimedOutLater(lost)
    const options = { timeoutMs: this.#plan.settleTimeoutMs, isUnattended: this.#plan.origin !== undefined }
    const first = await awaitConvergence(this.#cluster, lost, options)
    if (first.length > 0 || this.#plan.finale === 'settle') return first
    this.#seen.push(...(await misreportedValues(this.#cluster)))
    this.#world.record('world', 'final change to every group', 'turn')
    const paths = new Set(this.#cluster.topology.groups.flatMap(({ sets }) => sets))
    for (const path of paths) {
      const change = { path, set: { left: 'last', right: 'last', behave: 'accept' }, remove: [] }
      await this.#untilResponse(this.#request(path, control => control.changeEntries(change, this.#operator)))
    }
    if (this.#options.restartsInCalm) await this.#restartCentral()
    return awaitConvergence(this.#cluster, lost, options)
  }

  /** Restarts central, to check that a new leader fires the timeouts of rollouts that wait for a lost machine. */
  async #restartCentral(): Promise<void> {
    await this.#world.run(RESTART_MS)
    this.#cluster.central.leading?.program?.kill('crash')
    await this.#world.run(RESTART_MS)
    this.#cluster.central.start()
  }

  /** Checks the continuous invariants. Only the first violating sample is recorded. */
  #watch(): void {
    this.#world.after(SAMPLE_MS, () => {
      const view = this.#cluster.central.composed?.leader.view
      const wrong = [
        ...unreportedStaleness(this.#cluster),
        ...(view === undefined ? [] : exceededLimits(view)),
      ]
      const at = `at ${(this.#world.nowMs / 1_000).toFixed(3)} s`
      if (this.#seen.length === 0)
        this.#seen.push(...wrong.map(one => ({ ...one, what: `${one.what}, ${at}` })))
      this.#watch()
    })
  }

  #sampleStates(): void {
    this.#states.push(...statesOf(this.#cluster))
  }

  #sampleStatesLater(): void {
    this.#world.after(STATES_MS, () => {
      this.#sampleStates()
      this.#sampleStatesLater()
    })
  }

  /** Resumes paused and held rollouts, which would block other jobs forever. */
  async #resumeAll(isDue: (group: GroupView) => boolean): Promise<void> {
    const groups = this.#cluster.central.control?.groups({ limit: 100 }).items ?? []
    const paused = groups.filter(group => isHeld(group) || (group.state === 'paused' && isDue(group)))
    await Promise.all(
      paused.map(({ name }) =>
        this.#request(name, control => control.rollout(name, 'resume', this.#operator)),
      ),
    )
  }

  /** An interrupted rollout that a user had paused starts again as paused. */
  #resumeLater(): void {
    this.#world.after(STATES_MS, () => {
      void this.#resumeAll(({ cause }) => cause?.code === 'paused-by-user')
      if (this.#plan.hasOnCall !== true) this.#skipBlockingWaits()
      this.#resumeLater()
    })
  }

  /** A soak without upstream processes pauses by design. An admin skips it when a job queues behind it. */
  #skipBlockingWaits(): void {
    const { control } = this.#cluster.central
    if (control === undefined) return
    const queued = control.jobs({ limit: 1_000 }).items.filter(({ state }) => state === 'queued')
    for (const { name, waiting } of control.groups({ limit: 100 }).items)
      if (waiting?.needsPerson === true && queued.some(({ blockedBy }) => blockedBy?.job === waiting.job))
        void this.#admins.run({
          id: `skip${++this.#skips}`,
          atMs: 0,
          retryMode: 'retries',
          kind: 'skip-wait',
          group: name,
        })
  }

  /** A lost node or process pauses a rollout by design. An admin aborts it when a job waits behind it. */
  #abortTimedOutLater(lost: ReadonlySet<string>): void {
    this.#world.after(STATES_MS, () => {
      const { control } = this.#cluster.central
      // An agent that central rejected is as lost as a machine without power.
      const hasFailedAgent = [...this.#cluster.agents.values()].some(({ failure }) => failure !== undefined)
      const stopsProcesses = this.#plan.operations.some(one => one.kind === 'outage' || isSupervisedLoop(one))
      const mayTimeOut = lost.size > 0 || hasFailedAgent || stopsProcesses
      const isBlocking = mayTimeOut && control?.jobs({ limit: 1_000 }).items.some(isBlocked) === true
      for (const { name, reason, cause } of isBlocking ? control.groups({ limit: 100 }).items : [])
        if (reason === 'progress-timeout' || (lost.size > 0 && cause?.code === 'requests-unclear'))
          void this.#request(name, leader => leader.rollout(name, 'abort', this.#operator))
      this.#abortTimedOutLater(lost)
    })
  }

  /** Sends a request. A rejection at this stage is legitimate and is only traced. */
  async #request(what: string, work: (control: Control) => Promise<unknown>): Promise<void> {
    await this.#cluster
      .requestWithRetry(work)
      .catch((error: unknown) => this.#world.record('admin', `${what} was rejected: ${String(error)}`))
  }

  async #untilResponse(pending: Promise<void>): Promise<void> {
    let isAnswered = false
    void pending.then(() => (isAnswered = true))
    await this.#world.run(RESPONSES_MS_MAX, () => isAnswered)
  }

  #buildTrace(): readonly TraceLine[] {
    const { topology, reactions, observations } = this.#cluster
    const written = { records: readRecords(this.#cluster), restores: readRestores(this.#cluster) }
    const seen = { topology, ...written, reactions, observations }
    const { origin } = this.#plan
    return runTrace(
      this.#world.traceLog.lines,
      origin === undefined ? seen : { ...seen, afterSeq: origin.fork.seq },
    )
  }

  #check(): Violation[] {
    const { composed } = this.#cluster.central
    this.#sampleStates()
    const { results, operations, repetitions } = this.#admins
    const { origin } = this.#plan
    const gathered = gatherEvidence(this.#cluster, {
      answers: results,
      operations,
      repetitions,
      wire: this.#wire,
      drillValues: this.#drills.values,
      boundaryRuns: this.#boundaries.runs,
      spans: this.#injector.spans,
      jobs: composed?.control.jobs({ limit: 1_000 }).items ?? [],
      states: this.#states,
      views: this.#onCall.samples,
      isFork: origin !== undefined,
      foldsFrom: origin?.fork.checkpoints.at(-1),
    })
    const { evidence, violations } = checkGuarantees(gathered)
    this.#evidence = evidence
    const unexpected = results.filter(
      ({ refusal }) => refusal?.startsWith('an unexpected exception') === true,
    )
    return [
      ...unexpected.map(({ operation, refusal }) => ({
        promise: 1,
        what: `${operation.id} was ${refusal ?? ''}`,
      })),
      ...this.#seen,
      ...violations,
    ]
  }
}

/** A rollout that waits for lost nodes without a deadline, as after two others have lost their first wave. */
function isHeld({ state, rollout }: GroupView): boolean {
  return state === 'rolling' && hasLostNodes(rollout?.waitCause) && rollout?.until === undefined
}

/** A job that has passed its upstream groups is `running` while it queues for a group behind a paused job. */
function isBlocked({ state, needsPerson, supersededBy }: JobView): boolean {
  return state === 'queued' || (state === 'running' && needsPerson === true && supersededBy === undefined)
}

/** Returns the value or error of a settled promise, or `'timed out'` if it is pending. */
function resultOrTimeout(pending: Promise<unknown>): Promise<unknown> {
  return Promise.race([pending.catch((error: unknown) => error), Promise.resolve('timed out')])
}
