import { OUTPUTS_ACTION, SEAL_ACTION, WITHDRAW_ACTION } from '../core/leader/commands/declare-body.ts'
import { documentAt } from '../core/leader/prepare/versions/edited-set.ts'
import { checkDeclaration, DOCUMENT_RULES } from './access-rules.ts'
import { placeOrder } from './deployments/commands.ts'
import { ordersOf, refuseEditedOutputs, withOutputsKept } from './deployments/orders.ts'
import { refuseTakenPaths } from './deployments/output-paths.ts'
import { checkQuotas } from './deployments/quotas.ts'
import { prepareDestroy } from './deployments/writes/deployment-writes.ts'
import { refuseDenied } from './rules/rules.ts'
import { checkSources, releaseDocuments } from './sources/commands.ts'
import { refuseUnsuitablePolicies } from './deployments/upgrades/upgrade-policy.ts'
import { deploymentWarnings } from './deployments/warnings.ts'
import { refuseMissingRunners } from './offers/missing-runners.ts'
import { withOfferFiles } from './offers/offer-files.ts'
import type { ApplyHooks } from '../core/leader/preparation.ts'
import type { FoldHooks } from '../core/leader/commands/command.ts'

export const foldHooks: FoldHooks = {
  authorize: checkSources,
  documentRules: DOCUMENT_RULES,
  authorizeDeclaration: checkDeclaration,
  admit: checkQuotas,
  afterDocuments: releaseDocuments,
  afterJob: (view, { orders = [] }) => orders.map(placed => placeOrder(view, placed)),
}

/** Only these actions may change the entries that hold a deployment's outputs. */
const OUTPUT_ACTIONS: ReadonlySet<string> = new Set([OUTPUTS_ACTION, WITHDRAW_ACTION])

export const applyHooks: ApplyHooks = {
  attachFiles: withOfferFiles,
  mutate: (preparation, { action }, documents, edited) =>
    OUTPUT_ACTIONS.has(action) ? documents : withOutputsKept(preparation, documents, edited),
  validate(preparation, { id, caller, action, options, review, undoes }, documents, edits) {
    // An undo restores a stored version, and an open approval stays valid.
    if (review === undefined && undoes === undefined) refuseMissingRunners(preparation.view, documents)
    const orders = ordersOf(
      preparation,
      { job: id, by: caller.principal },
      documents,
      options.order,
      caller.message,
    )
    refuseTakenPaths(preparation.view, options, orders)
    refuseDenied(preparation, orders, documents)
    refuseUnsuitablePolicies(preparation.view, documents)
    if (!OUTPUT_ACTIONS.has(action) && action !== SEAL_ACTION)
      refuseEditedOutputs(preparation, documents, edits)
    return orders
  },
  warnings: deploymentWarnings,
  validateSetDeletion: (preparation, path) =>
    refuseEditedOutputs(preparation, [documentAt(path, {}, {})], []),
  deletions: { deployment: prepareDestroy },
}
