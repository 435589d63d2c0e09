import { randomBytes } from 'node:crypto'
import { statfsSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ControlClient } from '../crash/control-client.ts'
import { manifest } from '../crash/crash-cluster.ts'
import { startCluster } from '../kit/cluster.test.kit.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { smallDisk, testWithSmallDisk } from '../kit/small-disk.test.kit.ts'

const VALUE_BYTES = 150_000

testWithSmallDisk(
  'on a full disk central rejects writes, serves reads, and recovers when space is freed',
  async t => {
    t.timeout(2 * 60_000)
    const disk = await smallDisk(t)
    const { url, up } = await startCluster(t)
    const dataDir = join(disk, 'data')
    const central = await up(dataDir)
    const control = new ControlClient(url, join(dataDir, 'admin.key'))
    const body = manifest('ConfigSet', { path: '/app' }, { entries: { limit: 1 } })
    t.is((await control.run({ method: 'POST', path: '/api/v1/apply', body }))?.state, 'succeeded')

    const filler = join(disk, 'filler')
    fill(disk, filler)
    const refused = await pollUntil('a write is refused', async () => {
      // Use random values. Central deduplicates and compresses values, so others would need very many writes.
      const value = randomBytes(VALUE_BYTES).toString('base64')
      const answer = await control.send<{ code: string }>('PUT', '/api/v1/config/app/big', { value })
      return answer.status === 202 ? undefined : answer
    })
    t.is(refused.status, 507)
    t.is(refused.body.code, 'KONOR_JOURNAL_FULL')
    t.true(central.running, central.describe())
    t.like(await control.get('/api/v1/config/app/limit'), { value: 1 })

    truncateSync(filler, 0)
    const job = await pollUntil('a write is taken again', async () => {
      const answer = await control.send<{ id: string }>('PUT', '/api/v1/config/app/limit', { value: 2 })
      return answer.status === 202 ? answer.body.id : undefined
    })
    t.is((await control.settled(job)).state, 'succeeded')
    t.like(await control.get('/api/v1/config/app/limit'), { value: 2 })
    const { code } = await central.stop()
    t.is(code, 0)
  },
)

/** Fills the remaining disk space. */
function fill(disk: string, file: string): void {
  const { bavail, bsize } = statfsSync(disk)
  const spare = Math.max(0, bavail * bsize)
  writeFileSync(file, Buffer.alloc(spare))
}
