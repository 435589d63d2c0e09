// The least time that a healthy rollout takes in a group. The nodes' own work and manual steps count as zero.

import { policyRunAddress, rolloutAddress } from '../../../../actors/domain/addresses.ts'
import type { ResolvedPolicy } from '../../../../actors/domain/group-plan.ts'
import { expectedMoves } from '../../../../policies/kit/expected-waves.ts'
import type { Move } from '../../../../policies/kit/healthy-run.ts'
import { timeLeftMs, totalMs } from '../../../../policies/kit/time-left.ts'
import { chainOf } from '../../../../policies/resolve-policy.ts'
import type { RolloutView } from '../../../core/contract/views.ts'
import { contextAt, contextOf, isDone } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { groupNamed } from '../../../core/leader/state-queries.ts'
import { countedNodesOf, followersOf } from '../../../core/leader/waves/wave-outlook.ts'
import { stateText } from './lookup.ts'
import { chartOf } from './step-fields.ts'

const FORECASTS_CACHED_MAX = 256

interface Forecast {
  readonly online: number
  /** The moves of the first policy in a chain, and the duration of the others. */
  readonly moves: readonly Move[]
  readonly laterMs: number
}

/** Clients poll a job, and a forecast sorts the nodes. It is reused until the number of online nodes changes. */
export class RolloutDurations {
  readonly #forecasts = new Map<string, Forecast>()

  totalMs(view: StateView, group: string, policy: ResolvedPolicy): number {
    const { moves, laterMs } = this.#forecast(view, group, policy)
    return totalMs(moves, policy.options) + laterMs
  }

  /** @param timeMs the current journal time */
  leftMs(view: StateView, group: string, { revision, wave }: RolloutView, timeMs: number): number {
    const policy = contextAt(view, rolloutAddress(group, revision))?.policy
    const run = view.get(policyRunAddress(group, revision))
    if (!policy || run === undefined || isDone(run)) return 0
    const { moves, laterMs } = this.#forecast(view, group, policy)
    const current = contextOf(run).wave ?? 0
    const ownMs = timeLeftMs(moves, policy.options, {
      state: stateText(run),
      wave: current,
      lastWave: wave === undefined ? Infinity : current + wave.of - wave.index,
      timerMs(delay) {
        const timer = Object.entries(run.deadlines).find(([id]) => id.startsWith(`xstate.after.${delay}.`))
        return timer && Math.max(0, timer[1].dueMs - timeMs)
      },
    })
    return ownMs + laterMs
  }

  #forecast(view: StateView, group: string, policy: ResolvedPolicy): Forecast {
    const online = followersOf(view, group).filter(({ told }) => !told.offline).length
    if (online === 0) return { online, moves: [], laterMs: 0 }
    // Labels can change too, so each revision gets its own forecast.
    const key = `${group} ${groupNamed(view, group)?.lastRevision} ${policy.digest}`
    const cached = this.#forecasts.get(key)
    if (cached?.online === online) return cached
    const [nodes, offered] = [countedNodesOf(view, group), new Set<string>()]
    const movesOf = (one: ResolvedPolicy): readonly Move[] =>
      expectedMoves(chartOf(one), one.options, { nodes, offered, salt: String(one.options['salt'] ?? group) })
    const moves = movesOf(policy)
    const laterMs = chainOf(policy)
      .slice(1)
      .reduce((sumMs, one) => sumMs + totalMs(movesOf(one), one.options), 0)
    if (this.#forecasts.size >= FORECASTS_CACHED_MAX) this.#forecasts.clear()
    this.#forecasts.set(key, { online, moves, laterMs })
    return { online, moves, laterMs }
  }
}
