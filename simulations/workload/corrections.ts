import type { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import type { Topology } from '../cluster/topology.ts'
import type { AdminOperation, OperationDetail } from './admin-operation.ts'

/** Operations that replace, undo or overtake a change. */
export type CorrectionDetail =
  /** Sets the keys to the operation's ID, so that every value names the write that it came from. */
  | {
      readonly kind: 'set-keys'
      readonly path: string
      readonly keys: readonly string[]
      readonly urgent?: true
    }
  /** Undoes the job of the operation with the ID `of`. */
  | { readonly kind: 'undo-job'; readonly of: string }
  /** Restores the previous version of a path. */
  | { readonly kind: 'undo-config'; readonly path: string }

/** Few keys, so that writes collide. */
const KEYS = ['a', 'b', 'c', 'd']
const FOLLOW_UPS_MAX = 4
/** The longest gap between two operations. The first fits within a wave, and the second within a soak. */
const GAPS_MS = [1_000, 6_000]
const FREEZE_MS_MAX = 6_000
/** Repeated entries have more weight. */
const FOLLOW_UPS = [
  'write',
  'write',
  'write',
  'urgent',
  'urgent',
  'undo-job',
  'undo-job',
  'undo-config',
  'freeze',
] as const

/**
 * Draws `count` series of operations. Each has a write, and a few operations that follow while it may still roll out or
 * soak. Each series has its own random stream.
 */
export function drawCorrections(
  random: SeededRandom,
  { groups }: Topology,
  { count, withinMs }: { readonly count: number; readonly withinMs: number },
): readonly AdminOperation[] {
  // A path appears once for each of its groups, which favours shared paths.
  const paths = groups.flatMap(({ sets }) => sets)
  return Array.from({ length: count }, (_, index) =>
    drawSeries(random.fork(`series ${index}`), paths, index, withinMs),
  ).flat()
}

function drawSeries(
  random: SeededRandom,
  paths: readonly string[],
  index: number,
  withinMs: number,
): AdminOperation[] {
  const path = random.pick(paths)
  const series: AdminOperation[] = []
  let atMs = random.integer(Math.ceil(withinMs / 2) + 1)
  const add = (detail: OperationDetail): void => {
    const id = `k${index * (FOLLOW_UPS_MAX + 1) + series.length + 1}`
    series.push({ id, atMs, retryMode: 'retries', ...detail })
    atMs += random.integer(random.pick(GAPS_MS))
  }
  add(drawWrite(random, path))
  for (let left = 1 + random.integer(FOLLOW_UPS_MAX); left > 0; left--) {
    const kind = random.pick(FOLLOW_UPS)
    const writes = series.filter(one => one.kind === 'set-keys')
    if (kind === 'undo-job') add({ kind, of: random.pick(writes).id })
    else if (kind === 'undo-config') add({ kind, path })
    else if (kind === 'freeze') add({ kind, forMs: random.integer(FREEZE_MS_MAX) })
    else {
      const write = drawWrite(random, random.pick([path, path, random.pick(paths)]))
      add(kind === 'urgent' ? { ...write, urgent: true } : write)
    }
  }
  return series.filter(one => one.atMs < withinMs)
}

/** Each key names its path, so that no layer hides it. */
function drawWrite(random: SeededRandom, path: string): Extract<CorrectionDetail, { kind: 'set-keys' }> {
  const names = Array.from({ length: 1 + random.integer(2) }, () => random.pick(KEYS))
  return { kind: 'set-keys', path, keys: [...new Set(names)].map(name => `${path.slice(1)}-${name}`) }
}
