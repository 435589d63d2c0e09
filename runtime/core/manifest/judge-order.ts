import { totalOf } from '../../../actors/stack/context.ts'
import {
  answersOf,
  mayRead,
  planFacts,
  type PlanToJudge,
  type RuleAnswer,
  type RuleFacts,
} from './rule-expression.ts'

/** A variable and the fields that lead into it. */
type Place = readonly string[]

export interface OrderQuestion {
  readonly expressions: readonly string[]
  readonly facts: Omit<RuleFacts, 'plan'>
  /** The places where the order refers to an output that is not resolved. */
  readonly references: readonly Place[]
  readonly isDeletion: boolean
  /** Absent while the order is being accepted. */
  readonly plan?: PlanToJudge
}

/**
 * One answer for each expression. Without a plan, a rule that reads the plan or a reference allows the order for now.
 * Only rules that read the plan judge a deletion, so a deployment that breaks another rule can still be deleted.
 */
export function judgeOrder(question: OrderQuestion): readonly RuleAnswer[] {
  const { expressions, facts, references, isDeletion, plan } = question
  const later = plan === undefined ? [['plan'], ...references] : []
  const asked = expressions.filter(expression =>
    isDeletion && plan !== undefined
      ? mayRead(expression, ['plan'])
      : !later.some(place => mayRead(expression, place)),
  )
  const answers = answersOf(asked, { ...facts, ...(plan && { plan: planFacts(plan, isDeletion) }) })
  return expressions.map(expression => {
    const index = asked.indexOf(expression)
    if (index < 0) return true
    return unseenOutput(expression, references) ?? unseenChanges(expression, plan) ?? answers[index] ?? true
  })
}

/** A sensitive output stays a reference until it reaches the runner, and would pass every `!=`. */
function unseenOutput(expression: string, references: readonly Place[]): RuleAnswer | undefined {
  const place = references.find(one => mayRead(expression, one))
  return place && { fault: `${place.join('.')} is a sensitive output, which rules cannot read` }
}

/** A runner lists a limited number of changes. The change that a rule looks for may be among the rest. */
function unseenChanges(expression: string, plan: PlanToJudge | undefined): RuleAnswer | undefined {
  if (plan === undefined) return undefined
  const [total, named] = [totalOf(plan.counts), plan.changes.length]
  if (named >= total || !mayRead(expression, ['plan', 'changes'])) return undefined
  return { fault: `the plan has ${total} changes, but only ${named} are listed by name` }
}
