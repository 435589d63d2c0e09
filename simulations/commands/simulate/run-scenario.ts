import { summaryOf } from '../../run/run-summary.ts'
import { playScenario, formatScenario, linesSinceFaultPhase } from '../../scenarios/play-scenario.ts'
import type { Scenario } from '../../scenarios/scenario.ts'
import { SCENARIOS } from '../../scenarios/scenarios.ts'
import type { Session } from '../../../runtime/cli/session.ts'
import type { SimulateFlags } from './parse-simulate.ts'
import { COMPANY, runCompanySeeds } from './run-company-seeds.ts'
import { rebaseTime } from './render-failure.ts'
import { renderVerdict } from './render-run.ts'
import { usageError } from './parse-simulate.ts'

const LISTED = [...SCENARIOS, COMPANY]

/** Flags that conflict with `--scenario`. */
const CONFLICTING_FLAGS = ['seed', 'seeds', 'jobs', 'for', 'set', 'only', 'shrink'] as const

/** Runs `konor simulate --scenario NAME`. Returns whether all guarantees held. */
export async function runScenario(session: Session, flags: SimulateFlags, name: string): Promise<boolean> {
  if (name === COMPANY.name) return runCompanySeeds(session, flags)
  const conflicting = CONFLICTING_FLAGS.find(flag => flags[flag] !== undefined)
  if (conflicting !== undefined) throw usageError(`--scenario cannot be combined with --${conflicting}`)
  if (name === 'list') return list(session)
  const scenario = SCENARIOS.find(one => one.name === name)
  if (scenario === undefined)
    throw usageError(
      `--scenario: unknown scenario ${JSON.stringify(name)}. Use one of: ${LISTED.map(one => one.name).join(', ')}`,
    )
  const result = await playScenario(scenario)
  const { violations: found, ...rest } = summaryOf(result)
  const violations = found.map(one => rebaseTime(one, result.faultPhaseAtMs))
  const summary = { ...rest, violations }
  const { about, shows } = scenario
  const traceText = linesSinceFaultPhase(result)
  const { commits, traceHash } = summary
  const again = `rerun:  konor simulate --scenario ${name}\n`
  await session.print({
    data: { scenario: name, shows, about, violations, commits, traceHash, story: traceText },
    names: [`scenario/${name}`],
    text: () =>
      `${formatScenario(scenario, result)}\n${renderVerdict(summary)}${violations.length === 0 ? '' : again}`,
  })
  return violations.length === 0 && commits > 0
}

async function list(session: Session): Promise<boolean> {
  const width = Math.max(...LISTED.map(({ name }) => name.length))
  const line = ({ name, shows }: Pick<Scenario, 'name' | 'shows'>): string =>
    `${name.padEnd(width)}  ${shows}\n`
  await session.print({
    data: { items: LISTED.map(({ name, shows, about }) => ({ name, shows, about })) },
    names: LISTED.map(({ name }) => `scenario/${name}`),
    text: () => LISTED.map(line).join(''),
  })
  return true
}
