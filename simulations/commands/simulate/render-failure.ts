import type { Violation } from '../../checkers/evidence.ts'
import type { TraceLine } from '../../world/trace-log.ts'

/** Number of trace lines to show for a failure. Of earlier lines, only faults and operations appear. */
const LINES_SHOWN_MAX = 40
/** Number of those lines that follow the first violation. */
const LINES_AFTER_MAX = 8
/** Maximum number of earlier fault and operation lines. */
const TURNS_SHOWN_MAX = 40
/** Maximum number of violations to mark in the trace. */
const MARKS_MAX = 3

/** Inserts a marker into the trace for each violation whose message contains a time. */
export function markViolations(
  trace: readonly TraceLine[],
  violations: readonly Violation[],
): readonly TraceLine[] {
  const marks = violations.flatMap(({ what }): TraceLine[] => {
    const atMs = timeIn(what)
    return atMs === undefined ? [] : [{ atMs, who: '!!', what: `violation: ${what}`, kind: 'turn' }]
  })
  const first = marks.toSorted((a, b) => a.atMs - b.atMs).slice(0, MARKS_MAX)
  return [...trace, ...first].toSorted((a, b) => a.atMs - b.atMs)
}

/** Rewrites a violation's time relative to the start of the trace. */
export function rebaseTime({ promise, what }: Violation, originMs: number): Violation {
  return {
    promise,
    what: what.replace(TIME, (_, s: string) => ` at ${(Number(s) - originMs / 1_000).toFixed(3)} s`),
  }
}

/**
 * Returns the part of a trace that leads to its first marker, or to its end. Of earlier lines, it retains only faults
 * and operations.
 */
export function excerptTrace(text: string): string {
  const lines = text.split('\n').slice(0, -1)
  if (lines.length <= LINES_SHOWN_MAX) return text
  const mark = lines.findIndex(line => MARK.test(line))
  const end = mark < 0 ? lines.length : Math.min(lines.length, mark + 1 + LINES_AFTER_MAX)
  const begin = Math.max(0, end - LINES_SHOWN_MAX)
  const turns = lines
    .slice(0, begin)
    .filter(line => TURN.test(line))
    .slice(-TURNS_SHOWN_MAX)
  const [before, after] = [begin - turns.length, lines.length - end]
  return [
    ...turns,
    ...(before === 0
      ? []
      : [`        … ${before} lines omitted before the next ${end - begin} (--trace shows them)`]),
    ...lines.slice(begin, end),
    ...(after === 0 ? [] : [`        … ${after} more lines`]),
    '',
  ].join('\n')
}

function timeIn(what: string): number | undefined {
  const seconds = TIME.exec(what)?.[1]
  return seconds === undefined ? undefined : Number(seconds) * 1_000
}

/** Matches a time in a checker's message. */
const TIME = / at (\d+\.\d{3}) s/
/** Matches a marker line: `12.345 s !! violation: …`. */
const MARK = /^ *[\d.]+ s {2}!! /
/** Matches a fault or operation line: `12.345 s who f3: …`. */
const TURN = /^ *[\d.]+ s {2}\S.*? {2,}[a-z]\d+: /
