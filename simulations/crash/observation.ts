import { existsSync, readFileSync } from 'node:fs'

/** A snapshot that one process instance observed. */
export interface Observation {
  readonly instance: string
  readonly group: string
  readonly revision: number
  readonly activation: number
  readonly digest: string
}

/** Reads a process's logged snapshots in order, ignoring a line that a kill truncated. */
export function readObservations(file: string): readonly Observation[] {
  if (!existsSync(file)) return []
  const lines = readFileSync(file, 'utf8').split('\n')
  // Any text after the last newline is a partial write.
  return lines.slice(0, -1).map(line => JSON.parse(line) as Observation)
}
