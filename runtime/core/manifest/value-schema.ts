import { createContext, Script } from 'node:vm'
import type { ValidateFunction } from 'ajv/dist/2020.js'
import { isSealed } from '../../lib/sealing/sealed-value.ts'
import { problemsOf } from './schema-messages.ts'
import { pointerOf, type Step, stepsOf } from './json-pointer.ts'
import type { Schema } from './json-schema.ts'
import type { Entries } from './manifest-document.ts'
import type { Problem } from './problems.ts'
import { faultsIn } from './schema-faults.ts'
import { ALLOWED, DEPRECATED, type EntryNotes, notesOf } from './schema-notes.ts'
import { validatorOf } from './value-validator.ts'

/** Time limit for validating the entries of one ConfigSet. */
export const CHECK_MS_MAX = 500

const TOO_SLOW = 'takes too long to validate: check the schema for a slow pattern'
const UNCHECKED = 'cannot be checked: '
const ENDLESS = `${UNCHECKED}the schema has a circular reference`

/** Returns true if the problem only reports that validation could not finish. */
export function isUnchecked({ message }: Problem): boolean {
  return message === TOO_SLOW || message.startsWith(UNCHECKED)
}

export function uncheckedProblem(why: string): Problem {
  return { pointer: '', message: `${UNCHECKED}${why}` }
}

/** Returns the problems that make a schema unusable for validating entries. */
export function checkValueSchema(schema: Schema, at: readonly Step[]): readonly Problem[] {
  const faults = faultsIn(schema, at)
  if (faults.length > 0) return faults
  try {
    validatorOf(schema)
    return []
  } catch (thrown) {
    const why =
      thrown instanceof RangeError ? 'the schema has a circular reference' : (thrown as Error).message
    return [{ pointer: pointerOf(at), message: `expected a JSON Schema 2020-12: ${why}` }]
  }
}

/** Validates entries against a schema. A deprecated key may retain its value from `before` but cannot get a new one. */
export function schemaViolationsOf(schema: Schema, entries: Entries, before: Entries): readonly Problem[] {
  const validate = validatorOf(schema)
  const fits = runValidator(validate, entries)
  if (typeof fits === 'string') return [{ pointer: '', message: fits }]
  const errors = (validate.errors ?? []).filter(({ keyword }) => keyword !== ALLOWED)
  // A value that is still sealed here can no longer be decrypted. It was validated when it was sealed.
  const closed = new Set(Object.keys(entries).filter(key => isSealed(entries[key])))
  const violations = fits ? [] : problemsOf(errors).filter(({ pointer }) => !closed.has(entryOf(pointer)))
  const properties = (schema['properties'] ?? {}) as Readonly<Record<string, Schema>>
  const changedDeprecated = Object.keys(entries).filter(
    key =>
      Object.hasOwn(properties, key) &&
      properties[key]?.[DEPRECATED] === true &&
      JSON.stringify(before[key]) !== JSON.stringify(entries[key]),
  )
  return [
    ...violations.map(violation => redactSealedPointer(schema, violation)),
    ...changedDeprecated.map(key => ({
      pointer: pointerOf([key]),
      message: 'is deprecated and does not accept new values',
    })),
  ]
}

/** Returns the annotations of each key, or undefined if a pattern in the schema takes too long. */
export function notesWithinTime(schema: Schema, keys: readonly string[]): readonly EntryNotes[] | undefined {
  return withinTime(CHECK_MS_MAX, () => keys.map(key => notesOf(schema, key)))
}

/** Errors are stored and shown to other users, so they must not reveal the contents of a value that will be sealed. */
function redactSealedPointer(schema: Schema, violation: Problem): Problem {
  const [, entry = '', ...inside] = violation.pointer.split('/')
  if (inside.length === 0 || !notesOf(schema, entryOf(violation.pointer)).isEncrypted) return violation
  return { pointer: `/${entry}`, message: 'part of this value does not match the schema' }
}

/** Returns the entry key that a pointer leads into, or an empty string for the root. */
export function entryOf(pointer: string): string {
  return stepsOf(pointer)[0] ?? ''
}

/** Returns whether the entries are valid, or why validation could not finish. */
function runValidator(validate: ValidateFunction, entries: Entries): boolean | string {
  try {
    const fits = withinTime(CHECK_MS_MAX, () => validate({ ...entries }) === true)
    return fits ?? TOO_SLOW
  } catch (thrown) {
    if ((thrown as Error).name !== 'RangeError') throw thrown
    return ENDLESS
  }
}

const context = createContext({ work: undefined })
const script = new Script('work()')

/**
 * Runs `work` and returns undefined if it exceeds `timeoutMs`. This is the only way to interrupt an untrusted regular
 * expression, which blocks this thread until it finishes.
 */
export function withinTime<Result>(timeoutMs: number, work: () => Result): Result | undefined {
  context['work'] = work
  try {
    return script.runInContext(context, { timeout: timeoutMs }) as Result
  } catch (thrown) {
    if ((thrown as NodeJS.ErrnoException).code === 'ERR_SCRIPT_EXECUTION_TIMEOUT') return undefined
    throw thrown
  } finally {
    context['work'] = undefined
  }
}
