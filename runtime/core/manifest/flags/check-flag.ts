import { pointerOf, type Step } from '../json-pointer.ts'
import type { Problem } from '../problems.ts'
import { targetingProblem } from './check-targeting.ts'
import { type Fields, FLAG_FIELDS, FLAG_KEY, isFields, isFlagEntry } from './flag.ts'

/** Maximum size of one flag as JSON. `checkEntries` limits its depth, like that of any value. */
export const FLAG_BYTES_MAX = 128 * 1024

/** Maximum total size of the flags that one job adds or changes. It limits how long validation delays other writes. */
export const JOB_FLAG_BYTES_MAX = 1024 * 1024

/** Counts the flags that one job has validated. */
export class FlagBudget {
  #sizeBytes = 0

  get isExceeded(): boolean {
    return this.#sizeBytes > JOB_FLAG_BYTES_MAX
  }

  problemOf(value: unknown, at: readonly Step[]): Problem | undefined {
    if (this.isExceeded || !isFlagEntry(value)) return undefined
    this.#sizeBytes += Math.min(FLAG_BYTES_MAX, Buffer.byteLength(JSON.stringify(value)))
    return flagProblem(value, at)
  }
}

/** Returns the first problem of each flag among the entries of a ConfigSet. Pointers start at `at`. */
export function flagProblems(entries: Fields, at: readonly Step[] = []): Problem[] {
  return Object.keys(entries).flatMap(key => flagProblem(entries[key], [...at, key]) ?? [])
}

/**
 * Returns the first problem of an entry's value, if that is a flag. A `$flag` deeper inside a value is plain data.
 * Messages quote nothing from the flag, because it may be sealed.
 */
export function flagProblem(value: unknown, at: readonly Step[]): Problem | undefined {
  if (!isFlagEntry(value)) return undefined
  const problem = (steps: readonly Step[], message: string): Problem => ({
    pointer: pointerOf([...at, ...steps]),
    message,
  })
  if (Object.keys(value).length > 1)
    return problem([], `expected ${FLAG_KEY} to be the only key in its object`)
  const flag = value[FLAG_KEY]
  if (!isFields(flag))
    return problem([FLAG_KEY], 'expected an object with state, variants and defaultVariant')
  if (Buffer.byteLength(JSON.stringify(flag)) > FLAG_BYTES_MAX)
    return problem([FLAG_KEY], `expected a flag of at most ${FLAG_BYTES_MAX / 1024} KiB as JSON`)
  const fault = fieldFault(flag)
  if (fault !== undefined) return problem([FLAG_KEY, ...fault.steps], fault.message)
  const { targeting = {}, variants } = flag
  return targetingProblem(targeting, variants as Fields, [...at, FLAG_KEY, 'targeting'])
}

interface Fault {
  readonly steps: readonly Step[]
  readonly message: string
}

function fieldFault(flag: Fields): Fault | undefined {
  const unknown = Object.keys(flag).find(field => !FLAG_FIELDS.includes(field))
  if (unknown !== undefined)
    return { steps: [unknown], message: `unknown field: expected one of ${FLAG_FIELDS.join(', ')}` }
  const { state, variants, defaultVariant = null, metadata = {} } = flag
  if (state !== 'ENABLED' && state !== 'DISABLED')
    return { steps: ['state'], message: 'expected ENABLED or DISABLED' }
  if (!isFields(variants) || Object.keys(variants).length === 0)
    return { steps: ['variants'], message: 'expected an object with at least one variant' }
  const isVariant = typeof defaultVariant === 'string' && Object.hasOwn(variants, defaultVariant)
  if (!isVariant && defaultVariant !== null) {
    const hint = typeof defaultVariant === 'string' ? '' : ', as a string'
    return { steps: ['defaultVariant'], message: `expected the name of one of the flag's variants${hint}` }
  }
  return variantFault(variants) ?? metadataFault(metadata)
}

function variantFault(variants: Fields): Fault | undefined {
  const type = typeof Object.values(variants)[0]
  for (const [name, value] of Object.entries(variants)) {
    const steps = ['variants', name]
    if (name === '') return { steps, message: 'expected a variant with a name' }
    // flagd's Go library compares a rule's result in its JSON encoding, which escapes these characters.
    if (/["\\<>&\p{Cc}\p{Zl}\p{Zp}]/u.test(name))
      return { steps, message: 'expected a name without quotes, backslashes, <, >, & or control characters' }
    if (value === null || Array.isArray(value))
      return { steps, message: 'expected a boolean, a string, a number or an object' }
    if (typeof value !== type)
      return { steps, message: `expected the type ${type}, because all variants must have one type` }
  }
  return undefined
}

function metadataFault(metadata: unknown): Fault | undefined {
  if (!isFields(metadata)) return { steps: ['metadata'], message: 'expected an object' }
  const name = Object.keys(metadata).find(one => typeof metadata[one] === 'object')
  if (name === undefined) return undefined
  return { steps: ['metadata', name], message: 'expected a boolean, a string or a number' }
}
