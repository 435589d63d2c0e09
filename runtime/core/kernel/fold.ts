import { type Address, kindOf } from '../../../actors/domain/address.ts'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { SINCE } from '../../../actors/domain/fold-version.ts'
import type { ActorEvent, Instruction, Stamp, RecordTime } from '../../../actors/domain/instruction.ts'
import { type ActorRecord, type Deadline, isDone, stateValueOf } from './actor-record.ts'
import type { StatechartRegistry } from './machine.ts'
import { Draft } from './draft.ts'
import type { Audit, FoldResult, Input, Output, Reply, CommandHandler } from './input.ts'
import type { Position, StateView } from './kernel-state.ts'
import type { ActorStep } from './step.ts'
import { type Sliced, type SliceLimit, sliceSize } from './slices.ts'

/** Maximum number of effects in the outbox. Since fold version 7, the limit is at least one per actor. */
export const OUTBOX_MAX = 10_000
/** Maximum number of internal messages per input. Beyond it, the input counts as a runaway. */
export const MESSAGES_MAX = 50_000
/**
 * Since fold version 7, the message limit scales with the number of actors, so that an input can reach all of them. A
 * group has at least three actors, and a change costs it about sixteen messages.
 */
const MESSAGES_PER_ACTOR_MAX = 16

/** A slice of this many messages takes a few tens of milliseconds. */
const MESSAGES_PER_SLICE = 1_000

export interface FoldContext extends SliceLimit {
  readonly statecharts: StatechartRegistry
  readonly commands: Readonly<Record<string, CommandHandler<never>>>
  /** Called for each message between actors, for inspection tools. */
  readonly onMessage?: ((message: SentMessage) => void) | undefined
}

export interface SentMessage {
  /** An actor, or `router` for a message from the input's command. */
  readonly from: Address
  readonly to: Address
  /** `SPAWNED` when an actor is created. */
  readonly event: string
}

/**
 * Folds one input to quiescence on top of `below`. It is pure: the same state, input and stamp produce the same
 * changes, reply and outputs. An exception or too many messages discard all changes of this input and return
 * `KONOR_KERNEL_INPUT_FAULTED` to its sender. Other inputs are unaffected.
 */
export function* foldInput(
  context: FoldContext,
  below: Draft,
  input: Input,
  at: RecordTime,
  position: Position,
): Sliced<FoldResult> {
  const draft = new Draft(below)
  const fold = new Fold(context, draft, at, position)
  try {
    const folded = yield* fold.run(input)
    draft.mergeInto(below)
    return folded
  } catch (thrown) {
    // Keep the exception's text out of the state, because it may differ between Node versions.
    const where = fold.where
    const data = { route: input.route, actor: where.address, event: where.event, runaway: thrown === RUNAWAY }
    const message = `command ${input.route} failed at ${where.address || 'its route'} on ${where.event || 'entry'}`
    const reply: Reply = {
      ok: false,
      refusal: { code: 'KONOR_KERNEL_INPUT_FAULTED', message, details: data },
    }
    const faulted: Output = { type: 'input.faulted', address: 'kernel/fold' as Address, data }
    return { reply, outputs: [...fold.auditOf(input, reply), faulted] }
  }
}

const RUNAWAY = new Error('more internal messages than one input may cause')
const NOT_HANDLED: Reply = { ok: true, body: null }

interface Message {
  readonly to: Address
  readonly event: ActorEvent
}

class Fold {
  readonly #context: FoldContext
  readonly #draft: Draft
  readonly #at: Stamp
  readonly #position: Position
  readonly #queue: Message[] = []
  readonly #outputs: Output[] = []
  readonly #messagesMax: number
  readonly #outboxMax: number
  #reply: Reply | undefined
  #unhandledMessage: string | undefined
  #audit: Audit | undefined
  #messages = 0
  /** The current actor and event, for the fault report. */
  where = { address: '', event: '' }

  constructor(context: FoldContext, draft: Draft, at: RecordTime, position: Position) {
    this.#context = context
    this.#draft = draft
    this.#at = { ...at, fold: position.foldVersion }
    this.#position = position
    const actors = position.foldVersion < SINCE.boundsGrowWithState ? 0 : draft.actorCount()
    this.#messagesMax = Math.max(MESSAGES_MAX, MESSAGES_PER_ACTOR_MAX * actors)
    this.#outboxMax = Math.max(OUTBOX_MAX, actors)
  }

  *run(input: Input): Sliced<FoldResult> {
    const result = this.#runCommand(input)
    this.#audit = result.audit
    if ('refuse' in result) return this.#resultOf(input, { ok: false, refusal: result.refuse })
    if (result.reply !== undefined) this.#reply = { ok: true, body: result.reply }
    this.#unhandledMessage = result.unhandledMessage
    this.#execute('router' as Address, result.instructions)
    yield* this.#drain()
    if (result.whenAccepted !== undefined && this.#reply?.ok !== false) {
      this.#execute('router' as Address, result.whenAccepted)
      yield* this.#drain()
    }
    return this.#resultOf(input, this.#reply ?? NOT_HANDLED)
  }

  #runCommand(input: Input): ReturnType<CommandHandler<never>> {
    const handler = this.#context.commands[input.route]
    if (handler === undefined) throw new TypeError(`no route ${input.route}`)
    // The compiler checked the body against its handler where the input was built.
    return handler(this.#draft, input as Input<never>, this.#at, this.#position)
  }

  #call(from: Address, route: string, body: CborValue): void {
    const result = this.#runCommand({ route, body, by: 'system', scopes: ['system'] })
    if ('refuse' in result) throw new TypeError(`${route} refused a call from ${from}`)
    this.#execute(from, result.instructions)
  }

  #resultOf(input: Input, reply: Reply): FoldResult {
    return { reply, outputs: [...this.auditOf(input, reply), ...this.#outputs] }
  }

  /** Returns the input's audit entry, if its command requested one. The entry precedes all other outputs. */
  auditOf(input: Input, reply: Reply): readonly Output[] {
    if (this.#audit === undefined) return []
    const { action, resource, detail } = this.#audit
    const outcome = reply.ok ? { outcome: 'accepted' } : { outcome: 'refused', code: reply.refusal.code }
    const trace = input.trace === undefined ? {} : { trace: input.trace }
    const ip = input.ip === undefined ? {} : { ip: input.ip }
    const why = input.message === undefined ? {} : { message: input.message }
    const data = { actor: input.by, action, resource, ...outcome, ...trace, ...ip, ...why, detail }
    return [{ type: 'audit', address: resource as Address, data }]
  }

  *#drain(): Sliced<void> {
    // The queue grows during iteration, so messages are delivered in FIFO order until quiescence.
    for (const message of this.#queue) {
      if (++this.#messages > this.#messagesMax) throw RUNAWAY
      this.#deliver(message)
      if (this.#messages % sliceSize(MESSAGES_PER_SLICE, this.#context) === 0) yield
    }
    this.#queue.length = 0
  }

  #deliver({ to, event }: Message): void {
    const record = this.#draft.get(to)
    this.where = { address: to, event: event.type }
    // The actor is missing or has stopped. State is level-triggered, so dropping the message is harmless.
    if (record === undefined) return this.#rejectUnhandled(to, event, 'not-found')
    const step = record.machine.step(record.snapshot, event, this.#at)
    if (!step.handled)
      return this.#rejectUnhandled(to, event, isDone(record) ? 'ended' : stateText(stateValueOf(record)))
    this.#settle(record.address, record.machine, step, record.deadlines)
  }

  /** If the sender of an unhandled event expects a reply, rejects the event and names the actor's state. */
  #rejectUnhandled(to: Address, event: ActorEvent, state: string): void {
    if (event['expectsReply'] !== true || this.#reply !== undefined) return
    const missing = state === 'not-found'
    this.#reply = {
      ok: false,
      refusal: {
        code: missing ? 'KONOR_ENGINE_NOT_FOUND' : 'KONOR_ENGINE_NOT_POSSIBLE',
        message: missing
          ? `${to} not found`
          : (this.#unhandledMessage ??
            `${to} is ${state}: ${event.type.toLowerCase().replaceAll('_', ' ')} is not possible in that state`),
        details: { address: to, state, event: event.type },
      },
    }
  }

  #settle(
    address: Address,
    machine: ActorRecord['machine'],
    step: ActorStep,
    before: ActorRecord['deadlines'],
  ): void {
    const record: ActorRecord = {
      address,
      machine,
      snapshot: step.snapshot,
      deadlines: step.snapshot.status === 'done' ? {} : this.#deadlinesAfter(before, step),
      changedSeq: this.#at.seq,
    }
    if (!isDone(record)) this.#draft.set(record)
    else if (machine.chart.retain === undefined) this.#draft.delete(address)
    else
      this.#draft.keepEnded(
        record,
        machine.chart.retain,
        machine.chart.isMinor?.(record.snapshot.context as never),
      )
    this.#execute(address, step.instructions)
  }

  #deadlinesAfter(before: ActorRecord['deadlines'], step: ActorStep): ActorRecord['deadlines'] {
    if (step.timers.length === 0) return before
    const after: Record<string, Deadline> = { ...before }
    const { timeMs } = this.#at
    const since = this.#position.foldVersion < SINCE.freezeStopsDeadlines ? {} : { sinceMs: timeMs }
    for (const change of step.timers) {
      if (change.timer === 'cancel') delete after[change.id]
      else after[change.id] = { dueMs: timeMs + change.delayMs, event: change.event, ...since }
    }
    return after
  }

  #execute(from: Address, instructions: readonly Instruction[]): void {
    for (const instruction of instructions) {
      switch (instruction.do) {
        case 'tell':
          this.#context.onMessage?.({ from, to: instruction.to, event: instruction.event.type })
          this.#queue.push(instruction)
          break
        case 'spawn':
          this.#context.onMessage?.({ from, to: instruction.address, event: 'SPAWNED' })
          this.#spawn(instruction.address, instruction.input, instruction.chart)
          break
        case 'stop':
          this.#draft.delete(instruction.address)
          break
        case 'stop-below':
          for (const record of this.#draft.listBelow(instruction.prefix)) this.#draft.delete(record.address)
          break
        case 'reply':
          this.#reply ??= { ok: true, body: instruction.body }
          break
        case 'refuse':
          this.#reply ??= { ok: false, refusal: instruction.refusal }
          break
        case 'emit':
          this.#outputs.push({ type: instruction.event, address: from, data: instruction.data })
          break
        case 'effect':
          this.#enqueueEffect(from, instruction.key, instruction.kind, instruction.data)
          break
        case 'call':
          this.#call(from, instruction.route, instruction.body)
          break
        case 'effect-done':
          this.#draft.deleteEffect(instruction.key)
          break
        case 'fire':
          this.#fire(instruction.address, instruction.timer)
          break
        case 'postpone':
          for (const record of this.#draft.listBelow(instruction.prefix))
            this.#postpone(record, instruction.sinceMs)
          break
      }
    }
  }

  #spawn(address: Address, input: CborValue, chart: string | undefined): void {
    const existing = this.#draft.get(address)
    if (existing !== undefined) {
      if (!isDone(existing)) throw new TypeError(`${address} lives already`)
      this.#draft.forgetEnded(address)
    }
    this.where = { address, event: 'spawn' }
    if (++this.#messages > this.#messagesMax) throw RUNAWAY
    const machine = this.#context.statecharts.machineOf(chart ?? this.#statechartFor(address))
    this.#settle(address, machine, machine.start(input, this.#at, address), {})
  }

  #statechartFor(address: Address): string {
    return this.#context.statecharts.newestOf(kindOf(address), this.#position.foldVersion)
  }

  /** Consumes the deadline even if no guard of its `after` passes, so that it does not stay in the state forever. */
  #fire(address: Address, timer: string): void {
    const record = this.#draft.get(address)
    const deadline = record?.deadlines[timer]
    if (record === undefined || deadline === undefined) return
    const { [timer]: _, ...deadlines } = record.deadlines
    this.#draft.set({ ...record, deadlines, changedSeq: this.#at.seq })
    this.#queue.push({ to: address, event: deadline.event })
  }

  #postpone(record: ActorRecord, pausedSinceMs: number): void {
    const before = Object.entries(record.deadlines)
    if (before.length === 0) return
    const { seq, timeMs } = this.#at
    const after = before.map(([timer, deadline]) => {
      // A timer set during the pause moves only by the time since it was set. Timers without `sinceMs` predate the
      // pause.
      const { dueMs, sinceMs = 0 } = deadline
      return [timer, { ...deadline, dueMs: dueMs + timeMs - Math.max(pausedSinceMs, sinceMs) }] as const
    })
    this.#draft.set({ ...record, deadlines: Object.fromEntries(after), changedSeq: seq })
  }

  #enqueueEffect(from: Address, key: string, kind: string, data: CborValue): void {
    if (this.#draft.effect(key) !== undefined) return
    if (this.#draft.effectCount() >= this.#outboxMax) throw new RangeError('the outbox is full')
    this.#draft.setEffect({ key, kind, data, from, sinceSeq: this.#at.seq })
  }
}

function stateText(value: CborValue): string {
  return typeof value === 'string' ? value : JSON.stringify(value)
}

export interface TimerDueBody {
  readonly address: Address
  readonly timer: string
}

/** The command that delivers a due timer to its actor. It ignores a timer that was canceled meanwhile. */
export const timerDueCommand: CommandHandler<TimerDueBody> = (view, input, at) => {
  const { address, timer } = input.body
  const deadline = view.get(address)?.deadlines[timer]
  if (deadline === undefined || deadline.dueMs > at.timeMs) return { instructions: [] }
  return { instructions: [{ do: 'fire', address, timer }] }
}

export interface EffectDoneBody {
  readonly key: string
  readonly event: { readonly type: string }
}

/** The command that removes an effect from the outbox and delivers its result to the requesting actor. */
export const effectDoneCommand: CommandHandler<EffectDoneBody> = (view: StateView, input) => {
  const { key, event } = input.body
  const effect = view.effect(key)
  if (effect === undefined) return { instructions: [] }
  return {
    instructions: [
      { do: 'effect-done', key },
      { do: 'tell', to: effect.from, event: { ...event, effectKey: key } },
    ],
  }
}
