import type { StateConfig, TransitionConfig } from '../../actors/vocabulary/statechart.ts'
import type { ChecksVerdict } from '../vocabulary/context.ts'
import { ON_TIMEOUT } from './option-schemas.ts'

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

export const rollBackIfInconclusive: TransitionConfig = {
  guard: { type: 'option-is', params: { name: 'onInconclusive', is: 'rollback' } },
  target: 'undone',
  actions: { type: 'rollback', params: { reason: 'inconclusive' } },
}

const whenOption = (is: string) => ({ type: 'option-is', params: { name: 'onTimeout', is } })
const pauses = { target: 'paused', actions: { type: 'pause', params: { reason: 'progress-timeout' } } }
const rollsBack = { target: 'undone', actions: { type: 'rollback', params: { reason: 'progress-timeout' } } }

const HUNG = 'progress-timeout: a connected process did not acknowledge the change'

type Delayed = NonNullable<StateConfig['after']>[string]

/**
 * The timeout transitions, selected by the `onTimeout` option. By default, a rejection or a hung process rolls the
 * candidate back. An absent process or node is no evidence against the candidate, so the rollout pauses.
 */
export const progressTimeout: Delayed = [
  { guard: whenOption('pause'), ...pauses },
  { guard: whenOption('rollback'), ...rollsBack },
  { guard: 'any-rejected', ...rollsBack },
  { guard: 'any-unacknowledged', target: 'undone', actions: { type: 'rollback', params: { reason: HUNG } } },
  pauses,
]

/** A rejection has the same result whether it arrives before or after the timeout. */
export const rejectedAfterTimeout: TransitionConfig = {
  guard: {
    type: 'and',
    params: {
      guards: [
        { type: 'paused-for', params: { reason: 'progress-timeout' } },
        whenOption(ON_TIMEOUT),
        'any-rejected',
      ],
    },
  },
  ...rollsBack,
}

/** Returns the state in which a wave waits, after the bake time, for processes that restarted or started late. */
export function rebaking(target: string, PROMOTE: NonNullable<StateConfig['always']>): StateConfig {
  return {
    description: 'a process has not yet been up for the whole bake',
    always: [tooManyFailed, { guard: 'offered-baked', target }],
    on: { FACTS: { actions: 'observe' }, PAUSE, ABORT, PROMOTE },
    after: { bakeTimeout: progressTimeout },
  }
}

/** The timeout of earlier versions that paused for a hung process. */
export const timeoutWithoutHangs: Delayed = [
  { guard: whenOption('pause'), ...pauses },
  { guard: whenOption('rollback'), ...rollsBack },
  { guard: 'any-rejected', ...rollsBack },
  pauses,
]

/** The timeout of earlier versions that did not distinguish a rejection from an absence. */
export const earlierProgressTimeout: Delayed = [{ guard: whenOption('pause'), ...pauses }, rollsBack]
