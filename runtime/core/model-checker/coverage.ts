import type {
  AnyStatechart,
  NamedRef,
  StateConfig,
  TransitionConfig,
} from '../../../actors/domain/statechart.ts'
import { edgesOf } from '../drawing/draw-statechart.ts'
import { reachedBy } from '../drawing/statechart-arcs.ts'
import { createMachineOf, type StatechartMachine } from '../kernel/machine.ts'
import { childPath, typeOf } from '../../../actors/domain/statechart-parts.ts'

/** The parts of a statechart that the search did not cover. States are identified by path. */
export interface CoverageGaps {
  /** States that no transition leads to. */
  readonly orphans: readonly string[]
  /** States that have incoming transitions but were never entered. Their behavior is unchecked. */
  readonly unenteredStates: readonly string[]
  /** Guards on a commit transition that were evaluated but never true. */
  readonly neverTrueGuards: readonly string[]
  /** Messages about guards that did not evaluate both ways, and about states that the options disable. */
  readonly warnings: readonly string[]
}

interface WatchedGuard {
  readonly name: string
  readonly where: string
  readonly path: string
  readonly commits: boolean
  readonly outcomes: Set<boolean>
}

type Transitions = NonNullable<StateConfig['always']>
type Guard = (context: never, event: never, params: unknown) => boolean

/** These guards have the same result in every run by design. The model has no request counts. */
const CONSTANT_GUARDS = ['option-is', 'option-given', 'requests-unclear', 'requests-suspect']

/** Instruments a policy's statechart to record entered states and guard results, without changing its behavior. */
export class Coverage {
  readonly machine: StatechartMachine
  readonly #statechart: AnyStatechart
  readonly #paths = new Set<string>()
  readonly #entered = new Set<string>()
  readonly #guards: WatchedGuard[] = []

  constructor(chart: AnyStatechart) {
    this.#statechart = chart
    const watched = (context: never, event: never, { place, guard }: { place: number; guard: NamedRef }) => {
      const { type, params = {} } = typeof guard === 'string' ? { type: guard } : guard
      const outcome = (chart.guards[type] as Guard)(context, event, params)
      this.#guards[place]?.outcomes.add(outcome)
      return outcome
    }
    const entered = (_: never, __: never, { path }: { path: string }) => {
      this.#entered.add(path)
      return []
    }
    this.machine = createMachineOf({
      ...chart,
      config: this.#watch(chart.config, ''),
      guards: { ...chart.guards, watched },
      instructions: { ...chart.instructions, entered },
    })
  }

  gaps(): CoverageGaps {
    const all = edgesOf(this.#statechart.config)
    const edges = all.filter(({ to }) => to !== '')
    // If the options disable every state that requests checks, there is never a verdict.
    const requesting = all.filter(({ actions }) => actions.some(action => action.startsWith('check')))
    const isUnchecked = requesting.length > 0 && !requesting.some(({ from }) => this.#entered.has(from))
    const constant = [...CONSTANT_GUARDS, ...(isUnchecked ? ['verdict-is'] : [])]
    const guards = this.#guards.filter(
      ({ name, path }) => !constant.includes(name) && this.#entered.has(path),
    )
    const byOption = new Set(
      edges
        .filter(({ guard }) => constant.some(name => guard.includes(name)))
        .map(({ from, event }) => `${from} ${event}`),
    )
    const linked = reachedBy(this.#statechart.config, edges)
    const fixed = edges.filter(({ from, event }) => !byOption.has(`${from} ${event}`))
    const expected = reachedBy(this.#statechart.config, fixed, this.#entered)
    const left = [...this.#paths].filter(path => !this.#entered.has(path))
    const optional = left.filter(path => linked.has(path) && !expected.has(path))
    return {
      orphans: left.filter(path => !linked.has(path)),
      unenteredStates: left.filter(path => linked.has(path) && expected.has(path)),
      neverTrueGuards: guards
        .filter(({ commits, outcomes }) => commits && outcomes.has(false) && !outcomes.has(true))
        .map(({ name, where }) => `the guard ${name} in ${where}`),
      warnings: [
        ...guards.flatMap(guardWarnings),
        ...optional.map(path => `with these options, no run reaches the state ${path}`),
      ],
    }
  }

  #watch(state: StateConfig, path: string): StateConfig {
    this.#paths.add(path)
    const where = path === '' ? 'the root state' : `the state ${path}`
    const watchOne = (one: TransitionConfig | string): TransitionConfig => {
      if (typeof one === 'string') return { target: one }
      if (one.guard === undefined) return one
      const name = typeOf(one.guard)
      const commits = [one.actions ?? []].flat().some(ref => typeOf(ref) === 'commit')
      const place = this.#guards.push({ name, where, path, commits, outcomes: new Set() }) - 1
      return { ...one, guard: { type: 'watched', params: { place, guard: one.guard } } }
    }
    const watchAll = (transitions: Transitions) => [transitions].flat().map(watchOne)
    const table = <In, Out>(of: Readonly<Record<string, In>>, map: (value: In, name: string) => Out) =>
      Object.fromEntries(Object.entries(of).map(([name, value]) => [name, map(value, name)]))
    const { entry = [], always, on, after, states } = state
    return {
      ...state,
      entry: [{ type: 'entered', params: { path } }, ...[entry].flat()],
      ...(always && { always: watchAll(always) }),
      ...(on && { on: table(on, watchAll) }),
      ...(after && { after: table(after, watchAll) }),
      ...(states && { states: table(states, (child, name) => this.#watch(child, childPath(path, name))) }),
    }
  }
}

/** A guard that was never evaluated follows a transition that is always taken. */
function guardWarnings({ name, where, outcomes }: WatchedGuard): readonly string[] {
  if (outcomes.size === 2) return []
  const what = outcomes.size === 0 ? 'evaluated' : String(!outcomes.has(true))
  return [`the guard ${name} in ${where} was never ${what}`]
}
