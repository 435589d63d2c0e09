import { firstOf } from '../../../lib/ports/first-of.ts'
import { pointerOf, type Step } from '../json-pointer.ts'
import type { Problem } from '../problems.ts'
import { type Fields, isFields } from './flag.ts'
import { flagd, SILENT } from './flagd-library.ts'

/** Maximum number of operators in one flag, and of their arguments. Items of a constant list do not count. */
export const TARGETING_TERMS_MAX = 2_000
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

/** Checks targeting against flagd's JSON Schema, and then that its constant results are variants. */
export function targetingProblem(
  targeting: unknown,
  variants: Fields,
  at: readonly Step[],
): Problem | undefined {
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
    firstOf(rules, shapeProblem) ?? schemaProblem(targeting, rules) ?? resultProblem(targeting, variants, at)
  )
}

interface Rule {
  readonly rule: Fields
  readonly at: readonly Step[]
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
  return firstOf(items, (item, index) =>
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
  return firstOf(items, (item, index) =>
    Array.isArray(item) ? resultProblem(item[0], variants, [...at, index, 0]) : undefined,
  )
}
