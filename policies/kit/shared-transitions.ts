import type { NamedRef, StateConfig, TransitionConfig, Transitions } from '../../actors/domain/statechart.ts'
import type { ChecksVerdict } from '../vocabulary/context.ts'
import type { PolicyNames } from '../vocabulary/policy-definition.ts'
import { ON_TIMEOUT } from './option-schemas.ts'

/** Transitions that policies share. */

type Transition = TransitionConfig<PolicyNames>

export const PAUSE: Transition = {
  target: 'paused',
  actions: { type: 'pause', params: { reason: 'paused by an admin' } },
}

export const ABORT: Transition = {
  target: 'undone',
  actions: { type: 'rollback', params: { reason: 'aborted' } },
}

export const tooManyFailed: Transition = {
  guard: 'too-many-failed',
  target: 'undone',
  actions: { type: 'rollback', params: { reason: 'rejected' } },
}

export const allOf = (...guards: NamedRef<PolicyNames['guard']>[]) =>
  ({ type: 'and', params: { guards } }) as const

export const verdictIs = (is: ChecksVerdict) => ({ type: 'verdict-is', params: { is } }) as const

export const checkFailed: Transition = {
  guard: verdictIs('failed'),
  target: 'undone',
  actions: { type: 'rollback', params: { reason: 'check-failed' } },
}

export const rollBackIfInconclusive: Transition = {
  guard: { type: 'option-is', params: { name: 'onInconclusive', is: 'rollback' } },
  target: 'undone',
  actions: { type: 'rollback', params: { reason: 'inconclusive' } },
}

const onTimeoutIs = (is: string) => ({ type: 'option-is', params: { name: 'onTimeout', is } }) as const
const pauses = {
  target: 'paused',
  actions: { type: 'pause', params: { reason: 'progress-timeout' } },
} as const
const rollsBack = {
  target: 'undone',
  actions: { type: 'rollback', params: { reason: 'progress-timeout' } },
} as const

const HUNG = 'progress-timeout: a connected process did not acknowledge the change'

type Delayed = Transitions<PolicyNames>

/**
 * The timeout transitions, selected by the `onTimeout` option. By default, a rejection or a hung process rolls the
 * candidate back. An absent process or node is no evidence against the candidate, so the rollout pauses.
 */
export const progressTimeout: Delayed = [
  { guard: onTimeoutIs('pause'), ...pauses },
  { guard: onTimeoutIs('rollback'), ...rollsBack },
  { guard: 'any-rejected', ...rollsBack },
  { guard: 'any-unacknowledged', target: 'undone', actions: { type: 'rollback', params: { reason: HUNG } } },
  pauses,
]

/** A rejection has the same result whether it arrives before or after the timeout. */
export const rejectedAfterTimeout: Transition = {
  guard: allOf(
    { type: 'paused-for', params: { reason: 'progress-timeout' } },
    onTimeoutIs(ON_TIMEOUT),
    'any-rejected',
  ),
  ...rollsBack,
}

/** Returns the state in which a wave waits, after the bake time, for processes that restarted or started late. */
export function rebaking(target: string, PROMOTE: Transitions<PolicyNames>): StateConfig<PolicyNames> {
  return {
    description: 'a process has not yet been up for the whole bake',
    always: [tooManyFailed, { guard: 'offered-baked', target }],
    on: { FACTS: { actions: 'observe' }, PAUSE, ABORT, PROMOTE },
    after: { bakeTimeout: progressTimeout },
  }
}

/** The timeout of earlier versions that paused for a hung process. */
export const timeoutWithoutHangs: Delayed = [
  { guard: onTimeoutIs('pause'), ...pauses },
  { guard: onTimeoutIs('rollback'), ...rollsBack },
  { guard: 'any-rejected', ...rollsBack },
  pauses,
]

/** The timeout of earlier versions that did not distinguish a rejection from an absence. */
export const earlierProgressTimeout: Delayed = [{ guard: onTimeoutIs('pause'), ...pauses }, rollsBack]
