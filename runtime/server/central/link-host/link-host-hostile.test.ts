import test from 'ava'
import { digestOfBytes } from '../../../../actors/domain/canonical/digest.ts'
import { declare } from '../../../core/leader/core.test.kit.ts'
import { createPinoLogger } from '../../../lib/ports/node/pino-logger.ts'
import {
  MESSAGES_PER_SWEEP_MAX,
  REDEEM_FAILURES_PER_ADDRESS_MAX,
  REDEEM_FAILURES_PER_LINK_MAX,
  REPORT_GROUPS_MAX,
  REPORTS_WAITING_MAX,
} from './link-host-options.ts'
import { reportOf, settle, TestHost, type TestHostOptions } from './link-host.test.kit.ts'

async function start(options: TestHostOptions = {}): Promise<TestHost> {
  const world = await TestHost.start(options)
  await world.core.apply(declare('one'))
  return world
}

test('every request from an unknown key is rejected', async t => {
  const world = await start()
  const honest = await world.join('n1', 'web')
  const { committed } = (await honest.next('desire')).desire
  const digest = committed?.digest ?? digestOfBytes(new Uint8Array())
  const seq = world.core.leader.position.seq
  for (const send of [
    (agent: typeof honest) => agent.hello(),
    (agent: typeof honest) => agent.send({ t: 'fetch', digest, offset: 0 }),
    (agent: typeof honest) => agent.sendReport([reportOf('web', null)]),
    (agent: typeof honest) => agent.send({ t: 'leave' }),
  ]) {
    const stranger = await world.dial('n1', 'a stranger')
    stranger.send({ t: 'ping', n: 7 })
    send(stranger)
    await stranger.closed
    t.deepEqual(
      stranger.received.map(message => [message.t, message.t === 'refused' && message.code]),
      [['refused', 'KONOR_ENGINE_UNKNOWN_IDENTITY']],
    )
  }
  t.is(world.core.leader.position.seq, seq, 'nothing of it is in the journal')
  t.true(world.host.connected('n1'))
  await world.stop()
})

test('token guessing is limited per link and per address, and honest agents are unaffected', async t => {
  const world = await start()
  const honest = await world.join('n1', 'web')
  const token = await world.token('web')
  const seq = world.core.leader.position.seq
  const codes: string[] = []
  for (let link = 0; link < 6; link++) {
    const guesser = await world.dial('n9', `guesser ${link}`)
    for (let guess = 0; guess < REDEEM_FAILURES_PER_LINK_MAX * 2; guess++)
      guesser.redeem(token, `guess ${guess}`)
    await guesser.closed
    codes.push(guesser.all('refused').at(-1)?.code ?? '')
    t.true(guesser.all('refused').at(-1)?.final)
    t.true(guesser.all('refused').length <= REDEEM_FAILURES_PER_LINK_MAX)
  }
  t.is(codes.at(0), 'KONOR_ENGINE_TOKEN_REFUSED')
  t.is(codes.at(-1), 'KONOR_LINK_ATTEMPTS')
  t.is(world.core.leader.position.seq - seq, REDEEM_FAILURES_PER_ADDRESS_MAX)
  await honest.report('web', { revision: 1, phase: 'applied' }, 1)
  await world.pass(60_000)
  const late = await world.dial('n2')
  late.redeem(token)
  t.like(await late.next('redeemed'), { name: 'n2' })
  await world.stop()
})

test('the log names each accepted or rejected token and contains no secret', async t => {
  const lines: string[] = []
  const destination = { write: (line: string) => void lines.push(line) }
  const logger = createPinoLogger({ level: 'info', pretty: false, name: 'test', destination })
  const world = await start({ logger })
  const agent = await world.dial('n1')
  const token = await world.token('web')
  agent.redeem(token, 'a guess')
  await agent.next('refused')
  agent.redeem(token)
  await agent.next('redeemed')
  const logged = lines.map(line => JSON.parse(line)).filter(({ msg }) => /token|redemption/.test(msg))
  t.deepEqual(
    logged.map(({ tokenId }) => tokenId),
    [token, token],
  )
  t.notRegex(lines.join(), /a guess|-secret/)
  await world.stop()
})

test('a taken name is denied to another key, and the same key may repeat its redemption', async t => {
  const world = await start()
  const token = await world.token('web', 1)
  const first = await world.dial('n1')
  for (let time = 0; time < 3; time++) {
    first.redeem(token)
    t.like(await first.next('redeemed'), { name: 'n1', group: 'web' })
  }
  const thief = await world.dial('n1', 'a thief')
  thief.redeem(await world.token('web'))
  t.like(await thief.next('refused'), { code: 'KONOR_ENGINE_NAME_TAKEN', final: false })
  thief.hello()
  t.like(await thief.next('refused'), { code: 'KONOR_ENGINE_UNKNOWN_IDENTITY', final: true })
  await world.stop()
})

test('a malformed message closes the link with a code, and an unknown message type is ignored', async t => {
  const world = await start()
  for (const wrong of [
    { t: 'report', seq: -1, groups: [] },
    { t: 'report', seq: 1, groups: [{ group: 'web' }] },
    { t: 'fetch', digest: 'x', offset: 0 },
    { t: 7 },
    'hello',
    [],
  ]) {
    const agent = await world.join(`n${digestOfBytes(Buffer.from(JSON.stringify(wrong))).slice(0, 8)}`, 'web')
    agent.sendRaw({ t: 'from-the-future', with: 1 })
    agent.sendRaw(wrong)
    await agent.closed
    t.is(agent.all('refused').at(-1)?.code, 'KONOR_LINK_MALFORMED')
  }
  const noise = await world.dial('n8')
  noise.sendBytes(new Uint8Array([0xff, 0x00, 0x13]))
  t.is((await noise.next('refused')).code, 'KONOR_LINK_MALFORMED')
  const twice = await world.join('n7', 'web')
  twice.hello()
  t.is((await twice.next('refused')).code, 'KONOR_LINK_MALFORMED')
  const stranger = await world.join('n6', 'web')
  stranger.link?.close()
  for (const [more, code] of [
    [{ cluster: 'c2' }, 'KONOR_LINK_OTHER_CLUSTER'],
    [{ protocol: [2, 9] }, 'KONOR_LINK_PROTOCOL'],
    [{ version: '0.8.12' }, 'KONOR_LINK_PROTOCOL'],
  ] as const) {
    const agent = await world.dial('n6')
    agent.hello({ timeline: 0, epoch: 0 }, more)
    t.like(await agent.next('refused'), { code, final: true })
  }
  await world.stop()
})

test('a node can fetch only the blobs that its desired state references', async t => {
  const world = await start()
  await world.core.apply(declare('secret of db', 'eventual', '/b', 'db'))
  const [web, db] = [await world.join('n1', 'web'), await world.join('n2', 'db')]
  const mine = (await web.next('desire')).desire.committed
  const foreign = (await db.next('desire')).desire.committed
  if (mine === null || foreign === null) throw new Error('nothing is committed')
  web.send({ t: 'fetch', digest: foreign.digest, offset: 0 })
  t.like(await web.next('refused'), { code: 'KONOR_LINK_BLOB_REFUSED', final: false, about: foreign.digest })
  web.send({ t: 'fetch', digest: mine.digest, offset: 0 })
  t.is((await web.next('chunk')).bytes.length, mine.sizeBytes)
  web.send({ t: 'fetch', digest: mine.digest, offset: mine.sizeBytes + 1 })
  t.like(await web.next('refused'), { code: 'KONOR_LINK_BLOB_REFUSED', about: mine.digest })
  await world.stop()
})

test('a stale report, or a report for another group, is recorded and has no effect', async t => {
  const world = await start()
  await world.core.apply(declare('one', 'eventual', '/b', 'db'))
  const [agent] = [await world.join('n1', 'web'), await world.join('n2', 'db')]
  agent.sendReport([reportOf('web', { revision: 1, phase: 'applied' }, 1)], 10)
  await agent.next('recorded')
  agent.sendReport([reportOf('web', { revision: 1, phase: 'rejected', reason: 'old' }, null)], 9)
  t.is((await agent.next('recorded')).seq, 9)
  t.deepEqual(world.core.stateOf('sub/web/n1' as never), { following: 'applied' })
  agent.sendReport([reportOf('db', { revision: 1, phase: 'rejected', reason: 'foreign' }, 1)], 11)
  await agent.next('recorded')
  t.deepEqual(world.core.stateOf('sub/db/n2' as never), { following: 'waiting' })
  t.is(world.core.leader.view.get('sub/db/n1' as never), undefined)
  const groups = Array.from({ length: REPORT_GROUPS_MAX + 1 }, (_, index) => reportOf(`g${index}`, null))
  agent.sendReport(groups, 12)
  t.is((await agent.next('refused')).code, 'KONOR_LINK_MALFORMED')
  await world.stop()
})

test('a flood closes only the flooding link', async t => {
  const world = await start()
  const [honest, flooding] = [await world.join('n1', 'web'), await world.join('n2', 'web')]
  for (let n = 0; n <= MESSAGES_PER_SWEEP_MAX; n++) flooding.send({ t: 'ping', n })
  await flooding.closed
  t.like(flooding.all('refused').at(-1), { code: 'KONOR_LINK_FLOOD', final: true })
  await honest.report('web', { revision: 1, phase: 'applied' }, 1)
  t.false(world.host.connected('n2'))
  await world.stop()
})

test('unrecorded reports apply backpressure to their own link, and none is lost', async t => {
  let release = (): void => {}
  let held = Promise.resolve()
  let waiting = 0
  const world: TestHost = await TestHost.start({
    submitFact(input) {
      waiting++
      return held.then(() => world.core.leader.submitFact(input))
    },
  })
  await world.core.apply(declare('one'))
  const agent = await world.join('n1', 'web')
  const count = REPORTS_WAITING_MAX * 3
  // Reports from the first round are complete and must not block the second round.
  for (const time of [0, 1]) {
    held = new Promise(resolve => (release = resolve))
    waiting = 0
    for (let seq = 1; seq <= count; seq++)
      agent.sendReport([reportOf('web', { revision: 1, phase: 'staging' })], time * count + seq)
    agent.send({ t: 'ping', n: time })
    await settle()
    t.is(waiting, REPORTS_WAITING_MAX)
    t.is(agent.all('pong').length, time, 'nothing more is read')
    release()
    await agent.next('pong')
    await settle()
  }
  t.deepEqual(
    agent.all('recorded').map(({ seq }) => seq),
    Array.from({ length: 2 * count }, (_, index) => index + 1),
  )
  await world.stop()
})

test('a link without a timely hello is closed, even if it sends pings', async t => {
  const world = await start()
  const [silent, chatty] = [await world.dial('n1'), await world.dial('n2')]
  for (let second = 0; second < 4; second++) {
    chatty.send({ t: 'ping', n: second })
    await world.pass(1_000)
  }
  t.true(silent.isOpen && chatty.isOpen)
  await world.pass(2_000)
  for (const agent of [silent, chatty]) t.is(agent.all('refused').at(-1)?.code, 'KONOR_LINK_NO_HELLO')
  t.is(world.host.stats.links, 0)
  await world.stop()
})
