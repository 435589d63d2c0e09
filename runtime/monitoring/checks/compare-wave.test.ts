import test from 'ava'
import { groupAddress, rolloutAddress } from '../../../actors/domain/addresses.ts'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import type { Effect, StateView } from '../../core/kernel/kernel-state.ts'
import type { Preparation } from '../../core/leader/preparation.ts'
import { VirtualClock } from '../../lib/ports/virtual-clock.ts'
import { createMemoryHealthStore } from '../health/memory-health-store.ts'
import { type CheckStepOptions, createCheckStep } from './check-step.ts'
import { BUCKET_MS, MeasurementStore } from './measurement-store.ts'

const [FIRST, REJECTED, RESTORED, CANDIDATE] = [1, 2, 3, 4]
const CHECK = { metric: 'errors', worseThanControl: '25%' }
const LAG = { heartbeat: 'loopLagMs', worseThanControl: '25%' }

type Values = Readonly<Record<string, number | ((bucket: number) => number)>>

interface Story {
  /** By node. `wave` has the candidate, and so has `passed`, from an earlier wave. */
  readonly before?: Values
  readonly rejected?: Values
  readonly after: Values
  readonly bakeMs?: number
  readonly check?: CborValue
  readonly rollout?: object
}

/** Runs the check step at the end of a bake. */
async function judge({ before = {}, rejected = {}, after, bakeMs = 300_000, check = CHECK, rollout }: Story) {
  const clock = new VirtualClock()
  const measured = new MeasurementStore(clock)
  const health = createMemoryHealthStore()
  const startedAtMs = clock.wallMs()
  const activeOn = (node: string): number => (['wave', 'passed'].includes(node) ? CANDIDATE : RESTORED)
  const report = async (values: Values, forMs: number, revisionOf: (node: string) => number) => {
    for (let bucket = 0; bucket < forMs / BUCKET_MS; bucket++) {
      clock.advanceBy(BUCKET_MS)
      for (const [node, value] of Object.entries(values)) {
        const mean = typeof value === 'number' ? value : value(bucket)
        const measures = { statistics: 1, lagSum: mean * 10, lagMax: mean * 10 }
        await health.write(clock.wallMs() - BUCKET_MS, [{ node, measures }])
        measured.take(node, BUCKET_MS, [
          { group: 'web', revision: revisionOf(node), metric: 'errors', count: 1, mean },
        ])
      }
    }
  }
  await report(before, 300_000, () => FIRST)
  await report(rejected, 300_000, () => REJECTED)
  const offeredAtMs = clock.wallMs()
  await report(after, bakeMs, activeOn)
  const revisions = [CANDIDATE, RESTORED, REJECTED, FIRST].map(revision => ({
    revision,
    atMs: startedAtMs + Math.min(revision - FIRST, 2) * 300_000,
    digest: revision % 2 === 1 ? 'good' : `new ${revision}`,
  }))
  const cohort = { members: ['passed', 'wave'], controls: [] }
  const roster = { passed: ['passed'], places: [] }
  const contexts = new Map<string, object>([
    ['check/healthy', { spec: { all: [CHECK] } }],
    [groupAddress('web'), { committed: revisions[1], revisions }],
    [rolloutAddress('web', CANDIDATE), { revision: CANDIDATE, cohort, roster, offeredAtMs, ...rollout }],
  ])
  const subscriptions = [...new Set(['wave', ...Object.keys(after)])].map(node => {
    const status = { active: activeOn(node), progress: null }
    const context = { node, ...status, told: status, known: [{ process: 'shop', state: 'running' }] }
    return { snapshot: { context, value: 'following' } }
  })
  const view = {
    get: (address: string) =>
      contexts.has(address) ? { snapshot: { context: contexts.get(address), value: 'declared' } } : undefined,
    listBelow: () => subscriptions,
  } as unknown as StateView
  const step = createCheckStep({ view, clock, measured, health } as unknown as CheckStepOptions)
  const data = { group: 'web', revision: CANDIDATE, checks: [check], lastMs: bakeMs }
  const { event } = (await step.perform({ data } as unknown as Effect))(undefined as unknown as Preparation)
  return event as unknown as { verdict: string; findings: string[]; comparisons: { gap: string }[] }
}

const before = { wave: 10, other: 10 }
const doubled = { before, after: { wave: 20, other: 10 } }
const each = (value: number) => ({ wave: value, other: value })

/** The title, the story, the verdict, and what the job's note names. */
const STORIES: readonly (readonly [string, Story, string, string?])[] = [
  ['a doubling', doubled, 'failed'],
  ['a doubling in a named Check', { ...doubled, check: 'healthy' }, 'failed'],
  ['a rise from 0', { before: each(0), after: { wave: 3, other: 0 } }, 'failed'],
  ['a doubling after a rejected revision', { ...doubled, rejected: { wave: 90 } }, 'failed'],
  ['a doubling beside a healthy earlier wave', { before, after: { ...doubled.after, passed: 1 } }, 'failed'],
  ['a doubling beside a slow host', { before, after: { ...doubled.after, b: 10, slow: 50 } }, 'failed'],
  [
    'a doubled heartbeat after a rejected revision',
    { ...doubled, rejected: { wave: 90 }, check: LAG },
    'failed',
  ],
  ['the heartbeat of a slow host', { ...doubled, before: doubled.after, check: LAG }, 'passed'],
  ['0 everywhere', { before: each(0), after: each(0) }, 'passed'],
  ['a slow host', { ...doubled, before: doubled.after }, 'passed'],
  ['a shared outage', { before, after: each(50) }, 'passed'],
  ['a slow host in a shared outage', { before: doubled.after, after: { wave: 100, other: 50 } }, 'passed'],
  ['a warm-up', { before, after: { wave: bucket => (bucket < 12 ? 90 : 10), other: 10 } }, 'passed'],
  ['a doubling in the last wave', { before, after: { wave: 20 } }, 'passed', 'worse-than-earlier'],
  ['a doubling on a new node', { after: doubled.after }, 'passed', 'worse-than-others'],
  [
    'a doubling by a rollback',
    { ...doubled, rollout: { kind: 'rollback' } },
    'passed',
    'worse-but-mitigation',
  ],
  [
    'a doubling by an urgent change',
    { ...doubled, rollout: { mitigation: {} } },
    'passed',
    'worse-but-mitigation',
  ],
  ['a lone new node', { after: { wave: 20 } }, 'passed', 'no-reference'],
  ['a bake of 30 seconds', { ...doubled, bakeMs: 30_000 }, 'passed', 'too-few'],
  ['a counter of events', { before: each(1), after: each(1) }, 'passed', 'only-events'],
  ['noise', { before, after: { wave: bucket => (bucket % 2) * 25, other: 10 } }, 'passed', 'unclear'],
  ['no report', { before, after: { other: 10 } }, 'passed', 'unreported'],
  ['no report with a limit', { after: {}, check: { ...CHECK, max: 5 } }, 'unknown', 'unreported'],
  ['a shared outage above a limit', { before, after: each(50), check: { ...CHECK, max: 20 } }, 'failed'],
]

for (const [title, story, verdict, gap] of STORIES)
  test(`${title} has the verdict ${verdict}${gap === undefined ? '' : `, and the note ${gap}`}`, async t => {
    const result = await judge(story)
    t.deepEqual([result.verdict, result.comparisons[0]?.gap], [verdict, gap], result.findings.join())
  })

test('a failure names both references', async t => {
  t.deepEqual((await judge(doubled)).findings, [
    'errors 20 is more than 25 % worse than 10 expected from its earlier values and 10 on the unchanged nodes',
  ])
})
