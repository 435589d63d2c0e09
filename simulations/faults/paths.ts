import type { Cluster } from '../cluster/cluster.ts'
import { HEALTHY_PATH, type PathConditions } from '../world/network.ts'
import { percent, type FaultDefinitions, seconds, type Injection } from './fault-definition.ts'

/** The direction in which a partition blocks traffic. */
export type BlockDirection = 'both' | 'in' | 'out'
export const BLOCK_DIRECTIONS: readonly BlockDirection[] = ['both', 'in', 'out']

export const BLOCK_DESCRIPTIONS: Readonly<Record<BlockDirection, string>> = {
  both: 'all traffic is blocked between',
  in: 'inbound traffic is blocked between',
  out: 'outbound traffic is blocked between',
}

/** Network faults that affect all traffic between machines. */
export const PATH_FAULTS: FaultDefinitions<{
  partition: { readonly machines: readonly string[]; readonly stops: BlockDirection; readonly forMs: number }
  /** Blocks traffic between two sets of machines. Both still reach all other machines. */
  'partial-partition': {
    readonly these: readonly string[]
    readonly those: readonly string[]
    readonly stops: BlockDirection
    readonly forMs: number
  }
  flap: { readonly machine: string; readonly times: number; readonly everyMs: number }
  'slow-path': { readonly machine: string; readonly latencyMs: number; readonly forMs: number }
  loss: { readonly machine: string; readonly share: number; readonly forMs: number }
}> = {
  partition: {
    draw: draw => ({
      machines: draw.machines(),
      stops: draw.pick(BLOCK_DIRECTIONS),
      forMs: draw.exponentialMs(8_000),
    }),
    describe: ({ machines, stops, forMs }) =>
      `${BLOCK_DESCRIPTIONS[stops]} ${machines.join(' and ')} and all others for ${seconds(forMs)}`,
    inject({ cluster, recordLasting }, { machines, stops, forMs }) {
      const others = [...cluster.machines.keys()].filter(name => !machines.includes(name))
      recordLasting(forMs, cut(cluster, machines, others, stops))
    },
  },
  'partial-partition': {
    draw(draw) {
      const { centrals, topology } = draw
      const all = [
        ...centrals,
        ...(centrals.length > 1 ? ['log'] : []),
        'admin',
        ...topology.nodes.map(({ name }) => name),
      ]
      const these = draw.subset(all, draw.pick(centrals))
      const others = all.filter(name => !these.includes(name))
      if (others.length === 0) return undefined
      return {
        these,
        those: draw.subset(others),
        stops: draw.pick(BLOCK_DIRECTIONS),
        forMs: draw.exponentialMs(12_000),
      }
    },
    describe: ({ these, those, stops, forMs }) =>
      `${BLOCK_DESCRIPTIONS[stops]} ${these.join(', ')} and only ${those.join(', ')} for ${seconds(forMs)}`,
    inject: ({ cluster, recordLasting }, { these, those, stops, forMs }) =>
      recordLasting(forMs, cut(cluster, these, those, stops)),
  },
  flap: {
    draw: draw => ({ machine: draw.machine(), times: 2 + draw.integer(8), everyMs: draw.exponentialMs(800) }),
    describe: ({ machine, times, everyMs }) =>
      `the network of ${machine} flaps ${times} times, every ${seconds(everyMs)}`,
    inject({ cluster, recordLasting, later }, { machine, times, everyMs }) {
      const others = [...cluster.machines.keys()].filter(name => name !== machine)
      let unblock = (): void => {}
      for (let turn = 0; turn < times; turn++) {
        later(turn * everyMs, () => (unblock = cut(cluster, [machine], others, 'both')))
        later(turn * everyMs + everyMs / 2, () => unblock())
      }
      recordLasting(times * everyMs, () => unblock())
    },
  },
  'slow-path': {
    draw: draw => ({
      machine: draw.machine(),
      latencyMs: draw.exponentialMs(150),
      forMs: draw.exponentialMs(8_000),
    }),
    describe: ({ machine, latencyMs, forMs }) =>
      `traffic to and from ${machine} has ${latencyMs} ms of latency for ${seconds(forMs)}`,
    inject: (injection, { machine, latencyMs, forMs }) =>
      degrade(injection, machine, forMs, { latencyMs, jitterMs: latencyMs / 2, loss: 0 }),
  },
  loss: {
    draw: draw => ({ machine: draw.machine(), share: draw.share(0, 0.4), forMs: draw.exponentialMs(8_000) }),
    describe: ({ machine, share, forMs }) =>
      `${percent(share)} of the packets to and from ${machine} are lost for ${seconds(forMs)}`,
    inject: (injection, { machine, share, forMs }) =>
      degrade(injection, machine, forMs, { ...HEALTHY_PATH, loss: share }),
  },
}

/** Blocks traffic between two sets of machines. Returns an idempotent function that unblocks it. */
export function cut(
  { network }: Cluster,
  these: readonly string[],
  those: readonly string[],
  stops: BlockDirection,
): () => void {
  const pairs = these.flatMap(inside => those.map(outside => [inside, outside] as const))
  const paths = [
    ...(stops === 'out' ? [] : pairs.map(([inside, outside]) => [outside, inside] as const)),
    ...(stops === 'in' ? [] : pairs),
  ]
  for (const [from, to] of paths) network.block(from, to)
  return () => {
    for (const [from, to] of paths.splice(0)) network.unblock(from, to)
  }
}

function degrade(
  { cluster, recordLasting }: Injection,
  machine: string,
  forMs: number,
  degraded: PathConditions,
): void {
  const { network, machines } = cluster
  const set = (conditions: PathConditions): void => {
    for (const other of machines.keys()) {
      network.setConditions(machine, other, conditions)
      network.setConditions(other, machine, conditions)
    }
  }
  set(degraded)
  recordLasting(forMs, () => set(HEALTHY_PATH))
}
