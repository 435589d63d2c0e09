import { readFileSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import test, { type ExecutionContext } from 'ava'
import { createMemoryTransport } from '../runtime/network/links/memory-link.ts'
import type { LinkTransport } from '../runtime/network/links/link.ts'
import { createTcpTransport } from '../runtime/network/links/tcp-link.ts'
import { type FaultPoint, noFaults } from '../runtime/lib/ports/fault-points.ts'
import { type Logger, silentLogger } from '../runtime/lib/ports/logger.ts'
import { nodeClock } from '../runtime/lib/ports/node/node-clock.ts'
import { nodeRandom } from '../runtime/lib/ports/node/node-random.ts'
import { VirtualClock } from '../runtime/lib/ports/virtual-clock.ts'
import { pollUntil } from '../simulations/kit/poll-until.test.kit.ts'
import { tempDir } from '../simulations/kit/temp-dir.test.kit.ts'
import { type AgentOptions, type RunningAgent, startAgent } from './agent.ts'
import { SEQS_PER_BOOT } from './central-link/central-link.ts'
import { connect } from './sdk/connect.ts'
import { CrashingDisk } from './crashing-disk.test.kit.ts'
import { INLINED_BUNDLE_BYTES_MAX } from './store/generations.ts'
import { TestCentral } from './test-central.test.kit.ts'

interface World {
  readonly central: TestCentral
  readonly directory: string
  readonly transport: LinkTransport
  start(options?: Partial<AgentOptions>): Promise<RunningAgent>
}

const PORTS = {
  version: '1.0.0-test',
  clock: nodeClock,
  random: nodeRandom,
  logger: silentLogger,
  faults: noFaults,
  backoff: { minMs: 1, maxMs: 50 },
}

async function world(t: ExecutionContext, transport = createMemoryTransport()): Promise<World> {
  const directory = tempDir(t)
  const central = new TestCentral()
  await central.listen(transport)
  t.teardown(() => central.close())
  const start = async (options: Partial<AgentOptions> = {}): Promise<RunningAgent> => {
    const agent = await startAgent({
      dataDir: directory,
      tokens: [],
      name: 'n1',
      labels: { zone: 'a' },
      socketPath: join(directory, 'konor.sock'),
      transport,
      ...PORTS,
      ...options,
    })
    t.teardown(() => agent.stop())
    return agent
  }
  return { central, directory, transport, start }
}

const phase = (central: TestCentral, group = 'web'): string | undefined =>
  central.reports.get(group)?.progress?.phase

test('an agent joins with a token and a process applies a revision, over a real link and socket', async t => {
  const { central, start, directory } = await world(t, createTcpTransport())
  const agent = await start({ tokens: [central.token('web')] })
  await pollUntil('central welcomed it', () => agent.link === 'up')
  t.is(agent.node, 'n1')
  const client = await connect({ group: 'web', process: 'billing', socket: agent.socketPath, require: false })
  t.teardown(() => client.close())
  const seen: unknown[] = []
  client.onChange(({ next }) => void seen.push(next.values))
  const one = central.generation(1, { 'rate-limit': 100 })
  central.desire('web', { committed: one })
  await pollUntil('revision 1 is applied', () => phase(central) === 'applied')
  t.is(client.get('rate-limit', 0), 100)
  const two = central.generation(2, { 'rate-limit': 200 })
  central.desire('web', { committed: one, candidate: central.candidate(two, false) })
  await pollUntil('revision 2 is staged', () => phase(central) === 'staged')
  t.is(client.get('rate-limit', 0), 100)
  central.desire('web', { committed: one, candidate: central.candidate(two, true) })
  await pollUntil('revision 2 is applied', () => phase(central) === 'applied')
  t.is(client.get('rate-limit', 0), 200)
  t.like(central.reports.get('web'), { active: 2, digest: two.digest, processes: 1, fallback: null })
  t.true(seen.length > 0)
  await agent.stop()
  t.is(await agent.ended, undefined)
  t.true(central.received.some(message => message.t === 'leave'))
  const files = readdirSync(join(directory, 'agent', 'generations'))
  t.deepEqual(files.toSorted(), [one.digest, two.digest].toSorted())
  for (const file of files)
    t.false(readFileSync(join(directory, 'agent', 'generations', file)).includes('rate-limit'))
})

test('a large bundle arrives intact', async t => {
  const { central, start } = await world(t, createTcpTransport())
  const agent = await start({ tokens: [central.token('web')] })
  const entries = Object.fromEntries(
    Array.from({ length: 10_000 }, (_, n) => [`key-${n}`, 'x'.repeat(1_500)]),
  )
  central.desire('web', { committed: central.generation(1, entries) })
  // Central and the agent encode and hash 15 MB in this process.
  await pollUntil('it is applied', () => phase(central) === 'applied', { timeoutMs: 120_000 })
  t.is(agent.groups.values('web')?.size, 10_000)
})

test('a redemption whose response was lost is retried with the same key', async t => {
  const { central, start } = await world(t)
  central.answersRedeem = false
  const token = central.token('web')
  const agent = await start({ tokens: [token] })
  await pollUntil('it redeems', () => central.redeemed.length === 1)
  await agent.stop()
  central.answersRedeem = true
  const again = await start()
  await pollUntil('central welcomed it', () => again.link === 'up')
  await again.stop()
  const third = await start({ tokens: [token] })
  await pollUntil('central welcomed it', () => third.link === 'up')
  t.is(central.redeemed.length, 2)
  t.is(new Set(central.redeemed.map(one => one.key)).size, 1)
})

test('a later token adds its group, and a token of another cluster is rejected', async t => {
  const { central, start } = await world(t)
  const first = await start({ tokens: [central.token('web')] })
  await pollUntil('central welcomed it', () => first.link === 'up')
  await first.stop()
  const foreign = central.token('db', 'foreign', 'c2')
  await t.throwsAsync(start({ tokens: [foreign] }), { code: 'KONOR_AGENT_OTHER_CLUSTER' })
  const second = await start({ tokens: [central.token('db')] })
  central.desire('db', { committed: central.generation(1, { a: 1 }) })
  await pollUntil('the new group is applied', () => phase(central, 'db') === 'applied')
  t.true(second.groups.isMember('web'))
})

test('without central, the agent serves its last revision as stale until it reconnects', async t => {
  const { central, start, transport } = await world(t)
  const agent = await start({ tokens: [central.token('web')] })
  central.desire('web', { committed: central.generation(1, { a: 1 }) })
  await pollUntil('it is applied', () => phase(central) === 'applied')
  await agent.stop()
  await central.close()
  const lonely = await start()
  t.like(lonely.groups.state('web'), { revision: 1, activation: 1, stale: true })
  t.is(lonely.groups.values('web')?.get('a'), 1)
  await central.listen(transport, central.address)
  await pollUntil('it is fresh', () => lonely.groups.state('web')?.stale === false)
  t.true((central.seqs.at(-1) ?? 0) >= 2 * 2 ** 32, 'sequences rise over restarts')
  t.deepEqual(
    central.seqs,
    central.seqs.toSorted((a, b) => a - b),
  )
})

test('a corrupt generation causes a reported fallback and is repaired from central', async t => {
  const { central, start, directory, transport } = await world(t)
  const agent = await start({ tokens: [central.token('web')] })
  central.desire('web', { committed: central.generation(1, { a: 1 }) })
  await pollUntil('revision 1 is applied', () => phase(central) === 'applied')
  const two = central.generation(2, { a: 2, long: 'x'.repeat(INLINED_BUNDLE_BYTES_MAX) })
  central.desire('web', { committed: two })
  await pollUntil('revision 2 is applied', () => central.reports.get('web')?.active === 2)
  await pollUntil('revision 2 is applied', () => phase(central) === 'applied')
  await agent.stop()
  await central.close()
  const file = join(directory, 'agent', 'generations', two.digest)
  const bytes = readFileSync(file)
  bytes[30] = (bytes[30] ?? 0) ^ 1
  writeFileSync(file, bytes)
  const damaged = await start()
  t.like(damaged.groups.state('web'), { revision: 1, activation: 3, stale: true })
  t.is(damaged.groups.values('web')?.get('a'), 1)
  await damaged.stop()
  // Every start logs why the node is behind, even if the run that fell back could not log it.
  const recorded: object[] = []
  const info = (fields: object): void => void recorded.push(fields)
  const logger: Logger = { ...silentLogger, info, child: () => logger }
  await start({ logger })
  const fallback = { from: 2, reason: 'corrupt-generation' }
  t.deepEqual(recorded[0], { group: 'web', revision: 1, activation: 3, fallback })
  await central.listen(transport, central.address)
  const healed = await pollUntil('it is healed', () => {
    const report = central.reports.get('web')
    return report?.activation === 4 && report.progress?.phase === 'applied' && report
  })
  t.like(healed, { active: 2, fallback: null })
})

test('an invalid or mismatched bundle is rejected with a reason', async t => {
  const { central, start } = await world(t)
  const agent = await start({ tokens: [central.token('web')] })
  const list = central.generation(1, ['no', 'map'])
  const short = central.generation(2, { a: 1 })
  for (const committed of [list, { ...short, sizeBytes: short.sizeBytes + 1 }]) {
    central.desire('web', { committed })
    const progress = await pollUntil('it is rejected', () => {
      const report = central.reports.get('web')?.progress
      return report?.revision === committed.revision && report.phase === 'rejected' && report
    })
    t.regex(progress.reason ?? '', /^cannot fetch the bundle: KONOR_/)
  }
  t.is(agent.groups.state('web'), undefined)
})

test('the agent drops the link to a silent central and reconnects', async t => {
  const { central, start } = await world(t)
  const clock = new VirtualClock()
  const agent = await start({ tokens: [central.token('web')], clock })
  central.desire('web', { committed: central.generation(1, { a: 1 }) })
  await pollUntil('it is applied', () => {
    // Reports are coalesced after a short delay.
    clock.advanceBy(5)
    return phase(central) === 'applied'
  })
  central.isSilent = true
  await pollUntil('it is stale', () => {
    clock.advanceBy(500)
    return agent.groups.state('web')?.stale === true
  })
  central.isSilent = false
  await pollUntil('it is fresh', () => {
    clock.advanceBy(500)
    return agent.groups.state('web')?.stale === false
  })
  t.is(agent.link, 'up')
})

test('the applied revision is served even if the disk rejects all writes', async t => {
  const { central, start } = await world(t)
  const agent = await start({ tokens: [central.token('web'), central.token('db')] })
  for (const group of ['web', 'db']) central.desire(group, { committed: central.generation(1, { a: 1 }) })
  for (const group of ['web', 'db'])
    await pollUntil(`${group} is applied`, () => phase(central, group) === 'applied')
  const registration = { group: 'db', process: 'p', instance: '1', pid: 1, prepare: false }
  agent.groups.register(registration, undefined, () => {})
  central.desire('db', { committed: central.generation(2, { a: 2 }) })
  await pollUntil('db is undecided', () => agent.groups.state('db')?.revision === 2)
  await agent.stop()
  const full = new CrashingDisk(1, 'before')
  const started = await start({ disk: full })
  t.like(started.groups.state('web'), { revision: 1, stale: true })
  t.is(started.groups.state('db'), undefined, 'its rollback must be written first')
  t.is(started.link, 'down')
})

test('a node that is removed from a group stops serving it and deletes its generations', async t => {
  const { central, start, directory } = await world(t)
  const agent = await start({ tokens: [central.token('web'), central.token('db')] })
  for (const group of ['web', 'db']) central.desire(group, { committed: central.generation(1, { group }) })
  for (const group of ['web', 'db'])
    await pollUntil(`${group} is applied`, () => phase(central, group) === 'applied')
  central.groups = ['db']
  central.cut()
  await pollUntil('web is gone', () => !agent.groups.isMember('web'))
  t.is(agent.groups.state('web'), undefined)
  t.like(agent.groups.state('db'), { revision: 1 })
  await agent.stop()
  t.deepEqual(readdirSync(join(directory, 'agent', 'generations')), [
    central.generation(1, { group: 'db' }).digest,
  ])
})

test('small bundles get files only when they crowd the state', async t => {
  const { central, start, directory } = await world(t)
  await start({ tokens: [central.token('web')] })
  const files = () => readdirSync(join(directory, 'agent', 'generations'))
  const commit = async (revision: number, length: number) => {
    central.desire('web', {
      committed: central.generation(revision, { text: String(revision).repeat(length) }),
    })
    await pollUntil('it is applied', () => central.reports.get('web')?.active === revision)
  }
  await commit(1, 10)
  await commit(2, 10)
  // Longer than the delay of a bundle file.
  await setTimeout(1_500)
  t.deepEqual(files(), [])
  await commit(3, 5_000)
  await commit(4, 5_000)
  await pollUntil('the bundles have files', () => files().length > 0)
})

test('a central with an older epoch is fenced, also after a restart', async t => {
  const { central, start } = await world(t)
  const agent = await start({ tokens: [central.token('web')] })
  central.epoch = 5
  central.desire('web', { committed: central.generation(1, { a: 1 }) })
  await pollUntil('it is applied', () => phase(central) === 'applied')
  await agent.stop()
  central.epoch = 4
  central.groups = []
  central.desire('web', { committed: central.generation(2, { a: 2 }) })
  const again = await start()
  const hellos = (): number => central.received.filter(message => message.t === 'hello').length
  const before = hellos()
  const isAt = (revision: number): boolean => again.groups.state('web')?.revision === revision
  // An agent that accepted this central would send only one hello.
  await pollUntil('it was tried twice', () => hellos() > before + 1 || !isAt(1))
  t.like(again.groups.state('web'), { revision: 1, stale: true })
  t.like(
    central.received.findLast(message => message.t === 'hello'),
    { timeline: 1, epoch: 5 },
  )
  central.epoch = 6
  central.groups = ['web']
  central.desire('web', { committed: central.generation(2, { a: 2 }) })
  await pollUntil('the agent follows the new leader', () => isAt(2))
})

test('reports are resent until central records them', async t => {
  const { central, start } = await world(t)
  central.records = false
  await start({ tokens: [central.token('web')] })
  central.desire('web', { committed: central.generation(1, { a: 1 }) })
  await pollUntil('it is reported', () => phase(central) === 'applied')
  central.reports.clear()
  central.records = true
  central.cut()
  await pollUntil('it is reported again', () => phase(central) === 'applied')
  t.is(new Set(central.seqs).size, central.seqs.length)
})

test('an agent restored from an old data directory continues above its highest report sequence', async t => {
  const { central, start } = await world(t)
  const forgotten = 40 * SEQS_PER_BOOT + 7
  central.reportSeq = forgotten
  const agent = await start({ tokens: [central.token('web')] })
  await pollUntil('central welcomed it', () => agent.link === 'up')
  await agent.stop()
  central.desire('web', { committed: central.generation(1, { a: 1 }) })
  central.reportSeq = undefined
  await start()
  await pollUntil('it is reported', () => phase(central) === 'applied')
  t.true(Math.min(...central.seqs) > forgotten, 'the agent still knows this after a restart')
})

test('a rejected token stops an agent that has no other, but a node with groups keeps running', async t => {
  const { central, start } = await world(t)
  central.refuse = 'KONOR_AGENT_BAD_TOKEN'
  const agent = await start({ tokens: [central.token('web')] })
  const error = await agent.ended
  t.like(error, { code: 'KONOR_AGENT_BAD_TOKEN' })
  t.false(String(error?.message).includes('secret of'))
  await agent.stop()
  central.refuse = undefined
  const joined = await start({ tokens: [central.token('web')] })
  await pollUntil('central welcomed it', () => joined.link === 'up')
  await joined.stop()
  central.refuse = 'KONOR_AGENT_BAD_TOKEN'
  const other = await start({ tokens: [central.token('db')] })
  await pollUntil('central welcomed it', () => other.link === 'up')
  t.false(other.groups.isMember('db'))
})

test('startup errors are thrown immediately and leave nothing running', async t => {
  const { central, start } = await world(t)
  await t.throwsAsync(start(), { code: 'KONOR_AGENT_NOT_JOINED' })
  await t.throwsAsync(start({ tokens: ['konor1.abc'] }), { code: 'KONOR_AGENT_BAD_TOKEN' })
  await t.throwsAsync(start({ name: 'No Name' }), { code: 'KONOR_AGENT_BAD_NAME' })
  await start({ tokens: [central.token('web')] })
  await t.throwsAsync(start(), { code: 'KONOR_AGENT_LOCKED' })
})

test('applying a revision hits every fault point of the agent', async t => {
  const { central, start } = await world(t)
  const hit = new Set<FaultPoint>()
  await start({ tokens: [central.token('web')], faults: { hit: point => void hit.add(point) } })
  central.desire('web', { committed: central.generation(1, { a: 1 }) })
  await pollUntil('it is applied', () => phase(central) === 'applied')
  const points: FaultPoint[] = ['agent.before-store', 'agent.after-store', 'agent.before-activate']
  for (const point of [
    ...points,
    'agent.after-activate',
    'agent.before-report',
    'agent.after-report',
  ] as const)
    t.true(hit.has(point), point)
})

test('a single error at any fault point delays a revision but does not lose it', async t => {
  const points = [
    'agent.before-store',
    'agent.after-store',
    'agent.before-activate',
    'agent.after-activate',
  ] as const
  for (const point of points) {
    const { central, start } = await world(t)
    let left = 1
    const faults = {
      hit(at: FaultPoint) {
        if (at === point && left-- > 0) throw new Error(`armed ${point}`)
      },
    }
    const agent = await start({ tokens: [central.token('web')], faults })
    central.desire('web', { committed: central.generation(1, { a: 1 }) })
    await pollUntil(`applied in spite of ${point}`, () => phase(central) === 'applied')
    t.is(agent.groups.state('web')?.revision, 1)
  }
})

test('labels survive a restart that specifies none, and an empty set clears them', async t => {
  const { central, directory, transport } = await world(t)
  const options = { dataDir: directory, tokens: [central.token('web')], name: 'n1', transport }
  for (const [given, recorded] of [
    [{ labels: { zone: 'b' } }, { zone: 'b' }],
    [{}, { zone: 'b' }],
    [{ labels: {} }, {}],
  ] as const) {
    const agent = await startAgent({
      ...PORTS,
      ...options,
      ...given,
      socketPath: join(directory, 'konor.sock'),
    })
    await pollUntil('central welcomed it', () => agent.link === 'up')
    t.deepEqual(central.labels, recorded)
    await agent.stop()
  }
})
