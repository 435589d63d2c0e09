import type { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import type { Topology } from '../cluster/topology.ts'

/**
 * Operations in which admins conflict. They use a separate random stream, so that they do not shift the other
 * operations.
 */
export type ContentionDetail =
  /** Concurrent changes that queue for each other's locks. One may be cancelled while it waits. */
  | {
      readonly kind: 'contend'
      readonly changes: readonly ContendedChange[]
      /** Index of the change to cancel, `cancelMs` after its acceptance. An index past the end cancels none. */
      readonly cancels: number
      readonly cancelMs: number
      /** When to freeze the cluster, and for how long. A duration of 0 means no freeze. */
      readonly freezeAfterMs: number
      readonly freezeForMs: number
      /** The group to retry just after the freeze starts. */
      readonly retry: string
      /** Two groups. The first temporarily includes the ConfigSets of the second. */
      readonly relayers: readonly [string, string] | null
      readonly relayersAfterMs: number
    }
  /** Several writers prepare inputs from the same state and submit them in sequence. */
  | { readonly kind: 'old-write'; readonly writers: number; readonly gapMs: number }
  /** Raises an alert for a node. */
  | { readonly kind: 'alarm'; readonly node: string }

export interface ContendedChange {
  readonly paths: readonly string[]
  readonly waitMs: number
  /** Drawn from few values, so that content repeats. */
  readonly value: number
  readonly behave: 'accept' | 'reject'
  /** Whether the apply requires the digest of a plan that was previewed just before. */
  readonly isPlanned: boolean
}

export type Contention = { readonly id: string; readonly atMs: number } & {
  readonly retryMode: 'retries' | 'once'
} & (ContentionDetail | LateRepetition)

/** Repeats a request, possibly after central has restarted. */
interface LateRepetition {
  readonly kind: 'twice'
  readonly path: string
  readonly value: number
  readonly gapMs: number
}

const VALUES = 2
const REJECTED_ONE_IN = 4
const PLANNED_ONE_IN = 4
const RELAYERS_ONE_IN = 3

/** Draws each contention from its own random stream. */
export function drawContentions(
  random: SeededRandom,
  { groups, nodes, receivers = 0, centrals = 1 }: Topology,
  { count, withinMs }: { readonly count: number; readonly withinMs: number },
): readonly Contention[] {
  const paths = [...new Set(groups.flatMap(({ sets }) => sets))]
  const name = (index: number): string => groups[index]?.name ?? ''
  return Array.from({ length: count }, (_, index): Contention => {
    const own = random.fork(`contention ${index}`)
    const at = { id: `c${index + 1}`, atMs: own.integer(withinMs), retryMode: 'retries' as const }
    const share = own.fraction()
    if (share < 0.15)
      return { ...at, kind: 'old-write', writers: 2 + own.integer(3), gapMs: own.integer(4_000) }
    if (share < 0.3) {
      const path = paths[own.integer(paths.length)] ?? ''
      return { ...at, kind: 'twice', path, value: 1_000 + index, gapMs: own.integer(20_000) }
    }
    if (share < 0.55 && receivers > 0)
      return { ...at, kind: 'alarm', node: nodes[own.integer(nodes.length)]?.name ?? '' }
    const changes = Array.from({ length: 3 + own.integer(3) }, () =>
      drawContendedChange(own, paths, centrals === 1),
    )
    return {
      ...at,
      kind: 'contend',
      changes,
      cancels: own.integer(changes.length + 1),
      cancelMs: own.integer(300),
      freezeAfterMs: own.integer(2_500),
      freezeForMs: own.fraction() < 0.5 ? 0 : 500 + own.integer(4_000),
      retry: name(own.integer(groups.length)),
      relayers:
        centrals === 1 && groups.length > 1 && own.integer(RELAYERS_ONE_IN) === 0
          ? [name(own.integer(groups.length)), name(own.integer(groups.length))]
          : null,
      relayersAfterMs: own.integer(600),
    }
  })
}

function drawContendedChange(
  random: SeededRandom,
  paths: readonly string[],
  mayBePlanned: boolean,
): ContendedChange {
  const some = paths.filter(() => random.fraction() < 0.5)
  return {
    paths: some.length === 0 ? [paths[random.integer(paths.length)] ?? ''] : some,
    waitMs: random.integer(400),
    value: random.integer(VALUES),
    behave: random.integer(REJECTED_ONE_IN) === 0 ? 'reject' : 'accept',
    isPlanned: mayBePlanned && random.integer(PLANNED_ONE_IN) === 0,
  }
}
