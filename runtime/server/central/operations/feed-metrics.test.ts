import test from 'ava'
import { createMetrics } from '../../api/metrics/create-metrics.ts'
import { declare } from '../../../core/leader/core.test.kit.ts'
import { feedMetrics } from './feed-metrics.ts'
import { absenceInput } from '../link-host/inputs.ts'
import { TestHost } from '../link-host/link-host.test.kit.ts'
import { REGISTRY } from '../../../modules.ts'

test('a crashed node counts as offline until its group marks it absent', async t => {
  const world = await TestHost.start()
  const { core } = world
  await core.apply(declare('one'))
  await world.join('a', 'web')
  await world.join('b', 'web')
  const metrics = createMetrics('test')
  feedMetrics(metrics, REGISTRY, core.leader, world.host)
  const nodes = async () => (await metrics.text()).match(/(?<=^konor_nodes\{liveness=").*$/gm)
  await core.liveness('offline', 'b')
  t.deepEqual(await nodes(), ['alive"} 1', 'offline"} 1'])
  await core.leader.submit(() => ({ input: absenceInput([{ group: 'web', node: 'b' }]) }))
  t.deepEqual(await nodes(), ['alive"} 1', 'absent"} 1'])
  await world.stop()
})

test('each node counts once in time to applied or in rejections, despite repeated reports', async t => {
  const world = await TestHost.start()
  const { core } = world
  await core.apply(declare('one'))
  await core.join('web', 'a', 'b', 'c')
  const metrics = createMetrics('test')
  feedMetrics(metrics, REGISTRY, core.leader, world.host)
  await core.apply(declare('two'))
  core.clock.advanceBy(250)
  await core.applied('web', 2, 'a')
  await core.staged('web', 2, 'a')
  await core.applied('web', 2, 'a')
  core.programs.set('b', [])
  await core.applied('web', 2, 'b')
  await core.rejected('web', 2, 'c', 'c')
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
  feedMetrics(metrics, REGISTRY, world.core.leader, world.host)
  const text = await metrics.text()
  t.regex(text, /^konor_jobs_total\{kind="deploy",state="failed"\} 0$/m)
  t.regex(text, /^konor_alert_deliveries_total\{outcome="failed"\} 0$/m)
  await world.stop()
})
