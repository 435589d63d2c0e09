import { type JournalConditions, USUAL_APPEND_MS } from '../world/simulated-journal.ts'
import { percent, type FaultDefinitions, seconds, type Injection } from './fault-definition.ts'
import type { Draw } from './draw.ts'

const GOOD = { isFull: false, ambiguous: 0, appendMs: USUAL_APPEND_MS }

/** Journal faults, including restores of an older backup. */
export const JOURNAL_FAULTS: FaultDefinitions<{
  'journal-full': { readonly forMs: number }
  'journal-unclear': { readonly share: number; readonly forMs: number }
  'journal-slow': { readonly appendMs: number; readonly forMs: number }
  /** An operator stops central, restores an earlier backup and restarts it. Later records are lost. */
  'older-backup': {
    readonly agoMs: number
    readonly forMs: number
    /** Restores the most recently restored backup again, if any, and ignores `agoMs`. */
    readonly isSame: boolean
  }
}> = {
  'journal-full': {
    draw: draw => ({ forMs: draw.exponentialMs(8_000) }),
    describe: ({ forMs }) => `the journal's disk is full for ${seconds(forMs)}`,
    inject: (injection, { forMs }) => degrade(injection, forMs, { isFull: true }),
  },
  'journal-unclear': {
    draw: draw => ({ share: draw.share(0.05, 0.45), forMs: draw.exponentialMs(8_000) }),
    describe: ({ share, forMs }) =>
      `${percent(share)} of journal appends have an unknown outcome for ${seconds(forMs)}`,
    inject: (injection, { share, forMs }) => degrade(injection, forMs, { ambiguous: share }),
  },
  'journal-slow': {
    draw: ifSingleCentral(draw => ({ appendMs: 20 + draw.integer(1_500), forMs: draw.exponentialMs(6_000) })),
    describe: ({ appendMs, forMs }) => `journal appends take ${appendMs} ms for ${seconds(forMs)}`,
    inject: (injection, { appendMs, forMs }) => degrade(injection, forMs, { appendMs }),
  },
  'older-backup': {
    draw: ifSingleCentral(draw => ({
      agoMs: draw.integer(4) * draw.exponentialMs(3_000),
      forMs: draw.exponentialMs(3_000),
      isSame: draw.integer(4) === 0,
    })),
    describe: ({ agoMs, forMs, isSame }) =>
      `an operator stops central, restores a backup from ${seconds(agoMs)} ago${isSame ? ' (or the last restored backup),' : ','} ` +
      `and starts it after ${seconds(forMs)}`,
    /** The backup is never older than the fault phase, so the initial joins are never lost. */
    inject({ cluster, atMs, recordLasting }, { agoMs, isSame, forMs }) {
      const { world } = cluster
      const { store, all } = cluster.central
      const faultPhaseAtMs = world.nowMs - atMs
      const last = isSame ? store.restores.at(-1)?.keptMs : undefined
      const keptMs = last ?? Math.max(faultPhaseAtMs, world.nowMs - agoMs)
      all[0]?.program?.kill('exit')
      recordLasting(forMs, () => {
        // Kill any central that started meanwhile, because the restore also replaces its journal.
        all[0]?.program?.kill('exit')
        store.restoreOlder(world.nowMs, keptMs)
        cluster.start('central')
      })
    },
  },
}

/** Draws only for a single central. Several centrals use a shared log, which has its own faults. */
function ifSingleCentral<Detail>(definition: (draw: Draw) => Detail): (draw: Draw) => Detail | undefined {
  return draw => (draw.centrals.length > 1 ? undefined : definition(draw))
}

function degrade(
  { cluster, recordLasting }: Injection,
  forMs: number,
  degraded: Partial<JournalConditions>,
): void {
  const { conditions } = cluster.central.store
  Object.assign(conditions, degraded)
  recordLasting(forMs, () => Object.assign(conditions, GOOD))
}
