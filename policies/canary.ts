import { RECOMMENDED_POLICY } from '../actors/domain/policy-presets.ts'
import { MAX_RESTARTS_DEFAULT, maxRestarts } from './kit/bake-options.ts'
import { CHECK_DEFAULTS, checkOptions } from './kit/check-options.ts'
import {
  budget,
  duration,
  ON_TIMEOUT,
  onTimeout,
  PROCESS_TIMEOUTS,
  processTimeouts,
  waveSize,
  WAVE_SIZE_FORMS,
  then,
  timeout,
} from './kit/option-schemas.ts'
import { REQUEST_DEFAULTS, requestOptions } from './kit/request-options.ts'
import { confirmingStates, guarding, watchesRequests } from './kit/request-states.ts'
import {
  ABORT,
  allOf,
  checkFailed,
  rollBackIfInconclusive,
  PAUSE,
  progressTimeout,
  rebaking,
  rejectedAfterTimeout,
  tooManyFailed,
  verdictIs,
} from './kit/shared-transitions.ts'
import type { PolicyDefinition } from './vocabulary/policy-definition.ts'

/**
 * Rolls out to a few canary nodes, and judges their requests and metrics, against fixed limits or against control
 * nodes. Another policy then handles the remaining nodes.
 */
export const canary: PolicyDefinition = {
  name: 'canary',
  version: 5,
  agreedAs: {
    version: 2,
    defaults: { onTimeout: 'rollback' },
    without: ['maxRestarts', ...Object.keys(REQUEST_DEFAULTS)],
  },
  summary:
    'rolls out to a few canary nodes, checks their requests and metrics, and continues with another policy if they pass',
  options: {
    type: 'object',
    additionalProperties: false,
    properties: {
      cohort: {
        ...waveSize,
        description: `the canary nodes: ${WAVE_SIZE_FORMS}`,
      },
      control: {
        ...waveSize,
        description: 'the control nodes, which stay on the committed revision for comparison',
      },
      bake: { ...duration, description: 'how long each process must stay up on the candidate' },
      maxRestarts,
      ...requestOptions,
      ...checkOptions,
      failureBudget: { ...budget, description: 'the number or percentage of canary nodes that may fail' },
      progressTimeout: {
        ...timeout,
        description: 'how long the canary nodes may take to apply the candidate',
      },
      onTimeout,
      then: { ...then, description: 'the policy for the rest of the rollout' },
      salt: { type: 'string', maxLength: 128, description: 'changes which nodes are selected first' },
      ...processTimeouts,
    },
  },
  defaults: {
    cohort: '5%',
    control: '5%',
    bake: '15m',
    maxRestarts: MAX_RESTARTS_DEFAULT,
    ...REQUEST_DEFAULTS,
    ...CHECK_DEFAULTS,
    failureBudget: 0,
    progressTimeout: '15m',
    onTimeout: ON_TIMEOUT,
    then: RECOMMENDED_POLICY,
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
        description: 'the canary nodes are applying the candidate',
        always: [
          tooManyFailed,
          { guard: allOf('offered-applied', watchesRequests), target: 'guarding' },
          { guard: 'offered-applied', target: 'baking' },
        ],
        on: { FACTS: { actions: 'observe' }, PAUSE, ABORT },
        after: { progressTimeout },
      },
      baking: {
        description: 'the canary nodes are baking',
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
      guarding: guarding('passed'),
      rebaking: rebaking('up', 'passed'),
      ...confirmingStates('judging', 'passed'),
      judging: {
        description: 'evaluating the checks of the canary nodes',
        entry: 'check',
        always: [
          // The requests may have become suspect while the checks ran.
          { guard: allOf(verdictIs('passed'), 'requests-suspect'), target: 'confirming' },
          tooManyFailed,
          checkFailed,
          {
            guard: allOf(verdictIs('passed'), 'offered-baked'),
            target: 'passed',
          },
          { guard: verdictIs('passed'), target: 'rebaking' },
          { guard: verdictIs('inconclusive'), target: 'undecided' },
          { guard: verdictIs('unknown'), target: 'undecided' },
        ],
        on: { FACTS: { actions: 'observe' }, CHECKED: { actions: 'observe' }, PAUSE, ABORT },
      },
      undecided: {
        description: 'the checks are inconclusive: run `konor rollout promote` or `konor rollout abort`',
        always: [tooManyFailed, rollBackIfInconclusive],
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
