import type { WaveSize } from '../../actors/domain/cohort.ts'
import type { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import { CLOSED_CALENDARS, ERROR_METRIC, type PolicyPlan } from '../cluster/topology.ts'
import type { HasFeature } from './features.ts'
import type { PolicyChoice } from './simulation-options.ts'

type Options = PolicyPlan['with']

/** Repeated entries have more weight. */
const WEIGHTED: readonly PolicyChoice[] = [
  'gradual',
  'gradual',
  'guarded',
  'guarded-strict',
  'canary',
  'canary',
  'eventual',
  'strong',
]
const WAVES = [
  [1, '100%'],
  [1, '50%', '100%'],
  ['30%', '100%'],
  [2, '70%', '100%'],
  [1, 2],
]
const where = { region: 'eu' }
const BY_LABEL: readonly WaveSize[] = [
  { where },
  { where, count: 1 },
  { where, count: '50%' },
  { perLabel: 'region', count: 1 },
  { perLabel: 'region', count: '50%' },
]
const COHORTS = [1, 2, '40%', ...BY_LABEL]
const WAVES_BY_LABEL = BY_LABEL.map(wave => [wave, '100%'])
const REPEATING_WAVES = [
  [{ each: 'region' }],
  [1, { each: 'region' }, '100%'],
  [{ step: '34%' }],
  [{ where, step: 1 }, '100%'],
  [{ where, step: '50%' }],
]
const BUDGETS = [0, 0, 1, '10%', '50%']

/** Agents send measurements every 10 s, so a shorter bake may have no data. */
const CHECKED_BAKE_S = 23

/** Sets each option to one of its values, or leaves it at its default. */
function someOf(
  random: SeededRandom,
  choices: { readonly [Name in keyof Options]: readonly Options[Name][] },
): Options {
  const drawn = Object.entries(choices).map(([name, values]) => [
    name,
    values[random.integer(values.length + 1)],
  ])
  return Object.fromEntries(drawn.filter(([, value]) => value !== undefined)) as Options
}

/** Draws a built-in policy with random options. Its timeouts are short enough to expire during a run. */
export function drawPolicy(
  random: SeededRandom,
  allowed: readonly PolicyChoice[],
  has: HasFeature,
): PolicyPlan {
  const isConstrained = allowed.includes('constrained') && has('windows') && random.integer(2) === 0
  const weighted = WEIGHTED.filter(one => allowed.includes(one))
  const then = drawUnconstrained(random, random.pick(weighted.length > 0 ? weighted : WEIGHTED), has)
  if (!isConstrained && weighted.length > 0) return then
  return { uses: 'constrained', with: { ...random.pick([...CLOSED_CALENDARS, { every: '15s' }]), then } }
}

function drawUnconstrained(random: SeededRandom, uses: PolicyChoice, has: HasFeature): PolicyPlan {
  const seconds = (least: number, spread: number): string => `${least + random.integer(spread)}s`
  const common = { prepareTimeout: seconds(2, 3), applyTimeout: seconds(3, 4) }
  if (uses === 'strong') {
    const timeouts = { stageTimeout: seconds(8, 6), settleTimeout: seconds(8, 6) }
    const actions = someOf(random, {
      onStageTimeout: ['abort', 'pause'],
      onApplyFailure: ['rollback', 'hold'],
    })
    return { uses, with: { ...common, ...timeouts, ...actions } }
  }
  const timed = {
    ...common,
    progressTimeout: seconds(8, 6),
    ...someOf(random, { onTimeout: ['rollback-if-refused', 'pause', 'rollback'] }),
  }
  if (uses === 'eventual')
    return {
      uses,
      with: { ...timed, ...someOf(random, { quorum: ['100%', '60%', 1] }) },
    }
  const baked = {
    ...timed,
    bake: seconds(2, 4),
    failureBudget: random.pick(BUDGETS),
    ...someOf(random, { maxRestarts: [0, 1], salt: ['other'] }),
    ...drawChecks(random, has),
  }
  if (uses !== 'canary') return { uses, with: { ...baked, ...drawPacing(random, has) } }
  const then = drawUnconstrained(random, random.pick(['eventual', 'strong', 'gradual', 'guarded']), has)
  return {
    uses: 'canary',
    with: {
      ...baked,
      cohort: random.pick(COHORTS),
      ...someOf(random.fork('requests'), { watchRequests: [true, false] }),
      ...drawSymptomActions(random),
      ...someOf(random, { control: [1, '40%', ...BY_LABEL] }),
      then,
    },
  }
}

function drawSymptomActions(random: SeededRandom): Options {
  return {
    ...someOf(random.fork('refusals'), { onRefusals: ['warn', 'rollback'] }),
    ...someOf(random.fork('routes'), { onBrokenRoute: ['warn', 'rollback'] }),
    ...someOf(random.fork('symptoms'), { onSlow: ['warn', 'rollback'], onStoppedWork: ['warn', 'rollback'] }),
  }
}

function drawChecks(random: SeededRandom, has: HasFeature): Options {
  if (!has('checks') || random.integer(3) === 0) return {}
  const onInconclusive = someOf(random, { onInconclusive: ['pause', 'rollback'] })
  const checks = [{ metric: ERROR_METRIC, max: 0.01 }]
  return { checks, checkEvery: '5s', bake: `${CHECKED_BAKE_S}s`, ...onInconclusive }
}

function drawPacing(random: SeededRandom, has: HasFeature): Options {
  return {
    waves: random.pick(
      random.pick<readonly (readonly WaveSize[])[]>([WAVES, WAVES, WAVES_BY_LABEL, REPEATING_WAVES]),
    ),
    ...someOf(random, {
      silenceTimeout: ['9s', '0s'],
      watchRequests: [true, false],
      skipEmptyWaves: [true, false],
      promote: has('promotion') ? ['manual', 'manual', 'once', 'once'] : ['automatic'],
    }),
    ...drawSymptomActions(random),
    ...(has('windows') && random.pick([{}, ...CLOSED_CALENDARS])),
  }
}
