import { optionNamed } from '../../actors/domain/policy-options.ts'
import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
import { digestOf } from '../../actors/domain/canonical/digest.ts'
import type { Cohort } from '../../actors/domain/cohort.ts'
import {
  operandsOf,
  stateAt,
  targetPath,
  transitionsIn,
  typeOf,
} from '../../actors/domain/statechart-parts.ts'
import type { NamedRef, StateConfig } from '../../actors/domain/statechart.ts'
import type { PolicyContext } from '../vocabulary/context.ts'
import { describeWave } from './describe-wave.ts'
import { type ExpectedWave, healthyRun, type Move } from './healthy-run.ts'

type Options = PolicyContext['options']

export interface PolicyStep {
  /** Examples: `1 node`, `bake 5m`, `promote`. */
  readonly text: string
  readonly wave: ExpectedWave | undefined
  /** The paths of the states that are active during this step. */
  readonly states: ReadonlySet<string>
}

interface DraftStep extends PolicyStep {
  readonly states: Set<string>
  isRepeated?: boolean
}

/** Summarizes a statechart as the steps of a healthy rollout. A repeating wave appears once. */
export function policySteps(chart: StateConfig, options: Options): readonly PolicyStep[] {
  const steps = new Map<string, DraftStep>()
  let current: DraftStep | undefined
  let baked: { readonly wave: ExpectedWave | undefined } | undefined
  const start = (text: string, wave: ExpectedWave | undefined, state = ''): DraftStep => {
    const key = JSON.stringify([text, state, wave?.list, wave?.entry, wave?.round ? 0 : wave?.number])
    const step = steps.get(key) ?? { text, wave, states: new Set() }
    step.isRepeated ||= wave?.round === 'middle' && text !== waveText(wave)
    steps.set(key, step)
    return step
  }
  for (const move of healthyRun(chart, options)) {
    const { before, from, event, delay, guard } = move
    const wave = before?.wave
    // The guard `offered-baked` only extends a bake that a timer has measured.
    const isBaked = baked !== undefined && baked.wave === wave
    const wait = delay ?? (!isBaked && uses(guard, 'offered-baked') && options['bake'] ? 'bake' : undefined)
    if (event === 'PROMOTE' || event === 'RESUME') current = start(event.toLowerCase(), wave, from)
    if (wait !== undefined) {
      const verb = current === undefined ? 'wait' : 'bake'
      const time = String(optionNamed(options, wait) ?? wait)
      const watch = options['watchRequests'] === true ? ' and watch requests' : ''
      if (time !== '0s') current = start(`${verb} ${time}${watch}`, wave, from)
      baked = { wave }
    }
    for (const path of before?.active ?? []) current?.states.add(path)
    for (const text of actionTexts(move, options)) current = start(text, move.wave)
  }
  return [...steps.values()].map(({ text, wave, states, isRepeated }) => ({
    text: isRepeated ? `${text} each time` : text,
    wave,
    states,
  }))
}

function actionTexts({ actions, wave, guard }: Move, { checks = [] }: Options): readonly string[] {
  const types = actions.map(typeOf)
  return types.flatMap(type => {
    if (type === 'offer' && wave) return waveText(wave)
    if (type === 'stage' && !wave && !types.includes('activate')) return 'stage on all nodes'
    if (type === 'activate' && !types.includes('offer'))
      return !wave && types.includes('stage') ? 'all nodes' : 'activate'
    if ((type === 'check' || type === 'check-wave') && [checks].flat().length > 0) return 'run checks'
    if (type === 'ask-calendar') return 'wait for a window'
    if (type === 'commit') return uses(guard, 'quorum-applied') ? 'commit on a quorum' : 'commit'
    return []
  })
}

function waveText({ to, isRest }: ExpectedWave): string {
  if (to === '100%') return isRest ? 'the rest' : 'all nodes'
  return typeof to === 'string' ? `${to} of nodes` : describeWave(to)
}

function uses(guard: NamedRef | undefined, name: string): boolean {
  return guard !== undefined && (operandsOf(guard)?.some(one => uses(one, name)) ?? typeOf(guard) === name)
}

/**
 * Returns the index of a rollout's step. A state outside the healthy run, such as `paused`, belongs to the first step
 * of its wave that leads there.
 * @param cohort Undefined until this policy has made an offer.
 */
export function currentStep(
  chart: StateConfig,
  steps: readonly PolicyStep[],
  state: string,
  cohort: Cohort | undefined,
): number | undefined {
  const similar = steps.filter(({ wave }) => isSameWave(wave, cohort))
  const exact = similar.filter(({ wave }) => wave?.number === cohort?.wave)
  const own = exact.length > 0 && cohort?.list === undefined ? exact : similar
  const leadsThere = (path: string) => targetsOf(chart, path).some(to => `${state}.`.startsWith(`${to}.`))
  const step =
    own.find(({ states }) => states.has(state)) ??
    own.find(({ states }) => [...states].some(leadsThere)) ??
    own[0]
  return step && steps.indexOf(step)
}

function isSameWave(wave: ExpectedWave | undefined, cohort: Cohort | undefined): boolean {
  if (wave === undefined || cohort === undefined) return wave === cohort
  if (cohort.list === undefined) return isSameJson(wave.to, cohort.to)
  return (
    isSameJson(JSON.parse(wave.list), cohort.list.waves) && wave.entry === (cohort.plan?.position.entry ?? 0)
  )
}

/** Ignores the order of keys, which a snapshot changes. */
function isSameJson(a: CborValue, b: CborValue): boolean {
  return digestOf(a) === digestOf(b)
}

function targetsOf(chart: StateConfig, path: string): readonly string[] {
  const { always, on = {}, after = {} } = stateAt(chart, path) ?? {}
  return [always, ...Object.values(on), ...Object.values(after)]
    .flatMap(transitionsIn)
    .flatMap(({ target }) => (typeof target === 'string' ? targetPath(path, target) : []))
}
