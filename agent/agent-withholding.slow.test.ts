import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import type { Clock } from '../runtime/lib/ports/clock.ts'
import { nodeClock } from '../runtime/lib/ports/node/node-clock.ts'
import { nodeDisk } from '../runtime/lib/ports/node/node-disk.ts'
import { createMemoryTransport } from '../runtime/network/links/memory-link.ts'
import { pollUntil } from '../simulations/kit/poll-until.test.kit.ts'
import { tempDir } from '../simulations/kit/temp-dir.test.kit.ts'
import { agentStarter } from './central-link/linked-agent.test.kit.ts'
import { connect } from './sdk/connect.ts'
import { TestCentral } from './test-central.test.kit.ts'

const BAKE = { bakeMs: 600_000, maxRestarts: 1 }

/** An agent that has applied revision 1, with state writes that can be held and a clock that can skip time. */
async function running(t: ExecutionContext, ballast = '') {
  const transport = createMemoryTransport()
  const central = new TestCentral()
  central.heartbeatMs = 600_000
  await central.listen(transport)
  t.teardown(() => central.close())
  const writes = { held: 0, gate: Promise.resolve(), resume: (): void => {} }
  const hold = (): void => void (writes.gate = new Promise(resolve => (writes.resume = resolve)))
  const disk: typeof nodeDisk = {
    ...nodeDisk,
    async overwriteFile(...args) {
      writes.held++
      await writes.gate
      writes.held--
      return nodeDisk.overwriteFile(...args)
    },
  }
  const time = { skippedMs: 0 }
  const clock: Clock = { ...nodeClock, monotonicMs: () => nodeClock.monotonicMs() + time.skippedMs }
  const dataDir = tempDir(t)
  const starter = agentStarter(t, transport, [central.token('web')])
  const start = async () => {
    const agent = await starter({ disk, clock, dataDir })
    t.teardown(() => writes.resume())
    return agent
  }
  const agent = await start()
  const open = async (process: string) => {
    const client = await connect({
      group: 'web',
      process,
      socket: agent.socketPath,
      connectTimeoutMs: 60_000,
    })
    t.teardown(() => client.close())
    return client
  }
  const at = (n: number) => central.generation(n, { ballast, n })
  const offer = (revision = 2, committed = 1, immediate: readonly number[] = []): void => {
    const candidate = { ...central.candidate(at(revision), true), bake: BAKE }
    central.desire('web', { committed: at(committed), candidate, immediate })
  }
  const applied = (revision: number) =>
    pollUntil(`revision ${revision} is applied`, () => {
      const { progress } = central.reports.get('web') ?? {}
      return progress?.revision === revision && progress.phase === 'applied'
    })
  central.desire('web', { committed: at(1) })
  await applied(1)
  return { central, agent, start, open, at, offer, applied, writes, hold, time, dataDir }
}

for (const [size, ballast] of [
  ['small', ''],
  ['large', 'x'.repeat(300_000)],
] as const)
  test(`a new process has the ${size} committed revision until its record is durable, and is not late`, async t => {
    const { central, open, offer, applied, writes, hold, time } = await running(t, ballast)
    const old = await open('p')
    offer()
    await applied(2)
    await old.close()
    await pollUntil(
      'the record omits the process',
      () => writes.held === 0 && central.reports.get('web')?.processes === 0,
    )
    hold()
    const client = await open('p')
    t.deepEqual([client.snapshot.revision, client.get('n', 0)], [1, 1])
    time.skippedMs += 60_000
    writes.resume()
    await pollUntil('the process has acknowledged the candidate', () =>
      central.reports
        .get('web')
        ?.programs?.some(({ state, revision }) => state === 'running' && revision === 2),
    )
    t.is(client.get('n', 0), 2)
    t.like(central.reports.get('web'), { active: 2, fallback: null })
  })

test('a process that starts during the activation gets the candidate only after its own record', async t => {
  const { open, offer, writes, hold, agent } = await running(t)
  hold()
  offer()
  await pollUntil('the activation is being written', () => writes.held > 0)
  const client = await open('late')
  const { resume } = writes
  hold()
  resume()
  await pollUntil('the candidate is active', () => agent.groups.state('web')?.revision === 2)
  // The second connection's wait leaves an event ample time to arrive.
  t.is((await open('other')).snapshot.revision, 1)
  t.is(client.snapshot.revision, 1)
  writes.resume()
  await pollUntil('the candidate arrives', () => client.snapshot.revision === 2)
})

test('a withdrawn candidate never reaches a process that waited for it', async t => {
  const { central, agent, open, at, offer, applied, writes, hold } = await running(t)
  offer()
  await applied(2)
  hold()
  const client = await open('p')
  central.desire('web', { committed: at(3) })
  await pollUntil('the agent knows the rollback', () => agent.groups.committedRevision?.('web') === 3)
  t.is((await open('q')).snapshot.revision, 3)
  t.is(client.snapshot.revision, 1)
  writes.resume()
  await pollUntil('the rollback arrives', () => client.snapshot.revision === 3)
})

test('a recorded process gets the candidate although another write hangs', async t => {
  const { open, offer, applied, hold } = await running(t)
  await open('p')
  offer()
  await applied(2)
  hold()
  t.is((await open('q')).snapshot.revision, 1)
  t.is((await open('p')).snapshot.revision, 2)
})

test('a power cut before the record leaves the process on the committed revision after the boot', async t => {
  const { agent, start, open, offer, applied, writes, hold, dataDir } = await running(t)
  const client = await open('p')
  offer()
  await applied(2)
  const slots = ['state.0', 'state.1'].map(name => join(dataDir, 'agent', name))
  const atCut = slots.map(path => [path, readFileSync(path)] as const)
  await agent.stop()
  await client.close()
  for (const [path, bytes] of atCut) writeFileSync(path, bytes)
  await start()
  hold()
  const restarted = await open('p')
  t.is(restarted.get('n', 0), 1)
  writes.resume()
  await pollUntil('the crash is recorded', () => restarted.get('n', 0) === 2)
})

for (const [title, offers, expected] of [
  ['a committed revision that the node skipped', [[3, 2]], 2],
  [
    'a rollback that the node skipped',
    [
      [2, 1],
      [4, 3],
    ],
    3,
  ],
  [
    'the committed revision after one candidate replaced another',
    [
      [2, 1],
      [3, 1],
    ],
    1,
  ],
] as const)
  test(`the stand-in is ${title}`, async t => {
    const { open, offer, applied, hold } = await running(t)
    for (const [revision, committed] of offers) {
      offer(revision, committed)
      await applied(revision)
    }
    hold()
    t.is((await open('p')).get('n', 0), expected)
  })

test('a process gets no older values in place of a mitigation', async t => {
  const { open, offer, applied, hold, writes } = await running(t)
  offer(2, 1, [2])
  await applied(2)
  hold()
  t.is((await open('p')).get('n', 0), 2)
  writes.resume()
  offer(3)
  await applied(3)
  hold()
  t.is((await open('q')).get('n', 0), 3)
})

/** Starts the process `p`, and resolves with its first revision once it has crashed. */
async function crashAtStart(socket: string): Promise<number | null> {
  const script = `const { connect } = await import(process.argv[1])
    const client = await connect({ group: 'web', process: 'p', socket: process.argv[2], connectTimeoutMs: 60000 })
    process.reallyExit(client.snapshot.revision)`
  const args = ['--input-type=module', '-e', script, import.meta.resolve('./sdk/connect.js'), socket]
  const child = spawn(process.execPath, args, { stdio: 'inherit' })
  await once(child, 'exit')
  return child.exitCode
}

test('crashes on the stand-in do not count against the candidate, and the next start gets it', async t => {
  const { central, agent, open, offer, applied, writes, hold } = await running(t)
  offer(3, 2)
  await applied(3)
  hold()
  for (let start = 0; start < 4; start++) t.is(await crashAtStart(agent.socketPath), 2)
  writes.resume()
  // A later record shows that the earlier writes have ended.
  const other = await open('other')
  await pollUntil('the other process is recorded', () => other.snapshot.revision === 3)
  hold()
  t.is((await open('p')).snapshot.revision, 3)
  t.like(central.reports.get('web'), { active: 3, fallback: null })
  t.not(central.reports.get('web')?.progress?.phase, 'rejected')
})

test('crashes on the candidate still count after a start on the stand-in', async t => {
  const { central, agent, offer, applied, writes, hold } = await running(t)
  offer(3, 2)
  await applied(3)
  hold()
  t.is(await crashAtStart(agent.socketPath), 2)
  writes.resume()
  await pollUntil('the node falls back', async () => {
    await crashAtStart(agent.socketPath)
    return central.reports.get('web')?.fallback?.reason === 'crash-loop'
  })
})
