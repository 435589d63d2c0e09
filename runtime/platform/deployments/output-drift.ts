// Drift of outputs alone, such as a short-lived token. It is reported like any drift. It blocks no automatic update,
// because there is no manual change that the update could revert.

import type { DeploymentContext, DeploymentProblem } from '../../../actors/deployment/context.ts'
import {
  changesText,
  CLUSTER_ENGINES,
  type EngineName,
  type ResourceChange,
} from '../../../actors/domain/engine-plan.ts'

/** The other engines report no changed outputs, and their modules can give a resource any address. */
const OUTPUT_DRIFT_ENGINES: ReadonlySet<EngineName | undefined> = new Set(['terraform', ...CLUSTER_ENGINES])
/** The address of a Kubernetes object or a delivered file contains a slash. */
const OUTPUT_CHANGE = /^change output\.[^/]+$/

/** Returns whether a drift check found only changed outputs. */
export function isOutputDrift(stack: DeploymentContext, changes: readonly ResourceChange[]): boolean {
  return listsOnlyOutputs(stack, changesText(changes))
}

/** Returns the problem that blocks automatic updates of a deployment, or null. */
export function blockingProblemOf(stack: DeploymentContext): DeploymentProblem | null {
  const { trouble } = stack
  if (trouble?.is !== 'drifted') return trouble
  // The next operation replaces the plan of the drift check, even if it is aborted. Only the reason remains.
  return listsOnlyOutputs(stack, trouble.reason.replace(/^[^:]*: /, '')) ? null : trouble
}

/** A runner lists outputs only if no resource changes, so the first few changes are enough to decide. */
function listsOnlyOutputs({ applied }: DeploymentContext, text: string): boolean {
  return OUTPUT_DRIFT_ENGINES.has(applied?.engine) && text.split(', ').every(one => OUTPUT_CHANGE.test(one))
}
