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
import type { FaultDefinition } from './fault-definition.ts'
import { SOCKET_FAULTS } from './sockets.ts'
import { STEP_FAULTS } from './steps.ts'
import { Draw } from './draw.ts'

/** All fault kinds. Listings, plans, traces and sweeps derive from this table. */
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

/** Programs have their trace names (`central`, `n1/agent`, `n1/PROCESS`). Machines have their plain names. */
export type FaultDetail = {
  [Kind in FaultKind]: { readonly kind: Kind } & DetailOf<(typeof FAULTS)[Kind]>
}[FaultKind]

type DetailOf<Known> = Known extends FaultDefinition<infer Detail> ? Detail : never

/** A fault that is planned before the run starts. Its ID identifies it in traces and during shrinking. */
export type Fault = { readonly id: string; readonly atMs: number } & FaultDetail

/**
 * The interval during which a fault was active. `toMs` is undefined until it ends. An instantaneous fault has zero
 * length.
 */
export interface FaultSpan {
  readonly fault: Fault
  readonly fromMs: number
  toMs: number | undefined
}

/** Returns the definition of a kind. Callers must pass it only details of that kind. */
export function definitionOf(kind: FaultKind): FaultDefinition<object> {
  return FAULTS[kind] as unknown as FaultDefinition<object>
}

/** Describes a fault for the trace. */
export function describeFault(fault: Fault): string {
  return `${fault.id}: ${definitionOf(fault.kind).describe(fault)}`
}

export interface FaultPlanOptions {
  readonly kinds: readonly FaultKind[]
  /** Maximum number of faults. A draw is skipped if its kind has no target in this cluster. */
  readonly count: number
  /** All faults start within this time. */
  readonly withinMs: number
}

/** Draws the faults of one run, sorted by time. Each uses its own random stream, so none affects another. */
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
    const detail = definitionOf(kind).draw(draw)
    return detail === undefined ? [] : [{ id: `f${index + 1}`, atMs, kind, ...detail } as Fault]
  })
  return faults.flat().toSorted((a, b) => a.atMs - b.atMs)
}
