import test, { type ExecutionContext } from 'ava'
import type { RolloutTimelineView } from '../../../core/contract/timeline-views.ts'
import { KonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import { ADMIN } from '../../../core/leader/core.test.kit.ts'
import { NODES, PolicyScenario } from '../../../core/leader/policies.test.kit.ts'
import type { Journal } from '../../../journal/journal.ts'
import { VirtualClock } from '../../../lib/ports/virtual-clock.ts'
import { createReads } from './create-reads.ts'
import { REGISTRY } from '../../../modules.ts'

const MINUTE = 61_000
const WAVES = '{ uses: gradual, with: { waves: [1, 50%, 100%], bake: 1m, failureBudget: 0, MORE } }'

async function rolling(t: ExecutionContext, policy: string) {
  const scenario = await PolicyScenario.start(policy)
  const { core } = scenario
  const { leader } = core
  // This clock never advances, so a replay never pauses.
  const clock = new VirtualClock()
  t.teardown(() => core.stop())
  const readsOf = (journal: Pick<Journal, 'read' | 'head' | 'getCheckpoint'> = core.journal) =>
    createReads({ registry: REGISTRY, leader, journal, clock, clusterId: 'c1', version: '1' })
  const reads = readsOf()
  await scenario.publish('two')
  const control = (action: string) =>
    core.submit(ADMIN, 'control', { group: 'web', action }).then(() => core.quiet())
  return { story: scenario, core, reads, readsOf, control, course: () => reads.rolloutTimeline('web', 2, {}) }
}

const decided = ({ decisions }: RolloutTimelineView) => decisions.map(({ by, action }) => `${by} ${action}`)
const stepsOf = ({ way }: RolloutTimelineView) => way?.steps.map(({ is }) => is)

test('a timeline shows waves, bake times, checks and decisions, both live and afterwards', async t => {
  const options = 'promote: manual, checks: [{ metric: errors, max: 1 }]'
  const {
    story: scenario,
    core,
    reads,
    readsOf,
    control,
    course: timeline,
  } = await rolling(t, WAVES.replace('MORE', options))
  const [first = ''] = scenario.offered()
  await core.staged('web', 2, first)
  await scenario.passWave(2)
  t.like((await timeline()).phases.at(-1), { waitsFor: 'bake' })
  await scenario.wait(MINUTE)
  const [waiting, atSeq] = [await timeline(), core.leader.position.seq]
  t.like(waiting.phases.at(-1), { state: 'waiting', waitsFor: 'person' })
  t.like(waiting.checks.at(-1), { verdict: 'passed', findings: ['as told'] })
  t.deepEqual(
    waiting.waves.map(({ target, offeredAt }) => `${target} ${offeredAt !== undefined}`),
    ['1 node true', '50% false', '100% false'],
  )

  await control('promote')
  const refusing = scenario.offered().find(node => node !== first) ?? ''
  await core.rejected('web', 2, refusing)
  await core.quiet()
  const ended = await timeline()
  t.true(ended.isUndone)
  t.deepEqual(decided(ended), [
    'key/admin start',
    'policy/mine offer',
    'key/admin promote',
    'policy/mine offer',
    'policy/mine roll-back',
  ])
  t.deepEqual(
    ended.waves.map(({ counts }) => counts.at(-1)?.nodes),
    [{ applied: 1 }, { offered: 1, refused: 1 }],
  )
  t.deepEqual(stepsOf(await reads.rolloutTimeline('web', 2, { node: first })), [
    'offered',
    'stored',
    'applied',
  ])
  t.like((await reads.rolloutTimeline('web', 2, { node: refusing })).way?.steps.at(-1), {
    is: 'refused',
    reason: 'bad',
  })
  t.deepEqual(
    await readsOf().rolloutTimeline('web', 2, {}),
    ended,
    'a central without cached results returns the same',
  )
  t.deepEqual({ ...(await reads.rolloutTimeline('web', 2, { atSeq })), upTo: '' }, { ...waiting, upTo: '' })
  t.like(await reads.rolloutTimeline('web', 3, {}), { waves: [{ target: 'all', nodes: NODES.length }] })
})

test('a timeline attributes a pause and an abort to the user, not the policy', async t => {
  const { control, course: timeline } = await rolling(t, WAVES.replace(', MORE', ''))
  await control('pause')
  await control('abort')
  t.deepEqual(decided(await timeline()).slice(2), ['key/admin pause', 'key/admin abort'])
})

test('the timeline and the node map do not report a merely delivered revision as applied', async t => {
  const { core, reads } = await rolling(t, '{ uses: eventual }')
  core.programs.set('a', [])
  core.programs.set('b', [
    { process: 'p', instance: '1', revision: 2, state: 'gone', sinceMs: 0, said: 'oom' },
  ])
  await core.applied('web', 2, 'a', 'b', 'c')
  const nodes = { 'has it': 1, gone: 1, applied: 1, offered: 3 }
  const timeline = await reads.rolloutTimeline('web', 2, { node: 'b' })
  t.deepEqual(timeline.waves[0]?.counts.at(-1)?.nodes, nodes)
  t.like(timeline.way?.steps.at(-1), { is: 'gone', reason: 'oom' })
  for (const by of ['zone', 'version', 'revision', 'group', '__proto__']) {
    const { counts, parts } = reads.nodeMap({ group: 'web', by })
    t.deepEqual(counts, nodes)
    t.deepEqual(parts.flatMap(({ standings }) => standings.flatMap(one => one.nodes)).sort(), NODES, by)
  }
  t.deepEqual(reads.nodeMap({}).counts, nodes)
  const { items } = reads.groupNodes('web', { limit: 10 }, { awaited: true })
  t.deepEqual(
    items.map(({ node }) => node),
    ['b', 'd', 'e', 'f'],
  )
})

test('a timeline reports that its records were compacted', async t => {
  const { core, readsOf } = await rolling(t, '{ uses: eventual }')
  const reads = readsOf({
    head: () => core.journal.head(),
    getCheckpoint: () => Promise.resolve(undefined),
    read() {
      throw new KonorError('KONOR_JOURNAL_COMPACTED', 'dropped')
    },
  })
  const { unknown = '', waves } = await reads.rolloutTimeline('web', 2, {})
  t.regex(unknown, /no longer contains/)
  t.deepEqual(waves, [])
  await t.throwsAsync(reads.rolloutTimeline('web', 9, {}), { code: 'KONOR_ENGINE_NOT_FOUND' })
})
