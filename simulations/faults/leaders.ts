import type { Cluster } from '../cluster/cluster.ts'
import { USUAL_APPEND_MS } from '../world/simulated-journal.ts'
import { type Recipes, seconds } from './recipe.ts'
import type { Draw } from './draw.ts'
import { cut, BLOCK_DIRECTIONS, type BlockDirection, BLOCK_DESCRIPTIONS } from './paths.ts'

export interface Lasting {
  readonly forMs: number
}

/** Faults that target the current leader among several centrals. */
export const LEADER_FAULTS: Recipes<{
  'leader-crash': Lasting
  /** The leader hands over and shuts down gracefully, as for an upgrade. */
  'leader-stop': Lasting
  /** The leader is suspended, another central claims leadership, and the old leader resumes. */
  'leader-pause': Lasting
  /** The leader is partitioned from the log in one or both directions, while agents stay connected to it. */
  'leader-off-log': Lasting & { readonly stops: BlockDirection }
  /** The leader is partitioned from everything except the log. */
  'leader-alone': Lasting
  /** There is no leader and the log is slow, so the claims of several centrals race. */
  'claim-race': Lasting & { readonly appendMs: number }
}> = {
  'leader-crash': {
    draw: ifSeveral(draw => ({ forMs: draw.around(9_000) })),
    describe: ({ forMs }) => `the leader is killed and restarts after ${seconds(forMs)}`,
    inject({ cluster, lasts }, { forMs }) {
      const leader = cluster.central.leading?.program
      if (leader === undefined) return
      lasts(forMs, () => cluster.start(leader.name))
      leader.kill('crash')
    },
  },
  'leader-stop': {
    draw: ifSeveral(draw => ({ forMs: draw.around(9_000) })),
    describe: ({ forMs }) => `the leader shuts down gracefully and restarts after ${seconds(forMs)}`,
    inject({ cluster, lasts }, { forMs }) {
      const { leading } = cluster.central
      if (leading === undefined) return
      const stopped = leading.stop()
      // Wait for the shutdown, which a slow log can delay, so that two runs never overlap.
      lasts(forMs, () => void stopped.then(() => cluster.start(leading.machine.name)))
    },
  },
  'leader-pause': {
    draw: ifSeveral(draw => ({ forMs: draw.around(9_000) })),
    describe: ({ forMs }) => `the leader is suspended for ${seconds(forMs)}`,
    inject({ cluster, lasts }, { forMs }) {
      const leader = cluster.central.leading?.program
      if (leader === undefined) return
      lasts(forMs, () => leader.resume())
      leader.pause()
    },
  },
  'leader-off-log': {
    draw: ifSeveral(draw => ({ stops: draw.pick(BLOCK_DIRECTIONS), forMs: draw.around(9_000) })),
    describe: ({ stops, forMs }) =>
      `${BLOCK_DESCRIPTIONS[stops]} the leader and the log for ${seconds(forMs)}, but agents can reach the leader`,
    inject({ cluster, lasts }, { stops, forMs }) {
      const leader = leaderOf(cluster)
      if (leader !== undefined) lasts(forMs, cut(cluster, [leader], ['log'], stops))
    },
  },
  'leader-alone': {
    draw: ifSeveral(draw => ({ forMs: draw.around(9_000) })),
    describe: ({ forMs }) => `the leader can reach only the log for ${seconds(forMs)}`,
    inject({ cluster, lasts }, { forMs }) {
      const leader = leaderOf(cluster)
      const others = [...cluster.machines.keys()].filter(name => name !== leader && name !== 'log')
      if (leader !== undefined) lasts(forMs, cut(cluster, [leader], others, 'both'))
    },
  },
  'claim-race': {
    draw: ifSeveral(draw => ({ appendMs: 200 + draw.integer(1_500), forMs: 8_000 + draw.around(9_000) })),
    describe: ({ appendMs, forMs }) =>
      `the leader is killed for ${seconds(forMs)}, and log appends take ${appendMs} ms`,
    inject({ cluster, lasts }, { appendMs, forMs }) {
      const leader = cluster.central.leading?.program
      if (leader === undefined) return
      const { conditions } = cluster.central.store
      conditions.appendMs = appendMs
      lasts(forMs, () => {
        conditions.appendMs = USUAL_APPEND_MS
        cluster.start(leader.name)
      })
      leader.kill('crash')
    },
  },
}

function ifSeveral<Detail>(recipe: (draw: Draw) => Detail): (draw: Draw) => Detail | undefined {
  return draw => (draw.centrals.length > 1 ? recipe(draw) : undefined)
}

function leaderOf({ central }: Cluster): string | undefined {
  return central.leading?.machine.name
}
