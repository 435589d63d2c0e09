import type { StateConfig, TransitionConfig } from '../../actors/vocabulary/chart.ts'
import type { ChecksVerdict } from '../vocabulary/context.ts'

/** Transitions that policies share. */

export const PAUSE: TransitionConfig = {
  target: 'paused',
  actions: { type: 'pause', params: { reason: 'paused by an admin' } },
}

export const ABORT: TransitionConfig = {
  target: 'undone',
  actions: { type: 'rollback', params: { reason: 'aborted' } },
}

export const tooManyFailed: TransitionConfig = {
  guard: 'too-many-failed',
  target: 'undone',
  actions: { type: 'rollback', params: { reason: 'rejected' } },
}

export const verdict = (is: ChecksVerdict) => ({ type: 'verdict-is', params: { is } })

export const checkFailed: TransitionConfig = {
  guard: verdict('failed'),
  target: 'undone',
  actions: { type: 'rollback', params: { reason: 'check-failed' } },
}

export const goesBackInconclusive: TransitionConfig = {
  guard: { type: 'option-is', params: { name: 'onInconclusive', is: 'rollback' } },
  target: 'undone',
  actions: { type: 'rollback', params: { reason: 'inconclusive' } },
}

const whenOption = (is: string) => ({ type: 'option-is', params: { name: 'onTimeout', is } })
const pauses = { target: 'paused', actions: { type: 'pause', params: { reason: 'progress-timeout' } } }
const goesBack = { target: 'undone', actions: { type: 'rollback', params: { reason: 'progress-timeout' } } }

type Delayed = NonNullable<StateConfig['after']>[string]

/**
 * What happens when nodes take too long to apply: what option `onTimeout` says. Unless it says otherwise nothing goes
 * back that nobody refused: a program that is gone, or a node that is away, is for a person to look at.
 */
export const progressTimeout: Delayed = [
  { guard: whenOption('pause'), ...pauses },
  { guard: whenOption('rollback'), ...goesBack },
  { guard: 'any-rejected', ...goesBack },
  pauses,
]

/** The same of versions before that distinction. */
export const earlierProgressTimeout: Delayed = [{ guard: whenOption('pause'), ...pauses }, goesBack]
