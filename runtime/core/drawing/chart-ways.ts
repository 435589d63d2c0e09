import {
  childPath,
  operandsOf,
  parentPath,
  refText,
  targetPath,
  transitionsIn,
  typeOf,
} from '../../../actors/vocabulary/chart-parts.ts'
import type { NamedRef, StateConfig, TransitionConfig } from '../../../actors/vocabulary/chart.ts'
import type { PolicyContext } from '../../../policies/vocabulary/context.ts'
import { guardHolds } from '../../../policies/vocabulary/guards.ts'

/** Which way through a chart is the usual one. It is read from the chart and its options, not counted in rollouts. */

export type Options = Readonly<Record<string, unknown>>

/** All transitions from one state to another. The root, whose transitions leave any state, has the empty path. */
export interface Way {
  readonly id: string
  readonly from: string
  readonly to: string
  /** A line for each transition, the likeliest first: `after bake`, `[too-many-failed]`. Empty text: at once. */
  readonly when: readonly string[]
  /** That of its likeliest transition, as in `RANKS`. */
  readonly rank: number
}

/** From the likeliest transition to one that the options rule out. */
export const RANKS = { plain: 0, byPerson: 1, trouble: 2, ruledOut: 3 } as const
/** Charts do not mark what goes wrong, but their events, guards, actions and states name it. */
const TROUBLE =
  /abort|cancel|conflict|degrad|delet|discard|drain|expir|fail|frozen|gone|inconclusive|lost|no-nodes|offline|out-of-reach|paus|refus|reject|remov|restor|revok|roll.?back|rolled|supersed|suspect|undone|unknown|withdraw/i

/** Every way of a chart, in the order of its states. Transitions that leave no state are none. */
export function waysOf(state: StateConfig, options?: Options, path = ''): readonly Way[] {
  const tables = [
    ['', state.always] as const,
    ...Object.entries(state.on ?? {}),
    ...Object.entries(state.after ?? {}).map(([delay, one]) => [`after ${delay}`, one] as const),
  ]
  const moves = tables.flatMap(([event, given]) =>
    transitionsIn(given).flatMap((one, index, all) => {
      if (typeof one.target !== 'string') return []
      const isRuledOut =
        decided(one.guard, options) === false ||
        all.slice(0, index).some(({ guard }) => decided(guard, options) === true)
      const text = `${event}${one.guard === undefined ? '' : ` [${refText(one.guard)}]`}`.trim()
      return [
        { to: targetPath(path, one.target), text, rank: isRuledOut ? RANKS.ruledOut : rankOf(event, one) },
      ]
    }),
  )
  const own = [...new Set(moves.map(({ to }) => to))].map((to): Way => {
    const same = moves.filter(move => move.to === to).sort((a, b) => a.rank - b.rank)
    const when = [...new Set(same.map(({ text }) => text))]
    return { id: `${path}>${to}`, from: path, to, when, rank: same[0]?.rank ?? RANKS.plain }
  })
  const inner = Object.entries(state.states ?? {})
  return [...own, ...inner.flatMap(([name, child]) => waysOf(child, options, childPath(path, name)))]
}

function rankOf(event: string, { guard, target, actions = [] }: TransitionConfig): number {
  const names = [event, String(target), ...[actions].flat().map(typeOf)]
  // `not any-rejected` names trouble, and means its absence.
  const condition = guard === undefined ? '' : refText(guard).replaceAll(/\bnot (\([^)]*\)|\S+)/g, '')
  if ([...names, condition].some(name => TROUBLE.test(name))) return RANKS.trouble
  return event === 'PROMOTE' ? RANKS.byPerson : RANKS.plain
}

/** What the options alone make of a guard; undefined where it depends on what happens. */
function decided(guard: NamedRef | undefined, options: Options | undefined): boolean | undefined {
  if (guard === undefined) return true
  if (options === undefined || !asksOnlyOptions(guard)) return undefined
  return guardHolds(guard, { options } as PolicyContext, undefined)
}

function asksOnlyOptions(guard: NamedRef): boolean {
  return operandsOf(guard)?.every(asksOnlyOptions) ?? ['option-is', 'option-given'].includes(typeOf(guard))
}

/** Paths of the states that a chart could come to, and never does with these options. */
export function switchedOff(chart: StateConfig, options: Options): readonly string[] {
  const ways = waysOf(chart, options)
  const open = reachedBy(
    chart,
    ways.filter(({ rank }) => rank < RANKS.ruledOut),
  )
  return [...reachedBy(chart, ways)].filter(path => !open.has(path))
}

function reachedBy(chart: StateConfig, ways: readonly Way[]): ReadonlySet<string> {
  const reached = new Set([''])
  for (const path of reached) {
    const { type, initial, states = {} } = stateAt(chart, path) ?? {}
    const first = type === 'parallel' ? Object.keys(states) : initial === undefined ? [] : [initial]
    for (const name of first) reached.add(childPath(path, name))
    for (const { from, to } of ways) if (from === path) reached.add(to)
    reached.add(parentPath(path))
  }
  return reached
}

export function stateAt(chart: StateConfig, path: string): StateConfig | undefined {
  const names = path === '' ? [] : path.split('.')
  return names.reduce<StateConfig | undefined>((outer, name) => outer?.states?.[name], chart)
}

/** A way as it is seen among the states within one box: `from` and `to` are those that hold its ends. */
export interface Step {
  readonly from: string
  readonly to: string
  readonly way: Way
}

export interface Course {
  /** From the first state to an end, without trouble; where no end is reached so, as far as it goes. */
  readonly usual: readonly Step[]
  /** The states that are reached, so that only a step that goes back leads to an earlier one. */
  readonly order: readonly string[]
}

export function courseOf(first: string, steps: readonly Step[], isEnd: (path: string) => boolean): Course {
  const stepsFrom = (path: string) =>
    steps.filter(({ from }) => from === path).sort((a, b) => a.way.rank - b.way.rank)
  const tried = new Set<string>()
  let usual: readonly Step[] = []
  const reachesEnd = (path: string, taken: readonly Step[]): boolean => {
    tried.add(path)
    if (isEnd(path) || taken.length > usual.length) usual = taken
    return (
      isEnd(path) ||
      stepsFrom(path).some(
        step => step.way.rank < RANKS.trouble && !tried.has(step.to) && reachesEnd(step.to, [...taken, step]),
      )
    )
  }
  reachesEnd(first, [])

  const seen = new Set<string>()
  const order: string[] = []
  const visit = (path: string): void => {
    if (seen.has(path)) return
    seen.add(path)
    for (const { to } of [...usual.filter(({ from }) => from === path), ...stepsFrom(path)]) visit(to)
    order.unshift(path)
  }
  visit(first)
  return { usual, order }
}
