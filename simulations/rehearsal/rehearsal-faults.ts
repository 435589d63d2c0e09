import type { FaultProfile, InjectedFault } from '../../runtime/core/rehearsals/rehearsal-spec.ts'
import type { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'

/** A rehearsal fault, planned before the run starts. */
export type RehearsalFault = { readonly atMs: number } & (
  | { readonly kind: 'node-lost'; readonly node: string; readonly forMs: number }
  | { readonly kind: 'agent-restart'; readonly node: string; readonly forMs: number }
  | { readonly kind: 'process-crash'; readonly node: string; readonly forMs: number }
  | { readonly kind: 'slow-node'; readonly node: string; readonly times: number; readonly forMs: number }
  | { readonly kind: 'partition'; readonly nodes: readonly string[]; readonly forMs: number }
  | { readonly kind: 'central-crash'; readonly forMs: number }
)
type RehearsalFaultKind = RehearsalFault['kind']

/** All kinds, in the order in which a swarm draws them. Append new kinds at the end. */
const REHEARSAL_FAULT_KINDS = [
  'node-lost',
  'agent-restart',
  'process-crash',
  'slow-node',
  'partition',
  'central-crash',
] as const satisfies readonly RehearsalFaultKind[]

interface FaultMix {
  readonly kinds: readonly RehearsalFaultKind[]
  /** Faults per hundred nodes, and the minimum per run. */
  readonly perHundred: number
  readonly least: number
}

const LIGHT: FaultMix = { kinds: ['node-lost', 'agent-restart', 'process-crash'], perHundred: 1, least: 1 }
const HEAVY: FaultMix = { kinds: REHEARSAL_FAULT_KINDS, perHundred: 6, least: 4 }
/**
 * Fault times are log-uniform, because a rollout makes most decisions in its first milliseconds and then waits minutes
 * for its last node.
 */
const AT_MS_MAX = 120_000
const FOR_MS = 15_000
const CENTRAL_DOWN_MS = 3_000

/** Draws the faults of one run, sorted by time. Each uses its own random stream, so none affects another. */
export function drawRehearsalFaults(
  random: SeededRandom,
  profile: FaultProfile,
  nodes: readonly string[],
): readonly RehearsalFault[] {
  const { kinds, perHundred, least } = faultMixOf(random.fork('weather'), profile)
  if (kinds.length === 0 || nodes.length === 0) return []
  const count = Math.max(least, Math.round((nodes.length * perHundred) / 100))
  const faults = Array.from({ length: count }, (_, index) =>
    draw(random.fork(`mishap ${index}`), kinds, nodes),
  )
  return faults.toSorted((a, b) => a.atMs - b.atMs)
}

/**
 * Converts a user's injected fault to rehearsal faults. A fault that the change causes yields none, because the
 * modelled processes implement it.
 */
export function rehearsalFaultsOf({ kind, node, atMs, forMs }: InjectedFault): readonly RehearsalFault[] {
  if (kind === 'crash-loop' || kind === 'restart-loop' || kind === 'unhealthy') return []
  if (kind === 'central-crash') return [{ kind, atMs, forMs }]
  if (node === undefined) return []
  return [kind === 'partition' ? { kind, atMs, forMs, nodes: [node] } : { kind, atMs, forMs, node }]
}

/** Describes a fault for the trace. */
export function describeRehearsalFault(fault: RehearsalFault): string {
  const seconds = `${(fault.forMs / 1_000).toFixed(1)} s`
  switch (fault.kind) {
    case 'node-lost':
      return `${fault.node} loses power for ${seconds}`
    case 'agent-restart':
      return `the agent of ${fault.node} crashes and restarts after ${seconds}`
    case 'process-crash':
      return `the processes of ${fault.node} crash and restart after ${seconds}`
    case 'slow-node':
      return `${fault.node} is ${fault.times} times slower for ${seconds}`
    case 'partition':
      return `${namesOf(fault.nodes)} cannot reach central for ${seconds}`
    case 'central-crash':
      return `central crashes and restarts after ${seconds}`
  }
}

/** Uniform mixes never reach extreme cases, so a swarm omits some kinds (Groce et al., Swarm Testing, ISSTA 2012). */
function faultMixOf(random: SeededRandom, profile: FaultProfile): FaultMix {
  switch (profile) {
    case 'none':
      return { kinds: [], perHundred: 0, least: 0 }
    case 'light':
      return LIGHT
    case 'heavy':
      return HEAVY
    case 'swarm':
      return {
        kinds: REHEARSAL_FAULT_KINDS.filter(() => random.fraction() < 0.5),
        perHundred: random.integer(20),
        least: random.integer(10),
      }
  }
}

function draw(
  random: SeededRandom,
  kinds: readonly RehearsalFaultKind[],
  nodes: readonly string[],
): RehearsalFault {
  const kind = random.pick(kinds)
  const atMs = Math.floor(AT_MS_MAX ** random.fraction())
  const node = random.pick(nodes)
  const forMs = exponentialMs(random, FOR_MS, FOR_MS * 20)
  switch (kind) {
    case 'agent-restart':
    case 'process-crash':
      return { kind, atMs, node, forMs: exponentialMs(random, 1_000, 30_000) }
    case 'node-lost':
      return { kind, atMs, node, forMs }
    case 'slow-node':
      return { kind, atMs, node, times: 2 + random.integer(30), forMs }
    case 'partition': {
      // From a single rack to half of the nodes.
      const share = 0.02 + random.fraction() * random.fraction() * 0.5
      const some = nodes.filter(() => random.fraction() < share)
      return { kind, atMs, nodes: some.length === 0 ? [node] : some, forMs }
    }
    case 'central-crash':
      return { kind, atMs, forMs: exponentialMs(random, CENTRAL_DOWN_MS, CENTRAL_DOWN_MS * 10) }
  }
}

/** Returns whole milliseconds, exponentially distributed with this mean, from 1 to `mostMs`. */
export function exponentialMs(random: SeededRandom, meanMs: number, mostMs: number): number {
  return Math.min(mostMs, 1 + Math.floor(random.exponential(meanMs)))
}

/** Formats names as `n1, n2, n3 and 7 more`. */
export function namesOf(names: readonly string[]): string {
  const shown = names.slice(0, 3).join(', ')
  return names.length <= 3 ? shown : `${shown} and ${names.length - 3} more`
}
