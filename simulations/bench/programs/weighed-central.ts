import { createInterface } from 'node:readline'
import { startCentral } from '../../../runtime/server/central/start-central.ts'
import { noFaults } from '../../../runtime/lib/ports/fault-points.ts'
import { nodeClock } from '../../../runtime/lib/ports/node/node-clock.ts'
import { nodeRandom } from '../../../runtime/lib/ports/node/node-random.ts'
import { createPinoLogger } from '../../../runtime/lib/ports/node/pino-logger.ts'
import { KINDS_URL, REGISTRY } from '../../../runtime/modules.ts'
import { ClusterGossip } from '../../../runtime/server/central/membership/cluster-gossip.ts'
import { assumeMembers } from './assumed-members.ts'

// weighed-central DIR HTTP LINK [assume-gossip | links-only] [NATS_URL KEY_FILE]
//
// Runs central as `konor up` does. On the input line `weigh`, it collects garbage (requires --expose-gc) and prints
// its memory usage as one JSON line.

/** Enough garbage collection passes to also free objects that only finalizers hold. */
const PASSES = 4

createInterface({ input: process.stdin }).on('line', line => {
  if (line !== 'weigh') return
  for (let pass = 0; pass < PASSES; pass++) globalThis.gc?.()
  process.stdout.write(`weigh ${JSON.stringify(process.memoryUsage())}\n`)
})

const [, , dataDir = '', http = '', link = '', mode, journal, clusterKeyFile = ''] = process.argv
if (mode === 'assume-gossip') assumeGossip()
const options = {
  registry: REGISTRY,
  kindsUrl: KINDS_URL,
  dataDir,
  http,
  link,
  gossip: '127.0.0.1:0',
  version: 'bench',
  clock: nodeClock,
  random: nodeRandom,
  logger: createPinoLogger({ level: 'info', pretty: false, name: 'central' }),
  faults: noFaults,
}
if (journal === undefined) await startCentral(options)
else {
  // A single central does not load this code, and its memory is measured.
  const { startSharedCentral } = await import('../../../runtime/server/central/start-shared-central.ts')
  const { natsAddressOf } = await import('../../../runtime/journal/jetstream/nats-address.ts')
  await startSharedCentral({ ...options, log: natsAddressOf(journal, { name: undefined }), clusterKeyFile })
}

/**
 * Makes central's gossip member report every node as alive from its welcome on. Simulated agents are not gossip
 * members, because each member stores a record of every other, and one machine cannot hold thousands of them.
 * Central's member table still has a record of each.
 */
function assumeGossip(): void {
  const addMember = assumeMembers()
  let notify: Parameters<ClusterGossip['watch']>[0] | undefined
  ClusterGossip.prototype.watch = function (listener) {
    for (const id of this.roster.membersOf(() => true)) addMember(id)
    notify = listener
    return () => {}
  }
  ClusterGossip.prototype.envelopesFor = function (node) {
    addMember(this.roster.memberOf(node) ?? node)
    notify?.(node, { status: 'alive', epoch: 1 })
    return {}
  }
}
