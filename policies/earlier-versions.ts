import type { StateConfig } from '../actors/domain/statechart.ts'
import { canary } from './canary.ts'
import { eventual } from './eventual.ts'
import { gradual } from './gradual.ts'
import { judgingRequests } from './kit/request-states.ts'
import {
  ABORT,
  checkFailed,
  earlierProgressTimeout,
  rollBackIfInconclusive,
  PAUSE,
  type progressTimeout,
  rebaking,
  timeoutWithoutHangs,
  tooManyFailed,
  verdictIs,
} from './kit/shared-transitions.ts'
import type { PolicyDefinition, PolicyNames } from './vocabulary/policy-definition.ts'

type State = StateConfig<PolicyNames>
type States = Readonly<Record<string, State>>

/** Derives a version with different states. `changed` replaces fields of a state, and null removes the state. */
function withStates(
  policy: PolicyDefinition,
  version: number,
  changed: Readonly<Record<string, State | null>>,
): PolicyDefinition {
  const kept = Object.entries(policy.machine.states ?? {}).filter(([name]) => changed[name] !== null)
  const states: States = Object.fromEntries(
    kept.map(([name, state]) => [name, { ...state, ...changed[name] }]),
  )
  return { ...policy, version, machine: { ...policy.machine, states } }
}

/** Derives a version in which every timeout has these transitions and a paused rollout ignores rejections. */
function withTimeout(
  policy: PolicyDefinition,
  version: number,
  timeout: typeof progressTimeout,
): PolicyDefinition {
  const states = Object.entries(policy.machine.states ?? {}).map(([name, state]): [string, State] => {
    const { always: _, ...paused } = state
    if (name === 'paused') return [name, paused]
    const after = Object.entries(state.after ?? {}).map(
      ([delay, transitions]) => [delay, delay.endsWith('Timeout') ? timeout : transitions] as const,
    )
    return [name, after.length === 0 ? state : { ...state, after: Object.fromEntries(after) }]
  })
  return { ...policy, version, machine: { ...policy.machine, states: Object.fromEntries(states) } }
}

const lastWave = { type: 'last-wave', params: { of: 'waves' } } as const
const undecided = [
  { guard: verdictIs('inconclusive'), target: 'undecided' },
  { guard: verdictIs('unknown'), target: 'undecided' },
]

/** This version judges no requests. */
const canary4 = withStates(canary, 4, {
  applying: { always: [tooManyFailed, { guard: 'offered-applied', target: 'baking' }] },
  guarding: null,
  rebaking: rebaking('judging', 'passed'),
  up: null,
  confirming: null,
  overtime: null,
  judging: withoutFirstTransition('judging', canary),
})

/** In this version, the bake ends on a timer, regardless of process health. */
const canary3 = withStates(withTimeout(canary4, 3, timeoutWithoutHangs), 3, {
  baking: { after: { bake: 'judging' } },
  rebaking: null,
  judging: {
    always: [tooManyFailed, { guard: verdictIs('passed'), target: 'passed' }, checkFailed, ...undecided],
  },
})

const applied = { guard: 'offered-applied', target: 'applied' } as const

/** While this version watches requests, a freeze suspends its checks. */
const gradual7 = withStates(gradual, 7, {
  guarding: { states: judgingRequests([], {}).states ?? {} },
})

/** This version pauses for unclear requests only at its timeout, and ignores a suspicion from a wait. */
const gradual6 = withStates(gradual7, 6, {
  confirming: withoutFirstTransition('confirming'),
  due: withoutFirstTransition('due'),
})

/** In this version, the nodes that no wave names get the candidate only at the commit. */
const gradual5 = withStates(gradual6, 5, {
  offering: { entry: [{ type: 'offer', params: { to: { nextOf: 'waves' } } }, 'activate'] },
  applied: withoutFirstTransition('applied'),
  promoting: withoutFirstTransition('promoting'),
})

function withoutFirstTransition(state: string, policy = gradual): State {
  const always = policy.machine.states?.[state]?.always
  return Array.isArray(always) ? { always: always.slice(1) } : {}
}

/** This version judges no requests, and skips no wave. */
const gradual4 = withStates(gradual5, 4, {
  applying: { always: [tooManyFailed, applied] },
  listening: {
    always: [tooManyFailed, applied, { guard: 'made-progress', target: 'listening', reenter: true }],
  },
  applied: {
    always: [
      { guard: { type: 'option-given', params: { name: 'checks' } }, target: 'watching' },
      { target: 'baking' },
    ],
  },
  guarding: null,
  rebaking: { always: [tooManyFailed, { guard: 'offered-baked', target: 'baked' }] },
  up: null,
  confirming: null,
  overtime: null,
})

/** In this version, the bake ends on a timer, and the wave must be up only at that moment. */
const gradual3 = withStates(withTimeout(gradual4, 3, timeoutWithoutHangs), 3, {
  listening: {
    entry: 'listen',
    always: [
      tooManyFailed,
      { guard: 'offered-applied', target: 'applied' },
      { guard: 'heard-news', target: 'listening', reenter: true },
    ],
  },
  baking: { after: { bake: 'passed' } },
  watching: { after: { bake: 'judging' } },
  rebaking: null,
  baked: null,
  passed: { always: [{ guard: lastWave, target: 'recovering' }, { target: 'scheduling' }] },
  due: { always: [...undecided, { target: 'recovering' }] },
  recovering: { description: 'waiting for a node of this wave to reconnect' },
})

const canary2 = withTimeout(canary3, 2, earlierProgressTimeout)
/**
 * This version stops counting failures once the checks are inconclusive. It inherits everything else from version 2.
 * Before you change an inherited part, copy it here.
 */
const canary1 = withStates(canary2, 1, { undecided: { always: rollBackIfInconclusive } })

/** Waves without checks or a calendar. */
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
        description: 'this wave is applying the candidate',
        always: [tooManyFailed, { guard: 'offered-applied', target: 'baking' }],
        on: { FACTS: { actions: 'observe' }, PAUSE, ABORT },
        after: { progressTimeout: timeoutWithoutHangs },
      },
      baking: {
        description: 'this wave is baking',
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
        description: 'waiting for a node of this wave to reconnect',
        always: [tooManyFailed, { guard: 'offered-applied', target: 'promoting' }],
        on: { FACTS: { actions: 'observe' }, PAUSE, ABORT },
        after: { progressTimeout: timeoutWithoutHangs },
      },
      promoting: {
        always: [
          { guard: lastWave, target: 'settled', actions: 'commit' },
          { guard: { type: 'option-is', params: { name: 'promote', is: 'manual' } }, target: 'waiting' },
          { target: 'offering' },
        ],
      },
      waiting: {
        description: 'to start the next wave, run `konor rollout promote`',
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

/** New rollouts never use these versions. A rollout that started with one finishes with it. */
export const earlierPolicies: readonly PolicyDefinition[] = [
  canary1,
  canary2,
  canary3,
  canary4,
  withTimeout(eventual, 1, earlierProgressTimeout),
  withTimeout(eventual, 2, timeoutWithoutHangs),
  withTimeout(gradual2, 1, earlierProgressTimeout),
  gradual2,
  gradual3,
  gradual4,
  gradual5,
  gradual6,
  gradual7,
]
