import { createHash } from 'node:crypto'
import { CHAIN_BLOBS_MAX } from '../../../runtime/journal/delta/skip-delta.ts'
import { natsAddressOf } from '../../../runtime/journal/jetstream/nats-address.ts'
import { openJetStream } from '../../../runtime/journal/jetstream/open-jetstream.ts'
import { silentLogger } from '../../../runtime/lib/ports/logger.ts'
import { type Central, CentralsCluster } from '../../end-to-end/centrals-cluster.ts'
import { startNats } from '../../kit/nats-servers.test.kit.ts'
import { mean, quantile } from '../../kit/statistics.test.kit.ts'
import { needSystemProgram } from '../../kit/system-program.test.kit.ts'
import type { Bench } from '../bench.ts'
import type { Figure } from '../figure.ts'

const KEYS = 10_000
/** One whole delta chain, so that the mean includes the full copy that starts the next one. */
const CHANGES = CHAIN_BLOBS_MAX
const GOAL_KB = 8

export const logBytesBench: Bench = {
  name: 'log-bytes',
  about: `bytes that NATS stores for one changed key of a 1 MB ConfigSet, over ${CHANGES} changes`,
  isOnlyByName: true,
  async run(context) {
    const { path, missing } = await needSystemProgram('nats-server')
    if (path === undefined) {
      context.log(missing)
      return []
    }
    const nats = await startNats(context, path, 1)
    const central = await (await CentralsCluster.on(context, nats, { count: 1 })).leader()
    const service = await openJetStream(natsAddressOf(nats.url, { name: undefined }), 'bench', silentLogger)
    context.teardown(() => service.close())
    const storedKb = async (): Promise<number> =>
      ((await service.usage(undefined))?.[0]?.usedBytes ?? Number.NaN) / 1_000
    await write(central, 'POST', '/api/v1/apply', documents())
    const sizesKb: number[] = []
    for (let change = 0, beforeKb = await storedKb(); change < CHANGES; change++) {
      const value = valueOf(`change ${change}`)
      await write(central, 'PUT', `/api/v1/config/data/${keyAt(change)}`, { value })
      const afterKb = await storedKb()
      sizesKb.push(afterKb - beforeKb)
      beforeKb = afterKb
    }
    const above = sizesKb.filter(sizeKb => sizeKb > GOAL_KB).length
    const largest = `${above} changes exceed ${GOAL_KB} kB, and the largest has ${Math.round(Math.max(...sizesKb))} kB`
    return [figureOf('median', quantile(sizesKb, 0.5)), { ...figureOf('mean', mean(sizesKb)), note: largest }]
  },
}

function figureOf(statistic: string, value: number): Figure {
  const name = `one key of 1 MB: bytes stored per NATS server, ${statistic}`
  return { name, unit: 'kB', ours: { value }, goals: [{ of: 'value', atMost: GOAL_KB }] }
}

/** Waits for the job, so that all its records are counted. */
async function write({ control }: Central, method: string, path: string, body: unknown): Promise<void> {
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
