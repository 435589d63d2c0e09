// Remembers how each process name has ended. A service without a SIGTERM handler never closes its connection, so each
// of its deploys counts as a crash.

import type { ProcessEnd, ProcessReport } from '../../actors/domain/report.ts'

/** Maximum number of process names. The names that ended most recently are retained. */
const NAMES_MAX = 64

export type ProcessEnds = ReadonlyMap<string, ProcessEnd>

/** One clean end shows that the process has a handler. */
export function withEnd(ends: ProcessEnds, process: string, end: ProcessEnd): ProcessEnds {
  const others = [...ends].filter(([name]) => name !== process).slice(1 - NAMES_MAX)
  return new Map(others).set(process, ends.get(process) === 'clean' ? 'clean' : end)
}

/** Adds the ends to the process list of a report. A lost connection is an end only once `exits` counts it. */
export function withEnds(listed: readonly ProcessReport[], ends: ProcessEnds): readonly ProcessReport[] {
  return listed.map(one => {
    const end = ends.get(one.process)
    return end === 'clean' || (end === 'abrupt' && one.exits !== undefined) ? { ...one, ends: end } : one
  })
}
