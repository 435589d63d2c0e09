import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { tempDir } from '../../../../simulations/kit/temp-dir.test.kit.ts'
import { testWith } from '../../../../simulations/kit/test-with.test.kit.ts'
import { sampleAgeQueries } from './sample-ages.ts'

const testWithPromtool = testWith('promtool')

/** By the minute. After minute two, one target restarts without its series and the other stays down. */
const SERIES = {
  'up{instance="restarted"}': '1+0x5',
  'reads{instance="restarted"}': '1+0x5',
  'writes{instance="restarted"}': '1+0x5',
  'errors{instance="restarted"}': '1 1 1 stale',
  'latency{instance="restarted"}': '1 1 1 stale',
  'up{instance="down"}': '1 1 1 0 0 0',
  'served{instance="down"}': '1 1 1 stale',
}
const INFINITE = 999
const AGES = [
  ['sum(rate(errors[5m]))', 'restarted', 10],
  ['avg_over_time(latency[5m])', 'restarted', INFINITE],
  ['sum({__name__=~"reads|writes"})', 'restarted', 10],
  ['rate(served[5m])', 'down', INFINITE],
  ['rate(served[1m])', 'down', INFINITE],
  ['served', 'down', INFINITE],
] as const

testWithPromtool(
  'distinguishes a target that is down from a counter that a restart removed',
  (t, promtool) => {
    const file = join(tempDir(t), 'ages.json')
    const scenario = {
      interval: '1m',
      input_series: Object.entries(SERIES).map(([series, values]) => ({ series, values })),
      promql_expr_test: AGES.map(([query, instance, value]) => ({
        expr: `clamp_max(${sampleAgeQueries(query)[0]}, ${INFINITE})`,
        eval_time: '5m10s',
        exp_samples: [{ labels: `{instance="${instance}"}`, value }],
      })),
    }
    writeFileSync(file, JSON.stringify({ tests: [scenario] }))
    const { status, stdout, stderr } = spawnSync(promtool, ['test', 'rules', file], { encoding: 'utf8' })
    t.is(status, 0, stdout + stderr)
  },
)
