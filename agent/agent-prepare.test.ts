import { join } from 'node:path'
import test from 'ava'
import { createMemoryTransport } from '../runtime/network/links/memory-link.ts'
import { noFaults } from '../runtime/lib/ports/fault-points.ts'
import type { DialLocal } from '../runtime/lib/ports/local-stream.ts'
import { silentLogger } from '../runtime/lib/ports/logger.ts'
import { nodeClock } from '../runtime/lib/ports/node/node-clock.ts'
import { nodeRandom } from '../runtime/lib/ports/node/node-random.ts'
import { pollUntil } from '../simulations/kit/poll-until.test.kit.ts'
import { tempDir } from '../simulations/kit/temp-dir.test.kit.ts'
import { startAgent } from './agent.ts'
import { connectClient } from './sdk/connect.ts'
import { dialUnixSocket } from './socket/unix-socket.ts'
import { TestCentral } from './test-central.test.kit.ts'

test('a hanging process without a listener prevents a candidate from being staged', async t => {
  const dataDir = tempDir(t)
  const transport = createMemoryTransport()
  const central = new TestCentral()
  await central.listen(transport)
  t.teardown(() => central.close())
  const ports = { clock: nodeClock, random: nodeRandom, logger: silentLogger, faults: noFaults, transport }
  const socketPath = join(dataDir, 'konor.sock')
  const named = { name: 'n1', labels: {}, version: 'x', tokens: [central.token('web')] }
  const agent = await startAgent({ dataDir, socketPath, ...named, ...ports })
  t.teardown(() => agent.stop())
  await pollUntil('central welcomed it', () => agent.link === 'up')
  // A hanging process sends nothing but keeps its connection open.
  let isHung = false
  const dial: DialLocal = path => {
    const socket = dialUnixSocket(path)
    const write = socket.write.bind(socket)
    return Object.assign(socket, { write: (bytes: Uint8Array) => isHung || write(bytes) })
  }
  const konor = await connectClient({ group: 'web', socket: socketPath, connectTimeoutMs: 60_000 }, { dial })
  t.teardown(() => konor.close())
  const stage = (revision: number, prepareTimeoutMs: number) => {
    const candidate = central.candidate(central.generation(revision, { revision }), false)
    central.desire('web', { committed: null, candidate: { ...candidate, prepareTimeoutMs } })
    return pollUntil(`revision ${revision} is answered`, () => {
      const progress = central.reports.get('web')?.progress
      return progress?.revision === revision && progress.phase !== 'staging' && progress.phase
    })
  }
  for (const revision of [1, 2]) t.is(await stage(revision, 60_000), 'staged')
  isHung = true
  t.is(await stage(3, 50), 'rejected')
  isHung = false
})
