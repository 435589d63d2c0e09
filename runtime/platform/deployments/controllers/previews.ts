import type { DeploymentOperation } from '../../../../actors/deployment/context.ts'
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

/** How long a `diff` waits for an engine's plan. Node's `fetch` times out after five minutes. */
export const PREVIEW_TIMEOUT_MS = 4 * 60_000
/** A runner stops a hung plan and reports that. This timeout covers a runner that does not. */
export const DRIFT_CHECK_TIMEOUT_MS = PLAN_TIMEOUT_MS + 5 * 60_000
export const PREEMPTED =
  'the runner was busy with operations and diffs, which have priority over drift checks'

/**
 * `diff`: a user is waiting. `following`: the drift check before an automatic change. `daily`: a scheduled drift
 * check, which can be preempted.
 */
export type PreviewPriority = 'diff' | 'following' | 'daily'

interface PreviewRequest {
  readonly id: string
  readonly node: string
  readonly link: LongMessages
  readonly rank: PreviewPriority
}

export function noRunnerText(view: StateView, path: string, order: DeploymentOperation): string {
  const access = runnerAccess(view, path, order)
  if (access.to === 'none') return access.why
  return `no eligible runner with --engine ${order.engine} is connected`
}

/**
 * Tracks the plans that runners are computing on copies of engine states. They are not journaled, so a new leader
 * requests them again.
 */
export class Previews {
  readonly #clock: Clock
  readonly #open = new Map<string, PreviewRequest & { answer(result: TaskResult | string): void }>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Returns the runner's result, or why there is none. If `taskOf` returns a reason, no task is sent. */
  async request(request: PreviewRequest, taskOf: () => Promise<Task | string>): Promise<TaskResult | string> {
    const { id, node, link, rank } = request
    if (rank !== 'daily') this.preemptOn(node)
    const answered = new Promise<TaskResult | string>(answer => this.#open.set(id, { ...request, answer }))
    const timeoutMs = rank === 'diff' ? PREVIEW_TIMEOUT_MS : DRIFT_CHECK_TIMEOUT_MS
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

  /** Delivers a result. Returns true if it was expected from this node. */
  onResult(node: string, id: string, result: TaskResult): boolean {
    const one = this.#open.get(id)
    if (one?.node === node) one.answer(result)
    return one?.node === node
  }

  count(isCounted: (one: PreviewRequest) => boolean): number {
    return [...this.#open.values()].filter(isCounted).length
  }

  /** Preempts a runner's scheduled drift checks. The runner receives the stop before its next task. */
  preemptOn(node: string): void {
    this.end(PREEMPTED, one => one.node === node && one.rank === 'daily')
  }

  end(why: string, isEnded: (one: PreviewRequest) => boolean = () => true): void {
    for (const one of [...this.#open.values()].filter(isEnded)) {
      this.#open.delete(one.id)
      one.link.send(one.id, () => encodeRunnerMessage({ t: 'stop', task: one.id }))
      one.answer(why)
    }
  }
}
