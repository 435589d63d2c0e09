import type { StateConfig } from '../actors/vocabulary/chart.ts'
import { canary } from './canary.ts'
import { eventual } from './eventual.ts'
import { gradual } from './gradual.ts'
import {
  ABORT,
  earlierProgressTimeout,
  goesBackInconclusive,
  PAUSE,
  progressTimeout,
  tooManyFailed,
} from './kit/usual-moves.ts'
import type { PolicyDefinition } from './vocabulary/policy-definition.ts'

/** When time was up these went back, or paused, whether or not a node had refused. */
function beforeRefusalsCounted(policy: PolicyDefinition, version: number): PolicyDefinition {
  const states = Object.entries(policy.machine.states ?? {}).map(
    ([name, state]): readonly [string, StateConfig] =>
      state.after?.['progressTimeout'] === undefined
        ? [name, state]
        : [name, { ...state, after: { ...state.after, progressTimeout: earlierProgressTimeout } }],
  )
  return { ...policy, version, machine: { ...policy.machine, states: Object.fromEntries(states) } }
}

const canary2 = beforeRefusalsCounted(canary, 2)
const { states = {} } = canary2.machine

/**
 * Nobody counted failures any more once the checks could not tell. All else it shares with the version after it:
 * before you change that, write out here what this one had.
 */
const canary1: PolicyDefinition = {
  ...canary2,
  version: 1,
  machine: {
    ...canary2.machine,
    states: { ...states, undecided: { ...states['undecided'], always: goesBackInconclusive } },
  },
}

const lastWave = { type: 'last-wave', params: { of: 'waves' } } as const

/** Waves without checks and without a calendar. */
const gradual2: PolicyDefinition = {
  ...gradual,
  version: 2,
  machine: {
    initial: 'beginning',
    states: {
      beginning: {
        always: [{ guard: 'no-nodes', target: 'settled', actions: 'commit' }, { target: 'offering' }],
      },
      offering: {
        entry: [{ type: 'offer', params: { to: { nextOf: 'waves' } } }, 'activate'],
        always: { target: 'applying' },
      },
      applying: {
        description: 'the nodes of this wave are taking it',
        always: [tooManyFailed, { guard: 'offered-applied', target: 'baking' }],
        on: { FACTS: { actions: 'observe' }, PAUSE, ABORT },
        after: { progressTimeout },
      },
      baking: {
        description: 'this wave lives with it for a while',
        always: tooManyFailed,
        on: {
          FACTS: { actions: 'observe' },
          PROMOTE: [{ guard: lastWave, target: 'recovering' }, { target: 'offering' }],
          PAUSE,
          ABORT,
        },
        after: { bake: 'recovering' },
      },
      recovering: {
        description: 'a node of this wave has to come back before the next one begins',
        always: [tooManyFailed, { guard: 'offered-applied', target: 'promoting' }],
        on: { FACTS: { actions: 'observe' }, PAUSE, ABORT },
        after: { progressTimeout },
      },
      promoting: {
        always: [
          { guard: lastWave, target: 'settled', actions: 'commit' },
          { guard: { type: 'option-is', params: { name: 'promote', is: 'manual' } }, target: 'waiting' },
          { target: 'offering' },
        ],
      },
      waiting: {
        description: 'the next wave begins with `konor rollout promote`',
        always: tooManyFailed,
        on: { FACTS: { actions: 'observe' }, PROMOTE: 'offering', PAUSE, ABORT },
      },
      paused: {
        on: { FACTS: { actions: 'observe' }, RESUME: { target: 'applying', actions: 'resume' }, ABORT },
      },
      settled: { type: 'final', entry: 'finish' },
      undone: { type: 'final' },
    },
  },
}

/** No rollout begins with these any more; those that did end on them. */
export const earlierPolicies: readonly PolicyDefinition[] = [
  canary1,
  canary2,
  beforeRefusalsCounted(eventual, 1),
  beforeRefusalsCounted(gradual2, 1),
  gradual2,
]
