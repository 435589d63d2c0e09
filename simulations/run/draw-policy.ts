import type { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import { CLOSED_CALENDARS, ERROR_METRIC, type PolicyPlan } from '../cluster/topology.ts'
import type { HasFeature } from './features.ts'
import type { PolicyChoice } from './simulation-options.ts'

type Options = PolicyPlan['with']

/** Repeated entries have more weight. */
const WEIGHTED: readonly PolicyChoice[] = ['gradual', 'gradual', 'gradual', 'canary', 'eventual', 'strong']
const WAVES = [
  [1, '100%'],
  [1, '50%', '100%'],
  ['30%', '100%'],
  [2, '70%', '100%'],
  [1, 2],
]
const WAVES_BY_LABEL = [
  [{ where: { region: 'eu' } }, '100%'],
  [{ perLabel: 'region', count: 1 }, '100%'],
]
const BUDGETS = [0, 0, 1, '10%', '50%']
const ON_TIMEOUT = [{}, {}, { onTimeout: 'pause' }, { onTimeout: 'rollback' }]
/** Agents send measurements every 10 s, so a shorter bake may have no data. */
const CHECKED_BAKE_S = 23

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
    const onStageTimeout = random.pick([{}, { onStageTimeout: 'pause' }])
    const onApplyFailure = random.pick([{}, { onApplyFailure: 'hold' }])
    return { uses, with: { ...common, ...timeouts, ...onStageTimeout, ...onApplyFailure } }
  }
  const timed = { ...common, progressTimeout: seconds(8, 6), ...random.pick(ON_TIMEOUT) }
  if (uses === 'eventual')
    return {
      uses,
      with: { ...timed, ...random.pick([{}, { quorum: '100%' }, { quorum: '60%' }, { quorum: 1 }]) },
    }
  const baked = {
    ...timed,
    bake: seconds(2, 4),
    failureBudget: random.pick(BUDGETS),
    ...drawChecks(random, has),
  }
  if (uses === 'gradual') return { uses, with: { ...baked, ...drawPacing(random, has) } }
  const then = drawUnconstrained(random, random.pick(['eventual', 'strong', 'gradual']), has)
  return { uses: 'canary', with: { ...baked, cohort: random.pick([1, 2, '40%']), then } }
}

function drawChecks(random: SeededRandom, has: HasFeature): Options {
  if (!has('checks') || random.integer(3) === 0) return {}
  const onInconclusive = random.pick([{}, { onInconclusive: 'rollback' }])
  const checks = [{ metric: ERROR_METRIC, max: 0.01 }]
  return { checks, checkEvery: '5s', bake: `${CHECKED_BAKE_S}s`, ...onInconclusive }
}

function drawPacing(random: SeededRandom, has: HasFeature): Options {
  const byLabel = has('overrides') || has('selectors') ? WAVES_BY_LABEL : []
  return {
    waves: random.pick([...WAVES, ...byLabel]),
    ...random.pick([{}, {}, { silenceTimeout: '9s' }]),
    ...random.pick([{}, {}, { maxRestarts: 0 }]),
    ...(has('promotion') && { promote: random.pick(['manual', 'once']) }),
    ...(has('windows') && random.pick([{}, ...CLOSED_CALENDARS])),
  }
}
