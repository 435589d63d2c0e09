import { pollUntil } from '../../../simulations/kit/poll-until.test.kit.ts'
import { LEASE_MS } from '../../core/leader/lease.ts'
import { TestSharedLog } from '../../core/leader/shared-log.test.kit.ts'
import { createMemoryTransport } from '../../network/links/memory-link.ts'
import { createKeyPair } from '../../network/links/secret-stream.ts'
import { noFaults } from '../../lib/ports/fault-points.ts'
import { silentLogger } from '../../lib/ports/logger.ts'
import { SeededRandom } from '../../lib/ports/seeded-random.ts'
import { VirtualClock } from '../../lib/ports/virtual-clock.ts'
import { Replica, type ReplicaOptions } from './compose-replica.ts'
import { REGISTRY } from '../../modules.ts'

export const ADMIN = { principal: 'key/admin', scopes: ['admin'] }
/** The API key of the test centrals. */
export const ADMIN_KEY = 'konor_test'
export const KEYS = {
  keyPair: createKeyPair(new Uint8Array(32).fill(1)),
  tokenSecret: new Uint8Array(32).fill(2),
}

/** Centrals that share one journal and one clock. */
export class TestCentrals {
  readonly log = new TestSharedLog()
  readonly clock = new VirtualClock()
  readonly transport = createMemoryTransport()

  start(name: string, onRole: ReplicaOptions['onRole'] = () => {}, own: Partial<ReplicaOptions> = {}) {
    const journal = this.log.open()
    const replica = new Replica({
      registry: REGISTRY,
      journal,
      name,
      onRole,
      keys: KEYS,
      apiKey: ADMIN_KEY,
      transport: this.transport,
      link: `${name}:7601`,
      version: 'test',
      clock: this.clock,
      random: new SeededRandom(name),
      logger: silentLogger,
      faults: noFaults,
      ...own,
    })
    return { journal, replica }
  }

  /** Advances the clock in quarter leases until the condition holds. */
  until(what: string, condition: () => boolean): Promise<boolean> {
    return pollUntil(what, () => {
      if (condition()) return true
      this.clock.advanceBy(LEASE_MS / 4)
      return false
    })
  }
}
