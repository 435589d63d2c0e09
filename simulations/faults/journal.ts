import { type JournalConditions, USUAL_APPEND_MS } from '../world/simulated-journal.ts'
import { percent, type Recipes, seconds, type Strike } from './recipe.ts'
import type { Draw } from './draw.ts'

const GOOD = { isFull: false, ambiguous: 0, appendMs: USUAL_APPEND_MS }

/** What goes wrong with the journal, and what an operator chooses to lose of it. */
export const JOURNAL_FAULTS: Recipes<{
  'journal-full': { readonly forMs: number }
  'journal-unclear': { readonly share: number; readonly forMs: number }
  'journal-slow': { readonly appendMs: number; readonly forMs: number }
  /** He stops central, restores a backup that was made before, and starts it there: what came since is gone. */
  'older-backup': {
    readonly agoMs: number
    readonly forMs: number
    /** The very backup that was restored last, if there is one: so `agoMs` says nothing. */
    readonly isSame: boolean
  }
}> = {
  'journal-full': {
    draw: draw => ({ forMs: draw.around(8_000) }),
    tell: ({ forMs }) => `the journal's disk is full for ${seconds(forMs)}`,
    begin: (strike, { forMs }) => worsen(strike, forMs, { isFull: true }),
  },
  'journal-unclear': {
    draw: draw => ({ share: draw.share(0.05, 0.45), forMs: draw.around(8_000) }),
    tell: ({ share, forMs }) =>
      `${percent(share)} of journal appends have an unknown outcome for ${seconds(forMs)}`,
    begin: (strike, { share, forMs }) => worsen(strike, forMs, { ambiguous: share }),
  },
  'journal-slow': {
    draw: ifAlone(draw => ({ appendMs: 20 + draw.integer(1_500), forMs: draw.around(6_000) })),
    tell: ({ appendMs, forMs }) => `journal appends take ${appendMs} ms for ${seconds(forMs)}`,
    begin: (strike, { appendMs, forMs }) => worsen(strike, forMs, { appendMs }),
  },
  'older-backup': {
    draw: ifAlone(draw => ({
      agoMs: draw.integer(4) * draw.around(3_000),
      forMs: draw.around(3_000),
      isSame: draw.integer(4) === 0,
    })),
    tell: ({ agoMs, forMs, isSame }) =>
      `an operator stops central, restores a backup from ${seconds(agoMs)} ago${isSame ? ' (or the last restored backup),' : ','} ` +
      `and starts it after ${seconds(forMs)}`,
    /** No backup is older than the storm: that nodes joined at all is not lost. */
    begin({ cluster, atMs, lasts }, { agoMs, isSame, forMs }) {
      const { world } = cluster
      const { store, all } = cluster.central
      const stormAtMs = world.nowMs - atMs
      const last = isSame ? store.restores.at(-1)?.keptMs : undefined
      const keptMs = last ?? Math.max(stormAtMs, world.nowMs - agoMs)
      all[0]?.program?.kill('exit')
      lasts(forMs, () => {
        // A central that was started meanwhile worked on a journal that is taken away as well.
        all[0]?.program?.kill('exit')
        store.restoreOlder(world.nowMs, keptMs)
        cluster.start('central')
      })
    },
  },
}

/** Several centrals keep their journal on a log, which has faults of its own. */
function ifAlone<Detail>(recipe: (draw: Draw) => Detail): (draw: Draw) => Detail | undefined {
  return draw => (draw.centrals.length > 1 ? undefined : recipe(draw))
}

function worsen({ cluster, lasts }: Strike, forMs: number, worse: Partial<JournalConditions>): void {
  const { conditions } = cluster.central.store
  Object.assign(conditions, worse)
  lasts(forMs, () => Object.assign(conditions, GOOD))
}
