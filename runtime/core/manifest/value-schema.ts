import { createContext, Script } from 'node:vm'
import type { ValidateFunction } from 'ajv/dist/2020.js'
import { isSealed } from '../../lib/sealing/sealed-value.ts'
import { problemsOf } from './expected.ts'
import { pointerOf, type Step } from './json-pointer.ts'
import type { Schema } from './json-schema.ts'
import type { Entries } from './manifest-document.ts'
import type { Problem } from './problems.ts'
import { faultsIn } from './schema-faults.ts'
import { ALLOWED, DEPRECATED, type EntryNotes, notesOf } from './schema-notes.ts'
import { validatorOf } from './value-validator.ts'

/** How long the entries of one ConfigSet may take to validate. */
export const CHECK_MS_MAX = 500

const TOO_SLOW = 'takes too long to validate: check the schema for a slow pattern'
const UNCHECKED = 'cannot be checked: '
const ENDLESS = `${UNCHECKED}the schema has a circular reference`

/** Whether a problem only says that nobody knows whether the entries fit. */
export function isUnchecked({ message }: Problem): boolean {
  return message === TOO_SLOW || message.startsWith(UNCHECKED)
}

export function uncheckedProblem(why: string): Problem {
  return { pointer: '', message: `${UNCHECKED}${why}` }
}

/** Why this is no schema that entries could be held against. */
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

/** What of the entries does not fit. A deprecated key may stay as it is in `before`; it takes no new value. */
export function misfitsOf(schema: Schema, entries: Entries, before: Entries): readonly Problem[] {
  const validate = validatorOf(schema)
  const fits = isFitting(validate, entries)
  if (typeof fits === 'string') return [{ pointer: '', message: fits }]
  const errors = (validate.errors ?? []).filter(({ keyword }) => keyword !== ALLOWED)
  // What is still sealed here nobody can open any more: it was checked when it was sealed.
  const closed = new Set(Object.keys(entries).filter(key => isSealed(entries[key])))
  const misfits = fits ? [] : problemsOf(errors).filter(({ pointer }) => !closed.has(entryOf(pointer)))
  const properties = (schema['properties'] ?? {}) as Readonly<Record<string, Schema>>
  const revived = Object.keys(entries).filter(
    key =>
      Object.hasOwn(properties, key) &&
      properties[key]?.[DEPRECATED] === true &&
      JSON.stringify(before[key]) !== JSON.stringify(entries[key]),
  )
  return [
    ...misfits.map(misfit => withoutInside(schema, misfit)),
    ...revived.map(key => ({
      pointer: pointerOf([key]),
      message: 'is deprecated and does not accept new values',
    })),
  ]
}

/** The notes of each key. Returns undefined when a pattern in the schema takes too long. */
export function notesWithinTime(schema: Schema, keys: readonly string[]): readonly EntryNotes[] | undefined {
  return withinTime(CHECK_MS_MAX, () => keys.map(key => notesOf(schema, key)))
}

/** Mistakes are kept, and shown to others: they must not tell what is inside of a value that is to be sealed. */
function withoutInside(schema: Schema, misfit: Problem): Problem {
  const [, entry = '', ...inside] = misfit.pointer.split('/')
  if (inside.length === 0 || !notesOf(schema, entryOf(misfit.pointer)).isEncrypted) return misfit
  return { pointer: `/${entry}`, message: 'part of this value does not match the schema' }
}

/** The key of the entry that a pointer leads into; empty for all of them. */
export function entryOf(pointer: string): string {
  return (pointer.split('/')[1] ?? '').replaceAll('~1', '/').replaceAll('~0', '~')
}

/** Whether entries fit, or why nobody can say. */
function isFitting(validate: ValidateFunction, entries: Entries): boolean | string {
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
 * What `work` gives; undefined when it took longer than `timeoutMs`. The one way to stop a regular expression that
 * somebody else wrote: it runs in this thread, and nothing else does until it ends.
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
