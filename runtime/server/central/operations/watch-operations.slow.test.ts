import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createServer } from 'node:tls'
import test, { type ExecutionContext } from 'ava'
import { selfSigned } from '../../../../simulations/kit/self-signed.test.kit.ts'
import { tempDir } from '../../../../simulations/kit/temp-dir.test.kit.ts'
import { testWith } from '../../../../simulations/kit/test-with.test.kit.ts'
import { createMetrics } from '../../api/metrics/create-metrics.ts'
import { renewCertificate } from '../../api/renew-certificate.ts'
import { silentLogger } from '../../../lib/ports/logger.ts'
import type { DiskSpace } from '../../../lib/ports/node/node-disk.ts'
import { VirtualClock } from '../../../lib/ports/virtual-clock.ts'
import { recordBackup } from './last-backup.ts'
import { type OperationsOptions, watchOperations } from './watch-operations.ts'

const testWithOpenssl = testWith('openssl')
const HOUR_MS = 3_600_000
const GIBIBYTE = 2 ** 30

function setUp(
  t: ExecutionContext,
  more: Partial<OperationsOptions> = {},
  space?: () => DiskSpace | undefined,
) {
  const options = { dataDir: tempDir(t), clock: new VirtualClock(), logger: silentLogger, ...more }
  const metrics = createMetrics('1')
  const { conditions, tls } = watchOperations(options, metrics, 'in-data-directory', space)
  return {
    ...options,
    tls,
    findings: (kind: string) => conditions.find(one => one.kind === kind)?.evaluate()?.length,
    async level(name: string) {
      const [, value] = new RegExp(`^${name}(?:\\{.*\\})? (.*)$`, 'm').exec(await metrics.text()) ?? []
      return value === undefined ? undefined : Number(value)
    },
  }
}

test('backup age is reported only after a backup, and alerts only when the backup is old', async t => {
  const clock = new VirtualClock()
  const { dataDir, findings, level: gauge } = setUp(t, { clock, backupAgeMsMax: HOUR_MS })
  const seen = async () => [
    await gauge('konor_backup_known'),
    await gauge('konor_backup_age_seconds'),
    findings('old-backup'),
  ]
  clock.advanceBy(2 * HOUR_MS)
  t.deepEqual(await seen(), [0, undefined, 0])
  recordBackup(dataDir, clock.wallMs())
  clock.advanceBy(HOUR_MS)
  t.deepEqual(await seen(), [1, 3_600, 0])
  clock.advanceBy(1_000)
  t.deepEqual(await seen(), [1, 3_601, 1])
  writeFileSync(join(dataDir, 'last-backup'), '1')
  t.deepEqual(await seen(), [0, undefined, 0])
})

test('a low disk alert needs both a low share and low bytes, and does not flap at the threshold', async t => {
  let space: DiskSpace | undefined
  const { findings, level: gauge } = setUp(t, {}, () => space)
  const at = (free: number, size: number) => {
    space = { freeBytes: free * GIBIBYTE, sizeBytes: size * GIBIBYTE }
    return findings('low-disk')
  }
  t.deepEqual(
    [at(50, 1_000), at(0.5, 1), at(1.9, 1_000), at(2.1, 1_000), at(0.05, 1)],
    [0, 0, 1, undefined, 1],
  )
  t.is(await gauge('konor_disk_size_bytes'), GIBIBYTE)
  space = undefined
  t.deepEqual([await gauge('konor_disk_free_bytes'), findings('low-disk')], [undefined, undefined])
})

testWithOpenssl('the expiry check uses the served certificate, not the files', async (t, openssl) => {
  const directory = tempDir(t)
  const [short, long] = [selfSigned(openssl, directory, 'short'), selfSigned(openssl, directory, 'long', 90)]
  let files = { cert: long.cert, key: short.key }
  const clock = new VirtualClock()
  clock.advanceBy(Date.now() - clock.wallMs())
  const { tls, findings, level: gauge } = setUp(t, { clock, tls: { ...short, reread: () => files } })
  t.is(findings('expiring-certificate'), 0, 'it lives for a day, and is new')
  clock.advanceBy(25 * HOUR_MS)
  t.teardown(renewCertificate(createServer(short), tls ?? short, { clock, logger: silentLogger }))
  clock.advanceBy(60_000)
  t.is(findings('expiring-certificate'), 1)
  t.true(((await gauge('konor_certificate_remaining_seconds')) ?? 0) < 0)
  files = long
  clock.advanceBy(60_000)
  t.is(findings('expiring-certificate'), 0)
  t.true(((await gauge('konor_certificate_remaining_seconds')) ?? 0) > 0)
})
