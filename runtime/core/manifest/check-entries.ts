import { isSealed, SEALED_KEY } from '../../lib/sealing/sealed-value.ts'
import { ORDER_KEY } from '../../../actors/domain/canonical/written-order.ts'
import { minEncodedBytes, canonicalForm } from './canonical-entries.ts'
import { type Step, pointerOf } from './json-pointer.ts'
import {
  BUNDLE_BYTES_MAX,
  ENTRIES_MAX,
  SECRET_REFERENCE_LENGTH_MAX,
  VALUE_DEPTH_MAX,
} from './manifest-bounds.ts'
import type { Entries } from './manifest-document.ts'
import type { Problem } from './problems.ts'
import { SECRET_KEY } from './secret-reference.ts'

/**
 * Validates the entries of one ConfigSet from any source, such as a manifest or a `PUT`. Checks key names, nesting
 * depth, secret references, canonical encodability, count and size. Pointers start at `at`.
 */
export function checkEntries(
  entries: Readonly<Record<string, unknown>>,
  at: readonly Step[] = [],
): Problem[] {
  const keys = Object.keys(entries)
  if (keys.length > ENTRIES_MAX) {
    return [
      { pointer: pointerOf(at), message: `expected at most ${ENTRIES_MAX} entries, found ${keys.length}` },
    ]
  }
  const problems: Problem[] = []
  for (const key of keys) {
    const steps = [...at, key]
    const message = entryKeyProblem(key)
    if (message !== undefined) problems.push({ pointer: pointerOf(steps), message })
    // Central issued this ciphertext, and later decrypts it to verify that it belongs at this key.
    if (!isSealed(entries[key])) checkValue(entries[key], steps, 0, problems)
  }
  return problems.length > 0 ? problems : checkSize(entries as Entries, at)
}

/** Validates the depth, references and canonical encodability of one JSON value. Pointers start at `at`. */
export function checkJson(value: unknown, at: readonly Step[]): Problem[] {
  const problems: Problem[] = []
  checkValue(value, [...at], 0, problems)
  return problems
}

function checkValue(value: unknown, steps: Step[], depth: number, problems: Problem[]): void {
  if (typeof value !== 'object' || value === null) return checkScalar(value, steps, problems)
  if (depth >= VALUE_DEPTH_MAX) {
    problems.push({
      pointer: pointerOf(steps),
      message: `expected at most ${VALUE_DEPTH_MAX} levels of nesting`,
    })
    return
  }
  if (Array.isArray(value)) {
    for (const [index, item] of value.entries()) within(index, item)
    return
  }
  if (Object.hasOwn(value, SECRET_KEY) || Object.hasOwn(value, SEALED_KEY))
    return checkReference(value, steps, problems)
  for (const [key, item] of Object.entries(value)) {
    // Entries with this name are rejected too. A JavaScript process would lose the key or suffer prototype pollution.
    if (key === '__proto__')
      problems.push({ pointer: pointerOf([...steps, key]), message: 'the key __proto__ is not allowed' })
    else within(key, item)
  }

  function within(step: Step, item: unknown): void {
    steps.push(step)
    checkValue(item, steps, depth + 1, problems)
    steps.pop()
  }
}

function checkScalar(value: unknown, steps: readonly Step[], problems: Problem[]): void {
  const fault = scalarProblem(value)
  if (fault !== undefined)
    problems.push({ pointer: pointerOf(steps), message: `expected a JSON value, found ${fault}` })
}

function scalarProblem(value: unknown): string | undefined {
  switch (typeof value) {
    case 'string':
      return value.isWellFormed() ? undefined : 'a string with a lone surrogate'
    case 'number':
      if (Object.is(value, -0)) return '-0'
      if (!Number.isFinite(value)) return 'a number that is too large'
      return Number.isInteger(value) && !Number.isSafeInteger(value)
        ? 'an integer beyond 2^53 - 1'
        : undefined
    case 'boolean':
      return undefined
    default:
      return value === null ? undefined : typeof value
  }
}

/** A malformed reference must not pass as a plain value, or it would be displayed and served as one. */
function checkReference(value: object, steps: readonly Step[], problems: Problem[]): void {
  if (Object.hasOwn(value, SEALED_KEY)) {
    problems.push({
      pointer: pointerOf([...steps, SEALED_KEY]),
      message: 'expected a sealed value exactly as central returns it, as the entire value of a key',
    })
    return
  }
  if (Object.keys(value).length !== 1) {
    problems.push({
      pointer: pointerOf(steps),
      message: `expected ${SECRET_KEY} to be the only key in its object`,
    })
  }
  const reference: unknown = (value as { [SECRET_KEY]?: unknown })[SECRET_KEY]
  const fits =
    typeof reference === 'string' && reference !== '' && reference.length <= SECRET_REFERENCE_LENGTH_MAX
  if (!fits || !reference.isWellFormed()) {
    const message = `expected a reference string of 1 to ${SECRET_REFERENCE_LENGTH_MAX} characters`
    problems.push({ pointer: pointerOf([...steps, SECRET_KEY]), message })
  }
}

function checkSize(entries: Entries, at: readonly Step[]): Problem[] {
  const tooLarge =
    minEncodedBytes(entries) > BUNDLE_BYTES_MAX || canonicalForm(entries).bytes.length > BUNDLE_BYTES_MAX
  if (!tooLarge) return []
  return [
    {
      pointer: pointerOf(at),
      message: `expected entries of at most ${BUNDLE_BYTES_MAX} bytes in canonical form`,
    },
  ]
}

const ENTRY_KEY_LENGTH_MAX = 256

const ENTRY_KEY_RULE = `a key of 1 to ${ENTRY_KEY_LENGTH_MAX} characters on one line, without leading or trailing spaces`

const RESERVED: readonly string[] = [SECRET_KEY, SEALED_KEY, ORDER_KEY, '__proto__']

/**
 * Returns why an entry key is invalid, or undefined. The rules are permissive because existing files use keys such as
 * `DB_HOST`, `nameOverride` and `Logging:LogLevel:Default`, and renaming a key would break the process that reads it.
 */
function entryKeyProblem(key: string): string | undefined {
  if (key === '.' || key === '..') return `the key ${key} is not allowed, because it cannot be used in a URL`
  if (RESERVED.includes(key)) return `the key ${key} is reserved`
  const fits = key !== '' && key.length <= ENTRY_KEY_LENGTH_MAX && key === key.trim()
  return fits && key.isWellFormed() && !/\p{Cc}|[\u2028\u2029]/u.test(key)
    ? undefined
    : `expected ${ENTRY_KEY_RULE}`
}
