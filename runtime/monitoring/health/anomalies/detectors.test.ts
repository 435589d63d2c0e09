import test from 'ava'
import * as fc from 'fast-check'
import { SeededRandom } from '../../../lib/ports/seeded-random.ts'
import { detectFlapping, FLAPPING, startFlapping } from './flapping.ts'
import { detectRising, resumeRising, RISING, RISING_START, type RisingState } from './rising-round-trip.ts'
import { detectSilent, SILENT, startSilent, type GroupSilence } from './silent-group.ts'
import { detectSkew, SKEW, startSkew } from './skewed-versions.ts'

/** Runs a detector over a trace and returns its verdicts, such as `raise@INDEX`. */
function runDetector<State extends { readonly isRaised: boolean }, Item>(
  start: State,
  trace: readonly Item[],
  step: (state: State, item: Item) => State,
): { readonly verdicts: string[]; readonly state: State } {
  let state = start
  const verdicts: string[] = []
  for (const [index, item] of trace.entries()) {
    const next = step(state, item)
    if (next.isRaised !== state.isRaised) verdicts.push(`${next.isRaised ? 'raise' : 'clear'}@${index}`)
    state = next
  }
  return { verdicts, state }
}

const kinds = (verdicts: readonly string[]): string[] => verdicts.map(one => one.replace(/@.*/, ''))

const MINUTE = 60_000
/** Each entry holds the minutes since the start and whether liveness changed. */
const flapping = (trace: readonly (readonly [number, boolean])[], isRaised = false) =>
  runDetector(startFlapping(0, isRaised), trace, (state, [minute, changed]) =>
    detectFlapping(FLAPPING, state, minute * MINUTE, changed),
  )
const minutes = (from: number, to: number): [number, boolean][] =>
  Array.from({ length: to - from }, (_, index) => [from + index, false])

test('three outages in ten minutes raise one flapping alert, which clears after a calm window', t => {
  const changes: [number, boolean][] = [1, 2, 3, 4, 5, 6, 7].map(minute => [minute, true])
  const { verdicts } = flapping([...changes, ...minutes(8, 40)])
  t.deepEqual(verdicts, ['raise@5', 'clear@15'])
})

test('widely spaced liveness changes never count as flapping', t => {
  const changes = Array.from({ length: 60 }, (_, index): [number, boolean] => [index * 3, true])
  t.deepEqual(flapping(changes).verdicts, [])
})

test('a flapping alert from before a restart clears only after a full calm window', t => {
  t.deepEqual(flapping(minutes(1, 15), true).verdicts, ['clear@9'])
})

const rising = (trace: readonly number[], start: RisingState = RISING_START) =>
  runDetector(start, trace, (state, sampleMs) => detectRising(RISING, state, sampleMs))
const steady = (samples: number, meanMs: number, random = new SeededRandom('round-trip')): number[] =>
  Array.from({ length: samples }, () => meanMs * (0.8 + 0.4 * random.fraction()))

test('a sustained tripling of round-trip time raises an alert, which clears on recovery', t => {
  const { verdicts } = rising([...steady(200, 10), ...steady(60, 30), ...steady(30, 10)])
  t.deepEqual(kinds(verdicts), ['raise', 'clear'])
  t.is(verdicts[0], 'raise@204', 'five of six samples confirm it')
})

test('a round-trip time that creeps up over an hour raises an alert', t => {
  const creep = Array.from({ length: 360 }, (_, index) => 10 + index / 4)
  t.deepEqual(kinds(rising([...steady(300, 10), ...creep]).verdicts), ['raise'])
})

test('spikes, daily cycles and a few extra milliseconds on a fast network raise no alert', t => {
  const spikes = steady(600, 10).map((ms, index) => (index % 20 < 2 ? ms * 50 : ms))
  const day = Array.from({ length: 8_640 }, (_, index) => 10 + 3 * Math.sin((index / 8_640) * 2 * Math.PI))
  const fast = [...steady(200, 0.2), ...steady(200, 2)]
  for (const trace of [spikes, day, fast]) t.deepEqual(rising(trace).verdicts, [])
})

test('the detector raises no alert before it has a baseline', t => {
  t.deepEqual(
    rising(steady(RISING.samplesMin - 1, 10).map((ms, index) => (index > 15 ? ms * 9 : ms))).verdicts,
    [],
  )
})

test('an alert resumes from its baseline after a restart, and a day-long rise becomes the baseline', t => {
  t.deepEqual(kinds(rising(steady(10, 30), resumeRising(RISING, 10)).verdicts), [])
  t.deepEqual(kinds(rising(steady(10, 10), resumeRising(RISING, 10)).verdicts), ['clear'])
  t.deepEqual(kinds(rising(steady(RISING.acceptAfter + 100, 30), resumeRising(RISING, 10)).verdicts), [
    'clear',
  ])
})

const silent = (trace: readonly GroupSilence[]) =>
  runDetector(startSilent(), trace, (state, silence) => detectSilent(SILENT, state, silence))
const evaluations = (count: number, silentCount: number): GroupSilence[] =>
  Array.from({ length: count }, () => ({ members: 8, silent: silentCount }))

test('half of a group silent for two evaluations raises an alert, which clears when most nodes return', t => {
  const { verdicts } = silent([
    ...evaluations(3, 0),
    ...evaluations(4, 5),
    ...evaluations(4, 3),
    ...evaluations(4, 1),
  ])
  t.deepEqual(verdicts, ['raise@4', 'clear@12'])
})

test('a few silent nodes, one bad evaluation or an empty group raise no alert', t => {
  const one = evaluations(1, 8)
  t.deepEqual(
    silent([...evaluations(10, 3), ...one, ...evaluations(5, 0), ...one, ...evaluations(5, 0)]).verdicts,
    [],
  )
  t.deepEqual(
    silent([
      { members: 0, silent: 0 },
      { members: 0, silent: 0 },
    ]).verdicts,
    [],
  )
})

const skew = (trace: readonly (readonly [number, number])[]) =>
  runDetector(startSkew(), trace, (state, [minute, versions]) =>
    detectSkew(SKEW, state, minute * MINUTE, versions),
  )

test('mixed versions past the grace period raise an alert, which clears when one version remains', t => {
  const mixed = minutes(5, 50).map(([minute]): [number, number] => [minute, 2])
  t.deepEqual(skew([[0, 1], ...mixed, [50, 1]]).verdicts, ['raise@31', 'clear@46'])
})

test('upgrades that each finish within the grace period raise no alert', t => {
  const upgrade = minutes(5, 30).map(([minute]): [number, number] => [minute, 2])
  const again = minutes(40, 65).map(([minute]): [number, number] => [minute, 3])
  t.deepEqual(skew([[0, 1], ...upgrade, [30, 1], ...again, [65, 1]]).verdicts, [])
})

test('a constant round-trip time is never an anomaly', async t => {
  await fc.assert(
    fc.property(
      fc.double({ min: 0, max: 1e6, noNaN: true }),
      fc.integer({ min: 1, max: 500 }),
      (ms, samples) => {
        t.deepEqual(rising(Array.from({ length: samples }, () => ms)).verdicts, [])
      },
    ),
  )
})

test('raise and clear alternate for any input', async t => {
  const anything = fc.array(fc.double({ min: 0, max: 1_000, noNaN: true }), { maxLength: 400 })
  await fc.assert(
    fc.property(anything, samples => {
      const verdicts = kinds(rising(samples).verdicts)
      t.true(verdicts.every((verdict, index) => verdict === (index % 2 === 0 ? 'raise' : 'clear')))
    }),
  )
})
