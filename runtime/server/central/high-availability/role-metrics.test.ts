import test from 'ava'
import { tempDir } from '../../../../simulations/kit/temp-dir.test.kit.ts'
import type { Anomaly } from '../../../monitoring/health/anomalies/anomaly.ts'
import { HealthFleet } from '../../../monitoring/health/health-fleet.ts'
import { createMetrics } from '../../api/metrics/create-metrics.ts'
import { declare } from '../../../core/leader/core.test.kit.ts'
import { silentLogger } from '../../../lib/ports/logger.ts'
import { centralAnalytics } from '../central-analytics.ts'
import { ADMIN, KEYS, TestCentrals } from '../centrals.test.kit.ts'
import type { Closers } from '../compose-options.ts'
import { feedRoleMetrics } from './role-metrics.ts'

test('a former leader stops reporting cluster gauges', async t => {
  const centrals = new TestCentrals()
  const { replica } = centrals.start('central-1')
  await centrals.until('it leads', () => replica.role === 'leads')
  await replica.control?.apply([{ file: 'web.yaml', text: declare('one') }], {}, ADMIN)

  const metrics = createMetrics('test')
  const position = () => replica.position
  const gauges = async (): Promise<readonly string[]> => {
    const lines = (await metrics.text()).split('\n')
    return lines.filter(line => /^konor_(leader|groups|anomalies|links|journal_epoch)\b/.test(line))
  }
  const closers: Closers = []
  const options = { dataDir: tempDir(t), logger: silentLogger }
  const { onStarted } = await centralAnalytics(options, KEYS, metrics, closers)
  const anomaly: Anomaly = {
    kind: 'silent-group',
    subject: 'group/web',
    severity: 'critical',
    summary: '',
    evidence: {},
  }
  const endAnalytics = onStarted?.(new HealthFleet(centrals.clock), {
    raised: [anomaly],
    stop: async () => {},
  })
  const endRole = feedRoleMetrics(metrics, replica.composed, position)
  t.deepEqual((await gauges()).toSorted(), [
    'konor_anomalies{kind="silent-group"} 1',
    'konor_groups{state="steady"} 1',
    'konor_journal_epoch 1',
    'konor_leader 1',
    'konor_links 0',
  ])
  endRole()
  endAnalytics?.()
  for (const where of [() => undefined, position]) {
    const end = feedRoleMetrics(metrics, undefined, where)
    t.deepEqual((await gauges()).toSorted(), ['konor_journal_epoch 1', 'konor_leader 0', 'konor_links 0'])
    end()
  }
  for (const closeOne of closers) await closeOne()
  await replica.close()
})
