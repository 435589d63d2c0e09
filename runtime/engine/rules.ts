import { totalOf } from '../../actors/stack/context.ts'
import { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import { rulesAt } from '../governance/namespaces.ts'
import { personOf } from '../governance/person.ts'
import type { NamespaceSpec } from '../governance/vocabulary.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import { referencesIn } from '../manifest/output-references.ts'
import type { RuleSpec } from '../manifest/document-kind.ts'
import type { ManifestDocument } from '../manifest/manifest-document.ts'
import {
  answersOf,
  mayRead,
  planFacts,
  type PlanToJudge,
  type RuleFacts,
} from '../manifest/rule-expression.ts'
import { declaredDocument } from './documents-to-changes.ts'
import { labelsAbove, plainOf } from './orders.ts'
import type { PlacedOrder } from './routes/declare-body.ts'

// Rules are asked where the leader prepares an input, and only what came of them is recorded: the fold knows no CEL.

export interface Denial {
  /** The path of the rule. */
  readonly rule: string
  readonly message: string
  /** Why it could not be evaluated; left out where it said no. */
  readonly fault?: string
}

type Place = readonly string[]
type NamedRule = RuleSpec & { readonly rule: string }

/** Throws for the first order that a rule denies before there is a plan. `together` is declared in the same record. */
export function refuseDenied(
  view: StateView,
  orders: readonly PlacedOrder[],
  together: readonly ManifestDocument[] = [],
): void {
  for (const placed of orders) {
    const denials = denialsOf(view, placed, undefined, together)
    if (denials.length === 0) continue
    const { path } = placed
    throw new KonorError('KONOR_ENGINE_RULE_DENIED', `${path}: ${denials.map(denialText).join('; ')}`, {
      details: { path, rules: denials.map(({ rule }) => rule) },
    })
  }
}

/**
 * What the rules at its path have against an order. Without `planOf` it is being accepted: a rule that reads the plan,
 * or the output of another deployment, waits for the plan. A deletion is judged by the rules that read the plan alone,
 * so that a deployment which breaks another rule can be taken away.
 */
export function denialsOf(
  view: StateView,
  placed: PlacedOrder,
  planOf: (() => PlanToJudge) | undefined,
  together: readonly ManifestDocument[] = [],
): readonly Denial[] {
  const { rules, missing } = rulesFor(view, placed.path, together)
  if (rules.length === 0) return missing
  const isDeletion = placed.order.to === 'destroy'
  const references = referencesIn(placed.order.values).needs.map(({ at }) => [
    'deployment',
    'with',
    ...at.map(String),
  ])
  const later = planOf === undefined ? [['plan'], ...references] : []
  const asked = rules.filter(({ expression }) =>
    isDeletion && planOf !== undefined
      ? mayRead(expression, ['plan'])
      : !later.some(place => mayRead(expression, place)),
  )
  const plan = asked.some(({ expression }) => mayRead(expression, ['plan'])) ? planOf?.() : undefined
  const answers = answersOf(
    asked.map(({ expression }) => expression),
    { ...factsOf(view, placed, together), ...(plan && { plan: planFacts(plan, isDeletion) }) },
  )
  const denials = asked.flatMap(({ rule, message, expression }, index): Denial[] => {
    const answer =
      unseenOutput(expression, references) ?? unseenChanges(expression, plan) ?? answers[index] ?? true
    return answer === true ? [] : [{ rule, message, ...(answer !== false && answer) }]
  })
  return [...missing, ...denials]
}

export function denialText({ rule, message, fault }: Denial): string {
  if (fault === undefined) return `rule ${rule} denies it: ${message}`
  return `rule ${rule} cannot be evaluated (${fault}), so it denies: ${message}`
}

function rulesFor(view: StateView, path: string, together: readonly ManifestDocument[]) {
  const coming = plainOf(together, 'namespace').map(
    ({ name, spec }) => [name, spec as NamespaceSpec] as const,
  )
  const rules: NamedRule[] = []
  const missing: Denial[] = []
  for (const rule of new Set(rulesAt(view, path, new Map(coming)).map(one => one.rule))) {
    const found = documentOf(view, 'rule', rule, together)
    if (found !== undefined) rules.push({ ...(found.spec as unknown as RuleSpec), rule })
    else missing.push({ rule, fault: 'it is not declared', message: 'a namespace above names it' })
  }
  return { rules, missing }
}

function documentOf(view: StateView, kind: string, name: string, together: readonly ManifestDocument[]) {
  return plainOf(together, kind).find(one => one.name === name) ?? declaredDocument(view, kind, name)
}

function factsOf(
  view: StateView,
  { path, order }: PlacedOrder,
  together: readonly ManifestDocument[],
): RuleFacts {
  const { uses, for: groups = [], share = [], prefix = '' } = order.spec
  const labels = { ...order.labels, ...labelsAbove(view, path, together) }
  const offer = documentOf(view, 'offer', uses, together)
  const { identity, teams } = personOf(view, order.by)
  return {
    deployment: { path, uses, with: order.values, labels, for: groups, share, prefix },
    offer: {
      name: uses,
      version: order.offer.version,
      engine: order.engine,
      owner: offer?.spec['owner'] ?? '',
      labels: offer?.labels ?? {},
    },
    by: { name: identity, teams: [...teams].sort() },
  }
}

/** A sensitive output stays a reference until it reaches the runner, and would pass every `!=`. */
function unseenOutput(
  expression: string,
  references: readonly Place[],
): { readonly fault: string } | undefined {
  const place = references.find(one => mayRead(expression, one))
  return place && { fault: `${place.join('.')} is a sensitive output, which no rule sees` }
}

/** A runner names only so many changes. The one that a rule looks for may be among the others. */
function unseenChanges(
  expression: string,
  plan: PlanToJudge | undefined,
): { readonly fault: string } | undefined {
  const total = plan === undefined ? 0 : totalOf(plan.counts)
  const named = plan?.changes.length ?? 0
  if (named >= total || !mayRead(expression, ['plan', 'changes'])) return undefined
  return { fault: `the plan has ${total} changes, and only ${named} are known by name` }
}
