import type { Order } from '../../../../actors/stack/context.ts'
import { runnerAccess } from '../runner-access.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import type { LongMessages } from '../../../network/links/long-messages.ts'
import {
  encodeRunnerMessage,
  PLAN_TIMEOUT_MS,
  type Task,
  type TaskResult,
} from '../../../network/links/runner-protocol.ts'
import type { Clock } from '../../../lib/ports/clock.ts'

/** How long a `diff` waits for an engine's plan: Node's `fetch` gives up after five minutes. */
export const PREVIEW_TIMEOUT_MS = 4 * 60_000
/** A runner ends a plan that hangs, and says so. This is for a runner that does not. */
export const LOOK_TIMEOUT_MS = PLAN_TIMEOUT_MS + 5 * 60_000
export const GAVE_WAY = 'the runner was busy with operations and diffs, which have priority over drift checks'

/** `diff`: a person waits for it. `following`: the look before a changed output is followed. `daily`: it gives way. */
export type Rank = 'diff' | 'following' | 'daily'

interface Asked {
  readonly id: string
  readonly node: string
  readonly link: LongMessages
  readonly rank: Rank
}

export function noRunnerText(view: StateView, path: string, order: Order): string {
  const access = runnerAccess(view, path, order)
  if (access.to === 'none') return access.why
  return `no eligible runner with --engine ${order.engine} is connected`
}

/** The plans that runners are making on copies of states. They are in no journal: a new leader asks anew. */
export class Previews {
  readonly #clock: Clock
  readonly #open = new Map<string, Asked & { answer(result: TaskResult | string): void }>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Returns the runner's result, or why there is none. If `taskOf` returns a reason, no task is sent. */
  async ask(asked: Asked, taskOf: () => Promise<Task | string>): Promise<TaskResult | string> {
    const { id, node, link, rank } = asked
    if (rank !== 'daily') this.makeWayOn(node)
    const answered = new Promise<TaskResult | string>(answer => this.#open.set(id, { ...asked, answer }))
    const timeoutMs = rank === 'diff' ? PREVIEW_TIMEOUT_MS : LOOK_TIMEOUT_MS
    const late = `runner ${node} did not return a plan within ${timeoutMs / 60_000} minutes`
    const cancel = this.#clock.startTimer(timeoutMs, () => this.end(late, one => one.id === id))
    try {
      const task = await taskOf()
      if (typeof task === 'string') return task
      if (this.#open.has(id)) link.send(id, () => encodeRunnerMessage({ t: 'task', task }))
      return await answered
    } finally {
      cancel()
      this.#open.delete(id)
    }
  }

  /** Whether that result was awaited from this node. */
  heard(node: string, id: string, result: TaskResult): boolean {
    const one = this.#open.get(id)
    if (one?.node === node) one.answer(result)
    return one?.node === node
  }

  count(isCounted: (one: Asked) => boolean): number {
    return [...this.#open.values()].filter(isCounted).length
  }

  /** The runner hears of the stop before it hears of the work that is given to it next. */
  makeWayOn(node: string): void {
    this.end(GAVE_WAY, one => one.node === node && one.rank === 'daily')
  }

  end(why: string, isEnded: (one: Asked) => boolean = () => true): void {
    for (const one of [...this.#open.values()].filter(isEnded)) {
      this.#open.delete(one.id)
      one.link.send(one.id, () => encodeRunnerMessage({ t: 'stop', task: one.id }))
      one.answer(why)
    }
  }
}
