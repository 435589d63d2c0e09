import test, { type ExecutionContext } from 'ava'
import type { ProcessReport } from '../../../actors/domain/report.ts'
import { ADMIN, SYSTEM } from '../../core/leader/core.test.kit.ts'
import { manifests } from '../../../simulations/kit/central.test.kit.ts'
import { startAnalytics } from './analytics.test.kit.ts'

const CRASHED = { state: 'gone', exits: 1, said: 'Error: connect ECONNREFUSED' } as const

/** Starts a group of three containers, and commits the job `bad` to it. */
async function setup(t: ExecutionContext, keepsDisks = false) {
  const { core, journal, started, sendHeartbeats, reads, raised } = await startAnalytics()
  t.teardown(() => core.stop())
  core.reportsDigests = true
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
  const pass = (seconds: number) => sendHeartbeats(seconds / 10, slots)
  const page = () => reads.alerts({ limit: 9 }, { kind: 'failing-group', state: 'raised' }).items[0]
  await core.apply(manifests('Group web { sets: [/a], policy: eventual, processes: [app] }'))
  await report(slots)
  const bad = await core.set({ bad: 1 })
  await report(slots)
  await pass(600)
  return { core, journal, started, slots, bad, report, start, pass, page, raised }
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
    await pass(110)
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

test('killed containers page until a user forgets them, also after their removal and a restart', async t => {
  const before = await setup(t)
  await before.core.liveness('offline', ...before.slots)
  await before.pass(70)
  const raised = before.page()
  t.regex(raised?.summary ?? '', /are not running on 3 of 3 nodes.* konor node forget-lost web/)
  for (const node of before.slots) await before.core.submit(ADMIN, 'remove-node', { node })
  await before.started.stop()
  await before.core.stop()
  const { core, sendHeartbeats, reads } = await startAnalytics({}, before.journal)
  t.teardown(() => core.stop())
  const open = () => reads.alerts({ limit: 9 }, { state: 'raised' }).items
  await sendHeartbeats(120, [])
  t.like(
    open().find(one => one.kind === 'failing-group'),
    { raisedAt: raised?.raisedAt },
  )
  await core.submit(ADMIN, 'forget-lost', { group: 'web' })
  await sendHeartbeats(1, [])
  t.deepEqual(open(), [])
})

for (const failingSince of [undefined, 2])
  test(`the page for a loss ${failingSince ? 'stays while the survivor fails' : 'ends after the survivor has served'}`, async t => {
    const { core, report, pass, page } = await setup(t)
    await core.liveness('offline', 'n1', 'n2')
    await report(['n3'], { ...(failingSince && { failingSince }) })
    await pass(280)
    t.truthy(page())
    await pass(50)
    t.is(page() !== undefined, failingSince !== undefined)
  })

for (const [title, write, laterS, pages] of [
  ['soon after a change', {}, 300, true],
  ['long after a change', {}, 620, false],
  ['soon after an urgent change', { urgent: true }, 30, false],
] as const)
  test(`containers that exit cleanly ${title} ${pages ? 'page' : 'warn after five minutes'}`, async t => {
    const { core, slots, report, pass, page, raised } = await setup(t)
    const job = await core.set({ limit: 0 }, '/a', write)
    await report(slots)
    await pass(laterS)
    await report(slots, { stopping: true, exited: true })
    await core.liveness('left', ...slots)
    await pass(280)
    t.regex(page()?.summary ?? '', pages ? RegExp(`clean exit.* undo ${job}$`) : /^$/)
    t.false(raised().includes('missing-program group/web'))
    await pass(30)
    t.true(raised().includes('missing-program group/web'))
  })

test('a third quick exit of each container pages, and their recovery ends that', async t => {
  const { core, slots, report, start, pass, page } = await setup(t)
  await pass(60)
  for (let run = 0; run < 4; run++) {
    t.is(page(), undefined)
    await report(slots, { stopping: true, exited: true })
    await core.liveness('left', ...slots)
    await start()
    await pass(20)
  }
  t.regex(page()?.summary ?? '', /exit repeatedly on 3 of 3 nodes/)
  await pass(60)
  t.is(page(), undefined)
})

test('a container that cannot start beside working ones pages no one, also in the deploy that fixes it', async t => {
  const { core, slots, report, start, pass, page } = await setup(t)
  const serving = [...slots]
  for (let attempt = 0; attempt < 12; attempt++) {
    await start({ ...CRASHED, revision: null }, [0])
    await core.liveness('left', slots[0] ?? '')
    await pass(60)
  }
  await start()
  await report(serving, { stopping: true })
  await core.liveness('left', ...serving)
  await pass(10)
  t.is(page(), undefined)
  await pass(20 * 60)
  t.is(core.group('web').vacancies, undefined, 'nothing stays in the journal')
})

for (const [title, fields, isHarmed] of [
  ['vanish', {}, false],
  ['crash', CRASHED, true],
] as const)
  test(`containers that ${title} ${isHarmed ? 'harm' : 'do not harm'} the verdict of the last change`, async t => {
    const { core, slots, report, pass, page } = await setup(t)
    await report(slots, fields)
    await core.liveness('offline', ...slots)
    await pass(80)
    t.truthy(page())
    t.is(JSON.stringify(core.group('web').verdicts).includes('failure-after-commit'), isHarmed)
  })

test('the page for a second loop ends within two minutes, although the containers ran between the loops', async t => {
  const { core, slots, start, pass, page } = await setup(t)
  for (const runS of [10, 10, 180, 10, 10, 10]) {
    await core.liveness('offline', ...slots)
    await start()
    await pass(runS)
  }
  t.truthy(page())
  await pass(100)
  t.is(page(), undefined)
})

test('an undo does not hide the containers that are still down', async t => {
  const { core, slots, bad, pass, page } = await setup(t)
  await core.liveness('offline', ...slots)
  await core.undo(bad)
  await pass(80)
  t.regex(page()?.summary ?? '', /are not running on 3 of 3 nodes(?!.*job undo)/)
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

test('containers that ended while central was down page only if none is left', async t => {
  const { core, pass, page } = await setup(t)
  const vanish = (...nodes: readonly string[]) =>
    core.submit(SYSTEM, 'liveness', { changes: nodes.map(node => ({ node, to: 'offline', isUnseen: true })) })
  await vanish('n2', 'n3')
  await pass(90)
  t.is(page(), undefined)
  await vanish('n1')
  await pass(90)
  t.truthy(page())
})

test('a scale to zero pages no one after a deploy that central did not see', async t => {
  const { core, slots, report, start, pass, page } = await setup(t)
  const changes = slots.map(node => ({ node, to: 'offline', isUnseen: true }) as const)
  await start()
  await core.submit(SYSTEM, 'liveness', { changes })
  await pass(120)
  await report(slots, { stopping: true })
  await core.liveness('left', ...slots)
  await pass(120)
  t.is(page(), undefined)
})

for (const [title, fault, end] of [
  ['a deploy', CRASHED, { stopping: true }],
  ['an exit after a long run', { stopping: true, exited: true }, { stopping: true, exited: true }],
] as const)
  test(`${title} does not revive the page for a loop that has ended`, async t => {
    const { core, slots, report, start, pass, page } = await setup(t)
    const replace = async (fields: Partial<ProcessReport>) => {
      await report(slots, fields)
      await core.liveness('left', ...slots)
      await start()
      await pass(20)
    }
    await pass(60)
    for (let run = 0; run < 4; run++) await replace(fault)
    t.truthy(page())
    await pass(180)
    t.is(page(), undefined)
    await replace(end)
    t.is(page(), undefined)
  })

test('a crashed one-off container leaves no lasting alert in a group that lists no services', async t => {
  const { core, slots, report, pass, raised } = await setup(t)
  await core.apply(manifests('Group web { sets: [/a], policy: eventual }'))
  await report(slots)
  await core.join('web', 'job')
  await report(['job'], { process: 'migrate' })
  await report(['job'], { ...CRASHED, process: 'migrate' })
  await core.liveness('left', 'job')
  await pass(50 * 60)
  t.deepEqual(raised(), ['unhealthy-nodes group/web'])
  await pass(11 * 60)
  t.deepEqual(raised(), [])
  t.is(core.group('web').vacancies, undefined)
})

test('containers that are cut off repeatedly are no crash loop', async t => {
  const { core, slots, report, pass, page } = await setup(t)
  for (let partition = 0; partition < 3; partition++) {
    await core.liveness('offline', ...slots)
    await pass(90)
    t.truthy(page())
    await core.liveness('alive', ...slots)
    await report(slots)
    await pass(20)
    t.is(page(), undefined)
    await pass(200)
  }
})
