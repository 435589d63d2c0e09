import { SEES_ALL } from '../../runtime/core/governance/reader.ts'
import type { Cluster } from '../cluster/cluster.ts'
import { Fleet } from './fleet.ts'
import { scenario } from './shop-scenario.test.kit.ts'

const LISTED = { listed: ['app'], waves: [1, '100%'], bake: '20s' } as const

/** Returns the kinds of all alerts so far, including cleared ones. */
function alertKinds({ central }: Cluster): readonly string[] {
  const items = central.control?.alerts({ limit: 99 }, {}).items ?? []
  return [...new Set(items.map(({ kind }) => kind))].sort()
}

function stopAll({ processes }: Cluster): Promise<unknown> {
  return Promise.all([...processes.values()].map(one => one.stop()))
}

/** Adds nodes whose agents run, and whose service does not. */
async function addEmptyNodes(cluster: Cluster, ...names: readonly string[]): Promise<void> {
  for (const name of names) await cluster.join({ name, groups: ['shop'], processes: [] })
}

async function restart(cluster: Cluster, program: string): Promise<void> {
  cluster.program(program)?.kill('crash')
  await cluster.admin.wait(1_000)
  cluster.start(program)
}

scenario(
  'a clean stop on first values only warns, also after restarts',
  LISTED,
  async (t, { cluster, stage }) => {
    await stopAll(cluster)
    await stage.wait(100)
    for (const program of ['central', 'n1/agent', 'n2/agent', 'n3/agent']) await restart(cluster, program)
    await stage.wait(420)
    t.deepEqual(alertKinds(cluster), ['missing-program'])
  },
)

for (const [title, laterS, kind, pages] of [
  ['soon after a change', 300, 'ordinary', true],
  ['eleven minutes after a change', 720, 'ordinary', false],
  ['soon after an urgent change', 60, 'urgent', false],
  ['soon after an undo', 120, 'undo', false],
  ['in the first wave', 10, 'ordinary', false],
] as const)
  scenario(`a clean stop ${title} ${pages ? 'pages' : 'only warns'}`, LISTED, async (t, shop) => {
    const { cluster, stage, write, alerts } = shop
    const id = await write({ key: 'new' }, laterS, kind === 'urgent' ? { urgent: true } : undefined)
    if (kind === 'undo') await stage.request('an undo', (control, caller) => control.undoJob(id, caller))
    await stage.wait(kind === 'undo' ? 40 : 0)
    await stopAll(cluster)
    await stage.wait(20)
    if (pages) await restart(cluster, 'central')
    await stage.wait(120)
    t.is(alerts('missing-program').length, 1)
    t.regex(
      alerts('failing-group').join(),
      pages ? RegExp(`app processes are not running.*clean exit.* undo ${id}`) : /^$/,
    )
  })

for (const [title, startS, pages] of [
  ['a renamed service serves in its place', 120, false],
  ['another service only restarted for the change', 10, true],
] as const)
  scenario(
    `a clean stop after a change ${pages ? 'pages' : 'only warns'} if ${title}`,
    LISTED,
    async (t, shop) => {
      const { cluster, stage, write, alerts } = shop
      const services = [...cluster.processes.values()]
      await write({ key: 'new' }, 20 + startS)
      for (const { machine } of services)
        cluster.startProcess(machine.name, { name: 'web', group: 'shop', requestsPerSecond: 10 })
      await stage.wait(60)
      await Promise.all(services.map(one => one.stop()))
      await stage.wait(120)
      t.is(alerts('failing-group').length, Number(pages))
    },
  )

scenario('one killed process in a planned stop does not page, but most do', LISTED, async (t, shop) => {
  const { cluster, stage, alerts } = shop
  const services = [...cluster.processes.values()]
  for (const killed of [1, 2]) {
    for (const one of services.slice(0, killed)) one.hang()
    await stopAll(cluster)
    await stage.wait(100)
    t.is(alerts('failing-group').length, killed - 1)
    for (const one of services) one.start()
    await stage.wait(60)
  }
})

scenario('new nodes have five minutes beside a working service, and then warn', LISTED, async (t, shop) => {
  const { cluster, stage } = shop
  const findings = async () => {
    const { groups } = await cluster.requestWithRetry(control => control.doctor(SEES_ALL, ['shop']))
    return groups.flatMap(one => one.protection).map(({ code }) => code)
  }
  await addEmptyNodes(cluster, 'n4', 'n5', 'n6', 'n7')
  await stage.wait(280)
  t.deepEqual(alertKinds(cluster), [])
  t.false((await findings()).includes('missing-process'))
  await stage.wait(200)
  t.deepEqual(alertKinds(cluster), ['missing-program'])
  t.true((await findings()).includes('missing-process'))
})

scenario('a deploy whose service starts nowhere warns at once, and pages later', LISTED, async (t, shop) => {
  const { cluster, stage, alerts } = shop
  const fleet = new Fleet(cluster, 'shop')
  for (const name of fleet.members) await fleet.evict(name)
  await addEmptyNodes(cluster, 'n4', 'n5')
  await stage.wait(280)
  t.deepEqual(alertKinds(cluster), ['missing-program'])
  await stage.wait(40)
  t.regex(alerts('failing-group').join(), /app processes are not running on 2 of 2 nodes/)
})

scenario(
  'starting nodes do not hide the failure of all others',
  LISTED,
  async (t, { cluster, stage, alerts }) => {
    await addEmptyNodes(cluster, 'n4', 'n5', 'n6')
    for (const one of cluster.processes.values()) one.hang()
    await stage.wait(70)
    t.regex(alerts('failing-group').join(), /app processes hang on 3 of 3 nodes/)
  },
)

scenario(
  'a node that joined just before a change does not hold it',
  LISTED,
  async (t, { cluster, write, job }) => {
    await addEmptyNodes(cluster, 'n4')
    const { state, note } = job(await write({ key: 'new' }, 120))
    t.is(state, 'succeeded')
    t.regex(note ?? '', /excused.* n4 in shop/)
  },
)

scenario(
  'a service that hangs before its first acknowledgement pages after five minutes',
  LISTED,
  async (t, shop) => {
    const { cluster, stage, alerts } = shop
    const services = [...cluster.processes.values()]
    await stopAll(cluster)
    for (const one of services) {
      one.start()
      while (one.snapshot === undefined) await cluster.admin.wait(1)
      one.hang()
    }
    await stage.wait(290)
    t.deepEqual(alertKinds(cluster), [])
    await stage.wait(60)
    t.regex(alerts('failing-group').join(), /app processes hang on 3 of 3 nodes/)
    for (const one of services) one.repair()
    await stage.wait(60)
    t.deepEqual(alerts('failing-group'), [])
  },
)

scenario(
  'one lost node of two does not page, but the last one does',
  LISTED,
  async (t, { cluster, stage, alerts }) => {
    const fleet = new Fleet(cluster, 'shop')
    await fleet.evict('n3')
    fleet.terminate('n2')
    await stage.wait(150)
    t.false(alertKinds(cluster).includes('silent-group'))
    fleet.terminate('n1')
    await stage.wait(100)
    t.regex(alerts('silent-group').join(), /2 of 2 nodes in shop .*: n1, n2$/)
  },
)

for (const added of [false, true])
  scenario(
    `the loss of three hosts ${added ? 'does not page after their replacement' : 'of six pages'}`,
    LISTED,
    async (t, shop) => {
      const { cluster, stage } = shop
      const fleet = new Fleet(cluster, 'shop')
      for (let left = 3; left > 0; left--) await fleet.add()
      await stage.wait(added ? 60 : 400)
      for (const name of ['n1', 'n2', 'n3']) fleet.terminate(name)
      await stage.wait(150)
      t.is(alertKinds(cluster).includes('silent-group'), !added)
    },
  )

scenario('after a power cut, a service has five minutes to start again', LISTED, async (t, shop) => {
  const { cluster, stage, alerts } = shop
  for (const name of ['n1', 'n2']) {
    cluster.losePower(name)
    await stage.wait(1)
    cluster.machines.get(name)?.powerOn()
    cluster.agents.get(name)?.start()
  }
  await stage.wait(280)
  t.deepEqual(alertKinds(cluster), ['missing-program'])
  await stage.wait(60)
  t.regex(alerts('failing-group').join(), /app processes are not running on 2 of 3 nodes/)
})

for (const [failure, laterS] of [
  ['hang', 30],
  ['kill', 400],
] as const)
  scenario(`nodes that stopped earlier do not hide a ${failure} on all others`, LISTED, async (t, shop) => {
    const { cluster, stage, alerts } = shop
    const [serving, ...idle] = cluster.processes.values()
    for (const one of idle) await one.stop()
    await stage.wait(laterS)
    serving?.hang()
    if (failure === 'kill') await serving?.stop()
    await stage.wait(90)
    t.regex(alerts('failing-group').join(), /on 1 of 1 nodes/)
  })

scenario('a planned stop does not make an earlier fault an outage', LISTED, async (t, { cluster, stage }) => {
  cluster.processes.get('n1/app')?.hang()
  await stage.wait(90)
  await stopAll(cluster)
  await stage.wait(60)
  await restart(cluster, 'central')
  await stage.wait(150)
  t.false(alertKinds(cluster).includes('failing-group'))
})

scenario('a kill switch between a change and a clean stop hides neither', LISTED, async (t, shop) => {
  const { cluster, stage, write, alerts } = shop
  const id = await write({ key: 'new' }, 120)
  await write({ other: 'off' }, 30, { urgent: true })
  await stopAll(cluster)
  await stage.wait(90)
  t.regex(alerts('failing-group').join(), RegExp(`undo ${id}$`))
})
