import type { AnyStateMachine } from 'xstate'
import type { Address } from '../../actors/vocabulary/address.ts'
import type { CborValue } from '../../actors/vocabulary/canonical/cbor-value.ts'
import type { AnyChart, NamedRef } from '../../actors/vocabulary/chart.ts'
import type { ActorEvent, Instruction, Stamp } from '../../actors/vocabulary/instruction.ts'
import type { Action, KnownMoves, Move, Transition } from './known-moves.ts'
import type { Snapshot, Step, TimerChange } from './step.ts'

/** Names of compiled actions that are instructions begin so; their parameters are what they ask for. */
export const INSTRUCT = 'instruct.'

/** Transitions without an event that one event may lead to. */
export const EVENTLESS_MAX = 1_000

interface InstructAction {
  readonly type: string
  params(args: { readonly context: never; readonly event: never }): readonly Instruction[]
}

type CompiledAction = InstructAction | { readonly type: string; readonly params?: unknown }

/** A step of which every move was made before; undefined when XState must make it. */
export function stepAgain(
  chart: AnyChart,
  machine: AnyStateMachine,
  moves: KnownMoves,
  snapshot: Snapshot,
  event: ActorEvent,
): Step | undefined {
  const selected = machine.getTransitionData(snapshot as never, event as never)
  // One in each of several regions.
  if (selected.length > 1) return undefined
  const [only] = selected
  if (only !== undefined) {
    const move = moves.find(snapshot, only)
    return move && makeMoves(chart, moves, move, snapshot, event)
  }
  const isAtRest = eventless(chart, snapshot._nodes, snapshot.context as never, event) === undefined
  return isAtRest ? { snapshot, instructions: [], timers: [], handled: false } : undefined
}

/**
 * Moves that XState has made before, with another context: it would compute entry and exit sets, a new configuration
 * and its value once more; here the actions are run as they stand, in the same order and on the same context, and then
 * those of the eventless transitions that have become possible.
 */
function makeMoves(
  chart: AnyChart,
  moves: KnownMoves,
  first: Move,
  snapshot: Snapshot,
  event: ActorEvent,
): Step | undefined {
  const step = { instructions: [], timers: [] }
  let context = snapshot.context as never
  let made = 0
  for (let move: Move | undefined = first; move !== undefined;) {
    if (++made > EVENTLESS_MAX) return undefined
    const changed = makeMove(chart, move, context, event, step)
    if (changed === undefined) return undefined
    context = changed.context
    const { nodes, value, status }: Move['to'] = move.to
    const next: Transition | 'several' | undefined =
      status === 'active' ? eventless(chart, nodes, context, event) : undefined
    if (next === undefined) {
      const after = { ...snapshot, context, _nodes: nodes, value, status } as unknown as Snapshot
      return { snapshot: after, instructions: step.instructions, timers: step.timers, handled: true }
    }
    move = next === 'several' ? undefined : moves.findNext(move.to, next)
  }
  return undefined
}

/** Runs the actions of a move: what they ask for goes to `step`, what becomes of the context is the answer. */
function makeMove(
  chart: AnyChart,
  move: Move,
  before: never,
  event: ActorEvent,
  { instructions, timers }: { readonly instructions: Instruction[]; readonly timers: TimerChange[] },
): { readonly context: never } | undefined {
  let context = before
  for (const action of move.actions) {
    if (typeof action === 'function') {
      const change = timerChangeOf(chart, action, context)
      if (change === undefined) return undefined
      timers.push(change)
      continue
    }
    const { type, params } = action as unknown as CompiledAction
    if (type.startsWith(INSTRUCT)) {
      for (const instruction of (params as InstructAction['params'])({ context, event: event as never }))
        instructions.push(instruction)
    } else {
      const update = chart.updates[type]
      if (update === undefined) return undefined
      const changed = update(context, event as never, (params ?? {}) as never)
      context = { ...(context as object), ...(changed as object) } as never
    }
  }
  return { context }
}

/** The eventless transition that is possible now, as XState would choose it: the innermost, and the first there. */
function eventless(
  chart: AnyChart,
  nodes: Move['to']['nodes'],
  context: never,
  event: ActorEvent,
): Transition | 'several' | undefined {
  let found: Transition | undefined
  for (const node of nodes) {
    if (node.type !== 'atomic' && node.type !== 'final') continue
    for (let state: typeof node | undefined = node; state !== undefined; state = state.parent) {
      const first = state.always?.find(one => holds(chart, one.guard as NamedRef, context, event))
      if (first === undefined) continue
      if (found !== undefined && found !== first) return 'several'
      found = first as Transition
      break
    }
  }
  return found
}

/** What XState puts at the entry and the exit of a state with an `after`. */
function timerChangeOf(chart: AnyChart, action: Action, context: never): TimerChange | undefined {
  const { type, id, delay, event, sendId } = action as unknown as Partial<AfterAction>
  if (type === 'xstate.cancel' && sendId !== undefined) return { timer: 'cancel', id: sendId }
  const delayMs = typeof delay === 'string' ? chart.delays?.[delay]?.(context) : delay
  if (type !== 'xstate.raise' || id === undefined || event === undefined) return undefined
  return typeof delayMs === 'number' ? { timer: 'start', id, delayMs, event } : undefined
}

interface AfterAction {
  readonly type: string
  readonly id: string
  readonly delay: string | number
  readonly event: ActorEvent
  readonly sendId: string
}

/** As `makeMove`, for the birth of an actor. What throws there is left to XState, which keeps it in the snapshot. */
export function startAgain(
  chart: AnyChart,
  moves: KnownMoves,
  { input, at, self }: { readonly input: CborValue; readonly at: Stamp; readonly self: Address },
): Step | undefined {
  const { birth } = moves
  if (birth === undefined) return undefined
  try {
    const context = { ...(chart.initialContext(input, at, self) as object) }
    const event = { type: 'SPAWNED', at } as unknown as ActorEvent
    return makeMoves(chart, moves, birth, { ...birth.from, context } as Snapshot, event)
  } catch {
    return undefined
  }
}

function holds(chart: AnyChart, ref: NamedRef | undefined, context: never, event: ActorEvent): boolean {
  if (ref === undefined) return true
  const { type, params } = typeof ref === 'string' ? { type: ref, params: undefined } : ref
  return chart.guards[type]?.(context, event as never, (params ?? {}) as never) ?? false
}
