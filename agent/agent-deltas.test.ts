import { cpSync, existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { encodeCanonical } from '../actors/domain/canonical/encode-canonical.ts'
import type { Generation } from '../actors/domain/revision.ts'
import type { BundleDelta } from '../runtime/network/links/bundle-delta.ts'
import { createMemoryTransport } from '../runtime/network/links/memory-link.ts'
import { pollUntil } from '../simulations/kit/poll-until.test.kit.ts'
import { tempDir } from '../simulations/kit/temp-dir.test.kit.ts'
import { agentStarter } from './central-link/linked-agent.test.kit.ts'
import { TestCentral } from './test-central.test.kit.ts'

/** Starts an agent that has fetched revision 1 of a bundle that is too large to be inlined. */
async function running(t: ExecutionContext) {
  const transport = createMemoryTransport()
  const central = new TestCentral()
  await central.listen(transport)
  t.teardown(() => central.close())
  const dataDir = tempDir(t)
  const start = agentStarter(t, transport, [central.token('web')])
  let agent = await start({ dataDir })
  const at = (n: number): Generation => central.generation(n, { ballast: 'x'.repeat(10_000), n })
  /** Waits until the agent serves revision `n`, and returns whether it fetched the bundle. */
  async function fetches(n: number, ...deltas: readonly BundleDelta[]): Promise<boolean> {
    const committed = at(n)
    central.desire('web', { committed }, deltas)
    await pollUntil(`revision ${n} is served`, () => agent.groups.state('web')?.revision === n)
    t.is(agent.groups.values('web')?.get('n'), n)
    return central.received.some(one => one.t === 'fetch' && one.digest === committed.digest)
  }
  async function restart(): Promise<void> {
    await agent.stop()
    agent = await start({ dataDir })
  }
  await fetches(1)
  const delta = (base: number, target: number): BundleDelta => central.delta(at(base), at(target))
  const fileOf = (n: number): string => join(dataDir, 'agent', 'generations', at(n).digest)
  /** Returns the value that an agent without central serves from the files that a crash would leave now. */
  async function servedAfterCrash(): Promise<unknown> {
    await pollUntil('it is applied', () => {
      const { progress } = central.reports.get('web') ?? {}
      return progress?.phase === 'applied' && progress.revision === agent.groups.state('web')?.revision
    })
    const copy = tempDir(t)
    for (const name of ['identity.key', 'seal.key', 'state.0', 'state.1', 'generations'])
      cpSync(join(dataDir, 'agent', name), join(copy, 'agent', name), { recursive: true })
    const alone = await agentStarter(t, createMemoryTransport(), [])({ dataDir: copy }, false)
    return alone.groups.values('web')?.get('n')
  }
  return { central, fetches, delta, restart, fileOf, servedAfterCrash }
}

test('an agent builds bundles from deltas, also across a restart and a skipped revision', async t => {
  const { central, fetches, delta, restart } = await running(t)
  t.like(
    central.received.find(message => message.t === 'hello'),
    { deltas: true },
  )
  t.false(await fetches(2, delta(1, 2)))
  await restart()
  t.false(await fetches(4, delta(2, 3), delta(3, 4)))
  t.false(await fetches(5, delta(2, 5)), 'the previous bundle is read from its file')
})

test('an agent replays stored deltas after a crash, and writes files when it stops', async t => {
  const { fetches, delta, restart, fileOf, servedAfterCrash } = await running(t)
  for (const n of [2, 3, 4]) t.false(await fetches(n, delta(n - 1, n)))
  t.false(existsSync(fileOf(4)))
  t.is(await servedAfterCrash(), 4)
  await restart()
  t.true(existsSync(fileOf(4)))
})

test('an agent fetches the bundle from a central that sends no deltas', async t => {
  t.true(await (await running(t)).fetches(2))
})

test('an agent fetches the bundle if a delta is wrong or malformed, or its base is missing or damaged', async t => {
  const { fetches, delta, fileOf } = await running(t)
  t.true(await fetches(2, { ...delta(1, 2), steps: delta(1, 9).steps }), 'wrong digest')
  t.true(await fetches(3, { ...delta(2, 3), steps: Uint8Array.of(0xff) }), 'not CBOR')
  t.true(await fetches(4, { ...delta(3, 4), steps: encodeCanonical([1e9, 0, new Uint8Array()]) }), 'too long')
  t.true(await fetches(5, delta(9, 5)), 'missing base')
  writeFileSync(fileOf(4), 'damaged')
  t.true(await fetches(6, delta(4, 6)), 'damaged base')
  t.false(await fetches(7, delta(6, 7)))
})
