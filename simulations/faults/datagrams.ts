import { adminCaller } from '../cluster/simulated-central.ts'
import { type DatagramConditions, HEALTHY_DATAGRAMS } from '../world/datagrams.ts'
import { percent, type FaultDefinitions, seconds, type Injection } from './fault-definition.ts'
import type { Draw } from './draw.ts'

export interface Shared {
  readonly machine: string
  readonly share: number
  readonly forMs: number
}

/** Faults that affect only gossip datagrams, not links or streams. The last four must have no effect. */
export const DATAGRAM_FAULTS: FaultDefinitions<{
  'datagram-loss': Shared
  /** Datagrams may be duplicated and reordered. */
  'datagram-late': { readonly machine: string; readonly spreadMs: number; readonly forMs: number }
  /** Blocks datagrams from one machine to another, in that direction only. */
  'datagram-cut': { readonly machine: string; readonly to: string; readonly forMs: number }
  /** Records a machine's datagrams and replays each from its address. */
  replay: { readonly machine: string; readonly echoMs: number; readonly forMs: number }
  garble: Shared
  /** A member forges updates that only their subjects may send. */
  forge: { readonly machine: string; readonly forMs: number }
  'rotate-key': { readonly forMs: 0 }
}> = {
  'datagram-loss': {
    draw: ifGossip(drawShared),
    describe: ({ machine, share, forMs }) =>
      `${percent(share)} of the datagrams to and from ${machine} are lost for ${seconds(forMs)}`,
    inject: (injection, { machine, share, forMs }) => degrade(injection, machine, forMs, { loss: share }),
  },
  'datagram-late': {
    draw: ifGossip(draw => ({
      machine: draw.machine(),
      spreadMs: 1 + draw.integer(2_000),
      forMs: draw.exponentialMs(6_000),
    })),
    describe: ({ machine, spreadMs, forMs }) =>
      `datagrams to and from ${machine} are delayed by up to ${spreadMs} ms, and some duplicated, for ${seconds(forMs)}`,
    inject: (injection, { machine, spreadMs, forMs }) =>
      degrade(injection, machine, forMs, { copies: 0.5, spreadMs }),
  },
  'datagram-cut': {
    draw: ifGossip(draw => ({
      machine: draw.machine(),
      to: draw.machine(),
      forMs: draw.exponentialMs(6_000),
    })),
    describe: ({ machine, to, forMs }) => `no datagram from ${machine} reaches ${to} for ${seconds(forMs)}`,
    inject({ cluster, recordLasting }, { machine, to, forMs }) {
      const { datagrams } = cluster.network
      datagrams.setConditions(machine, to, { ...HEALTHY_DATAGRAMS, loss: 1 })
      recordLasting(forMs, () => datagrams.setConditions(machine, to, HEALTHY_DATAGRAMS))
    },
  },
  replay: {
    draw: ifGossip(draw => ({
      machine: draw.machine(),
      echoMs: 1 + draw.integer(40_000),
      forMs: draw.exponentialMs(6_000),
    })),
    describe: ({ machine, echoMs, forMs }) =>
      `datagrams to and from ${machine} are replayed within ${seconds(echoMs)}, for ${seconds(forMs)}`,
    inject: (injection, { machine, echoMs, forMs }) => degrade(injection, machine, forMs, { echoMs }),
  },
  garble: {
    draw: ifGossip(drawShared),
    describe: ({ machine, share, forMs }) =>
      `${percent(share)} of the datagrams of ${machine} are replayed with a flipped bit, for ${seconds(forMs)}`,
    inject: (injection, { machine, share, forMs }) =>
      degrade(injection, machine, forMs, { corruptShare: share }),
  },
  forge: {
    draw: ifGossip(draw => ({ machine: draw.machine(), forMs: draw.exponentialMs(6_000) })),
    describe: ({ machine, forMs }) =>
      `${machine} forges gossip updates from other members for ${seconds(forMs)}`,
    inject({ cluster: { gossip, world }, id, recordLasting }, { machine, forMs }) {
      gossip.forgers.set(machine, world.random(`forger ${id}`))
      recordLasting(forMs, () => gossip.forgers.delete(machine))
    },
  },
  'rotate-key': {
    draw: ifGossip(() => ({ forMs: 0 })),
    describe: () => 'an admin rotates the gossip key',
    /** Central rejects the request if a rotation is running or there is no leader. */
    inject({ cluster: { admin, central, world }, recordInstant }) {
      recordInstant()
      central
        .request(admin, control => control.rotateGossipKey(adminCaller('admin')))
        .then(
          () => world.record('admin', 'started to rotate the gossip key'),
          (error: unknown) => world.record('admin', `could not rotate the gossip key: ${String(error)}`),
        )
    },
  },
}

function ifGossip<Detail>(definition: (draw: Draw) => Detail): (draw: Draw) => Detail | undefined {
  return draw => (draw.topology.gossip === undefined ? undefined : definition(draw))
}

function degrade(
  { cluster: { network, machines }, recordLasting }: Injection,
  machine: string,
  forMs: number,
  degraded: Partial<DatagramConditions>,
): void {
  const set = (conditions: DatagramConditions): void => {
    for (const other of machines.keys()) {
      network.datagrams.setConditions(machine, other, conditions)
      network.datagrams.setConditions(other, machine, conditions)
    }
  }
  set({ ...HEALTHY_DATAGRAMS, ...degraded })
  recordLasting(forMs, () => set(HEALTHY_DATAGRAMS))
}

function drawShared(draw: Draw): Shared {
  return { machine: draw.machine(), share: draw.share(0, 0.8), forMs: draw.exponentialMs(6_000) }
}
