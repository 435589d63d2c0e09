import { type AnyStateMachine, assign, createMachine } from 'xstate'
import type { AnyChart, NamedRef, StateConfig, TransitionConfig } from '../../../actors/vocabulary/chart.ts'
import { ROOT_TARGET } from '../../../actors/vocabulary/chart-parts.ts'
import type { ActorEvent, Instruction, Stamp } from '../../../actors/vocabulary/instruction.ts'
import type { Address } from '../../../actors/vocabulary/address.ts'
import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import { EVENTLESS_MAX, INSTRUCT, KnownMoves, type Microstep, startAgain, stepAgain } from './known-moves.ts'
import type { Snapshot, ActorStep, TimerChange } from './step.ts'

/**
 * The module that knows XState, with `known-moves.ts`. A chart becomes an XState machine, used as
 * a pure function: `transition` with one reused scope (about 5 times the speed of the exported function, which builds
 * an actor system per call). XState's mailbox, clock, invoke and spawn are not used: restored actors would forget
 * timers and rerun invokes (statelyai/xstate#5331, #4860). Pinned to 5.33; `machine.test.ts` tests the internal
 * signature relied on here.
 */
export interface ChartMachine {
  readonly chart: AnyChart
  start(input: CborValue, at: Stamp, self: Address): ActorStep
  /** The snapshot after `event`, what the chart asked for, and whether any transition was taken. */
  step(snapshot: Snapshot, event: ActorEvent, at: Stamp): ActorStep
  restore(stored: StoredSnapshot): Snapshot
}

/** What of a snapshot is state: plain data. */
export interface StoredSnapshot {
  readonly value: CborValue
  readonly context: CborValue
  readonly done: boolean
}

/** `shortcuts` may be switched off to compare: results are the same. */
export function createMachineOf(chart: AnyChart, { shortcuts = true } = {}): ChartMachine {
  const machine = compile(chart)
  const moves = shortcuts ? new KnownMoves() : undefined
  return {
    chart,
    start(input, at, self) {
      const short = moves?.birth && startAgain(chart, moves, { input, at, self })
      if (short !== undefined) return short
      const born = run(scope => machine.getInitialSnapshot(scope, { input, at, self }))
      moves?.learnBirth(machine, born.snapshot, microsteps)
      return born
    },
    step(snapshot, event, at) {
      if (snapshot.status !== 'active') return { snapshot, instructions: [], timers: [], handled: false }
      const stamped = { ...event, at } as unknown as ActorEvent
      const short = moves && stepAgain(chart, machine, moves, snapshot, stamped)
      if (short !== undefined) return short
      const after = run(scope => machine.transition(snapshot, stamped as never, scope))
      // XState gives the same object back when no transition was taken: asking `can` first would run guards
      // twice.
      if (after.snapshot === snapshot && executed.length === 0) return { ...after, handled: false }
      moves?.learn(snapshot, microsteps)
      return after
    },
    restore: stored =>
      machine.resolveState({
        value: inOrderOf(chart.config, stored.value) as string,
        context: stored.context,
        status: stored.done ? 'done' : 'active',
      }),
  }
}

/**
 * The regions of a parallel state act in the order in which its value names them. A stored value has the
 * order of canonical CBOR: unless it is given back the chart's own, an actor would tell the same things in
 * another order after a restart.
 */
function inOrderOf(state: StateConfig | undefined, value: CborValue | undefined): CborValue {
  if (value === undefined || value === null || typeof value !== 'object') return value ?? null
  const members = value as Readonly<Record<string, CborValue>>
  const ordered: Record<string, CborValue> = {}
  for (const [name, child] of Object.entries(state?.states ?? {}))
    if (Object.hasOwn(members, name)) ordered[name] = inOrderOf(child, members[name])
  return ordered
}

export function storedOf(snapshot: Snapshot): StoredSnapshot {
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
 * Actions that the transition under way produced. One array for all: a fold is synchronous and never
 * reentrant.
 */
const executed: ExecutedAction[] = []
/** What XState made of it one after the other: after the first one come eventless transitions. */
let microsteps: Microstep[] = []

const nothing = (): void => {}

// XState hands this scope to the machine; of all its members only `actionExecutor` sees anything in pure use,
// and `self` and `system` are read for ids that our charts never use.
const scope = {
  self: { id: '', sessionId: '', send: nothing, getSnapshot: nothing },
  id: '',
  sessionId: '',
  logger: nothing,
  defer: nothing,
  stopChild: nothing,
  emit: nothing,
  system: {
    _sendInspectionEvent: (microstep: Microstep) => void microsteps.push(microstep),
    _relay: nothing,
    _bookId: () => '',
    _unregister: nothing,
  },
  actionExecutor(action: ExecutedAction) {
    executed.push(action)
  },
} as unknown as Scope

function run(transition: (scope: Scope) => Snapshot): ActorStep {
  executed.length = 0
  microsteps = []
  const snapshot = transition(scope)
  const instructions: Instruction[] = []
  const timers: TimerChange[] = []
  for (const action of executed) sort(action, instructions, timers)
  return { snapshot, instructions, timers, handled: true }
}

function sort(action: ExecutedAction, instructions: Instruction[], timers: TimerChange[]): void {
  if (action.type === 'xstate.raise') {
    const { id, delay, event } = action.params as { id: string; delay?: number; event: ActorEvent }
    // Without a delay XState has already processed it within the same macrostep.
    if (delay !== undefined) timers.push({ timer: 'start', id, delayMs: delay, event })
  } else if (action.type === 'xstate.cancel') {
    timers.push({ timer: 'cancel', id: (action.params as { sendId: string }).sendId })
  } else if (Array.isArray(action.params)) {
    for (const instruction of action.params) instructions.push(instruction as Instruction)
  }
}

/** At birth XState passes its own init event: charts see it as `SPAWNED`, stamped like every other. */
function given(event: { readonly type: string; readonly input?: { readonly at: Stamp } }): never {
  return (event.type === 'xstate.init' ? { type: 'SPAWNED', at: event.input?.at } : event) as never
}

interface Args {
  readonly context: never
  readonly event: never
}

function compile(chart: AnyChart): AnyStateMachine {
  const guards: Record<string, (args: Args, params: unknown) => boolean> = {}
  for (const [name, guard] of Object.entries(chart.guards)) {
    guards[name] = ({ context, event }, params) => guard(context, given(event), (params ?? {}) as never)
  }
  const actions: Record<string, unknown> = {}
  for (const [name, update] of Object.entries(chart.updates)) {
    actions[name] = assign(((args: Args, params: unknown) =>
      update(args.context, given(args.event), (params ?? {}) as never)) as never)
  }
  const delays: Record<string, unknown> = {}
  for (const [name, delay] of Object.entries(chart.delays ?? {})) {
    delays[name] = ({ context }: Args) => delay(context)
  }
  const config = {
    ...compileState(chart, chart.config),
    id: idOf(chart),
    // A chart that goes round without an event is a fault of its input, and no standstill.
    options: { maxIterations: EVENTLESS_MAX },
    context: ({ input }: { input: { input: CborValue; at: Stamp; self: Address } }) =>
      chart.initialContext(input.input, input.at, input.self),
  }
  return createMachine(config as never, { guards, actions, delays } as never) as AnyStateMachine
}

/** Part of the names of deadlines, which the state holds. The name of an author's chart is all of its machine. */
function idOf({ name }: AnyChart): string {
  const at = name.indexOf('@{')
  return (at < 0 ? name : name.slice(0, at)).replaceAll('.', '-')
}

/** Replaces the name of each instruction by an action whose parameters are what the instruction computes. */
function compileState(chart: AnyChart, state: StateConfig): Record<string, unknown> {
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

function compileTransitions(chart: AnyChart, transitions: NonNullable<StateConfig['always']>): unknown {
  if (typeof transitions === 'string') return transitions.replace(ROOT_TARGET, `#${idOf(chart)}`)
  if (Array.isArray(transitions)) return transitions.map(one => compileTransitions(chart, one))
  const one = transitions as TransitionConfig
  if (one.guard !== undefined) mustKnow(chart, chart.guards, one.guard, 'guard')
  return {
    ...one,
    ...(typeof one.target === 'string' && { target: compileTransitions(chart, one.target) }),
    ...(one.actions !== undefined && { actions: compileActions(chart, one.actions) }),
  }
}

function compileActions(chart: AnyChart, refs: NamedRef | readonly NamedRef[]): unknown[] {
  return (Array.isArray(refs) ? refs : [refs]).flatMap((ref: NamedRef) => {
    const { type, params } = typeof ref === 'string' ? { type: ref, params: undefined } : ref
    const instruct = chart.instructions[type]
    const update = params === undefined ? { type } : { type, params }
    if (instruct === undefined) {
      mustKnow(chart, chart.updates, ref, 'action')
      return [update]
    }
    const instruction = {
      type: `${INSTRUCT}${type}`,
      params: ({ context, event }: Args) => {
        const result = instruct(context, given(event), (params ?? {}) as never)
        return Array.isArray(result) ? result : [result]
      },
    }
    // One name may do both: what it asks for is told from the context as it was before.
    return Object.hasOwn(chart.updates, type) ? [instruction, update] : [instruction]
  })
}

function mustKnow(chart: AnyChart, table: object, ref: NamedRef, what: string): void {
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

/** Charts by name (`job@1`): an actor finishes on the version it was born with, a new one starts on the newest. */
export interface ChartRegistry {
  machineOf(name: string): ChartMachine
  /** What actors of a kind are born with under a version of the fold. */
  newestOf(kind: string, foldVersion: number): string
  readonly names: readonly string[]
}

/** Machines of charts that are made from their names: so many stay compiled. */
const MADE_MAX = 200

/** @param options.chartNamed makes the charts that are not listed: those that policy authors write. */
export function createChartRegistry(
  charts: readonly AnyChart[],
  options: {
    readonly shortcuts?: boolean
    readonly chartNamed?: (name: string) => AnyChart | undefined
  } = {},
): ChartRegistry {
  const made = new Map<string, ChartMachine>()
  const machines = new Map<string, ChartMachine>()
  const versions = new Map<string, AnyChart[]>()
  for (const chart of charts) {
    if (machines.has(chart.name)) throw new TypeError(`two charts are called ${chart.name}`)
    machines.set(chart.name, createMachineOf(chart, options))
    versions.set(chart.kind, [...(versions.get(chart.kind) ?? []), chart])
  }
  for (const all of versions.values()) all.sort((a, b) => versionOf(b.name) - versionOf(a.name))
  const make = (name: string): ChartMachine | undefined => {
    const chart = options.chartNamed?.(name)
    if (chart === undefined) return undefined
    const [oldest] = made.size < MADE_MAX ? [] : made.keys()
    if (oldest !== undefined) made.delete(oldest)
    const machine = createMachineOf(chart, options)
    made.set(name, machine)
    return machine
  }
  return {
    names: [...machines.keys()],
    machineOf(name) {
      const machine = machines.get(name) ?? made.get(name) ?? make(name)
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
