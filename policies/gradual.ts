import { isRepeating, type WaveSize } from '../actors/domain/cohort.ts'
import { MAX_RESTARTS_DEFAULT, maxRestarts } from './kit/bake-options.ts'
import { calendarProblems, freezes, windows } from './kit/calendar-options.ts'
import { CHECK_DEFAULTS, checkOptions, comparedQueryProblems } from './kit/check-options.ts'
import {
  budget,
  duration,
  ON_TIMEOUT,
  onTimeout,
  PROCESS_TIMEOUTS,
  processTimeouts,
  waveList,
  WAVE_SIZE_FORMS,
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
import type { OptionProblem, PolicyDefinition } from './vocabulary/policy-definition.ts'
import { describeWave } from './kit/describe-wave.ts'

const lastWave = { type: 'last-wave', params: { of: 'waves' } } as const
const optionGiven = (name: string) => ({ type: 'option-given', params: { name } }) as const
const optionIs = (name: string, is: string | boolean) =>
  ({ type: 'option-is', params: { name, is } }) as const
/** The `silenceTimeout` value that disables it, so that `progressTimeout` applies. */
const NO_SILENCE = '0s'
/** Defaults of the options added in version 3 or later. */
const LATER_DEFAULTS = {
  ...CHECK_DEFAULTS,
  silenceTimeout: NO_SILENCE,
  maxRestarts: MAX_RESTARTS_DEFAULT,
  ...REQUEST_DEFAULTS,
  skipEmptyWaves: false,
}
const observes = { actions: 'observe' } as const
const commonTransitions = { FACTS: observes, PAUSE, ABORT }

/** Promotion skips every wait except one: the last wave must apply the candidate before the commit. */
const PROMOTE = [{ guard: lastWave, target: 'recovering' }, { target: 'offering' }] as const

const skipIfEmpty = [
  { guard: allOf('empty-wave', lastWave), target: 'recovering' },
  { guard: 'empty-wave', target: 'offering' },
] as const

/**
 * Rolls out in waves. Each wave must apply the candidate and stay up for the bake before the next one starts. An
 * exceeded failure budget, harmed requests or a failed check rolls the candidate back everywhere.
 */
export const gradual: PolicyDefinition = {
  name: 'gradual',
  version: 8,
  agreedAs: { version: 1, defaults: { onTimeout: 'rollback' }, without: Object.keys(LATER_DEFAULTS) },
  summary: 'rolls out in waves, and commits when the last wave has stayed up for its bake time',
  options: {
    type: 'object',
    additionalProperties: false,
    properties: {
      waves: {
        ...waveList,
        description: `the cumulative size of each wave: ${WAVE_SIZE_FORMS}. \`{ each: LABEL }\` and \`{ where: LABELS, step: N }\` repeat`,
      },
      bake: { ...duration, description: 'how long each process must stay up before the next wave starts' },
      maxRestarts,
      ...requestOptions,
      skipEmptyWaves: { type: 'boolean', description: 'whether a wave that adds no node is skipped' },
      ...checkOptions,
      failureBudget: { ...budget, description: 'the number or percentage of updated nodes that may fail' },
      progressTimeout: { ...timeout, description: 'how long a wave may take to apply the candidate' },
      silenceTimeout: {
        anyOf: [timeout, { const: NO_SILENCE }],
        description:
          'how long a wave may run without any node making progress. Replaces `progressTimeout` unless it is `0s`',
      },
      onTimeout,
      promote: {
        enum: ['automatic', 'manual', 'once'],
        description:
          'which waves wait for promotion: none (`automatic`), all after the first (`manual`), or the second (`once`)',
      },
      windows: {
        ...windows,
        description: 'when a later wave may start or ask for promotion. Default: any time',
      },
      freezes: { ...freezes, description: 'when no later wave may start or ask for promotion' },
      salt: { type: 'string', maxLength: 128, description: 'changes which nodes are selected first' },
      ...processTimeouts,
    },
  },
  check: options => [
    ...shrinkingWaves((options['waves'] ?? []) as unknown as readonly WaveSize[]),
    ...comparedQueryProblems(options['checks'] ?? []),
    ...calendarProblems(options),
  ],
  defaults: {
    waves: [1, '10%', '50%', '100%'],
    bake: '5m',
    ...LATER_DEFAULTS,
    failureBudget: '10%',
    progressTimeout: '15m',
    onTimeout: ON_TIMEOUT,
    promote: 'automatic',
    ...PROCESS_TIMEOUTS,
  },
  machine: {
    initial: 'beginning',
    states: {
      beginning: {
        always: [{ guard: 'no-nodes', target: 'settled', actions: 'commit' }, { target: 'offering' }],
      },
      offering: {
        entry: [{ type: 'offer', params: { to: { nextOf: 'waves', rest: true } } }, 'activate'],
        always: { target: 'offered' },
      },
      // Clear check results from the previous wave or from before a pause, which do not apply to this wave.
      offered: {
        entry: 'forget',
        always: [
          { guard: optionIs('silenceTimeout', NO_SILENCE), target: 'applying' },
          { target: 'listening' },
        ],
      },
      applying: {
        description: 'this wave is applying the candidate',
        always: [tooManyFailed, ...skipIfEmpty, { guard: 'offered-applied', target: 'applied' }],
        on: commonTransitions,
        after: { progressTimeout },
      },
      listening: {
        description: 'this wave is applying the candidate, and any progress restarts its timeout',
        entry: 'mark-progress',
        always: [
          tooManyFailed,
          ...skipIfEmpty,
          { guard: 'offered-applied', target: 'applied' },
          { guard: 'made-progress', target: 'listening', reenter: true },
        ],
        on: commonTransitions,
        after: { silenceTimeout: progressTimeout },
      },
      applied: {
        entry: 'forget',
        always: [
          { guard: 'rest-wave', target: 'promoting' },
          { guard: watchesRequests, target: 'guarding' },
          { guard: optionGiven('checks'), target: 'watching' },
          { target: 'baking' },
        ],
      },
      baking: {
        description: 'this wave is baking',
        always: tooManyFailed,
        on: { ...commonTransitions, PROMOTE },
        after: { bake: 'rebaking' },
      },
      watching: {
        description: 'this wave is baking, and its checks are running',
        initial: 'resting',
        always: [tooManyFailed, checkFailed],
        on: { ...commonTransitions, CHECKED: { target: '.resting', ...observes }, PROMOTE },
        after: { bake: 'rebaking' },
        states: {
          resting: { after: { checkEvery: 'checking' } },
          checking: { entry: 'check-wave' },
        },
      },
      guarding: guarding(PROMOTE),
      rebaking: rebaking('up', PROMOTE),
      ...confirmingStates('baked', PROMOTE),
      baked: { always: [{ guard: optionGiven('checks'), target: 'judging' }, { target: 'passed' }] },
      judging: {
        description: 'evaluating the checks of this wave',
        entry: 'check-wave',
        always: [
          tooManyFailed,
          checkFailed,
          { guard: verdictIs('passed'), target: 'passed' },
          { guard: verdictIs('inconclusive'), target: 'doubtful' },
          { guard: verdictIs('unknown'), target: 'doubtful' },
        ],
        on: { ...commonTransitions, CHECKED: observes, PROMOTE },
      },
      // The commit ignores the calendar, because after the last wave it changes no node and needs no promotion.
      passed: { always: [{ guard: lastWave, target: 'due' }, { target: 'scheduling' }] },
      doubtful: { always: [rollBackIfInconclusive, { target: 'scheduling' }] },
      scheduling: {
        always: [
          { guard: optionGiven('windows'), target: 'asking' },
          { guard: optionGiven('freezes'), target: 'asking' },
          { target: 'due' },
        ],
      },
      asking: {
        description: 'checking the calendar',
        entry: 'ask-calendar',
        always: [
          tooManyFailed,
          { guard: 'calendar-open', target: 'due' },
          { guard: 'calendar-closed', target: 'closed' },
        ],
        on: { ...commonTransitions, CALENDAR: observes, PROMOTE },
      },
      closed: {
        description: 'waiting for the calendar, or for `konor rollout promote`',
        always: tooManyFailed,
        on: { ...commonTransitions, PROMOTE },
        // Checks continue while the calendar is closed, so the verdict is fresh when it opens.
        after: { calendar: [{ guard: optionGiven('checks'), target: 'judging' }, { target: 'asking' }] },
      },
      due: {
        always: [
          { guard: 'requests-suspect', target: 'confirming' },
          { guard: verdictIs('inconclusive'), target: 'undecided' },
          { guard: verdictIs('unknown'), target: 'undecided' },
          // A process may have restarted during the checks, or while the calendar was closed.
          { guard: 'offered-baked', target: 'promoting' },
          { target: 'rebaking' },
        ],
      },
      undecided: {
        description: 'the checks are inconclusive: run `konor rollout promote` or `konor rollout abort`',
        always: tooManyFailed,
        on: { ...commonTransitions, PROMOTE },
      },
      recovering: {
        description: 'the last wave was promoted, and commits when its nodes have applied the candidate',
        always: [tooManyFailed, { guard: 'offered-applied', target: 'promoting' }],
        on: commonTransitions,
        after: { progressTimeout },
      },
      promoting: {
        always: [
          // The commit would reach the remaining nodes anyway. As a wave, they can still reject the candidate.
          { guard: allOf(lastWave, 'nodes-remain'), target: 'offering' },
          { guard: lastWave, target: 'settled', actions: 'commit' },
          { guard: optionIs('promote', 'automatic'), target: 'offering' },
          { guard: optionIs('promote', 'manual'), target: 'waiting' },
          { guard: 'first-wave', target: 'waiting' },
          { target: 'offering' },
        ],
      },
      waiting: {
        description: 'to start the next wave, run `konor rollout promote`',
        always: tooManyFailed,
        on: { ...commonTransitions, PROMOTE: 'offering' },
      },
      paused: {
        entry: 'forget',
        always: rejectedAfterTimeout,
        on: { FACTS: observes, RESUME: { target: 'offered', actions: 'resume' }, ABORT },
      },
      settled: { type: 'final', entry: 'finish' },
      undone: { type: 'final' },
    },
  },
}

/**
 * Finds waves that are smaller than an earlier wave for any group size. A count, a percentage and a label selector
 * cannot be compared without a group, unless the earlier wave is `100%`.
 */
function shrinkingWaves(waves: readonly WaveSize[]): readonly OptionProblem[] {
  return waves.flatMap((wave, index) => {
    const before = waves.slice(0, index).findIndex(one => isAlwaysSmaller(wave, one))
    if (before === -1) return []
    const [fewer, more] = [
      `wave ${index + 1} (${sizeText(wave)})`,
      `wave ${before + 1} (${sizeText(waves[before])})`,
    ]
    const message = `${fewer} reaches fewer nodes than ${more}, so it would add no node: put the smaller wave first`
    return [{ at: ['waves', index], message }]
  })
}

function isAlwaysSmaller(wave: WaveSize, before: WaveSize): boolean {
  if (before === '100%') return wave !== '100%'
  if (typeof wave === 'object' && typeof before === 'object' && 'perLabel' in wave && 'perLabel' in before)
    return wave.perLabel === before.perLabel && isAlwaysSmaller(wave.count, before.count)
  if (typeof wave === 'number' && typeof before === 'number') return wave < before
  const areShares = typeof wave === 'string' && typeof before === 'string'
  return areShares && Number.parseInt(wave, 10) < Number.parseInt(before, 10)
}

function sizeText(wave: WaveSize | undefined): string {
  if (isRepeating(wave)) return describeWave(wave)
  return typeof wave === 'object' ? 'by labels' : String(wave)
}
