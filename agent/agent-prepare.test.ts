import { join } from 'node:path'
import test from 'ava'
import { createMemoryTransport } from '../runtime/links/memory-link.ts'
import { noFaults } from '../runtime/ports/fault-points.ts'
import { type Logger, silentLogger } from '../runtime/ports/logger.ts'
import { nodeClock } from '../runtime/ports/node/node-clock.ts'
import { nodeRandom } from '../runtime/ports/node/node-random.ts'
import { pollUntil } from '../simulations/kit/poll-until.ts'
import { tempDir } from '../simulations/kit/temp-dir.ts'
import { startAgent } from './agent.ts'
import { connect } from './sdk/connect.ts'
import { TestCentral } from './testing/test-central.ts'

test('a program without a listener is asked to prepare once, and again when it has one', async t => {
  const dataDir = tempDir(t)
  const transport = createMemoryTransport()
  const central = new TestCentral()
  await central.listen(transport)
  t.teardown(() => central.close())
  let reserved = 0
  const debug = (fields: object): void =>
    void (reserved += 'cause' in fields && fields.cause === 'reserve' ? 1 : 0)
  const logger: Logger = { ...silentLogger, debug, child: () => logger }
  const ports = { clock: nodeClock, random: nodeRandom, logger, faults: noFaults, transport }
  const socketPath = join(dataDir, 'konor.sock')
  const named = { name: 'n1', labels: {}, version: 'x', tokens: [central.token('web')] }
  const agent = await startAgent({ dataDir, socketPath, ...named, ...ports })
  t.teardown(() => agent.stop())
  await pollUntil('central welcomed it', () => agent.link === 'up')
  const konor = await connect({ group: 'web', socket: socketPath, connectTimeoutMs: 60_000 })
  t.teardown(() => konor.close())
  const stage = (revision: number) => {
    const candidate = central.candidate(central.generation(revision, { revision }), false)
    central.desire('web', { committed: null, candidate })
    return pollUntil(`revision ${revision} is answered`, () => {
      const progress = central.reports.get('web')?.progress
      return progress?.revision === revision && progress.phase !== 'staging' && progress.phase
    })
  }
  for (const revision of [1, 2, 3]) t.is(await stage(revision), 'staged')
  t.is(reserved, 1)
  konor.onPrepare(() => ({ reject: 'no' }))
  // A connection that is made later is read later: the agent has heard of the listener by then.
  const other = await connect({ group: 'web', socket: socketPath, prepare: false, connectTimeoutMs: 60_000 })
  await other.close()
  t.is(await stage(4), 'rejected')
})
