import { type AnyStateMachine, assign, createMachine } from 'xstate'
import type {
  AnyStatechart,
  NamedRef,
  StateConfig,
  TransitionConfig,
} from '../../../actors/domain/statechart.ts'
import { ROOT_TARGET } from '../../../actors/domain/statechart-parts.ts'
import type { ActorEvent, Instruction, Stamp } from '../../../actors/domain/instruction.ts'
import type { Address } from '../../../actors/domain/address.ts'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import {
  EVENTLESS_MAX,
  INSTRUCTION_PREFIX,
  TransitionCache,
  type Microstep,
  startFromCache,
  stepFromCache,
} from './transition-cache.ts'
import { InterceptedStep } from './intercepted-step.ts'
import type { Snapshot, ActorStep, TimerChange } from './step.ts'

/**
 * Runs a statechart as a pure function on XState. Only this module, `transition-cache.ts` and `intercepted-step.ts`
 * depend on XState's internals.
 *
 * It calls `transition` with one reused scope, which is about 5 times faster than the exported function
 * that builds an actor system per call. XState's mailbox, clock, invoke and spawn are not used, because restored
 * actors would lose timers and rerun invokes (statelyai/xstate#5331, #4860). XState is pinned to 5.33, and
 * `machine.test.ts` tests the internal signature.
 */
export interface StatechartMachine {
  readonly chart: AnyStatechart
  start(input: CborValue, at: Stamp, self: Address): ActorStep
  /** Returns the snapshot after `event`, the resulting instructions, and whether a transition ran. */
  step(snapshot: Snapshot, event: ActorEvent, at: Stamp): ActorStep
  restore(stored: StoredSnapshot): Snapshot
}

/** The persistent, plain-data part of a snapshot. */
export interface StoredSnapshot {
  readonly value: CborValue
  readonly context: CborValue
  readonly done: boolean
}

/** Disabling `shortcuts` bypasses the transition cache for comparison. The results are identical. */
export function createMachineOf(chart: AnyStatechart, { shortcuts = true } = {}): StatechartMachine {
  const machine = compile(chart)
  const moves = shortcuts ? new TransitionCache() : undefined
  const transition: StatechartMachine['step'] = (snapshot, event, at) => {
    if (snapshot.status !== 'active') return { snapshot, instructions: [], timers: [], handled: false }
    const stamped = { ...event, at } as unknown as ActorEvent
    const cached = moves && stepFromCache(chart, machine, moves, snapshot, stamped)
    if (cached !== undefined) return cached
    const after = run(scope => machine.transition(snapshot, stamped as never, scope))
    // XState returns the same object if no transition ran. Calling `can` first would evaluate guards twice.
    if (after.snapshot === snapshot && executedActions.length === 0) return { ...after, handled: false }
    moves?.learn(snapshot, microsteps)
    return after
  }
  return {
    chart,
    start(input, at, self) {
      const cached = moves?.initialMove && startFromCache(chart, moves, { input, at, self })
      if (cached !== undefined) return cached
      const initial = run(scope => machine.getInitialSnapshot(scope, { input, at, self }))
      moves?.learnInitialTransition(machine, initial.snapshot, microsteps)
      return initial
    },
    step(snapshot, event, at) {
      if (chart.intercept === undefined || snapshot.status !== 'active')
        return transition(snapshot, event, at)
      const step = new InterceptedStep(chart, snapshot, at.fold, (from, next) => transition(from, next, at))
      chart.intercept(step, event)
      return step
    },
    restore: stored =>
      machine.resolveState({
        value: restoreRegionOrder(chart.config, stored.value) as string,
        context: stored.context,
        status: stored.done ? 'done' : 'active',
      }),
  }
}

/**
 * Restores the statechart's region order in a stored state value, which has canonical CBOR order. Parallel regions act
 * in the order of the value, so an actor would otherwise send messages in a different order after a restart.
 */
function restoreRegionOrder(state: StateConfig | undefined, value: CborValue | undefined): CborValue {
  if (value === undefined || value === null || typeof value !== 'object') return value ?? null
  const members = value as Readonly<Record<string, CborValue>>
  const ordered: Record<string, CborValue> = {}
  for (const [name, child] of Object.entries(state?.states ?? {}))
    if (Object.hasOwn(members, name)) ordered[name] = restoreRegionOrder(child, members[name])
  return ordered
}

export function toStoredSnapshot(snapshot: Snapshot): StoredSnapshot {
  return {
    value: snapshot.value as CborValue,
    context: snapshot.context as CborValue,
    done: snapshot.status === 'done',
  }
}

type Scope = Parameters<AnyStateMachine['transition']>[2]

interface ExecutedAction {
  readonly type: string
  readonly params?: unknown
}

/**
 * The actions of the current transition. One shared array suffices, because a fold is synchronous and not reentrant.
 */
const executedActions: ExecutedAction[] = []
/** The microsteps of the current transition. All but the first are eventless. */
let microsteps: Microstep[] = []

const noop = (): void => {}

// The actor scope that XState requires. In pure use, only `actionExecutor` matters. `self` and `system` supply IDs
// that our statecharts never use.
const scope = {
  self: { id: '', sessionId: '', send: noop, getSnapshot: noop },
  id: '',
  sessionId: '',
  logger: noop,
  defer: noop,
  stopChild: noop,
  emit: noop,
  system: {
    _sendInspectionEvent: (microstep: Microstep) => void microsteps.push(microstep),
    _relay: noop,
    _bookId: () => '',
    _unregister: noop,
  },
  actionExecutor(action: ExecutedAction) {
    executedActions.push(action)
  },
} as unknown as Scope

function run(transition: (scope: Scope) => Snapshot): ActorStep {
  executedActions.length = 0
  microsteps = []
  const snapshot = transition(scope)
  const instructions: Instruction[] = []
  const timers: TimerChange[] = []
  for (const action of executedActions) collectAction(action, instructions, timers)
  return { snapshot, instructions, timers, handled: true }
}

function collectAction(action: ExecutedAction, instructions: Instruction[], timers: TimerChange[]): void {
  if (action.type === 'xstate.raise') {
    const { id, delay, event } = action.params as { id: string; delay?: number; event: ActorEvent }
    // XState has already processed an undelayed event within the same macrostep.
    if (delay !== undefined) timers.push({ timer: 'start', id, delayMs: delay, event })
  } else if (action.type === 'xstate.cancel') {
    timers.push({ timer: 'cancel', id: (action.params as { sendId: string }).sendId })
  } else if (Array.isArray(action.params)) {
    for (const instruction of action.params) instructions.push(instruction as Instruction)
  }
}

/** Converts XState's init event to a stamped `SPAWNED` event. */
function toStatechartEvent(event: { readonly type: string; readonly input?: { readonly at: Stamp } }): never {
  return (event.type === 'xstate.init' ? { type: 'SPAWNED', at: event.input?.at } : event) as never
}

interface Args {
  readonly context: never
  readonly event: never
}

function compile(chart: AnyStatechart): AnyStateMachine {
  const guards: Record<string, (args: Args, params: unknown) => boolean> = {}
  for (const [name, guard] of Object.entries(chart.guards)) {
    guards[name] = ({ context, event }, params) =>
      guard(context, toStatechartEvent(event), (params ?? {}) as never)
  }
  const actions: Record<string, unknown> = {}
  for (const [name, update] of Object.entries(chart.updates)) {
    actions[name] = assign(((args: Args, params: unknown) =>
      update(args.context, toStatechartEvent(args.event), (params ?? {}) as never)) as never)
  }
  const delays: Record<string, unknown> = {}
  for (const [name, delay] of Object.entries(chart.delays ?? {})) {
    delays[name] = ({ context }: Args) => delay(context)
  }
  const config = {
    ...compileState(chart, chart.config),
    id: idOf(chart),
    // An eventless loop faults its input instead of hanging the fold.
    options: { maxIterations: EVENTLESS_MAX },
    context: ({ input }: { input: { input: CborValue; at: Stamp; self: Address } }) =>
      chart.initialContext(input.input, input.at, input.self),
  }
  return createMachine(config as never, { guards, actions, delays } as never) as AnyStateMachine
}

/** The ID is part of stored timer IDs. It omits the config that a custom statechart's name contains. */
function idOf({ name }: AnyStatechart): string {
  const at = name.indexOf('@{')
  return (at < 0 ? name : name.slice(0, at)).replaceAll('.', '-')
}

/** Replaces each instruction name with an action whose `params` compute the instruction. */
function compileState(chart: AnyStatechart, state: StateConfig): Record<string, unknown> {
  const compiled: Record<string, unknown> = { ...state }
  if (state.entry !== undefined) compiled['entry'] = compileActions(chart, state.entry)
  if (state.exit !== undefined) compiled['exit'] = compileActions(chart, state.exit)
  if (state.always !== undefined) compiled['always'] = compileTransitions(chart, state.always)
  for (const field of ['on', 'after'] as const) {
    const table = state[field]
    if (table === undefined) continue
    compiled[field] = mapValues(table, transitions => compileTransitions(chart, transitions))
  }
  if (state.states !== undefined)
    compiled['states'] = mapValues(state.states, child => compileState(chart, child))
  return compiled
}

function compileTransitions(chart: AnyStatechart, transitions: NonNullable<StateConfig['always']>): unknown {
  if (typeof transitions === 'string') return transitions.replace(ROOT_TARGET, `#${idOf(chart)}`)
  if (Array.isArray(transitions)) return transitions.map(one => compileTransitions(chart, one))
  const one = transitions as TransitionConfig
  if (one.guard !== undefined) assertKnown(chart, chart.guards, one.guard, 'guard')
  return {
    ...one,
    ...(typeof one.target === 'string' && { target: compileTransitions(chart, one.target) }),
    ...(one.actions !== undefined && { actions: compileActions(chart, one.actions) }),
  }
}

function compileActions(chart: AnyStatechart, refs: NamedRef | readonly NamedRef[]): unknown[] {
  return (Array.isArray(refs) ? refs : [refs]).flatMap((ref: NamedRef) => {
    const { type, params } = typeof ref === 'string' ? { type: ref, params: undefined } : ref
    const instruct = chart.instructions[type]
    const update = params === undefined ? { type } : { type, params }
    if (instruct === undefined) {
      assertKnown(chart, chart.updates, ref, 'action')
      return [update]
    }
    const instruction = {
      type: `${INSTRUCTION_PREFIX}${type}`,
      params: ({ context, event }: Args) => {
        const result = instruct(context, toStatechartEvent(event), (params ?? {}) as never)
        return Array.isArray(result) ? result : [result]
      },
    }
    // A name may be both an instruction and an update. The instruction sees the context before the update.
    return Object.hasOwn(chart.updates, type) ? [instruction, update] : [instruction]
  })
}

function assertKnown(chart: AnyStatechart, table: object, ref: NamedRef, what: string): void {
  const name = typeof ref === 'string' ? ref : ref.type
  if (!Object.hasOwn(table, name))
    throw new TypeError(`chart ${chart.name} names the unknown ${what} ${name}`)
}

function mapValues<In, Out>(
  table: Readonly<Record<string, In>>,
  map: (value: In) => Out,
): Record<string, Out> {
  return Object.fromEntries(Object.entries(table).map(([key, value]) => [key, map(value)]))
}

/**
 * Statecharts by name (`job@1`). An actor keeps the version that it was created with, and new actors use the newest.
 */
export interface StatechartRegistry {
  machineOf(name: string): StatechartMachine
  /** Returns the statechart for new actors of a kind under a fold version. */
  newestOf(kind: string, foldVersion: number): string
  readonly names: readonly string[]
}

/** Maximum number of compiled custom statecharts in the cache. */
const CUSTOM_CACHE_MAX = 200

/** @param options.statechartNamed Builds unlisted statecharts, which are those of custom policies. */
export function createStatechartRegistry(
  statecharts: readonly AnyStatechart[],
  options: {
    readonly shortcuts?: boolean
    readonly statechartNamed?: (name: string) => AnyStatechart | undefined
  } = {},
): StatechartRegistry {
  const customMachines = new Map<string, StatechartMachine>()
  const machines = new Map<string, StatechartMachine>()
  const versions = new Map<string, AnyStatechart[]>()
  for (const chart of statecharts) {
    if (machines.has(chart.name)) throw new TypeError(`two statecharts are called ${chart.name}`)
    machines.set(chart.name, createMachineOf(chart, options))
    versions.set(chart.kind, [...(versions.get(chart.kind) ?? []), chart])
  }
  for (const all of versions.values()) all.sort((a, b) => versionOf(b.name) - versionOf(a.name))
  const make = (name: string): StatechartMachine | undefined => {
    const chart = options.statechartNamed?.(name)
    if (chart === undefined) return undefined
    const [oldest] = customMachines.size < CUSTOM_CACHE_MAX ? [] : customMachines.keys()
    if (oldest !== undefined) customMachines.delete(oldest)
    const machine = createMachineOf(chart, options)
    customMachines.set(name, machine)
    return machine
  }
  return {
    names: [...machines.keys()],
    machineOf(name) {
      const machine = machines.get(name) ?? customMachines.get(name) ?? make(name)
      if (machine === undefined) throw new TypeError(`there is no chart ${name}`)
      return machine
    },
    newestOf(kind, foldVersion) {
      const newest = versions.get(kind)?.find(({ sinceFold = 1 }) => sinceFold <= foldVersion)
      if (newest === undefined) throw new TypeError(`there is no chart of kind ${kind}`)
      return newest.name
    },
  }
}

function versionOf(name: string): number {
  return Number(name.slice(name.lastIndexOf('@') + 1))
}
