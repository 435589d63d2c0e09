import test, { type ExecutionContext } from 'ava'
import { openAnalytics } from '../../../server/central/open-analytics.ts'
import { ADMIN, declare, SYSTEM, TestCore } from '../../../core/leader/core.test.kit.ts'
import { prepareApply } from '../../../core/leader/prepare/prepare-apply.ts'
import { startStepRunner } from '../../../core/leader/step-runner.ts'
import { MemoryJournal } from '../../../journal/memory-journal.ts'
import { parseManifests } from '../../../core/manifest/parse-manifests.ts'
import { noFaults } from '../../../lib/ports/fault-points.ts'
import { silentLogger } from '../../../lib/ports/logger.ts'
import { SeededRandom } from '../../../lib/ports/seeded-random.ts'
import { offlineNodes } from '../../health/offline-nodes.ts'
import { ANOMALIES } from '../../health/anomalies/anomaly.ts'
import type { Finding } from '../../health/watch-conditions.ts'
import type { DeliveryResponse, PostDelivery } from '../../../lib/webhook/delivery.ts'
import { webhookOf } from '../../../lib/webhook/webhook.ts'
import { REFUSAL_PAUSE_MS } from './notification-step.ts'
import { parseReceivers } from './receivers.ts'
import { KINDS } from '../../../kinds.ts'

const KEY = 'k'.repeat(32)
const RECEIVERS = parseReceivers(
  `
slack: { type: slack, url: https://chat.invalid/slack }
teams: { type: teams, url: https://chat.invalid/teams }
pager: { type: pagerduty, routingKey: ${KEY}, url: https://chat.invalid/pager }
night: { type: pagerduty, routingKey: ${KEY}, url: https://chat.invalid/night, severity: critical }`,
  'receivers.yaml',
  () => '',
)

/** The state that outlives a central: its journal, the receivers and the findings. No request leaves the process. */
function createWorld() {
  const accepted: { readonly to: string; readonly body: string }[] = []
  const attempts: string[] = []
  const answers = new Map<string, DeliveryResponse | 'never'>()
  const post: PostDelivery = async ({ url, body, signal }) => {
    const to = url.pathname.slice(1)
    const answer = answers.get(to) ?? { status: 202 }
    attempts.push(to)
    if (answer === 'never') return new Promise((_, reject) => signal.addEventListener('abort', reject))
    if (answer.status === 202) accepted.push({ to, body })
    return answer
  }
  const bodies = (name: string) =>
    accepted.filter(({ to }) => to === name).map(({ body }) => JSON.parse(body))
  const slack = (): string[] => bodies('slack').map(({ blocks }) => blocks[0].text.text)
  const changing = { findings: [] as Finding[], receivers: RECEIVERS, warnings: [] as string[] }
  return { journal: new MemoryJournal(), post, answers, attempts, bodies, slack, ...changing }
}

async function lead(t: ExecutionContext, world: ReturnType<typeof createWorld>) {
  const core = await TestCore.start(world.journal)
  const { clock, leader } = core
  const opened = openAnalytics({
    clock,
    logger: { ...silentLogger, warn: (_, line) => void world.warnings.push(line) },
    analytics: {
      post: world.post,
      notifications: { receivers: () => world.receivers, label: 'prod', publicUrl: 'https://konor.invalid' },
      webhooks: { targets: [webhookOf('https://chat.invalid/signed')], secrets: () => ['s'.repeat(16)] },
      anomalies: { ...ANOMALIES, silent: { ...ANOMALIES.silent, silentAfterMs: 1e9 } },
    },
  })
  const condition = { kind: 'low-disk', evaluate: () => world.findings } as const
  const { bulletin, webhook } = opened.postingFor(leader, 'c1')
  const idle = { ...bulletin, perform: () => new Promise<never>(() => {}) }
  // The test kit's leader runs the other steps.
  const executors = new Proxy({ bulletin, webhook }, { get: (own, kind) => Reflect.get(own, kind) ?? idle })
  const random = new SeededRandom('people')
  const runner = startStepRunner({ leader, executors, clock, random, logger: silentLogger, faults: noFaults })
  // Same order as in central: the previous leader's pending deliveries start before analytics.
  const started = opened.start(leader, 0, [condition, offlineNodes(clock)])
  const stop = async () => {
    runner.stop()
    await started.stop()
    await core.stop()
  }
  t.teardown(stop)
  const pass = async (seconds: number) => {
    for (let passed = 0; passed < seconds; passed += 2) {
      clock.advanceBy(2_000)
      do await new Promise(resolve => setImmediate(resolve))
      while (leader.waiting > 0)
    }
  }
  return { core, pass, stop, started }
}

const about = (node: string): Finding => ({ subject: `node/${node}`, summary: `${node} is ill` })
const names = (count: number) => Array.from({ length: count }, (_, index) => `n${index + 10}`)

test('simultaneous alerts form one message, are not repeated by a new leader, and resolve together', async t => {
  const world = createWorld()
  const first = await lead(t, world)
  world.findings = names(30).map(about)
  await first.pass(10)
  world.findings = names(70).map(about)
  await first.pass(40)
  t.is(world.slack().length, 1)
  t.regex(
    world.slack()[0] ?? '',
    /^\[prod\] Warning: .* \(70 alerts\): n\d+, .* and 62 more\n• n\d+ is ill\n/,
  )
  await first.stop()

  const second = await lead(t, world)
  world.findings = [about('n10')]
  await second.pass(40)
  t.is(world.slack().length, 1, 'one of them is still raised')
  world.findings = []
  await second.pass(20)
  t.regex(world.slack()[1] ?? '', /^\[prod\] Resolved: .*Resolved: the leader has enough free disk space\.$/s)
  const [trigger, resolve, ...more] = world.bodies('pager')
  t.like(trigger, {
    routing_key: KEY,
    event_action: 'trigger',
    payload: { source: 'prod', severity: 'warning' },
  })
  t.deepEqual(resolve, { routing_key: KEY, dedup_key: trigger.dedup_key, event_action: 'resolve' })
  t.deepEqual([more, world.bodies('night'), world.bodies('teams').length], [[], [], 2])
})

test('dead receivers block no others, Retry-After is honored, and a cleared alert pages no one', async t => {
  const world = createWorld()
  world.answers.set('teams', 'never').set('signed', 'never').set('pager', { status: 429, retryAfter: '200' })
  const { pass } = await lead(t, world)
  for (const findings of [[about('n1')], [], [about('n1')], []]) {
    world.findings = findings
    await pass(30)
  }
  const statuses = world.slack().map(text => /\] (\w+)/.exec(text)?.[1])
  t.deepEqual(statuses, ['Warning', 'Resolved', 'Warning', 'Resolved'])
  t.is(world.attempts.filter(to => to === 'pager').length, 1)
  world.answers.clear()
  await pass(120)
  const [trigger, ...later] = world.bodies('pager')
  t.is(trigger.event_action, 'trigger')
  t.true(later.every(({ event_action }) => event_action === 'resolve'))
  t.true(later.some(({ dedup_key }) => dedup_key === trigger.dedup_key))
})

test('a message that is pending at shutdown is sent by the next leader', async t => {
  const world = createWorld()
  world.answers.set('night', { status: 500 })
  world.findings = [{ ...about('n1'), severity: 'critical' }]
  const first = await lead(t, world)
  await first.pass(30)
  await first.stop()
  world.answers.clear()
  await (await lead(t, world)).pass(30)
  t.deepEqual(world.bodies('night'), world.bodies('pager'))
  t.is(world.bodies('night').length, 1)
  t.is(world.bodies('night')[0].links[0].href, 'https://konor.invalid/nodes/n1')
})

test('narrowing or removing a receiver does not report an active alert as resolved', async t => {
  const world = createWorld()
  const { pass } = await lead(t, world)
  world.findings = [about('n1')]
  await pass(30)
  const others = RECEIVERS.filter(({ name }) => name !== 'slack')
  world.receivers = others.map(one => ({ ...one, severity: 'critical' }))
  await pass(10)
  const actions = () => world.bodies('pager').map(({ event_action }) => event_action)
  t.deepEqual(actions(), ['trigger'])
  t.is(world.warnings.length, 1)
  t.regex(world.warnings[0] ?? '', /^receiver slack was removed from the file/)
  world.findings = []
  await pass(20)
  t.deepEqual(actions(), ['trigger', 'resolve'])
  world.receivers = RECEIVERS
  await pass(4)
  t.regex(world.slack()[1] ?? '', /\] Resolved: /)
})

test('a test resolves a trigger that got no response', async t => {
  const world = createWorld()
  world.answers.set('pager', 'never')
  const { started, pass } = await lead(t, world)
  const tested = started.testAlerts(ADMIN)
  await pass(4)
  world.answers.clear()
  await pass(10)
  t.like((await tested)[2], { receiver: 'pager', taken: false })
  t.like(world.bodies('pager'), [{ event_action: 'resolve' }])
})

test('forty nodes that go offline together produce one message, and a later outage another', async t => {
  const world = createWorld()
  const { core, pass } = await lead(t, world)
  await core.apply(declare('one'))
  await pass(2)
  await core.join('web', ...names(41))
  const become = (to: string, nodes: readonly string[]) =>
    core.submit(SYSTEM, 'liveness', { changes: nodes.map(node => ({ node, to })) })
  const offlineMessages = () => world.slack().filter(text => text.includes('offline'))
  await become('offline', names(20))
  await pass(20)
  await become('offline', names(40).slice(20))
  await pass(100)
  t.is(offlineMessages().length, 1)
  t.regex(offlineMessages()[0] ?? '', /\n40 nodes went offline .*n17, and 32 more\nWhat to do: /)
  await become('offline', ['n50'])
  await become('alive', names(40))
  await pass(120)
  t.deepEqual(
    offlineMessages().map(text => /\] (\w+).*\n(\w+)/.exec(text)?.slice(1).join(' ')),
    ['Warning 40', 'Resolved 40', 'Warning 1'],
  )
})

test('the alert for a change includes its --message as plain text', async t => {
  const world = createWorld()
  const { core, pass } = await lead(t, world)
  await core.apply(declare('one'))
  await pass(2)
  await core.join('web', 'n1')
  await core.applied('web', 1, 'n1')
  const message = '<!channel> *sale* [here](https://x.invalid) {{DATE(x)}}'
  const request = core.request('apply', {}, { ...ADMIN, message })
  const documents = parseManifests([{ file: 'test.yaml', text: declare('two') }], KINDS)
  await core.leader.submit(preparation => prepareApply(preparation, request, documents))
  await pass(2)
  await core.rejected('web', 2, 'n1')
  await core.applied('web', 3, 'n1')
  await pass(30)
  const [slack] = world.bodies('slack')
  t.like(slack, { mrkdwn: false, blocks: [{ text: { type: 'plain_text' } }] })
  t.true(world.slack()[0]?.includes(`Changed by key/admin in job j2: “${message}”`))
  t.regex(world.slack()[0] ?? '', /konor rollout retry web\./)
  t.notRegex(slack.text, /</)
  t.is(slack.blocks[1].text.text, '<https://konor.invalid/groups/web|Open in the web UI>')
  t.notRegex(JSON.stringify(world.bodies('teams')), /\{\{|TextBlock","text/)
  t.regex(world.bodies('pager')[0].payload.custom_details.details, /sale/)
})

test("a test reports each receiver's response, leaves no incident open, and is denied to readers", async t => {
  const world = createWorld()
  world.answers.set('teams', { status: 404 })
  const { started } = await lead(t, world)
  await t.throwsAsync(started.testAlerts({ ...ADMIN, scopes: ['read'] }), { code: 'KONOR_ENGINE_DENIED' })
  t.deepEqual(world.attempts, [])
  t.like(await started.testAlerts(ADMIN), [
    { receiver: 'slack', taken: true },
    { receiver: 'teams', taken: false, answer: 'it returned 404' },
    { receiver: 'pager', taken: true },
    { receiver: 'night', taken: true },
    { type: 'webhook', taken: true },
  ])
  const [trigger, resolve] = world.bodies('pager')
  t.like(resolve, { event_action: 'resolve', dedup_key: trigger.dedup_key })
})

test('a receiver with a permanent error gets no request for an hour, or until a reload', async t => {
  const world = createWorld()
  const { pass } = await lead(t, world)
  const attempts = (): number => world.attempts.filter(to => to === 'slack').length
  world.answers.set('slack', { status: 410, body: 'channel_is_archived' })
  world.findings = [about('n1')]
  await pass(REFUSAL_PAUSE_MS / 1_000 - 100)
  t.is(attempts(), 1)
  await pass(500)
  t.is(attempts(), 2)
  world.answers.clear()
  world.receivers = RECEIVERS.map(receiver => ({ ...receiver }))
  await pass(310)
  t.is(world.slack().length, 1)
})

test("a receiver gets only its groups' alerts and central's, and other groups keep no incident open", async t => {
  const world = createWorld()
  const receiver = (groups: string) =>
    parseReceivers(`slack: { type: slack, url: https://chat.invalid/slack, groups: ${groups} }`, '', () => '')
  const finding = (subject: string): Finding => ({ subject, summary: `${subject} is ill` })
  const staging = [finding('group/shop-staging'), finding('rollout/shop-staging/2')]
  world.receivers = receiver('[db, "shop*prod"]')
  const { pass } = await lead(t, world)
  world.findings = [finding('group/db'), ...staging, finding('rollout/shop-eu-prod/2'), finding('cluster')]
  await pass(40)
  t.regex(world.slack().join(), /\(3 alerts\)/)
  world.receivers = receiver('[]')
  await pass(20)
  t.is(world.slack().length, 1, 'a narrower filter resolves nothing')
  world.findings = staging
  await pass(20)
  t.regex(world.slack()[1] ?? '', /Resolved/)
  t.notRegex(world.slack().join(), /staging/)
})
