import type { AnyMachineSnapshot, AnyStateMachine } from 'xstate'
import type { Address } from '../../../actors/domain/address.ts'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import type { AnyStatechart, NamedRef } from '../../../actors/domain/statechart.ts'
import type { ActorEvent, Instruction, Stamp } from '../../../actors/domain/instruction.ts'
import type { Snapshot, ActorStep, TimerChange } from './step.ts'

type StateNode = AnyStateMachine['root']
export type Transition = ReturnType<AnyStateMachine['getTransitionData']>[number]

/** A compiled action: one of ours by name, or XState's action for an `after` timer. */
export type Action = StateNode['entry'][number]

/** An actor's active state nodes, as XState lists them, and their state value. */
interface Configuration {
  readonly nodes: readonly StateNode[]
  readonly value: AnyMachineSnapshot['value']
  readonly status: AnyMachineSnapshot['status']
  readonly moves: Map<Transition, CachedTransition>
}

/** The context-independent result of one transition from one configuration. */
export interface CachedTransition {
  /** Exit, transition and entry actions, in that order. */
  readonly actions: readonly Action[]
  readonly to: Configuration
}

/** XState's report of one microstep: the one that an event causes, or a following eventless one. */
export interface Microstep {
  readonly event: object
  readonly snapshot: AnyMachineSnapshot
  readonly _transitions: readonly Transition[]
}

/** The move into an actor's initial states. */
export interface InitialTransition extends CachedTransition {
  /** The initial snapshot. Only the context differs between actors. */
  readonly from: AnyMachineSnapshot
}

/**
 * Memoizes the transitions of one XState machine. The exit and entry sets of a transition depend only on the
 * statechart, and computing them is most of a step's cost. The cache is bounded by the statechart's transitions and
 * configurations. `docs/reference/benchmarks.md` has the measured savings.
 */
export class TransitionCache {
  readonly #configurations = new Map<string, Configuration>()
  readonly #byNodes = new WeakMap<readonly StateNode[], Configuration>()
  #initialTransition: InitialTransition | undefined

  get initialMove(): InitialTransition | undefined {
    return this.#initialTransition
  }

  /** A targetless transition, the most common kind, needs no earlier XState run. */
  find(from: AnyMachineSnapshot, transition: Transition): CachedTransition | undefined {
    return this.findNext(this.#configurationOf(from), transition)
  }

  findNext(configuration: Configuration, transition: Transition): CachedTransition | undefined {
    const known = configuration.moves.get(transition)
    if (known !== undefined || transition.target !== undefined || transition.reenter) return known
    if (transition.actions.length === 0) return undefined
    const move = { actions: transition.actions, to: configuration }
    configuration.moves.set(transition, move)
    return move
  }

  /** Caches the initial move, and the eventless transitions that followed it. */
  learnInitialTransition(
    machine: AnyStateMachine,
    initial: AnyMachineSnapshot,
    microsteps: readonly Microstep[],
  ): void {
    const from = microsteps.length === 0 ? initial : initialSnapshotOf(machine)
    if (from.status !== 'active') return
    const to = this.#configurationOf(from)
    this.#initialTransition ??= { actions: entriesOf(to.nodes), to, from }
    this.learn(from, microsteps)
  }

  /** Caches the moves of these consecutive microsteps. */
  learn(from: AnyMachineSnapshot, microsteps: readonly Microstep[]): void {
    // Raised events and completed regions cause further steps, which are left to XState.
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
    // An actor that stops exits all its states, innermost first.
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
    // The key preserves list order, which determines the order in which regions act.
    const name = nodes.map(({ order }) => order).join(' ')
    const configuration = this.#configurations.get(name) ?? { nodes, value, status, moves: new Map() }
    this.#configurations.set(name, configuration)
    this.#byNodes.set(nodes, configuration)
    return configuration
  }
}

/** Returns the snapshot before the first eventless transition, with an empty context. */
function initialSnapshotOf(machine: AnyStateMachine): AnyMachineSnapshot {
  return machine.resolveState({ value: {}, context: {} })
}

/**
 * Returns the state whose descendants the transition exits and enters (SCXML `getTransitionDomain`). Returns undefined
 * if the transition would exit the root.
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

/** The name prefix of compiled actions that are instructions. Their `params` compute the instructions. */
export const INSTRUCTION_PREFIX = 'instruct.'

/** Maximum number of eventless transitions per event. */
export const EVENTLESS_MAX = 1_000

interface InstructAction {
  readonly type: string
  params(args: { readonly context: never; readonly event: never }): readonly Instruction[]
}

type Fields = Readonly<Record<string, unknown>>

type CompiledAction = InstructAction | { readonly type: string; readonly params?: unknown }

/** Runs a step from cached moves. Returns undefined if XState must compute it. */
export function stepFromCache(
  chart: AnyStatechart,
  machine: AnyStateMachine,
  moves: TransitionCache,
  snapshot: Snapshot,
  event: ActorEvent,
): ActorStep | undefined {
  const selected = machine.getTransitionData(snapshot as never, event as never)
  // Several parallel regions have a transition.
  if (selected.length > 1) return undefined
  const [only] = selected
  if (only !== undefined) {
    const move = moves.find(snapshot, only)
    return move && runCachedTransitions(chart, moves, move, snapshot, event)
  }
  const isAtRest = eventless(chart, snapshot._nodes, snapshot.context as never, event) === undefined
  return isAtRest ? { snapshot, instructions: [], timers: [], handled: false } : undefined
}

/**
 * Replays cached moves with a new context, without recomputing the entry and exit sets or the configuration. It runs
 * the actions in the same order and on the same context as XState, and then follows any enabled eventless transitions.
 */
function runCachedTransitions(
  chart: AnyStatechart,
  moves: TransitionCache,
  first: CachedTransition,
  snapshot: Snapshot,
  event: ActorEvent,
): ActorStep | undefined {
  const step = { instructions: [], timers: [] }
  let context = snapshot.context as never
  let made = 0
  for (let move: CachedTransition | undefined = first; move !== undefined;) {
    if (++made > EVENTLESS_MAX) return undefined
    const changed = runCachedTransition(chart, move, context, event, step)
    if (changed === undefined) return undefined
    context = changed.context
    const { nodes, status }: Configuration = move.to
    const next: Transition | 'several' | undefined =
      status === 'active' ? eventless(chart, nodes, context, event) : undefined
    if (next === undefined) {
      const after = snapshotAt(move.to, context, snapshot)
      return { snapshot: after, instructions: step.instructions, timers: step.timers, handled: true }
    }
    move = next === 'several' ? undefined : moves.findNext(move.to, next)
  }
  return undefined
}

/** Lists the fields in XState's order, so that all snapshots share one shape. A spread slows the fold by a fifth. */
function snapshotAt({ nodes, value, status }: Configuration, context: never, from: Snapshot): Snapshot {
  const { output, error, machine, tags, children, historyValue, matches, hasTag, can, getMeta, toJSON } = from
  return {
    status,
    output,
    error,
    machine,
    context,
    _nodes: nodes,
    value,
    tags,
    children,
    historyValue,
    matches,
    hasTag,
    can,
    getMeta,
    toJSON,
  } as unknown as Snapshot
}

/** Runs the actions of a move. Appends their instructions and timers to the step, and returns the new context. */
function runCachedTransition(
  chart: AnyStatechart,
  move: CachedTransition,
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
    if (type.startsWith(INSTRUCTION_PREFIX)) {
      for (const instruction of (params as InstructAction['params'])({ context, event: event as never }))
        instructions.push(instruction)
    } else {
      const update = chart.updates[type]
      if (update === undefined) return undefined
      const changed = update(context, event as never, (params ?? {}) as never)
      if (changes(context, changed)) context = { ...(context as object), ...(changed as object) } as never
    }
  }
  return { context }
}

/** An event to a wide job's hundreds of waits often changes none. Their contexts, and the cached views, then stay. */
function changes(context: Fields, fields: Fields): boolean {
  for (const name in fields) if (!Object.is(context[name], fields[name]) || !(name in context)) return true
  return false
}

/** Selects the enabled eventless transition as XState does: the first one in the innermost state. */
function eventless(
  chart: AnyStatechart,
  nodes: CachedTransition['to']['nodes'],
  context: never,
  event: ActorEvent,
): Transition | 'several' | undefined {
  let found: Transition | undefined
  for (const node of nodes) {
    if (node.type !== 'atomic' && node.type !== 'final') continue
    for (let state: typeof node | undefined = node; state !== undefined; state = state.parent) {
      const first = state.always?.find(one => guardPasses(chart, one.guard as NamedRef, context, event))
      if (first === undefined) continue
      if (found !== undefined && found !== first) return 'several'
      found = first as Transition
      break
    }
  }
  return found
}

/** Interprets the actions that XState adds to the entry and exit of a state with `after`. */
function timerChangeOf(chart: AnyStatechart, action: Action, context: never): TimerChange | undefined {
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

/**
 * Starts an actor from cached moves. If anything throws, it defers to XState, which stores the error in the snapshot.
 */
export function startFromCache(
  chart: AnyStatechart,
  moves: TransitionCache,
  { input, at, self }: { readonly input: CborValue; readonly at: Stamp; readonly self: Address },
): ActorStep | undefined {
  const { initialMove: birth } = moves
  if (birth === undefined) return undefined
  try {
    const context = { ...(chart.initialContext(input, at, self) as object) }
    const event = { type: 'SPAWNED', at } as unknown as ActorEvent
    return runCachedTransitions(chart, moves, birth, { ...birth.from, context } as Snapshot, event)
  } catch {
    return undefined
  }
}

function guardPasses(
  chart: AnyStatechart,
  ref: NamedRef | undefined,
  context: never,
  event: ActorEvent,
): boolean {
  if (ref === undefined) return true
  const { type, params } = typeof ref === 'string' ? { type: ref, params: undefined } : ref
  return chart.guards[type]?.(context, event as never, (params ?? {}) as never) ?? false
}
