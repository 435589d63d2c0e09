import type { ActorEvent, Instruction } from '../../../actors/domain/instruction.ts'
import type { AnyStatechart, StateTimer, StepControl } from '../../../actors/domain/statechart.ts'
import type { ActorStep, Snapshot, TimerChange } from './step.ts'

type Transition = (snapshot: Snapshot, event: ActorEvent) => ActorStep

/** Collects everything that a statechart's `intercept` does with one event into one step. */
export class InterceptedStep implements StepControl<never>, ActorStep {
  readonly fold: number
  snapshot: Snapshot
  readonly instructions: Instruction[] = []
  readonly timers: TimerChange[] = []
  handled = false
  readonly #chart: AnyStatechart
  readonly #transition: Transition

  constructor(chart: AnyStatechart, snapshot: Snapshot, fold: number, transition: Transition) {
    this.fold = fold
    this.#chart = chart
    this.snapshot = snapshot
    this.#transition = transition
  }

  get context(): never {
    return this.snapshot.context as never
  }

  update(fields: object): void {
    this.snapshot = { ...this.snapshot, context: { ...(this.snapshot.context as object), ...fields } }
    this.handled = true
  }

  deliver(event: ActorEvent, accepts?: (instructions: readonly Instruction[]) => boolean): boolean {
    const step = this.#transition(this.snapshot, event)
    if (accepts?.(step.instructions) === false) return false
    this.snapshot = step.snapshot
    this.instructions.push(...step.instructions)
    this.timers.push(...step.timers)
    this.handled ||= step.handled
    return true
  }

  preview(event: ActorEvent): readonly Instruction[] {
    try {
      return this.#transition(this.snapshot, event).instructions
    } catch {
      // The statechart loops on this event. That faults the event's own input, and must not fault this one.
      return []
    }
  }

  listensTo(type: string): boolean {
    return this.snapshot._nodes.some(({ transitions }) => transitions.has(type))
  }

  instruct(instruction: Instruction): void {
    this.instructions.push(instruction)
    this.handled = true
  }

  setTimer(id: string, delayMs: number | null): void {
    this.timers.push(
      delayMs === null ? { timer: 'cancel', id } : { timer: 'start', id, delayMs, event: { type: id } },
    )
    this.handled = true
  }

  stateTimers(): readonly StateTimer[] {
    const delays = new Map(
      this.snapshot._nodes.flatMap(({ after }) =>
        after.map(one => [one.eventType, String(one.delay)] as const),
      ),
    )
    return [...delays]
      .map(([id, delay]) => ({
        id,
        delay,
        delayMs: this.#chart.delays?.[delay]?.(this.context) ?? Number(delay),
      }))
      .sort((a, b) => (a.id < b.id ? -1 : 1))
  }
}
