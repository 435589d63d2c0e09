import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { tempDir } from '../../../../simulations/kit/temp-dir.test.kit.ts'
import { testWith } from '../../../../simulations/kit/test-with.test.kit.ts'
import { extremeAgeQueries, nodeAgeQueries, selectorAgesOf } from './sample-ages.ts'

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
/** Whether the target `restarted` rightly has no series. */
const ABSENCES = [
  ['rate(served[1m])', true],
  ['1 / sum(rate(served[1m]))', false],
  ['(1 / rate(served[1m])) >= -Inf', true],
  ['served', false],
] as const

testWithPromtool(
  'distinguishes a target that is down from a counter that a restart removed',
  (t, promtool) => {
    const file = join(tempDir(t), 'ages.json')
    const scenario = {
      interval: '1m',
      input_series: Object.entries(SERIES).map(([series, values]) => ({ series, values })),
      promql_expr_test: [
        ...AGES.map(([query, instance, value]) => ({
          expr: `clamp_max(${extremeAgeQueries(selectorAgesOf(query)[0]?.samples ?? '')[0]}, ${INFINITE})`,
          eval_time: '5m10s',
          exp_samples: [{ labels: `{instance="${instance}"}`, value }],
        })),
        ...ABSENCES.map(([query, isRight]) => ({
          expr: nodeAgeQueries(selectorAgesOf(query)[0]?.absences ?? '', ['restart', 'restarted', 'down'])[0],
          eval_time: '5m10s',
          exp_samples: [isRight ? { labels: '{name="restarted"}', value: 10 } : { labels: '{}', value: 0 }],
        })),
      ],
    }
    writeFileSync(file, JSON.stringify({ tests: [scenario] }))
    const { status, stdout, stderr } = spawnSync(promtool, ['test', 'rules', file], { encoding: 'utf8' })
    t.is(status, 0, stdout + stderr)
  },
)
