import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import {
  type FaultProfile,
  harmsHost,
  isCausedByChange,
  isLoop,
  type NodeShape,
  type RehearsalSpec,
  type RehearsalTopology,
  SLOW_P99_MS_DEFAULT,
  type InjectedFault,
} from './rehearsal-spec.ts'

/** Formats an injected fault in CLI syntax: `agent-restart=n2,at=1s,for=8s`. */
export function injectedFaultText({ kind, node, atMs, forMs }: InjectedFault): string {
  const time = (ms: number): string => (ms % 1_000 === 0 ? `${ms / 1_000}s` : `${ms}ms`)
  return `${kind}${node === undefined ? '' : `=${node}`},at=${time(atMs)},for=${time(forMs)}`
}

/** Disables random faults by default when the user injects specific ones, to isolate their effect. */
export function defaultFaults(injectedFaults: readonly InjectedFault[]): FaultProfile {
  return injectedFaults.length === 0 ? 'light' : 'none'
}

/**
 * Throws `KONOR_REHEARSAL_STRIKE` for an injected fault that has no target, because the rehearsal would pass without
 * it.
 */
export function refuseUntargetedFaults(
  injectedFaults: readonly InjectedFault[],
  topology: RehearsalTopology,
): void {
  for (const fault of injectedFaults) {
    const problem = problemOf(fault, topology)
    if (problem !== undefined)
      throw new KonorError('KONOR_REHEARSAL_STRIKE', `${injectedFaultText(fault)}: ${problem}`)
  }
}

/** A faster loop would cost millions of events in an hour of virtual time. */
const LOOP_MS_MIN = 1_000

function problemOf(fault: InjectedFault, { nodes }: RehearsalTopology): string | undefined {
  const { kind, node, atMs, forMs } = fault
  const hasProcess = ({ groups, liveness }: NodeShape): boolean =>
    liveness === 'alive' && Object.values(groups).some(count => count > 0)
  if ((isLoop(fault) || harmsHost(fault)) && atMs + forMs < LOOP_MS_MIN)
    return '`at` and `for` of a loop must add up to 1s or more'
  if (isCausedByChange(fault) && node === undefined)
    return nodes.some(hasProcess) ? undefined : 'no node reports a process'
  if (kind === 'central-crash') return node === undefined ? undefined : 'central-crash does not accept a node'
  if (node === undefined) return `specify the node, as in ${kind}=${nodes[0]?.name ?? 'n1'}`
  const shape = nodes.find(({ name }) => name === node)
  if (shape === undefined) return `no group affected by the change has a node ${node}`
  if (shape.liveness !== 'alive') return `${node} is already ${shape.liveness} and stays so in every run`
  return (kind === 'process-crash' || isCausedByChange(fault)) && !hasProcess(shape)
    ? `no process reports on ${node}`
    : undefined
}

const NO_EFFECT_NOTE = '--reject and --slow have no effect there'
/** Maximum number of groups that a note lists. The rest are only counted. */
const GROUPS_NAMED_MAX = 10

/** The part of a spec that determines process behavior. */
type ProcessBehaviorSpec = Pick<RehearsalSpec, 'topology' | 'rejectShare' | 'slowP99Ms'>

/**
 * Returns notes about groups and nodes that report no process, and about nodes with a broken process. Without a
 * process, a change counts as applied on activation, so `--reject` and `--slow` have no effect. An unavailable node
 * counts as having no process.
 */
export function processNotes(spec: ProcessBehaviorSpec): readonly string[] {
  const groups = processesOf(spec).filter(({ nodes, withProcesses }) => withProcesses < nodes)
  const empty = groups.filter(({ withProcesses }) => withProcesses === 0)
  const partial = hasProcessFaults(spec) ? groups.filter(({ withProcesses }) => withProcesses > 0) : []
  const partly = partial.map(
    ({ group, nodes, withProcesses }) => `${nodes - withProcesses} of ${nodes} nodes of ${group}`,
  )
  const alive = spec.topology.nodes.filter(({ liveness }) => liveness === 'alive')
  const broken = ['missing', 'failing', 'unhealthy'].flatMap(fault => {
    const names = alive
      .filter(({ processes = {} }) =>
        Object.values(processes).some(all => all.some(one => one.fault === fault)),
      )
      .map(({ name }) => name)
    return names.length === 0
      ? []
      : `a process is ${fault} on ${listOf(names)} and stays ${fault} in every run`
  })
  return [
    ...broken,
    ...(empty.length === 0
      ? []
      : [`no process reports in ${listOf(empty.map(({ group }) => group))}: ${NO_EFFECT_NOTE}`]),
    ...(partly.length === 0 ? [] : [`no process reports on ${listOf(partly)}: ${NO_EFFECT_NOTE}`]),
  ]
}

/**
 * Throws `KONOR_REHEARSAL_NO_PROCESS` if processes should reject or be slow but none exists. Such a rehearsal would
 * always pass.
 */
export function refuseWithoutProcesses(spec: ProcessBehaviorSpec): void {
  if (!hasProcessFaults(spec)) return
  const groups = processesOf(spec)
  if (groups.some(({ withProcesses }) => withProcesses > 0)) return
  const where = groups.length === 1 ? (groups[0]?.group ?? '') : `any of ${groups.length} groups`
  const message = `no process reports in ${where} on a live node, so --reject and --slow would have no effect`
  throw new KonorError('KONOR_REHEARSAL_NO_PROCESS', message)
}

function hasProcessFaults({ rejectShare, slowP99Ms }: ProcessBehaviorSpec): boolean {
  return rejectShare > 0 || slowP99Ms !== SLOW_P99_MS_DEFAULT
}

function processesOf({ topology: { groups, nodes } }: ProcessBehaviorSpec) {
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
