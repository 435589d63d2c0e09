import type { Session } from '../../../runtime/cli/session.ts'
import { type Incident, INCIDENTS } from '../../drills/incidents/incidents.ts'
import { runIncident } from '../../drills/incidents/run-incident.ts'
import { renderTrace } from '../../trace/render-trace.ts'
import { parseSeeds, type SimulateFlags, usageError } from './parse-simulate.ts'

/** Flags that conflict with `--incidents`. */
const CONFLICTING_FLAGS = ['scenario', 'seeds', 'jobs', 'for', 'set', 'only', 'shrink'] as const

/** Runs `konor simulate --incidents`. Returns whether every drill passed. */
export async function runIncidents(session: Session, flags: SimulateFlags): Promise<boolean> {
  const conflicting = CONFLICTING_FLAGS.find(flag => flags[flag] !== undefined)
  if (conflicting !== undefined) throw usageError(`--incidents cannot be combined with --${conflicting}`)
  const seed = parseSeeds(flags)?.from
  const items = []
  for (const incident of typeof flags.incidents === 'string' ? select(flags.incidents) : INCIDENTS) {
    const { name } = incident
    const { failure, traceLines } = await runIncident(incident, seed)
    const trace = flags.trace === true ? traceLines() : undefined
    items.push({ name, passed: failure === undefined, ...(failure && { failure }), ...(trace && { trace }) })
    if (session.format === 'table' && (failure !== undefined || trace !== undefined))
      session.io.out(`${renderTrace(trace ?? [])}${name}: ${failure ?? 'passed'}\n`)
  }
  const passed = items.filter(item => item.passed).length
  const summary = `${passed} of ${items.length} incident drills passed\n`
  await session.print({
    data: { items },
    names: items.map(({ name }) => `incident/${name}`),
    text: () => summary,
  })
  return passed === items.length
}

/** Returns the drill with this name, or else those whose names have all of its parts. */
function select(filter: string): readonly Incident[] {
  const exact = INCIDENTS.find(({ name }) => name === filter)
  if (exact !== undefined) return [exact]
  const found = INCIDENTS.filter(({ name }) =>
    filter.split('/').every(part => name.split('/').includes(part)),
  )
  if (found.length > 0) return found
  const parts = [...new Set(INCIDENTS.flatMap(({ name }) => name.split('/')))].sort()
  throw usageError(
    `--incidents: no drill matches ${JSON.stringify(filter)}. Names consist of: ${parts.join(', ')}`,
  )
}
