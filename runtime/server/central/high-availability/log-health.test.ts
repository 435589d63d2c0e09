import { setImmediate as nextTurn } from 'node:timers/promises'
import test from 'ava'
import { createMetrics } from '../../api/metrics/create-metrics.ts'
import { natsSizeBytes } from '../../../journal/jetstream/log-storage.ts'
import type { LogStatus } from '../../../journal/jetstream/log-watch.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { silentLogger } from '../../../lib/ports/logger.ts'
import { VirtualClock } from '../../../lib/ports/virtual-clock.ts'
import { LogHealth, StorageWatch } from './log-health.ts'

test('low storage causes one warning, which lasts until usage drops well below the threshold', async t => {
  const [clock, metrics] = [new VirtualClock(), createMetrics('test')]
  const warnings: string[] = []
  const logger = { ...silentLogger, warn: (_: object, message: string) => void warnings.push(message) }
  let usedBytes: number | undefined
  const read = async () =>
    usedBytes === undefined ? undefined : [{ of: 'server', usedBytes, maxBytes: 100 } as const]
  const watch = new StorageWatch({ read, clock, logger, metrics })
  const alerts: (number | undefined)[] = []
  for (usedBytes of [undefined, 50, 80, undefined, 72, 80, 60]) {
    clock.step()
    await nextTurn()
    alerts.push(watch.condition.evaluate({} as StateView)?.length)
  }
  t.deepEqual(alerts, [undefined, 0, 1, 1, 1, 1, 0])
  t.is(warnings.length, 1)
  t.regex(warnings[0] ?? '', /running low.*80 %/)
  t.regex(await metrics.text(), /^konor_log_storage_bytes\{of="server"\} 60$/m)
  watch.stop()
  t.is(clock.pending, 0)
})

test('a full count is withheld after a server restart, and only a lasting loss of a stream stops central', async t => {
  const clock = new VirtualClock()
  const codes: string[] = []
  let status: LogStatus = { hasQuorum: true, detail: '3 of 3', servers: { there: 3, away: 0 } }
  let restartServer = (): void => {}
  const health = new LogHealth({
    service: {
      status: async () => status,
      usage: async () => undefined,
      writeFailure: undefined,
      watchPermissions: () => ({ missing: [], stop() {} }),
      watchServers: async onChange => void (restartServer = onChange),
    },
    serverBytesMax: undefined,
    clock,
    logger: silentLogger,
    metrics: createMetrics('test'),
    onDenied() {},
    onMissing: ({ code }) => void codes.push(code),
  })
  const checkAfter = async (seconds: number) => {
    for (let second = 0; second < seconds; second++) {
      clock.advanceBy(1_000)
      await nextTurn()
    }
    return health.checks(true)[0]
  }
  restartServer()
  t.regex((await checkAfter(1))?.detail ?? '', /counting/)
  t.like(await checkAfter(5), { ok: true, detail: '3 of 3' })
  status = { hasQuorum: false, detail: 'gone', isMissing: true }
  t.like(await checkAfter(3), { ok: false })
  t.deepEqual(codes, [])
  await checkAfter(20)
  t.deepEqual(codes, ['KONOR_JOURNAL_LOST'])
})

test('sizes are parsed as NATS parses them', t => {
  t.deepEqual(['7', '2K', '2KB', '3G', '3GiB'].map(natsSizeBytes), [7, 2_000, 2_048, 3e9, 3 * 2 ** 30])
  for (const text of ['0', '-1', '1.5GB', '50 GB', 'much'])
    t.throws(() => natsSizeBytes(text), { code: 'KONOR_CLI_USAGE' })
})
