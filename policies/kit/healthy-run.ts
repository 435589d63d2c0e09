// Follows a policy's statechart through a rollout in which nothing fails.

import { isRepeating, isStepWave, type WaveSize } from '../../actors/domain/cohort.ts'
import {
  childPath,
  operandsOf,
  parentPath,
  stateAt,
  targetPath,
  transitionsIn,
  typeOf,
} from '../../actors/domain/statechart-parts.ts'
import type { NamedRef, StateConfig, TransitionConfig } from '../../actors/domain/statechart.ts'
import type { PolicyContext } from '../vocabulary/context.ts'
import { guardHolds } from '../vocabulary/guards.ts'
import { type OfferTo, waveListOf } from '../vocabulary/intents.ts'

type Options = PolicyContext['options']

export interface ExpectedWave {
  readonly to: WaveSize
  /** The number of offers so far. */
  readonly number: number
  /** The offer's list of waves as JSON, and the index in that list. */
  readonly list: string
  readonly entry: number
  /** The index in that list once its repeating waves are expanded. */
  readonly index: number
  readonly round?: (typeof ROUNDS)[number]
  readonly isRest?: boolean
  readonly isLast: boolean
  readonly leavesNodes: boolean
  /** Only with known nodes: how many were offered the candidate so far, and whether `empty-wave` holds. */
  readonly reached?: number
  readonly isEmpty?: boolean
}

/** Returns the wave of an offer. */
export type NextWave<Wave> = (offer: OfferTo, before: Wave | undefined) => Wave

/** One transition of the run, and its result. */
export interface Move<Wave = ExpectedWave> {
  readonly before?: Move<Wave>
  /** The state that has the transition. */
  readonly from: string
  readonly event?: string
  readonly delay?: string
  readonly guard?: NamedRef | undefined
  readonly actions: readonly NamedRef[]
  /** The paths of the active states, outermost first. */
  readonly active: readonly string[]
  readonly wave: Wave | undefined
}

/** Three rounds of a repeating wave distinguish what happens once, each time and afterwards. */
const ROUNDS = ['first', 'middle', 'last'] as const
/** Enough for the longest list of waves. */
const MOVES_MAX = 10_000
const TRUE_WHEN_HEALTHY = new Set([
  'every-node-staged',
  'every-live-node-applied',
  'every-live-node-answered',
  'quorum-applied',
  'offered-applied',
  'offered-baked',
  'calendar-open',
])

/** Returns the moves of a run without knowing the group's nodes. */
export function healthyRun(chart: StateConfig, options: Options): readonly Move[] {
  return healthyRunWith<ExpectedWave>(chart, options, (offer, before) => nextWave(offer, options, before))
}

/** Returns the moves to the commit or the next policy. Returns none if it finds no such run. */
export function healthyRunWith<Wave extends ExpectedWave>(
  chart: StateConfig,
  options: Options,
  next: NextWave<Wave>,
): readonly Move<Wave>[] {
  const active = enteredStates(chart, '', '')
  const actions = actionsOf(chart, active, 'entry')
  const open: Move<Wave>[] = [{ from: '', active, actions, wave: waveAfter(actions, next, undefined) }]
  const seen = new Set<string>()
  for (let move = open.pop(); move !== undefined && seen.size < MOVES_MAX; move = open.pop()) {
    const key = JSON.stringify([move.active, move.wave?.list, move.wave?.index, move.wave?.reached])
    const types = move.actions.map(typeOf)
    if (seen.has(key) || types.includes('rollback')) continue
    seen.add(key)
    if (types.includes('finish') || types.includes('proceed')) return movesTo(move)
    open.push(...nextMoves(chart, options, next, move).toReversed())
  }
  return []
}

function movesTo<Wave>(last: Move<Wave>): readonly Move<Wave>[] {
  const moves: Move<Wave>[] = []
  for (let move: Move<Wave> | undefined = last; move !== undefined; move = move.before) moves.push(move)
  return moves.toReversed()
}

/** Returns the possible moves, most likely first. An outer timer is the wait, and an inner one only polls. */
function nextMoves<Wave extends ExpectedWave>(
  chart: StateConfig,
  options: Options,
  next: NextWave<Wave>,
  before: Move<Wave>,
): Move<Wave>[] {
  const states = before.active.map(from => ({ from, ...stateAt(chart, from) }))
  const take = (
    given: StateConfig['always'],
    cause: Pick<Move, 'from' | 'event' | 'delay'>,
  ): Move<Wave>[] => {
    const transition = transitionsIn(given).find(({ guard }) => holds(guard, options, before.wave))
    if (transition?.target === undefined) return []
    const result = follow(chart, before.active, cause.from, transition)
    return [
      {
        ...cause,
        ...result,
        before,
        guard: transition.guard,
        wave: waveAfter(result.actions, next, before.wave),
      },
    ]
  }
  const onEvent = (event: string) =>
    states.toReversed().flatMap(({ from, on }) => take(on?.[event], { from, event }))
  const timers = states.flatMap(({ from, after = {} }) =>
    Object.entries(after).flatMap(([delay, given]) => take(given, { from, delay })),
  )
  const pauses = ({ actions }: Move<Wave>) => actions.map(typeOf).includes('pause')
  return [
    ...states.toReversed().flatMap(({ from, always }) => take(always, { from })),
    ...['FACTS', 'CHECKED', 'CALENDAR'].flatMap(onEvent),
    ...timers.filter(move => !pauses(move)),
    ...['PROMOTE', 'RESUME'].flatMap(onEvent),
    ...timers.filter(pauses),
  ]
}

function follow(chart: StateConfig, active: readonly string[], from: string, transition: TransitionConfig) {
  const to = targetPath(from, String(transition.target))
  let scope = from
  while (scope !== '' && !isBelow(to, scope)) scope = parentPath(scope)
  const left = active.filter(path => isBelow(path, scope))
  const entered = enteredStates(chart, scope, to).slice(1)
  return {
    active: [...active.filter(path => !left.includes(path)), ...entered],
    actions: [
      ...actionsOf(chart, left.toReversed(), 'exit'),
      ...[transition.actions ?? []].flat(),
      ...actionsOf(chart, entered, 'entry'),
    ],
  }
}

function isBelow(path: string, outer: string): boolean {
  return path !== outer && path.startsWith(childPath(outer, ''))
}

function enteredStates(chart: StateConfig, path: string, target: string): readonly string[] {
  const { type, initial = '', states = {} } = stateAt(chart, path) ?? {}
  const children = Object.keys(states).map(name => childPath(path, name))
  const chosen =
    children.find(child => child === target || isBelow(target, child)) ?? childPath(path, initial)
  const entered = children.filter(child => type === 'parallel' || child === chosen)
  return [path, ...entered.flatMap(child => enteredStates(chart, child, target))]
}

function actionsOf(chart: StateConfig, paths: readonly string[], key: 'entry' | 'exit'): readonly NamedRef[] {
  return paths.flatMap(path => stateAt(chart, path)?.[key] ?? [])
}

function holds(guard: NamedRef | undefined, options: Options, wave: ExpectedWave | undefined): boolean {
  if (guard === undefined) return true
  const operands = operandsOf(guard)?.map(one => holds(one, options, wave)) ?? []
  switch (typeOf(guard)) {
    case 'and':
      return !operands.includes(false)
    case 'or':
      return operands.includes(true)
    case 'not':
      return !operands[0]
    case 'first-wave':
      return wave?.number === 1
    case 'last-wave':
      return wave?.isLast === true
    case 'rest-wave':
      return wave?.isRest === true
    case 'empty-wave':
      return wave?.isEmpty === true
    case 'nodes-remain':
      return wave?.leavesNodes !== false
    case 'option-is':
    case 'option-given':
    case 'verdict-is':
      return guardHolds(guard, { options, verdict: 'passed' } as PolicyContext, undefined)
    default:
      return TRUE_WHEN_HEALTHY.has(typeOf(guard))
  }
}

function waveAfter<Wave>(actions: readonly NamedRef[], next: NextWave<Wave>, before: Wave | undefined) {
  let wave = before
  for (const action of actions)
    if (typeof action === 'object' && action.type === 'offer')
      wave = next((action.params?.['to'] ?? '100%') as OfferTo, wave)
  return wave
}

function nextWave(offer: OfferTo, options: Options, before: ExpectedWave | undefined): ExpectedWave {
  const { waves, hasRest } = waveListOf(options, offer)
  const list = JSON.stringify(waves)
  const expanded = waves.flatMap((to, entry): Pick<ExpectedWave, 'to' | 'entry' | 'round'>[] =>
    isRepeating(to) ? ROUNDS.map(round => ({ to, entry, round })) : [{ to, entry }],
  )
  const repeats = waves.some(isRepeating)
  const offers = before?.number ?? 0
  const isListed = typeof offer === 'object' && 'nextOf' in offer
  const continued = before?.list === list ? before.index + 1 : 0
  const index = Math.min(expanded.length, repeats || hasRest ? continued : isListed ? offers : 0)
  const wave = expanded[index] ?? { to: '100%', entry: waves.length, isRest: hasRest }
  const isLast = index >= expanded.length - 1
  const reachesAll = wave.to === '100%' || (isLast && isStepWave(wave.to) && wave.to.where === undefined)
  return {
    ...wave,
    number: offers + 1,
    list,
    index,
    isLast,
    leavesNodes: !reachesAll && (hasRest || !repeats || !isLast),
  }
}
