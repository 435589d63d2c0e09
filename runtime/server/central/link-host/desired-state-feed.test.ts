import test from 'ava'
import { digestOfBytes } from '../../../../actors/domain/canonical/digest.ts'
import { manifests } from '../../../../simulations/kit/central.test.kit.ts'
import { ADMIN, declare, TestCore } from '../../../core/leader/core.test.kit.ts'
import { verifyCommitted } from '../../../network/links/committed-proof.ts'
import { decodeCentralMessage } from '../../../network/links/link-codec.ts'
import type { DesiredStateMessage } from '../../../network/links/protocol.ts'
import type { Leader } from '../../../core/leader/leader.ts'
import { noFaults } from '../../../lib/ports/fault-points.ts'
import { silentLogger } from '../../../lib/ports/logger.ts'
import type { Link } from '../../../network/links/link.ts'
import { keyPairOf, settle, TestHost } from './link-host.test.kit.ts'
import { createCommittedProofs } from './committed-proofs.ts'
import { DesiredStateFeed } from './desired-state-feed.ts'

const { publicKey, secretKey } = keyPairOf('central')

function isProven({ desire, proof }: DesiredStateMessage): boolean {
  const { group, timeline, epoch, committed } = desire
  if (committed === null || proof === undefined) return false
  const { revision, digest, sizeBytes } = committed
  const statement = { cluster: 'c1', group, timeline, epoch, revision, digest, sizeBytes }
  return verifyCommitted(publicKey, statement, proof)
}

test('a signature is computed once for all nodes, and again when any signed field changes', t => {
  const proofs = createCommittedProofs('c1', secretKey)
  const [first, second] = [1, 2].map(revision => ({
    revision,
    digest: digestOfBytes(Buffer.from(`${revision}`)),
    sizeBytes: 1,
  }))
  if (first === undefined || second === undefined) return t.fail()
  const order = { timeline: 1, epoch: 1 }
  const proof = proofs.of('web', order, first)
  t.is(proofs.of('web', { ...order }, { ...first }), proof)
  t.not(proofs.of('db', order, first), proof)
  t.is(proofs.of('web', order, first), proof)
  t.notDeepEqual(proofs.of('web', { timeline: 1, epoch: 2 }, first), proof)
  t.notDeepEqual(proofs.of('web', order, second), proof)
  proofs.forget('web')
  t.deepEqual(proofs.of('web', order, first), proof)
})

test('every desired state carries a proof of the committed revision, and never of a candidate', async t => {
  const world = await TestHost.start()
  await world.core.apply(declare('one'))
  const [a, b] = [await world.join('a', 'web'), await world.join('b', 'web')]
  for (const agent of [a, b]) await agent.report('web', { revision: 1, phase: 'applied' }, 1)
  await world.core.apply(declare('two'), {}, ADMIN)
  await settle()
  t.is(a.desire('web')?.candidate?.revision, 2)
  t.is(a.desire('web')?.committed?.revision, 1)
  for (const agent of [a, b]) await agent.report('web', { revision: 2, phase: 'applied' }, 2)
  await settle()
  t.is(a.desire('web')?.committed?.revision, 2)
  for (const agent of [a, b]) {
    const desires = agent.all('desire')
    t.is(desires.length, 3)
    t.true(desires.every(isProven))
  }
  t.deepEqual(a.all('desire').at(-1)?.proof, b.all('desire').at(-1)?.proof)
  await world.stop()
})

test('a small bundle is inlined when it is first named, except at the start of a link', async t => {
  const world = await TestHost.start()
  await world.core.apply(declare('one'))
  const agent = await world.join('a', 'web')
  await agent.report('web', { revision: 1, phase: 'applied' }, 1)
  await world.core.apply(declare('two'), {}, ADMIN)
  await settle()
  await agent.report('web', { revision: 2, phase: 'applied' }, 2)
  await settle()
  const digests = agent.all('desire').map(({ bundle }) => bundle && digestOfBytes(bundle))
  t.deepEqual(digests, [undefined, agent.desire('web')?.committed?.digest, undefined])
  await world.stop()
})

test('a changed list of processes reaches a connected agent without a rollout', async t => {
  const world = await TestHost.start()
  const listing = (processes: string) =>
    manifests(
      'ConfigSet /web { entries: { a: 1 } }',
      `Group web { sets: [/web], policy: eventual${processes} }`,
    )
  await world.core.apply(listing(', processes: [shop]'))
  const agent = await world.join('a', 'web')
  for (const processes of [', processes: [server]', '']) {
    await world.core.apply(listing(processes))
    await settle()
  }
  t.deepEqual(
    agent.all('desire').map(({ desire }) => desire.processes),
    [['shop'], ['server'], undefined],
  )
  await world.stop()
})

test("a job in one group does not recompute another group's desired state, but a freeze does", async t => {
  const core = await TestCore.start()
  await core.apply(declare('one'))
  await core.join('web', 'a')
  const read = new Set<string>()
  const source = core.leader.view
  const get: typeof source.get = address => {
    read.add(address)
    return source.get(address)
  }
  const view = new Proxy(source, {
    get: (_, name) => (name === 'get' ? get : (Reflect.get(source, name) as () => unknown).bind(source)),
  })
  const feed = new DesiredStateFeed({
    leader: { view, position: core.leader.position } as Leader,
    proofs: createCommittedProofs('c1', secretKey),
    faults: noFaults,
    logger: silentLogger,
    sendGroups: () => true,
  })
  core.leader.onFolded(({ changed }) => feed.markChanged(changed))
  feed.add({ link: { send: () => true } as unknown as Link, node: 'a', groups: new Map() })
  read.clear()

  await core.apply(
    manifests('ConfigSet /db { entries: { a: 1 } }', 'Group db { sets: [/db], policy: eventual }'),
  )
  await core.quiet()
  t.false(read.has('group/web'))
  await core.submit(ADMIN, 'freeze', { reason: null, idempotency: null })
  await core.quiet()
  t.true(read.has('group/web'))
  await core.stop()
})

/** Changes a value in 40 groups. Each link records how many messages preceded its socket write. */
async function changeWidely(afterFirst: (feed: DesiredStateFeed, sentBefore: number) => void = () => {}) {
  const core = await TestCore.start()
  const groups = Array.from({ length: 40 }, (_, at) => `g${at}`)
  const shared = (value: number): string => `ConfigSet /shared { entries: { a: ${value} } }`
  await core.apply(
    manifests(shared(1), ...groups.map(name => `Group ${name} { sets: [/shared], policy: eventual }`)),
  )
  for (const name of groups) await core.join(name, name)
  await core.join('g9', 'late')
  const options = { proofs: createCommittedProofs('c1', secretKey), faults: noFaults, logger: silentLogger }
  const feed = new DesiredStateFeed({ ...options, leader: core.leader, sendGroups: () => true })
  core.leader.onFolded(({ changed }) => feed.markChanged(changed))
  const writes: number[] = []
  const send = (): boolean => {
    queueMicrotask(() => {
      if (writes.push(feed.sent - groups.length) === groups.length + 1) afterFirst(feed, groups.length)
    })
    return true
  }
  for (const node of groups) feed.add({ link: { send } as unknown as Link, node, groups: new Map() })
  await core.apply(manifests(shared(2)))
  await core.quiet()
  await core.stop()
  return writes.slice(groups.length)
}

test('the first nodes of a wide change do not wait for the messages of all groups', async t => {
  const writes = await changeWidely()
  t.is(writes.length, 40)
  t.true((writes[0] ?? Infinity) < 20)
})

test('flush sends the rest of a wide change at once', async t => {
  t.plan(1)
  await changeWidely((feed, sentBefore) => {
    feed.flush()
    t.is(feed.sent - sentBefore, 40)
  })
})

test('a node that connects between two steps of a wide change gets only the new state', async t => {
  const messages: Uint8Array[] = []
  const link = { send: (bytes: Uint8Array) => messages.push(bytes) > 0 } as unknown as Link
  await changeWidely(feed => feed.add({ link, node: 'late', groups: new Map() }))
  t.like(messages.map(decodeCentralMessage), [{ desire: { candidate: { revision: 2 } } }])
})
