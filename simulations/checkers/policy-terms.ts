/* What a policy's options promise, as the guide to policies states it. No function here calls the product. */
import type { Amount, WaveSize } from '../../actors/domain/cohort.ts'
import type { Reaction } from '../cluster/simulated-process.ts'
import { CLOSED_PERIOD, type NodePlan } from '../cluster/topology.ts'
import { hasWaves, isGradual, optionMs, type RolloutHistory, type Step } from './rollout-history.ts'
import { NOTICE_MS } from './soak-history.ts'

type Freeze = Readonly<Record<'from' | 'to', string>>

/** A process that stops cleanly during a bake has this long to return. */
export const RETURN_MS = 20_000

export function reachOf({ policy, wave, plan }: Step): WaveSize {
  return plan?.to ?? policy.with.cohort ?? policy.with.waves?.[wave - 1] ?? '100%'
}

export function hasLabels({ labels }: Pick<NodePlan, 'labels'>, where: NodePlan['labels'] = {}): boolean {
  return Object.entries(where).every(([label, value]) => labels?.[label] === value)
}

export function isLastWave({ policy, wave, plan, skipsRest }: Step): boolean {
  if (skipsRest) return true
  return plan === undefined ? wave >= (policy.with.waves?.length ?? Infinity) : plan.next !== 'wave'
}

/** The nodes that no wave names follow the list, without a bake or checks. */
export function isRestWave(step: Step): boolean {
  return step.plan === undefined
    ? step.wave > (step.policy.with.waves?.length ?? Infinity)
    : step.plan.kind === 'rest'
}

/** Returns how many of `total` nodes a number or a percentage selects. */
export function nodesIn(amount: Amount, total: number, round = Math.ceil): number {
  return typeof amount === 'number' ? amount : round((total * Number.parseInt(amount, 10)) / 100)
}

/** Returns how many nodes may reject the candidate without a rollback. */
export function toleratedIn(history: RolloutHistory, step: Step): number {
  const { uses, with: options } = step.policy
  const { failureBudget = isGradual(step.policy) ? '10%' : 0, quorum = 'majority', floor = 'third' } = options
  if (hasWaves(step.policy)) return nodesIn(failureBudget, history.offeredIn(step).size, Math.floor)
  if (uses !== 'eventual') return uses === 'strong' ? 0 : Infinity
  const { length } = history.readersOf(step)
  const needed = quorum === 'majority' ? Math.floor(length / 2) + 1 : nodesIn(quorum, length)
  return length - Math.max(needed, floor === 'third' ? Math.ceil(length / 3) : floor)
}

/** Returns whether the next wave waits for `konor rollout promote`. */
export function needsPromotion(step: Step): boolean {
  const { promote } = step.policy.with
  return !isLastWave(step) && (promote === 'manual' || (promote === 'once' && isFirstWave(step)))
}

function isFirstWave({ wave, earlier }: Step): boolean {
  return wave === 1 || (earlier?.isSkipped === true && isFirstWave(earlier))
}

/** Returns the first moment from `atMs` at which the calendar lets a step end. It does not delay a commit. */
export function calendarOpensAt(step: Step, atMs: number): number {
  const { windows, freezes = [] } = step.policy.with as {
    readonly windows?: unknown
    readonly freezes?: readonly Freeze[]
  }
  const closed = [
    ...(windows === undefined ? [] : [CLOSED_PERIOD]),
    ...freezes.map(({ from, to }) => ({ fromMs: runTimeOf(from), toMs: runTimeOf(to) })),
  ]
  return isLastWave(step)
    ? atMs
    : (closed.find(({ fromMs, toMs }) => fromMs <= atMs && atMs < toMs)?.toMs ?? atMs)
}

/** Every run begins at midnight. */
function runTimeOf(time: string): number {
  return Date.parse(`${time}Z`) - Date.UTC(2025, 0, 1)
}

/** Returns when a reaction has failed its node for certain, or undefined if it may not. */
export function failsAt(step: Step, { behaviour, phase, atMs }: Reaction): number | undefined {
  if (phase === 'prepare') return behaviour === 'refuse-to-prepare' ? atMs : undefined
  if (phase === 'start') return undefined
  if (behaviour === 'reject') return atMs
  const allowsNoCrash = step.policy.with.maxRestarts === 0 && atMs >= step.from.atMs
  if (behaviour === 'crash-loop' || (behaviour === 'crash' && allowsNoCrash)) return atMs + NOTICE_MS
  return behaviour === 'hang' ? atMs + optionMs(step, 'applyTimeout') : undefined
}
