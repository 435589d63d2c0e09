import { pointerOf, type Step } from '../json-pointer.ts'
import type { Problem } from '../problems.ts'
import { type Fields, FLAG_FIELDS, FLAG_KEY, isFields, isFlagEntry } from './flag.ts'
import { findMap } from '../../../lib/collections/find-map.ts'
import { flagd, SILENT } from './flagd-library.ts'

/** Maximum size of one flag as JSON. `checkEntries` limits its depth, like that of any value. */
export const FLAG_BYTES_MAX = 128 * 1024

/** Maximum total size of the flags that one job adds or changes. It limits how long validation delays other writes. */
export const JOB_FLAG_BYTES_MAX = 1024 * 1024

/** Maximum number of operators in one flag, and of their arguments. Items of a constant list do not count. */
const TARGETING_TERMS_MAX = 2_000
/** flagd's limit on the sum of the weights in a `fractional` rule. */
const WEIGHTS_MAX = 2 ** 31 - 1

/** Operators that return a boolean, which flagd uses as the name of a variant. */
const PREDICATES = new Set(
  '== === != !== < <= > >= ! !! in all none some starts_with ends_with sem_ver'.split(' '),
)

/** The arguments of the operators that flagd adds to JsonLogic. */
const ARGUMENTS: ReadonlyMap<string, string> = new Map([
  [
    'fractional',
    'an optional rule for the bucketing value, then [variant, weight] pairs with integer weights of 0 or more',
  ],
  [
    'sem_ver',
    '[version, operator, version], with versions such as 1.2.0 or a var, and one of = != < <= > >= ^ ~',
  ],
  ['starts_with', 'two arguments, each a string or a rule'],
  ['ends_with', 'two arguments, each a string or a rule'],
])

interface Rule {
  readonly rule: Fields
  readonly at: readonly Step[]
}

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
  const fault = fieldProblem(flag)
  if (fault !== undefined) return problem([FLAG_KEY, ...fault.steps], fault.message)
  const { targeting = {}, variants } = flag
  return targetingProblem(targeting, variants as Fields, [...at, FLAG_KEY, 'targeting'])
}

interface FlagProblem {
  readonly steps: readonly Step[]
  readonly message: string
}

function fieldProblem(flag: Fields): FlagProblem | undefined {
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
  return variantProblem(variants) ?? metadataProblem(metadata)
}

function variantProblem(variants: Fields): FlagProblem | undefined {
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

function metadataProblem(metadata: unknown): FlagProblem | undefined {
  if (!isFields(metadata)) return { steps: ['metadata'], message: 'expected an object' }
  const name = Object.keys(metadata).find(one => typeof metadata[one] === 'object')
  if (name === undefined) return undefined
  return { steps: ['metadata', name], message: 'expected a boolean, a string or a number' }
}

/** Checks targeting against flagd's JSON Schema, and then that its constant results are variants. */
function targetingProblem(targeting: unknown, variants: Fields, at: readonly Step[]): Problem | undefined {
  if (!isFields(targeting)) return { pointer: pointerOf(at), message: 'expected an object with one rule' }
  if (Object.keys(targeting).length === 0) return undefined
  const rules: Rule[] = []
  collectRules(targeting, at, rules)
  const terms = rules.reduce((sum, { rule }) => sum + 1 + Object.values(rule).flat().length, 0)
  if (terms > TARGETING_TERMS_MAX)
    return {
      pointer: pointerOf(at),
      message: `expected at most ${TARGETING_TERMS_MAX} operators and arguments`,
    }
  return (
    findMap(rules, shapeProblem) ?? schemaProblem(targeting, rules) ?? resultProblem(targeting, variants, at)
  )
}

/** Adds each rule after the rules inside it. */
function collectRules(value: unknown, at: readonly Step[], rules: Rule[]): void {
  if (typeof value !== 'object' || value === null) return
  for (const [step, inner] of Object.entries(value))
    if (typeof inner === 'object') collectRules(inner, [...at, step], rules)
  if (isFields(value)) rules.push({ rule: value, at })
}

/** The schema accepts these shapes, but the libraries do not evaluate them alike. */
function shapeProblem({ rule, at }: Rule): Problem | undefined {
  const pointer = pointerOf(at)
  if (Object.hasOwn(rule, '$ref'))
    return { pointer, message: 'expected the rule itself instead of $ref, because a flag has no $evaluators' }
  return Object.keys(rule).length === 1 ? undefined : { pointer, message: 'expected exactly one operator' }
}

/** The schema's own errors list every alternative, so this names the innermost rule that does not match. */
function schemaProblem(targeting: Fields, rules: readonly Rule[]): Problem | undefined {
  if (matchesSchema(targeting)) return undefined
  const found = rules.find(({ rule }) => !matchesSchema(rule))
  if (found === undefined) return undefined
  const [operator = ''] = Object.keys(found.rule)
  const message = ARGUMENTS.get(operator) ?? 'one of its operators, with the arguments that it takes'
  return {
    pointer: pointerOf([...found.at, operator]),
    message: `flagd's targeting schema expects ${message}`,
  }
}

/** The library validates a shared evaluator without compiling it. */
function matchesSchema(rule: Fields): boolean {
  const storage = new (flagd().MemoryStorage)(SILENT)
  try {
    storage.setConfigurations(JSON.stringify({ flags: {}, $evaluators: { rule } }), true)
    return true
  } catch {
    return false
  }
}

/** Checks an expression whose result selects the variant. A result that depends on the context is not checked. */
function resultProblem(result: unknown, variants: Fields, at: readonly Step[]): Problem | undefined {
  if (result === null) return undefined
  if (!isFields(result))
    return !Array.isArray(result) && Object.hasOwn(variants, result as string)
      ? undefined
      : { pointer: pointerOf(at), message: "expected the name of one of the flag's variants" }
  const [operator = ''] = Object.keys(result)
  const within = [...at, operator]
  if (PREDICATES.has(operator) && !['true', 'false'].every(name => Object.hasOwn(variants, name))) {
    const message =
      'this rule returns true or false, which are not both variants: use it as the condition of an if'
    return { pointer: pointerOf(within), message }
  }
  const items: readonly unknown[] = [result[operator]].flat()
  if (operator === 'fractional') return sharesProblem(items, variants, within)
  if (operator !== 'if') return undefined
  // Conditions and results alternate, and the last item is the result if no condition holds.
  return findMap(items, (item, index) =>
    index % 2 === 1 || index === items.length - 1
      ? resultProblem(item, variants, [...within, index])
      : undefined,
  )
}

function sharesProblem(
  items: readonly unknown[],
  variants: Fields,
  at: readonly Step[],
): Problem | undefined {
  const weights = items.flatMap((item): unknown[] => (Array.isArray(item) ? [item[1] ?? 1] : []))
  if (weights.every(weight => typeof weight === 'number')) {
    const total = weights.reduce((sum, weight) => sum + weight, 0)
    if (total < 1 || total > WEIGHTS_MAX || weights.some(weight => weight < 0))
      return {
        pointer: pointerOf(at),
        message: `expected weights of 0 or more, with a sum of 1 to ${WEIGHTS_MAX}`,
      }
  }
  return findMap(items, (item, index) =>
    Array.isArray(item) ? resultProblem(item[0], variants, [...at, index, 0]) : undefined,
  )
}
