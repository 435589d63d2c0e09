import { join } from 'node:path'
import type { ExecutionContext } from 'ava'
import type { LinkTransport } from '../../runtime/network/links/link.ts'
import { noFaults } from '../../runtime/lib/ports/fault-points.ts'
import { silentLogger } from '../../runtime/lib/ports/logger.ts'
import { nodeClock } from '../../runtime/lib/ports/node/node-clock.ts'
import { nodeRandom } from '../../runtime/lib/ports/node/node-random.ts'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { type AgentOptions, startAgent } from '../agent.ts'

/** Returns a function that starts or restarts an agent of the group `web`. */
export function agentStarter(t: ExecutionContext, transport: LinkTransport, tokens: readonly string[]) {
  const dataDir = tempDir(t)
  return async (more: Partial<AgentOptions> = {}, awaitsLink = true) => {
    const agent = await startAgent({
      dataDir,
      tokens,
      name: 'n1',
      socketPath: join(dataDir, 'konor.sock'),
      transport,
      version: '1.0.0-test',
      clock: nodeClock,
      random: nodeRandom,
      logger: silentLogger,
      faults: noFaults,
      backoff: { minMs: 1, maxMs: 50 },
      ...more,
    })
    t.teardown(() => agent.stop())
    if (awaitsLink) await pollUntil('central welcomed it', () => agent.link === 'up')
    return agent
  }
}
