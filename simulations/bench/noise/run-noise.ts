// Runs one script of the benchmark `noise`, and judges it only by what users see: the pages and the job's result.

import type { JobView } from '../../../runtime/core/contract/views.ts'
import type { Cluster } from '../../cluster/cluster.ts'
import type { Topology } from '../../cluster/topology.ts'
import { IncidentStage, PATH, PRODUCTION } from '../../drills/incidents/incident-stage.ts'
import { type IncidentResult, runScript } from '../../drills/incidents/run-incident.ts'
import { platformNodes, SERVICE, withVariedTraffic } from '../../drills/platforms.ts'
import type { Range } from '../../drills/traffic-events.ts'
import { SeededRandom } from '../../../runtime/lib/ports/seeded-random.ts'
import { problemOf } from '../progress/living-fleet.ts'
import type { Control } from './controls.ts'
import type { NoiseEvent } from './events.ts'
import { CHANGE, type Phase, PHASES, Scene, type Script } from './scene.ts'

const NODES: Range = [3, 4]
const REQUESTS_PER_SECOND: Range = [5, 30]
const BASELINE_MINUTES: Range = [3.5, 5]
/** The time from the commit to the event. */
const DELAY_MINUTES = { commit: [0.2, 4], rest: [11, 20] } as const
const POLL_MS = 5_000
/** A person would act on a change that has taken this long, or has asked for one this long after the event. */
const CHANGE_S_MAX = 90 * 60
const PAUSE_S_MAX = 10 * 60
/** A late page still belongs to the event. */
const AFTERMATH_S = 3 * 60
const PAGE_S_MAX = 10 * 60
/** A page must stay for this long while its harm goes on. It may clear briefly for a new text. */
const PAGE_STAYS_S = { whole: 10 * 60, withSurvivors: 3 * 60 }
const PAGE_GAP_S_MAX = 30
/** A page ends within this time after the service works again. */
const RECOVERY_S_MAX = 2 * 60

export interface EventResult extends Pick<IncidentResult, 'traceLines'> {
  /** The first page. */
  readonly page: string | undefined
  /** Whether that page came while every user was served, or after a clean stop at rest. */
  readonly isPageFalse: boolean
  /** Why the harmless change did not succeed without a person. */
  readonly problem: string | undefined
}

export interface ControlResult extends Pick<IncidentResult, 'traceLines'> {
  /** Undefined if the harm stopped the change, or paged until it ended. */
  readonly miss: string | undefined
}

export function phasesOf({ phases = PHASES }: Script): readonly Phase[] {
  return phases
}

export async function runEvent(event: NoiseEvent, phase: Phase, seed: number): Promise<EventResult> {
  let [page, problem]: (string | undefined)[] = []
  const traceLines = await run(event, phase, seed, async (scene, watch) => {
    await begin(event, scene, watch)
    await event.play(scene)
    await watch.waitForChange()
    await scene.stage.wait(AFTERMATH_S)
    page = watch.page
    problem = problemOf(watch.job)
  })
  const mayPage = event.users === 'failed' || (event.users === 'stopped' && phase !== 'rest')
  return { page, isPageFalse: page !== undefined && !mayPage, problem, traceLines }
}

export async function runControl(control: Control, phase: Phase, seed: number): Promise<ControlResult> {
  let miss: string | undefined
  const traceLines = await run(control, phase, seed, async (scene, watch) => {
    await begin(control, scene, watch)
    if (watch.page !== undefined) scene.stage.fail(`a page came before the harm: ${watch.page}`)
    await control.play(scene)
    if (phase === 'bake' && control.begins === 'write') {
      await watch.waitForChange()
      const { state, needsPerson } = watch.job ?? {}
      if (state === 'failed' || needsPerson === true) return
      if (control.isLate !== true) return void (miss = `the job is ${state}`)
    }
    await scene.stage.wait(PAGE_S_MAX, () => watch.page !== undefined)
    miss = watch.page === undefined ? 'no page came' : await followPage(control, scene, watch)
  })
  return { miss, traceLines }
}

/** Returns what is wrong with the end of a page. */
async function followPage(control: Control, scene: Scene, watch: Watch): Promise<string | undefined> {
  const { stage } = scene
  if (watch.page?.startsWith(control.kind ?? '') !== true) return `the first page was ${watch.page}`
  let gapS = 0
  await stage.wait(PAGE_STAYS_S[control.hasSurvivors ? 'withSurvivors' : 'whole'], () => {
    gapS = watch.isPaging || control.isOver?.(scene) === true ? 0 : gapS + 1
    return gapS > PAGE_GAP_S_MAX
  })
  if (gapS > PAGE_GAP_S_MAX) return 'the page ended before the harm'
  if (control.repair === undefined) return undefined
  await control.repair(scene)
  stage.step('the repair')
  await stage.wait(RECOVERY_S_MAX, () => !watch.isPaging)
  return watch.isPaging ? 'the page outlasted the harm' : undefined
}

/** Writes the change, and waits for the moment at which the script begins. */
async function begin({ name, begins, prepare }: Script, scene: Scene, watch: Watch): Promise<void> {
  const { stage, phase, nodes } = scene
  prepare?.(scene)
  await scene.waitMinutes(BASELINE_MINUTES)
  watch.job = await stage.write('the change', CHANGE)
  if (phase !== 'bake') {
    await watch.waitForChange()
    await scene.waitMinutes(DELAY_MINUTES[phase])
  } else if (begins !== 'write') {
    const updated = begins === 'first-wave' ? 1 : 1 + scene.random.integer(nodes.length)
    await stage.wait(CHANGE_S_MAX, () => scene.updated.length >= updated || !!watch.job?.finishedAt)
    await scene.waitSeconds([5, 240])
  }
  stage.step(name)
}

async function run(
  script: Script,
  phase: Phase,
  seed: number,
  play: (scene: Scene, watch: Watch) => Promise<void>,
): Promise<IncidentResult['traceLines']> {
  const label = `${script.name} ${phase} ${seed}`
  const { failure, traceLines } = await runScript(label, topologyOf(script, label), async cluster => {
    await cluster.bootstrap()
    const stage = new IncidentStage(cluster)
    await play(new Scene(stage, phase), new Watch(stage))
  })
  if (failure !== undefined) throw new Error(`${label}: ${failure}`)
  return traceLines
}

function topologyOf(
  { name, platform = 'hosts', nodes: [from, to] = NODES }: Script,
  label: string,
): Topology {
  const random = new SeededRandom(label)
  const draw = ([least, most]: Range): number => least + random.integer(most - least + 1)
  const nodes = platformNodes(platform, PRODUCTION, draw([from, to]))
  const policy = { uses: 'guarded-strict', with: {} } as const
  return {
    groups: [{ name: PRODUCTION, sets: [PATH], processes: [SERVICE], policy }],
    nodes: withVariedTraffic(nodes, draw(REQUESTS_PER_SECOND)),
    centrals: name === 'failover' ? 2 : 1,
  }
}

/** Polls what the person on call sees. */
class Watch {
  readonly #stage: IncidentStage
  page: string | undefined
  isPaging = false
  job: JobView | undefined

  constructor(stage: IncidentStage) {
    this.#stage = stage
    this.#poll(stage.cluster)
  }

  /** Waits until the job has ended, or has asked for a person for too long. */
  async waitForChange(): Promise<void> {
    let askedS = 0
    await this.#stage.wait(CHANGE_S_MAX, () => {
      askedS = this.job?.needsPerson === true ? askedS + 1 : 0
      return this.job?.finishedAt !== undefined || askedS > PAUSE_S_MAX
    })
  }

  #poll(cluster: Cluster): void {
    const { control } = cluster.central
    const { items = [] } = control?.alerts({ limit: 100 }, { state: 'raised' }) ?? {}
    const page = items.find(({ severity }) => severity === 'critical')
    this.page ??= page && `${page.kind}: ${page.summary}`
    if (control) this.isPaging = page !== undefined
    if (control && this.job && this.job.finishedAt === undefined) this.job = control.job(this.job.id)
    cluster.world.after(POLL_MS, () => this.#poll(cluster))
  }
}
