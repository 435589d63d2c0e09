import { noFaults } from '../../runtime/lib/ports/fault-points.ts'
import { silentLogger } from '../../runtime/lib/ports/logger.ts'
import { nodeClock } from '../../runtime/lib/ports/node/node-clock.ts'
import { nodeRandom } from '../../runtime/lib/ports/node/node-random.ts'
import { startSocketServer } from './socket-server.ts'
import { MemoryGroups } from './memory-groups.test.kit.ts'

/**
 * Serves the group `g` from a separate process, for benchmarks. Arguments: the socket path and the number of keys.
 * Prints `ready`, and runs until standard input closes.
 */
const [, , path = '', keys = '1000'] = process.argv
const groups = new MemoryGroups().join('g')
groups.activate(
  'g',
  Object.fromEntries(Array.from({ length: Number(keys) }, (_, n) => [`key-${n}`, `value-${n}`])),
)
const server = await startSocketServer({
  path,
  service: groups,
  clock: nodeClock,
  random: nodeRandom,
  logger: silentLogger,
  faults: noFaults,
})
process.stdin.resume().once('end', () => void server.close())
process.stdout.write('ready\n')
