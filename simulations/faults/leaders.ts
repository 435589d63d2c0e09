import type { Cluster } from '../cluster/cluster.ts'
import { USUAL_APPEND_MS } from '../world/simulated-journal.ts'
import { type Recipes, seconds } from './recipe.ts'
import type { Draw } from './draw.ts'
import { cut, STOPS, type Stops, WAYS } from './paths.ts'

export interface Lasting {
  readonly forMs: number
}

/** What goes wrong for whichever of several centrals leads just then. */
export const LEADER_FAULTS: Recipes<{
  'leader-crash': Lasting
  /** As for an upgrade: it hands over, and ends in good order. */
  'leader-stop': Lasting
  /** It stands still, others claim, and it wakes. */
  'leader-pause': Lasting
  /** It cannot reach the log, or not be reached by it, and agents hang on it as before. */
  'leader-off-log': Lasting & { readonly stops: Stops }
  /** It leads, and nobody but the log hears it. */
  'leader-alone': Lasting
  /** Nobody leads and the log is slow: the claims of several centrals race there. */
  'claim-race': Lasting & { readonly appendMs: number }
}> = {
  'leader-crash': {
    draw: ifSeveral(draw => ({ forMs: draw.around(9_000) })),
    tell: ({ forMs }) => `the leader is killed and restarts after ${seconds(forMs)}`,
    begin({ cluster, lasts }, { forMs }) {
      const leader = cluster.central.leading?.program
      if (leader === undefined) return
      lasts(forMs, () => cluster.start(leader.name))
      leader.kill('crash')
    },
  },
  'leader-stop': {
    draw: ifSeveral(draw => ({ forMs: draw.around(9_000) })),
    tell: ({ forMs }) => `the leader shuts down gracefully and restarts after ${seconds(forMs)}`,
    begin({ cluster, lasts }, { forMs }) {
      const { leading } = cluster.central
      if (leading === undefined) return
      const stopped = leading.stop()
      // It may take its time, when the log is slow: two of its lives never run at once.
      lasts(forMs, () => void stopped.then(() => cluster.start(leading.machine.name)))
    },
  },
  'leader-pause': {
    draw: ifSeveral(draw => ({ forMs: draw.around(9_000) })),
    tell: ({ forMs }) => `the leader is suspended for ${seconds(forMs)}`,
    begin({ cluster, lasts }, { forMs }) {
      const leader = cluster.central.leading?.program
      if (leader === undefined) return
      lasts(forMs, () => leader.resume())
      leader.pause()
    },
  },
  'leader-off-log': {
    draw: ifSeveral(draw => ({ stops: draw.pick(STOPS), forMs: draw.around(9_000) })),
    tell: ({ stops, forMs }) =>
      `${WAYS[stops]} the leader and the log for ${seconds(forMs)}, but agents can reach the leader`,
    begin({ cluster, lasts }, { stops, forMs }) {
      const leader = leaderOf(cluster)
      if (leader !== undefined) lasts(forMs, cut(cluster, [leader], ['log'], stops))
    },
  },
  'leader-alone': {
    draw: ifSeveral(draw => ({ forMs: draw.around(9_000) })),
    tell: ({ forMs }) => `the leader can reach only the log for ${seconds(forMs)}`,
    begin({ cluster, lasts }, { forMs }) {
      const leader = leaderOf(cluster)
      const others = [...cluster.machines.keys()].filter(name => name !== leader && name !== 'log')
      if (leader !== undefined) lasts(forMs, cut(cluster, [leader], others, 'both'))
    },
  },
  'claim-race': {
    draw: ifSeveral(draw => ({ appendMs: 200 + draw.integer(1_500), forMs: 8_000 + draw.around(9_000) })),
    tell: ({ appendMs, forMs }) =>
      `the leader is killed for ${seconds(forMs)}, and log appends take ${appendMs} ms`,
    begin({ cluster, lasts }, { appendMs, forMs }) {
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
