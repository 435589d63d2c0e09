import { KonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import type { Caller } from '../../../core/contract/caller.ts'
import type { ValidationView } from '../../../core/contract/platform-views.ts'
import { dependencyDepthsOf } from '../dependencies.ts'
import { prepareApply } from '../../../core/leader/prepare-apply.ts'
import type { PlacedOrder } from '../../../core/leader/commands/declare-body.ts'
import { violationsIn, violationsOf } from './violations.ts'
import { isStrict } from '../../../core/governance/access.ts'
import { namespacePaths } from '../../../core/governance/namespaces.ts'
import { memberOf, personOf } from '../../../core/governance/person.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { type ManifestSource, plainOf } from '../../../core/manifest/manifest-document.ts'
import { parseManifests } from '../../../core/manifest/parse-manifests.ts'
import { refuseUnknownTeam } from '../reads/platform-reads.ts'
import { withBlobs } from '../../../server/central/writes/preview.ts'
import { dryRunJob, jobRequest, type WritesContext } from '../../../server/central/writes/writes-context.ts'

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
  const documents = plainOf(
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
  return { valid, violations, order: valid ? creationOrder(found.orders) : [] }
}

/**
 * Returns a principal that impersonates the team. The result reveals what the team may see, so the caller must have
 * that access too.
 */
function impersonateTeam(view: StateView, { principal }: Caller, team: string): string {
  const { isOperator, teams } = personOf(view, principal)
  if (!isOperator && !teams.has(team) && (namespacePaths(view).length > 0 || isStrict(view)))
    throw new KonorError(
      'KONOR_ENGINE_DENIED',
      `${principal} is not in team ${team}: only its members and the root key may validate for that team`,
    )
  refuseUnknownTeam(view, team)
  return memberOf(team)
}

function creationOrder(orders: readonly PlacedOrder[]): readonly string[] {
  const needs = new Map(orders.map(({ path, order }) => [path, (order.needs ?? []).map(need => need.path)]))
  // The traversal yields a topological order, with dependencies first.
  const { steps } = dependencyDepthsOf(needs.keys(), path => needs.get(path) ?? [])
  return [...steps.keys()].filter(path => needs.has(path))
}
