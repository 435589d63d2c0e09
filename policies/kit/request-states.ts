import type { StateConfig, TransitionConfig, Transitions } from '../../actors/domain/statechart.ts'
import type { ChecksVerdict } from '../vocabulary/context.ts'
import { REQUESTS_UNCLEAR } from '../vocabulary/intents.ts'
import type { PolicyNames } from '../vocabulary/policy-definition.ts'
import { ABORT, checkFailed, PAUSE, tooManyFailed, verdictIs } from './shared-transitions.ts'

type Transition = TransitionConfig<PolicyNames>

const OTHER_VERDICTS = ['passed', 'inconclusive', 'unknown'] as const

export const pauseAsUnclear: Transition = {
  target: 'paused',
  actions: { type: 'pause', params: { reason: REQUESTS_UNCLEAR } },
}

/** Returns a state that judges the wave's requests every five seconds, until a verdict is `failed` or has an exit. */
export function judgingRequests(
  PROMOTE: Transitions<PolicyNames>,
  exits: Partial<Record<ChecksVerdict, Transition>>,
  first: readonly Transition[] = [],
): StateConfig<PolicyNames> {
  const leaving = OTHER_VERDICTS.filter(one => one in exits).map(one => ({
    guard: verdictIs(one),
    ...exits[one],
  }))
  const guards = OTHER_VERDICTS.filter(one => !(one in exits)).map(verdictIs)
  return {
    initial: 'checking',
    always: [...first, tooManyFailed, checkFailed, ...leaving],
    on: { FACTS: { actions: 'observe' }, CHECKED: { actions: 'observe' }, PAUSE, ABORT, PROMOTE },
    states: {
      checking: {
        entry: 'check-requests',
        always: { guard: { type: 'or', params: { guards } }, target: 'resting' },
      },
      resting: { entry: 'forget', after: { '5s': 'checking' } },
    },
  }
}
