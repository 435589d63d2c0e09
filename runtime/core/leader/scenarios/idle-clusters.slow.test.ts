// Each host stands for a cluster, and its process for `kube-sync`.

import test, { type ExecutionContext } from 'ava'
import { jobAddress } from '../../../../actors/domain/addresses.ts'
import type { ProgramStatus } from '../../../../agent/groups/group-service.ts'
import { blockedSyncs } from '../../../monitoring/health/blocked-syncs.ts'
import { untestedServiceNotes } from '../../../server/central/reads/untested-services.ts'
import { isInState } from '../../kernel/actor-record.ts'
import { type Host, LivingFleet } from './living-fleet.test.kit.ts'
import { gradualWith, MINUTE_MS } from './lost-nodes.test.kit.ts'

const IDLE = { idle: true } as const
const PAUSED = { paused: true, blocked: true } as const

async function start(t: ExecutionContext, size: number, policy: object) {
  const fleet = await LivingFleet.start(policy, 0, { processes: ['web'] })
  t.teardown(() => fleet.core.stop())
  while (fleet.hosts.length < size) await fleet.join({ ring: String(fleet.hosts.length) })
  return { fleet, host: fleet.hosts[0] ?? t.fail() }
}

async function report(fleet: LivingFleet, host: Host, fields: Partial<ProgramStatus>): Promise<void> {
  const status = { state: 'running', said: undefined, ...fields } as const
  for (const registration of host.running.values()) host.agent.send({ type: 'STATUS', registration, status })
  await fleet.sync()
}

const hasState = ({ core }: LivingFleet, job: string, state: 'failed' | 'succeeded'): boolean =>
  isInState(core.record(jobAddress(job)), state)

for (const first of [1, { where: { ring: '0' } }]) {
  const policy = gradualWith({ waves: [first, '100%'], bake: '1m' })

  test(`an idle cluster does not satisfy the wave ${JSON.stringify(first)}`, async t => {
    const { fleet, host } = await start(t, 4, policy)
    for (const one of fleet.hosts.slice(0, 2)) await report(fleet, one, IDLE)
    await fleet.write()
    t.is(fleet.updated.filter(one => fleet.hosts.indexOf(one) >= 2).length, 1)
    t.is(await fleet.finish(5 * MINUTE_MS), 'committed')
    t.true(fleet.updated.includes(host))
  })
}

for (const [first, updated, outcome] of [
  [1, 2, 'committed'],
  ['100%', 3, 'committed'],
  [{ where: { ring: '0' } }, 1, 'pending'],
] as const)
  test(`the wave ${JSON.stringify(first)} needs a cluster with pods if a member becomes idle`, async t => {
    const { fleet } = await start(t, 3, gradualWith({ waves: [first, '100%'], bake: '1m' }))
    await fleet.write()
    await fleet.run(MINUTE_MS / 2)
    for (const one of fleet.updated.slice(0, 2)) await report(fleet, one, IDLE)
    await fleet.run(MINUTE_MS - 10_000)
    t.is(fleet.updated.length, updated)
    t.is(await fleet.finish(5 * MINUTE_MS), outcome)
  })

for (const when of ['before', 'during'])
  test(`a change commits untested if the only cluster becomes idle ${when} it`, async t => {
    const { fleet, host } = await start(t, 1, gradualWith({ waves: ['100%'], bake: '1m' }))
    if (when === 'before') await report(fleet, host, IDLE)
    await fleet.write()
    await report(fleet, host, IDLE)
    t.is(await fleet.finish(5 * MINUTE_MS), 'committed')
    t.deepEqual(untestedServiceNotes(fleet.core.leader.view, fleet.core.job(fleet.rollout.job)), [
      'untested: web on host-1 in living, because its workloads run no pod',
    ])
  })

test('a cluster that becomes idle after the commit has tested the change', async t => {
  const { fleet, host } = await start(t, 1, gradualWith({ waves: ['100%'], bake: '1m' }))
  await fleet.write()
  await fleet.finish(5 * MINUTE_MS)
  await fleet.run(MINUTE_MS)
  await report(fleet, host, IDLE)
  t.deepEqual(untestedServiceNotes(fleet.core.leader.view, fleet.core.job(fleet.rollout.job)), [])
})

for (const untested of ['warn', 'pause'])
  test(`an idle upstream cluster tests no key under after.untested: ${untested}`, async t => {
    const { fleet, host } = await start(t, 1, { uses: 'eventual' })
    const spec = {
      sets: ['/living'],
      policy: 'eventual',
      after: { groups: ['living'], soak: '1m', untested },
    }
    const group = { apiVersion: 'konorkestra/v1', kind: 'Group', metadata: { name: 'prod' }, spec }
    await fleet.core.apply(JSON.stringify(group))
    await fleet.run(2 * MINUTE_MS)
    await report(fleet, host, IDLE)
    await fleet.write()
    t.deepEqual(fleet.core.job(fleet.rollout.job).plan?.order?.[0]?.untested, ['value'])
    await fleet.run(10 * MINUTE_MS)
    t.is(hasState(fleet, fleet.rollout.job, 'succeeded'), untested === 'warn')
  })

for (const policy of [{ uses: 'gradual', with: { failureBudget: 1 } }, { uses: 'strong' }])
  for (const size of [1, 2])
    test(`a paused workload fails an urgent job in ${size} ${policy.uses} clusters, and the change stays`, async t => {
      const { fleet, host } = await start(t, size, policy)
      for (const one of fleet.hosts) one.silent.add('web')
      for (let count = 0; count < 2; count++) {
        await fleet.write('/living', { urgent: true, onFailure: 'rollback-all' })
        t.is(fleet.core.job(fleet.rollout.job).finishedAtMs, null)
        await report(fleet, host, PAUSED)
        fleet.hosts[1]?.silent.clear()
        await fleet.run(15 * MINUTE_MS)
        fleet.hosts[1]?.silent.add('web')
        t.true(hasState(fleet, fleet.rollout.job, 'failed'))
        t.regex(fleet.core.job(fleet.rollout.job).reason ?? '', /paused workload on host-1 keeps/)
        t.is(fleet.core.group('living').committed?.revision, fleet.revision)
        t.deepEqual(fleet.updated, fleet.hosts)
      }
    })

test('a paused workload fails an undo, which stays committed', async t => {
  const { fleet, host } = await start(t, 2, { uses: 'eventual' })
  await fleet.write()
  host.silent.add('web')
  const undo = await fleet.core.undo(fleet.rollout.job)
  await fleet.sync()
  await report(fleet, host, PAUSED)
  t.true(hasState(fleet, undo, 'failed'))
  t.like(fleet.core.job(undo), { outcomes: [{ outcome: 'committed' }], pausedNodes: [{ nodes: ['host-1'] }] })
})

test('a lasting error of kube-sync raises a warning with its text', async t => {
  const { fleet, host } = await start(t, 1, { uses: 'eventual' })
  const summaries = () =>
    blockedSyncs(fleet.core.clock)
      .evaluate(fleet.core.leader.view)
      ?.map(one => one.summary)
  const registration = {
    group: 'living',
    process: 'kube-sync',
    instance: 'a',
    pid: 2,
    prepare: false,
    slow: true,
  } as const
  host.running.set('kube-sync', registration)
  host.agent.register(registration)
  await fleet.sync()
  await report(fleet, host, { state: 'stale', said: 'Kubernetes: 403' })
  t.deepEqual(summaries(), [])
  await fleet.run(MINUTE_MS)
  t.deepEqual(summaries(), ['living: kube-sync on host-1 cannot deliver changes: Kubernetes: 403'])
  await report(fleet, host, {})
  t.deepEqual(summaries(), [])
})
