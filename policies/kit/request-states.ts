import type { StateConfig, TransitionConfig, Transitions } from '../../actors/domain/statechart.ts'
import type { ChecksVerdict } from '../vocabulary/context.ts'
import { REQUESTS_UNCLEAR } from '../vocabulary/intents.ts'
import type { PolicyNames } from '../vocabulary/policy-definition.ts'
import { ABORT, checkFailed, PAUSE, tooManyFailed, verdictIs } from './shared-transitions.ts'

type Transition = TransitionConfig<PolicyNames>

const OTHER_VERDICTS = ['passed', 'inconclusive', 'unknown'] as const

const resting = { entry: 'forget', after: { '5s': 'checking' } } as const

const pauseAsUnclear: Transition = {
  target: 'paused',
  actions: { type: 'pause', params: { reason: REQUESTS_UNCLEAR } },
}

export const watchesRequests = { type: 'option-is', params: { name: 'watchRequests', is: true } } as const

/** Returns the state of a bake under `watchRequests`. It ends in the state `rebaking`. */
export function guarding(PROMOTE: Transitions<PolicyNames>): StateConfig<PolicyNames> {
  const { states, ...judging } = judgingRequests(PROMOTE, {})
  // A freeze suspends every other delay, and the checks must continue.
  const checkEvery = {
    guard: { type: 'option-given', params: { name: 'checks' } },
    target: 'checking',
  } as const
  return {
    ...judging,
    states: { ...states, resting: { ...resting, after: { ...resting.after, checkEvery } } },
    description: 'this wave is baking, and is judged by any requests that its processes count',
    after: { bake: 'rebaking' },
  }
}

/** Returns the states that lead from `up`, where every process has baked, to `target`, once the requests pass. */
export function confirmingStates(
  target: string,
  PROMOTE: Transitions<PolicyNames>,
): Readonly<Record<string, StateConfig<PolicyNames>>> {
  return {
    up: { always: [{ guard: watchesRequests, target: 'confirming' }, { target }] },
    confirming: {
      ...judgingRequests(PROMOTE, { passed: { target } }, [{ guard: 'requests-unclear', ...pauseAsUnclear }]),
      description: 'the bake continues until the requests of this wave show that it is no worse',
      after: { progressTimeout: 'overtime' },
    },
    // A rollback needs up to a minute of evidence, which a short timeout must not prevent.
    overtime: {
      ...judgingRequests(PROMOTE, { passed: { target }, unknown: pauseAsUnclear }),
      description: 'more requests of this wave are failing, and it rolls back if that continues',
      after: { '70s': pauseAsUnclear },
    },
  }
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
      resting,
    },
  }
}
