import type { Snapshot } from '../../agent/sdk/snapshot.ts'
import type { ProgramLifetime } from '../world/program.ts'
import type { Evidence } from './evidence.ts'

export interface Period {
  readonly fromMs: number
  readonly toMs: number
}

/** A period in which one process was up with one snapshot. */
export interface ProcessRun extends Period {
  readonly node: string
  readonly lifetime: ProgramLifetime
  readonly snapshot: Snapshot
}

/** Returns what each process ran, from the processes' own observations. Each process's runs are in time order. */
export function processRuns({ observations, programs, endMs }: Evidence): ProcessRun[] {
  const lifetimes = Map.groupBy(programs, ({ name }) => name)
  return [...Map.groupBy(observations, ({ node, process }) => `${node}/${process}`)].flatMap(([name, own]) =>
    own.flatMap(({ node, snapshot, atMs: fromMs }, index) => {
      const lifetime = lifetimes.get(name)?.findLast(one => one.fromMs <= fromMs)
      if (lifetime === undefined) return []
      const toMs = Math.min(lifetime.toMs ?? endMs, own[index + 1]?.atMs ?? endMs)
      return [{ node, lifetime, snapshot, fromMs, toMs }]
    }),
  )
}

/** Returns how much of `within` at least one of the periods covers. */
export function coveredMs(periods: readonly Period[], within: Period): number {
  let [totalMs, reachedMs] = [0, within.fromMs]
  for (const { fromMs, toMs } of periods.toSorted((a, b) => a.fromMs - b.fromMs)) {
    const endMs = Math.min(toMs, within.toMs)
    totalMs += Math.max(0, endMs - Math.max(fromMs, reachedMs))
    reachedMs = Math.max(reachedMs, endMs)
  }
  return totalMs
}
