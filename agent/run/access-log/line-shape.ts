// Finds the field that holds the status. A size or a duration can look like one, so the writer's lines decide together.

import { type FieldsLine, UNANSWERED } from './log-entry.ts'

/** The statuses of the IANA registry, and those of nginx and common frameworks and proxies. nginx writes 0 as 000. */
const USUAL =
  /^(?:000|10[0-3]|20[0-8]|226|30[0-8]|4[01]\d|42[0-689]|431|444|451|46[03]|49[4-9]|50\d|51[01]|52[0-7]|530|59[89])$/
/** A program may invent a status, but a final one is at least 200. */
const POSSIBLE = /^(?:000|10[0-3]|[2-5]\d\d)$/
/** One such value does not disprove that a field is the status. */
const TOLERATED = /^(?:-|0|0\d\d|[2-9]\d\d)$/
/** A field with more unusual values than this is a size, if another field had a usual status each time. */
const UNUSUAL_VALUES_MAX = 2
/** If the status moves twice within this many lines, two writers share the layout. */
const CONTEST_LINES = 200

export function mayBeStatus(field: string): boolean {
  return POSSIBLE.test(field)
}

/** What the lines of one layout have shown about the position of their status. */
export class LineShape {
  /** The positions that all lines since the last move allow. */
  #positions: readonly number[] = []
  readonly #unusualValues = new Set<string>()
  #linesSinceMove = Infinity
  #contestedLines = 0

  learn({ fields, commonAt }: FieldsLine): void {
    const possible = positionsOf(fields, POSSIBLE)
    if (possible.length === 0) return
    this.#linesSinceMove++
    if (this.#contestedLines > 0) this.#contestedLines--
    const usual = possible.filter(at => USUAL.test(fields[at] ?? ''))
    let allowed = usual.length > 0 ? usual : possible
    // An invented status, beside a size of 200, must not move the status of a known shape or of the common format.
    const favorite = this.#favorite(commonAt)
    if (favorite !== undefined && !allowed.includes(favorite) && this.#tolerates(fields[favorite] ?? ''))
      allowed = [...allowed, favorite]
    else if (haveOneValue(fields, allowed)) this.#unusualValues.clear()
    const kept = this.#positions.filter(at => allowed.includes(at))
    if (kept.length === 0 && this.#positions.length > 0) {
      if (this.#linesSinceMove < CONTEST_LINES) this.#contestedLines = CONTEST_LINES
      this.#linesSinceMove = 0
    }
    this.#positions = kept.length > 0 ? kept : allowed
  }

  /** Returns the line's status and its position, if the shape leaves only one reading. */
  read({ fields }: FieldsLine): Status | undefined {
    const positions = this.#contestedLines > 0 ? positionsOf(fields, USUAL) : this.#positions
    const [first] = positions
    return first !== undefined && haveOneValue(fields, positions) ? statusAt(fields, first) : undefined
  }

  /** Reads a line that looks like the common format as that format, unless a line has cast doubt on it. */
  readAsCommon({ fields, commonAt }: FieldsLine): Status | undefined {
    if (commonAt === undefined || this.#contestedLines > 0 || this.#unusualValues.size > 0) return undefined
    return this.#positions.includes(commonAt) ? statusAt(fields, commonAt) : undefined
  }

  #favorite(commonAt: number | undefined): number | undefined {
    const positions = this.#positions
    if (positions.length === 1) return positions[0]
    return positions.length === 0 || positions.some(at => at === commonAt) ? commonAt : undefined
  }

  #tolerates(value: string): boolean {
    if (TOLERATED.test(value) && this.#unusualValues.add(value).size <= UNUSUAL_VALUES_MAX) return true
    this.#unusualValues.clear()
    return false
  }
}

export interface Status {
  readonly status: number
  readonly at: number
}

function positionsOf(fields: readonly string[], pattern: RegExp): readonly number[] {
  const positions: number[] = []
  for (const [at, field] of fields.entries()) if (field.length <= 3 && pattern.test(field)) positions.push(at)
  return positions
}

/** A proxy may log its own status and that of its upstream. */
function haveOneValue(fields: readonly string[], positions: readonly number[]): boolean {
  return positions.every(at => fields[at] === fields[positions[0] ?? at])
}

function statusAt(fields: readonly string[], at: number): Status | undefined {
  const field = fields[at] ?? ''
  if (field === '0' || field === '000') return { status: UNANSWERED, at }
  return mayBeStatus(field) ? { status: Number(field), at } : undefined
}
