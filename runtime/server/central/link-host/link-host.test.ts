import test from 'ava'
import { subscriptionAddress } from '../../../../actors/domain/addresses.ts'
import { type Digest, digestOfBytes } from '../../../../actors/domain/canonical/digest.ts'
import { ADMIN, declare, TestCore } from '../../../core/leader/core.test.kit.ts'
import { MemoryJournal } from '../../../journal/memory-journal.ts'
import { LINK_CHUNK_BYTES, type LinkTransport } from '../../../network/links/link.ts'
import { decodeCentralMessage } from '../../../network/links/link-codec.ts'
import { createMemoryTransport } from '../../../network/links/memory-link.ts'
import { createTcpTransport } from '../../../network/links/tcp-link.ts'
import { LINK_ANSWER_MS } from './link-host-options.ts'
import { reportOf, settle, type TestAgent, TestHost } from './link-host.test.kit.ts'

const TRACE = '00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01'

async function commitOne(...agents: readonly TestAgent[]): Promise<void> {
  for (const agent of agents) await agent.report('web', { revision: 1, phase: 'applied' }, 1)
}

test('an agent joins with a token, receives the committed revision, and its report is recorded', async t => {
  const world = await TestHost.start()
  await world.core.apply(declare('one'))
  const agent = await world.dial('n1')
  agent.redeem(await world.token('web'))
  t.like(await agent.next('redeemed'), { group: 'web', name: 'n1' })
  const welcome = await agent.welcomed()
  t.deepEqual(welcome.groups, ['web'])
  t.is(welcome.epoch, world.core.leader.position.epoch)
  t.true(welcome.heartbeatMs >= 1_800 && welcome.heartbeatMs <= 2_000)
  const { desire } = await agent.next('desire')
  t.like(desire, { group: 'web', candidate: null, removed: false, retry: 0 })
  t.is(desire.committed?.revision, 1)
  t.true(world.host.connected('n1'))
  await commitOne(agent)
  t.deepEqual(world.core.stateOf(subscriptionAddress('web', 'n1')), { following: 'applied' })
  t.like(world.host.stats, { links: 1, connected: 1, desires: 1, reports: 1, refused: 0 })
  const seq = await agent.report('web', { revision: 1, phase: 'applied' }, 1)
  t.is((await (await world.dial('n1')).welcomed()).reportSeq, seq, 'an agent may have forgotten its reports')
  await world.stop()
})

test('a link is closed if the welcome does not fit its send buffer', async t => {
  const memory = createMemoryTransport()
  let isFull = false
  const transport: LinkTransport = {
    ...memory,
    listen: options =>
      memory.listen({
        ...options,
        onLink(link) {
          const send = link.send.bind(link)
          link.send = bytes => !(isFull && decodeCentralMessage(bytes)?.t === 'welcome') && send(bytes)
          return options.onLink(link)
        },
      }),
  }
  const world = await TestHost.start({ transport })
  await world.core.apply(declare('one'))
  await world.join('n1', 'web')
  isFull = true
  const agent = await world.dial('n1')
  agent.hello()
  await agent.link?.closed
  isFull = false
  t.like(await (await world.dial('n1')).welcomed(), { groups: ['web'] })
  await world.stop()
})

test("each desired state change is sent once with its job's trace, and counter changes send nothing", async t => {
  const world = await TestHost.start()
  await world.core.apply(declare('one'))
  const [a, b] = [await world.join('a', 'web'), await world.join('b', 'web')]
  await commitOne(a, b)
  await settle()
  t.is(world.host.stats.desires, 2)
  await world.core.apply(declare('two'), {}, { ...ADMIN, traceparent: TRACE })
  await settle()
  for (const agent of [a, b]) {
    t.is(agent.all('desire').length, 2)
    t.like(agent.desire('web')?.candidate, { revision: 2, activate: true, applyTimeoutMs: 60_000 })
    t.is(agent.all('desire').at(-1)?.traceparent?.slice(3, 35), TRACE.slice(3, 35))
  }
  await a.report('web', { revision: 2, phase: 'activated' }, 2)
  await b.report('web', { revision: 2, phase: 'applied' }, 2)
  await settle()
  t.is(a.all('desire').length, 2, 'reports of other nodes do not affect this node')
  await a.report('web', { revision: 2, phase: 'applied' }, 2)
  await settle()
  t.is(a.all('desire').length, 3)
  t.like(a.desire('web'), { candidate: null })
  t.is(a.desire('web')?.committed?.revision, 2)
  await world.stop()
})

test('a pause leaves the candidate on nodes that may run it and offers it to no others', async t => {
  const world = await TestHost.start()
  await world.core.apply(declare('one'))
  const names = ['a', 'b', 'c', 'd']
  const agents: TestAgent[] = []
  for (const name of names) agents.push(await world.join(name, 'web'))
  await commitOne(...agents)
  const [a, b, , d] = agents
  d?.link?.close()
  await settle()
  await world.core.apply(declare('two'))
  await a?.report('web', { revision: 2, phase: 'activated' }, 2)
  await world.core.submit(ADMIN, 'control', { group: 'web', action: 'pause' })
  await settle()
  t.like(
    b?.desire('web')?.candidate,
    { revision: 2, activate: true },
    'it may run the candidate before central receives its report',
  )
  const again = await world.dial('d')
  await again.welcomed()
  await settle()
  t.is(again.desire('web'), undefined, 'nothing is sent before the agent reports its status')
  await again.report('web', { revision: 1, phase: 'applied' }, 1)
  await settle()
  t.is(again.desire('web')?.candidate, null)
  a?.link?.close()
  const back = await world.dial('a')
  await back.welcomed()
  await back.report('web', { revision: 2, phase: 'activated' }, 2)
  await settle()
  t.like(back.desire('web')?.candidate, { revision: 2, activate: true })
  await world.core.submit(ADMIN, 'control', { group: 'web', action: 'resume' })
  await settle()
  t.like(again.desire('web')?.candidate, { revision: 2, activate: true })
  await world.stop()
})

test('no node starts a candidate during a freeze, and a thaw releases it', async t => {
  const world = await TestHost.start()
  await world.core.apply(declare('one', 'strong'))
  const [a, b] = [await world.join('a', 'web'), await world.join('b', 'web')]
  await commitOne(a, b)
  await world.core.apply(declare('two', 'strong'))
  await settle()
  t.like(b.desire('web')?.candidate, { revision: 2, activate: false })
  await a.report('web', { revision: 2, phase: 'staged' }, 1)
  await world.core.submit(ADMIN, 'freeze', { reason: null, idempotency: null })
  await settle()
  t.is(b.desire('web')?.candidate, null)
  t.is(a.desire('web')?.candidate?.revision, 2)
  await world.core.submit(ADMIN, 'thaw', { idempotency: null })
  await settle()
  t.is(b.desire('web')?.candidate?.revision, 2)
  await world.stop()
})

test('a resent candidate is not withdrawn by a report that answers the older desired state', async t => {
  const world = await TestHost.start()
  await world.core.apply(declare('one', 'strong'))
  const [a, b] = [await world.join('a', 'web'), await world.join('b', 'web')]
  await commitOne(a, b)
  await world.core.apply(declare('two', 'strong'))
  await world.core.submit(ADMIN, 'freeze', { reason: null, idempotency: null })
  await settle()
  t.is(a.desire('web')?.candidate, null)
  const before = a.all('desire').length
  // The agent staged the revision just before it received the withdrawal. It then answers the withdrawal.
  await a.report('web', { revision: 2, phase: 'staged' }, 1)
  await a.report('web', { revision: 1, phase: 'applied' }, 1)
  await settle()
  t.like(a.desire('web')?.candidate, { revision: 2, activate: false })
  await a.report('web', { revision: 2, phase: 'staged' }, 1)
  await settle()
  t.is(a.all('desire').length, before + 1, 'they do not exchange messages forever')
  await world.stop()
})

test('deleting a group or removing a node removes the group from the agents', async t => {
  const world = await TestHost.start()
  await world.core.apply(declare('one'))
  await world.core.apply(declare('one', 'eventual', '/b', 'db'))
  const [a, b] = [await world.join('a', 'web', 'db'), await world.join('b', 'web')]
  await world.core.submit(ADMIN, 'remove-node', { node: 'b', idempotency: null })
  t.is((await b.next('refused')).code, 'KONOR_ENGINE_UNKNOWN_IDENTITY')
  await b.closed
  t.true(b.desire('web')?.removed)
  t.is(a.desire('db')?.removed, false)
  const again = await world.dial('b')
  again.hello()
  t.like(await again.next('refused'), { code: 'KONOR_ENGINE_UNKNOWN_IDENTITY', final: true })
  await again.closed
  t.false(world.host.connected('b'))
  await world.stop()
})

test('an agent receives the addresses of the centrals, and an update when one is added', async t => {
  let centrals = 'konor-2:7601,konor-1:7601'
  const world = await TestHost.start({ centrals: () => centrals })
  await world.core.apply(declare('one'))
  const agent = await world.join('a', 'web')
  const announced = () =>
    agent.received.flatMap(message => (message.t === 'centrals' ? [message.addresses] : []))
  await world.pass(2_000)
  t.deepEqual(announced(), [['konor-1:7601', 'konor-2:7601']])
  centrals += ',konor-3:7601'
  await world.pass(2_000)
  t.deepEqual(announced().at(-1), ['konor-1:7601', 'konor-2:7601', 'konor-3:7601'])
  t.is(announced().length, 2)
  await world.stop()
})

test('a newer link of a node replaces the older link, which receives the reason', async t => {
  const world = await TestHost.start()
  await world.core.apply(declare('one'))
  const older = await world.join('n1', 'web')
  const newer = await world.dial('n1')
  await newer.welcomed()
  t.like(await older.next('refused'), { code: 'KONOR_LINK_REPLACED', final: true })
  await older.closed
  await newer.next('desire')
  await world.pass(2_000)
  t.true(world.host.connected('n1'))
  t.is(world.liveness('n1'), 'alive')
  t.is(world.host.stats.links, 1)
  // Closing the older link must not affect the newer one, which still receives node-specific updates.
  await world.core.submit(ADMIN, 'remove-node', { node: 'n1' })
  await settle()
  t.true(newer.desire('web')?.removed)
  await world.stop()
})

test('an agent on another host is admitted only if the connected agent does not respond', async t => {
  const memory = createMemoryTransport()
  let from = 'here'
  const transport: LinkTransport = {
    ...memory,
    listen: options =>
      memory.listen({
        ...options,
        onLink: link => options.onLink(Object.assign(link, { remoteAddress: `${from}:1` })),
      }),
  }
  const world = await TestHost.start({ transport })
  await world.core.apply(declare('one'))
  const helloFrom = async (host: string): Promise<TestAgent> => {
    from = host
    const agent = await world.dial('n1')
    agent.hello()
    await settle()
    return agent
  }
  const first = await world.join('n1', 'web')
  const copy = await helloFrom('elsewhere')
  await world.pass(250)
  first.send({ t: 'pong', n: 0 })
  await world.pass(LINK_ANSWER_MS)
  t.like(await copy.next('refused'), { code: 'KONOR_LINK_DUPLICATE', final: true })
  t.true(first.isOpen)
  const back = await helloFrom('here')
  t.is(back.all('welcome').length, 1, 'an agent that reconnects from the same address does not wait')
  const moved = await helloFrom('elsewhere')
  t.is(moved.all('welcome').length, 0)
  await world.pass(LINK_ANSWER_MS)
  t.is(moved.all('welcome').length, 1)
  const again = await helloFrom('here')
  moved.link?.close()
  await settle()
  t.is(again.all('welcome').length, 1, 'a closed link causes no wait')
  await world.stop()
})

test('if two agents share a key behind one relay, the connected one stays', async t => {
  const world = await TestHost.start()
  await world.core.apply(declare('one'))
  await world.join('n1', 'web')
  const helloOf = async (run: string): Promise<TestAgent> => {
    const agent = await world.dial('n1')
    agent.hello({ timeline: 0, epoch: 0 }, { run })
    await settle()
    return agent
  }
  const original = await helloOf('one')
  const copy = await helloOf('two')
  t.deepEqual(
    [original, copy].map(agent => agent.all('welcome').length),
    [1, 0],
  )
  await world.pass(250)
  original.send({ t: 'pong', n: 0 })
  await world.pass(LINK_ANSWER_MS)
  t.like(await copy.next('refused'), { code: 'KONOR_LINK_DUPLICATE', final: true })
  t.true(original.isOpen)
  const back = await helloOf('one')
  t.is(back.all('welcome').length, 1, 'a reconnecting agent does not wait')
  await world.stop()
})

test('a takeover first advances past the later epoch that an agent has seen, within limits', async t => {
  const world = await TestHost.start({ hasTakenOver: true })
  await world.core.apply(declare('one'))
  const first = await world.join('n1', 'web')
  const far = await world.dial('n1')
  far.hello({ timeline: 1, epoch: Number.MAX_SAFE_INTEGER })
  t.is((await far.next('refused')).code, 'KONOR_LINK_MALFORMED')
  t.is(world.core.leader.position.epoch, 1)
  first.link?.close()
  const ahead = await world.dial('n1')
  ahead.hello({ timeline: 3, epoch: 40 })
  const welcome = await ahead.next('welcome')
  // The timeline must be new, because the other central assigned names in its timeline that this one does not know.
  t.true(welcome.timeline > 3)
  t.is(welcome.epoch, 41)
  const { desire } = await ahead.next('desire')
  t.deepEqual([desire.timeline, desire.epoch], [welcome.timeline, 41])
  ahead.link?.close()
  // A restored central that led only briefly has a later timeline but a lower epoch than this journal.
  const young = await world.dial('n1')
  young.hello({ timeline: welcome.timeline + 5_000, epoch: 2 })
  const again = await young.next('welcome')
  t.true(again.timeline > welcome.timeline + 5_000)
  t.is(again.epoch, 42)
  await world.stop()
})

test('a report is not acknowledged until it is recorded', async t => {
  let release = (): void => {}
  const held = new Promise<void>(resolve => (release = resolve))
  const world: TestHost = await TestHost.start({
    submitFact: input => held.then(() => world.core.leader.submitFact(input)),
  })
  await world.core.apply(declare('one'))
  const agent = await world.join('n1', 'web')
  agent.sendReport([reportOf('web', { revision: 1, phase: 'staging' })])
  await settle()
  t.is(agent.all('recorded').length, 0)
  release()
  await agent.next('recorded')
  await world.stop()
})

test('central recovers from a fault before sending desired state and from a fault after a report', async t => {
  let failing = ''
  const world = await TestHost.start({
    faults: {
      hit(point) {
        if (point === failing) throw new Error(point)
      },
    },
  })
  await world.core.apply(declare('one'))
  failing = 'central.before-desire'
  const agent = await world.join('n1', 'web')
  await settle()
  t.is(agent.desire('web'), undefined)
  failing = 'central.after-report'
  await world.pass(500)
  t.is(agent.desire('web')?.committed?.revision, 1)
  agent.sendReport([reportOf('web', { revision: 1, phase: 'applied' }, 1)])
  await settle()
  t.is(agent.all('recorded').length, 0)
  failing = ''
  await commitOne(agent)
  await world.stop()
})

test('many agents download an intact bundle over TCP with one journal read', async t => {
  const reads: Digest[] = []
  class ReadJournal extends MemoryJournal {
    override getBlob(digest: Digest): Promise<Uint8Array | undefined> {
      reads.push(digest)
      return super.getBlob(digest)
    }
  }
  const journal = new ReadJournal()
  const before = await TestCore.start(journal)
  await before.apply(declare('x'.repeat(LINK_CHUNK_BYTES * 2)))
  await before.quiet()
  await before.stop()
  // A restarted central has an empty cache.
  const world = await TestHost.start({
    core: await TestCore.start(journal),
    transport: createTcpTransport(),
    listen: '127.0.0.1:0',
  })
  const agents = await Promise.all(Array.from({ length: 10 }, (_, index) => world.join(`n${index}`, 'web')))
  const fetched = agents.map(async agent => {
    const { committed } = (await agent.next('desire')).desire
    if (committed === null) throw new Error('nothing is committed')
    const parts: Uint8Array[] = []
    for (let offset = 0; offset < committed.sizeBytes; offset += parts.at(-1)?.length ?? 0) {
      agent.send({ t: 'fetch', digest: committed.digest, offset })
      parts.push((await agent.next('chunk')).bytes)
    }
    return digestOfBytes(Buffer.concat(parts)) === committed.digest
  })
  t.deepEqual(
    await Promise.all(fetched),
    Array.from({ length: 10 }, () => true),
  )
  const bundle = world.core.group('web').committed?.digest
  t.is(reads.filter(digest => digest === bundle).length, 1)
  await world.stop()
})
