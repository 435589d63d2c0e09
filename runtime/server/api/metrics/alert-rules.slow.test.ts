import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { tempDir } from '../../../../simulations/kit/temp-dir.test.kit.ts'
import { testWith } from '../../../../simulations/kit/test-with.test.kit.ts'

const testWithPromtool = testWith('promtool')

/** Three centrals, by the minute. The leader fails after minute five, and no central takes over before minute ten. */
const SCENARIO = (rules: string) => `
rule_files: [${JSON.stringify(rules)}]
tests:
  - interval: 1m
    input_series:
      - { series: 'konor_leader{instance="a"}', values: '1x5 stale' }
      - { series: 'konor_leader{instance="b"}', values: '0x10 1x5' }
      - { series: 'konor_journal_writable{instance="a"}', values: '1x15' }
      - { series: 'konor_journal_writable{instance="b"}', values: '1x10 0x5' }
      - { series: 'konor_nodes{liveness="absent"}', values: '3x15' }
      - { series: 'konor_nodes{liveness="offline"}', values: '0x15' }
      - { series: 'konor_log_storage_bytes{of="server"}', values: '10+5x15' }
      - { series: 'konor_log_storage_max_bytes{of="server"}', values: '100x15' }
    alert_rule_test:
      - { eval_time: 10m, alertname: KonorLogStorageLow }
      - eval_time: 15m
        alertname: KonorLogStorageLow
        exp_alerts: [{ exp_annotations: { summary: 'NATS storage is more than 75% full. \`/health/ready\` shows the usage.' } }]
      - { eval_time: 5m, alertname: KonorNobodyLeads }
      - eval_time: 8m
        alertname: KonorNobodyLeads
        exp_alerts: [{ exp_annotations: { summary: 'The cluster has no leader. Rollouts are stopped, and processes keep their current values.' } }]
      - { eval_time: 13m, alertname: KonorNobodyLeads }
      - { eval_time: 10m, alertname: KonorJournalRefusesWrites }
      - eval_time: 13m
        alertname: KonorJournalRefusesWrites
        exp_alerts:
          - exp_labels: { instance: b }
            exp_annotations: { summary: 'b cannot write to the journal. Check its disk and the NATS servers.' }
      - { eval_time: 15m, alertname: KonorNodesOffline }
  - interval: 1m
    input_series: [{ series: 'konor_nodes{liveness="alive"}', values: '_x5' }]
    alert_rule_test:
      - eval_time: 3m
        alertname: KonorNobodyLeads
        exp_alerts: [{ exp_annotations: { summary: 'The cluster has no leader. Rollouts are stopped, and processes keep their current values.' } }]
  - interval: 1m
    input_series:
      - { series: 'konor_backup_known{instance="a"}', values: '1x70' }
      - { series: 'konor_backup_known{instance="b"}', values: '0x70' }
      - { series: 'konor_backup_age_seconds{instance="a"}', values: '777600x10 0x10' }
      - { series: 'konor_certificate_remaining_seconds{instance="a",of="nats-ca"}', values: '864000x10' }
      - { series: 'konor_certificate_age_seconds{instance="a",of="nats-ca"}', values: '6912000x10' }
      - { series: 'konor_certificate_remaining_seconds{instance="b"}', values: '432000x10' }
      - { series: 'konor_certificate_age_seconds{instance="b"}', values: '86400x10' }
      - { series: 'konor_disk_free_bytes{instance="a"}', values: '1073741824x10' }
      - { series: 'konor_disk_size_bytes{instance="a"}', values: '1e11x10' }
      - { series: 'konor_disk_free_bytes{instance="b"}', values: '1073741824x10' }
      - { series: 'konor_disk_size_bytes{instance="b"}', values: '2e9x10' }
      - { series: 'konor_heap_used_bytes{instance="a"}', values: '800x10' }
      - { series: 'konor_heap_limit_bytes{instance="a"}', values: '1000x10' }
      - { series: 'konor_heap_used_bytes{instance="b"}', values: '700x10' }
      - { series: 'konor_heap_limit_bytes{instance="b"}', values: '1000x10' }
      - { series: 'konor_agent_disk_free_bytes{instance="n1"}', values: '1048576x10' }
      - { series: 'konor_agent_disk_size_bytes{instance="n1"}', values: '2e9x10' }
      - { series: 'konor_agent_group_stale_seconds{instance="n1",group="web"}', values: '0+60x15 0x5' }
    alert_rule_test:
${fires('8m', 'KonorBackupOld', 'instance: a', 'The last backup of a is 9d 0h 0m 0s old.')}
      - { eval_time: 15m, alertname: KonorBackupOld }
${fires('65m', 'KonorBackupNotKnown', 'instance: b', 'b has no record of a backup. Run `konor backup FILE`.')}
${fires('8m', 'KonorCertificateExpires', 'instance: a, of: nats-ca', 'The `nats-ca` certificate of a expires soon or has expired.')}
${fires('8m', 'KonorDiskLow', 'instance: a', 'a has 1GiB of free disk space left.')}
${fires('8m', 'KonorHeapNearlyFull', 'instance: a', 'a uses 80% of its heap. Give it more memory.')}
${fires('8m', 'KonorAgentDiskLow', 'instance: n1', 'n1 has 1MiB of free disk space left.')}
${fires('12m', 'KonorAgentStale', 'instance: n1, group: web', 'n1 may serve stale values for group web. Check the agent log.')}
      - { eval_time: 18m, alertname: KonorAgentStale }
  # Central a restarts, b fails, and c is removed. A NATS server restarts, and later fails.
  - interval: 1m
    input_series:
      - { series: 'konor_leader{instance="a"}', values: '1 stale _ 1x15' }
      - { series: 'up{instance="a"}', values: '1 0 0 1x15' }
      - { series: 'konor_leader{instance="b"}', values: '0x5 stale' }
      - { series: 'up{instance="b"}', values: '1x5 0x10' }
      - { series: 'konor_leader{instance="c"}', values: '0 stale' }
      - { series: 'up{instance="c"}', values: '1 0 stale' }
      - { series: 'up{instance="unrelated"}', values: '0x15' }
      - { series: 'konor_anomalies{kind="lost-central"}', values: '_x8 1x8' }
      - { series: 'konor_log_servers{state="away"}', values: '0 1 1 0 0 1x10' }
    alert_rule_test:
      - { eval_time: 2m, alertname: KonorCentralDown }
      - { eval_time: 2m, alertname: KonorLogReplicaLost }
${fires('14m', 'KonorCentralDown', 'instance: b', 'The central b does not respond.')}
${fires('14m', 'KonorCentralLost', '', 'A central stopped unexpectedly or cannot reach NATS. `konor get alerts` names it.')}
${fires('14m', 'KonorLogReplicaLost', '', 'A NATS server has no current replica of the journal. `/health/ready` names it.')}
`

/** Expects exactly one instance of the alert at this time. */
function fires(at: string, name: string, labels: string, summary: string): string {
  const alert = `{ exp_labels: { ${labels} }, exp_annotations: { summary: '${summary}' } }`
  return `      - { eval_time: ${at}, alertname: ${name}, exp_alerts: [${alert}] }`
}

testWithPromtool("the guide's alerts fire on failures and clear on recovery", (t, promtool) => {
  const scenarioFile = join(tempDir(t), 'story.yaml')
  writeFileSync(scenarioFile, SCENARIO(resolve('docs/guides/prometheus.rules.yaml')))
  t.notThrows(() => execFileSync(promtool, ['test', 'rules', scenarioFile], { encoding: 'utf8' }))
})
