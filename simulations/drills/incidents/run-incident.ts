import { readRecords } from '../../checkers/evidence.ts'
import { Cluster } from '../../cluster/cluster.ts'
import type { GroupPlan, NodePlan, Topology } from '../../cluster/topology.ts'
import { runTrace } from '../../trace/run-trace.ts'
import type { TraceLine } from '../../world/trace-log.ts'
import { World } from '../../world/world.ts'
import {
  CENTRAL_TIMEOUTS_S,
  describeValues,
  DrillFailure,
  IncidentStage,
  PATH,
  PRODUCTION,
  STAGING,
} from './incident-stage.ts'
import { type Incident, PRODUCTION_NODES } from './incidents.ts'

const SERVICE = 'app'
const STAGING_NODES = 2
/** Time between the release and the incident. After it, no agent falls back from the release automatically. */
const CALM_S = 35
/** Limits that end a deadlock or a livelock. */
const DRILL_MS_MAX = 3 * 3_600_000
const EVENTS_PER_SECOND_MAX = 10_000

export interface IncidentResult {
  /** The first unmet expectation. Undefined if the drill passed. */
  readonly failure: string | undefined
  readonly traceLines: () => readonly TraceLine[]
}

/** Runs one incident drill in its own cluster. The seed varies the delays and the order of the nodes. */
export function runIncident(incident: Incident, seed = 1): Promise<IncidentResult> {
  return runScript(`${incident.name} ${seed}`, topologyOf(incident), cluster => play(cluster, incident))
}

/** Runs a script in a new cluster, which the script must start. */
export async function runScript(
  seed: string,
  topology: Topology,
  script: (cluster: Cluster) => Promise<void>,
): Promise<IncidentResult> {
  const world = new World(seed, { eventsPerSecondMax: EVENTS_PER_SECOND_MAX })
  const cluster = new Cluster(world, topology)
  const traceLines = () => traceOf(cluster)
  try {
    let hasEnded = false
    const playing = script(cluster)
    void Promise.allSettled([playing]).then(() => (hasEnded = true))
    if (!(await world.run(DRILL_MS_MAX, () => hasEnded))) throw new DrillFailure('the drill did not end')
    await playing
    return { failure: undefined, traceLines }
  } catch (thrown) {
    if (thrown instanceof DrillFailure) return { failure: thrown.message, traceLines }
    world.record('drill', `uncaught ${thrown instanceof Error ? thrown.stack : String(thrown)}`, 'turn')
    return { failure: `uncaught ${String(thrown)}`, traceLines }
  }
}

async function play(cluster: Cluster, { script }: Incident): Promise<void> {
  await cluster.bootstrap()
  const stage = new IncidentStage(cluster)
  await stage.wait(15)
  const release = await stage.write('the release', { release: 'new' })
  await stage.wait(CENTRAL_TIMEOUTS_S, () => stage.stateOf(release) === 'succeeded')
  if (stage.stateOf(release) !== 'succeeded') stage.fail('the job has not succeeded')
  await stage.wait(CALM_S)
  await script(stage, release)
}

function topologyOf({ policy, hasStaging, nodes: size = PRODUCTION_NODES }: Incident): Topology {
  const production: GroupPlan = { name: PRODUCTION, sets: [PATH], processes: [SERVICE], policy }
  const nodes = planNodes(PRODUCTION, size)
  if (!hasStaging) return { groups: [production], nodes }
  return {
    groups: [
      { ...production, name: STAGING },
      { ...production, after: { groups: [STAGING], soak: '30s' } },
    ],
    nodes: [...planNodes(STAGING, STAGING_NODES), ...nodes],
  }
}

function planNodes(group: string, length: number): NodePlan[] {
  return Array.from({ length }, (_, index) => ({
    name: `${group}${index + 1}`,
    groups: [group],
    // With traffic, `guarded` notices a hang before the next change.
    processes: [{ name: SERVICE, group, requestsPerSecond: 10, failureRate: 0 }],
  }))
}

/** Returns the usual trace, with a line for each change of a process's revision. */
function traceOf(cluster: Cluster): readonly TraceLine[] {
  const { world, topology, reactions, observations } = cluster
  const revisions = new Map<string, number>()
  const loads = observations.flatMap(({ atMs, node, process, snapshot: { revision, values } }) => {
    if (revisions.get(node) === revision) return []
    revisions.set(node, revision)
    return { atMs, who: `${node}/${process}`, what: `loaded revision ${revision}: ${describeValues(values)}` }
  })
  const sources = { topology, reactions, observations, records: readRecords(cluster), restores: [] }
  return runTrace([...world.traceLog.lines, ...loads], sources)
}
