// Adds up the timers of a healthy rollout. With waves `[1, 100%]` and `bake: 5m`, it takes at least ten minutes.

import { durationMs, isDuration } from '../../actors/domain/duration.ts'
import { optionNamed, type PolicyOptions } from '../../actors/domain/policy-options.ts'
import { parentPath } from '../../actors/domain/statechart-parts.ts'
import type { Move } from './healthy-run.ts'

/** Where a running policy is. */
export interface RunPosition {
  readonly state: string
  /** 0 before the first offer. */
  readonly wave: number
  readonly lastWave: number
  /** Returns the time until a running timer fires. */
  timerMs(delay: string): number | undefined
}

export function totalMs(moves: readonly Move[], options: PolicyOptions): number {
  return moves
    .map(({ delay }) => (delay === undefined ? '' : String(optionNamed(options, delay) ?? delay)))
    .reduce((sumMs, time) => sumMs + (isDuration(time) ? durationMs(time) : 0), 0)
}

/** A state outside the healthy run, such as `overtime`, counts as the end of its wave. */
export function timeLeftMs(moves: readonly Move[], options: PolicyOptions, at: RunPosition): number {
  const waveOf = ({ before }: Move): number => before?.wave?.number ?? 0
  const own = movesFrom(
    moves.filter(move => waveOf(move) === at.wave),
    at.state,
  )
  const later = moves.filter(move => waveOf(move) > at.wave && waveOf(move) <= at.lastWave)
  const running = own.find(({ from, delay }) => delay !== undefined && `${at.state}.`.startsWith(`${from}.`))
  const unstarted = [...own.filter(move => move !== running), ...later]
  const runningMs = running?.delay === undefined ? 0 : (at.timerMs(running.delay) ?? 0)
  return runningMs + totalMs(unstarted, options)
}

function movesFrom(moves: readonly Move[], state: string): readonly Move[] {
  if (state === '') return []
  const index = moves.findLastIndex(({ before }) => before?.active.includes(state))
  return index === -1 ? movesFrom(moves, parentPath(state)) : moves.slice(index)
}
