// The measurements of `many-services`. Each leaves the company without a rollout in progress.

import { setTimeout as pause } from 'node:timers/promises'
import { peakResidentBytes, processTreeMs } from '../../kit/resources.test.kit.ts'
import { mean } from '../../kit/statistics.test.kit.ts'
import { needSystemProgram } from '../../kit/system-program.test.kit.ts'
import type { BenchContext } from '../bench.ts'
import type { Figure } from '../figure.ts'
import { queryScript } from '../programs/central-script.ts'
import type { Company, Scope, SwitchTime } from './company.ts'
import { median, repeatedFigure } from './repeated-figure.ts'
import { ENVIRONMENTS, groupOf, SHARED } from './repository.ts'
import { startWatchers, WATCHERS } from './watchers.ts'

const REPETITIONS = 5
/** No two activities share a service, so that an arrival has only one possible cause. */
const SERVICE = { switched: 0, merged: 1, firstWaiting: 2 }
export const SERVICES_MIN = SERVICE.firstWaiting + WATCHERS
/** From the end of one kill switch to the next. A stall of central can be understated by this much. */
const SWITCH_PAUSE_MS = 200
const REST_ROUND_MS = 5_000
/** Long enough for every pipeline and tab to poll. */
const WATCHED_ROUND_MS = 15_000
/** Lets the watchers reach the pace of a long wait. */
const WATCHERS_SETTLE_MS = 60_000
/** Central evaluates health and polls routes at this interval. */
const PERIOD_MS = 10_000
/** A person needs at least this long to notice a bad change. */
const REACTION_MS = 2_000

/** The arrival times of the kill switches in each repetition. */
export type Rounds = readonly (readonly SwitchTime[])[]

interface MergeCost {
  readonly elapsedMs: number
  readonly cpuMs: number
  readonly rolledOutCpuMs: number
  readonly journalKb: number
}

export async function measureMemory(company: Company): Promise<Figure[]> {
  const atRest = await weigh(company)
  const changeShared = async (): Promise<number> => {
    company.commit(SHARED)
    await company.pipeline.apply([company.repository.mainSet(SHARED)])
    return (await weigh(company)).heapUsed
  }
  // The first change also fills caches.
  let before = await changeShared()
  const keptMb = await repeat(async () => {
    const after = await changeShared()
    const kept = after - before
    before = after
    return kept / 1e6
  })
  return [
    repeatedFigure('heap after all nodes have joined', 'MB', [atRest.heapUsed / 1e6]),
    repeatedFigure('resident memory then', 'MB', [atRest.rss / 1e6]),
    repeatedFigure('heap that one shared change keeps: median', 'MB', keptMb),
    { name: 'heap that one shared change keeps: mean', unit: 'MB', ours: { value: mean(keptMb) } },
  ]
}

export async function measureMerges(company: Company): Promise<Figure[]> {
  const costAfter = async (delayMs: number, scope: Scope): Promise<MergeCost> => {
    await pause(delayMs)
    return mergeCost(company, scope)
  }
  // A rollout ends in step with central's periodic work. Without delays, one scope could meet that work every time.
  const pair = async (index: number) => ({
    whole: await costAfter((index * PERIOD_MS) / REPETITIONS, 'whole'),
    file: await costAfter((index * PERIOD_MS) / REPETITIONS, 'file'),
  })
  const first = await pair(0)
  const pairs = await repeat(pair)
  const diffsMs = await repeat(() => {
    company.commit(SERVICE.merged)
    return elapsedMs(() => company.diff())
  })
  await company.pipeline.untilSucceeded(await company.merge(SERVICE.merged, 'file'))
  const compare = (name: string, cost: keyof MergeCost, atMost?: number): Figure =>
    repeatedFigure(
      `one-key merge of the repository: ${name}`,
      cost === 'journalKb' ? 'kB' : 'ms',
      pairs.map(({ whole }) => whole[cost]),
      { name: 'its own file', values: pairs.map(({ file }) => file[cost]), ...(atMost && { atMost }) },
    )
  const { pid } = company.central.program
  return [
    compare("central's CPU time", 'cpuMs', 5),
    compare('the same, until its rollouts end', 'rolledOutCpuMs'),
    compare('records and blobs', 'journalKb', 2),
    compare('konor apply, start to exit', 'elapsedMs'),
    repeatedFigure('konor diff of the repository, start to exit', 'ms', diffsMs),
    repeatedFigure("the first merge of the repository: central's CPU time", 'ms', [first.whole.cpuMs]),
    repeatedFigure('resident memory after these merges', 'MB', [(await weigh(company)).rss / 1e6]),
    repeatedFigure('peak resident memory until then', 'MB', [(await peakResidentBytes(pid)) / 1e6]),
  ]
}

export async function switchAtRest(company: Company): Promise<Rounds> {
  const round = (): Promise<SwitchTime[]> => switchDuring(company, pause(REST_ROUND_MS))
  // The first round warms the code up.
  await round()
  return repeat(round)
}

export async function measureDoctor(company: Company, atRest: Rounds): Promise<Figure[]> {
  const rounds = await repeat(() => switchDuring(company, company.doctor()))
  return switchFigures('during konor doctor', rounds, atRest)
}

export async function measureRestarts(company: Company, atRest: Rounds): Promise<Figure[]> {
  const switchDuringMerge = async (): Promise<SwitchTime[]> => {
    company.commit(SERVICE.merged)
    const merged = company.merge(SERVICE.merged, 'whole')
    const round = await switchDuring(company, merged)
    await company.pipeline.untilSucceeded(await merged)
    return round
  }
  const later = await repeat(switchDuringMerge)
  const restarts = await repeat(async () => ({
    readyMs: await company.restart(),
    // This one pays for cold code, which is no cost of the merge.
    coldMs: (await company.killSwitch(SERVICE.switched)).elapsedMs,
    round: await switchDuringMerge(),
  }))
  const of = <Key extends keyof (typeof restarts)[number]>(key: Key) => restarts.map(one => one[key])
  return [
    repeatedFigure('kill -9, until central is ready', 'ms', of('readyMs')),
    repeatedFigure('first kill switch after a restart, before any merge', 'ms', of('coldMs')),
    ...switchFigures('behind the first merge after a restart', of('round'), atRest, 3),
    ...switchFigures('behind a later merge', later, atRest),
  ]
}

/** The shared key and the pipelines' keys still soak afterwards. */
export async function measureWatchers(
  context: BenchContext,
  company: Company,
  atRest: Rounds,
): Promise<Figure[]> {
  const { path, missing } = needSystemProgram('chromium')
  if (path === undefined) {
    context.log(missing)
    return []
  }
  await company.lengthenSoaks()
  company.commit(SHARED)
  await company.soakSharedSet()
  const assertWatching = await startWatchers(context, company, SERVICE.firstWaiting, path)
  await pause(WATCHERS_SETTLE_MS)
  const reads = (): Promise<number> =>
    company.metric('konor_http_request_duration_seconds_count{method="GET"')
  const { pid } = company.central.program
  const watched = await repeat(async () => {
    const [readsBefore, cpuBeforeMs, startMs] = [await reads(), await processTreeMs(pid), performance.now()]
    const round = await switchDuring(company, pause(WATCHED_ROUND_MS))
    const tookMs = performance.now() - startMs
    const busy = (100 * ((await processTreeMs(pid)) - cpuBeforeMs)) / tookMs
    return { round, busy, rate: (1_000 * ((await reads()) - readsBefore)) / tookMs }
  })
  assertWatching()
  const of = <Key extends keyof (typeof watched)[number]>(key: Key) => watched.map(one => one[key])
  return [
    ...switchFigures(`beside ${WATCHERS} pipelines and ${WATCHERS} tabs`, of('round'), atRest, 3),
    repeatedFigure('reads that central answered meanwhile', '/s', of('rate')),
    repeatedFigure("central's use of one core meanwhile", '%', of('busy')),
  ]
}

/** Returns the times until the undo of a soaking shared key reached its first node. */
export async function undoSharedKeys(company: Company): Promise<number[]> {
  const { repository, nodes, onCall, pipeline } = company
  await company.lengthenSoaks()
  return repeat(async () => {
    const revert = repository.commit(SHARED)
    const job = await company.soakSharedSet()
    await pause(REACTION_MS)
    const arrivalMs = await nodes.firstArrivalMs(
      () => true,
      () => onCall.undo(job),
    )
    revert()
    await pipeline.apply([repository.mainSet(SHARED)])
    return arrivalMs
  })
}

/**
 * Returns rows for the median and the slowest kill switch of each round, against the median at rest. A third row
 * repeats the second in central's CPU time. Only the median has the goal `atMost`.
 */
export function switchFigures(when: string, rounds: Rounds, atRest: Rounds, atMost?: number): Figure[] {
  const row = (
    name: string,
    key: keyof SwitchTime,
    summary: (times: number[]) => number,
    goal?: number,
  ): Figure => {
    const timesIn = (all: Rounds): number[][] => all.map(round => round.map(one => one[key]))
    return repeatedFigure(`kill switch ${when}: ${name}`, 'ms', timesIn(rounds).map(summary), {
      name: 'the median at rest',
      values: timesIn(atRest).map(median),
      ...(goal && { atMost: goal }),
    })
  }
  const slowest = (times: number[]): number => Math.max(...times)
  const figures = [
    row('median', 'elapsedMs', median, atMost),
    row('slowest', 'elapsedMs', slowest),
    row('slowest in CPU time', 'cpuMs', slowest),
  ]
  return figures.map(one => ({ ...one, note: `${one.note}, from ${rounds.flat().length} kill switches` }))
}

/** Sends one kill switch after another until the work ends. */
async function switchDuring(company: Company, work: Promise<unknown>): Promise<SwitchTime[]> {
  const state = { isWorking: true }
  const times: SwitchTime[] = []
  const keepSwitching = async (): Promise<void> => {
    while (state.isWorking) {
      times.push(await company.killSwitch(SERVICE.switched))
      await pause(SWITCH_PAUSE_MS)
    }
  }
  await Promise.all([work.finally(() => (state.isWorking = false)), keepSwitching()])
  return times
}

async function mergeCost(company: Company, scope: Scope): Promise<MergeCost> {
  const { pid } = company.central.program
  company.commit(SERVICE.merged)
  const bytesBefore = await company.journalBytes()
  const from = company.nodes.arrivals.length
  const cpuBeforeMs = await processTreeMs(pid)
  const startMs = performance.now()
  const job = await company.merge(SERVICE.merged, scope)
  const tookMs = performance.now() - startMs
  const cpuMs = (await processTreeMs(pid)) - cpuBeforeMs
  await company.pipeline.untilSucceeded(job)
  const rolledOutCpuMs = (await processTreeMs(pid)) - cpuBeforeMs
  const reached = [...new Set(company.nodes.arrivals.slice(from).map(({ group }) => group))].join()
  if (reached !== ENVIRONMENTS.map(environment => groupOf(SERVICE.merged, environment)).join())
    throw new Error(`a merge of one service reached these groups: ${reached}`)
  const journalKb = ((await company.journalBytes()) - bytesBefore) / 1e3
  return { elapsedMs: tookMs, cpuMs, rolledOutCpuMs, journalKb }
}

export function weigh({ central }: Company): Promise<NodeJS.MemoryUsage> {
  return queryScript(central.program, 'weigh')
}

async function elapsedMs(work: () => Promise<void>): Promise<number> {
  const startMs = performance.now()
  await work()
  return performance.now() - startMs
}

async function repeat<Result>(measure: (index: number) => Promise<Result>): Promise<Result[]> {
  const results: Result[] = []
  while (results.length < REPETITIONS) results.push(await measure(results.length))
  return results
}
