import test, { type ExecutionContext } from 'ava'
import { groupRecord } from '../../../server/central/reads/group-reads.ts'
import { groupView } from '../../../server/central/reads/group-view.ts'
import { rolloutAddress } from '../../../../actors/domain/addresses.ts'
import type { ProcessReport } from '../../../../actors/domain/report.ts'
import { isUrgentOnset } from '../../../../actors/group/request-flags.ts'
import { manifests } from '../../../../simulations/kit/central.test.kit.ts'
import { afterCommitOf } from '../../../server/central/link-host/after-commit.ts'
import { contextAt } from '../../kernel/actor-record.ts'
import { ADMIN } from '../core.test.kit.ts'
import { MINUTE, Pipeline } from '../pipeline.test.kit.ts'

const SHOP = { process: 'shop', instance: '1', state: 'running', sinceMs: 0 } as const
const FLAG = { failingSince: 2, baseline: { total: 200, failed: 1 } }
const CAREFUL = 'Policy careful { uses: guarded, with: { waves: [1, 100%], bake: 1m } }'

async function setup(t: ExecutionContext) {
  const pipeline = await Pipeline.start(t)
  const { core } = pipeline
  const report = (fields: Partial<ProcessReport> = {}, name = 'staging') => {
    core.programs.set(name, [{ ...SHOP, revision: core.group(name).lastRevision, ...fields }])
    return pipeline.accept(name)
  }
  const terms = (name = 'staging') => afterCommitOf(core.leader.view, core.group(name), [])
  const guard = (name: string, after: string) =>
    core.apply(
      manifests(CAREFUL, `Group ${name} { sets: [/base, /${name}], policy: careful, after: ${after} }`),
    )
  await report()
  return { pipeline, core, report, terms, guard }
}

test('flagged time does not count toward a soak, also while later changes commit', async t => {
  const { pipeline, report, terms } = await setup(t)
  const job = await pipeline.soaking()
  await report()
  t.deepEqual([terms()?.soaking, terms('prod')?.soaking], [true, undefined])
  await pipeline.wait(20 * MINUTE)
  await report({ failingSince: 2 })
  t.regex(pipeline.view(job).reason ?? '', /not soaking because processes in staging fail more requests/)
  const next = await pipeline.set('/staging', { other: 1 })
  await report({ failingSince: 2 })
  await pipeline.wait(20 * MINUTE)
  t.is(pipeline.view(next).state, 'succeeded')
  t.regex(pipeline.view(job).reason ?? '', /paused because .* when new requests succeed there/)
  await report()
  await pipeline.wait(9 * MINUTE)
  t.is((await pipeline.values('prod')).pool, 1)
  await pipeline.wait(2 * MINUTE)
  t.is((await pipeline.values('prod')).pool, 2)
})

test('a baseline outlasts its flag until the next change, and does not stall the soak', async t => {
  const { pipeline, report, terms } = await setup(t)
  await pipeline.soaking()
  await report(FLAG)
  await pipeline.set('/staging', { other: 1 })
  await report(FLAG)
  await report({ instance: '2', requests: 'counted' })
  await pipeline.wait(31 * MINUTE)
  t.deepEqual(terms()?.baselines, [{ process: 'shop', onset: 2, count: FLAG.baseline }])
  t.is((await pipeline.values('prod')).pool, 2)
  await pipeline.set('/staging', { other: 2 })
  await report()
  t.is(terms()?.baselines, undefined)
})

for (const how of ['an undo of its job', 'a retry that ignores requests'])
  test(`only ${how} clears a flag`, async t => {
    const { pipeline, report, terms } = await setup(t)
    const job = await pipeline.soaking()
    await report({ failingSince: 2 })
    await pipeline.writes.rollout('staging', 'retry', ADMIN)
    await pipeline.set('/staging', { other: 1 }, { urgent: true })
    await report(FLAG)
    t.deepEqual([terms()?.exempt, terms()?.cleared], [[], []])
    await (how.includes('undo')
      ? pipeline.undo(job)
      : pipeline.writes.retryIgnoringRequests('staging', ADMIN))
    t.deepEqual([terms()?.cleared, terms()?.baselines], [[2], undefined])
  })

test('a retry that ignores requests keeps its soak and waves, through a replan', async t => {
  const { pipeline, core, report, terms, guard } = await setup(t)
  await guard('prod', '{ groups: [staging], soak: 10m }')
  await report({}, 'prod')
  await pipeline.soaking()
  await report()
  const retry = () => pipeline.writes.retryIgnoringRequests('prod', ADMIN)
  await t.throwsAsync(retry, { message: /run konor rollout abort prod, and then retry/ })
  await pipeline.wait(11 * MINUTE)
  await t.throwsAsync(retry, { message: /run konor rollout abort prod, and then retry/ })
  await pipeline.writes.rollout('prod', 'abort', ADMIN)
  await pipeline.accept('prod')
  const { id } = await retry()
  await pipeline.set('/prod', { other: 1 }, { urgent: true })
  await pipeline.accept('prod')
  t.regex(pipeline.view(id).reason ?? '', /soaking/)
  await pipeline.wait(11 * MINUTE)
  const revision = core.group('prod').lastRevision
  t.like(await pipeline.values('prod'), { pool: 2, other: 1 })
  t.like(contextAt(core.leader.view, rolloutAddress('prod', revision))?.policy?.options, {
    watchRequests: false,
    waves: [1, '100%'],
    bake: '1m',
  })
  t.true(terms('prod')?.exempt.includes(revision))
})

test('only a group that watches requests lists its processes, and a preview warns of uncounted ones', async t => {
  const { pipeline, core, report, guard } = await setup(t)
  const coverage = () =>
    groupView(core.leader.view, groupRecord(core.leader, 'staging'), { timeMs: 0, wallMs: 0 }).requests
  t.is(coverage(), undefined)
  await guard('staging', '{ groups: [dev] }')
  for (const requests of [undefined, 'idle', 'uncounted'] as const) {
    await report(requests && { requests })
    t.deepEqual(coverage(), [{ process: 'shop', state: requests ?? 'unknown', nodes: 1 }])
    const { warnings } = await pipeline.writes.previewEntries(
      { path: '/staging', set: { a: 1 }, remove: [] },
      ADMIN,
    )
    t.is(
      String(warnings).includes('shop counts no requests on 1 node of group staging'),
      requests === 'uncounted',
    )
  }
})

test("first values count as old, so another group's change can still be named", async t => {
  const { terms } = await setup(t)
  t.like(terms(), { revision: 1, committedAtMs: 0 })
  t.deepEqual(terms()?.exempt, [])
})

test('the advice to accept failures does not deliver a change that was rolled back', async t => {
  const { pipeline, core, report } = await setup(t)
  const job = await pipeline.soaking()
  await report({ failingSince: 2 })
  const stopped = await pipeline.set('/staging', { other: 1 })
  await pipeline.writes.rollout('staging', 'abort', ADMIN)
  await report({ failingSince: 2 })
  await pipeline.wait(20 * MINUTE)
  t.regex(
    pipeline.view(job).reason ?? '',
    RegExp(`run konor job undo ${stopped} .* then konor rollout retry`),
  )
  await pipeline.undo(stopped)
  await report({ failingSince: 2 })
  await pipeline.writes.retryIgnoringRequests('staging', ADMIN)
  t.not(core.group('staging').failuresAcceptedUpTo, undefined)
  t.is((await pipeline.values('staging')).other, undefined)
})

test('a flag after an urgent change stalls no soak, and hides no later change from one', async t => {
  const { pipeline, report, terms } = await setup(t)
  await pipeline.soaking()
  await pipeline.set('/staging', { checkout: 0 }, { urgent: true })
  await report({ failingSince: 3 })
  await pipeline.wait(31 * MINUTE)
  t.is((await pipeline.values('prod')).pool, 2)
  t.deepEqual([terms()?.exempt, terms()?.cleared], [[], []])
  await pipeline.set('/staging', { other: 1 })
  t.deepEqual([terms()?.exempt, terms()?.cleared], [[3], [3]])
})

test('a flag after an urgent change hides no later change in the last environment', async t => {
  const { pipeline, report, terms } = await setup(t)
  await pipeline.set('/prod', { checkout: 0 }, { urgent: true })
  await report(FLAG, 'prod')
  t.deepEqual([terms('prod')?.exempt, terms('prod')?.cleared], [[], []])
  await pipeline.set('/prod', { other: 1 })
  await pipeline.wait(MINUTE)
  t.deepEqual([terms('prod')?.exempt, terms('prod')?.cleared], [[2], [2]])
  await report({ failingSince: 3 }, 'prod')
  t.deepEqual([terms('prod')?.exempt, terms('prod')?.cleared], [[], []])
})

test("an urgent change's flag outlasts later changes and the history, until its failures are accepted", async t => {
  const { pipeline, core, report, terms } = await setup(t)
  await pipeline.set('/staging', { checkout: 0 }, { urgent: true })
  await report(FLAG)
  await pipeline.set('/staging', { other: 1 })
  await report(FLAG)
  t.like(terms(), { superseded: [2], baselines: undefined, supersededBaselines: [{ onset: 2 }] })
  t.true(isUrgentOnset({ ...core.group('staging'), revisions: [] }, 2))
  await report({ ...FLAG, failingSince: 3 })
  t.like(terms(), { baselines: [{ onset: 3 }] })
  await report(FLAG)
  await pipeline.writes.retryIgnoringRequests('staging', ADMIN)
  t.like(terms(), { superseded: undefined, cleared: [2] })
})
