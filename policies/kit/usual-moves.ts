import type { StateConfig, TransitionConfig } from '../../actors/vocabulary/chart.ts'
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

export const goesBackInconclusive: TransitionConfig = {
  guard: { type: 'option-is', params: { name: 'onInconclusive', is: 'rollback' } },
  target: 'undone',
  actions: { type: 'rollback', params: { reason: 'inconclusive' } },
}

const whenOption = (is: string) => ({ type: 'option-is', params: { name: 'onTimeout', is } })
const pauses = { target: 'paused', actions: { type: 'pause', params: { reason: 'progress-timeout' } } }
const goesBack = { target: 'undone', actions: { type: 'rollback', params: { reason: 'progress-timeout' } } }

const HUNG = 'progress-timeout: a connected process did not acknowledge the change'

type Delayed = NonNullable<StateConfig['after']>[string]

/**
 * What happens when nodes take too long, as option `onTimeout` selects. By default a rejection or a hung process rolls
 * the candidate back. An absent process or node is no evidence against the candidate, so the rollout pauses.
 */
export const progressTimeout: Delayed = [
  { guard: whenOption('pause'), ...pauses },
  { guard: whenOption('rollback'), ...goesBack },
  { guard: 'any-rejected', ...goesBack },
  { guard: 'any-unacknowledged', target: 'undone', actions: { type: 'rollback', params: { reason: HUNG } } },
  pauses,
]

/** A rejection that arrives after the timeout has the same result as one that arrives before it. */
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
  ...goesBack,
}

/** The state after the bake time in which a wave waits for processes that restarted or started late. */
export function rebaking(target: string, PROMOTE: NonNullable<StateConfig['always']>): StateConfig {
  return {
    description: 'a process has not yet been up for the whole bake',
    always: [tooManyFailed, { guard: 'offered-baked', target }],
    on: { FACTS: { actions: 'observe' }, PAUSE, ABORT, PROMOTE },
    after: { bakeTimeout: progressTimeout },
  }
}

/** The timeout of the versions that paused for a hung process. */
export const timeoutWithoutHangs: Delayed = [
  { guard: whenOption('pause'), ...pauses },
  { guard: whenOption('rollback'), ...goesBack },
  { guard: 'any-rejected', ...goesBack },
  pauses,
]

/** The timeout of the versions that did not tell a rejection from an absence. */
export const earlierProgressTimeout: Delayed = [{ guard: whenOption('pause'), ...pauses }, goesBack]
