import { digestOf } from '../../actors/domain/canonical/digest.ts'
import type { Cluster } from '../cluster/cluster.ts'
import { handOver } from '../cluster/shared-run.ts'
import { adminCaller } from '../cluster/simulated-central.ts'
import { USUAL_APPEND_MS } from '../world/simulated-journal.ts'
import { type FaultDefinitions, seconds } from './fault-definition.ts'
import type { Draw } from './draw.ts'
import { cut, BLOCK_DIRECTIONS, type BlockDirection, BLOCK_DESCRIPTIONS } from './paths.ts'

/** The time that a handover usually takes, at most. */
const HAND_OVER_MS = 1_000

export interface Lasting {
  readonly forMs: number
}

/** The machines that a leader can lose contact with, by their role. */
const PEERS = {
  'one follower': cluster => followersOf(cluster).slice(0, 1),
  'the followers': followersOf,
  'the agents': ({ agents }) => [...agents.keys()],
  'the admin': ({ admin }) => [admin.machine.name],
} satisfies Record<string, (cluster: Cluster) => readonly string[]>

export type Peers = keyof typeof PEERS

/** Faults that target the current leader among several centrals. */
export const LEADER_FAULTS: FaultDefinitions<{
  'leader-crash': Lasting
  /** The leader hands over and shuts down gracefully, as for an upgrade. */
  'leader-stop': Lasting
  /** The leader is suspended, another central claims leadership, and the old leader resumes. */
  'leader-pause': Lasting
  /** The leader is partitioned from the log in one or both directions, while agents stay connected to it. */
  'leader-off-log': Lasting & { readonly stops: BlockDirection }
  /** The leader is partitioned from everything except the log. */
  'leader-alone': Lasting
  /** The leader is partitioned from some of its peers in one or both directions, and still reaches the log. */
  'leader-partition': Lasting & { readonly from: readonly Peers[]; readonly stops: BlockDirection }
  /** An admin asks for a handover, to any central if `to` is null. */
  'leader-hand-over': { readonly to: string | null }
  /** There is no leader and the log is slow, so the claims of several centrals race. */
  'claim-race': Lasting & { readonly appendMs: number }
}> = {
  'leader-crash': {
    draw: ifSeveral(draw => ({ forMs: draw.exponentialMs(9_000) })),
    describe: ({ forMs }) => `the leader is killed and restarts after ${seconds(forMs)}`,
    inject({ cluster, recordLasting }, { forMs }) {
      const leader = cluster.central.leading?.program
      if (leader === undefined) return
      recordLasting(forMs, () => cluster.start(leader.name))
      leader.kill('crash')
    },
  },
  'leader-stop': {
    draw: ifSeveral(draw => ({ forMs: draw.exponentialMs(9_000) })),
    describe: ({ forMs }) => `the leader shuts down gracefully and restarts after ${seconds(forMs)}`,
    inject({ cluster, recordLasting }, { forMs }) {
      const { leading } = cluster.central
      if (leading === undefined) return
      const stopped = leading.stop()
      // Wait for the shutdown, which a slow log can delay, so that two runs never overlap.
      recordLasting(forMs, () => void stopped.then(() => cluster.start(leading.machine.name)))
    },
  },
  'leader-pause': {
    draw: ifSeveral(draw => ({ forMs: draw.exponentialMs(9_000) })),
    describe: ({ forMs }) => `the leader is suspended for ${seconds(forMs)}`,
    inject({ cluster, recordLasting }, { forMs }) {
      const leader = cluster.central.leading?.program
      if (leader === undefined) return
      recordLasting(forMs, () => leader.resume())
      leader.pause()
    },
  },
  'leader-off-log': {
    draw: ifSeveral(draw => ({ stops: draw.pick(BLOCK_DIRECTIONS), forMs: draw.exponentialMs(9_000) })),
    describe: ({ stops, forMs }) =>
      `${BLOCK_DESCRIPTIONS[stops]} the leader and the log for ${seconds(forMs)}, but agents can reach the leader`,
    inject({ cluster, recordLasting }, { stops, forMs }) {
      const leader = leaderOf(cluster)
      if (leader !== undefined) recordLasting(forMs, cut(cluster, [leader], ['log'], stops))
    },
  },
  'leader-alone': {
    draw: ifSeveral(draw => ({ forMs: draw.exponentialMs(9_000) })),
    describe: ({ forMs }) => `the leader can reach only the log for ${seconds(forMs)}`,
    inject({ cluster, recordLasting }, { forMs }) {
      const leader = leaderOf(cluster)
      const others = [...cluster.machines.keys()].filter(name => name !== leader && name !== 'log')
      if (leader !== undefined) recordLasting(forMs, cut(cluster, [leader], others, 'both'))
    },
  },
  'leader-partition': {
    draw: ifSeveral(draw => ({
      from: draw.subset(Object.keys(PEERS) as Peers[]),
      stops: draw.pick(BLOCK_DIRECTIONS),
      // Some must outlast the 20 s for which a follower retries a write.
      forMs: draw.exponentialMs(15_000),
    })),
    describe: ({ from, stops, forMs }) =>
      `${BLOCK_DESCRIPTIONS[stops]} the leader and ${from.join(' and ')} for ${seconds(forMs)}`,
    inject({ cluster, recordLasting }, { from, stops, forMs }) {
      const leader = leaderOf(cluster)
      const others = from.flatMap(peers => PEERS[peers](cluster))
      if (leader !== undefined) recordLasting(forMs, cut(cluster, [leader], others, stops))
    },
  },
  'leader-hand-over': {
    draw: ifSeveral(draw => ({ to: draw.pick([null, ...draw.centrals]) })),
    describe: ({ to }) => `an admin asks the leader to hand over to ${to ?? 'another central'}`,
    inject({ cluster: { central, admin, world }, id, recordLasting }, { to }) {
      recordLasting(HAND_OVER_MS, () => {})
      const caller = { ...adminCaller('admin'), idempotencyKey: id, requestDigest: digestOf(id) }
      central
        .request(admin, handOver(caller, to ?? undefined))
        .catch((error: unknown) => world.record('admin', `${id} was rejected: ${String(error)}`))
    },
  },
  'claim-race': {
    draw: ifSeveral(draw => ({
      appendMs: 200 + draw.integer(1_500),
      forMs: 8_000 + draw.exponentialMs(9_000),
    })),
    describe: ({ appendMs, forMs }) =>
      `the leader is killed for ${seconds(forMs)}, and log appends take ${appendMs} ms`,
    inject({ cluster, recordLasting }, { appendMs, forMs }) {
      const leader = cluster.central.leading?.program
      if (leader === undefined) return
      const { conditions } = cluster.central.store
      conditions.appendMs = appendMs
      recordLasting(forMs, () => {
        conditions.appendMs = USUAL_APPEND_MS
        cluster.start(leader.name)
      })
      leader.kill('crash')
    },
  },
}

function ifSeveral<Detail>(definition: (draw: Draw) => Detail): (draw: Draw) => Detail | undefined {
  return draw => (draw.centrals.length > 1 ? definition(draw) : undefined)
}

function leaderOf({ central }: Cluster): string | undefined {
  return central.leading?.machine.name
}

function followersOf({ central }: Cluster): readonly string[] {
  return central.all.filter(one => one !== central.leading).map(({ machine }) => machine.name)
}
