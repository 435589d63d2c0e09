import {
  childPath,
  operandsOf,
  parentPath,
  refText,
  stateAt,
  targetPath,
  transitionsIn,
  typeOf,
} from '../../../actors/domain/statechart-parts.ts'
import type { NamedRef, StateConfig, TransitionConfig } from '../../../actors/domain/statechart.ts'
import type { PolicyContext } from '../../../policies/vocabulary/context.ts'
import { guardHolds } from '../../../policies/vocabulary/guards.ts'

/** Policy options. The happy path is derived from them and the statechart, not from past rollouts. */

export type Options = Readonly<Record<string, unknown>>

/** All transitions from one state to another. The root has the empty path, and its transitions apply in any state. */
export interface Arc {
  readonly id: string
  readonly from: string
  readonly to: string
  /**
   * One label per transition, most likely first: `after bake`, `[too-many-failed]`. An empty label means immediately.
   */
  readonly when: readonly string[]
  /** Like `when`, with actions: `ABORT / rollback`. Omits what the options rule out, unless that is everything. */
  readonly labels: readonly string[]
  /** The rank of the most likely transition. See `RANKS`. */
  readonly rank: number
}

/** Transition ranks, from most likely to ruled out by the options. */
export const RANKS = { marked: -1, plain: 0, byPerson: 1, trouble: 2, ruledOut: 3 } as const
/** Statecharts do not mark failure paths, so this heuristic matches the names of events, guards, actions and states. */
const FAILURE_PATTERN =
  /abort|cancel|conflict|degrad|delet|discard|drain|empty-wave|expir|fail|frozen|gone|inconclusive|lost|no-nodes|offline|out-of-reach|paus|refus|reject|remov|rest-wave|restor|revok|roll.?back|rolled|supersed|suspect|undone|unknown|withdraw/i

/** Omits the transitions that only old journals take. The names of their guards start with `legacy`. */
export function currentTransitions(given: StateConfig['always']): readonly TransitionConfig[] {
  return transitionsIn(given).flatMap(({ guard, ...rest }) => {
    if (guard === undefined || guard === 'isNotLegacyRecord') return rest
    return typeOf(guard).startsWith('legacy') ? [] : { guard, ...rest }
  })
}

function labeledTransitions(state: StateConfig, options?: Options) {
  const tables = [
    ['', state.always] as const,
    ...Object.entries(state.on ?? {}),
    ...Object.entries(state.after ?? {}).map(([delay, one]) => [`after ${delay}`, one] as const),
  ]
  return tables.flatMap(([event, given]) =>
    currentTransitions(given).map((one, index, all) => {
      const isRuledOut =
        evaluateStatically(one.guard, options) === false ||
        all.slice(0, index).some(({ guard }) => evaluateStatically(guard, options) === true)
      const text = `${event}${one.guard === undefined ? '' : ` [${refText(one.guard)}]`}`.trim()
      const hasRival = all.slice(0, index).some(({ guard }) => evaluateStatically(guard, options) !== false)
      const trigger = one.guard === undefined && hasRival ? `${event} [else]`.trim() : text || 'always'
      const rank = isRuledOut ? RANKS.ruledOut : rankOf(event, one)
      return { ...one, text, label: withActions(trigger, one.actions), rank }
    }),
  )
}

/** Only an offer shows its parameters. Those of other actions are mostly sentences. */
function withActions(trigger: string, actions: StateConfig['entry'] = []): string {
  const names = [actions]
    .flat()
    .map(one => (typeOf(one) === 'offer' ? refText(one).replaceAll('"', '') : typeOf(one)))
  return names.length === 0 ? trigger : `${trigger} / ${names.join(', ')}`
}

/** Labels a state's entry and exit actions, and its targetless transitions. Omits `observe`, which is the default. */
export function internalLabels(state: StateConfig): readonly string[] {
  return [
    ...(['entry', 'exit'] as const).flatMap(key => (state[key] ? withActions(key, state[key]) : [])),
    ...labeledTransitions(state).flatMap(({ target, actions, label }) =>
      target === undefined && actions !== 'observe' ? label : [],
    ),
  ]
}

/** Returns all arcs of a statechart in state order. Ignores targetless transitions. */
export function arcsOf(state: StateConfig, options?: Options, path = ''): readonly Arc[] {
  const moves = labeledTransitions(state, options).flatMap(move =>
    typeof move.target === 'string' ? { ...move, to: targetPath(path, move.target) } : [],
  )
  const own = [...new Set(moves.map(({ to }) => to))].map((to): Arc => {
    const same = moves.filter(move => move.to === to).sort((a, b) => a.rank - b.rank)
    const when = [...new Set(same.map(({ text }) => text))]
    const rank = same[0]?.rank ?? RANKS.plain
    const possible = same.filter(move => rank === RANKS.ruledOut || move.rank < RANKS.ruledOut)
    const labels = [...new Set(possible.map(({ label }) => label))]
    return { id: `${path}>${to}`, from: path, to, when, labels, rank }
  })
  const inner = Object.entries(state.states ?? {})
  return [...own, ...inner.flatMap(([name, child]) => arcsOf(child, options, childPath(path, name)))]
}

function rankOf(event: string, { guard, target, actions = [], meta }: TransitionConfig): number {
  if (meta?.isNormal) return RANKS.marked
  const names = [event, String(target), ...[actions].flat().map(typeOf)]
  // Ignore negated guards: `not any-rejected` means that nothing failed.
  const condition = guard === undefined ? '' : refText(guard).replaceAll(/\bnot (\([^)]*\)|\S+)/g, '')
  if ([...names, condition].some(name => FAILURE_PATTERN.test(name))) return RANKS.trouble
  return event === 'PROMOTE' ? RANKS.byPerson : RANKS.plain
}

/** Evaluates a guard from the options only. Returns `undefined` if it depends on runtime state. */
function evaluateStatically(guard: NamedRef | undefined, options: Options | undefined): boolean | undefined {
  if (guard === undefined) return true
  if (options === undefined || !dependsOnlyOnOptions(guard)) return undefined
  return guardHolds(guard, { options } as PolicyContext, undefined)
}

function dependsOnlyOnOptions(guard: NamedRef): boolean {
  return (
    operandsOf(guard)?.every(dependsOnlyOnOptions) ?? ['option-is', 'option-given'].includes(typeOf(guard))
  )
}

/** Returns the paths of states that are reachable in general but not with these options. */
export function disabledStates(chart: StateConfig, options: Options): readonly string[] {
  const arcs = arcsOf(chart, options)
  const open = reachedBy(
    chart,
    arcs.filter(({ rank }) => rank < RANKS.ruledOut),
  )
  return [...reachedBy(chart, arcs)].filter(path => !open.has(path))
}

/** Returns the states that these arcs reach from `starts`, including ancestors and initial children. */
export function reachedBy(
  chart: StateConfig,
  arcs: readonly Pick<Arc, 'from' | 'to'>[],
  starts: Iterable<string> = [''],
): ReadonlySet<string> {
  const reached = new Set(starts)
  for (const path of reached) {
    const { type, initial, states = {} } = stateAt(chart, path) ?? {}
    const first = type === 'parallel' ? Object.keys(states) : initial === undefined ? [] : [initial]
    for (const name of first) reached.add(childPath(path, name))
    for (const { from, to } of arcs) if (from === path) reached.add(to)
    reached.add(parentPath(path))
  }
  return reached
}

/** An arc projected onto the children of one box. `from` and `to` are the children that contain its endpoints. */
export interface Step {
  readonly from: string
  readonly to: string
  readonly arc: Arc
}

export interface Flow {
  /** The happy path from the initial state to a final state. If there is none, the longest path without a failure. */
  readonly mainPath: readonly Step[]
  /** The reachable states in reverse postorder, so that only back edges lead to an earlier state. */
  readonly order: readonly string[]
}

export function flowOf(first: string, steps: readonly Step[], isEnd: (path: string) => boolean): Flow {
  const stepsFrom = (path: string) =>
    steps.filter(({ from }) => from === path).sort((a, b) => a.arc.rank - b.arc.rank)
  const tried = new Set<string>()
  let mainPath: readonly Step[] = []
  const reachesEnd = (path: string, taken: readonly Step[]): boolean => {
    tried.add(path)
    if (isEnd(path) || taken.length > mainPath.length) mainPath = taken
    return (
      isEnd(path) ||
      stepsFrom(path).some(
        step => step.arc.rank < RANKS.trouble && !tried.has(step.to) && reachesEnd(step.to, [...taken, step]),
      )
    )
  }
  reachesEnd(first, [])

  const seen = new Set<string>()
  const order: string[] = []
  const visit = (path: string): void => {
    if (seen.has(path)) return
    seen.add(path)
    for (const { to } of [...mainPath.filter(({ from }) => from === path), ...stepsFrom(path)]) visit(to)
    order.unshift(path)
  }
  visit(first)
  return { mainPath, order }
}
