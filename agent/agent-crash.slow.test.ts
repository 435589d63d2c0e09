import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { createMemoryTransport } from '../runtime/network/links/memory-link.ts'
import { noFaults } from '../runtime/lib/ports/fault-points.ts'
import { silentLogger } from '../runtime/lib/ports/logger.ts'
import { nodeClock } from '../runtime/lib/ports/node/node-clock.ts'
import { nodeDisk } from '../runtime/lib/ports/node/node-disk.ts'
import { nodeRandom } from '../runtime/lib/ports/node/node-random.ts'
import { pollUntil } from '../simulations/kit/poll-until.test.kit.ts'
import { tempDir } from '../simulations/kit/temp-dir.test.kit.ts'
import { type RunningAgent, startAgent } from './agent.ts'
import type { GroupEvent, Registration } from './groups/group-service.ts'
import { type CrashTiming, CrashingDisk } from './crashing-disk.test.kit.ts'
import { connect } from './sdk/connect.ts'
import { TestCentral } from './test-central.test.kit.ts'

/** A process that prepares and applies every event, and records what each activation referred to. */
class Witness {
  readonly named = new Map<number, string>()
  highest = 0

  join(agent: RunningAgent, instance: string): void {
    const registration: Registration = { group: 'web', process: 'p', instance, pid: 1, prepare: true }
    agent.groups.register(registration, undefined, event => this.#onEvent(agent, registration, event))
  }

  see(agent: RunningAgent): void {
    const served = agent.groups.state('web')
    if (served !== undefined) this.#note(served.activation, `${served.revision} ${served.digest}`)
  }

  #onEvent(agent: RunningAgent, registration: Registration, event: GroupEvent): void {
    if (event.event !== 'prepare' && event.event !== 'change') return
    const { activation, revision, digest } = event.state
    this.#note(activation, `${revision} ${digest}`)
    if (event.event === 'change' && activation < this.highest) throw new Error('an activation number fell')
    if (event.event === 'change') this.highest = activation
    const phase = event.event === 'prepare' ? 'prepare' : 'applied'
    agent.groups.acknowledge(registration, { activation, phase, outcome: 'ok' })
  }

  #note(activation: number, description: string): void {
    const before = this.named.get(activation) ?? description
    if (before !== description) throw new Error(`activation ${activation} named ${before} and ${description}`)
    this.named.set(activation, description)
  }
}

/** Upper bound on the disk writes in the scenario. The sweep crashes at each one. */
const CHANGES_MAX = 24

async function dieAt(t: ExecutionContext, change: number, death: CrashTiming): Promise<boolean> {
  const directory = tempDir(t)
  const transport = createMemoryTransport()
  const central = new TestCentral()
  await central.listen(transport)
  const tokens = [central.token('web')]
  const witness = new Witness()
  const disk = new CrashingDisk(change, death)
  const start = async (through: typeof nodeDisk | CrashingDisk): Promise<RunningAgent> => {
    const ports = { clock: nodeClock, random: nodeRandom, logger: silentLogger, faults: noFaults, transport }
    const socketPath = join(directory, 'konor.sock')
    const backoff = { minMs: 1, maxMs: 20 }
    const fields = { dataDir: directory, tokens, name: 'n1', labels: {}, version: 'x', backoff, socketPath }
    return startAgent({ ...fields, ...ports, disk: through })
  }
  const run = async (agent: RunningAgent, instance: string, isOver: () => boolean): Promise<void> => {
    witness.see(agent)
    await pollUntil('the agent joined', () => isOver() || agent.groups.isMember('web'))
    if (agent.groups.isMember('web')) witness.join(agent, instance)
    for (const revision of [1, 2, 3]) {
      const committed = revision === 1 ? null : central.generation(revision - 1, { revision: revision - 1 })
      const next = central.generation(revision, { revision })
      central.desire('web', { committed, candidate: central.candidate(next, true) })
      const applied = (): boolean => {
        witness.see(agent)
        const report = central.reports.get('web')
        return report?.active === revision && report.progress?.phase === 'applied'
      }
      await pollUntil(`revision ${revision} is applied`, () => isOver() || applied())
    }
  }
  const dying = await start(disk).catch(() => undefined)
  if (dying !== undefined) {
    await run(dying, '1', () => disk.isDead)
    await dying.stop()
  }
  central.reports.clear()
  const restarted = await start(nodeDisk)
  await run(restarted, '2', () => false)
  t.is(restarted.groups.values('web')?.get('revision'), 3)
  t.true(new Set(central.redeemed.map(one => one.key)).size === 1, 'one identity')
  t.is(new Set(central.seqs).size, central.seqs.length, 'no sequence twice')
  await restarted.stop()
  await central.close()
  return disk.isDead
}

for (const death of ['before', 'torn', 'after'] as const)
  test(`a machine that crashes at any write (${death}) recovers a consistent state and continues`, async t => {
    const died = await Promise.all(
      Array.from({ length: CHANGES_MAX }, (_, change) => dieAt(t, change + 1, death)),
    )
    t.true(died.filter(Boolean).length >= 12, 'too few runs of the sweep crashed')
    t.false(died.at(-1), 'the sweep ends before the scenario does: raise CHANGES_MAX')
  })

test('power cuts at the instant of loading count as crashes, and clean reboots do not', async t => {
  const dataDir = tempDir(t)
  const socketPath = join(dataDir, 'konor.sock')
  const transport = createMemoryTransport()
  const central = new TestCentral()
  await central.listen(transport)
  const fields = { dataDir, socketPath, tokens: [central.token('web')], name: 'n1', version: 'x', transport }
  const ports = { clock: nodeClock, random: nodeRandom, logger: silentLogger, faults: noFaults }
  const first = await startAgent({ ...fields, ...ports })
  const committed = central.generation(1, { revision: 1 })
  const next = central.candidate(central.generation(2, { revision: 2 }), true)
  await pollUntil('the agent joined', () => first.groups.isMember('web'))
  for (const candidate of [null, { ...next, bake: { bakeMs: 600_000, maxRestarts: 1 } }]) {
    central.desire('web', { committed, candidate })
    await pollUntil('the revision is applied', () => {
      const { revision, phase } = central.reports.get('web')?.progress ?? {}
      return revision === (candidate ?? committed).revision && phase === 'applied'
    })
  }
  await first.stop()
  const loaded = []
  for (const isPowerCut of [false, false, true, true, false]) {
    const agent = await startAgent({ ...fields, ...ports })
    const client = await connect({ group: 'web', process: 'p', socket: socketPath })
    // On a busy disk, the process first has the committed revision.
    await pollUntil(
      'it has the active revision',
      () => client.snapshot.revision === agent.groups.state('web')?.revision,
    )
    const slots = ['state.0', 'state.1'].map(name => join(dataDir, 'agent', name))
    const atLoad = slots.map(path => [path, readFileSync(path)] as const)
    loaded.push(client.snapshot.revision)
    await agent.stop()
    await client.close()
    if (isPowerCut) for (const [path, bytes] of atLoad) writeFileSync(path, bytes)
  }
  t.deepEqual(loaded, [2, 2, 2, 2, 1])
  await central.close()
})
