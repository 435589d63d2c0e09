import test, { type ExecutionContext } from 'ava'
import type { ProcessReport } from '../../../../actors/domain/report.ts'
import { manifests } from '../../../../simulations/kit/central.test.kit.ts'
import { ADMIN } from '../core.test.kit.ts'
import { MINUTE, Pipeline } from '../pipeline.test.kit.ts'

const NODES = ['s1', 's2', 's3', 's4', 's5', 'staging']

/** Staging has six nodes, of which the first two run the mailer. */
async function setup(t: ExecutionContext) {
  const pipeline = await Pipeline.start(t)
  const { core } = pipeline
  await core.join('staging', ...NODES.slice(0, -1))
  const report = async (count = 0, fault: Partial<ProcessReport> = {}): Promise<void> => {
    const revision = core.group('staging').lastRevision
    const up = { instance: '1', state: 'running', sinceMs: 0, requests: 'counted', revision } as const
    for (const [rank, node] of NODES.entries())
      core.programs.set(node, [{ ...up, process: rank < 2 ? 'mailer' : 'shop', ...(rank < count && fault) }])
    await core.applied('staging', revision, ...NODES)
    await core.quiet()
  }
  const change = async (): Promise<string> => {
    const job = await pipeline.set('/base', { pool: 2 })
    await pipeline.accept('dev')
    return job
  }
  const arrives = async (): Promise<boolean> => {
    await pipeline.wait(31 * MINUTE)
    return (await pipeline.values('prod')).pool === 2
  }
  await report()
  return { pipeline, report, change, arrives }
}

test('a rare service that stops working stalls a soak, also through a later commit', async t => {
  const { pipeline, report, change, arrives } = await setup(t)
  const job = await change()
  await report()
  await report(2, { hung: true })
  const later = await pipeline.set('/staging', { other: 1 })
  await report(2, { hung: true })
  t.false(await arrives())
  t.is(pipeline.view(later).state, 'succeeded')
  t.regex(pipeline.view(job).reason ?? '', /half of the nodes with mailer in staging work/)
  await report(1, { hung: true })
  t.true(await arrives())
})

for (const [title, brokenMs, ending, isRestarted] of [
  ['starts again when its hung service is replaced', 5 * MINUTE, 'replaced', true],
  ['starts again when new nodes outnumber its hung service, which then ends', 5 * MINUTE, 'surge', true],
  ['continues when its hung service recovers', 5 * MINUTE, 'recovered', false],
  ['continues when its service hangs only while it shuts down', MINUTE / 2, 'replaced', false],
] as const)
  test(`a soak ${title}`, async t => {
    const { pipeline, report, change, arrives } = await setup(t)
    const { core } = pipeline
    await change()
    await report()
    const mailer = core.programs.get('s1') ?? []
    await pipeline.wait(20 * MINUTE)
    await report(2, { hung: true })
    await pipeline.wait(brokenMs)
    if (ending === 'surge') {
      await core.join('staging', 'new1', 'new2')
      for (const node of ['new1', 'new2']) core.programs.set(node, mailer)
      await core.applied('staging', core.group('staging').lastRevision, 'new1', 'new2')
      await pipeline.wait(2 * MINUTE)
    }
    if (ending !== 'recovered') await report(2, { process: 'shop' })
    await report()
    await pipeline.wait(11 * MINUTE)
    t.is((await pipeline.values('prod')).pool === 2, !isRestarted)
    t.true(await arrives())
  })

for (const [title, count, fault, isExcused] of [
  ['a rare service that already hung', 2, { hung: true }, true],
  ['old failed requests on a third of the nodes', 2, { failingSince: 1 }, true],
  ['old failed requests on half of the nodes', 3, { failingSince: 1 }, false],
] as const)
  test(`a soak ${isExcused ? 'leaves out' : 'waits for'} ${title}`, async t => {
    const { report, change, arrives } = await setup(t)
    await report(count, fault)
    await change()
    await report(count, fault)
    t.is(await arrives(), isExcused)
  })

test('a soak waits for old failed requests under values that its group has not committed', async t => {
  const { pipeline, report, change, arrives } = await setup(t)
  await pipeline.set('/base', { color: 'blue' })
  await pipeline.accept('dev')
  await report(2, { failingSince: 2 })
  const job = await change()
  await report(2, { failingSince: 2 })
  t.false(await arrives())
  t.regex(pipeline.view(job).reason ?? '', /fail more requests/)
})

for (const failed of [2, 98])
  test(`a new flag with a baseline of ${failed} % ${failed > 50 ? 'is an old fault' : 'stalls a soak'}`, async t => {
    const { report, change, arrives } = await setup(t)
    await change()
    await report(2, { failingSince: 2, baseline: { total: 100, failed } })
    t.is(await arrives(), failed > 50)
  })

const GONE = { state: 'gone', exits: 1 } as const

for (const [title, count, fault, spec, stalls] of [
  ['exits on its only node', 1, GONE, '', false],
  ['exits on both of its nodes', 2, GONE, '', true],
  ['hangs on its only node', 1, { hung: true }, '', true],
  ['is listed and exits on its only node', 1, GONE, ', processes: [cron]', true],
] as const)
  test(`a process that ${title} stalls ${stalls ? 'a' : 'no'} soak`, async t => {
    const { pipeline, report, change, arrives } = await setup(t)
    await pipeline.core.apply(
      manifests(
        `Group staging { sets: [/base, /staging], policy: eventual, after: { groups: [dev] }${spec} }`,
      ),
    )
    await change()
    await report()
    await report(count, { process: 'cron', ...fault })
    t.is(await arrives(), !stalls)
  })

const ownSets = (pool: number): string[] =>
  ['staging', 'prod'].map(name => `ConfigSet /${name} { entries: { bad: 1, pool: ${pool} } }`)
const newLayer = (pool: number): string[] => [
  `ConfigSet /new { entries: { bad: 1, pool: ${pool} } }`,
  'Group staging { sets: [/base, /staging, /new], policy: eventual, after: { groups: [dev] } }',
  'Group prod { sets: [/base, /prod, /new], policy: eventual, after: { groups: [staging], soak: 30m } }',
]

for (const [title, first, second] of [
  ["each group's own set", ownSets(3), ownSets(2)],
  ['a new layer', newLayer(3), newLayer(2)],
  ['a layer that staging got first', newLayer(3).slice(0, 2), newLayer(2)],
] as const)
  test(`a later job does not excuse the failed requests of ${title}`, async t => {
    const { pipeline, report, arrives } = await setup(t)
    for (const documents of [first, second]) {
      await pipeline.core.apply(manifests(...documents))
      await pipeline.core.quiet()
      await report(2, { failingSince: 2 })
    }
    t.false(await arrives())
    await report()
    t.true(await arrives())
  })

test('a soak leaves out old failed requests after a replaced job whose successor arrived', async t => {
  const { pipeline, report, change, arrives } = await setup(t)
  for (const color of ['blue', 'green']) {
    await pipeline.set('/base', { color })
    await pipeline.accept('dev')
    await report()
  }
  await pipeline.wait(31 * MINUTE)
  await pipeline.accept('prod')
  await report(2, { failingSince: 3 })
  await change()
  await report(2, { failingSince: 3 })
  t.true(await arrives())
})

test('a promotion warns about a value under which a rare service stopped working, but not about a later one', async t => {
  const { pipeline, report } = await setup(t)
  for (const key of ['earlier', 'later']) {
    await pipeline.set('/staging', { [key]: 1 })
    await report(2, { hung: true })
  }
  await pipeline.wait(31 * MINUTE)
  const promotion = { from: '/staging', to: '/prod', keys: ['earlier', 'later'] }
  const { warnings } = await pipeline.writes.previewPromotion(promotion, ADMIN)
  t.regex(String(warnings), /does not show that earlier from/)
})
