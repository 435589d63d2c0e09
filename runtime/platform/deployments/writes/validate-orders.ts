import { KonorError, type ErrorDetail, isKonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { Caller } from '../../../core/contract/caller.ts'
import type { ValidationView, Violation } from '../../../core/contract/platform-views.ts'
import { dependencyDepthsOf } from '../dependencies.ts'
import { prepareApply } from '../../../core/leader/prepare/prepare-apply.ts'
import type { PlacedOrder } from '../../../core/leader/commands/declare-body.ts'
import { namespacePaths } from '../../../core/governance/namespaces.ts'
import { memberOf, userOf } from '../../../core/governance/user.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import {
  type ManifestSource,
  plainDocumentsOfKind,
  type PlainDocument,
} from '../../../core/manifest/manifest-document.ts'
import { parseManifests } from '../../../core/manifest/parse-manifests.ts'
import { refuseUnknownTeam } from '../reads/platform-reads.ts'
import { withBlobs } from '../../../server/central/writes/preview.ts'
import { dryRunJob, jobRequest, type WritesContext } from '../../../server/central/writes/writes-context.ts'
import { rejectInvalidValues } from '../../offers/form-values.ts'
import { orderOf } from '../orders.ts'
import { allowedNeed, refuseCycle } from '../references.ts'
import { quotasExceeded } from '../quotas.ts'
import { denialsOf, denialText } from '../../rules/rules.ts'
import { checkOrder } from '../../access-rules.ts'
import type { Preparation } from '../../../core/leader/preparation.ts'
import { layeringAfter } from '../output-paths.ts'

/**
 * Returns the violations that would reject these Deployments. They are valid only if a dry run of their apply also
 * passes.
 */
export async function validateOrders(
  context: WritesContext,
  sources: readonly ManifestSource[],
  caller: Caller,
  team: string | undefined,
): Promise<ValidationView> {
  const { leader, readManifests } = context
  const by = team === undefined ? caller.principal : impersonateTeam(leader.view, caller, team)
  const documents = plainDocumentsOfKind(
    await (readManifests?.(sources) ?? parseManifests(sources, leader.registry.kinds)),
    'deployment',
  )
  const submission = jobRequest(
    context,
    { principal: by, scopes: team === undefined ? caller.scopes : ['admin'] },
    'apply',
  )
  const found = await withBlobs(
    leader,
    preparation => violationsOf(preparation, { job: submission.id, by }, documents),
    caller.principal,
  )
  const violations =
    found.violations.length > 0
      ? found.violations
      : await dryRunJob(context, submission, preparation =>
          prepareApply(preparation, submission, documents),
        ).then(
          () => [],
          (thrown: unknown) => violationsIn(thrown, { check: 'order' }),
        )
  const valid = violations.length === 0
  const layeredBy = [
    ...new Set(found.orders.flatMap(one => layeringAfter(leader.view, caller.principal, one))),
  ]
  return {
    valid,
    violations,
    order: valid ? creationOrder(found.orders) : [],
    ...(layeredBy.length > 0 && { layeredBy }),
  }
}

/**
 * Returns a principal that impersonates the team. The result reveals what the team may see, so the caller must have
 * that access too.
 */
function impersonateTeam(view: StateView, { principal }: Caller, team: string): string {
  const { isOperator, isStrict, teams } = userOf(view, principal)
  if (!isOperator && !teams.has(team) && (namespacePaths(view).length > 0 || isStrict))
    throw new KonorError(
      'KONOR_ENGINE_DENIED',
      `${principal} is not in team ${team}: only its members and the root key may validate for that team`,
    )
  refuseUnknownTeam(view, team)
  // An exempt team may see more than its later keys.
  if (!isOperator && isStrict && !userOf(view, memberOf(team)).isStrict) return principal
  return memberOf(team)
}

function creationOrder(orders: readonly PlacedOrder[]): readonly string[] {
  const needs = new Map(orders.map(({ path, order }) => [path, (order.needs ?? []).map(need => need.path)]))
  // The traversal yields a topological order, with dependencies first.
  const { steps } = dependencyDepthsOf(needs.keys(), path => needs.get(path) ?? [])
  return [...steps.keys()].filter(path => needs.has(path))
}

/** Runs each check of an apply and collects all violations. A real apply stops at the first one. */
function violationsOf(
  preparation: Preparation,
  request: { readonly job: string; readonly by: string },
  documents: readonly PlainDocument[],
): { readonly violations: readonly Violation[]; readonly orders: readonly PlacedOrder[] } {
  const { view } = preparation
  const { by } = request
  const violations: Violation[] = []
  const attempt = <Result>(about: Omit<Violation, 'message'>, check: () => Result): Result[] => {
    try {
      return [check()]
    } catch (thrown) {
      violations.push(...violationsIn(thrown, about))
      return []
    }
  }
  const orders = documents.flatMap(document => {
    const path = document.name
    return attempt({ check: 'order', path }, () =>
      orderOf(
        preparation,
        request,
        document,
        documents,
        (...form) => void attempt({ check: 'form', path }, () => rejectInvalidValues(...form)),
      ),
    )
  })
  const pendingOrders = new Map(orders.map(({ path, order }) => [path, order]))
  // A reference to an operation that failed to parse is not a violation of its own.
  const unread = new Set(documents.map(({ name }) => name).filter(path => !pendingOrders.has(path)))
  const person = userOf(view, by)
  // Only allowed references count. A cycle through a forbidden one would reveal the references of a hidden deployment.
  const linked = new Map(pendingOrders)
  for (const placed of orders) {
    const { path, order } = placed
    const needs = (order.needs ?? [])
      .filter(need => !unread.has(need.path))
      .flatMap(need =>
        attempt({ check: 'reference', path }, () =>
          allowedNeed(view, by, path, need, pendingOrders.get(need.path)),
        ),
      )
    linked.set(path, { ...order, needs })
    const refusal = checkOrder(view, person, placed)
    if (refusal !== undefined) violations.push({ check: 'rights', path, message: refusal.message })
    for (const denial of denialsOf(preparation, placed, undefined))
      violations.push({ check: 'rule', path, message: denialText(denial) })
  }
  attempt({ check: 'cycle' }, () => refuseCycle(view, by, linked))
  for (const { message, details } of quotasExceeded(view, by, { orders }))
    violations.push({ check: 'quota', path: details.namespace, message })
  return { violations, orders }
}

/** Converts a rejection into one violation per location that it names. Rethrows any other error. */
function violationsIn(thrown: unknown, about: Omit<Violation, 'message'>): readonly Violation[] {
  if (!isKonorError(thrown) || thrown.spec.retryable) throw thrown
  const check = thrown.code === 'KONOR_ENGINE_DENIED' ? 'rights' : about.check
  const places: readonly ErrorDetail[] =
    thrown.errors.length > 0 ? thrown.errors : [{ message: thrown.message }]
  return places.map(({ message, pointer }) => ({ ...about, check, message, ...(pointer && { pointer }) }))
}
