import { createHash } from 'node:crypto'
import { readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { CHAIN_BLOBS_MAX } from '../../../runtime/journal/delta/skip-delta.ts'
import { natsAddressOf } from '../../../runtime/journal/jetstream/nats-address.ts'
import { openJetStream } from '../../../runtime/journal/jetstream/open-jetstream.ts'
import { silentLogger } from '../../../runtime/lib/ports/logger.ts'
import { CentralsCluster } from '../../end-to-end/centrals-cluster.ts'
import { startNats } from '../../kit/nats-servers.test.kit.ts'
import { mean, quantile } from '../../kit/statistics.test.kit.ts'
import { needSystemProgram } from '../../kit/system-program.test.kit.ts'
import { tempDir } from '../../kit/temp-dir.test.kit.ts'
import type { Bench, BenchContext } from '../bench.ts'
import type { Figure } from '../figure.ts'
import { startCentralProgram } from '../programs/central.ts'
import type { HttpClient } from '../programs/http-client.ts'

const KEYS = 10_000
/** One whole delta chain, so that the mean includes the full copy that starts the next one. */
const CHANGES = CHAIN_BLOBS_MAX
const GOAL_KB = 8

interface Sender {
  send(
    ...request: Parameters<HttpClient['send']>
  ): Promise<{ readonly status: number; readonly body?: unknown }>
}

export const logBytesBench: Bench = {
  name: 'log-bytes',
  about: `bytes that NATS stores for one changed key of a 1 MB ConfigSet, over ${CHANGES} changes`,
  isOnlyByName: true,
  async run(context) {
    const { path, missing } = needSystemProgram('nats-server')
    if (path === undefined) {
      context.log(missing)
      return []
    }
    const nats = await startNats(context, path, 1)
    const { control } = await (await CentralsCluster.on(context, nats, { count: 1 })).leader()
    const service = await openJetStream(natsAddressOf(nats.url, { name: undefined }), 'bench', silentLogger)
    context.teardown(() => service.close())
    const storedKb = async (): Promise<number> =>
      ((await service.usage(undefined))?.[0]?.usedBytes ?? Number.NaN) / 1_000
    await write(control, 'POST', '/api/v1/apply', documents())
    const sizesKb: number[] = []
    for (let change = 0, beforeKb = await storedKb(); change < CHANGES; change++) {
      await changeKey(control, change)
      const afterKb = await storedKb()
      sizesKb.push(afterKb - beforeKb)
      beforeKb = afterKb
    }
    const above = sizesKb.filter(sizeKb => sizeKb > GOAL_KB).length
    const largest = `${above} changes exceed ${GOAL_KB} kB, and the largest has ${Math.round(Math.max(...sizesKb))} kB`
    const beside = { name: 'a single central', value: await singleCentralKb(context) }
    return [
      figureOf('median', quantile(sizesKb, 0.5)),
      { ...figureOf('mean', mean(sizesKb)), beside, note: largest },
    ]
  },
}

/** Returns the mean growth of the data directory. Central stops first, so that SQLite has no write-ahead log. */
async function singleCentralKb(context: BenchContext): Promise<number> {
  const dataDir = tempDir(context)
  const sizeAfter = async (work: (http: Sender) => Promise<void>): Promise<number> => {
    const { http, program } = await startCentralProgram(context, { dataDir })
    await work(http)
    await program.stop()
    return readdirSync(dataDir, { recursive: true, encoding: 'utf8' }).reduce(
      (sum, name) => sum + statSync(join(dataDir, name)).size,
      0,
    )
  }
  const before = await sizeAfter(http => write(http, 'POST', '/api/v1/apply', documents()))
  const after = await sizeAfter(async http => {
    for (let change = 0; change < CHANGES; change++) await changeKey(http, change)
  })
  return (after - before) / CHANGES / 1_000
}

function changeKey(control: Sender, change: number): Promise<void> {
  return write(control, 'PUT', `/api/v1/config/data/${keyAt(change)}`, { value: valueOf(`change ${change}`) })
}

function figureOf(statistic: string, value: number): Figure {
  const name = `one key of 1 MB: bytes stored per NATS server, ${statistic}`
  return { name, unit: 'kB', ours: { value }, goals: [{ of: 'value', atMost: GOAL_KB }] }
}

/** Waits for the job, so that all its records are counted. */
async function write(control: Sender, method: string, path: string, body: unknown): Promise<void> {
  const answer = await control.send(method, path, body, { prefer: 'wait=60' })
  if (answer.status !== 200)
    throw new Error(`a write returned ${answer.status}: ${JSON.stringify(answer.body)}`)
}

/** The group has a second layer, so that its bundle is a separate blob. */
function documents(): object[] {
  const entries = Object.fromEntries(Array.from({ length: KEYS }, (_, at) => [keyAt(at), valueOf(`${at}`)]))
  return [
    { kind: 'ConfigSet', metadata: { path: '/data' }, spec: { entries } },
    { kind: 'ConfigSet', metadata: { path: '/own' }, spec: { entries: { [keyAt(KEYS - 1)]: 'web' } } },
    { kind: 'Group', metadata: { name: 'web' }, spec: { sets: ['/data', '/own'], policy: 'eventual' } },
  ].map(one => ({ apiVersion: 'konorkestra/v1', ...one }))
}

/** Returns 88 characters that hardly compress. */
function valueOf(seed: string): string {
  return createHash('sha512').update(seed).digest('base64')
}

/** Spreads consecutive indexes over the sorted keys. */
function keyAt(index: number): string {
  return `key-${String((index * 7_919) % KEYS).padStart(4, '0')}`
}
