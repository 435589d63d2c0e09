import type { SubscriptionContext } from '../../actors/subscription/statechart.ts'
import { emptyRecord, type GroupRecord, type HeldGeneration } from '../../agent/store/group-record.ts'
import { openAgentStore } from '../../agent/store/agent-store.ts'
import type { NodeState } from '../../agent/store/node-state.ts'
import { SEQS_PER_BOOT } from '../../agent/central-link/central-link.ts'
import { createDisk } from '../../runtime/lib/ports/disk-on-files.ts'
import type { Cluster } from '../cluster/cluster.ts'
import { DATA_DIR, SimulatedAgent } from '../cluster/simulated-agent.ts'
import type { Machine } from '../world/machine.ts'
import { Program } from '../world/program.ts'
import { type ForkedCluster, type ForkedNode, sizeOf } from './forked-cluster.ts'
import { type JournalFork, loadFork } from './journal-fork.ts'

/** Interval for polling whether central has become the leader. */
const POLL_MS = 100

/** The journal that a run continues from, and the cluster that it describes. */
export interface Origin {
  readonly fork: JournalFork
  readonly cluster: ForkedCluster
}

/**
 * Sets up a cluster in the state that a journal describes. Central opens the journal and claims the next epoch. Each
 * node that was not offline gets a substitute agent whose disk matches the node's reports. The simulated transport
 * authenticates that agent with the node's key. Its processes accept every change.
 */
export async function startFork(cluster: Cluster, origin: Origin): Promise<void> {
  const { central, world } = cluster
  const { fork } = origin
  loadFork(fork, central.store)
  const last = fork.records.at(-1)
  if (last !== undefined) world.clock.jumpWallBy(last.wallMs - world.clock.wallMs())
  central.start()
  for (const node of origin.cluster.nodes)
    if (!node.isAbsent) await startSubstituteAgent(cluster, origin, node)
  while (central.control === undefined) await new Promise<void>(resolve => world.after(POLL_MS, resolve))
}

async function startSubstituteAgent(cluster: Cluster, origin: Origin, node: ForkedNode): Promise<void> {
  const machine = cluster.machine(node.name)
  await seedAgentDisk(machine, cluster, origin, node)
  const agent = new SimulatedAgent(cluster.network, machine, [], node.name, cluster.gossip, node.key)
  cluster.agents.set(node.name, agent)
  agent.start()
  cluster.addProcesses(node, machine, () => 'accept')
}

/** Writes the node's reported state to its disk, using the real agent store. */
async function seedAgentDisk(
  machine: Machine,
  cluster: Cluster,
  origin: Origin,
  node: ForkedNode,
): Promise<void> {
  const program = new Program(machine, `${node.name}/setup`, 1)
  const disk = createDisk(machine.files.asSeenBy(program))
  const store = await openAgentStore({ disk, dataDir: DATA_DIR, random: program.random })
  const state = stateOf(cluster, origin, node)
  for (const { active } of state.groups) {
    const bytes = active === null ? undefined : origin.fork.blobs.get(active.digest)
    if (active !== null && bytes !== undefined) await store.generations.put(active.digest, bytes)
  }
  await store.update(before => ({ ...before, ...state }))
  program.kill('power')
}

function stateOf(
  cluster: Cluster,
  { fork, cluster: known }: Origin,
  node: ForkedNode,
): Pick<NodeState, 'boot' | 'timeline' | 'epoch' | 'name' | 'cluster' | 'tokens' | 'groups'> {
  const { timeline, epoch } = fork.state.position
  return {
    boot: Math.floor(node.reportSeq / SEQS_PER_BOOT) + 1,
    timeline,
    epoch,
    name: node.name,
    cluster: { id: known.clusterId, address: cluster.central.linkAddress, key: cluster.central.publicKey },
    tokens: node.groups.map(group => ({ id: `fork-${group}`, group, secret: null, state: 'redeemed' })),
    groups: node.subscriptions.map(subscription => recordOf(known, subscription, timeline, fork)),
  }
}

/** Builds the stored record that makes an agent repeat the node's last report. */
function recordOf(
  known: ForkedCluster,
  { group, active, digest, activation, progress, fallback }: SubscriptionContext,
  timeline: number,
  { blobs }: JournalFork,
): GroupRecord {
  const record = { ...emptyRecord(group, activation), fallback }
  const rejected = progress?.phase === 'rejected' ? progress : null
  const refused = rejected && {
    timeline,
    revision: rejected.revision,
    reason: rejected.reason ?? 'rejected',
    quarantined: fallback?.from === rejected.revision,
  }
  const withRefusals = { ...record, refused: refused === null ? [] : [refused] }
  if (active === null || digest === null || !blobs.has(digest)) return withRefusals
  const held: HeldGeneration = { revision: active, digest, sizeBytes: sizeOf(known, group, digest), timeline }
  // The processes accept every change, so an activated but unacknowledged revision counts as applied.
  const outcome = rejected?.revision === active ? 'rejected' : 'applied'
  const good = outcome === 'applied' ? held : null
  return { ...withRefusals, active: { ...held, activation, outcome }, good }
}
