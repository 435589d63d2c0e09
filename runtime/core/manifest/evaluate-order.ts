import { totalChanges } from '../../../actors/deployment/context.ts'
import {
  evaluateRules,
  mayRead,
  planFacts,
  type RulePlanInput,
  type RuleResult,
  type RuleFacts,
} from './rule-expression.ts'

/** A variable and a field path within it. */
type FieldPath = readonly string[]

export interface OrderRulesInput {
  readonly expressions: readonly string[]
  readonly facts: Omit<RuleFacts, 'plan'>
  /** The locations where the operation references an unresolved output. */
  readonly references: readonly FieldPath[]
  readonly isDeletion: boolean
  /** Absent while central is accepting the operation. */
  readonly plan?: RulePlanInput
}

/**
 * Returns one result per expression. Without a plan, a rule that reads the plan or a reference provisionally allows
 * the operation. Only rules that read the plan apply to a deletion, so a deployment that breaks another rule can still
 * be deleted.
 */
export function evaluateOrderRules(input: OrderRulesInput): readonly RuleResult[] {
  const { expressions, facts, references, isDeletion, plan } = input
  const later = plan === undefined ? [['plan'], ...references] : []
  const applicable = expressions.filter(expression =>
    isDeletion && plan !== undefined
      ? mayRead(expression, ['plan'])
      : !later.some(place => mayRead(expression, place)),
  )
  const answers = evaluateRules(applicable, { ...facts, ...(plan && { plan: planFacts(plan, isDeletion) }) })
  return expressions.map(expression => {
    const index = applicable.indexOf(expression)
    if (index < 0) return true
    return (
      sensitiveOutputResult(expression, references) ??
      unlistedChangesResult(expression, plan) ??
      answers[index] ??
      true
    )
  })
}

/** A sensitive output stays a reference until it reaches the runner, and would pass every `!=`. */
function sensitiveOutputResult(expression: string, references: readonly FieldPath[]): RuleResult | undefined {
  const place = references.find(one => mayRead(expression, one))
  return place && { fault: `${place.join('.')} is a sensitive output, which rules cannot read` }
}

/** A runner lists a limited number of changes. The change that a rule checks for may be among the unlisted ones. */
function unlistedChangesResult(expression: string, plan: RulePlanInput | undefined): RuleResult | undefined {
  if (plan === undefined) return undefined
  const [total, named] = [totalChanges(plan.counts), plan.changes.length]
  if (named >= total || !mayRead(expression, ['plan', 'changes'])) return undefined
  return { fault: `the plan has ${total} changes, but only ${named} are listed by name` }
}
