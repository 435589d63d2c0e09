import { simulate, type SimulationResult } from '../run/simulate.ts'
import { optionsOfSeed } from '../run/simulation-options.ts'
import { renderTrace } from '../trace/render-trace.ts'
import type { TraceLine } from '../world/trace-log.ts'
import { planOf, type Scenario } from './scenario.ts'

/** Matches token IDs and similar IDs, which mean nothing to a reader. */
const ID = /\b[0-9a-hjkmnp-tv-z]{26}\b/g
const DIGEST = /\b([0-9a-f]{8})[0-9a-f]{56}\b/g
/** Line width for wrapping. */
const COLUMNS = 100

/** Runs a scenario, with its hand-written plan instead of one drawn from a seed. */
export async function playScenario(scenario: Scenario): Promise<SimulationResult> {
  const plan = planOf(scenario)
  const { nodes, groups, gossip = 'off' } = plan.topology
  const options = optionsOfSeed(0, {
    nodes: nodes.length,
    groups: groups.length,
    processes: Math.max(...nodes.map(({ processes }) => processes.length)),
    stormMs: plan.stormMs,
    faultCount: plan.faults.length,
    deedCount: plan.operations.length,
    gossip: gossip === 'wan' ? 'off' : gossip,
    contentionCount: 0,
    correctionCount: 0,
    releaseCount: 0,
    centrals: 1,
    lost: plan.lost.length,
  })
  return simulate(options, plan)
}

/** Formats a scenario's description, cluster and trace. Times are shown to a tenth of a second. */
export function formatScenario(
  scenario: Scenario,
  result: Pick<SimulationResult, 'traceLines' | 'faultPhaseAtMs'>,
): string {
  const { name, shows, about, topology } = scenario
  const groups = topology.groups
    .filter(({ isDeclaredLater }) => isDeclaredLater !== true)
    .map(
      ({ name: group, sets, policy }) =>
        `Group ${group} has ${sets.join(' and ')} and uses the policy \`${policy.uses}\`.`,
    )
  const nodes = topology.nodes.map(({ name: node }) => node).join(' ')
  return [
    `# ${name}`,
    '',
    `${shows[0]?.toUpperCase() ?? ''}${shows.slice(1)}.`,
    '',
    ...wrapped(about),
    '',
    ...wrapped(
      `Setup: central and the nodes ${nodes}, each with a process \`app\`. ${groups.join(' ')} Job 1 declared them.`,
    ),
    '',
    renderTrace(linesSinceFaultPhase(result), { digits: 1 }).replaceAll(ID, '…').replaceAll(DIGEST, '$1…'),
  ].join('\n')
}

/** Omits cluster startup, which the setup paragraph covers. Time 0 is when the cluster has settled. */
export function linesSinceFaultPhase({
  traceLines,
  faultPhaseAtMs,
}: Pick<SimulationResult, 'traceLines' | 'faultPhaseAtMs'>): TraceLine[] {
  return traceLines()
    .filter(({ atMs }) => atMs >= faultPhaseAtMs)
    .map(line => ({ ...line, atMs: line.atMs - faultPhaseAtMs }))
}

function wrapped(text: string): string[] {
  const lines: string[] = ['']
  for (const word of text.split(' ')) {
    const line = lines.at(-1) ?? ''
    if (line !== '' && line.length + 1 + word.length > COLUMNS) lines.push(word)
    else lines[lines.length - 1] = line === '' ? word : `${line} ${word}`
  }
  return lines
}
