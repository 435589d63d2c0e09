import { countChanges, type ResourceChange } from '../../../actors/domain/engine-plan.ts'
import type { RuleExample, RuleSpec } from './document-kind.ts'
import type { Problem } from './problems.ts'
import { evaluateRules, expressionProblem, mayRead, planFacts, type RuleFacts } from './rule-expression.ts'

/** Validates a rule's expression and reports the first example that fails. */
export function checkRule({ expression, examples = [] }: RuleSpec): readonly Problem[] {
  const fault = expressionProblem(expression)
  if (fault !== undefined)
    return [{ pointer: '/spec/expression', message: `invalid CEL expression: ${fault}` }]
  for (const [index, example] of examples.entries()) {
    const problem = exampleProblem(expression, example)
    if (problem !== undefined)
      return [{ pointer: `/spec/examples/${index}`, message: `${JSON.stringify(example.name)}: ${problem}` }]
  }
  return []
}

/**
 * Returns undefined if the example passes. An evaluation error would deny an operation, but always fails an example so
 * that the author notices.
 */
export function exampleProblem(expression: string, example: RuleExample): string | undefined {
  const applies = example.plan?.deletion !== true || mayRead(expression, ['plan'])
  const [answer = true] = applies ? evaluateRules([expression], factsOf(example)) : []
  const expected = `expected the rule to ${example.expect} this example`
  if (typeof answer !== 'boolean') return `${expected}, but evaluation failed: ${answer.fault}`
  if (answer === (example.expect === 'allow')) return undefined
  return `${expected}, but the rule ${answer ? 'allows' : 'denies'} it`
}

/** Fields that an example omits default to empty. */
function factsOf({ deployment, offer, plan = {}, by }: RuleExample): RuleFacts {
  const uses = deployment?.['uses'] ?? offer?.['name'] ?? ''
  const changes: readonly ResourceChange[] = plan.changes ?? []
  return {
    deployment: { path: '', uses, with: {}, labels: {}, for: [], share: [], prefix: '', ...deployment },
    offer: { name: uses, version: 1, engine: '', owner: '', labels: {}, ...offer },
    plan: planFacts(
      {
        counts: countChanges(changes),
        changes,
        notes: (plan.notes ?? []).map(note => ({ text: '', ...note })),
      },
      plan.deletion ?? false,
    ),
    by: { name: '', teams: [], ...by },
  }
}
