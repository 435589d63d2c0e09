import { readFileSync, rmSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { join } from 'node:path'
import { startTestCentral } from '../../../simulations/kit/central.test.kit.ts'
import { freePort } from '../../../simulations/kit/free-port.test.kit.ts'
import { pollUntil } from '../../../simulations/kit/poll-until.test.kit.ts'
import { smallDisk, testWithSmallDisk } from '../../../simulations/kit/small-disk.test.kit.ts'
import { nodeRandom } from '../../lib/ports/node/node-random.ts'

/** Writes until the disk is completely full. */
async function fill(file: string): Promise<void> {
  const handle = await open(file, 'a')
  for (const sizeBytes of [1024 * 1024, 4_096, 1]) {
    const piece = Buffer.alloc(sizeBytes)
    while (await handle.write(piece).catch(() => false)) continue
  }
  await handle.close()
}

testWithSmallDisk(
  'a central with a full disk serves reads, and accepts writes again once there is space',
  async t => {
    const disk = await smallDisk(t)
    const [dataDir, ballast] = [join(disk, 'central'), join(disk, 'ballast')]
    const url = `http://127.0.0.1:${await freePort()}`
    const start = () => startTestCentral(t, { dataDir, http: new URL(url).host })
    const statusOf = async (path: string, init: RequestInit = {}): Promise<number> => {
      const key = readFileSync(join(dataDir, 'admin.key'), 'utf8').trim()
      const headers = { 'x-api-key': key, 'content-type': 'application/json', connection: 'close' }
      return (await fetch(`${url}${path}`, { ...init, headers })).status
    }
    // A new, incompressible value each time.
    const write = () => {
      const value = Buffer.from(nodeRandom.bytes(100_000)).toString('base64')
      return statusOf('/api/v1/config/a/x', { method: 'PUT', body: JSON.stringify({ value }) })
    }

    const first = await start()
    t.true((await write()) < 300)
    await first.close()
    await fill(ballast)
    const starting = start()
    await pollUntil('it answers', () =>
      statusOf('/health').then(
        status => status === 200,
        () => false,
      ),
    )
    t.is(await statusOf('/health/ready'), 503)
    t.is(await statusOf('/api/v1/config/a/x'), 200)
    t.is(await write(), 507)
    rmSync(ballast)
    await starting
    t.is(await statusOf('/health/ready'), 200)
    t.true((await write()) < 300)

    await fill(ballast)
    await pollUntil('a write fails', async () => (await write()) === 507)
    t.is(await statusOf('/health/ready'), 503)
    rmSync(ballast)
    await pollUntil(
      'it detects free space automatically',
      async () => (await statusOf('/health/ready')) === 200,
    )
  },
)
