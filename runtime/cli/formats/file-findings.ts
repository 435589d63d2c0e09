import { type ErrorDetail, KonorError } from '../../../actors/domain/errors/konor-error.ts'

/** Maximum number of errors reported per file. The rest are only counted. */
const ERRORS_REPORTED_MAX = 20
/** Maximum number of keys listed per note. The rest are only counted. */
const KEYS_NAMED_MAX = 10

/**
 * Collects a file's errors and warnings: ambiguous lines, and keys that other parsers of the format may read
 * differently. It names keys and lines, but never values, which may be secrets.
 */
export class FileFindings {
  readonly #file: string
  readonly #errors: ErrorDetail[] = []
  readonly #warnings = new Map<string, Set<string>>()
  #errorCount = 0

  constructor(file: string) {
    this.#file = file
  }

  /** Rejects a line. The message gives the reason and the fix. */
  refuse(line: number, message: string): void {
    this.#errorCount++
    if (this.#errors.length < ERRORS_REPORTED_MAX) this.#errors.push({ file: this.#file, line, message })
  }

  /** Records a warning for a key that is still imported. */
  warn(key: string, why: string): void {
    const keys = this.#warnings.get(why) ?? new Set()
    this.#warnings.set(why, keys.add(key))
  }

  get hasFaults(): boolean {
    return this.#errorCount > 0
  }

  /** One line per reason, prefixed with its keys. */
  get notes(): readonly string[] {
    return [...this.#warnings].map(([why, found]) => {
      const keys = [...found]
      const more = keys.length > KEYS_NAMED_MAX ? ` and ${keys.length - KEYS_NAMED_MAX} more` : ''
      return `${keys.slice(0, KEYS_NAMED_MAX).join(', ')}${more}: ${why}`
    })
  }

  /** Throws `KONOR_CLI_FILE_UNREADABLE` with all errors, if there are any. */
  throwIfErrors(format: string): void {
    const [first] = this.#errors
    if (first === undefined) return
    const more = this.#errorCount - 1
    const message = `cannot parse ${this.#file} as ${format}: line ${first.line}: ${first.message}`
    throw new KonorError('KONOR_CLI_FILE_UNREADABLE', `${message}${more > 0 ? ` (and ${more} more)` : ''}`, {
      errors: more > 0 ? this.#errors : [],
      help: `Nothing was imported. Fix ${more > 0 ? 'these lines' : 'this line'} and import the file again.`,
    })
  }
}

/** Returns a function that maps an offset to its 1-based line. For increasing offsets, it scans the text only once. */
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
