import test, { type ExecutionContext } from 'ava'
import type { Clock } from '../runtime/lib/ports/clock.ts'
import { nodeClock } from '../runtime/lib/ports/node/node-clock.ts'
import { nodeDisk } from '../runtime/lib/ports/node/node-disk.ts'
import { createMemoryTransport } from '../runtime/network/links/memory-link.ts'
import { pollUntil } from '../simulations/kit/poll-until.test.kit.ts'
import { agentStarter } from './central-link/linked-agent.test.kit.ts'
import type { GroupHost } from './groups/group-host.ts'
import { TestCentral } from './test-central.test.kit.ts'

const SPEED = 50
/** On this clock, a real write of 300 ms counts as hung, so the disk is then reported as unwritable. */
const fastClock: Clock = {
  wallMs: () => nodeClock.wallMs(),
  monotonicMs: () => nodeClock.monotonicMs() * SPEED,
  startTimer: (delayMs, fire) => nodeClock.startTimer(delayMs / SPEED, fire),
}
const refuse = () => Promise.reject(Object.assign(new Error('no space'), { code: 'ENOSPC' }))

async function running(t: ExecutionContext, clock = fastClock) {
  const transport = createMemoryTransport()
  const central = new TestCentral()
  central.heartbeatMs = 60_000
  await central.listen(transport)
  t.teardown(() => central.close())
  const space = { freeBytes: Infinity, canOverwrite: true, probes: 0 }
  const disk: typeof nodeDisk = {
    ...nodeDisk,
    writeFileAtomic(path, bytes, mode) {
      if (path.endsWith('probe')) space.probes++
      return bytes.length > space.freeBytes ? refuse() : nodeDisk.writeFileAtomic(path, bytes, mode)
    },
    overwriteFile: (...args) => (space.canOverwrite ? nodeDisk.overwriteFile(...args) : refuse()),
  }
  const start = agentStarter(t, transport, [central.token('web'), central.token('db')])
  const agent = await start({ disk, clock })
  const at = (n: number) => central.generation(n, { ballast: 'x'.repeat(10_000), n })
  const reaches = (revision: number, phase: string) =>
    pollUntil(`revision ${revision} is ${phase}`, () => {
      const { progress } = central.reports.get('web') ?? {}
      return progress?.revision === revision && progress.phase === phase
    })
  const reports = (unwritable: true | undefined) =>
    pollUntil(`every group reports unwritable: ${unwritable}`, () =>
      ['web', 'db'].every(group => central.reports.get(group)?.unwritable === unwritable),
    )
  central.desire('web', { committed: at(1) })
  await reaches(1, 'applied')
  t.is(space.probes, 0)
  return { central, agent, start, space, at, reaches, reports }
}

test('an excused node with a full disk rejects nothing, and catches up when it has space', async t => {
  const { central, space, at, reaches, reports } = await running(t)
  space.freeBytes = 0
  central.desire('web', { committed: at(2), excused: true })
  await reports(true)
  await pollUntil('a minute has passed', () => space.probes > 60)
  t.is(central.reports.get('web')?.progress?.phase, 'staging')
  space.freeBytes = Infinity
  await reports(undefined)
  await reaches(2, 'applied')
})

test('a node with a full disk rejects the bundle once it is no longer excused', async t => {
  const { central, space, at, reaches, reports } = await running(t)
  space.freeBytes = 0
  central.desire('web', { committed: at(2), excused: true })
  await reports(true)
  central.desire('web', { committed: at(2) })
  await reaches(2, 'rejected')
})

test('a bundle that is too large for the free space is rejected, even by an excused node', async t => {
  const { central, space, at, reaches } = await running(t, nodeClock)
  space.freeBytes = 8_192
  central.desire('web', { committed: at(2), excused: true })
  await reaches(2, 'rejected')
  t.false(central.received.some(one => one.t === 'report' && one.groups.some(group => group.unwritable)))
})

test('a node that cannot store a new epoch reports that, and still fences the old central', async t => {
  const { central, agent, start, space, at, reaches, reports } = await running(t)
  const stale = { timeline: 1, epoch: 1, groups: [] }
  Object.assign(space, { freeBytes: 0, canOverwrite: false })
  central.cut()
  central.epoch = 2
  central.desire('web', { committed: at(1) })
  await reports(true)
  const hellos = () => central.received.filter(one => one.t === 'hello').length
  const before = hellos()
  central.sendCentrals(central.address, '127.0.0.1:1')
  central.desire('web', { committed: central.generation(2, { n: 2 }), excused: true })
  await reaches(2, 'staging')
  t.is(hellos(), before, 'addresses that cannot be stored do not close the link')
  t.is(agent.groups.state('web')?.revision, 1)
  await t.throwsAsync((agent.groups as GroupHost).welcomed(stale), { code: 'KONOR_AGENT_FENCED' })
  Object.assign(space, { freeBytes: Infinity, canOverwrite: true })
  await reaches(2, 'applied')
  await agent.stop()
  await central.close()
  await t.throwsAsync(((await start({}, false)).groups as GroupHost).welcomed(stale), {
    code: 'KONOR_AGENT_FENCED',
  })
})
