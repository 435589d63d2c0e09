import { MAX_RESTARTS_DEFAULT, maxRestarts } from './kit/bake-options.ts'
import { CHECK_DEFAULTS, checkOptions } from './kit/check-options.ts'
import {
  budget,
  duration,
  ON_TIMEOUT,
  onTimeout,
  PROCESS_TIMEOUTS,
  processTimeouts,
  reach,
  REACH_FORMS,
  then,
  timeout,
} from './kit/option-schemas.ts'
import {
  ABORT,
  checkFailed,
  goesBackInconclusive,
  PAUSE,
  progressTimeout,
  rebaking,
  rejectedAfterTimeout,
  tooManyFailed,
  verdict,
} from './kit/usual-moves.ts'
import type { PolicyDefinition } from './vocabulary/policy-definition.ts'

/**
 * Goes to a few nodes and watches them: what they and their processes measure must stay within limits, or no worse than
 * on nodes that keep what they have. Then another policy decides the rest.
 */
export const canary: PolicyDefinition = {
  name: 'canary',
  version: 4,
  agreedAs: { version: 2, defaults: { onTimeout: 'rollback' }, without: ['maxRestarts'] },
  summary: 'goes to a few nodes, checks what they measure, and hands over to another policy when all is well',
  options: {
    type: 'object',
    additionalProperties: false,
    properties: {
      cohort: {
        ...reach,
        description: `who gets it first: ${REACH_FORMS}`,
      },
      control: { ...reach, description: 'as many that keep what they have, to compare with' },
      bake: { ...duration, description: 'how long each process must stay up on the candidate' },
      maxRestarts,
      ...checkOptions,
      failureBudget: { ...budget, description: 'nodes, or a share of those that have it, that may fail' },
      progressTimeout: { ...timeout, description: 'how long they may take to apply it' },
      onTimeout,
      then: { ...then, description: 'the policy that decides the rest' },
      salt: { type: 'string', maxLength: 128, description: 'another text chooses other nodes to begin with' },
      ...processTimeouts,
    },
  },
  defaults: {
    cohort: '5%',
    control: '5%',
    bake: '15m',
    maxRestarts: MAX_RESTARTS_DEFAULT,
    ...CHECK_DEFAULTS,
    failureBudget: 0,
    progressTimeout: '15m',
    onTimeout: ON_TIMEOUT,
    then: 'eventual',
    ...PROCESS_TIMEOUTS,
  },
  machine: {
    initial: 'beginning',
    states: {
      beginning: {
        always: [{ guard: 'no-nodes', target: 'passed' }, { target: 'offering' }],
      },
      offering: {
        entry: [
          { type: 'offer', params: { to: { option: 'cohort' }, control: { option: 'control' } } },
          'activate',
        ],
        always: { target: 'applying' },
      },
      applying: {
        description: 'the canaries are taking it',
        always: [tooManyFailed, { guard: 'offered-applied', target: 'baking' }],
        on: { FACTS: { actions: 'observe' }, PAUSE, ABORT },
        after: { progressTimeout },
      },
      baking: {
        description: 'the canaries are watched',
        initial: 'watching',
        always: [tooManyFailed, checkFailed],
        on: {
          FACTS: { actions: 'observe' },
          CHECKED: { target: '.watching', actions: 'observe' },
          PROMOTE: 'passed',
          PAUSE,
          ABORT,
        },
        after: { bake: 'rebaking' },
        states: {
          watching: { after: { checkEvery: 'checking' } },
          checking: { entry: 'check' },
        },
      },
      rebaking: rebaking('judging', 'passed'),
      judging: {
        description: 'the canaries are judged',
        entry: 'check',
        always: [
          tooManyFailed,
          checkFailed,
          {
            guard: { type: 'and', params: { guards: [verdict('passed'), 'offered-baked'] } },
            target: 'passed',
          },
          { guard: verdict('passed'), target: 'rebaking' },
          { guard: verdict('inconclusive'), target: 'undecided' },
          { guard: verdict('unknown'), target: 'undecided' },
        ],
        on: { FACTS: { actions: 'observe' }, CHECKED: { actions: 'observe' }, PAUSE, ABORT },
      },
      undecided: {
        description: 'nobody can tell from the checks: `konor rollout promote` or `abort` decides',
        always: [tooManyFailed, goesBackInconclusive],
        on: { FACTS: { actions: 'observe' }, PROMOTE: 'passed', PAUSE, ABORT },
      },
      paused: {
        always: rejectedAfterTimeout,
        on: { FACTS: { actions: 'observe' }, RESUME: { target: 'applying', actions: 'resume' }, ABORT },
      },
      passed: { type: 'final', entry: 'proceed' },
      undone: { type: 'final' },
    },
  },
}
