import type { Cluster } from '../cluster/cluster.ts'
import { scenario } from './shop-scenario.test.kit.ts'

const WAVES = { waves: [1, 2, '100%'], bake: '5m' } as const

/** From now on, each process fails every request unless it has this password. */
function rotate(cluster: Cluster, password: string): void {
  for (const { traffic, snapshot } of cluster.processes.values())
    traffic.failureRate = snapshot?.values['password'] === password ? 0 : 1
  cluster.world.after(1_000, () => rotate(cluster, password))
}

scenario(
  'a fix that bakes pages once, also across a restart of central, until it arrives',
  WAVES,
  async (t, shop) => {
    const { cluster, stage, write, alerts } = shop
    const promote = () =>
      stage.request('a promotion', (control, caller) => control.rollout('shop', 'promote', caller))
    rotate(cluster, 'new')
    const id = await write({ password: 'new' }, 50)
    const page = [
      `shop: app fails 100% of its requests on the nodes without revision 2, and 0% on those with it. To deliver job ${id} without further bakes, run konor rollout promote shop --all --revision 2`,
    ]
    t.deepEqual(
      alerts('pending-fix').map(one => one.replace(/and \d%/, 'and 0%')),
      page,
    )
    await stage.wait(40)
    t.deepEqual(alerts('failing-group'), [], 'no second page suspects the earlier job')
    cluster.program('central')?.kill('crash')
    cluster.start('central')
    await stage.wait(5)
    const isOver = () => alerts('pending-fix').length === 0
    await stage.wait(60, isOver)
    await promote()
    await stage.wait(40, isOver)
    t.false(isOver())
    await promote()
    await stage.wait(25)
    t.deepEqual([isOver(), alerts('failing-group')], [true, []])
  },
)

scenario(
  'the page ends when the old values work again',
  WAVES,
  async (t, { cluster, stage, write, alerts }) => {
    await write({ password: 'new' }, 10)
    const others = [...cluster.processes.values()].filter(({ snapshot }) => !snapshot?.values['password'])
    const counts = []
    for (const failureRate of [1, 0]) {
      for (const { traffic } of others) traffic.failureRate = failureRate
      await stage.wait(failureRate ? 40 : 25)
      counts.push(alerts('pending-fix').length)
    }
    t.deepEqual(counts, [1, 0])
  },
)

for (const [what, failing] of [
  ['an outage of all nodes', () => true],
  ['one bad node of two without the change', (hasChange: boolean, isFirst: boolean) => !hasChange && isFirst],
] as const)
  scenario(`${what} asks for no promotion`, WAVES, async (t, { cluster, stage, write, alerts }) => {
    await write({ password: 'new' }, 40)
    const all = [...cluster.processes.values()]
    const first = all.find(({ snapshot }) => !snapshot?.values['password'])
    for (const one of all)
      if (failing(!!one.snapshot?.values['password'], one === first)) one.traffic.failureRate = 1
    if (first) first.traffic.perSecond *= 3
    await stage.wait(120, () => alerts('pending-fix').length > 0)
    t.deepEqual(alerts('pending-fix'), [])
  })

scenario('the end of a maintenance page asks for no promotion', WAVES, async (t, shop) => {
  const { cluster, stage, write, alerts } = shop
  await stage.request('a maintenance page', (control, caller) =>
    control.changeEntries(
      { path: '/shop', set: { password: 'off' }, remove: [], ignoreRequests: true },
      caller,
    ),
  )
  await stage.wait(1_000)
  rotate(cluster, 'new')
  await write({ password: 'new' }, 120)
  t.deepEqual(alerts('pending-fix'), [])
})
