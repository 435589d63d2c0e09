import type { JobView } from '../../runtime/core/contract/views.ts'
import type { Control } from '../../runtime/core/contract/control.ts'
import { beyondBounds } from '../checkers/bounds-and-damage.ts'
import { gatherEvidence, readRecords, readRestores, type Violation } from '../checkers/evidence.ts'
import { unknownStaleness } from '../checkers/known-staleness.ts'
import { brokenPromises } from '../checkers/promises.ts'
import { type StateSeen, statesOf } from '../checkers/same-fold.ts'
import { recordWire, type WireEntry } from '../checkers/wire-history.ts'
import { Cluster } from '../cluster/cluster.ts'
import { adminCaller } from '../cluster/simulated-central.ts'
import type { Fault, FaultKind } from '../faults/fault.ts'
import { beginFork } from '../fork/begin-fork.ts'
import { Injector } from '../faults/injector.ts'
import { Admins } from '../workload/admins.ts'
import { countDeeds, type Deed, type DeedCount, type DeedKind } from '../workload/deed.ts'
import { runStory } from '../trace/run-story.ts'
import type { StoryLine } from '../world/story.ts'
import { NeverRests } from '../world/event-budget.ts'
import { World } from '../world/world.ts'
import { isSupervisedLoop } from '../workload/draw-deeds.ts'
import { awaitCalm } from './calm.ts'
import { drawPlan, type RunPlan } from './run-plan.ts'
import type { SimulationOptions } from './simulation-options.ts'

/** How long a cluster may take to begin while nothing goes wrong, and admins to get their last answers afterwards. */
const BEGIN_MS_MAX = 60_000
const ANSWERS_MS_MAX = 120_000
/** Several times as many events of a second as the busiest runs have, and so many more for each node. */
const EVENTS_PER_SECOND = 4_000
const EVENTS_PER_NODE_SECOND = 1_000
/** How often what could grow is counted. */
const SAMPLE_MS = 1_000
/** Several times what the busiest second of a run brings: past it central, or it and an agent, answer themselves. */
export const RECORDS_PER_SECOND_MAX = 300
/** How often the state of each central is looked at as a whole, which costs much. */
const STATES_MS = 20_000
/** Central ends so long after the last change, and stays away for so long. */
const RESTART_MS = 1_000

export interface SimulationResult {
  readonly options: SimulationOptions
  /** Empty when every promise was kept. */
  readonly violations: readonly Violation[]
  readonly faults: readonly Fault[]
  readonly deeds: readonly Deed[]
  /** One number for everything that happened, and what it was after each 1,024 events. */
  readonly traceHash: string
  readonly traceMarks: readonly string[]
  /** When the storm began, in true time. */
  readonly stormAtMs: number
  /** The story of the run, put together when it is asked for. */
  readonly story: () => readonly StoryLine[]
  readonly events: number
  readonly virtualMs: number
  readonly records: number
  readonly commits: number
  /** As admins see them at the end. */
  readonly jobs: readonly JobView[]
  /** How often each kind of fault found something to harm. */
  readonly struck: ReadonlyMap<FaultKind, number>
  /** How often each kind of deed was done to its end, and how often refused. */
  readonly done: ReadonlyMap<DeedKind, DeedCount>
}

/**
 * One run: a cluster begins in peace; then a storm of faults and admins; then calm, some machines lost for good, in
 * which it must settle and take one more change; and the verdict of every checker. The same options give the same
 * result.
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
  readonly #wire: readonly WireEntry[]
  readonly #states: StateSeen[] = []
  /** What was seen to be wrong while it was. */
  readonly #seen: Violation[] = []
  readonly #plan: RunPlan
  #stormAtMs = 0

  constructor(options: SimulationOptions, plan: RunPlan) {
    this.#options = options
    this.#plan = plan
    const eventsPerSecondMax = EVENTS_PER_SECOND + EVENTS_PER_NODE_SECOND * plan.topology.nodes.length
    this.#world = new World(plan.label, { isSteady: plan.isSteady === true, eventsPerSecondMax })
    this.#wire = recordWire(this.#world)
    this.#cluster = new Cluster(this.#world, plan.topology)
    this.#injector = new Injector(this.#cluster)
    this.#admins = new Admins(this.#cluster)
    for (const central of this.#cluster.central.all) central.onLeads = () => this.#lookAtStates()
  }

  async run(): Promise<SimulationResult> {
    const violations = await this.#live()
    const { records } = this.#cluster.central.store.disk
    const commits = readRecords(this.#cluster).flatMap(({ outputs }) =>
      outputs.filter(({ type }) => type === 'group.committed'),
    )
    return {
      options: this.#options,
      violations,
      faults: this.#plan.faults,
      deeds: this.#plan.deeds,
      traceHash: this.#world.trace.hash,
      traceMarks: this.#world.trace.marks,
      stormAtMs: this.#stormAtMs,
      story: () => this.#story(),
      events: this.#world.events,
      virtualMs: this.#world.nowMs,
      records: records.length,
      commits: commits.length,
      jobs: this.#cluster.central.control?.jobs({ limit: 1_000 }).items ?? [],
      struck: this.#injector.struck,
      done: countDeeds(this.#admins.answers),
    }
  }

  /** A program that never rests, or throws what nobody catches, would keep the run from ending: that is the verdict. */
  async #live(): Promise<Violation[]> {
    this.#watchGrowth(Infinity)
    try {
      return (await this.#begin()) ?? (await this.#weather())
    } catch (thrown) {
      if (thrown instanceof NeverRests) return [{ promise: 12, what: thrown.message }]
      return [{ promise: 0, what: `uncaught ${thrown instanceof Error ? thrown.stack : String(thrown)}` }]
    }
  }

  /** Few events are enough to fill a journal; one that was there before is none that grows. */
  #watchGrowth(before: number): void {
    this.#world.after(SAMPLE_MS, () => {
      const { length } = this.#cluster.central.store.disk.records
      const at = `at ${(this.#world.nowMs / 1_000).toFixed(3)} s`
      if (length - before > RECORDS_PER_SECOND_MAX)
        throw new NeverRests(`${length - before} records within a second ${at}: possible feedback loop`)
      this.#watchGrowth(length)
    })
  }

  async #begin(): Promise<Violation[] | undefined> {
    let begun = false
    const { origin } = this.#plan
    const starting = origin === undefined ? this.#cluster.begin() : beginFork(this.#cluster, origin)
    const beginning = starting.then(() => (begun = true))
    beginning.catch(() => this.#world.stop())
    if (await this.#world.run(BEGIN_MS_MAX, () => begun)) return undefined
    return [{ promise: 1, what: `the cluster did not start: ${String(await settledOrNot(beginning))}` }]
  }

  async #weather(): Promise<Violation[]> {
    const { stormMs, faults, deeds, restMs = 0 } = this.#plan
    await this.#world.run(restMs)
    this.#stormAtMs = this.#world.nowMs
    this.#injector.schedule(faults)
    this.#admins.schedule(deeds)
    this.#watch()
    this.#lookAtStatesLater()
    await this.#world.run(stormMs)
    if (this.#plan.finale === 'one-more-change')
      this.#world.tell('world', 'all faults ended, and all stopped components restarted', 'turn')
    this.#admins.stop()
    this.#injector.heal()
    const lost = new Set(this.#plan.lost)
    for (const machine of lost) this.#cluster.loseForGood(machine)
    await this.#world.run(ANSWERS_MS_MAX, () => this.#admins.underWay === 0)
    // An admin who was still at it may have put another machine in the place of one that is lost.
    for (const machine of lost) this.#cluster.losePower(machine)
    const unanswered = this.#admins.underWay
    if (unanswered > 0)
      return [{ promise: 1, what: `${unanswered} admins never got a response` }, ...this.#judge()]
    const stuck = await this.#calm(lost)
    return [...stuck, ...this.#judge()]
  }

  /** The cluster settles; then it takes one more change everywhere, and settles again. */
  async #calm(lost: ReadonlySet<string>): Promise<Violation[]> {
    await this.#untilAnswered(this.#ask('thaw', control => control.thaw(adminCaller('calm'))))
    // A cluster that went on from a journal is asked which jobs wait for a person.
    if (this.#plan.origin === undefined) await this.#resumeAll()
    if (lost.size > 0 || this.#plan.deeds.some(isSupervisedLoop)) this.#abortTimedOutLater()
    const first = await awaitCalm(this.#cluster, lost, this.#plan.patienceMs)
    if (first.length > 0 || this.#plan.finale === 'settle') return first
    this.#world.tell('world', 'final change to every group', 'turn')
    const paths = new Set(this.#cluster.topology.groups.flatMap(({ sets }) => sets))
    for (const path of paths) {
      const change = { path, set: { left: 'last', right: 'last', behave: 'accept' }, remove: [] }
      await this.#untilAnswered(
        this.#ask(path, control => control.changeEntries(change, adminCaller('calm'))),
      )
    }
    if (this.#options.restartsInCalm) await this.#restartCentral()
    return awaitCalm(this.#cluster, lost, this.#plan.patienceMs)
  }

  /** What waits for a machine that is gone must be told of its time by a central that was not there when it began. */
  async #restartCentral(): Promise<void> {
    await this.#world.run(RESTART_MS)
    this.#cluster.central.leading?.program?.kill('crash')
    await this.#world.run(RESTART_MS)
    this.#cluster.central.start()
  }

  /** What must hold at any time. One violation of a kind says enough. */
  #watch(): void {
    this.#world.after(SAMPLE_MS, () => {
      const view = this.#cluster.central.composed?.leader.view
      const wrong = [...unknownStaleness(this.#cluster), ...(view === undefined ? [] : beyondBounds(view))]
      const at = `at ${(this.#world.nowMs / 1_000).toFixed(3)} s`
      if (this.#seen.length === 0)
        this.#seen.push(...wrong.map(one => ({ ...one, what: `${one.what}, ${at}` })))
      this.#watch()
    })
  }

  #lookAtStates(): void {
    this.#states.push(...statesOf(this.#cluster))
  }

  #lookAtStatesLater(): void {
    this.#world.after(STATES_MS, () => {
      this.#lookAtStates()
      this.#lookAtStatesLater()
    })
  }

  /** What an admin paused would hold up others for ever. */
  async #resumeAll(): Promise<void> {
    for (const { name, state } of this.#cluster.central.control?.groups({ limit: 100 }).items ?? [])
      if (state === 'paused')
        await this.#untilAnswered(
          this.#ask(name, control => control.rollout(name, 'resume', adminCaller('calm'))),
        )
  }

  /** A lost node or a restart loop pauses a rollout by design. An admin aborts it when a job waits behind it. */
  #abortTimedOutLater(): void {
    this.#world.after(STATES_MS, () => {
      const { control } = this.#cluster.central
      const isBlocking =
        control?.jobs({ limit: 1_000 }).items.some(({ state }) => state === 'queued') === true
      for (const { name, reason } of isBlocking ? control.groups({ limit: 100 }).items : [])
        if (reason === 'progress-timeout')
          void this.#ask(name, leader => leader.rollout(name, 'abort', adminCaller('calm')))
      this.#abortTimedOutLater()
    })
  }

  /** What is refused by now had its reasons. */
  async #ask(what: string, work: (control: Control) => Promise<unknown>): Promise<void> {
    await this.#cluster
      .insist(work)
      .catch((error: unknown) => this.#world.tell('admin', `${what} was rejected: ${String(error)}`))
  }

  async #untilAnswered(pending: Promise<void>): Promise<void> {
    let isAnswered = false
    void pending.then(() => (isAnswered = true))
    await this.#world.run(ANSWERS_MS_MAX, () => isAnswered)
  }

  #story(): readonly StoryLine[] {
    const { topology, reactions, sightings } = this.#cluster
    const written = { records: readRecords(this.#cluster), restores: readRestores(this.#cluster) }
    const seen = { topology, ...written, reactions, sightings }
    const { origin } = this.#plan
    return runStory(
      this.#world.story.lines,
      origin === undefined ? seen : { ...seen, afterSeq: origin.fork.seq },
    )
  }

  #judge(): Violation[] {
    const { composed } = this.#cluster.central
    this.#lookAtStates()
    const { answers, operations, repetitions } = this.#admins
    const { origin } = this.#plan
    const evidence = gatherEvidence(this.#cluster, {
      answers,
      operations,
      repetitions,
      wire: this.#wire,
      spans: this.#injector.spans,
      jobs: composed?.control.jobs({ limit: 1_000 }).items ?? [],
      states: this.#states,
      foldsFrom: origin?.fork.checkpoints.at(-1),
    })
    const strange = answers.filter(({ refusal }) => refusal?.startsWith('an unexpected exception') === true)
    return [
      ...strange.map(({ deed, refusal }) => ({ promise: 1, what: `${deed.id} was ${refusal ?? ''}` })),
      ...this.#seen,
      ...brokenPromises(evidence, origin !== undefined),
    ]
  }
}

/** The value or the reason of a promise that is settled by now; undefined while it is not. */
function settledOrNot(pending: Promise<unknown>): Promise<unknown> {
  return Promise.race([pending.catch((error: unknown) => error), Promise.resolve('timed out')])
}
