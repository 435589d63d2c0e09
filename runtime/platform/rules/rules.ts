import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { rulesAt } from '../../core/governance/namespaces.ts'
import { userOf } from '../../core/governance/user.ts'
import type { NamespaceSpec } from '../../core/governance/vocabulary.ts'
import type { StateView } from '../../core/kernel/kernel-state.ts'
import { referencesIn } from '../../core/manifest/output-references.ts'
import type { RuleSpec } from '../../core/manifest/document-kind.ts'
import {
  type ManifestDocument,
  plainDocumentsOfKind,
  type Labels,
} from '../../core/manifest/manifest-document.ts'
import type { Evaluate } from '../../core/manifest/evaluation.ts'
import type { OrderRulesInput } from '../../core/manifest/evaluate-order.ts'
import type { RulePlanInput, RuleResult, RuleFacts } from '../../core/manifest/rule-expression.ts'
import type { PlacedOrder } from '../../core/leader/commands/declare-body.ts'
import { withFixedValues } from '../offers/fixed-values.ts'
import type { PlanResult } from '../../network/links/runner-protocol.ts'
import { openPart } from '../../lib/sealing/engine-state.ts'
import { stateScope } from '../../lib/sealing/seals.ts'
import type { Preparation } from '../../core/leader/preparation.ts'
import { declaredDocument } from '../../core/leader/state-queries.ts'

// A rule's denial. The leader evaluates rules while it prepares an input and records only the result, so the fold
// never runs CEL.

export interface Denial {
  /** The path of the rule. */
  readonly rule: string
  readonly message: string
  /** Why the rule could not be evaluated. Absent if it returned false. */
  readonly fault?: string
}

type RuleContext = Pick<Preparation, 'view' | 'evaluate'>
type NamedRule = RuleSpec & { readonly rule: string }

/** Throws for the first operation that a rule denies before planning. `together` is declared in the same record. */
export function refuseDenied(
  preparation: RuleContext,
  orders: readonly PlacedOrder[],
  together: readonly ManifestDocument[] = [],
): void {
  for (const placed of orders) {
    const denials = denialsOf(preparation, placed, undefined, together)
    if (denials.length === 0) continue
    const { path } = placed
    throw new KonorError('KONOR_ENGINE_RULE_DENIED', `${path}: ${denials.map(denialText).join('; ')}`, {
      details: { path, rules: denials.map(({ rule }) => rule) },
    })
  }
}

/**
 * Evaluates the rules at an operation's path. Without `planOf`, the operation is being accepted, and rules that read
 * the plan or another deployment's output are deferred until planning. A deletion is checked only by rules that read
 * the plan, so that a deployment that violates another rule can still be deleted.
 */
export function denialsOf(
  { view, evaluate }: RuleContext,
  placed: PlacedOrder,
  planOf: (() => RulePlanInput) | undefined,
  together: readonly ManifestDocument[] = [],
): readonly Denial[] {
  const { rules, missing } = rulesFor(view, placed.path, together)
  if (rules.length === 0) return missing
  const references = referencesIn(placed.order.values).needs.map(({ at }) => [
    'deployment',
    'with',
    ...at.map(String),
  ])
  const plan = planOf && withForgotten(planOf())
  const results = evaluateRules(evaluate, {
    expressions: rules.map(({ expression }) => expression),
    facts: factsOf(view, placed, together),
    references,
    isDeletion: placed.order.to === 'destroy',
    ...(plan && {
      plan: {
        counts: plan.counts,
        changes: plan.changes,
        notes: (plan.notes ?? []).filter(({ kind }) => kind !== 'outputs'),
      },
    }),
  })
  const denials = rules.flatMap(({ rule, message }, index): Denial[] => {
    const result = results[index] ?? false
    return result === true ? [] : [{ rule, message, ...(result !== false && result) }]
  })
  return [...missing, ...denials]
}

/** A rule that protects a resource from a destroy also prevents its removal from the state. */
function withForgotten({ counts, changes, notes = [] }: RulePlanInput): RulePlanInput {
  const forgotten = notes.flatMap(({ kind, needsApproval, address }) =>
    kind === 'forget' && needsApproval && address !== undefined
      ? [{ address, action: 'destroy', why: 'removed from the state, but not destroyed' } as const]
      : [],
  )
  return {
    counts: { ...counts, destroy: counts.destroy + forgotten.length },
    changes: [...forgotten, ...changes],
    notes,
  }
}

/** If the rules together exceed a limit, each is evaluated separately to find the one at fault. */
function evaluateRules(evaluate: Evaluate, input: OrderRulesInput): readonly RuleResult[] {
  const output = evaluate({ kind: 'order', input })
  if (!('exceeded' in output)) return output
  if (input.expressions.length === 1) return [{ fault: output.exceeded }]
  return input.expressions.flatMap(one => evaluateRules(evaluate, { ...input, expressions: [one] }))
}

export function denialText({ rule, message, fault }: Denial): string {
  if (fault === undefined) return `denied by rule ${rule}: ${message}`
  return `denied because rule ${rule} cannot be evaluated (${fault}): ${message}`
}

function rulesFor(view: StateView, path: string, together: readonly ManifestDocument[]) {
  const coming = plainDocumentsOfKind(together, 'namespace').map(
    ({ name, spec }) => [name, spec as NamespaceSpec] as const,
  )
  const rules: NamedRule[] = []
  const missing: Denial[] = []
  for (const rule of new Set(rulesAt(view, path, new Map(coming)).map(one => one.rule))) {
    const found = documentOf(view, 'rule', rule, together)
    if (found !== undefined) rules.push({ ...(found.spec as unknown as RuleSpec), rule })
    else missing.push({ rule, fault: 'it does not exist', message: 'a parent Namespace refers to it' })
  }
  return { rules, missing }
}

function documentOf(view: StateView, kind: string, name: string, together: readonly ManifestDocument[]) {
  return (
    plainDocumentsOfKind(together, kind).find(one => one.name === name) ?? declaredDocument(view, kind, name)
  )
}

function factsOf(
  view: StateView,
  { path, order }: PlacedOrder,
  together: readonly ManifestDocument[],
): RuleFacts {
  const { uses, for: groups = [], share = [], prefix = '' } = order.spec
  const labels = { ...order.labels, ...inheritedLabels(view, path, together) }
  const offer = documentOf(view, 'offer', uses, together)
  const { identity, teams } = userOf(view, order.by)
  return {
    deployment: {
      path,
      uses,
      with: withFixedValues(order, order.values),
      labels,
      for: groups,
      share,
      prefix,
    },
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

/** Rules see the unmasked resource addresses. */
export function planForRules(
  { seals }: Pick<Preparation, 'seals'>,
  path: string,
  { unmasked, ...plan }: RulePlanInput & Pick<PlanResult, 'unmasked'>,
): RulePlanInput {
  if (unmasked === undefined) return plan
  const opened = openPart(seals.keysOf(stateScope(path)), 'plan', unmasked)
  if (opened === undefined)
    throw new KonorError(
      'KONOR_SEAL_KEY_UNKNOWN',
      `this central has no key that decrypts the plan of ${path}`,
    )
  const { changes, notes = [] } = JSON.parse(opened.toString()) as RulePlanInput
  // Central's notes precede the runner's.
  const own = (plan.notes ?? []).slice(0, (plan.notes?.length ?? 0) - notes.length)
  return { counts: plan.counts, changes, notes: [...own, ...notes] }
}

/** Returns the merged labels of a path's enclosing Namespaces. The nearest one wins. */
export function inheritedLabels(
  view: StateView,
  path: string,
  together: readonly ManifestDocument[],
): Labels {
  const parts = path.split('/')
  const coming = plainDocumentsOfKind(together, 'namespace')
  const places = parts.map((_, index) => parts.slice(0, index + 1).join('/')).slice(1)
  const all = places.map(
    at => (coming.find(({ name }) => name === at) ?? declaredDocument(view, 'namespace', at))?.labels,
  )
  return Object.assign({}, ...all) as Labels
}
