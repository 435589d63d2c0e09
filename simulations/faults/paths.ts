import type { Cluster } from '../cluster/cluster.ts'
import { GOOD_PATH, type PathConditions } from '../world/network.ts'
import { percent, type Recipes, seconds, type Strike } from './recipe.ts'

/** What is stopped of the traffic between some and others. */
export type Stops = 'both' | 'in' | 'out'
export const STOPS: readonly Stops[] = ['both', 'in', 'out']

export const WAYS: Readonly<Record<Stops, string>> = {
  both: 'all traffic is blocked between',
  in: 'inbound traffic is blocked between',
  out: 'outbound traffic is blocked between',
}

/** Everything that machines say to one another. */
export const PATH_FAULTS: Recipes<{
  partition: { readonly machines: readonly string[]; readonly stops: Stops; readonly forMs: number }
  flap: { readonly machine: string; readonly times: number; readonly everyMs: number }
  'slow-path': { readonly machine: string; readonly latencyMs: number; readonly forMs: number }
  loss: { readonly machine: string; readonly share: number; readonly forMs: number }
}> = {
  partition: {
    draw: draw => ({ machines: draw.machines(), stops: draw.pick(STOPS), forMs: draw.around(8_000) }),
    tell: ({ machines, stops, forMs }) =>
      `${WAYS[stops]} ${machines.join(' and ')} and all others for ${seconds(forMs)}`,
    begin({ cluster, lasts }, { machines, stops, forMs }) {
      const others = [...cluster.machines.keys()].filter(name => !machines.includes(name))
      lasts(forMs, cut(cluster, machines, others, stops))
    },
  },
  flap: {
    draw: draw => ({ machine: draw.machine(), times: 2 + draw.integer(8), everyMs: draw.around(800) }),
    tell: ({ machine, times, everyMs }) =>
      `the network of ${machine} flaps ${times} times, every ${seconds(everyMs)}`,
    begin({ cluster, lasts, later }, { machine, times, everyMs }) {
      const others = [...cluster.machines.keys()].filter(name => name !== machine)
      let mend = (): void => {}
      for (let turn = 0; turn < times; turn++) {
        later(turn * everyMs, () => (mend = cut(cluster, [machine], others, 'both')))
        later(turn * everyMs + everyMs / 2, () => mend())
      }
      lasts(times * everyMs, () => mend())
    },
  },
  'slow-path': {
    draw: draw => ({ machine: draw.machine(), latencyMs: draw.around(150), forMs: draw.around(8_000) }),
    tell: ({ machine, latencyMs, forMs }) =>
      `traffic to and from ${machine} has ${latencyMs} ms of latency for ${seconds(forMs)}`,
    begin: (strike, { machine, latencyMs, forMs }) =>
      worsen(strike, machine, forMs, { latencyMs, jitterMs: latencyMs / 2, loss: 0 }),
  },
  loss: {
    draw: draw => ({ machine: draw.machine(), share: draw.share(0, 0.4), forMs: draw.around(8_000) }),
    tell: ({ machine, share, forMs }) =>
      `${percent(share)} of the packets to and from ${machine} are lost for ${seconds(forMs)}`,
    begin: (strike, { machine, share, forMs }) =>
      worsen(strike, machine, forMs, { ...GOOD_PATH, loss: share }),
  },
}

/** Stops what passes between these and those; the answer lets it pass again, however often it is called. */
export function cut(
  { network }: Cluster,
  these: readonly string[],
  those: readonly string[],
  stops: Stops,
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

function worsen({ cluster, lasts }: Strike, machine: string, forMs: number, worse: PathConditions): void {
  const { network, machines } = cluster
  const set = (conditions: PathConditions): void => {
    for (const other of machines.keys()) {
      network.setConditions(machine, other, conditions)
      network.setConditions(other, machine, conditions)
    }
  }
  set(worse)
  lasts(forMs, () => set(GOOD_PATH))
}
