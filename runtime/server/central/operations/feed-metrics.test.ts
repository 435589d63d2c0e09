import test from 'ava'
import { createMetrics } from '../../api/metrics/create-metrics.ts'
import { declare } from '../../../core/leader/engine.test.kit.ts'
import { feedMetrics } from './feed-metrics.ts'
import { absenceInput } from '../link-host/inputs.ts'
import { TestHost } from '../link-host/link-host.test.kit.ts'
import { REGISTRY } from '../../../modules.ts'

test('a node that crashed counts as offline until its group does without it', async t => {
  const world = await TestHost.start()
  const { engine } = world
  await engine.apply(declare('one'))
  await world.join('a', 'web')
  await world.join('b', 'web')
  const metrics = createMetrics('test')
  feedMetrics(metrics, REGISTRY, engine.leader, world.host)
  const nodes = async () => (await metrics.text()).match(/(?<=^konor_nodes\{liveness=").*$/gm)
  await engine.liveness('offline', 'b')
  t.deepEqual(await nodes(), ['alive"} 1', 'offline"} 1'])
  await engine.leader.submit(() => ({ input: absenceInput([{ group: 'web', node: 'b' }]) }))
  t.deepEqual(await nodes(), ['alive"} 1', 'absent"} 1'])
  await world.stop()
})

test('each node counts once in the time to applied or among the refusals, whatever it repeats', async t => {
  const world = await TestHost.start()
  const { engine } = world
  await engine.apply(declare('one'))
  await engine.join('web', 'a', 'b', 'c')
  const metrics = createMetrics('test')
  feedMetrics(metrics, REGISTRY, engine.leader, world.host)
  await engine.apply(declare('two'))
  engine.clock.advanceBy(250)
  await engine.applied('web', 2, 'a')
  await engine.staged('web', 2, 'a')
  await engine.applied('web', 2, 'a')
  engine.programs.set('b', [])
  await engine.applied('web', 2, 'b')
  await engine.rejected('web', 2, 'c', 'c')
  t.deepEqual((await metrics.text()).match(/^konor_(time_to_applied_seconds_[sc]|rollout_refusals).*$/gm), [
    'konor_rollout_refusals_total 1',
    'konor_time_to_applied_seconds_sum 0.25',
    'konor_time_to_applied_seconds_count 1',
  ])
  await world.stop()
})

test('the counters of all job kinds exist before their first event', async t => {
  const world = await TestHost.start()
  const metrics = createMetrics('test')
  feedMetrics(metrics, REGISTRY, world.engine.leader, world.host)
  const text = await metrics.text()
  t.regex(text, /^konor_jobs_total\{kind="deploy",state="failed"\} 0$/m)
  t.regex(text, /^konor_alert_deliveries_total\{outcome="failed"\} 0$/m)
  await world.stop()
})
