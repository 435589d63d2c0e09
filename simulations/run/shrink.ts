import { simulate, type SimulationResult } from './simulate.ts'
import type { SimulationOptions } from './simulation-options.ts'

/** Maximum number of runs for shrinking. */
const SHRINK_RUNS_MAX = 400
/** Time limit for shrinking. After it, the smallest run so far is the result. */
export const SHRINK_MS_MAX = 300_000

export interface ShrinkResult {
  readonly result: SimulationResult
  /** Number of runs used. */
  readonly runs: number
  /** Whether a limit stopped the search, so a smaller run may exist. */
  readonly reachedLimit: boolean
  /** The options that were simplified, other than `only`. */
  readonly simpler: Partial<SimulationOptions>
}

/** What the shrinker is currently removing. */
export type ShrinkPhase = 'kinds' | 'the tail' | 'faults' | 'operations' | 'nodes and options'

export interface ShrinkOptions {
  /** Called for each run with the number of faults and operations that it tries. */
  readonly onRun?: (phase: ShrinkPhase, left: number, runs: number) => void
  /** Default: `simulate`. */
  readonly run?: typeof simulate
  /** Monotonic clock for the time limit. Without it, there is no limit. */
  readonly nowMs?: () => number
}

/**
 * Finds a small run that violates the same guarantee. It removes whole kinds, then the tail, then ever smaller subsets
 * of the faults and operations (ddmin; Zeller and Hildebrandt, "Simplifying and Isolating Failure-Inducing Input",
 * 2002), and finally nodes, processes and other options. A removal does not affect the remaining events, because each
 * has its own random stream.
 */
export async function shrink(failed: SimulationResult, options: ShrinkOptions = {}): Promise<ShrinkResult> {
  const shrinker = new Shrinker(failed, options)
  await shrinker.leaveOutKinds()
  await shrinker.cutTail()
  await shrinker.minimise('faults')
  await shrinker.minimise('operations')
  await shrinker.simplify()
  const { best, runs, reachedLimit, simpler } = shrinker
  return { result: best, runs, reachedLimit, simpler }
}

type Planned = SimulationResult['faults'][number] | SimulationResult['operations'][number]

class Shrinker {
  best: SimulationResult
  runs = 0
  reachedLimit = false
  simpler: Partial<SimulationOptions> = {}
  readonly #guarantees: ReadonlySet<number>
  readonly #options: ShrinkOptions
  readonly #untilMs: number

  constructor(failed: SimulationResult, options: ShrinkOptions) {
    this.best = failed
    this.#options = options
    this.#guarantees = new Set(failed.violations.map(({ promise }) => promise))
    this.#untilMs = (options.nowMs?.() ?? 0) + SHRINK_MS_MAX
  }

  async leaveOutKinds(): Promise<void> {
    for (const kind of new Set(this.#planned().map(one => one.kind)))
      await this.#stillFails(
        'kinds',
        this.#planned().filter(one => one.kind !== kind),
      )
  }

  /** Finds the shortest failing prefix by binary search. */
  async cutTail(): Promise<void> {
    const planned = this.#planned().toSorted((a, b) => a.atMs - b.atMs)
    let [tooFew, enough] = [-1, planned.length]
    while (enough - tooFew > 1) {
      const half = Math.floor((tooFew + enough) / 2)
      if (await this.#stillFails('the tail', planned.slice(0, half))) enough = half
      else tooFew = half
    }
  }

  async minimise(which: 'faults' | 'operations'): Promise<void> {
    for (let parts = 2; this.best[which].length > 0;) {
      const left: readonly Planned[] = this.best[which]
      const others: readonly Planned[] = this.best[which === 'faults' ? 'operations' : 'faults']
      const size = Math.ceil(left.length / parts)
      let isFound = false
      for (let at = 0; at < left.length && !isFound; at += size)
        isFound = await this.#stillFails(which, [...others, ...left.slice(0, at), ...left.slice(at + size)])
      if (isFound) parts = Math.max(2, parts - 1)
      else if (size === 1) return
      else parts = Math.min(left.length, parts * 2)
    }
  }

  /** Reduces each option separately while the same faults and operations still violate the guarantee. */
  async simplify(): Promise<void> {
    const { nodes, groups, processes, drills } = this.best.options
    const fewer = (name: 'nodes' | 'groups' | 'processes', from: number, least: number) =>
      Array.from({ length: Math.max(0, from - least) }, (_, index) => ({ [name]: least + index }))
    const ladders: readonly (readonly Partial<SimulationOptions>[])[] = [
      [{ centrals: 1 }],
      [{ gossip: 'off' }],
      [{ lost: 0 }],
      fewer('nodes', nodes, 1),
      fewer('groups', groups, 1),
      fewer('processes', processes, drills ? 1 : 0),
    ]
    for (const ladder of ladders)
      for (const option of ladder) {
        const isChange = Object.entries(option).some(
          ([name, value]) => Object.entries(this.best.options).find(([own]) => own === name)?.[1] !== value,
        )
        if (!isChange || !(await this.#stillFails('nodes and options', this.#planned(), option))) continue
        this.simpler = { ...this.simpler, ...option }
        break
      }
  }

  #planned(): readonly Planned[] {
    return [...this.best.faults, ...this.best.operations]
  }

  /** Returns whether this subset still violates the guarantee. If so, it becomes the best result. */
  async #stillFails(
    phase: ShrinkPhase,
    planned: readonly Planned[],
    option: Partial<SimulationOptions> = {},
  ): Promise<boolean> {
    const { onRun, nowMs, run = simulate } = this.#options
    if (this.runs >= SHRINK_RUNS_MAX || (nowMs?.() ?? 0) > this.#untilMs) this.reachedLimit = true
    if (this.reachedLimit) return false
    this.runs++
    onRun?.(phase, planned.length, this.runs)
    const only = planned.map(({ id }) => id)
    const result = await run({ ...this.best.options, ...option, only })
    const fails = result.violations.some(({ promise }) => this.#guarantees.has(promise))
    if (fails) this.best = result
    return fails
  }
}
