import test, { type ExecutionContext } from 'ava'
import type { ProcessReport } from '../../../actors/domain/report.ts'
import { ADMIN } from '../../core/leader/core.test.kit.ts'
import { startAnalytics } from './analytics.test.kit.ts'

const CRASHED = { state: 'gone', exits: 1, said: 'Error: connect ECONNREFUSED' } as const

/** Starts a group of three containers, and commits the job `bad` to it. */
async function setup(t: ExecutionContext, keepsDisks = false) {
  const { core, journal, started, sendHeartbeats, reads } = await startAnalytics()
  t.teardown(() => core.stop())
  const slots = ['n1', 'n2', 'n3']
  const starts = new Map<string, number>()
  let count = 0
  const report = async (nodes: readonly string[], fields: Partial<ProcessReport> = {}) => {
    await core.quiet()
    const revision = core.group('web').lastRevision
    for (const node of nodes) {
      const container = `${node}-${starts.get(node) ?? 0}`
      const app = { process: 'app', instance: '1', revision, sinceMs: 0, state: 'running' } as const
      core.programs.set(node, [{ ...app, container, ...fields }])
    }
    await core.applied('web', revision, ...nodes)
    core.clock.advanceBy(1)
  }
  /** Starts the next container of each slot. */
  const start = async (fields: Partial<ProcessReport> = {}, indexes = [0, 1, 2]) => {
    for (const index of indexes) {
      const node = keepsDisks ? (slots[index] ?? '') : `c${count++}`
      slots[index] = node
      starts.set(node, (starts.get(node) ?? 0) + 1)
      await (keepsDisks ? core.liveness('alive', node) : core.join('web', node))
      await report([node], fields)
    }
  }
  const pass = (seconds: number) => sendHeartbeats(seconds / 10, [])
  const page = () => reads.alerts({ limit: 9 }, { kind: 'failing-group', state: 'raised' }).items[0]
  await report(slots)
  const bad = await core.set({ bad: 1 })
  await report(slots)
  await pass(600)
  return { core, journal, started, slots, bad, report, start, pass, page }
}

for (const keepsDisks of [false, true]) {
  const disks = keepsDisks ? 'kept disks' : 'vanishing disks'

  test(`failed starts page with their error until a container works, with ${disks}`, async t => {
    const { core, slots, bad, start, pass, page } = await setup(t, keepsDisks)
    await core.liveness('offline', ...slots)
    const ids = new Set<string | undefined>()
    for (const backoffS of [10, 20, 40, 80, 160, 300, 300, 300, 300, 300, 300, 300]) {
      await start({ ...CRASHED, revision: null })
      await core.liveness('left', ...slots)
      await pass(backoffS)
      if (backoffS > 10) ids.add(page()?.raisedAt)
    }
    t.true(ids.size === 1 && !ids.has(undefined), 'one page lasts through the backoff')
    t.regex(page()?.summary ?? '', /app processes crash repeatedly.* on 3 of 3 nodes.*ECONNREFUSED/)
    t.like(page()?.evidence, { job: bad })
    await start()
    await pass(15 * 60)
    t.is(page(), undefined)
  })

  test(`kills every few seconds page, with ${disks}`, async t => {
    const { core, slots, start, pass, page } = await setup(t, keepsDisks)
    for (let round = 0; round < 4; round++) {
      const killed = [...slots]
      await start()
      // Central notices a kill only after the successor has joined.
      if (!keepsDisks) await core.liveness('offline', ...killed)
      await pass(10)
    }
    t.regex(page()?.summary ?? '', /crash repeatedly on 3 of 3 nodes.*killed/)
    await pass(60)
    t.is(page(), undefined)
  })
}

test('containers that are killed and never return page for 15 minutes', async t => {
  const { core, slots, pass, page } = await setup(t)
  await core.liveness('offline', ...slots)
  await pass(70)
  t.regex(page()?.summary ?? '', /are not running on 3 of 3 nodes/)
  for (const node of slots) await core.submit(ADMIN, 'remove-node', { node })
  await pass(12 * 60)
  t.truthy(page())
  await pass(3 * 60)
  t.is(page(), undefined)
})

test('containers that fail side by side are not successors of each other', async t => {
  const { core, slots, report, start, pass, page } = await setup(t)
  await report(slots, { stopping: true })
  await core.liveness('left', ...slots)
  for (let round = 0; round < 3; round++) {
    await start({ ...CRASHED, revision: null })
    await core.liveness('left', ...slots)
    await pass(10)
  }
  t.regex(page()?.summary ?? '', /on 3 of 3 nodes/)
})

test('a page about crashes in place stays when the containers exit', async t => {
  const { core, slots, report, pass, page } = await setup(t)
  for (const exits of [1, 2, 3]) {
    await report(slots, { ...CRASHED, exits })
    await pass(10)
  }
  const raised = page()
  t.truthy(raised)
  await core.liveness('left', ...slots)
  await pass(120)
  t.deepEqual(page(), raised)
})

test('deploys, one lost container and a scale to zero page no one', async t => {
  const { core, slots, report, start, pass, page } = await setup(t)
  const passQuietly = async (seconds: number) => {
    for (let left = seconds; left > 0; left -= 10) {
      await pass(10)
      t.is(page(), undefined)
    }
  }
  // Two deploys start each successor first, and kill without a request to stop.
  for (const index of [0, 1, 2, 0, 1, 2]) {
    const old = slots[index] ?? ''
    await start({}, [index])
    await passQuietly(30)
    await core.liveness('offline', old)
    await passQuietly(10)
  }
  // Further deploys request a stop, and kill after it.
  for (let deploy = 0; deploy < 4; deploy++) {
    await report(slots, { stopping: true })
    await core.liveness('offline', ...slots)
    await start()
    await passQuietly(20)
  }
  await core.liveness('offline', slots[0] ?? '')
  await passQuietly(120)
  await report(slots.slice(1), { stopping: true })
  await core.liveness('left', ...slots.slice(1))
  await passQuietly(120)
})

test('a new leader counts the end of a container only after a heartbeat of it', async t => {
  const before = await setup(t)
  await before.started.stop()
  await before.core.stop()
  const { core, sendHeartbeats, raised } = await startAnalytics({}, before.journal)
  t.teardown(() => core.stop())
  const isPaging = () => raised().includes('failing-group group/web')
  // A scale-down stopped two containers while central was down.
  await sendHeartbeats(2, ['n1'])
  await core.liveness('offline', 'n2', 'n3')
  await sendHeartbeats(9, ['n1'])
  t.false(isPaging())
  await core.liveness('offline', 'n1')
  await sendHeartbeats(9, [])
  t.true(isPaging())
})
