import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import test, { type ExecutionContext } from 'ava'
import type { FaultPoint } from '../../runtime/lib/ports/fault-points.ts'
import { nodeClock } from '../../runtime/lib/ports/node/node-clock.ts'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import { type ServedGroups, serveGroups, socketPath } from '../socket/serve-groups.test.kit.ts'
import { ChildProgram } from '../../simulations/kit/child-program.test.kit.ts'
import { openAgentConnection, REQUESTS_WAITING_MAX } from './agent-connection.ts'
import {
  type ConnectInternals,
  type ConnectOptions,
  type SocketClient,
  connect,
  connectClient,
} from './connect.ts'
import { EVENTS_WAITING_MAX } from './group-feed.ts'

async function client(
  t: ExecutionContext,
  socket: string,
  options: Partial<ConnectOptions> = {},
  internals: ConnectInternals = {},
): Promise<SocketClient> {
  const opened = await connectClient(
    // A busy machine may exceed the default connect timeout.
    { group: 'g', process: 'p', socket, settleMs: 1, connectTimeoutMs: 60_000, ...options },
    internals,
  )
  t.teardown(() => opened.close())
  return opened
}

/** Resolves after the next change notification. */
function nextChange(konor: SocketClient): Promise<void> {
  return new Promise(resolve => {
    const off = konor.onChange(() => {
      off()
      resolve()
    })
  })
}

test('a client reads the served values with their types and defaults', async t => {
  const { path, groups } = await serveGroups(t)
  groups.activate('g', { 'rate-limit': 1000, name: 'x', list: [1], nothing: null })
  const konor = await client(t, path)
  const limit: number = konor.get('rate-limit', 100)
  t.is(limit, 1000)
  t.is(konor.get('missing', 'default'), 'default')
  t.deepEqual(konor.get('list', [0]), [1])
  t.is(konor.get('nothing', null), null)
  t.is(konor.get('constructor', 7), 7)
  t.like(konor.snapshot, { group: 'g', revision: 1, activation: 1, stale: false })
  t.deepEqual(konor.snapshot.values, { 'rate-limit': 1000, name: 'x', list: [1], nothing: null })
  t.throws(() => ((konor.snapshot.values['list'] as number[])[0] = 2))
  t.throws(() => ((konor.snapshot as { revision: number }).revision = 2))
})

test('a process whose event loop stalled reports since when its values may be stale', async t => {
  const { path, groups } = await serveGroups(t)
  groups.activate('g', { limit: 1 })
  let aheadMs = 0
  const clock = { ...nodeClock, monotonicMs: () => nodeClock.monotonicMs() + aheadMs }
  const konor = await client(t, path, {}, { clock })
  t.is(konor.snapshot.staleSinceMs, undefined)
  aheadMs = 60_000
  t.like(konor.snapshot, { stale: true, values: { limit: 1 } })
  t.is(typeof konor.snapshot.staleSinceMs, 'number')
  t.is(konor.snapshot, konor.snapshot)
  t.is(konor.get('limit', 0), 1)
})

test('a late listener may still reject the current snapshot', async t => {
  const { path, groups } = await serveGroups(t)
  groups.activate('g', { limit: 1 })
  const konor = await client(t, path)
  groups.activate('g', { limit: 2 })
  await groups.until(() => groups.acknowledgements('g').some(({ activation }) => activation === 2))
  konor.onChange(() => {
    throw new Error('two are too many')
  })
  await groups.until(() => groups.acknowledgements('g').at(-1)?.outcome === 'rejected')
  t.like(groups.acknowledgements('g').at(-1), { activation: 2, phase: 'applied', reason: 'two are too many' })
})

test('concurrent requests are limited, but sequential requests are not', async t => {
  const { path, groups } = await serveGroups(t)
  groups.activate('g', {})
  const agent = await openAgentConnection({ path, clock: nodeClock, onEvent() {}, onClosed() {} })
  t.teardown(() => agent.destroy())
  const self = { process: 'p', instance: 'i', pid: 1, prepare: false }
  await agent.request('hello', { protocol: [1, 1], ...self, groups: [{ group: 'g' }] })
  for (let asked = 0; asked <= REQUESTS_WAITING_MAX; asked++) await agent.request('ping')
  const crowd = Array.from({ length: REQUESTS_WAITING_MAX + 1 }, () => agent.request('ping'))
  await t.throwsAsync(crowd.pop() ?? Promise.resolve(), { code: 'KONOR_SOCKET_REQUESTS_FULL' })
  t.is((await Promise.all(crowd)).length, REQUESTS_WAITING_MAX)
})

test('a connection survives any number of changes', async t => {
  const { path, groups } = await serveGroups(t)
  groups.activate('g', {})
  const konor = await client(t, path)
  let notify = (): void => {}
  konor.onChange(() => notify())
  for (let change = 0; change <= EVENTS_WAITING_MAX; change++)
    await new Promise<void>(resolve => {
      notify = resolve
      groups.activate('g', { change })
    })
  t.is(groups.count('disconnected'), 0)
})

test('a value of an unexpected type returns the default', async t => {
  const { path, groups } = await serveGroups(t)
  groups.activate('g', { 'rate-limit': '1000' })
  const konor = await client(t, path)
  const warned = once(process, 'warning')
  t.is(konor.get('rate-limit', 100), 100)
  const [warning] = (await warned) as [Error]
  t.regex(warning.message, /rate-limit is of type string, but the code expects number/)
  t.is(konor.get('rate-limit', undefined), '1000')
})

test('the snapshot is swapped before the listener runs, and the listener decides the outcome', async t => {
  const { path, groups } = await serveGroups(t)
  groups.activate('g', { a: 1, gone: 1, same: [1] })
  const konor = await client(t, path)
  await groups.until(() => groups.acknowledgements('g').length === 1)
  const seen: unknown[] = []
  konor.onChange(async ({ previous, next, changes }) => {
    seen.push([konor.get('a', 0), previous.revision, next === konor.snapshot, changes])
    await Promise.resolve()
    if (konor.get('a', 0) === 3) throw new Error('three is too many')
  })
  groups.activate('g', { a: 2, added: true, same: [1] })
  await groups.until(() => groups.acknowledgements('g').length === 2)
  groups.activate('g', { a: 3, added: true, same: [1] })
  await groups.until(() => groups.acknowledgements('g').length === 3)
  t.deepEqual(seen, [
    [
      2,
      1,
      true,
      [
        { key: 'a', kind: 'changed', previous: 1, next: 2 },
        { key: 'added', kind: 'added', next: true },
        { key: 'gone', kind: 'removed', previous: 1 },
      ],
    ],
    [3, 2, true, [{ key: 'a', kind: 'changed', previous: 2, next: 3 }]],
  ])
  t.deepEqual(groups.acknowledgements('g'), [
    { activation: 1, phase: 'applied', outcome: 'ok' },
    { activation: 2, phase: 'applied', outcome: 'ok' },
    { activation: 3, phase: 'applied', outcome: 'rejected', reason: 'three is too many' },
  ])
})

test('a process with no listener acknowledges when the snapshot is swapped', async t => {
  const { path, groups } = await serveGroups(t)
  const konor = await client(t, path)
  groups.prepare('g', { a: 1 })
  await groups.until(() => groups.acknowledgements('g').length === 1)
  groups.activate('g', { a: 1 })
  await groups.until(() => groups.acknowledgements('g').length === 2)
  t.is(konor.get('a', 0), 1)
  t.deepEqual(
    groups.acknowledgements('g').map(({ phase, outcome }) => [phase, outcome]),
    [
      ['prepare', 'ok'],
      ['applied', 'ok'],
    ],
  )
})

test('a candidate can be rejected by return value or by throwing', async t => {
  const { path, groups } = await serveGroups(t)
  const konor = await client(t, path)
  konor.onPrepare(({ next }) => (next.values['a'] === 1 ? { reject: 'not one' } : undefined))
  konor.onPrepare(({ next }) => {
    if (next.values['a'] === 2) throw new Error('not two')
  })
  for (const a of [1, 2, 3]) {
    groups.prepare('g', { a })
    await groups.until(() => groups.acknowledgements('g').length === a)
  }
  t.deepEqual(
    groups.acknowledgements('g').map(({ reason }) => reason),
    ['not one', 'not two', undefined],
  )
  t.is(konor.snapshot.activation, 0)
})

test('a large bundle is fetched, verified and swapped atomically', async t => {
  const { path, groups } = await serveGroups(t)
  const values = Object.fromEntries(
    Array.from({ length: 10_000 }, (_, index) => [`key-${index}`, 'v'.repeat(300)]),
  )
  groups.activate('g', values)
  const konor = await client(t, path)
  t.deepEqual(konor.snapshot.values, values)
  const changed = nextChange(konor)
  const second = { ...values, 'key-0': 'new' }
  groups.activate('g', second)
  await changed
  t.deepEqual(konor.snapshot.values, second)
})

test('without an agent the client is empty and stale, then fills and notifies its listeners', async t => {
  const path = await socketPath(t)
  const konor = await client(t, path, { connectTimeoutMs: 1 })
  t.is(konor.get('a', 5), 5)
  t.like(konor.snapshot, { revision: 0, activation: 0, stale: true, values: {} })
  const changed = nextChange(konor)
  const { groups } = await serveGroups(t, { path })
  groups.activate('g', { a: 1 })
  await changed
  t.is(konor.get('a', 5), 1)
  await groups.until(() => groups.acknowledgements('g').length === 1)
})

test('require and agent errors reject with their codes', async t => {
  const path = await socketPath(t)
  const options = { group: 'nowhere', socket: path }
  await t.throwsAsync(connectClient({ ...options, require: true, connectTimeoutMs: 1 }), {
    code: 'KONOR_SOCKET_UNREACHABLE',
  })
  await serveGroups(t, { path })
  await t.throwsAsync(connectClient(options), { code: 'KONOR_SOCKET_GROUP_UNKNOWN' })
  await t.throwsAsync(connectClient({ ...options, group: '' }), { code: 'KONOR_SOCKET_MALFORMED' })
})

test('a secret resolver does not suspend the timeout of a group without a revision', async t => {
  const { path: socket } = await serveGroups(t)
  const options = { group: 'g', socket, connectTimeoutMs: 200, resolveSecret: () => 'secret' }
  // On a busy machine, an attempt may time out before the agent responds.
  await pollUntil('connect reports the missing revision', async () => {
    const error = await t.throwsAsync(connect(options))
    return error.message.includes('has no revision')
  })
})

test('the last good values stay while the agent is unreachable, and missed changes arrive on reconnect', async t => {
  const { path, groups, server, restart } = await serveGroups(t)
  groups.activate('g', { a: 1 })
  const konor = await client(t, path)
  await groups.until(() => groups.acknowledgements('g').length === 1)
  await server.close()
  await until(() => konor.snapshot.stale)
  t.is(konor.get('a', 0), 1)
  groups.activate('g', { a: 2 })
  const changed = nextChange(konor)
  await restart()
  await changed
  t.is(konor.get('a', 0), 2)
  t.false(konor.snapshot.stale)
  await groups.until(() => groups.acknowledgements('g').length === 2)
  t.is(groups.acknowledgements('g')[1]?.activation, 2)
})

test('a lost acknowledgement is resent after a reconnect', async t => {
  const { path, groups, server, restart } = await serveGroups(t)
  const konor = await client(t, path)
  let applied: () => void = () => undefined
  const applying = new Promise<void>(resolve => (applied = resolve))
  let entered: () => void = () => undefined
  const listening = new Promise<void>(resolve => (entered = resolve))
  konor.onChange(async () => {
    entered()
    await applying
    throw new Error('bad')
  })
  groups.activate('g', { a: 1 })
  await listening
  await server.close()
  await until(() => konor.snapshot.stale)
  applied()
  await restart()
  await groups.until(() => groups.acknowledgements('g').length === 1)
  t.deepEqual(groups.acknowledgements('g'), [
    { activation: 1, phase: 'applied', outcome: 'rejected', reason: 'bad' },
  ])
})

test('staleness changes are visible, close sends bye and abandon does not', async t => {
  const { path, groups } = await serveGroups(t)
  groups.activate('g', { a: 1 })
  const konor = await client(t, path)
  groups.setStale('g', 1)
  await until(() => konor.snapshot.stale)
  groups.setStale('g', undefined)
  await until(() => !konor.snapshot.stale)
  await konor.close()
  await konor.close()
  t.is(groups.count('bye'), 1)
  t.is(konor.get('a', 0), 1)
  const dying = await client(t, path)
  await dying.abandon()
  await groups.until(() => groups.count('disconnected') === 1)
})

test('the fault points around an acknowledgement are hit', async t => {
  const { path, groups } = await serveGroups(t)
  const hits: FaultPoint[] = []
  await client(t, path, {}, { faults: { hit: point => void hits.push(point) } })
  groups.activate('g', { a: 1 })
  await groups.until(() => groups.acknowledgements('g').length === 1)
  t.deepEqual(hits, ['process.before-ack', 'process.after-ack'])
})

function until(condition: () => boolean): Promise<true> {
  return pollUntil('the client shows it', condition)
}

// The repository root, relative to the compiled test.
const ROOT = fileURLToPath(new URL('../../../', import.meta.url))

/** Runs a script to its exit and returns what the agent received: its statuses, then how it disconnected. */
async function receivedFrom(
  t: ExecutionContext,
  code: string,
  meanwhile?: (served: ServedGroups) => Promise<void>,
) {
  const served = await serveGroups(t)
  const { path, groups } = served
  groups.activate('g', { 'pool.size': 80 })
  const program = `import { connect } from 'konorkestra/sdk'
    const konor = await connect({ group: 'g', process: 'billing', connectTimeoutMs: 60_000 })
    ${code}`
  const args = ['--input-type=module', '-e', program]
  const child = new ChildProgram(t, process.execPath, args, { cwd: ROOT, env: { KONOR_SOCKET: path } })
  await meanwhile?.(served)
  await child.exited
  await groups.until(() => groups.count('bye') + groups.count('disconnected') === 1)
  return groups.events.flatMap(one => {
    if (one.what === 'status') return [`${one.status.state}: ${one.status.said}`]
    if (one.what !== 'acknowledged') return one.what === 'registered' ? [] : [one.what]
    return [`${one.acknowledgement.outcome}: ${one.acknowledgement.reason}`]
  })
}

test('a process that crashes on a value at startup reports the error', async t => {
  const code = `if (konor.get('pool.size', 10) > 50) throw new Error('pool.size must be at most 50')`
  t.deepEqual(await receivedFrom(t, code), ['failed: pool.size must be at most 50', 'disconnected'])
})

test('a nonzero exit code is reported, and a clean exit sends bye', async t => {
  t.deepEqual(await receivedFrom(t, 'process.exit(3)'), ['failed: exited 3', 'disconnected'])
  t.deepEqual(await receivedFrom(t, 'process.exit()'), ['bye'])
})

test('a process may reject its first snapshot before it exits', async t => {
  const code = `konor.refuse('no such region'); process.exit()`
  t.deepEqual(await receivedFrom(t, code), ['rejected: no such region', 'bye'])
})

test('a process that exits to restart with a change leaves the outcome to its next start', async t => {
  const code = `konor.onChange(() => process.exit()); setInterval(() => {}, 1_000)`
  const received = await receivedFrom(t, code, async ({ groups }) => {
    await groups.until(() => groups.acknowledgements('g').length === 1)
    groups.activate('g', { 'pool.size': 40 })
  })
  t.deepEqual(received, ['ok: undefined', 'disconnected'])
})
