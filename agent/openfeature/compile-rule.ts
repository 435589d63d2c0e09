import {
  type Fields,
  isEqual,
  isFields,
  isLess,
  isTextList,
  isTruthy,
  requireList,
  mismatch,
  coerceToNumber,
  parseNumber,
  toJsonValue,
  RuleError,
  coerceToText,
  trimmed,
} from './rule-values.ts'

/** Takes evaluated arguments, and the context or the current item of a list. */
export type Operation = (args: readonly unknown[], data: unknown) => unknown

export interface Scope {
  readonly data: unknown
  /** The data around `filter`, `all`, `none` and `some`, outermost first. It takes precedence over the item. */
  readonly outer: readonly unknown[]
}

/** The operators that flagd's library computes. */
export type Library = ReadonlyMap<string, Operation>

export interface Rule {
  readonly source: unknown
  readonly evaluate: (scope: Scope) => unknown
}

/**
 * Compiles JsonLogic. An evaluation has the result of flagd, and throws `RuleError` where flagd fails. The engine of
 * flagd's Node.js library converts types differently. `agent/conformance/flags` compares all languages with flagd.
 */
export function compileRule(source: unknown, library: Library): Rule {
  return { source, evaluate: evaluatorOf(source, library) }
}

/** A malformed part fails only the evaluations that reach it. */
function evaluatorOf(rule: unknown, library: Library): Rule['evaluate'] {
  if (Array.isArray(rule) && !isConstant(rule)) {
    const items = rule.map(item => evaluatorOf(item, library))
    return scope => items.map(item => item(scope))
  }
  const [entry, another] = isFields(rule) ? Object.entries(rule) : []
  if (entry === undefined || another !== undefined) {
    const constant = toJsonValue(rule)
    return () => constant
  }
  const [operator, given] = entry
  if (operator === 'var') return variable(given, evaluatorOf(given, library))
  if (operator === 'in' && Array.isArray(given) && given.length === 2 && isTextList(given[1]))
    return membership(evaluatorOf(given[0], library), given[1])
  const form = SPECIAL_FORMS.get(operator)
  if (form !== undefined) {
    if (!Array.isArray(given)) return () => mismatch('a list', given)
    const rules = given.map(item => compileRule(item, library))
    return scope => form(rules, scope)
  }
  const operation = OPERATIONS.get(operator) ?? library.get(operator)
  const evaluateArgs = evaluatorOf(given, library)
  return scope => {
    if (operation === undefined) throw new RuleError('unknown operator')
    const args = evaluateArgs(scope)
    return operation(Array.isArray(args) ? args : [args], scope.data)
  }
}

function isConstant(rule: unknown): boolean {
  return Array.isArray(rule) ? rule.every(isConstant) : !isFields(rule)
}

/** An omitted argument is null. */
function evaluateRule(rule: Rule | undefined, scope: Scope): unknown {
  return rule === undefined ? null : rule.evaluate(scope)
}

/** `contains` for a constant list of texts. A number matches each text that spells it. */
function membership(operand: Rule['evaluate'], texts: readonly string[]): Rule['evaluate'] {
  const members = new Set<unknown>([...texts, ...texts.map(numberOfItem)])
  members.delete(NaN)
  return scope => members.has(operand(scope))
}

/** In flagd, text that is not numeric is 0, so the attribute 0 is in `[de, fr]`. NaN matches nothing. */
function numberOfItem(item: unknown): number {
  return typeof item === 'string' ? (parseNumber(item) ?? NaN) : coerceToNumber(item)
}

function variable(given: unknown, path: Rule['evaluate']): Rule['evaluate'] {
  if (typeof given !== 'string') return scope => firstIn([...scope.outer, scope.data], path(scope))
  const steps = given.split('.')
  if (isItemPath(given)) return ({ data }) => follow(steps, data)
  return ({ data, outer }) => (outer.length > 0 ? firstIn(outer, given) : null) ?? follow(steps, data)
}

function isItemPath(path: unknown): boolean {
  return typeof path === 'string' && (path === '' || path.startsWith('.'))
}

function firstIn(sources: readonly unknown[], path: unknown): unknown {
  return sources.reduce((found: unknown, data) => found ?? lookUp(path, data), null)
}

function lookUp(given: unknown, data: unknown): unknown {
  if (given === null) return typeof data === 'object' ? null : data
  const args: readonly unknown[] = Array.isArray(given) ? given : [coerceToText(given)]
  const [path = ''] = args
  const steps = typeof path === 'string' ? path.split('.') : mismatch('text', path)
  return follow(steps, data) ?? (args.length === 2 ? args[1] : null)
}

function follow(steps: readonly string[], data: unknown): unknown {
  let value = data
  for (const step of steps) {
    if (step === '') continue
    if (Array.isArray(value)) value = value[Math.trunc(parseNumber(step) ?? -1)]
    else value = isFields(value) && Object.hasOwn(value, step) ? value[step] : null
  }
  return toJsonValue(value)
}

type SpecialForm = (rules: readonly Rule[], scope: Scope) => unknown

/** These operators decide which of their arguments to evaluate. */
const SPECIAL_FORMS: ReadonlyMap<string, SpecialForm> = new Map(
  Object.entries<SpecialForm>({
    if: (rules, scope) => {
      let at = 0
      while (at + 1 < rules.length && !isTruthy(evaluateRule(rules[at], scope))) at += 2
      return evaluateRule(rules[at + 1 < rules.length ? at + 1 : at], scope)
    },
    and: (rules, scope) => shortCircuit(false, rules, scope),
    or: (rules, scope) => shortCircuit(true, rules, scope),
    map: ([list, rule], scope) =>
      requireList(subject(list, scope) ?? []).map(data => evaluateRule(rule, { ...scope, data })),
    filter: ([list, rule], scope) =>
      requireList(subject(list, scope) ?? []).filter(matcher(rule, scope, evaluateRule)),
    all: ([list, rule], scope) => {
      const items = itemsOf(list, scope)
      return items.length > 0 && items.every(matcher(rule, scope))
    },
    some: ([list, rule], scope) => itemsOf(list, scope).some(matcher(rule, scope)),
    none: ([list, rule], scope) => !itemsOf(list, scope).some(matcher(rule, scope)),
    reduce,
  }),
)

function shortCircuit(wanted: boolean, rules: readonly Rule[], scope: Scope): unknown {
  let value: unknown = null
  for (const rule of rules) {
    value = evaluateRule(rule, scope)
    if (isTruthy(value) === wanted) break
  }
  return value
}

/** flagd does not evaluate the items of a list that is written in the rule. */
function subject(rule: Rule | undefined, scope: Scope): unknown {
  const list = rule?.source
  if (Array.isArray(list)) return list
  if (!isFields(list)) return null
  const constant = constantOf(list, scope)
  if (constant === null) return evaluateRule(rule, scope)
  return Array.isArray(constant) ? constant : null
}

/** flagd replaces a variable by a constant if the outer data has it. Any other rule gives null. */
function constantOf({ var: path }: Fields, { outer }: Scope): unknown {
  return path === undefined || isFields(path) || isItemPath(path) ? null : firstIn(outer, path)
}

/** Evaluates the condition of `all`, `none` or `some`, or the step of `reduce`. */
function evaluateStep(rule: Rule | undefined, scope: Scope): unknown {
  if (!isFields(rule?.source) || typeof constantOf(rule.source, scope) !== 'object')
    throw new RuleError('expected a rule for each item, found a constant')
  return evaluateRule(rule, scope)
}

function itemsOf(list: Rule | undefined, scope: Scope): readonly unknown[] {
  const items = subject(list, scope)
  return isTruthy(items) ? requireList(items) : []
}

function matcher(rule: Rule | undefined, scope: Scope, evaluate = evaluateStep): (item: unknown) => boolean {
  const outer = [...scope.outer, scope.data]
  return data => isTruthy(evaluate(rule, { outer, data }))
}

/** The accumulator keeps the type of its initial value. */
function reduce([list, rule, start]: readonly Rule[], scope: Scope): unknown {
  const initial = evaluateRule(start, scope)
  if (typeof initial === 'object') return mismatch('a boolean, a number or text', initial)
  const convert =
    typeof initial === 'boolean' ? isTruthy : typeof initial === 'number' ? coerceToNumber : coerceToText
  const items = subject(list, scope)
  if (items === null) return 0
  let accumulator: unknown = initial
  for (const current of requireList(items))
    if (current !== null)
      accumulator = convert(evaluateStep(rule, { ...scope, data: { current, accumulator } }))
  return accumulator
}

const isAtMost = (a: unknown, b: unknown): boolean => isLess(a, b) || isEqual(a, b)
const isSame = (a: unknown, b: unknown): boolean => typeof a === typeof b && isEqual(a, b)

const OPERATIONS: ReadonlyMap<string, Operation> = new Map(
  Object.entries<Operation>({
    '!': ([value]) => !isTruthy(value),
    '!!': ([value]) => isTruthy(value),
    '==': ([a, b]) => isEqual(a, b),
    '!=': ([a, b]) => !isEqual(a, b),
    '===': ([a, b]) => isSame(a, b),
    '!==': ([a, b]) => !isSame(a, b),
    '<': ([a, b, c]) => isLess(a, b) && (c === undefined || isLess(b, c)),
    '<=': ([a, b, c]) => isAtMost(a, b) && (c === undefined || isAtMost(b, c)),
    '>': ([a, b]) => isLess(b, a),
    '>=': ([a, b]) => isAtMost(b, a),
    '+': args => fold([0, ...args], (a, b) => a + b),
    '-': args => (args.length === 1 ? -coerceToNumber(args[0]) : fold(args, (a, b) => a - b)),
    '*': args => fold(args, (a, b) => a * b),
    '/': args => fold(args, (a, b) => a / b),
    '%': ([a, b]) => coerceToNumber(a) % coerceToNumber(b),
    min: args => fold(args, (a, b) => (b < a ? b : a)),
    max: args => fold(args, (a, b) => (b > a ? b : a)),
    cat: args => (args.length === 1 ? coerceToText(args[0]) : trimmed(args.map(coerceToText).join(''))),
    substr,
    in: ([value, within]) => contains(within, value),
    merge: args => args.flat(),
    missing: (paths, data) => paths.filter(path => lookUp(path, data) === null),
    missing_some: ([needed, paths], data) => {
      const missing = requireList(paths).filter(path => lookUp(path, data) === null)
      return requireList(paths).length - missing.length < Math.trunc(coerceToNumber(needed)) ? missing : []
    },
    starts_with: ([a, b]) => (typeof a === 'string' && typeof b === 'string' ? a.startsWith(b) : null),
    ends_with: ([a, b]) => (typeof a === 'string' && typeof b === 'string' ? a.endsWith(b) : null),
  }),
)

function fold([first, ...rest]: readonly unknown[], step: (a: number, b: number) => number): number {
  return rest.map(coerceToNumber).reduce(step, coerceToNumber(first))
}

function substr([text, start, count]: readonly unknown[]): string {
  const points = Array.from(coerceToText(text))
  const offset = Math.trunc(coerceToNumber(start))
  const from = offset < 0 ? points.length + offset : offset
  if (!(from >= 0 && from <= points.length)) return points.join('')
  const length = count === undefined ? points.length : Math.trunc(coerceToNumber(count))
  const to = length < 0 ? points.length + length : from + length
  if (to < from) throw new RuleError('the substring ends before its start')
  return points.slice(from, to).join('')
}

/** An item that is a list is a range of numbers. */
function contains(within: unknown, value: unknown): boolean {
  if (typeof within === 'string')
    return within.includes(typeof value === 'string' ? value : mismatch('text', value))
  const matches = (item: unknown): boolean => {
    if (Array.isArray(item)) {
      if (item.length < 2) throw new RuleError('a range needs two numbers')
      return (
        coerceToNumber(value) >= coerceToNumber(item[0]) && coerceToNumber(value) <= coerceToNumber(item[1])
      )
    }
    if (isFields(item) && isFields(value)) throw new RuleError('maps cannot be compared')
    return (typeof value === 'number' ? numberOfItem(item) : item) === value
  }
  return Array.isArray(within) && within.some(matches)
}
