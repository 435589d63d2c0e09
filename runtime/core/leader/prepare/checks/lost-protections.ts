// Compares two policy chains by what lets a bad change reach more nodes, or reach them sooner.

import type { PolicyOptionName } from '../../../../../actors/domain/policy-options.ts'
import type { CborValue } from '../../../../../actors/domain/canonical/cbor-value.ts'
import { digestOf } from '../../../../../actors/domain/canonical/digest.ts'
import { isEachWave, isRepeating, isStepWave, type WaveSize } from '../../../../../actors/domain/cohort.ts'
import { durationMs, isDuration } from '../../../../../actors/domain/duration.ts'
import type { ResolvedPolicy } from '../../../../../actors/domain/group-plan.ts'
import { builtInPolicies } from '../../../../../policies/built-in.ts'
import {
  type CalendarFreeze,
  hasShorterFreezes,
  hasWiderWindows,
  type Window,
} from '../../../../lib/calendar/calendar-at.ts'

type Chain = readonly ResolvedPolicy[]
type Value = CborValue | undefined
type Check = Readonly<Record<string, Value>>

interface Circumstances {
  /** The size of the group, which makes a number comparable with a percentage. */
  readonly nodes: number
  readonly wallMs: number
}

/** Whether an option's new value protects less. It is undefined if no policy of the new chain has the option. */
type IsWeaker = (before: CborValue, after: Value, at: Circumstances) => boolean

/** The size that is assumed for a group without nodes. */
const NODES_ASSUMED = 100
const MACHINE_OPTIONS: ReadonlySet<string> = new Set<PolicyOptionName>([
  'waves',
  'cohort',
  'bake',
  'failureBudget',
  'maxRestarts',
  'checks',
  'watchRequests',
  'onRefusals',
  'onBrokenRoute',
  'onSlow',
  'onStoppedWork',
  'quorum',
  'floor',
  'every',
  'maxNodes',
  'then',
])
const NAMED_SHARES: Readonly<Record<string, string>> = { majority: '50.01%', third: '33.33%' }

const onlyWarns: IsWeaker = (before, after) => before === 'rollback' && after === 'warn'
const isShorter: IsWeaker = (before, after) => msOf(after) < msOf(before)
const isLarger: IsWeaker = (before, after, at) => after !== undefined && exceeds(after, before, at)
const isSmaller: IsWeaker = (before, after, at) => after !== undefined && exceeds(before, after, at)

const OPTIONS: readonly (readonly [option: PolicyOptionName, loss: string, isWeaker: IsWeaker])[] = [
  ['bake', 'a shorter bake', isShorter],
  // A percentage counts the updated nodes, so in a small first wave it allows fewer failures than a number.
  [
    'failureBudget',
    'a larger failureBudget',
    (before, after, at) =>
      isLarger(
        typeof before === 'string' && typeof after === 'number' && before !== '100%' ? 0 : before,
        after,
        at,
      ),
  ],
  ['watchRequests', 'no check of failed requests', (before, after) => before === true && after !== true],
  ['onRefusals', 'no rollback on refusals', onlyWarns],
  ['onBrokenRoute', 'no rollback on a broken route', onlyWarns],
  ['onSlow', 'no rollback on slow answers', onlyWarns],
  ['onStoppedWork', 'no rollback on stopped work', onlyWarns],
  ['maxRestarts', 'a larger maxRestarts', isLarger],
  [
    'checks',
    'fewer or looser checks',
    (before, after) =>
      listOf<Check>(before).some(old => !listOf<Check>(after).some(one => isAsStrict(one, old))),
  ],
  [
    'promote',
    'fewer promotions',
    (before, after = 'automatic', at) => ranked('automatic', 'once', 'manual')(before, after, at),
  ],
  [
    'windows',
    'wider windows',
    (before, after, { wallMs }) => hasWiderWindows(listOf<Window>(before), listOf<Window>(after), wallMs),
  ],
  [
    'freezes',
    'shorter freezes',
    (before, after, { wallMs }) =>
      hasShorterFreezes(listOf<CalendarFreeze>(before), listOf<CalendarFreeze>(after), wallMs),
  ],
  ['every', 'less time between rollouts', isShorter],
  ['maxNodes', 'a larger maxNodes', (before, after = Infinity, at) => isLarger(before, after, at)],
  ['quorum', 'a smaller quorum', isSmaller],
  ['floor', 'a lower floor', isSmaller],
  ['onTimeout', 'fewer rollbacks at a timeout', ranked('pause', 'rollback-if-refused', 'rollback')],
  ['onInconclusive', 'no rollback for inconclusive checks', ranked('pause', 'rollback')],
  ['onApplyFailure', 'no rollback after a rejection', ranked('hold', 'rollback')],
]

/** Returns a phrase for each protection of `earlier` that `later` lacks. Both must have their checks inline. */
export function lostProtections(earlier: Chain, later: Chain, at: Circumstances): readonly string[] {
  const [before, after] = [earlier.map(comparable), later.map(comparable)]
  const [was, is] = [wavesOf(before), wavesOf(after)]
  const isStrong = (one: ResolvedPolicy): boolean => kindOf(one) === 'strong'
  const hasOwnMachine = (chain: Chain, other: Chain): boolean =>
    chain.some(one => !builtInPolicies.has(kindOf(one)) && !other.some(({ chart }) => chart === one.chart))
  // The options of a new custom statechart do not show its waves.
  const isNewMachine = hasOwnMachine(after, before)
  const losses = {
    'fewer waves': !isNewMachine && is.length < was.length,
    'wider waves': !isNewMachine && is.some((wave, index) => isWider(wave, was[index] ?? '100%', at)),
    'no staging on every node first':
      before.some(isStrong) && !after.some(isStrong) && is.length <= was.length,
    'a change of its machine, which may protect less':
      hasOwnMachine(before, after) || (isNewMachine && was.length > 0),
  }
  const options = OPTIONS.filter(([option, , isWeaker]) =>
    before.some(old => {
      const value = old.options[option]
      return (
        value !== undefined &&
        counterpartsOf(old, option, before, after).every(
          one => digestOf(one ?? null) !== digestOf(value) && isWeaker(value, one, at),
        )
      )
    }),
  )
  return [
    ...Object.entries(losses).flatMap(([loss, isLost]) => (isLost ? [loss] : [])),
    ...options.map(([, loss]) => loss),
  ]
}

/** The other options of a custom machine have no known shape or meaning, so they count as part of the machine. */
function comparable(policy: ResolvedPolicy): ResolvedPolicy {
  if (builtInPolicies.has(kindOf(policy))) return policy
  const part = (isKnown: boolean) =>
    Object.fromEntries(
      Object.entries(policy.options).filter(([name]) => MACHINE_OPTIONS.has(name) === isKnown),
    )
  return { ...policy, chart: digestOf([policy.chart, part(false)]), options: part(true) }
}

/** Returns the option of the policy that takes the place of `old`. If none does, any policy may provide it. */
function counterpartsOf(
  old: ResolvedPolicy,
  option: PolicyOptionName,
  before: Chain,
  after: Chain,
): readonly Value[] {
  const isAlike = ({ chart }: ResolvedPolicy): boolean => chart === old.chart
  const [was, is] = [before.filter(isAlike), after.filter(isAlike)]
  const own = was.length === is.length ? is[was.indexOf(old)]?.options[option] : undefined
  const all = after.map(({ options }) => options[option]).filter(one => one !== undefined)
  return own !== undefined || all.length === 0 ? [own] : all
}

/** `policy:gradual@4` → `gradual`. */
function kindOf({ chart }: ResolvedPolicy): string {
  return /^policy:(.+)@/.exec(chart)?.[1] ?? chart
}

/** A wave after the one that reaches every node adds no node. */
function wavesOf(chain: Chain): readonly WaveSize[] {
  const waves = chain.flatMap(({ options: { waves: own, cohort } }) => listOf<WaveSize>(own ?? [cohort]))
  return waves.includes('100%') ? waves.slice(0, waves.indexOf('100%') + 1) : waves
}

/** Waves that select nodes in different ways count as wider, unless the new one has a single node. */
function isWider(wave: WaveSize, old: WaveSize, at: Circumstances): boolean {
  if (old === '100%' || (wave === 1 && !isRepeating(old)) || digestOf(wave) === digestOf(old)) return false
  if (typeof wave !== 'object' && typeof old !== 'object') return exceeds(wave, old, at)
  if (typeof wave !== 'object' || typeof old !== 'object') return true
  if (isEachWave(wave) || isEachWave(old)) return true
  // With fewer matching nodes, the steps leave more nodes to the next wave.
  if (isStepWave(old))
    return (
      !isStepWave(wave) ||
      digestOf(wave.where ?? {}) !== digestOf(old.where ?? {}) ||
      exceeds(wave.step, old.step, at)
    )
  if ('where' in wave && 'where' in old)
    return (
      Object.entries({ ...old.where }).some(([label, value]) => ({ ...wave.where })[label] !== value) ||
      (old.count !== undefined &&
        exceeds(isStepWave(wave) ? wave.step : (wave.count ?? '100%'), old.count, at))
    )
  return (
    !('perLabel' in wave && 'perLabel' in old) ||
    wave.perLabel !== old.perLabel ||
    exceeds(wave.count, old.count, at)
  )
}

/** Compares two amounts of nodes. */
function exceeds(one: Value, other: Value, { nodes }: Circumstances): boolean {
  const countOf = (amount: Value): number => {
    if (typeof amount !== 'string') return numberIn(amount)
    const count = (numberIn(NAMED_SHARES[amount] ?? amount) * (nodes || NODES_ASSUMED)) / 100
    return typeof one === typeof other ? count : Math.ceil(count)
  }
  return countOf(one) > countOf(other)
}

function isAsStrict(check: Check, old: Check): boolean {
  return Object.entries(old).every(([field, value]) => {
    if (field === 'min') return numberIn(check[field]) >= numberIn(value)
    if (field === 'max' || field === 'worseThanControl') return numberIn(check[field]) <= numberIn(value)
    return check[field] === value
  })
}

/** @param values From the weakest to the strongest. */
function ranked(...values: readonly CborValue[]): IsWeaker {
  return (before, after) => after !== undefined && values.indexOf(after) < values.indexOf(before)
}

function numberIn(value: Value): number {
  if (typeof value === 'number') return value
  return typeof value === 'string' ? Number.parseFloat(value) : Number.NaN
}

function msOf(value: Value): number {
  return typeof value === 'string' && isDuration(value) ? durationMs(value) : 0
}

function listOf<Item>(value: unknown): readonly Item[] {
  return Array.isArray(value) ? value.filter(one => one !== undefined && one !== null) : []
}
