import { type ErrorDetail, KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'

/** Faults of one file that are told; more are counted. */
const FAULTS_TOLD_MAX = 20
/** Keys that one note names; more are counted. */
const KEYS_NAMED_MAX = 10

/**
 * What there is to say of a file besides its values: lines that cannot be taken without a guess, and keys that other
 * readers of the format may take for something else. It names keys and lines, never a value: that may be a secret.
 */
export class FileFindings {
  readonly #file: string
  readonly #faults: ErrorDetail[] = []
  readonly #notes = new Map<string, Set<string>>()
  #faultCount = 0

  constructor(file: string) {
    this.#file = file
  }

  /** A line that is not taken: the reason, and what to write instead. */
  refuse(line: number, message: string): void {
    this.#faultCount++
    if (this.#faults.length < FAULTS_TOLD_MAX) this.#faults.push({ file: this.#file, line, message })
  }

  /** A key that is taken whole, though `why`. */
  note(key: string, why: string): void {
    const keys = this.#notes.get(why) ?? new Set()
    this.#notes.set(why, keys.add(key))
  }

  get hasFaults(): boolean {
    return this.#faultCount > 0
  }

  /** A line for each reason, with its keys in front. */
  get notes(): readonly string[] {
    return [...this.#notes].map(([why, found]) => {
      const keys = [...found]
      const more = keys.length > KEYS_NAMED_MAX ? ` and ${keys.length - KEYS_NAMED_MAX} more` : ''
      return `${keys.slice(0, KEYS_NAMED_MAX).join(', ')}${more}: ${why}`
    })
  }

  /** `KONOR_CLI_FILE_UNREADABLE` with every fault, when there is one. */
  throwFaults(format: string): void {
    const [first] = this.#faults
    if (first === undefined) return
    const more = this.#faultCount - 1
    const message = `cannot parse ${this.#file} as ${format}: line ${first.line}: ${first.message}`
    throw new KonorError('KONOR_CLI_FILE_UNREADABLE', `${message}${more > 0 ? ` (and ${more} more)` : ''}`, {
      errors: more > 0 ? this.#faults : [],
      help: `Nothing was imported. Fix ${more > 0 ? 'these lines' : 'this line'} and import the file again.`,
    })
  }
}

/** The line of a place in a text, from 1. Asked for rising places it goes through the text once. */
export function lineFinder(text: string): (offset: number) => number {
  let line = 1
  let at = 0
  return offset => {
    if (offset < at) [line, at] = [1, 0]
    for (let next = text.indexOf('\n', at); next >= 0 && next < offset; next = text.indexOf('\n', at)) {
      line++
      at = next + 1
    }
    return line
  }
}
