import { readRecords } from '../checkers/evidence.ts'
import { Cluster } from '../cluster/cluster.ts'
import { Fleet } from '../drills/fleet.ts'
import { OrdinaryEvents } from '../drills/ordinary-events.ts'
import { repeatTrafficEvents } from '../drills/traffic-events.ts'
import { Injector } from '../faults/injector.ts'
import { runTrace } from '../trace/run-trace.ts'
import type { TraceLine } from '../world/trace-log.ts'
import { World } from '../world/world.ts'
import { busyHour, type Company, harmfulMerge, outage, partialOutage, plannedStop } from './episodes.ts'
import { Operator } from './operator.ts'
import { PromiseChecker, type Trial } from './promises.ts'
import { SERVICES, TOPOLOGY } from './setup.ts'

/** Ordinary events are this many times as frequent as in the benchmark `progress`. */
const EVENT_SPEED = 4
/** Agents collect a baseline of requests meanwhile. */
const WARM_UP_MS = 60_000
/** Limits that end a deadlock or a livelock. */
const RUN_MS_MAX = 6 * 3_600_000
const EVENTS_PER_SECOND_MAX = 20_000

export interface CompanyRun {
  readonly seed: number
  readonly trials: readonly Trial[]
  readonly traceLines: () => readonly TraceLine[]
}

/** Runs the scenario `company`. The seed determines the whole run. */
export async function runCompany(seed: number): Promise<CompanyRun> {
  const world = new World(`company ${seed}`, { eventsPerSecondMax: EVENTS_PER_SECOND_MAX })
  const cluster = new Cluster(world, TOPOLOGY)
  const checker = new PromiseChecker(cluster)
  try {
    let hasEnded = false
    const playing = play({
      seed,
      cluster,
      checker,
      operator: new Operator(cluster, checker),
      random: world.random('episodes'),
    })
    void Promise.allSettled([playing]).then(() => (hasEnded = true))
    if (!(await world.run(RUN_MS_MAX, () => hasEnded))) throw new Error('the run did not end')
    await playing
  } catch (thrown) {
    checker.trials.push({ promise: 5, failure: `the operator cannot continue: ${String(thrown)}` })
  }
  const { topology, reactions, observations } = cluster
  const traceLines = () =>
    runTrace(world.traceLog.lines, {
      topology,
      reactions,
      observations,
      records: readRecords(cluster),
      restores: [],
    })
  return { seed, trials: checker.trials, traceLines }
}

async function play(company: Company): Promise<void> {
  const { cluster, operator, checker, random } = company
  await cluster.bootstrap()
  await operator.requireApprovals()
  await cluster.admin.wait(WARM_UP_MS)
  const events = startEvents(cluster)
  await checker.alerts.watch(async () => {
    const release = await busyHour(company)
    const incidents = [() => harmfulMerge(company), () => outage(company, release)]
    for (const incident of random.integer(2) === 0 ? incidents : incidents.toReversed()) await incident()
    // An earlier alert must not count for the next outage.
    await checker.alerts.waitUntilCleared()
    await partialOutage(company)
    for (const one of events) one.isStopped = true
    if (company.seed % 4 === 3) await plannedStop(company)
    await checker.convergence()
  })
}

function startEvents(cluster: Cluster): readonly OrdinaryEvents[] {
  const injector = new Injector(cluster)
  return SERVICES.flatMap(({ staging, production, events }, index) =>
    [staging, production].map(group => {
      const source = new OrdinaryEvents(new Fleet(cluster, group), injector, EVENT_SPEED)
      source.start(group === staging ? events.slice(0, 1) : events)
      if (index === 0 && group === production) source.start(['failover'])
      if (group === production) void repeatTrafficEvents(source)
      return source
    }),
  )
}
