import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import {
  type FaultProfile,
  isLoop,
  type NodeShape,
  type RehearsalSpec,
  type RehearsalTopology,
  SLOW_P99_MS_DEFAULT,
  type Strike,
} from './rehearsal-spec.ts'

/** A strike as the command line takes it: `agent-restart=n2,at=1s,for=8s`. */
export function strikeText({ kind, node, atMs, forMs }: Strike): string {
  const time = (ms: number): string => (ms % 1_000 === 0 ? `${ms / 1_000}s` : `${ms}ms`)
  return `${kind}${node === undefined ? '' : `=${node}`},at=${time(atMs)},for=${time(forMs)}`
}

/** A user who names faults wants to see what those do: random ones come besides only when asked for. */
export function defaultFaults(strikes: readonly Strike[]): FaultProfile {
  return strikes.length === 0 ? 'light' : 'none'
}

/** Throws `KONOR_REHEARSAL_STRIKE` for a strike that would hit nothing: the rehearsal would pass without it. */
export function refuseStrayStrikes(strikes: readonly Strike[], topology: RehearsalTopology): void {
  for (const strike of strikes) {
    const problem = problemOf(strike, topology)
    if (problem !== undefined)
      throw new KonorError('KONOR_REHEARSAL_STRIKE', `${strikeText(strike)}: ${problem}`)
  }
}

/** A faster loop would cost millions of events in an hour of virtual time. */
const LOOP_MS_MIN = 1_000

function problemOf(strike: Strike, { nodes }: RehearsalTopology): string | undefined {
  const { kind, node, atMs, forMs } = strike
  const hasProcess = ({ groups, liveness }: NodeShape): boolean =>
    liveness === 'alive' && Object.values(groups).some(count => count > 0)
  if (isLoop(strike) && atMs + forMs < LOOP_MS_MIN)
    return '`at` and `for` of a loop must add up to 1s or more'
  if (isLoop(strike) && node === undefined)
    return nodes.some(hasProcess) ? undefined : 'no node reports a process'
  if (kind === 'central-crash') return node === undefined ? undefined : 'central-crash does not accept a node'
  if (node === undefined) return `specify the node, as in ${kind}=${nodes[0]?.name ?? 'n1'}`
  const shape = nodes.find(({ name }) => name === node)
  if (shape === undefined) return `no group affected by the change has a node ${node}`
  if (shape.liveness !== 'alive') return `${node} is already ${shape.liveness} and stays so in every run`
  return (kind === 'process-crash' || isLoop(strike)) && !hasProcess(shape)
    ? `no process reports on ${node}`
    : undefined
}

const NOT_THERE = '--reject and --slow have no effect there'
/** Groups that one note names; the rest is counted. */
const GROUPS_NAMED_MAX = 10

/** The part of a specification that says what is struck, and how. */
type Struck = Pick<RehearsalSpec, 'topology' | 'rejectShare' | 'slowP99Ms'>

/**
 * Groups where processes cannot reject or be slow, for nobody reports any: there a change is applied as soon as it is
 * activated, whatever is asked for. A node that is away counts as one without. And nodes where a program is gone.
 */
export function processNotes(spec: Struck): readonly string[] {
  const groups = processesOf(spec).filter(({ nodes, withProcesses }) => withProcesses < nodes)
  const empty = groups.filter(({ withProcesses }) => withProcesses === 0)
  const partial = isStruck(spec) ? groups.filter(({ withProcesses }) => withProcesses > 0) : []
  const partly = partial.map(
    ({ group, nodes, withProcesses }) => `${nodes - withProcesses} of ${nodes} nodes of ${group}`,
  )
  const missing = spec.topology.nodes.flatMap(({ name, liveness, missingIn }) =>
    liveness === 'alive' && missingIn !== undefined ? [name] : [],
  )
  return [
    ...(missing.length === 0
      ? []
      : [`a process is missing on ${listOf(missing)} and stays missing in every run`]),
    ...(empty.length === 0
      ? []
      : [`no process reports in ${listOf(empty.map(({ group }) => group))}: ${NOT_THERE}`]),
    ...(partly.length === 0 ? [] : [`no process reports on ${listOf(partly)}: ${NOT_THERE}`]),
  ]
}

/**
 * Throws `KONOR_REHEARSAL_NO_PROCESS` when processes are to reject or to be slow and there is none: such a rehearsal
 * would be green whatever the change is.
 */
export function refuseWithoutProcesses(spec: Struck): void {
  if (!isStruck(spec)) return
  const groups = processesOf(spec)
  if (groups.some(({ withProcesses }) => withProcesses > 0)) return
  const where = groups.length === 1 ? (groups[0]?.group ?? '') : `any of ${groups.length} groups`
  const message = `no process reports in ${where} on a live node, so --reject and --slow would have no effect`
  throw new KonorError('KONOR_REHEARSAL_NO_PROCESS', message)
}

function isStruck({ rejectShare, slowP99Ms }: Struck): boolean {
  return rejectShare > 0 || slowP99Ms !== SLOW_P99_MS_DEFAULT
}

function processesOf({ topology: { groups, nodes } }: Struck) {
  const present = nodes.filter(({ liveness }) => liveness === 'alive')
  return groups.map(({ name: group }) => {
    const counts = present.flatMap(({ groups: { [group]: processes } }) => processes ?? [])
    return { group, nodes: counts.length, withProcesses: counts.filter(count => count > 0).length }
  })
}

function listOf(groups: readonly string[]): string {
  const more = groups.length - GROUPS_NAMED_MAX
  const shown = groups.slice(0, GROUPS_NAMED_MAX).join(', ')
  return more > 0 ? `${shown} and ${more} more` : shown
}
