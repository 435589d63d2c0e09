import type { TraceLine } from '../world/trace-log.ts'

/** Identical messages from several sources within this time are merged into one line. */
const MERGE_MS = 250
/** Repeats of a message from one source within this time are counted. */
const REPEAT_MS = 30_000
/** Maximum number of names on one line. */
const NAMES_MAX = 5

interface JoinedLine {
  readonly atMs: number
  readonly who: string[]
  readonly what: string
  times: number
  lastMs: number
}

export interface TraceFormat {
  /** Decimal places of the timestamps. Defaults to 3. */
  readonly digits?: number
}

/**
 * Renders lines such as `12.345 s n2/agent crashed`. Merges simultaneous identical messages and counts repeats.
 * Merging never crosses a `turn` line.
 */
export function renderTrace(lines: readonly TraceLine[], { digits = 3 }: TraceFormat = {}): string {
  const merged = mergeLines(lines)
  const names = merged.map(({ who }) => namesOf(who))
  const width = Math.max(0, ...names.map(({ length }) => length))
  return merged
    .map(({ atMs, what, times, lastMs }, index) => {
      const again = times === 1 ? '' : ` (${times} times until ${seconds(lastMs, digits)} s)`
      return `${seconds(atMs, digits).padStart(7 + digits)} s  ${(names[index] ?? '').padEnd(width)}  ${what}${again}\n`
    })
    .join('')
}

function mergeLines(lines: readonly TraceLine[]): JoinedLine[] {
  const merged: JoinedLine[] = []
  /** `open` holds the lines since the last turn. `lastBySource` holds each source's latest line per message. */
  let open = new Map<string, JoinedLine>()
  const lastBySource = new Map<string, JoinedLine>()
  for (const { atMs, who, what, kind } of lines) {
    const alike = open.get(what)
    const again = lastBySource.get(`${who} ${what}`)
    if (kind === 'turn') open = new Map()
    if (kind === 'log' && again !== undefined && atMs - again.lastMs <= REPEAT_MS) {
      again.times++
      again.lastMs = atMs
    } else if (kind !== 'turn' && alike !== undefined && atMs - alike.atMs <= MERGE_MS && alike.times === 1) {
      if (!alike.who.includes(who)) alike.who.push(who)
      lastBySource.set(`${who} ${what}`, alike)
    } else {
      const one = { atMs, who: [who], what, times: 1, lastMs: atMs }
      merged.push(one)
      lastBySource.set(`${who} ${what}`, one)
      if (kind !== 'turn') open.set(what, one)
    }
  }
  return merged
}

function namesOf(names: readonly string[]): string {
  const who = names.toSorted()
  const named =
    who.length > NAMES_MAX ? [...who.slice(0, NAMES_MAX - 1), `${who.length - NAMES_MAX + 1} more`] : who
  return named.join(' ')
}

function seconds(ms: number, digits: number): string {
  return (ms / 1_000).toFixed(digits)
}
