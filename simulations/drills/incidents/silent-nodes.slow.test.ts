import test from 'ava'
import type { IncidentStage } from './incident-stage.ts'
import { runIncident } from './run-incident.ts'

const POLICY = { uses: 'guarded', with: { waves: [1, '100%'], bake: '10s', failureBudget: '5%' } } as const

/** Each fault leaves gossip working, and returns its repair. */
const FAULTS = {
  'a lost link'({ cluster }: IncidentStage, node: string): () => void {
    cluster.network.block('central', node)
    return () => cluster.network.unblock('central', node)
  },
  'a hung disk'({ cluster }: IncidentStage, node: string): () => void {
    const { conditions } = cluster.machine(node).files
    const { syncMs } = conditions
    conditions.syncMs = 1e12
    return () => {
      conditions.syncMs = syncMs
      cluster.losePower(node)
      cluster.regainPower(node)
    }
  },
}

for (const [fault, count, restartsCentral] of [
  ['a lost link', 1, true],
  ['a lost link', 2, false],
  ['a hung disk', 1, false],
  ['a hung disk', 2, true],
] as const) {
  const name = `two switches pass ${count} of 4 nodes with ${fault}${restartsCentral ? ', across a restart of central' : ''}`
  test.serial(name, async t => {
    const script = async (stage: IncidentStage): Promise<void> => {
      const repairs = stage.services.slice(0, count).map(one => FAULTS[fault](stage, one.machine.name))
      const services = stage.services.slice(count)
      const first = await stage.write('the first switch', { checkout: 'off' }, { urgent: true })
      await stage.expectValues({ checkout: 'off' }, { services })
      const second = await stage.write('the second switch', { search: 'off' }, { urgent: true })
      if (restartsCentral) {
        stage.cluster.losePower('central')
        stage.cluster.regainPower('central')
      }
      await stage.expectValues({ search: 'off' }, { services, withinS: restartsCentral ? 45 : 20 })
      await stage.wait(30)
      for (const repair of repairs) repair()
      await stage.expectValues({ checkout: 'off', search: 'off' }, { withinS: 60 })
      await stage.wait(10)
      t.deepEqual([stage.stateOf(first), stage.stateOf(second)], ['succeeded', 'succeeded'])
    }
    t.is((await runIncident({ name, policy: POLICY, script })).failure, undefined)
  })
}
