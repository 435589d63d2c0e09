import test, { type ExecutionContext } from 'ava'
import { groupAddress, jobAddress } from '../../../actors/domain/addresses.ts'
import type { ProcessReport } from '../../../actors/domain/report.ts'
import { manifests } from '../../../simulations/kit/central.test.kit.ts'
import { declare } from '../../core/leader/core.test.kit.ts'
import { groupNamed } from '../../core/leader/state-queries.ts'
import { silentLogger } from '../../lib/ports/logger.ts'
import { collectNeeds } from '../api/overview/needs.ts'
import { startAnalytics } from './analytics.test.kit.ts'
import { openAnalytics } from './open-analytics.ts'
import { readsOf } from './writes/writes.test.kit.ts'
import { createReads } from './reads/create-reads.ts'
import { groupView } from './reads/group-view.ts'
import { jobView } from './reads/job-view.ts'

const ALL = ['n1', 'n2', 'n3']

/** Starts a group whose three nodes run one process each, and commits the job `bad` to it. */
async function setup(t: ExecutionContext) {
  const { core, sendHeartbeats, reads, started } = await startAnalytics()
  t.teardown(() => core.stop())
  const exits = new Map<string, number>()
  const newest = () => groupNamed(core.leader.view, 'web')?.lastRevision ?? 0
  const report = async (nodes = ALL, fields: Partial<ProcessReport> = {}) => {
    await core.quiet()
    const app = { process: 'app', instance: '1', revision: newest(), sinceMs: 0, state: 'running' } as const
    for (const node of nodes) core.programs.set(node, [{ ...app, exits: exits.get(node) ?? 0, ...fields }])
    await core.applied('web', app.revision, ...nodes)
  }
  const pass = (seconds: number) => sendHeartbeats(seconds / 10, ALL)
  const crash = async (times: number, nodes = ALL, intervalS = 10) => {
    for (let left = times; left > 0; left--) {
      for (const node of nodes) exits.set(node, (exits.get(node) ?? 0) + 1)
      await report(nodes)
      await pass(intervalS)
    }
  }
  const commit = async (key: string) => {
    const job = await core.set({ [key]: 1 })
    await report()
    return job
  }
  const undo = async (undoes: string) => {
    const job = await core.undo(undoes)
    await report()
    return job
  }
  const alert = (kind = 'failing-group') => reads.alerts({ limit: 9 }, { kind, state: 'raised' }).items[0]
  const failure = () => {
    const record = core.leader.view.get(groupAddress('web'))
    return record && groupView(core.leader.view, record, { timeMs: 0, wallMs: core.clock.wallMs() }).failure
  }
  const restart = async () => {
    await started.stop()
    openAnalytics({ clock: core.clock, logger: silentLogger, analytics: {} }).start(core.leader, 0, [])
  }
  await report()
  return { core, reads, bad: await commit('bad'), report, pass, crash, commit, undo, alert, failure, restart }
}

for (const intervalS of [10, 120])
  test(`a crash every ${intervalS} s raises one alert, which outlasts changes and a restart`, async t => {
    const { bad, crash, commit, pass, alert, failure, restart } = await setup(t)
    await crash(1, ALL, intervalS)
    await commit('innocent')
    await crash(2, ALL, intervalS)
    const raised = alert()
    t.regex(raised?.summary ?? '', RegExp(`3 of 3 nodes.* job ${bad}, \\w+ ago.* konor job undo ${bad}$`))
    await restart()
    await commit('later')
    await pass(intervalS)
    await crash(3, ALL, intervalS)
    t.deepEqual(alert(), raised)
    t.like(failure(), { job: bad, undo: `konor job undo ${bad}` })
    t.regex(failure()?.summary ?? '', /If a later change has fixed this/)
    await pass(5 * intervalS)
    t.deepEqual([alert(), failure()], [undefined, undefined])
    await restart()
    await crash(1)
    t.is(alert(), undefined, 'old crashes do not count again')
  })

test('only the undo of the suspected job ends a failure, and nothing advises undoing an undo', async t => {
  const { bad, crash, commit, undo, pass, alert, failure } = await setup(t)
  await crash(3)
  await undo(await commit('innocent'))
  t.is(failure()?.job, bad)
  const job = await undo(bad)
  t.is(failure(), undefined)
  await pass(10)
  t.is(alert(), undefined)
  await crash(3)
  t.like(failure(), { job, undo: undefined })
  t.notRegex(alert()?.summary ?? 'undo', /undo/)
})

for (const [title, fault] of [
  ['exit at each start', { state: 'refused', revision: null, exits: 3 }],
  ['hang', { hung: true }],
  ['are unhealthy', { unhealthy: true }],
  ['are missing', { state: 'gone', exits: 1 }],
] as const)
  test(`an alert outlasts the undo while processes ${title}, and no longer advises it`, async t => {
    const { core, bad, report, pass, alert, failure, restart } = await setup(t)
    await report(ALL, fault)
    await pass(80)
    const raisedAt = alert()?.raisedAt
    await core.undo(bad)
    await report(ALL, fault)
    for (const step of [() => pass(0), () => pass(10), restart, () => pass(40)]) {
      await step()
      t.like(alert(), { raisedAt, evidence: { undo: undefined } })
      for (const one of [alert(), failure()]) t.regex(one?.summary ?? '', RegExp(`job ${bad} was undone$`))
    }
    await report()
    await pass(20)
    t.deepEqual([alert(), failure()], [undefined, undefined])
  })

for (const crashes of [1, 2])
  test(`after an undo, ${crashes === 1 ? 'one late crash ends' : 'two crashes keep'} the alert`, async t => {
    const { bad, crash, undo, pass, alert, failure } = await setup(t)
    await crash(3)
    await undo(bad)
    await crash(crashes, ALL, 0)
    await pass(30)
    for (const one of [alert(), failure()]) t.is(one !== undefined, crashes === 2)
  })

test('a degraded group counts its rejections, names its fallbacks, and hides no outage', async t => {
  const { core, reads, crash, pass, alert, failure } = await setup(t)
  await crash(3)
  for (const node of ALL) await core.report(node, 'web', { revision: 2, phase: 'rejected', reason: 'bad' }, 1)
  await pass(10)
  for (const one of [alert('degraded-group'), failure()])
    t.regex(one?.summary ?? '', /3 nodes rejected.* run earlier values instead: n1, n2, n3/)
  const now = { isFrozen: false, alerts: reads.alerts({ limit: 9 }, { state: 'raised' }).items, sources: [] }
  const { items } = await collectNeeds({ reads: createReads(readsOf(core)), requests: [], upgrades: [], now })
  t.like(items, [{ kind: 'group-failing' }, { kind: 'group-degraded' }])
  t.regex(items[0]?.cases[0]?.reason ?? '', /^app processes crash repeatedly/)
})

test('a change that fails on an unhealthy group names the earlier job', async t => {
  const { core, bad, report, pass, alert } = await setup(t)
  await report(ALL, { unhealthy: true })
  const later = await core.set({ innocent: 1 })
  await core.quiet()
  await core.rejected('web', 3, ...ALL)
  await report(ALL, { unhealthy: true })
  await pass(30)
  const note = `web was already failing before this change, after job ${bad}: run konor job undo ${bad}`
  t.true(alert('failed-rollout')?.summary.endsWith(note))
  const record = core.leader.view.get(jobAddress(later))
  t.is(record && jobView(core.leader, record).note, note)
  await core.liveness('offline', ...ALL)
  await pass(20)
  t.like(alert()?.evidence, { job: bad }, 'offline nodes have not recovered')
})

test('neither a restore nor an earlier crash changes the suspect', async t => {
  const { core, crash, commit, report, failure } = await setup(t)
  await crash(1, ALL, 300)
  const job = await commit('worse')
  await core.set({ rejected: 1 })
  await report(['n1'])
  await core.rejected('web', 4, ...ALL)
  await report()
  await crash(3)
  t.like(failure(), { job, revision: 3 })
})

test('a minority, a slow start and two crashes are no failing group', async t => {
  const { crash, report, pass, alert } = await setup(t)
  await crash(5, ['n1'])
  t.is(alert(), undefined)
  await report(ALL, { unhealthy: true, revision: null })
  await pass(50)
  t.is(alert(), undefined)
  await crash(2)
  t.is(alert(), undefined)
})

test('crashes on a candidate do not count against the committed job', async t => {
  const { core, crash, report, pass, alert } = await setup(t)
  await crash(3, ['n2'])
  await core.set({ fatal: 1 })
  await crash(3, ['n1'], 0)
  await core.rejected('web', 3, ...ALL)
  await report()
  await pass(10)
  t.is(alert(), undefined)
  t.notRegex(alert('failed-rollout')?.summary ?? 'already', /already/)
})

test('flags on most nodes name the job of their onset, through a later change and a restart', async t => {
  const { core, bad, report, pass, alert, restart } = await setup(t)
  await report(['n1'], { failingSince: 2 })
  await pass(10)
  t.is(alert(), undefined)
  await core.set({ innocent: 1 })
  await report(ALL, { failingSince: 2 })
  await restart()
  await pass(10)
  t.is(core.group('web').committed?.revision, 3)
  t.regex(
    alert()?.summary ?? '',
    RegExp(`more requests than before on 3 of 3 .* ago.* konor job undo ${bad}$`),
  )
  await report()
  await pass(10)
  t.is(alert(), undefined)
})

test('a page about requests starts with the process and the median rate, and names refusals', async t => {
  for (const verb of ['fail', 'refuse']) {
    const { report, pass, alert } = await setup(t)
    for (const [node, failingPercent] of Object.entries({ n1: 90, n2: 9, n3: 60 }))
      await report([node], { failingSince: 2, failingPercent, ...(verb === 'refuse' && { refusing: true }) })
    await pass(10)
    t.regex(
      alert()?.summary ?? '',
      RegExp(`^web is failing: app processes ${verb} 60% of their requests on 3 of 3`),
    )
  }
})

test('hung processes on most nodes raise the alert until they answer', async t => {
  const { bad, report, pass, alert } = await setup(t)
  await report(['n1', 'n2'], { hung: true })
  await pass(40)
  t.regex(alert()?.summary ?? '', RegExp(`processes hang on 2 of 3 nodes.* job ${bad}`))
  await report()
  await pass(30)
  t.is(alert(), undefined)
})

test('a kill switch does not become the suspect when central restarts during the outage', async t => {
  const { core, bad, report, pass, alert, restart } = await setup(t)
  await report(ALL, { unhealthy: true })
  await core.set({ checkout: false }, '/a', { urgent: true })
  await report(ALL, { unhealthy: true })
  await restart()
  await pass(120)
  t.like(alert()?.evidence, { job: bad })
})

test('an alert lists the jobs of other groups from the ten minutes before the failure', async t => {
  const { core, bad, crash, pass, alert } = await setup(t)
  const elsewhere = async (name: string, laterS: number) => {
    const job = await core.apply(declare('one', 'eventual', `/${name}`, name))
    await pass(laterS)
    return job
  }
  await elsewhere('old', 560)
  const near = [await elsewhere('first', 30), await elsewhere('second', 20)].toReversed()
  await crash(1)
  await elsewhere('later', 0)
  await crash(2)
  const jobs = alert()?.evidence['nearbyJobs'] as { job: string }[]
  t.deepEqual(
    jobs.map(({ job }) => job),
    near,
  )
  t.regex(
    alert()?.summary ?? '',
    RegExp(`first: job ${near[0]} in group second, \\d+s ago; .*; job ${bad} in this`),
  )
})

test('failed requests on first values raise an alert only with a nearby job', async t => {
  const { core, sendHeartbeats, reads } = await startAnalytics()
  t.teardown(() => core.stop())
  const isRaisedAfter = async (failingAtMs: number) => {
    const app = { process: 'app', instance: '1', revision: 1, sinceMs: 0, state: 'running' } as const
    for (const node of ALL) core.programs.set(node, [{ ...app, failingSince: 1, failingAtMs }])
    await core.applied('web', 1, ...ALL)
    await sendHeartbeats(6, ALL)
    return reads.alerts({ limit: 9 }, { kind: 'failing-group', state: 'raised' }).items.length > 0
  }
  await core.quiet()
  t.false(await isRaisedAfter(core.clock.wallMs()))
  await core.apply(declare('one', 'eventual', '/prices', 'prices'))
  await sendHeartbeats(1, ALL)
  t.true(await isRaisedAfter(core.clock.wallMs()))
})

for (const hasNeighbor of [true, false])
  test(`a day after its change, failed requests raise ${hasNeighbor ? 'an alert with' : 'none without'} a nearby job`, async t => {
    const { core, report, pass, alert } = await setup(t)
    core.clock.advanceBy(25 * 3_600_000)
    if (hasNeighbor) await core.apply(declare('one', 'eventual', '/prices', 'prices'))
    const failingAtMs = core.clock.wallMs() + 60_000
    await pass(960)
    await report(ALL, { failingSince: 2, failingAtMs })
    await pass(10)
    t.is(alert()?.summary.includes('in group prices') ?? false, hasNeighbor)
    t.is(alert() !== undefined, hasNeighbor)
  })

test('a service that exits at each start is failing, also after a kill switch', async t => {
  const { core, bad, report, pass, alert } = await setup(t)
  const exited = { state: 'refused', revision: null } as const
  await report(ALL, { ...exited, exits: 3 })
  await core.set({ checkout: false }, '/a', { urgent: true })
  await report(ALL, { ...exited, exits: 6 })
  await pass(60)
  t.like(alert()?.evidence, { job: bad })
})

test('a service that stays down is failing, but a slow deploy and a script are not', async t => {
  const { report, pass, alert } = await setup(t)
  await report(ALL, { state: 'gone', exits: 1, unlisted: true })
  await pass(320)
  t.deepEqual([alert(), alert('unhealthy-nodes')], [undefined, undefined])
  for (const step of [{ state: 'gone' }, { unhealthy: true, revision: null }, { state: 'gone' }] as const) {
    await report(ALL, { ...step, exits: 1 })
    await pass(50)
    t.is(alert(), undefined)
  }
  await pass(20)
  t.regex(alert()?.summary ?? '', /are not running on 3 of 3 nodes/)
})

test('a rare service warns on one node, pages on two, and hides no later outage', async t => {
  const { core, bad, report, pass, alert } = await setup(t)
  const hung = { process: 'mailer', hung: true } as const
  for (const [node, kind] of [
    ['m1', 'unhealthy-nodes'],
    ['m2', 'failing-group'],
  ] as const) {
    t.is(alert(), undefined)
    await core.join('web', node)
    await report([node], hung)
    await pass(50)
    t.like(alert(kind)?.evidence, { job: bad })
  }
  t.regex(alert()?.summary ?? '', /mailer processes hang on 2 of 2 nodes/)
  const job = await core.set({ worse: 1 })
  await report(['m1', 'm2'], hung)
  await report()
  await report(ALL, { unhealthy: true })
  await pass(60)
  t.like(alert()?.evidence, { job })
})

test('a minority beyond the budget raises a warning after five minutes, which outlasts a restart', async t => {
  const { bad, report, pass, alert, failure, restart } = await setup(t)
  await report(['n1'], { hung: true })
  await pass(280)
  t.is(alert('unhealthy-nodes'), undefined)
  await pass(30)
  const raised = alert('unhealthy-nodes')
  t.regex(raised?.summary ?? '', RegExp(`hang on 1 of 3 nodes \\(n1\\).* job ${bad}`))
  await restart()
  await pass(20)
  t.deepEqual([alert('unhealthy-nodes'), failure()], [raised, undefined])
  await report()
  await pass(30)
  t.is(alert('unhealthy-nodes'), undefined)
})

for (const upS of [30, 90])
  test(`a hang that returns after ${upS} s is ${upS === 30 ? 'the same' : 'a new'} failure`, async t => {
    const { report, pass, alert } = await setup(t)
    await report(['n1'], { hung: true })
    await pass(200)
    await report(['n1'], { instance: '2' })
    await pass(upS)
    await report(['n1'], { instance: '2', hung: true })
    await pass(100)
    t.is(alert('unhealthy-nodes') !== undefined, upS === 30)
  })

test('failed requests after an urgent change raise only a warning', async t => {
  const { core, report, pass, alert, failure } = await setup(t)
  const job = await core.set({ checkout: false }, '/a', { urgent: true })
  await report(ALL, { failingSince: 3 })
  await pass(10)
  t.like(alert('failing-after-urgent'), { severity: 'warning', evidence: { job } })
  t.deepEqual([alert(), failure()], [undefined, undefined])
  await report()
  await pass(10)
  t.is(alert('failing-after-urgent'), undefined)
})

for (const [title, steps, kind] of [
  ['one unclean exit', [{ state: 'gone', exits: 1 }], 'unhealthy-nodes'],
  ['repeated crashes', [{ state: 'gone', exits: 3 }], 'failing-group'],
  ['a hang and an exit', [{ hung: true }, { state: 'gone', exits: 1 }], 'failing-group'],
] as const)
  test(`an unlisted process beside a working service raises ${kind} after ${title}`, async t => {
    const { core, pass, alert } = await setup(t)
    const app = { process: 'app', instance: '1', revision: 2, sinceMs: 0, state: 'running' } as const
    for (const step of steps) {
      for (const node of ['n1', 'n2']) core.programs.set(node, [app, { ...app, process: 'cron', ...step }])
      await core.applied('web', 2, 'n1', 'n2')
      await pass(80)
    }
    t.deepEqual(
      ['failing-group', 'unhealthy-nodes'].filter(one => alert(one) !== undefined),
      [kind],
    )
  })

test('a listed name that has never connected is no outage, unlike one that crashed before a restart', async t => {
  const { core, pass, alert, restart } = await setup(t)
  const app = { process: 'app', instance: '1', revision: 2, sinceMs: 0, state: 'running' } as const
  const absent = { instance: '', revision: null, state: 'gone' } as const
  const report = (fields: Partial<ProcessReport>) => {
    for (const node of ALL) core.programs.set(node, [app, { ...app, process: 'backup', ...fields }])
    return core.applied('web', 2, ...ALL)
  }
  await core.apply(manifests('Group web { sets: [/a], policy: eventual, processes: [app, backup] }'))
  await report(absent)
  await pass(320)
  t.deepEqual([alert(), alert('unhealthy-nodes')], [undefined, undefined])
  await report({})
  await report({ state: 'gone', exits: 1 })
  await restart()
  await pass(320)
  t.regex(alert()?.summary ?? '', /are not running on 3 of 3 nodes/)
})

test('new nodes on which the service does not start either do not end its alert', async t => {
  const { core, report, pass, alert } = await setup(t)
  const absent = { instance: '', revision: null, state: 'gone' } as const
  await core.apply(manifests('Group web { sets: [/a], policy: eventual, processes: [app] }'))
  await pass(10)
  await report(ALL, { state: 'gone', exits: 1 })
  await pass(80)
  const added = ['n4', 'n5', 'n6']
  await core.join('web', ...added)
  await report(added, absent)
  await pass(30)
  t.regex(alert()?.summary ?? '', /are not running on 3 of 3 nodes/)
  await report(added)
  await pass(10)
  t.is(alert(), undefined)
})

test('a stop that outlasts its candidate raises the alert during the next one', async t => {
  const { core, pass, alert } = await setup(t)
  const stopOn = async (revision: number) => {
    const absent = {
      process: 'app',
      instance: '1',
      revision: 2,
      sinceMs: 0,
      state: 'gone',
      exits: 1,
    } as const
    await core.quiet()
    for (const node of ['n1', 'n2']) core.programs.set(node, [absent])
    await core.applied('web', revision, 'n1', 'n2')
    await pass(80)
  }
  await core.apply(manifests('Group web { sets: [/a], policy: guarded, processes: [app] }'))
  await pass(10)
  await core.set({ banner: 1 })
  await stopOn(3)
  t.is(alert(), undefined)
  await core.set({ checkout: false }, '/a', { urgent: true })
  await stopOn(5)
  t.is(groupNamed(core.leader.view, 'web')?.candidate?.revision, 5)
  t.regex(alert()?.summary ?? '', /are not running on 2 of 3 nodes/)
})

test('a renamed service that never connects is an outage', async t => {
  const { core, report, pass, alert } = await setup(t)
  await core.apply(manifests('Group web { sets: [/a], policy: eventual, processes: [api] }'))
  await report(ALL, { process: 'api', instance: '', revision: null, state: 'gone' })
  await pass(320)
  t.regex(alert()?.summary ?? '', /are not running on 3 of 3 nodes/)
})

test('a page has the commonest reason, which a crash loop reports only between two runs', async t => {
  const { report, crash, pass, alert, failure } = await setup(t)
  await crash(2)
  const output = (node: string) =>
    `exited 1: starting\nthrow new Error(problem)\nError: cannot reach 10.0.0.${node[1]}\n  at main`
  for (const node of ALL) await report([node], { said: node === 'n1' ? 'out of memory' : output(node) })
  await crash(1)
  await pass(10)
  const text =
    'app processes crash repeatedly on 3 of 3 nodes. Reason: "Error: cannot reach 10.0.0.2". The last'
  t.true(alert()?.summary.startsWith(`web is failing: ${text}`), alert()?.summary)
  t.true(failure()?.summary.startsWith(text))
})

test('an error of the Kubernetes API does not end the page for broken pods', async t => {
  const { report, pass, alert } = await setup(t)
  await report(ALL, { slow: true, unhealthy: true })
  await pass(50)
  await report(ALL, { slow: true, state: 'stale' })
  await pass(60)
  t.truthy(alert())
  await report(ALL, { slow: true })
  await pass(30)
  t.is(alert(), undefined)
})
