import type { GroupNodeView, GroupView } from '../../control/views.ts'
import { troubleOf } from '../../kinds/group/spread.ts'
import type { CliIo, Style } from '../cli-io.ts'
import { timeOfDay } from './tell-waiting.ts'

/** Nodes of a tree; the others are counted. */
const NODES_SHOWN_MAX = 20

const MARKS: Readonly<Record<string, readonly [mark: string, style: Style]>> = {
  applied: ['✔', 'green'],
  rejected: ['✘', 'red'],
  offline: ['○', 'red'],
  'has it': ['✔', 'dim'],
}

/** A rollout as a tree: what it waits for, its wave, and the nodes that may have it, those in trouble first. */
export function rolloutTree(
  { name, state, rollout, reason }: GroupView,
  nodes: readonly GroupNodeView[],
  paint: CliIo['paint'],
): readonly string[] {
  const head = `${paint('bold', name)} ${state}`
  if (rollout === undefined) return [reason === undefined ? head : `${head}: ${reason}`]
  const { revision, policy, wave, waitsFor, until } = rollout
  const why = rollout.reason ?? waitsFor
  const end = until === undefined ? '' : `, until ${timeOfDay(until)}`
  const reached = nodes.filter(node => node.offered !== false && node.absent !== true)
  const later = nodes.length - reached.length
  const branches = [
    ...(why === undefined ? [] : [`${why}${end}`]),
    wave === undefined
      ? `all ${reached.length} nodes`
      : `wave ${wave.index} of ${wave.of}, ${wave.target}: ${wave.applied} of ${wave.nodes} applied, ${wave.failed} failed`,
  ]
  const shown = [...reached].sort((a, b) => rank(a, revision) - rank(b, revision)).slice(0, NODES_SHOWN_MAX)
  const more = reached.length - shown.length
  const leaves = [
    ...shown.map(node => leafOf(node, revision, paint)),
    ...(more > 0 ? [`and ${more} more`] : []),
  ]
  return [
    `${head}, revision ${revision} by ${policy}`,
    ...branches.map(text => `├─ ${text}`),
    ...leaves.map((text, index) => `│  ${index === leaves.length - 1 ? '└─' : '├─'} ${text}`),
    `└─ ${later === 0 ? 'nobody waits for a later wave' : `${later} ${later === 1 ? 'node waits' : 'nodes wait'} for a later wave`}`,
  ]
}

function phaseOf({ liveness, progress, processes, programs }: GroupNodeView, revision: number): string {
  if (liveness === 'offline' || liveness === 'left') return 'offline'
  if (progress?.revision !== revision) return 'waiting'
  if (progress.phase !== 'applied') return progress.phase
  // Where no program runs nobody has applied anything: its agent has it.
  return troubleOf(processes) ?? (programs === 'none' ? 'has it' : 'applied')
}

/** Trouble first, then what is awaited, then what is done. */
function rank(node: GroupNodeView, revision: number): number {
  const phase = phaseOf(node, revision)
  return phase === 'rejected'
    ? 0
    : phase === 'offline'
      ? 1
      : phase === 'applied' || phase === 'has it'
        ? 3
        : 2
}

function leafOf(node: GroupNodeView, revision: number, paint: CliIo['paint']): string {
  const phase = phaseOf(node, revision)
  const [mark, style] = MARKS[phase] ?? ['…', 'dim']
  const why = phase === 'rejected' && node.progress?.reason !== undefined ? `: ${node.progress.reason}` : ''
  return `${paint(style, mark)} ${node.node} ${phase}${why}`
}
