import test from 'ava'
import { watchRollouts } from '../../../monitoring/health/watch-rollouts.ts'
import { runAtOnce } from '../../kernel/slices.ts'
import { groupCase } from '../../../server/api/overview/group-cases.ts'
import { createReads } from '../../../server/central/reads/create-reads.ts'
import { readsOf } from '../../../server/central/writes/writes.test.kit.ts'
import { manifests } from '../../../../simulations/kit/central.test.kit.ts'
import { ADMIN } from '../core.test.kit.ts'
import { MINUTE, Pipeline } from '../pipeline.test.kit.ts'

function attention({ core }: Pipeline) {
  const reads = createReads(readsOf(core))
  return {
    alerts: runAtOnce(watchRollouts(core.leader.view, [], new Map(), 0)).map(({ summary }) => summary),
    overview: groupCase(reads, reads.group('prod'))?.view.reason,
  }
}

async function report({ core }: Pipeline, state: 'running' | 'gone', name = 'staging') {
  const revision = core.group(name).lastRevision
  core.programs.set(name, [{ process: 'shop', instance: '1', revision, state, sinceMs: 0 }])
  await core.applied(name, revision, name)
  await core.quiet()
}

test('a soak without a running process names the cause, pauses, alerts and continues after a repair', async t => {
  const pipeline = await Pipeline.start(t)
  await report(pipeline, 'running')
  const job = await pipeline.soaking()
  await report(pipeline, 'running')
  await pipeline.wait(20 * MINUTE)
  await report(pipeline, 'gone')
  t.regex(pipeline.view(job).reason ?? '', /not soaking because no process in staging is up/)
  t.deepEqual(attention(pipeline), { alerts: [], overview: undefined })

  await pipeline.wait(40 * MINUTE)
  t.like(pipeline.view(job), { state: 'paused', needsPerson: true })
  const { alerts, overview } = attention(pipeline)
  for (const text of [alerts[0], overview]) t.regex(text ?? '', /no process in staging.*skip-wait prod/)

  await report(pipeline, 'running')
  t.deepEqual(attention(pipeline), { alerts: [], overview: undefined })
  await pipeline.wait(9 * MINUTE)
  t.is((await pipeline.values('prod')).pool, 1)
  await pipeline.wait(2 * MINUTE)
  t.is((await pipeline.values('prod')).pool, 2)
})

test('a key that upstream groups hide is named, and waits for skip-wait with untested: pause', async t => {
  const pipeline = await Pipeline.start(t)
  await pipeline.core.apply(
    manifests(
      'ConfigSet /dev { entries: { name: dev, pool: 5 } }',
      'ConfigSet /staging { entries: { name: staging, pool: 5 } }',
      'Group prod { sets: [/base, /prod], policy: eventual, after: { groups: [staging], untested: pause } }',
    ),
  )
  await pipeline.accept('dev')
  await report(pipeline, 'running')
  const { id, warnings } = await pipeline.writes.changeEntries(
    { path: '/base', set: { pool: 2 }, remove: [] },
    ADMIN,
  )
  t.true(warnings?.includes('untested in prod: no upstream process can run pool'))
  await pipeline.accept('dev')
  await report(pipeline, 'running')
  await pipeline.wait(MINUTE)
  const { state, groups } = pipeline.view(id)
  t.is(state, 'paused')
  t.deepEqual(groups.find(({ group }) => group === 'prod')?.untested, ['pool'])
  t.is((await pipeline.values('prod')).pool, 1)

  await pipeline.writes.skipWait('prod', ADMIN, false)
  await pipeline.core.quiet()
  t.is((await pipeline.values('prod')).pool, 2)
})

test('a job that waits for a window names it', async t => {
  const pipeline = await Pipeline.start(t)
  await pipeline.core.apply(
    manifests(
      'Policy never { uses: constrained, with: { freezes: [{ from: 2000-01-01, to: 2100-01-01 }], then: eventual } }',
      'Group dev { sets: [/base, /dev], policy: never }',
    ),
  )
  const job = await pipeline.set('/dev', { pool: 2 })
  await pipeline.wait(MINUTE)
  t.regex(pipeline.view(job).reason ?? '', /^dev: .*2100/)
})

const LATE = 'Group eu { sets: [/base], policy: eventual, after: { groups: [staging], soak: 30m } }'

test('a soak stalls while a later candidate hides its key', async t => {
  const pipeline = await Pipeline.start(t)
  const { core } = pipeline
  const job = await pipeline.soaking()
  await core.apply(
    manifests(
      'Policy slow { uses: gradual, with: { bake: 1h } }',
      'Group staging { sets: [/base, /staging], policy: slow, after: { groups: [dev] } }',
    ),
  )
  await pipeline.set('/staging', { pool: 5 })
  await core.staged('staging', core.group('staging').lastRevision, 'staging')
  await report(pipeline, 'running')
  await pipeline.wait(31 * MINUTE)
  t.is((await pipeline.values('prod')).pool, 1)
  t.regex(pipeline.view(job).reason ?? '', /no longer run pool/)
})

test('a soak depends on an indirect group if only that group runs a key', async t => {
  const pipeline = await Pipeline.start(t)
  await pipeline.set('/staging', { pool: 5 })
  await pipeline.accept('staging')
  const job = await pipeline.soaking()
  await report(pipeline, 'gone', 'dev')
  await pipeline.wait(31 * MINUTE)
  t.is((await pipeline.values('prod')).pool, 1)
  t.regex(pipeline.view(job).reason ?? '', /no process in dev/)
})

test('a group that is recreated during a soak receives the change', async t => {
  const pipeline = await Pipeline.start(t)
  await pipeline.soaking()
  await pipeline.core.apply(manifests(LATE))
  await pipeline.core.quiet()
  await pipeline.core.deleteGroup('eu')
  await pipeline.core.apply(manifests(LATE))
  await pipeline.finish()
  t.is((await pipeline.values('eu')).pool, 2)
})

test('a promotion warns until the value has run for the soak time of the target', async t => {
  const pipeline = await Pipeline.start(t)
  const warnings = async () =>
    (await pipeline.writes.previewPromotion({ from: '/staging', to: '/prod', keys: ['feature'] }, ADMIN))
      .warnings
  await pipeline.set('/staging', { feature: 'on' })
  await report(pipeline, 'running')
  await pipeline.wait(29 * MINUTE)
  t.regex((await warnings())?.[0] ?? '', /feature from \/staging ran for 30m/)
  await pipeline.wait(2 * MINUTE)
  t.is(await warnings(), undefined)
})
