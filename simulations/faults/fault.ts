import type { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import type { Topology } from '../cluster/topology.ts'
import { CRASHES } from './crashes.ts'
import { DATAGRAM_FAULTS } from './datagrams.ts'
import { JOURNAL_FAULTS } from './journal.ts'
import { LEADER_FAULTS } from './leaders.ts'
import { LINK_FAULTS } from './links.ts'
import { LOG_FAULTS } from './log-service.ts'
import { MACHINE_FAULTS } from './machines.ts'
import { PATH_FAULTS } from './paths.ts'
import type { Recipe } from './recipe.ts'
import { SOCKET_FAULTS } from './sockets.ts'
import { STEP_FAULTS } from './steps.ts'
import { Draw } from './draw.ts'

/** All that can go wrong. Lists, plans, stories and sweeps follow from this table. */
const FAULTS = {
  ...CRASHES,
  ...MACHINE_FAULTS,
  ...PATH_FAULTS,
  ...DATAGRAM_FAULTS,
  ...LINK_FAULTS,
  ...SOCKET_FAULTS,
  ...STEP_FAULTS,
  ...JOURNAL_FAULTS,
  ...LEADER_FAULTS,
  ...LOG_FAULTS,
}

export type FaultKind = keyof typeof FAULTS

export const FAULT_KINDS = Object.keys(FAULTS) as readonly FaultKind[]

/** Programs are named as in stories: `central`, `n1/agent`, `n1/PROCESS`; machines by their names alone. */
export type FaultDetail = {
  [Kind in FaultKind]: { readonly kind: Kind } & DetailOf<(typeof FAULTS)[Kind]>
}[FaultKind]

type DetailOf<Known> = Known extends Recipe<infer Detail> ? Detail : never

/**
 * One thing that goes wrong, decided before the run begins. Its id names it in stories and when a run is
 * shrunk.
 */
export type Fault = { readonly id: string; readonly atMs: number } & FaultDetail

/** When a fault was there: open until it is taken back; one that passes at once is of no length. */
export interface FaultSpan {
  readonly fault: Fault
  readonly fromMs: number
  toMs: number | undefined
}

/** The recipe of a kind; callers must give it details of that kind alone. */
export function recipeOf(kind: FaultKind): Recipe<object> {
  return FAULTS[kind] as unknown as Recipe<object>
}

/** A fault as a story tells it. */
export function describeFault(fault: Fault): string {
  return `${fault.id}: ${recipeOf(fault.kind).tell(fault)}`
}

export interface FaultPlanOptions {
  readonly kinds: readonly FaultKind[]
  /** At most so many: a kind that has nothing to harm in this cluster is passed over. */
  readonly count: number
  /** Faults begin within so much time. */
  readonly withinMs: number
}

/** The faults of one run, earliest first. Each is drawn from a stream of its own: none moves another. */
export function drawFaults(
  random: SeededRandom,
  topology: Topology,
  { kinds, count, withinMs }: FaultPlanOptions,
): readonly Fault[] {
  if (kinds.length === 0) return []
  const faults = Array.from({ length: count }, (_, index) => {
    const draw = new Draw(random.fork(`fault ${index}`), topology)
    const kind = draw.pick(kinds)
    const atMs = draw.integer(withinMs)
    const detail = recipeOf(kind).draw(draw)
    return detail === undefined ? [] : [{ id: `f${index + 1}`, atMs, kind, ...detail } as Fault]
  })
  return faults.flat().toSorted((a, b) => a.atMs - b.atMs)
}
