// Runs a rollout in slots of 5 s, with the agents' histories and central's rules for slow answers and stopped work.

import { addToBucket, bucketOf } from '../../../actors/domain/durations.ts'
import { REQUEST_SLOT_MS } from '../../../actors/domain/request-counts.ts'
import type { NodeRequests } from '../../../actors/domain/request-reports.ts'
import { RequestHistory } from '../../../agent/groups/request-history.ts'
import { WorkHistory } from '../../../agent/groups/work-history.ts'
import {
  judgeSymptoms,
  type SymptomOptions,
} from '../../../runtime/monitoring/checks/requests/judge-symptoms.ts'

export const SLOT_S = REQUEST_SLOT_MS / 1_000
/** The default of `progressTimeout`, after which a suspect wave pauses. */
const TIMEOUT_S = 900
const PROCESS = 'app'

/** What one node does in one slot. */
export interface Served {
  readonly durationsMs?: readonly number[]
  readonly jobs?: number
}

/** `changedAt` has the second in which each node received the change. The rollout starts at second 0. */
export type Traffic = (second: number, changedAt: readonly (number | undefined)[]) => readonly Served[]

export interface ModelRollout extends Pick<SymptomOptions, 'onSlow' | 'onStoppedWork'> {
  readonly traffic: Traffic
  /** The number of nodes that have the change in each wave. The last one is the size of the group. */
  readonly waves: readonly number[]
  readonly bakeS?: number
  /** How long the agents have counted before the rollout. */
  readonly historyS?: number
}

export interface ModelOutcome {
  readonly ending: 'committed' | 'rolled-back' | 'paused'
  /** The number of nodes that received the change. */
  readonly reached: number
  readonly afterS: number
  readonly reason?: string
  readonly warnings: readonly string[]
}

export function runModelRollout(rollout: ModelRollout): ModelOutcome {
  const {
    traffic,
    waves,
    bakeS = 300,
    historyS = 900,
    onSlow = 'rollback',
    onStoppedWork = 'rollback',
  } = rollout
  let second = -historyS
  const nodes = Array.from({ length: waves.at(-1) ?? 0 }, () => new ModelNode(second))
  const advance = (): void => {
    const served = traffic(
      second,
      nodes.map(({ changedAt }) => changedAt),
    )
    second += SLOT_S
    for (const [index, node] of nodes.entries()) node.add(served[index] ?? {}, second)
  }
  while (second < 0) advance()
  const warnings = new Map<string, string>()
  const end = (ending: ModelOutcome['ending'], reached: number, reason?: string): ModelOutcome => ({
    ending,
    reached,
    afterS: second,
    ...(reason !== undefined && { reason }),
    warnings: [...warnings.values()],
  })
  for (const [index, reached] of waves.entries()) {
    const [from, bakedS] = [waves[index - 1] ?? 0, second + bakeS]
    for (const node of nodes.slice(from, reached)) node.change(second)
    for (let isSuspect = false; second < bakedS || isSuspect;) {
      if (second >= bakedS + TIMEOUT_S) return end('paused', reached)
      advance()
      const answers = nodes.map(node => node.answer(second))
      const pools = {
        earlier: answers.slice(0, from),
        wave: answers.slice(from, reached),
        unchanged: answers.slice(reached),
      }
      const verdict = judgeSymptoms(pools, {
        onSlow,
        onStoppedWork,
        bakeMs: bakeS * 1_000,
        progressTimeoutMs: TIMEOUT_S * 1_000,
      })
      for (const [name, text] of Object.entries(verdict.warnings)) warnings.set(name, text)
      const failure = verdict.findings.find(one => one.verdict === 'failed')
      if (failure !== undefined) return end('rolled-back', reached, failure.text)
      isSuspect = verdict.findings.length > 0
    }
  }
  return end('committed', nodes.length)
}

class ModelNode {
  changedAt: number | undefined
  readonly #requests: RequestHistory
  readonly #work = new WorkHistory()
  #hasDurations = false

  constructor(second: number) {
    this.#requests = new RequestHistory(second)
  }

  add({ durationsMs = [], jobs = 0 }: Served, second: number): void {
    if (jobs > 0) this.#work.add(PROCESS, [{ route: 'mail', total: jobs, failed: 0 }], second * 1_000)
    const durations: number[] = []
    for (const durationMs of durationsMs) addToBucket(durations, bucketOf(durationMs), 1)
    this.#hasDurations ||= durationsMs.length > 0
    this.#requests.advanceTo(second)
    this.#requests.add(
      { total: durationsMs.length, failed: 0, durations },
      second - SLOT_S,
      this.changedAt !== undefined,
    )
  }

  change(second: number): void {
    this.changedAt = second
    this.#requests.startCandidate(second)
  }

  answer(second: number): NodeRequests {
    const durations = this.#hasDurations && this.#requests.durations(second, this.changedAt !== undefined)
    return {
      candidateMs: this.changedAt === undefined ? null : (second - this.changedAt) * 1_000,
      processes: durations ? [{ process: PROCESS, recent: [], baseline: [], durations }] : [],
      work: [this.#work.reportOf(PROCESS, second * 1_000)],
    }
  }
}
