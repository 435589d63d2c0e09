import { writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { execFileSync } from 'node:child_process'
import { createServer } from 'node:tls'
import test, { type ExecutionContext } from 'ava'
import { type NatsSettings, startNats } from '../../../../simulations/kit/nats-servers.test.kit.ts'
import { pollUntil } from '../../../../simulations/kit/poll-until.test.kit.ts'
import { type SelfSigned, selfSigned } from '../../../../simulations/kit/self-signed.test.kit.ts'
import { tempDir } from '../../../../simulations/kit/temp-dir.test.kit.ts'
import { testWith } from '../../../../simulations/kit/test-with.test.kit.ts'
import { natsAddressOf } from '../../../journal/jetstream/nats-address.ts'
import { NatsCertificates } from '../../../journal/jetstream/nats-certificates.ts'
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
    summary: (kind: string) => conditions.find(one => one.kind === kind)?.evaluate()?.[0]?.summary ?? '',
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

/** Issues or renews a server's certificate, and returns the settings that use it. */
function issue(ca: SelfSigned, name: string, days: number): NatsSettings {
  const { certFile, keyFile } = selfSigned('openssl', dirname(ca.certFile), name)
  const request = execFileSync('openssl', ['req', '-new', '-key', keyFile, '-subj', '/CN=localhost'])
  const issuer = ['-CA', ca.certFile, '-CAkey', ca.keyFile, '-CAcreateserial', '-days', String(days)]
  execFileSync('openssl', ['x509', '-req', '-out', certFile, ...issuer], { input: request, stdio: 'pipe' })
  return { others: `tls { cert_file: "${certFile}", key_file: "${keyFile}" }` }
}

testWith('nats-server')(
  'a NATS certificate that expired before the start raises the alert',
  async (t, nats) => {
    const ca = selfSigned('openssl', tempDir(t), 'ca', 100)
    const { url } = await startNats(t, nats, 1, issue(ca, 'a', 0))
    const clock = new VirtualClock()
    const address = natsAddressOf(url, { name: undefined, tlsCaFile: ca.certFile })
    const certificates = new NatsCertificates(address, { clock, logger: silentLogger })
    t.teardown(() => certificates.stop())
    const { findings, summary } = setUp(t, { clock, natsCertificates: () => certificates.list() })
    await pollUntil('the server was checked', () => findings('expiring-certificate') !== undefined)
    t.regex(summary('expiring-certificate'), /^the certificate of NATS at/)
  },
)

testWith('nats-server')('each certificate of NATS raises the alert until it is renewed', async (t, nats) => {
  const directory = tempDir(t)
  const ca = selfSigned('openssl', directory, 'ca', 100)
  const [first, second] = [
    await startNats(t, nats, 1, issue(ca, 'a', 365)),
    await startNats(t, nats, 1, issue(ca, 'b', 3)),
  ]
  const client = selfSigned('openssl', directory, 'client', 2)
  const access = { tlsCaFile: ca.certFile, tlsCertFile: client.certFile, tlsKeyFile: client.keyFile }
  const address = natsAddressOf(`${first.url},${second.url}`, { name: undefined, ...access })
  const clock = new VirtualClock()
  clock.advanceBy(Date.now() - clock.wallMs())
  const certificates = new NatsCertificates(address, { clock, logger: silentLogger })
  t.teardown(() => certificates.stop())
  const { findings, summary, level } = setUp(t, { clock, natsCertificates: () => certificates.list() })
  const kind = 'expiring-certificate'
  t.is(findings(kind), undefined, 'a central that has just started clears no alert')
  await pollUntil('the certificates are known', () => findings(kind) === 0)

  clock.advanceBy(60 * HOUR_MS)
  t.regex(summary(kind), /NATS client certificate/)
  selfSigned('openssl', directory, 'client', 365)
  t.true(summary(kind).startsWith(`the certificate of NATS at ${address.servers[1]} `))
  const remaining = await level('konor_certificate_remaining_seconds(?=\\{of="nats-server")')
  t.is(Math.round((remaining ?? 0) / 3_600), 12)

  issue(ca, 'b', 365)
  second.servers[0]?.reconfigure(settings => settings)
  await pollUntil('the alert clears', () => {
    clock.advanceBy(60_000)
    return findings(kind) === 0
  })
  clock.advanceBy(90 * 24 * HOUR_MS)
  t.regex(summary(kind), /^a CA certificate of NATS/)
})

test('the heap alert precedes the abort of a real process, ignores garbage, and clears', t => {
  const program = `
    const { watchOperations } = await import('${new URL('watch-operations.js', import.meta.url)}')
    const metrics = { onScrape() {} }
    const { conditions } = watchOperations({ dataDir: '.' }, metrics, 'on-log-service')
    const heap = conditions.find(one => one.kind === 'low-memory')
    const settle = async () => { for (const _ of [1, 2]) await new Promise(setImmediate) }
    const mebibytes = count => Array.from({ length: 256 * count }, () => new Array(512).fill(0.5))
    const seen = []
    const keep = async count => {
      globalThis.kept = undefined
      globalThis.kept = mebibytes(count)
      gc()
      await settle()
      seen.push(heap.evaluate()?.[0]?.summary.replace(/uses \\d+/, 'uses N') ?? 'none')
    }
    await keep(10)
    globalThis.kept = mebibytes(65)
    globalThis.kept = undefined
    seen.push(heap.evaluate()?.length)
    await keep(75)
    await keep(10)
    console.log(JSON.stringify(seen))`
  const flags = ['--max-old-space-size=100', '--expose-gc', '--input-type=module', '--eval', program]
  t.deepEqual(JSON.parse(execFileSync(process.execPath, flags, { encoding: 'utf8' })), [
    'none',
    0,
    'the leader uses N of 100 MiB of its heap, and aborts at that limit',
    'none',
  ])
})
