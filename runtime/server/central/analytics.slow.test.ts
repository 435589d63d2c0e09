import { createServer } from 'node:http'
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import test from 'ava'
import { SKEW } from '../../monitoring/health/anomalies/skewed-versions.ts'
import { versionSkewCondition } from '../../monitoring/health/version-skew.ts'
import type { Finding } from '../../monitoring/health/watch-conditions.ts'
import { webhookOf } from '../../lib/webhook/webhook.ts'
import { postOverHttp } from '../../lib/webhook/delivery.ts'
import { ADMIN, declare, NODE, SYSTEM, TestCore } from '../../core/leader/core.test.kit.ts'
import { startStepRunner } from '../../core/leader/step-runner.ts'
import { contextOf } from '../../core/kernel/actor-record.ts'
import { MemoryJournal } from '../../journal/memory-journal.ts'
import { noFaults } from '../../lib/ports/fault-points.ts'
import { silentLogger } from '../../lib/ports/logger.ts'
import { SeededRandom } from '../../lib/ports/seeded-random.ts'
import { pollUntil } from '../../../simulations/kit/poll-until.test.kit.ts'
import { startAnalytics } from './analytics.test.kit.ts'
import { openAnalytics } from './open-analytics.ts'
import { STOP_MS_MAX } from '../../lib/pacer.ts'

const PAGE = { limit: 100 }

const ALL = ['n1', 'n2', 'n3']

test('a node is healthy only with recent heartbeats, and unknown otherwise', async t => {
  const { reads, sendHeartbeats, sink } = await startAnalytics()
  const states = () => reads.fleetHealth(PAGE, 'name').items.map(({ name, state }) => `${name} ${state}`)
  t.deepEqual(states(), ['n1 unknown', 'n2 unknown', 'n3 unknown'])
  await sendHeartbeats(1, ['n1'])
  sink.received({ node: 'n2', via: 'gossip', heartbeat: Uint8Array.of(1, 2, 3) })
  await sendHeartbeats(1, ['n3'], { peerLoss: 0.5 })
  t.deepEqual(states(), ['n1 healthy', 'n2 unknown', 'n3 degraded'])
  await sendHeartbeats(3, ['n3'])
  t.deepEqual(states(), ['n1 unknown', 'n2 unknown', 'n3 healthy'])
  t.is(
    reads.fleetHealth({ limit: 1 }, 'heard').items[0]?.name,
    'n1',
    'the node that was silent for longest comes first',
  )
})

test("a node's history is available at each resolution, and invalid ranges are rejected", async t => {
  const { reads, sendHeartbeats, core } = await startAnalytics()
  await sendHeartbeats(13, ALL, { peerRoundTripMs: 4 })
  const fine = await reads.nodeHealth('n1', { resolution: '10s' })
  t.is(fine.history.buckets.length, 13)
  t.like(fine.history.buckets[0], { heard: 1, roundTripMs: { min: 4, mean: 4, max: 4 } })
  const minutes = await reads.nodeHealth('n1', { resolution: '1m' })
  t.is(
    minutes.history.buckets.reduce((sum, { heard }) => sum + heard, 0),
    13,
  )
  await t.throwsAsync(reads.nodeHealth('n9', { resolution: '1m' }), { code: 'KONOR_ENGINE_NOT_FOUND' })
  const nowMs = core.clock.wallMs()
  for (const [fromMs, toMs] of [
    [nowMs, nowMs - 1],
    [nowMs - 1e9, nowMs],
  ] as const)
    await t.throwsAsync(reads.nodeHealth('n1', { resolution: '10s', fromMs, toMs }), {
      code: 'KONOR_ENGINE_INVALID',
    })
})

test('a silent group raises one alert, which clears when heartbeats resume', async t => {
  const { core, sendHeartbeats, raised, reads } = await startAnalytics()
  await sendHeartbeats(8, ALL)
  t.deepEqual(raised(), [])
  await sendHeartbeats(10, ['n1'])
  t.deepEqual(raised(), ['silent-group group/web'])
  t.like(reads.alerts(PAGE, { state: 'raised' }).items[0], { kind: 'silent-group', severity: 'critical' })
  await sendHeartbeats(4, ALL)
  t.deepEqual(raised(), [])
  t.is(reads.alerts(PAGE, { state: 'cleared' }).items.length, 1)
  t.deepEqual(reads.alerts(PAGE, { kind: 'flapping' }).items, [])
  await core.stop()
})

test('each rolled-back change raises its own alert until a newer change starts', async t => {
  const { core, sendHeartbeats, raised, reads } = await startAnalytics()
  await core.applied('web', 1, ...ALL)
  for (const [value, revision] of [
    ['two', 2],
    ['three', 4],
  ] as const) {
    await core.apply(declare(value))
    await core.quiet()
    await sendHeartbeats(1, ALL)
    t.deepEqual(raised(), [], 'it is under way')
    await core.rejected('web', revision, ...ALL)
    await core.applied('web', revision + 1, ...ALL)
    await sendHeartbeats(2, ALL)
    t.deepEqual(raised(), [`failed-rollout rollout/web/${revision}`])
  }
  const [alert] = reads.alerts(PAGE, { state: 'raised' }).items
  t.like(alert, { severity: 'warning', evidence: { group: 'web', revision: 4 } })
  t.regex(alert?.summary ?? '', /^revision 4 of web was rolled back: .*n1: bad/)
  await core.apply(declare('four'))
  await core.quiet()
  await core.rollback('web')
  await sendHeartbeats(2, ALL)
  t.deepEqual(raised(), [], 'a manual rollback raises no alert')
  await core.stop()
})

test('a rollout that waits for a user raises an alert until a user acts', async t => {
  const { core, sendHeartbeats, raised, reads } = await startAnalytics()
  const spec = { uses: 'canary', with: { cohort: 1, bake: '1m', watchRequests: false } }
  const policy = { apiVersion: 'konorkestra/v1', kind: 'Policy', metadata: { name: 'watched' }, spec }
  const publish = (value: string) => core.apply(`${JSON.stringify(policy)}\n---${declare(value, 'watched')}`)
  core.verdict = 'unknown'
  await core.applied('web', 1, ...ALL)
  await publish('two')
  await core.quiet()
  await sendHeartbeats(1, ALL)
  t.deepEqual(raised(), [])
  await core.applied('web', 2, ...ALL)
  await sendHeartbeats(7, ALL)
  t.deepEqual(raised(), ['waiting-rollout rollout/web/2'])
  const [alert] = reads.alerts(PAGE, { state: 'raised' }).items
  t.regex(alert?.summary ?? '', /^revision 2 of web needs manual action.*konor rollout promote web/)
  const control = (action: string) => core.submit(ADMIN, 'control', { group: 'web', action })
  await control('pause')
  await sendHeartbeats(1, ALL)
  t.deepEqual(raised(), [], 'a manual pause raises no alert')
  await control('abort')
  await sendHeartbeats(1, ALL)
  t.deepEqual(raised(), [])
  await core.stop()
})

test('a stopped process raises an alert until it runs again', async t => {
  const { core, sendHeartbeats, raised, reads } = await startAnalytics()
  const billing = { process: 'billing', instance: '1', revision: 1, sinceMs: 0 }
  await core.applied('web', 1, ...ALL)
  core.programs.set('n2', [{ ...billing, state: 'gone' }])
  await core.applied('web', 1, 'n2')
  await sendHeartbeats(2, ALL)
  t.deepEqual(raised(), [], 'it may only be starting again')
  await sendHeartbeats(2, ALL)
  t.deepEqual(raised(), ['missing-program group/web'])
  t.is(reads.alerts(PAGE, { state: 'raised' }).items[0]?.summary, 'web: billing on n2 is not running')
  core.programs.set('n2', [{ ...billing, state: 'running' }])
  await core.applied('web', 1, 'n2')
  await sendHeartbeats(1, ALL)
  t.deepEqual(raised(), [])
  await core.stop()
})

test('a condition raises an alert while it holds, and an unknown result changes nothing', async t => {
  let current = (): readonly Finding[] | undefined => undefined
  const condition = { kind: 'low-disk', evaluate: () => current() } as const
  const { core, sendHeartbeats, raised, reads } = await startAnalytics({}, new MemoryJournal(), [condition])
  const raisedAfter = async (answer: typeof current) => {
    current = answer
    await sendHeartbeats(1, ALL)
    return raised()
  }
  const unreadable = (): never => {
    throw new Error('unreadable')
  }
  const alert = ['low-disk cluster/main']
  t.deepEqual(await raisedAfter(() => undefined), [])
  t.deepEqual(await raisedAfter(() => [{ subject: 'cluster/main', summary: 'nearly full' }]), alert)
  t.deepEqual(await raisedAfter(() => undefined), alert)
  t.deepEqual(await raisedAfter(unreadable), alert)
  t.deepEqual(await raisedAfter(() => []), [])
  t.like(reads.alerts(PAGE, {}).items, [
    { summary: 'nearly full', reason: 'the leader has enough free disk space' },
  ])
  await core.stop()
})

test('an evaluation waits for a mitigation, and the next one still begins on time', async t => {
  const core = await TestCore.start()
  const { clock } = core
  const evaluatedAtMs: number[] = []
  const evaluate = () => {
    evaluatedAtMs.push(clock.monotonicMs())
    return [{ subject: 'cluster/main', summary: 'nearly full' }]
  }
  openAnalytics({ clock, logger: silentLogger }).start(core.leader, 0, [{ kind: 'low-disk', evaluate }])
  const alertsAfter = async (ms: number) => {
    core.clock.advanceBy(ms)
    await core.quiet()
    return core.leader.view.count('alert')
  }
  await alertsAfter(9_950)
  core.leader.pacer.stopFor(new Promise(() => {}))
  t.is(await alertsAfter(STOP_MS_MAX - 10), 0)
  t.is(await alertsAfter(10), 1)
  await alertsAfter(20_000 - clock.monotonicMs())
  t.deepEqual(evaluatedAtMs, [9_950 + STOP_MS_MAX, 20_000])
  await core.stop()
})

test("live nodes on a version other than central's raise one alert after a grace period", async t => {
  let nowMs = 0
  const condition = versionSkewCondition('0.2.0', { monotonicMs: () => nowMs })
  const { core, sendHeartbeats, raised, reads } = await startAnalytics({}, new MemoryJournal(), [condition])
  await core.liveness('offline', 'n3')
  await sendHeartbeats(1, ALL)
  t.deepEqual(raised(), [])
  nowMs += SKEW.graceMs
  await sendHeartbeats(1, ALL)
  t.deepEqual(raised(), ['other-versions cluster/main'])
  t.regex(
    reads.alerts(PAGE, {}).items[0]?.summary ?? '',
    /runs 0\.2\.0, .*: n1 1 \(differs\), n2 1 \(differs\)\. Run/,
  )
  await core.liveness('offline', 'n1', 'n2')
  await sendHeartbeats(1, ALL)
  t.deepEqual(raised(), [])
  await core.stop()
})

test('a thousand open alerts neither block nor delay the next one', async t => {
  const storm = Array.from({ length: 1_200 }, (_, index) => ({ subject: `group/g${index}`, summary: 'x' }))
  const others: Finding[] = []
  const { core, sendHeartbeats, raised } = await startAnalytics({}, new MemoryJournal(), [
    { kind: 'blocked-sync', evaluate: () => storm },
    { kind: 'low-memory', evaluate: () => others },
  ])
  for (const [rounds, name] of [
    [2, 'during'],
    [22, 'after'],
  ] as const) {
    await sendHeartbeats(rounds, ALL)
    for (const findings of [storm, others]) findings.push({ subject: `group/${name}`, summary: 'x' })
    await sendHeartbeats(1, ALL)
    t.deepEqual(
      raised().filter(alert => alert.endsWith(name)),
      [`blocked-sync group/${name}`, `low-memory group/${name}`],
    )
  }
  t.is(raised().length, storm.length + others.length)
  await core.stop()
})

test('a degraded group raises an alert', async t => {
  const { core, sendHeartbeats, raised, reads } = await startAnalytics()
  const job = await core.apply(declare('two'))
  await core.quiet()
  await core.applied('web', 2, ...ALL)
  await core.rejected('web', 2, 'n3')
  await sendHeartbeats(1, ALL)
  t.deepEqual(raised(), ['degraded-group group/web'])
  const [alert] = reads.alerts(PAGE, { state: 'raised' }).items
  t.is(
    alert?.summary,
    `web is degraded: 1 node rejected the committed revision; n3: bad. The last change before the failure was job ${job}, 10s ago. To undo it, run konor job undo ${job}`,
  )
  await core.applied('web', 2, 'n3')
  await sendHeartbeats(1, ALL)
  t.deepEqual(raised(), [])
  await core.stop()
})

test('replaced nodes do not make a group silent, but losing all of its nodes does', async t => {
  const { core, sendHeartbeats, raised } = await startAnalytics()
  await sendHeartbeats(10, ['n1'])
  t.deepEqual(raised(), ['silent-group group/web'])
  const lose = async (...nodes: readonly string[]) => {
    await core.liveness('offline', ...nodes)
    await core.submit(SYSTEM, 'absence', { absent: nodes.map(node => ({ group: 'web', node })) })
  }
  await lose('n2', 'n3')
  await sendHeartbeats(4, ['n1'])
  t.deepEqual(raised(), [])
  await lose('n1')
  await sendHeartbeats(10, [])
  t.deepEqual(raised(), ['silent-group group/web'])
  await core.join('web', 'new')
  await sendHeartbeats(4, [])
  t.deepEqual(raised(), [], 'a node that has just joined is not silent, however long central has listened')
  await core.stop()
})

test('a flapping node and a rising round-trip time raise alerts for that node', async t => {
  const { core, sendHeartbeats, raised, reads } = await startAnalytics()
  await sendHeartbeats(40, ALL)
  for (const to of ['suspect', 'alive', 'suspect', 'alive', 'suspect', 'alive']) {
    await core.submit(SYSTEM, 'liveness', { changes: [{ node: 'n2', to }] })
    await sendHeartbeats(1, ALL)
  }
  t.deepEqual(raised(), ['flapping node/n2'])
  await sendHeartbeats(8, ['n3'], { peerRoundTripMs: 30 })
  t.true(raised().includes('rising-round-trip node/n3'))
  const health = await reads.nodeHealth('n3', { resolution: '10s' })
  t.is(health.state, 'degraded')
  t.is(health.alerts[0]?.kind, 'rising-round-trip')
})

test('mixed agent versions in a group raise an alert after a grace period', async t => {
  const { core, sendHeartbeats, raised, reads } = await startAnalytics()
  const key = core.leader.view.list('node').map(record => contextOf(record).key)[0]
  await core.submit(NODE, 'hello', {
    key,
    labels: {},
    platform: { kind: 'cloud', provider: 'aws' },
    version: '2',
  })
  await sendHeartbeats(179, ALL)
  t.deepEqual(raised(), [])
  await sendHeartbeats(3, ALL)
  t.deepEqual(raised(), ['skewed-versions group/web'])
  t.deepEqual(reads.versions(PAGE).items, [
    { version: '1', nodes: 2, live: 2 },
    { version: '2', nodes: 1, live: 1 },
  ])
  t.like(reads.platforms(PAGE).items[0], { kind: 'cloud', provider: 'aws', nodes: 1 })
})

test('an alert survives a restart without being raised again, and pending webhooks are delivered', async t => {
  let status = 500
  const bodies: string[] = []
  const server = createServer((request, response) => {
    let body = ''
    request.setEncoding('utf8').on('data', (part: string) => (body += part))
    request.on('end', () => {
      if (status === 200) bodies.push(body)
      response.writeHead(status).end()
    })
  })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.teardown(() => {
    server.closeAllConnections()
    server.close()
  })
  const hook = webhookOf(`http://127.0.0.1:${(server.address() as AddressInfo).port}/`)
  const analytics = {
    webhooks: { targets: [hook], secrets: () => ['sixteen characters'] },
    post: postOverHttp,
  }
  const journal = new MemoryJournal()
  // The test leader runs no webhooks, so deliveries stay pending as if central had crashed here.
  const before = await startAnalytics(
    { ...analytics, webhooks: { ...analytics.webhooks, targets: [] } },
    journal,
  )
  const alert = { change: 'raise', kind: 'silent-group', subject: 'group/web', severity: 'critical' }
  const content = { summary: 'nothing is heard', evidence: {}, targets: [hook.id] }
  await before.started.stop()
  await before.core.submit(SYSTEM, 'alert', { ...alert, ...content })
  await before.core.leader.stop()

  const after = await TestCore.start(journal)
  const opened = openAnalytics({ clock: after.clock, logger: silentLogger, analytics })
  const started = opened.start(after.leader, 0)
  const runner = startStepRunner({
    leader: after.leader,
    executors: { webhook: opened.postingFor(after.leader, 'c1').webhook },
    clock: after.clock,
    random: new SeededRandom('webhooks'),
    logger: silentLogger,
    faults: noFaults,
  })
  const settled = () => [...after.leader.view.effects().values()].length === 0
  status = 200
  await pollUntil('the alert is delivered', () => {
    after.clock.advanceBy(500)
    return bodies.length > 0 && settled()
  })
  t.like(JSON.parse(bodies[0] ?? '{}'), { event: 'alert.raised', alert: { kind: 'silent-group' } })
  const state = started.reads.alerts(PAGE, { state: 'raised' }).items
  t.is(state.length, 1)
  t.deepEqual(state[0]?.deliveries, { waiting: 0, delivered: 1, undelivered: 0 })
  runner.stop()
  await started.stop()
})
