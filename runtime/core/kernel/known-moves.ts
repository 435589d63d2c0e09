import type { AnyMachineSnapshot, AnyStateMachine } from 'xstate'
import type { Address } from '../../../actors/vocabulary/address.ts'
import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import type { AnyChart, NamedRef } from '../../../actors/vocabulary/chart.ts'
import type { ActorEvent, Instruction, Stamp } from '../../../actors/vocabulary/instruction.ts'
import type { Snapshot, ActorStep, TimerChange } from './step.ts'

type StateNode = AnyStateMachine['root']
export type Transition = ReturnType<AnyStateMachine['getTransitionData']>[number]

/** An action as a compiled chart has it: ours by name, or XState's own for the timers of an `after`. */
export type Action = StateNode['entry'][number]

/** The states that an actor is in, as XState lists them, and the value that it gives them. */
interface Configuration {
  readonly nodes: readonly StateNode[]
  readonly value: AnyMachineSnapshot['value']
  readonly status: AnyMachineSnapshot['status']
  readonly moves: Map<Transition, Move>
}

/** What taking a transition from one configuration does, whatever the context. */
export interface Move {
  /** On the way out, of the transition itself, and on the way in, in that order. */
  readonly actions: readonly Action[]
  readonly to: Configuration
}

/** As XState tells of each: of a step that an event causes, and of the eventless ones that follow. */
export interface Microstep {
  readonly event: object
  readonly snapshot: AnyMachineSnapshot
  readonly _transitions: readonly Transition[]
}

/** Into the first states of an actor. */
export interface Birth extends Move {
  /** An actor that was just born, of which all but the context is as with every other. */
  readonly from: AnyMachineSnapshot
}

/**
 * The moves of one machine that XState has made before. Which states a transition leaves and enters follows from the
 * chart alone, and working it out is most of what a step costs: so it is asked for once, and then remembered. There are
 * at most as many as the chart has transitions and configurations. Without them the same journal takes 2.5 times as
 * long to fold (`shortcutsWorth` of `node build/runtime/core/leader/kernel.bench.js`).
 */
export class KnownMoves {
  readonly #configurations = new Map<string, Configuration>()
  readonly #byNodes = new WeakMap<readonly StateNode[], Configuration>()
  #birth: Birth | undefined

  get birth(): Birth | undefined {
    return this.#birth
  }

  /** The commonest move by far leaves no state: that one is known from the beginning. */
  find(from: AnyMachineSnapshot, transition: Transition): Move | undefined {
    return this.findNext(this.#configurationOf(from), transition)
  }

  findNext(configuration: Configuration, transition: Transition): Move | undefined {
    const known = configuration.moves.get(transition)
    if (known !== undefined || transition.target !== undefined || transition.reenter) return known
    if (transition.actions.length === 0) return undefined
    const move = { actions: transition.actions, to: configuration }
    configuration.moves.set(transition, move)
    return move
  }

  /** XState has made an actor, and taken the eventless transitions that were possible then. */
  learnBirth(machine: AnyStateMachine, born: AnyMachineSnapshot, microsteps: readonly Microstep[]): void {
    const from = microsteps.length === 0 ? born : firstStatesOf(machine)
    if (from.status !== 'active') return
    const to = this.#configurationOf(from)
    this.#birth ??= { actions: entriesOf(to.nodes), to, from }
    this.learn(from, microsteps)
  }

  /** XState has made these steps, one after the other. */
  learn(from: AnyMachineSnapshot, microsteps: readonly Microstep[]): void {
    // What a transition raises, or the end of a region, makes steps of its own: they are left to XState.
    if (microsteps.some(({ event }) => event !== microsteps[0]?.event)) return
    let before = from
    for (const { snapshot, _transitions: taken } of microsteps) {
      const [only] = taken
      if (only !== undefined && taken.length === 1) this.#learnOne(before, only, snapshot)
      before = snapshot
    }
  }

  #learnOne(from: AnyMachineSnapshot, transition: Transition, after: AnyMachineSnapshot): void {
    if (after.status !== 'active' && after.status !== 'done') return
    const domain = domainOf(transition)
    if (domain === undefined) return
    const { nodes, moves } = this.#configurationOf(from)
    const to = this.#configurationOf(after)
    const left = nodes.filter(node => isBelow(node, domain)).sort((a, b) => b.order - a.order)
    const entered = to.nodes.filter(node => isBelow(node, domain))
    // An actor that has come to its end leaves all its states, the innermost first.
    const over = to.status === 'done' ? [...to.nodes].sort((a, b) => b.order - a.order) : []
    const actions = [
      ...left.flatMap(node => node.exit),
      ...transition.actions,
      ...entriesOf(entered),
      ...over.flatMap(node => node.exit),
    ]
    moves.set(transition, { actions, to })
  }

  #configurationOf({ _nodes: nodes, value, status }: AnyMachineSnapshot): Configuration {
    const known = this.#byNodes.get(nodes)
    if (known !== undefined) return known
    // In the order of the list: it decides in which order regions act.
    const name = nodes.map(({ order }) => order).join(' ')
    const configuration = this.#configurations.get(name) ?? { nodes, value, status, moves: new Map() }
    this.#configurations.set(name, configuration)
    this.#byNodes.set(nodes, configuration)
    return configuration
  }
}

/** An actor before its first eventless transition, with no context yet. */
function firstStatesOf(machine: AnyStateMachine): AnyMachineSnapshot {
  return machine.resolveState({ value: {}, context: {} })
}

/**
 * The state below which everything is left and entered (SCXML, `getTransitionDomain`); undefined where the chart's root
 * itself would be.
 */
function domainOf({ source, target, reenter }: Transition): StateNode | undefined {
  const [only] = target ?? []
  if (only === undefined || target?.length !== 1) return undefined
  if (!reenter && (only === source || isBelow(only, source))) return source
  let domain = only.parent
  while (domain !== undefined && !isBelow(source, domain)) domain = domain.parent
  return domain
}

function isBelow(node: StateNode, ancestor: StateNode): boolean {
  for (let above = node.parent; above !== undefined; above = above.parent) if (above === ancestor) return true
  return false
}

function entriesOf(nodes: readonly StateNode[]): Action[] {
  return [...nodes].sort((a, b) => a.order - b.order).flatMap(node => node.entry)
}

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
): ActorStep | undefined {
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
): ActorStep | undefined {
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
): ActorStep | undefined {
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
