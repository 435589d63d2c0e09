import test from 'ava'
import type { GroupView } from '../../runtime/core/contract/views.ts'
import { CrashCluster } from '../crash/crash-cluster.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'

/** Progressive policies with short timeouts. */
const POLICIES = {
  gradual: { waves: [1, '100%'], bake: '2s' },
  canary: { cohort: 1, bake: '2s', then: 'eventual' },
  constrained: { every: '1s', then: { uses: 'gradual', with: { waves: [1, '100%'], bake: '2s' } } },
} as const

/**
 * The policies differ only in their statecharts, which the default simulator run covers. Process and disk behaviour is
 * the same.
 */
const played =
  process.env['KONOR_TEST'] === 'full' ? Object.entries(POLICIES) : [['gradual', POLICIES.gradual] as const]

for (const [uses, options] of played)
  test.serial(
    `${uses}: after central is killed mid-wave, a good value commits and a bad one rolls back`,
    async t => {
      t.timeout(2 * 60_000)
      const groups = [{ name: 'web', uses, with: options }]
      const cluster = await CrashCluster.start(t, { groups, processesPerNode: 1 })
      const { control, central, readers } = cluster
      const before = (await control.group('web')).committed?.revision ?? 0
      const written = control.put('web/limit', 1)
      const reached = async (): Promise<GroupView | undefined> => {
        const group = await control.group('web')
        return group.rollout?.wave?.applied === 1 ? group : undefined
      }
      await pollUntil('the first node has applied it', reached)
      await central.restart()
      t.is((await control.group('web')).committed?.revision, before, 'no other node has it yet')
      t.is((await written)?.state, 'succeeded')
      await cluster.converged()

      const refused = await control.put('web/behave', 'reject')
      t.is(refused?.state, 'failed')
      await cluster.converged()
      const revision = refused?.groups[0]?.revision ?? 0
      const saw = readers.filter(reader =>
        cluster.observationsOf(reader).some(one => one.revision === revision - 1),
      )
      t.is(saw.length, 1, 'it reached only the first node')
      t.deepEqual(await control.effective('web'), { generation: 0, limit: 1 })
    },
  )
