import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { UdpHost } from '../runtime/network/gossip/udp/udp-host.ts'
import type { GossipInvitation } from '../runtime/network/links/protocol.ts'
import { createTcpTransport } from '../runtime/network/links/tcp-link.ts'
import { noFaults } from '../runtime/lib/ports/fault-points.ts'
import { silentLogger } from '../runtime/lib/ports/logger.ts'
import { nodeClock } from '../runtime/lib/ports/node/node-clock.ts'
import { nodeRandom } from '../runtime/lib/ports/node/node-random.ts'
import { SeededRandom } from '../runtime/lib/ports/seeded-random.ts'
import { pollUntil } from '../simulations/kit/poll-until.test.kit.ts'
import { tempDir } from '../simulations/kit/temp-dir.test.kit.ts'
import { nodeAgentHost } from './agent-host.ts'
import { type AgentOptions, type RunningAgent, startAgent } from './agent.ts'
import { groupTagsOf } from './membership/seen-members.ts'
import { TestCentral } from './test-central.test.kit.ts'

/** Tests share the default gossip port, so each needs its own key or their clusters would merge. */
const keyOf = (t: ExecutionContext, name: string): Uint8Array =>
  new SeededRandom(`${process.pid} ${t.title} ${name}`).bytes(32)
const invitation = (...keys: Uint8Array[]): GossipInvitation => ({ preset: 'fast', keys, seeds: [] })

/** A restartable test node. */
class TestNode {
  readonly #t: ExecutionContext
  readonly #central: TestCentral
  readonly #name: string
  readonly #directory: string
  #agent: RunningAgent | undefined
  #host: UdpHost | undefined

  constructor(t: ExecutionContext, central: TestCentral, name: string) {
    this.#t = t
    this.#central = central
    this.#name = name
    this.#directory = tempDir(t)
  }

  get agent(): RunningAgent {
    if (this.#agent === undefined) throw new Error('start it first')
    return this.#agent
  }

  get host(): UdpHost {
    if (this.#host === undefined) throw new Error('it takes no part in gossip')
    return this.#host
  }

  get address(): string {
    return this.agent.gossipAddress ?? ''
  }

  async start(options: Partial<AgentOptions> = {}): Promise<RunningAgent> {
    const agent = await startAgent({
      dataDir: this.#directory,
      tokens: [this.#central.token('web', `token-of-web-${this.#name}`)],
      name: this.#name,
      labels: {},
      socketPath: join(this.#directory, 'konor.sock'),
      version: '1.0.0-test',
      transport: createTcpTransport(),
      clock: nodeClock,
      random: nodeRandom,
      logger: silentLogger,
      faults: noFaults,
      backoff: { minMs: 1, maxMs: 50 },
      host: {
        ...nodeAgentHost,
        startGossip: async plan => (this.#host = await UdpHost.start(plan)),
      },
      ...options,
    })
    this.#agent = agent
    this.#t.teardown(() => agent.stop())
    return agent
  }

  /** Returns this node's view of the status of the member at an address. */
  sees(other: string): string | undefined {
    return this.agent.members.find(({ address }) => address === other)?.status
  }
}

async function clusterOf(t: ExecutionContext, names: readonly string[]) {
  const central = new TestCentral()
  await central.listen(createTcpTransport())
  t.teardown(() => central.close())
  central.groups = ['web']
  central.gossip = invitation(keyOf(t, 'first'))
  const nodes: TestNode[] = []
  for (const name of names) {
    const node = new TestNode(t, central, name)
    nodes.push(node)
    await node.start()
    await pollUntil(`${name} joins gossip`, () => node.agent.gossipAddress !== undefined)
    // Like central, seed the next node with an existing member.
    central.gossip = { ...central.gossip, seeds: [nodes[0]?.address ?? ''] }
  }
  await allAlive(nodes)
  // The first message to a member waits for a handshake. An agent that stops immediately may exit before it completes.
  await pollUntil('all members have exchanged packets', () =>
    nodes.every(({ host }) => host.rotation(Infinity).peers === nodes.length - 1),
  )
  return { central, nodes }
}

const allAlive = (nodes: readonly TestNode[]): Promise<unknown> =>
  pollUntil(
    'everyone sees everyone alive',
    () => nodes.every(node => nodes.every(other => node === other || node.sees(other.address) === 'alive')),
    { onTimeout: () => JSON.stringify(nodes.map(({ agent }) => agent.members)) },
  )

test('agents discover each other with only a token, and detect graceful leaves and crashes', async t => {
  const { central, nodes } = await clusterOf(t, ['n1', 'n2', 'n3', 'n4'])
  const [n1, n2, n3, n4] = nodes
  if (!n1 || !n2 || !n3 || !n4) return t.fail()
  const gone = n4.address
  await n4.agent.stop()
  await pollUntil('all know that it left', () => [n1, n2, n3].every(node => node.sees(gone) === 'left'))
  t.true(central.received.some(({ t: kind }) => kind === 'leave'))
  const crashed = n3.address
  await n3.host.close()
  await pollUntil('both know that it died', () => [n1, n2].every(node => node.sees(crashed) === 'dead'))
  t.is(n1.sees(n2.address), 'alive')
  t.is(n1.agent.link, 'up')
})

test('agents that restart while central is unreachable find each other', async t => {
  const { central, nodes } = await clusterOf(t, ['n1', 'n2', 'n3'])
  await Promise.all(nodes.map(({ agent }) => agent.stop()))
  await central.close()
  await Promise.all(nodes.map(node => node.start({ tokens: [] })))
  await pollUntil('all agents join gossip', () =>
    nodes.every(({ agent }) => agent.gossipAddress !== undefined),
  )
  await allAlive(nodes)
  t.true(nodes.every(({ agent }) => agent.link !== 'up'))
})

test('keys rotate while agents run, and an offline agent rejoins with the keys in its welcome', async t => {
  const { central, nodes } = await clusterOf(t, ['n1', 'n2', 'n3'])
  const [n1, n2, offline] = nodes
  if (!n1 || !n2 || !offline) return t.fail()
  const former = offline.address
  await offline.agent.stop()
  await pollUntil('both know that it left', () => [n1, n2].every(node => node.sees(former) === 'left'))
  const [first, second] = [keyOf(t, 'first'), keyOf(t, 'second')]
  const { seeds } = central.gossip ?? { seeds: [] }
  for (const keys of [[first, second], [second, first], [second]]) {
    central.invite({ preset: 'fast', keys, seeds })
    await pollUntil('both follow', () =>
      [n1, n2].every(({ host }) => host.keyring.state.keyIds.length === keys.length),
    )
  }
  t.is(n1.sees(n2.address), 'alive')
  t.is(n2.sees(former), 'left')
  await offline.start({ tokens: [] })
  await pollUntil('the agent joins gossip', () => offline.agent.gossipAddress !== undefined)
  await allAlive(nodes)
  t.deepEqual(offline.host.keyring.state, n1.host.keyring.state)
})

test('wrong gossip keys affect only gossip, and the correct keys restore it', async t => {
  const { central, nodes } = await clusterOf(t, ['n1', 'n2'])
  const right = central.gossip ?? invitation(keyOf(t, 'first'))
  central.gossip = { ...right, keys: [keyOf(t, 'wrong')] }
  const stranger = new TestNode(t, central, 'n3')
  await stranger.start()
  await pollUntil('the agent joins gossip', () => stranger.agent.gossipAddress !== undefined)
  await pollUntil('it was refused', () => (nodes[0]?.host.stats.channel.refused['unknown-key'] ?? 0) > 0)
  t.deepEqual(stranger.agent.members, [])
  t.is(stranger.agent.link, 'up')
  for (const node of nodes) t.is(node.agent.members.length, 1)
  central.invite(right)
  await allAlive([...nodes, stranger])
})

test("a member's tags reveal its groups to members that have the group keys", async t => {
  const { central, nodes } = await clusterOf(t, ['n1', 'n2'])
  const [n1, n2] = nodes
  if (!n1 || !n2) return t.fail()
  const web = { group: 'web', key: keyOf(t, 'web') }
  const db = { group: 'db', key: keyOf(t, 'db') }
  const tagsSeen = (): string | undefined => n2.agent.members[0]?.groupTags
  central.groups = ['web', 'db']
  central.bundleKeys = [web, db]
  central.cut()
  await pollUntil('both groups are advertised', () => tagsSeen() === groupTagsOf([web, db]))
  central.desire('db', { removed: true })
  await pollUntil('one group is advertised', () => tagsSeen() === groupTagsOf([web]))
  central.groups = []
  central.bundleKeys = []
  central.cut()
  await pollUntil('no group is advertised', () => tagsSeen() === groupTagsOf([]))
  t.is(n2.sees(n1.address), 'alive')
})

test('a node that central no longer knows leaves gossip, and stays out after a restart', async t => {
  const { central, nodes } = await clusterOf(t, ['n1', 'n2'])
  const [n1, n2] = nodes
  if (!n1 || !n2) return t.fail()
  central.expels = 'KONOR_ENGINE_UNKNOWN_IDENTITY'
  central.cut()
  await pollUntil('both agents stop gossiping', () =>
    nodes.every(({ agent }) => agent.gossipAddress === undefined),
  )
  await n2.agent.stop()
  await n2.start({ tokens: [] })
  t.is(n2.agent.gossipAddress, undefined)
  t.deepEqual(n2.agent.members, [])
  central.expels = undefined
  await pollUntil('both are back', () => nodes.every(({ agent }) => agent.gossipAddress !== undefined))
  central.invite({ ...invitation(keyOf(t, 'first')), seeds: [n1.address] })
  await allAlive(nodes)
})

test('statistics are sent with link pings and gossip packets', async t => {
  const { central, nodes } = await clusterOf(t, ['n1'])
  central.heartbeatMs = 20
  const heartbeat = Uint8Array.of(1, 2, 3)
  const received: number[][] = []
  const node = new TestNode(t, central, 'n2')
  await node.start({ heartbeat: () => heartbeat })
  await pollUntil('a ping carries the statistics', () =>
    central.received.some(message => message.t === 'ping' && message.heartbeat?.[2] === 3),
  )
  const listener = new TestNode(t, central, 'n3')
  await listener.start({
    host: {
      ...nodeAgentHost,
      startGossip: plan =>
        UdpHost.start({
          ...plan,
          onEvent: event => {
            if (event.type === 'HEARTBEAT_RECEIVED') received.push([...event.heartbeat])
            plan.onEvent(event)
          },
        }),
    },
  })
  // The first node has no custom heartbeat, so it sends its own measurements.
  await pollUntil('a member receives the statistics', () => received.some(bytes => bytes.join() === '1,2,3'))
  t.is(nodes.length, 1)
})

test('a wildcard bind advertises the address that reaches central, with the bound port', async t => {
  const { central, nodes } = await clusterOf(t, ['n1'])
  const wild = new TestNode(t, central, 'n2')
  await wild.start({ gossip: '0.0.0.0:0' })
  await pollUntil('the agent joins gossip', () => wild.agent.gossipAddress !== undefined)
  t.regex(wild.address, /^127\.0\.0\.1:[1-9]/)
  await allAlive([...nodes, wild])
})

test('an invalid gossip address is rejected at startup', async t => {
  const central = new TestCentral()
  await central.listen(createTcpTransport())
  t.teardown(() => central.close())
  const node = new TestNode(t, central, 'n1')
  await t.throwsAsync(node.start({ gossip: 'localhost:7602' }), { code: 'KONOR_GOSSIP_ADDRESS' })
})
