import { createServer } from 'node:http'
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import test from 'ava'
import { SKEW } from '../../monitoring/health/anomalies/skewed-versions.ts'
import { otherVersions } from '../../monitoring/health/other-versions.ts'
import { encodeStatistics, type Statistics } from '../../network/links/statistics-codec.ts'
import type { Condition, Finding } from '../../monitoring/health/watch-conditions.ts'
import { webhookOf } from '../../lib/webhook/webhook.ts'
import { postOverHttp } from '../../lib/webhook/delivery.ts'
import { ADMIN, declare, NODE, SYSTEM, TestEngine } from '../../core/leader/engine.test.kit.ts'
import { startStepRunner } from '../../core/leader/step-runner.ts'
import { contextOf } from '../../core/kernel/actor-record.ts'
import { MemoryJournal } from '../../journal/memory-journal.ts'
import { noFaults } from '../../lib/ports/fault-points.ts'
import { silentLogger } from '../../lib/ports/logger.ts'
import { SeededRandom } from '../../lib/ports/seeded-random.ts'
import { pollUntil } from '../../../simulations/kit/poll-until.test.kit.ts'
import { openAnalytics, type CentralAnalyticsOptions } from './open-analytics.ts'

const LOOK_MS = 10_000
const PAGE = { limit: 100 }

const SELF: Statistics = {
  loopLagP99Ms: 2,
  loopLagMaxMs: 5,
  load1: 0.5,
  cpuShare: 0.1,
  rssBytes: 64 * 1_048_576,
  memoryFreeBytes: 4e9,
  memoryTotalBytes: 8e9,
  peerRoundTripMs: 1,
  peerLoss: 0,
  version: '1',
  platform: 'cloud',
  uptimeMs: 1_000,
  processes: 1,
}

/** A real engine with analytics, three nodes of one group, on a virtual clock. */
async function start(
  analytics: CentralAnalyticsOptions = {},
  journal = new MemoryJournal(),
  conditions: readonly Condition[] = [],
) {
  const engine = await TestEngine.start(journal)
  const opened = openAnalytics({ clock: engine.clock, logger: silentLogger, analytics })
  if (engine.leader.view.count('group') === 0) {
    await engine.apply(declare('one'))
    await engine.quiet()
    await engine.join('web', 'n1', 'n2', 'n3')
  }
  const started = opened.start(engine.leader, 0, conditions)
  /** One look after each time that the named nodes were heard. */
  const hear = async (looks: number, nodes: readonly string[], changes: Partial<Statistics> = {}) => {
    for (let look = 0; look < looks; look++) {
      const heartbeat = encodeStatistics({ ...SELF, ...changes })
      for (const node of nodes) opened.sink.heard({ node, via: 'link', heartbeat })
      engine.clock.advanceBy(LOOK_MS)
      await engine.quiet()
    }
  }
  const raised = () =>
    engine.leader.view.list('alert').flatMap(record => {
      const { kind, subject, clearedAtMs } = contextOf(record)
      return clearedAtMs === null ? [`${kind} ${subject}`] : []
    })
  return {
    engine,
    journal,
    reads: started.reads,
    sink: opened.sink,
    step: opened.postingFor(engine.leader, 'c1').webhook,
    started,
    hear,
    raised,
  }
}

const ALL = ['n1', 'n2', 'n3']

test('health needs proof: what is heard is healthy, what is not is unknown', async t => {
  const { reads, hear, sink } = await start()
  const states = () => reads.fleetHealth(PAGE, 'name').items.map(({ name, state }) => `${name} ${state}`)
  t.deepEqual(states(), ['n1 unknown', 'n2 unknown', 'n3 unknown'])
  await hear(1, ['n1'])
  sink.heard({ node: 'n2', via: 'gossip', heartbeat: Uint8Array.of(1, 2, 3) })
  await hear(1, ['n3'], { peerLoss: 0.5 })
  t.deepEqual(states(), ['n1 healthy', 'n2 unknown', 'n3 degraded'])
  await hear(3, ['n3'])
  t.deepEqual(states(), ['n1 unknown', 'n2 unknown', 'n3 healthy'])
  t.is(
    reads.fleetHealth({ limit: 1 }, 'heard').items[0]?.name,
    'n1',
    'who was not heard for longest comes first',
  )
})

test('a node’s history is there at each resolution; what cannot be asked is refused', async t => {
  const { reads, hear, engine } = await start()
  await hear(13, ALL, { peerRoundTripMs: 4 })
  const fine = await reads.nodeHealth('n1', { resolution: '10s' })
  t.is(fine.history.buckets.length, 13)
  t.like(fine.history.buckets[0], { heard: 1, roundTripMs: { min: 4, mean: 4, max: 4 } })
  const minutes = await reads.nodeHealth('n1', { resolution: '1m' })
  t.is(
    minutes.history.buckets.reduce((sum, { heard }) => sum + heard, 0),
    13,
  )
  await t.throwsAsync(reads.nodeHealth('n9', { resolution: '1m' }), { code: 'KONOR_ENGINE_NOT_FOUND' })
  const nowMs = engine.clock.wallMs()
  for (const [fromMs, toMs] of [
    [nowMs, nowMs - 1],
    [nowMs - 1e9, nowMs],
  ] as const)
    await t.throwsAsync(reads.nodeHealth('n1', { resolution: '10s', fromMs, toMs }), {
      code: 'KONOR_ENGINE_INVALID',
    })
})

test('a group that falls silent is an alert, once, and over when it is heard again', async t => {
  const { engine, hear, raised, reads } = await start()
  await hear(8, ALL)
  t.deepEqual(raised(), [])
  await hear(10, ['n1'])
  t.deepEqual(raised(), ['silent-group group/web'])
  t.like(reads.alerts(PAGE, { state: 'raised' }).items[0], { kind: 'silent-group', severity: 'critical' })
  await hear(4, ALL)
  t.deepEqual(raised(), [])
  t.is(reads.alerts(PAGE, { state: 'cleared' }).items.length, 1)
  t.deepEqual(reads.alerts(PAGE, { kind: 'flapping' }).items, [])
  await engine.stop()
})

test('a change that went back is an alert until there is a newer one; each is told for itself', async t => {
  const { engine, hear, raised, reads } = await start()
  await engine.applied('web', 1, ...ALL)
  for (const [value, revision] of [
    ['two', 2],
    ['three', 4],
  ] as const) {
    await engine.apply(declare(value))
    await engine.quiet()
    await hear(1, ALL)
    t.deepEqual(raised(), [], 'it is under way')
    await engine.rejected('web', revision, ...ALL)
    await engine.applied('web', revision + 1, ...ALL)
    await hear(2, ALL)
    t.deepEqual(raised(), [`failed-rollout rollout/web/${revision}`])
  }
  const [alert] = reads.alerts(PAGE, { state: 'raised' }).items
  t.like(alert, { severity: 'warning', evidence: { group: 'web', revision: 4 } })
  t.regex(alert?.summary ?? '', /^revision 4 of web was rolled back: .*n1: bad/)
  await engine.apply(declare('four'))
  await engine.quiet()
  await engine.rollback('web')
  await hear(2, ALL)
  t.deepEqual(raised(), [], 'who takes a change back knows it')
  await engine.stop()
})

test('a rollout that waits for a person is an alert, until somebody decides', async t => {
  const { engine, hear, raised, reads } = await start()
  const spec = { uses: 'canary', with: { cohort: 1, bake: '1m', then: 'eventual' } }
  const policy = { apiVersion: 'konorkestra/v1', kind: 'Policy', metadata: { name: 'watched' }, spec }
  const publish = (value: string) =>
    engine.apply(`${JSON.stringify(policy)}\n---${declare(value, 'watched')}`)
  engine.verdict = 'unknown'
  await engine.applied('web', 1, ...ALL)
  await publish('two')
  await engine.quiet()
  await hear(1, ALL)
  t.deepEqual(raised(), [])
  await engine.applied('web', 2, ...ALL)
  await hear(7, ALL)
  t.deepEqual(raised(), ['waiting-rollout rollout/web/2'])
  const [alert] = reads.alerts(PAGE, { state: 'raised' }).items
  t.regex(alert?.summary ?? '', /^revision 2 of web needs manual action.*konor rollout promote web/)
  const control = (action: string) => engine.submit(ADMIN, 'control', { group: 'web', action })
  await control('pause')
  await hear(1, ALL)
  t.deepEqual(raised(), [], 'who pauses it knows it')
  await control('abort')
  await hear(1, ALL)
  t.deepEqual(raised(), [])
  await engine.stop()
})

test('a program that is gone is an alert until it runs again', async t => {
  const { engine, hear, raised, reads } = await start()
  const billing = { process: 'billing', instance: '1', revision: 1, sinceMs: 0 }
  await engine.applied('web', 1, ...ALL)
  engine.programs.set('n2', [{ ...billing, state: 'gone' }])
  await engine.applied('web', 1, 'n2')
  await hear(2, ALL)
  t.deepEqual(raised(), [], 'it may only be starting again')
  await hear(2, ALL)
  t.deepEqual(raised(), ['missing-program group/web'])
  t.is(reads.alerts(PAGE, { state: 'raised' }).items[0]?.summary, 'web: billing on n2 is not running')
  engine.programs.set('n2', [{ ...billing, state: 'running' }])
  await engine.applied('web', 1, 'n2')
  await hear(1, ALL)
  t.deepEqual(raised(), [])
  await engine.stop()
})

test('a condition of central is an alert while it holds, and stays as it is while nothing is known', async t => {
  let look = (): readonly Finding[] | undefined => undefined
  const condition = { kind: 'low-disk', whyOver: 'there is room again', look: () => look() }
  const { engine, hear, raised, reads } = await start({}, new MemoryJournal(), [condition])
  const raisedAfter = async (answer: typeof look) => {
    look = answer
    await hear(1, ALL)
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
  t.like(reads.alerts(PAGE, {}).items, [{ summary: 'nearly full', reason: 'there is room again' }])
  await engine.stop()
})

test('living nodes of another version than central are one alert, once an upgrade should be over', async t => {
  let nowMs = 0
  const condition = otherVersions('0.2.0', { monotonicMs: () => nowMs })
  const { engine, hear, raised, reads } = await start({}, new MemoryJournal(), [condition])
  await engine.liveness('offline', 'n3')
  await hear(1, ALL)
  t.deepEqual(raised(), [])
  nowMs += SKEW.graceMs
  await hear(1, ALL)
  t.deepEqual(raised(), ['other-versions cluster/main'])
  t.regex(
    reads.alerts(PAGE, {}).items[0]?.summary ?? '',
    /runs 0\.2\.0, .*: n1 1 \(differs\), n2 1 \(differs\)\. Run/,
  )
  await engine.liveness('offline', 'n1', 'n2')
  await hear(1, ALL)
  t.deepEqual(raised(), [])
  await engine.stop()
})

test('a thousand alerts neither stop nor delay the next one', async t => {
  const storm = Array.from({ length: 1_200 }, (_, index) => ({ subject: `group/g${index}`, summary: 'x' }))
  const others: Finding[] = []
  const { engine, hear, raised } = await start({}, new MemoryJournal(), [
    { kind: 'storm', whyOver: '', look: () => storm },
    { kind: 'other', whyOver: '', look: () => others },
  ])
  for (const [looks, name] of [
    [2, 'during'],
    [22, 'after'],
  ] as const) {
    await hear(looks, ALL)
    for (const findings of [storm, others]) findings.push({ subject: `group/${name}`, summary: 'x' })
    await hear(1, ALL)
    t.deepEqual(
      raised().filter(alert => alert.endsWith(name)),
      [`other group/${name}`, `storm group/${name}`],
    )
  }
  t.is(raised().length, storm.length + others.length)
  await engine.stop()
})

test('a group is an alert while it is degraded', async t => {
  const { engine, hear, raised, reads } = await start()
  await engine.apply(declare('two'))
  await engine.quiet()
  await engine.applied('web', 2, ...ALL)
  await engine.rejected('web', 2, 'n3')
  await hear(1, ALL)
  t.deepEqual(raised(), ['degraded-group group/web'])
  const [alert] = reads.alerts(PAGE, { state: 'raised' }).items
  t.is(alert?.summary, 'web is degraded: 1 node rejected the committed revision; n3: bad')
  await engine.applied('web', 2, 'n3')
  await hear(1, ALL)
  t.deepEqual(raised(), [])
  await engine.stop()
})

test('machines that were replaced leave no group silent, and one that is lost as a whole stays so', async t => {
  const { engine, hear, raised } = await start()
  await hear(10, ['n1'])
  t.deepEqual(raised(), ['silent-group group/web'])
  const lose = async (...nodes: readonly string[]) => {
    await engine.liveness('offline', ...nodes)
    await engine.submit(SYSTEM, 'absence', { absent: nodes.map(node => ({ group: 'web', node })) })
  }
  await lose('n2', 'n3')
  await hear(4, ['n1'])
  t.deepEqual(raised(), [])
  await lose('n1')
  await hear(10, [])
  t.deepEqual(raised(), ['silent-group group/web'])
  await engine.join('web', 'new')
  await hear(4, [])
  t.deepEqual(raised(), [], 'a node that has just joined is not silent, however long central has listened')
  await engine.stop()
})

test('a node that comes and goes, and one whose round trip rises, are alerts of theirs', async t => {
  const { engine, hear, raised, reads } = await start()
  await hear(40, ALL)
  for (const to of ['suspect', 'alive', 'suspect', 'alive', 'suspect', 'alive']) {
    await engine.submit(SYSTEM, 'liveness', { changes: [{ node: 'n2', to }] })
    await hear(1, ALL)
  }
  t.deepEqual(raised(), ['flapping node/n2'])
  await hear(8, ['n3'], { peerRoundTripMs: 30 })
  t.true(raised().includes('rising-round-trip node/n3'))
  const health = await reads.nodeHealth('n3', { resolution: '10s' })
  t.is(health.state, 'degraded')
  t.is(health.alerts[0]?.kind, 'rising-round-trip')
})

test('agents of two versions are an alert after the time of an upgrade', async t => {
  const { engine, hear, raised, reads } = await start()
  const key = engine.leader.view.list('node').map(record => contextOf(record).key)[0]
  await engine.submit(NODE, 'hello', {
    key,
    labels: {},
    platform: { kind: 'cloud', provider: 'aws' },
    version: '2',
  })
  await hear(179, ALL)
  t.deepEqual(raised(), [])
  await hear(3, ALL)
  t.deepEqual(raised(), ['skewed-versions group/web'])
  t.deepEqual(reads.versions(PAGE).items, [
    { version: '1', nodes: 2, live: 2 },
    { version: '2', nodes: 1, live: 1 },
  ])
  t.like(reads.platforms(PAGE).items[0], { kind: 'cloud', provider: 'aws', nodes: 1 })
})

test('an alert survives a restart: it is neither raised again nor forgotten, and what is owed is delivered', async t => {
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
  // The engine of the kit runs no webhooks: what it owes waits, as if central had been killed here.
  const before = await start({ ...analytics, webhooks: { ...analytics.webhooks, targets: [] } }, journal)
  const alert = { change: 'raise', kind: 'silent-group', subject: 'group/web', severity: 'critical' }
  const words = { summary: 'nothing is heard', evidence: {}, targets: [hook.id] }
  await before.started.stop()
  await before.engine.submit(SYSTEM, 'alert', { ...alert, ...words })
  await before.engine.leader.stop()

  const after = await TestEngine.start(journal)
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
