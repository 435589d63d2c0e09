import test from 'ava'
import { harmfulValue } from '../cluster/behaviour.ts'
import { Cluster } from '../cluster/cluster.ts'
import { adminCaller } from '../cluster/simulated-central.ts'
import { Fleet } from '../drills/fleet.ts'
import { platformNodes } from '../drills/platforms.ts'
import { World } from '../world/world.ts'

const ADMIN = adminCaller('admin')

test('the warning after an urgent change outlasts changes, rollbacks and a deploy, and hides no outage', async t => {
  const world = new World('maintenance page')
  const policy = { uses: 'guarded', with: { waves: [1, '100%'], bake: '10s' } } as const
  const cluster = new Cluster(world, {
    groups: [{ name: 'web', sets: ['/web'], policy }],
    nodes: platformNodes('pods', 'web', 2),
  })
  const set = (values: Record<string, string>, urgent = false) =>
    cluster.requestWithRetry(control =>
      control.changeEntries(
        { path: '/web', set: values, remove: [], ...(urgent && { urgent }) },
        { ...ADMIN, message: 'edit' },
      ),
    )
  const seen: string[] = []
  const serve = async (step: string, failureRate: number): Promise<void> => {
    for (const { traffic } of cluster.processes.values()) traffic.failureRate = failureRate
    await cluster.admin.wait(90_000)
    const { items } = await cluster.requestWithRetry(async control =>
      control.alerts({ limit: 9 }, { state: 'raised' }),
    )
    seen.push(`${step}: ${items.flatMap(({ kind }) => (kind.startsWith('failing-') ? kind : [])).join()}`)
  }
  const play = async (): Promise<void> => {
    await cluster.bootstrap()
    await serve('start', 0)
    await set({ page: 'on' }, true)
    await serve('urgent change', 0.3)
    await set({ limit: harmfulValue('bad', 'reject', ['n*']) })
    await serve('rejected change', 0.3)
    await set({ limit: 'good' })
    await serve('ordinary change', 0.3)
    await cluster.requestWithRetry(control => control.rollback('web', undefined, ADMIN))
    await serve('rollback', 0.3)
    const fleet = new Fleet(cluster, 'web')
    for (const like of ['n1', 'n2']) await Promise.all([fleet.add({ like }), fleet.evict(like)])
    await serve('deploy', 0.3)
    await serve('outage', 1)
    await serve('its end', 0.3)
    await serve('recovery', 0)
  }
  let hasEnded = false
  await Promise.all([play().finally(() => (hasEnded = true)), world.run(3_600_000, () => hasEnded)])
  t.deepEqual(seen, [
    'start: ',
    ...['urgent change', 'rejected change', 'ordinary change', 'rollback', 'deploy'].map(
      step => `${step}: failing-after-urgent`,
    ),
    'outage: failing-group',
    'its end: failing-after-urgent',
    'recovery: ',
  ])
})
