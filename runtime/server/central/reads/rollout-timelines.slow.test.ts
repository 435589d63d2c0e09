import test, { type ExecutionContext } from 'ava'
import type { RolloutTimelineView } from '../../../core/contract/timeline-views.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { ADMIN } from '../../../core/leader/core.test.kit.ts'
import { NODES, PolicyScenario } from '../../../core/leader/scenarios/policies.test.kit.ts'
import type { Journal } from '../../../journal/journal.ts'
import { VirtualClock } from '../../../lib/ports/virtual-clock.ts'
import { SeededRandom } from '../../../lib/ports/seeded-random.ts'
import { desiredStateOf } from '../link-host/desired-state.ts'
import { LIVE_NODES_MIN } from './rollout-timelines.ts'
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
  t.like(waiting.checks.at(-1), { verdict: 'passed', findings: ['as told'], isUnjudged: undefined })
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
    t.deepEqual(parts.flatMap(({ statuses }) => statuses.flatMap(one => one.nodes)).sort(), NODES, by)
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

test('a large rollout is traced live, and its timeline equals the replayed one', async t => {
  const nodes = Array.from({ length: LIVE_NODES_MIN }, (_, index) => `n${index}`)
  for (const seed of [1, 2, 3]) {
    const random = new SeededRandom(`timeline ${seed}`)
    const scenario = await PolicyScenario.start(WAVES.replace('MORE', 'checks: [{ metric: errors, max: 1 }]'))
    const { core } = scenario
    const { leader, journal } = core
    t.teardown(() => core.stop())
    for (let from = 0; from < nodes.length; from += 10)
      await core.join('web', ...nodes.slice(from, from + 10))
    await core.applied('web', 1, ...nodes)
    const options = { registry: REGISTRY, leader, clock: new VirtualClock(), clusterId: 'c1', version: '1' }
    const unreadable = {
      head: () => journal.head(),
      getCheckpoint: () => Promise.resolve(undefined),
      read(): never {
        throw new KonorError('KONOR_JOURNAL_COMPACTED', 'dropped')
      },
    }
    const live = createReads({ ...options, journal: unreadable })
    const compare = async (revision: number): Promise<RolloutTimelineView> => {
      const query = { node: nodes[Math.floor(random.fraction() * nodes.length)] ?? '' }
      const view = await live.rolloutTimeline('web', revision, query)
      t.deepEqual(view, await createReads({ ...options, journal }).rolloutTimeline('web', revision, query))
      return view
    }
    // Reports that are sent together have separate records in one batch.
    const apply = (revision: number, names: readonly string[]) =>
      Promise.all(
        names.flatMap(node => [
          ...(random.fraction() < 0.5 ? [core.staged('web', revision, node)] : []),
          core.applied('web', revision, node),
        ]),
      )
    const offered = () =>
      [...NODES, ...nodes].filter(
        node => desiredStateOf(leader.view, leader.position, 'web', node).candidate?.activate === true,
      )
    await scenario.publish('two')
    for (let wave = 0; wave < 2; wave++) {
      await apply(2, offered())
      await compare(2)
      await scenario.wait(MINUTE)
    }
    await core.submit(ADMIN, 'control', { group: 'web', action: 'abort' })
    await apply(3, nodes)
    const { isUndone, waves } = await compare(2)
    t.deepEqual([isUndone, waves.length], [true, 3])
    t.is((await compare(3)).waves.length, 1)
  }
})
