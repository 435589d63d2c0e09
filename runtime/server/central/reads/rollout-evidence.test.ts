import test, { type ExecutionContext } from 'ava'
import { judgementOf, type RequestResult } from '../../../../policies/vocabulary/request-record.ts'
import type { GroupView } from '../../../core/contract/views.ts'
import { TestFleet } from '../../../core/leader/scenarios/lost-nodes.test.kit.ts'
import { VirtualClock } from '../../../lib/ports/virtual-clock.ts'
import { REGISTRY } from '../../../modules.ts'
import { groupCase } from '../../api/overview/group-cases.ts'
import { redactGroup } from '../../api/redact.ts'
import { createReads } from './create-reads.ts'

const finding = 'app failed 100% of 50 requests with the change, against 0% on nodes without it'

async function start(
  t: ExecutionContext,
  verdict: string,
  requests: Partial<RequestResult>,
  uses = 'guarded',
  size = 4,
) {
  const fleet = await TestFleet.start({ uses, with: { bake: '1m' } }, size)
  const { core } = fleet
  const { leader, journal } = core
  t.teardown(() => core.stop())
  const judge = (found: string, fields: Partial<RequestResult>): void => {
    const judgement = judgementOf(found, fields.status)
    core.verdict = found
    core.checkFields = { findings: [finding], requests: { finding, isUnjudged: false, judgement, ...fields } }
  }
  judge(verdict, requests)
  await fleet.load(await fleet.write())
  await fleet.wait(5_000)
  const world = { registry: REGISTRY, clock: new VirtualClock(), clusterId: 'c1', version: '1' }
  const reads = createReads({ ...world, leader, journal })
  const { job } = fleet.rollout
  return {
    fleet,
    judge,
    group: (): GroupView => reads.group('fleet'),
    need: () => groupCase(reads, reads.group('fleet')),
    ofJob: (reader?: object) => reads.withProgress([reads.job(job)], reader as never)[0]?.groups[0]?.evidence,
  }
}

function counted(total: number, failed: number): Pick<RequestResult, 'latest'> {
  return { latest: { changed: { total, failed }, unchanged: { total: 150, failed: 0 } } }
}

test('a canary that fails requests is harmed before its rollback, while paused, and afterwards', async t => {
  const { fleet, judge, group, need, ofJob } = await start(t, 'inconclusive', counted(50, 50))
  const harmed = { result: 'harmed', basis: 'failed-requests', nodes: { reached: 1, total: 4 } }
  t.like(group().rollout?.evidence, { ...harmed, requests: { changed: { total: 100, failed: 100 } } })
  t.deepEqual(ofJob(), group().rollout?.evidence)
  t.like(need(), { kind: 'rollout-harmed', view: { reason: finding } })
  t.is(fleet.alerts, '')
  await fleet.control('pause')
  t.like(group().rollout, { evidence: harmed, requestFinding: finding })
  await fleet.control('resume')
  judge('failed', counted(50, 50))
  await fleet.load(...fleet.offered)
  await fleet.wait(5_000)
  t.is(fleet.outcome, 'rolled-back')
  t.like(ofJob(), harmed)
})

test('a burst clears, and a wave that passes is tested', async t => {
  const { fleet, judge, group, need, ofJob } = await start(t, 'inconclusive', counted(50, 50))
  judge('passed', counted(50, 0))
  await fleet.wait(5_000)
  t.deepEqual([group().rollout?.evidence?.result, need()], ['tested', undefined])
  t.is(await fleet.finish(), 'committed')
  t.like(ofJob(), { result: 'tested', nodes: { reached: 4, total: 4 } })
})

for (const [basis, verdict, requests, uses] of [
  ['pending', 'inconclusive', { ...counted(50, 0), status: 'pending' }, 'guarded'],
  ['unclear', 'unknown', counted(50, 50), 'guarded'],
  ['few-requests', 'passed', { ...counted(1, 0), isUnjudged: true }, 'guarded'],
  ['few-requests', 'passed', { ...counted(50, 0), unjudged: [{ process: 'b', hasCounts: true }] }, 'guarded'],
  ['unwatched', 'passed', counted(50, 0), 'gradual'],
] as const)
  test(`${basis} is untested, and needs no attention: ${Object.keys(requests).join()}`, async t => {
    const { group, need } = await start(t, verdict, requests, uses)
    t.like(group().rollout?.evidence, { result: 'untested', basis })
    t.is(need(), undefined)
  })

test('a warning is not tested, and adds no second item to its alert', async t => {
  const { group, need } = await start(t, 'passed', { ...counted(50, 0), warning: 'app refused 90%' })
  t.like(group().rollout?.evidence, { result: 'harmed', basis: 'warning' })
  t.is(need(), undefined)
})

test('a rejection is harm, and an abort leaves a change untested', async t => {
  const rejected = await start(t, 'passed', counted(50, 0))
  const { core, offered, revision } = rejected.fleet
  await core.rejected('fleet', revision, ...offered)
  await core.quiet()
  t.like(rejected.ofJob(), { result: 'harmed', basis: 'rejections' })
  const aborted = await start(t, 'passed', counted(50, 0))
  await aborted.fleet.control('abort')
  t.like(aborted.ofJob(), { result: 'untested', basis: 'stopped' })
})

test('only the waves that add nodes have a size', async t => {
  const sizesOf = async (size: number) =>
    (await start(t, 'passed', counted(50, 0), 'guarded', size)).group().rollout?.waveSizes
  t.deepEqual([await sizesOf(1), await sizesOf(4), await sizesOf(20)], [[1], [1, 2, 4], [1, 2, 10, 20]])
})

test('a caller who may not read reasons gets the result without the counts', async t => {
  const { group, ofJob } = await start(t, 'inconclusive', counted(50, 50))
  const reader = {
    may: () => true,
    mayList: () => true,
    mayReadText: () => false,
    asOf: (): object => reader,
  }
  for (const evidence of [redactGroup(reader as never, group()).rollout?.evidence, ofJob(reader)])
    t.deepEqual(evidence, { result: 'harmed', basis: 'failed-requests', nodes: { reached: 1, total: 4 } })
})
