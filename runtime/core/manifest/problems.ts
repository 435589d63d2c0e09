import { type ErrorDetail, KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { MANIFEST_ERRORS_MAX } from './manifest-bounds.ts'

/** A problem in a document, before its pointer is resolved to a line. */
export interface Problem {
  readonly pointer: string
  readonly message: string
}

/** Collects problems. Stores the first ones and only counts the rest. */
export class Problems {
  readonly #details: ErrorDetail[] = []
  #count = 0
  #unavailable = 0
  /** A hint appended to every problem in the current source text. */
  hint: () => string = () => ''

  get count(): number {
    return this.#count
  }

  /** Whether every problem is a kind that is not supported yet. */
  get onlyUnavailable(): boolean {
    return this.#count > 0 && this.#unavailable === this.#count
  }

  /** The stored problems, plus one that counts the omitted ones. */
  get details(): readonly ErrorDetail[] {
    const first = this.#details[0]
    if (first === undefined || this.#count <= this.#details.length) return this.#details
    return [
      ...this.#details,
      { ...first, pointer: '', message: `and ${this.#count - this.#details.length} more` },
    ]
  }

  /** Calls `lineOf` only if the problem is stored, because finding a line is slow. */
  add(file: string, lineOf: () => number, problem: Problem): void {
    this.#count++
    if (this.#details.length >= MANIFEST_ERRORS_MAX) return
    const message = problem.message + this.hint()
    this.#details.push({ pointer: problem.pointer, message, file, line: lineOf() })
  }

  addUnavailable(file: string, lineOf: () => number, problem: Problem): void {
    this.#unavailable++
    this.add(file, lineOf, problem)
  }
}

export function refusalOf(problems: Problems): KonorError {
  const [first] = problems.details
  const place =
    first === undefined
      ? ''
      : `${first.file ?? ''}:${first.line ?? 1} ${first.pointer ?? ''}: ${first.message}`
  const rest = problems.count > 1 ? ` (and ${problems.count - 1} more)` : ''
  const code = problems.onlyUnavailable ? 'KONOR_MANIFEST_KIND_UNAVAILABLE' : 'KONOR_MANIFEST_INVALID'
  return new KonorError(code, `Nothing was changed: ${place}${rest}`, { errors: problems.details })
}
