import { createRequire } from 'node:module'
import type * as Cel from '@marcbachmann/cel-js'
import type { ChangeCounts, ResourceChange } from '../../../actors/domain/engine-plan.ts'
import { didYouMean } from './nearest-name.ts'
import { withinTime } from './time-limit.ts'
import type { PlanNote } from '../../../actors/domain/engine-plan.ts'

/** Time limit for all rules on one operation. */
const RULES_MS_MAX = 500
const COMPILED_MAX = 1_000
const PROBLEM_LENGTH_MAX = 300

/** The variables of a rule, with their fields. */
const RULE_VARIABLES = {
  deployment: ['path', 'uses', 'with', 'labels', 'for', 'share', 'prefix'],
  offer: ['name', 'version', 'engine', 'owner', 'labels'],
  plan: ['add', 'change', 'replace', 'destroy', 'changes', 'notes', 'deletion'],
  by: ['name', 'teams'],
} as const

type Variable = keyof typeof RULE_VARIABLES
type Fields<Name extends Variable> = Readonly<Record<(typeof RULE_VARIABLES)[Name][number], unknown>>

/** The input of a rule, as JSON. No plan exists yet when an operation is accepted. */
export interface RuleFacts {
  readonly deployment: Fields<'deployment'>
  readonly offer: Fields<'offer'>
  readonly plan?: Fields<'plan'>
  readonly by: Fields<'by'>
}

/** Whether a rule allows the operation, or why evaluation failed. */
export type RuleResult = boolean | { readonly fault: string }

/** A variable and a field path within it: `['deployment', 'with', 'size']`. */
type Chain = readonly string[]

type Compiled =
  | { readonly run: Cel.ParseResult; readonly chains: readonly Chain[] }
  | { readonly fault: string }

let environment: Cel.Environment | undefined
const compiled = new Map<string, Compiled>()

export interface RulePlanInput {
  readonly counts: ChangeCounts
  readonly changes: readonly ResourceChange[]
  readonly notes?: readonly PlanNote[]
}

/** Optional fields default to an empty string, so that a rule does not have to test for them. */
export function planFacts({ counts, changes, notes = [] }: RulePlanInput, deletion: boolean): Fields<'plan'> {
  return {
    ...counts,
    changes: changes.map(change => ({ why: '', ...change })),
    notes: notes.map(({ kind, text, address = '' }) => ({ kind, text, address })),
    deletion,
  }
}

/** Returns why the expression is invalid, with the position, or undefined if it is valid. */
export function expressionProblem(expression: string): string | undefined {
  const made = compile(expression)
  return 'fault' in made ? made.fault : undefined
}

/** Returns true if an expression may read this field path, a part of it, or an ancestor. */
export function mayRead(expression: string, place: Chain): boolean {
  const made = compile(expression)
  const overlapsPath = (chain: Chain): boolean =>
    chain.every((name, index) => name === (place[index] ?? name))
  return 'chains' in made && made.chains.some(overlapsPath)
}

/** Evaluates each expression. On a timeout, the results end with a fault for the expression that timed out. */
export function evaluateRules(expressions: readonly string[], facts: RuleFacts): readonly RuleResult[] {
  const all = expressions.map(compile)
  const variables = celValue(facts) as Cel.Context
  const answers: RuleResult[] = []
  withinTime(RULES_MS_MAX, () => {
    // A starved attempt may have left answers.
    answers.length = 0
    for (const made of all) answers.push('fault' in made ? made : evaluateRule(made.run, variables))
  })
  return answers.length === all.length
    ? answers
    : [...answers, { fault: `evaluation exceeded ${RULES_MS_MAX} ms` }]
}

function evaluateRule(run: Cel.ParseResult, variables: Cel.Context): RuleResult {
  try {
    const answer: unknown = run(variables)
    return typeof answer === 'boolean' ? answer : { fault: 'the result is not a boolean' }
  } catch (thrown) {
    return { fault: summaryOf(thrown) }
  }
}

/**
 * CEL distinguishes `3` from `3.0` and JSON does not, so whole numbers become `int`. A `Map` allows any string as a
 * key.
 */
function celValue(value: unknown): unknown {
  if (Number.isSafeInteger(value)) return BigInt(value as number)
  if (Array.isArray(value)) return value.map(celValue)
  if (typeof value !== 'object' || value === null) return value
  return new Map(Object.entries(value).map(([name, inner]) => [name, celValue(inner)]))
}

function compile(expression: string): Compiled {
  const made = compiled.get(expression) ?? compileUncached(expression)
  if (compiled.size >= COMPILED_MAX) compiled.clear()
  compiled.set(expression, made)
  return made
}

function compileUncached(expression: string): Compiled {
  const cel = (environment ??= loadEnvironment())
  try {
    const run = cel.parse(expression)
    const chains = chainsIn(run.ast)
    const { type = 'dyn', error } = run.check()
    if (error !== undefined) return { fault: withPosition(expression, error) }
    if (type !== 'bool' && type !== 'dyn') return { fault: `the result has type ${type}, expected a boolean` }
    const fault = chains.map(unknownField).find(one => one !== undefined)
    return fault === undefined ? { run, chains } : { fault }
  } catch (thrown) {
    return { fault: withPosition(expression, thrown) }
  }
}

/** Loads CEL lazily with `require`, because manifest parsing and input preparation are synchronous. */
function loadEnvironment(): Cel.Environment {
  const { Environment } = createRequire(import.meta.url)('@marcbachmann/cel-js') as typeof Cel
  const made = new Environment({ homogeneousAggregateLiterals: false, enableOptionalTypes: true })
  for (const name of Object.keys(RULE_VARIABLES)) made.registerVariable(name, 'map<string, dyn>')
  return made
}

/** Returns the maximal field chains in a syntax tree, whose nodes have their children in `args`. */
function chainsIn(part: unknown): readonly Chain[] {
  if (Array.isArray(part)) return part.flatMap(chainsIn)
  if (typeof part !== 'object' || part === null || !('op' in part)) return []
  const node = part as Cel.ASTNode
  const chain = chainOf(node)
  return chain === undefined ? chainsIn(node.args) : [chain]
}

function chainOf(node: Cel.ASTNode): Chain | undefined {
  if (node.op === 'id') return [node.args]
  if (node.op !== '.' && node.op !== '.?' && node.op !== '[]' && node.op !== '[?]') return undefined
  const [holder, key] = node.args
  const name = typeof key === 'string' ? key : key.op === 'value' ? key.args : undefined
  const before = chainOf(holder)
  return before !== undefined && typeof name === 'string' ? [...before, name] : undefined
}

/** Inside `has()`, a misspelled field would cause no error and the rule would allow everything. */
function unknownField([variable = '', field]: Chain): string | undefined {
  if (field === undefined || !Object.hasOwn(RULE_VARIABLES, variable)) return undefined
  const fields: readonly string[] = RULE_VARIABLES[variable as Variable]
  if (fields.includes(field)) return undefined
  return `${variable} has no field ${field}, only ${fields.join(', ')}${didYouMean(field, fields)}`
}

function withPosition(expression: string, thrown: unknown): string {
  const { range } = thrown as Partial<Cel.ParseError>
  if (range === undefined) return summaryOf(thrown)
  const lines = expression.slice(0, range.start).split('\n')
  const line = lines.length > 1 ? `line ${lines.length}, ` : ''
  return `${summaryOf(thrown)}, at ${line}column ${(lines.at(-1)?.length ?? 0) + 1} of the expression`
}

function summaryOf(thrown: unknown): string {
  const { summary, message } = thrown as Error & { readonly summary?: string }
  return (summary ?? message).slice(0, PROBLEM_LENGTH_MAX)
}
