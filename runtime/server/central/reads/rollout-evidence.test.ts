import test, { type ExecutionContext } from 'ava'
import { judgedFields, type RequestResult } from '../../../../policies/vocabulary/request-record.ts'
import type { GroupView } from '../../../core/contract/views.ts'
import { SYSTEM } from '../../../core/leader/core.test.kit.ts'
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
  options = {},
) {
  const watchRequests = uses === 'guarded'
  const fleet = await TestFleet.start({ uses, with: { bake: '1m', watchRequests, ...options } }, size)
  const { core } = fleet
  const { leader, journal } = core
  t.teardown(() => core.stop())
  const judge = (found: string, fields: Partial<RequestResult>): void => {
    const harm = { basis: 'failed-requests', isProven: found === 'failed', process: 'app' }
    const judged = judgedFields(found, { latest: counted(0, 0).latest, ...fields })
    const base = { finding, isUnjudged: false, ...(judged.judgement === 'suspect' && { harm }) }
    core.verdict = found
    core.checkFields = { findings: [finding], requests: { ...base, ...fields, ...judged } }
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
    reads,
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
  // A script finds each rollout that waits for a person by this kind.
  t.is(need()?.kind, 'rollout-waits')
  t.regex(need()?.view.reason ?? '', new RegExp(`^${finding}.*paused`))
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

test('offline nodes add no wave', async t => {
  const { fleet, group } = await start(t, 'passed', counted(50, 0), 'guarded', 20)
  await fleet.kill([...fleet.online].find(node => !fleet.offered.includes(node)) ?? '')
  t.deepEqual(group().rollout?.waveSizes, [1, 2, 10, 20])
})

test('waves that a user promotes before their verdict are untested', async t => {
  const { fleet, ofJob } = await start(t, 'inconclusive', { ...counted(50, 0), status: 'pending' })
  await fleet.control('promote')
  t.like(ofJob(), { result: 'untested', basis: 'pending', nodes: { reached: 2 } })
  for (let wave = 0; wave < 4 && fleet.outcome === 'pending'; wave++) {
    await fleet.load(...fleet.offered)
    await fleet.control('promote')
  }
  t.is(fleet.outcome, 'committed')
  t.like(ofJob(), { result: 'untested', basis: 'skipped' })
})

const CHECKS = { checks: [{ metric: 'errorRate', max: 1 }] }

for (const [verdict, result, basis] of [
  ['passed', 'tested', 'passed-checks'],
  ['failed', 'harmed', 'failed-check'],
  ['unknown', 'untested', 'pending'],
] as const)
  test(`a health check with the verdict ${verdict} is ${result}`, async t => {
    const { fleet, ofJob } = await start(t, verdict, {}, 'gradual', 1, CHECKS)
    fleet.core.checkFields = {}
    await fleet.finish()
    t.like(ofJob(), { result, basis })
  })

for (const [gap, result, note] of [
  ['worse-than-earlier', 'harmed', /warning: errors was worse than before the change, .* in fleet \(wave/],
  ['too-few', 'untested', /untested: errors had too little data .* in fleet \(wave/],
] as const)
  test(`a comparison that ends as ${gap} commits as ${result}, and the job names it`, async t => {
    const checks = [{ metric: 'errors', worseThanControl: '25%' }]
    const { fleet, reads, ofJob } = await start(t, 'passed', {}, 'gradual', 1, { checks })
    const { job } = fleet.rollout
    fleet.core.checkFields = { comparisons: [{ name: 'errors', gap }] }
    t.is(await fleet.finish(), 'committed')
    t.like(ofJob(), { result })
    t.regex(reads.job(job).note ?? '', note)
  })

test('a service that did not load the change stays untested after it has crashed', async t => {
  const { fleet, reads, ofJob } = await start(t, 'passed', counted(50, 0), 'guarded', 1)
  const { job, revision } = fleet.rollout
  await fleet.wait(60_000)
  await fleet.report('old-1', revision, { wrapper: true, loads: 'never' })
  await fleet.wait(10_000)
  t.is(fleet.outcome, 'committed')
  await fleet.report('old-1', revision, { wrapper: true, loads: 'never', state: 'gone' })
  t.like(ofJob(), { result: 'untested', basis: 'unloaded' })
  t.regex(
    reads.job(job).note ?? '',
    /untested: app in fleet, because it loads a change only at its next start/,
  )
})

for (const how of ['an undo', 'a rollback', 'an abort'])
  test(`${how} during a harmed bake keeps the harm`, async t => {
    const { fleet, ofJob } = await start(t, 'inconclusive', counted(50, 50))
    if (how === 'an undo') await fleet.core.undo(fleet.rollout.job)
    else await (how === 'a rollback' ? fleet.core.rollback('fleet') : fleet.control('abort'))
    const harmed = {
      basis: 'failed-requests',
      nodes: { reached: 1 },
      requests: { worst: { process: 'app' } },
    }
    for (let step = 0; step < 2; step++) {
      await fleet.wait(1_000)
      t.like(ofJob(), harmed)
      await fleet.load(...fleet.online)
    }
    t.not(fleet.outcome, 'pending')
  })

test('a broken route and a late rejection harm a tested change for good', async t => {
  for (const basis of ['failure-after-commit', 'rejections']) {
    const { fleet, ofJob } = await start(t, 'passed', counted(50, 0), 'guarded', 1)
    t.is(await fleet.finish(), 'committed')
    const { core, revision, rollout } = fleet
    const counts = { before: { total: 90, failed: 0 }, since: { total: 14, failed: 14 } }
    const route = { process: 'app', route: 'GET /', revision, job: rollout.job, succeededOn: 1, ...counts }
    if (basis === 'rejections') await core.rejected('fleet', revision, 'old-1')
    else
      await core.submit(SYSTEM, 'broken-routes', {
        group: 'fleet',
        routes: [{ ...route, state: 'blocking' }],
      })
    await core.submit(SYSTEM, 'broken-routes', { group: 'fleet', routes: [] })
    await fleet.report('old-1', revision, {})
    t.like(ofJob(), { result: 'harmed', basis })
  }
})

test('a failure after the commit harms only the change that it suspects', async t => {
  for (const isSuspected of [true, false]) {
    const { fleet, ofJob } = await start(t, 'passed', counted(50, 0), 'guarded', 1)
    t.is(await fleet.finish(), 'committed')
    const { job, revision } = fleet.rollout
    const suspect = isSuspected && { job, revision, committedAt: '2026-01-01T12:00:00.000Z' }
    await fleet.core.submit(SYSTEM, 'alert', {
      change: 'raise',
      kind: 'failing-group',
      subject: 'group/fleet',
      severity: 'critical',
      summary: 'fleet is failing',
      evidence: { group: 'fleet', onset: revision, symptom: 'app crashes', crashIntervalMs: 0, ...suspect },
      targets: [],
    })
    const clear = { change: 'clear', kind: 'failing-group', subject: 'group/fleet', reason: '' } as const
    await fleet.core.submit(SYSTEM, 'alert', { ...clear, targets: [] })
    t.is(ofJob()?.basis, isSuspected ? 'failure-after-commit' : 'passed-requests')
  }
})

test('the place and the cause come from the data of the judge, whatever its sentence', async t => {
  const worst = { process: 'app', route: 'POST /pay' }
  const harm = { basis: 'failed-requests', isProven: true, ...worst } as const
  const { fleet, judge, reads, ofJob } = await start(t, 'inconclusive', counted(50, 50))
  const { job } = fleet.rollout
  judge('failed', { ...counted(50, 50), harm })
  fleet.core.checkFields = { ...fleet.core.checkFields, findings: ['another sentence'] }
  await fleet.wait(5_000)
  await fleet.load(...fleet.online)
  t.deepEqual(ofJob()?.requests?.worst, worst)
  t.like(reads.job(job).groups[0], { reason: 'check-failed: another sentence', cause: { check: 'requests' } })
})

test('a rollback keeps its item, and its reason needs access to the revision', async t => {
  const { fleet, judge, group, need } = await start(t, 'inconclusive', counted(50, 50))
  const { revision, job } = fleet.rollout
  const reader = {
    may: () => true,
    mayReadText: (address: string) => address === 'group/fleet',
  }
  judge('failed', counted(50, 50))
  await fleet.wait(5_000)
  t.like(need(), { kind: 'rollout-harmed', view: { job, revision, waits: 'The change is rolling back.' } })
  t.notRegex(JSON.stringify(redactGroup(reader as never, group()).statuses), /100%/)
  await fleet.load(...fleet.online)
  await fleet.wait(5_000)
  t.like(need(), { kind: 'went-back', view: { reason: `check-failed: ${finding}` } })
  t.notRegex(JSON.stringify(redactGroup(reader as never, group()).statuses), /100%/)
})

test('a later group cannot skip its wait while the change rolls back', async t => {
  const { fleet, judge, reads } = await start(t, 'passed', counted(50, 0))
  t.is(await fleet.finish(), 'committed')
  const spec = { sets: ['/fleet'], policy: 'fleet', after: { groups: ['fleet'] } }
  await fleet.core.apply(
    JSON.stringify({ apiVersion: 'konorkestra/v1', kind: 'Group', metadata: { name: 'later' }, spec }),
  )
  await fleet.wait(1_000)
  await fleet.load(await fleet.write())
  const actions = () => reads.group('later').statuses?.find(one => one.subject === 'pending')?.actions
  t.true(actions()?.includes('skip-wait'))
  judge('failed', counted(50, 50))
  await fleet.wait(5_000)
  t.false(actions()?.includes('skip-wait'))
})
