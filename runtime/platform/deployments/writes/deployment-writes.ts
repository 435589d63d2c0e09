import type { DeploymentOperation, DeploymentContext } from '../../../../actors/deployment/context.ts'
import { jobAddress, deploymentStateAddress } from '../../../../actors/domain/addresses.ts'
import { digestOf } from '../../../../actors/domain/canonical/digest.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { forgettingText } from '../../../core/contract/deployment-views.ts'
import type { DeploymentWrites } from '../../../core/contract/writes.ts'
import { idempotencyOf, declareInput } from '../../../core/leader/input-of.ts'
import { plainJob } from '../../../core/leader/prepare/plan/job-input.ts'
import { prepareApply } from '../../../core/leader/prepare/prepare-apply.ts'
import { refuseUsedDeployment } from '../references.ts'
import { hasUnknownApplyResult } from '../commands.ts'
import { refuseDenied } from '../../rules/rules.ts'
import { isPathHidden, viewDenied } from '../../../core/governance/reader.ts'
import { contextAt, contextOf, isInState } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { type PlainDocument } from '../../../core/manifest/manifest-document.ts'
import { undoOrderOf } from '../reads/deployment-reads.ts'
import { notFound } from '../../../server/central/reads/lookup.ts'
import { validateOrders } from './validate-orders.ts'
import {
  jobRequest,
  submitJob,
  submitPlain,
  type WritesContext,
} from '../../../server/central/writes/writes-context.ts'
import { distinctSponsors, orderersOf } from '../urgent-outputs.ts'
import { withoutOrderOptions } from '../order-flags.ts'
import type { Preparation, Prepared, JobRequest } from '../../../core/leader/preparation.ts'
import { declaredDocument } from '../../../core/leader/state-queries.ts'

export function deploymentWrites(context: WritesContext): Omit<DeploymentWrites, 'pullState' | 'pushState'> {
  const { leader, reads } = context
  return {
    validateOrders: (sources, caller, team) => validateOrders(context, sources, caller, team),
    async forgetDeployment(path, ifVersion, caller) {
      const submission = jobRequest(context, caller, 'deployment.forget')
      const job = await submitJob(context, submission, preparation =>
        prepareDestroy(preparation, submission, path, ifVersion, true),
      )
      return { ...job, warnings: [forgettingText(path)] }
    },
    async controlDeployment(path, action, caller, seen) {
      const control = async (what: 'promote' | 'abort') => {
        const body = {
          path,
          action: what,
          ...(seen !== undefined && { seen }),
          idempotency: idempotencyOf(caller),
        }
        const answer = await submitPlain(context, caller, 'steer-stack', body)
        return reads.job((answer.body as { readonly job: string }).job)
      }
      if (action === 'promote' || action === 'abort') return control(action)
      const record = leader.view.get(deploymentStateAddress(path))
      if (action === 'retry' && record !== undefined && hasUnknownApplyResult(record)) {
        // Continuing from an unknown state needs a publisher's approval, even if the caller requests a retry.
        if (contextOf(record).order !== null) return control('promote')
        await submitPlain(context, caller, 'steer-stack', { path, action: 'promote' })
      }
      const submission = jobRequest(context, caller, `deployment.${action}`)
      return submitJob(context, submission, preparation =>
        (action === 'retry' ? prepareRepair : prepareUndo)(preparation, submission, path),
      )
    },
  }
}

/** Returns the path of a deployment job. Throws if a retry at that path would run a different operation. */
export function deploymentToRetry(view: StateView, id: string): string | undefined {
  const record = view.get(jobAddress(id))
  const [path, more] = (record && contextOf(record).stacks) ?? []
  if (record === undefined || path === undefined) return undefined
  const isNewest = contextAt(view, deploymentStateAddress(path))?.job === id
  if (more === undefined && isNewest && !isInState(record, 'cancelled')) return path
  const message = `job ${id} was cancelled or superseded, or covers several deployments: repeat the deploy or delete, or run konor rollout retry ${path}`
  throw new KonorError('KONOR_ENGINE_NOT_POSSIBLE', message, { details: { job: id } })
}

/** The document remains until the engine reports that the resources are destroyed. */
export function prepareDestroy(
  { view }: Preparation,
  request: JobRequest,
  path: string,
  ifVersion?: number,
  isForgetting = false,
): Prepared {
  const { touched, declared } = stackNamed(view, request, path)
  const found = declaredDocument(view, 'deployment', path)?.head.version ?? 0
  if (ifVersion !== undefined && ifVersion !== found)
    throw new KonorError(
      'KONOR_ENGINE_VERSION_MOVED',
      `deployment ${path} is at version ${found}, not ${ifVersion}`,
      {
        details: { expected: ifVersion, found },
      },
    )
  refuseUsedDeployment(view, request.caller.principal, path)
  const { askedBy: _, ...made } = withoutOrderOptions(touched ?? declared)
  return prepareOrder(request, path, {
    ...made,
    by: request.caller.principal,
    to: 'destroy',
    // A distinct digest makes this replace a pending destroy instead of joining it.
    ...(isForgetting && { isForgetting, digest: digestOf(['forget', declared.digest]) }),
  })
}

/** Retains the original author, so that another user's retry does not let the author approve their own change. */
export function prepareRepair(preparation: Preparation, request: JobRequest, path: string): Prepared {
  const stack = stackNamed(preparation.view, request, path)
  const { declared, isDeleting, order } = stack
  if (order !== null) {
    const message = `nothing to retry: job ${order.jobs[0]} is in progress at ${path}`
    throw new KonorError('KONOR_ENGINE_NOT_POSSIBLE', message, { details: { path } })
  }
  if (isDeleting) return prepareDestroy(preparation, request, path)
  refuseDenied(preparation, [{ path, order: declared }])
  // A repair after a successful or aborted operation is a new request. An unfinished apply has its own sponsors.
  const outcomes = declared.jobs.flatMap(
    id => contextAt(preparation.view, jobAddress(id))?.stackOutcomes ?? [],
  )
  const retried = outcomes.some(one => one.path === path && one.outcome === 'failed') ? declared : undefined
  return prepareOrder(request, path, {
    ...redeclaredOrder(stack),
    to: 'repair',
    orderedBy: distinctSponsors([...(retried ? orderersOf(retried) : []), request.caller.principal]),
    ...(retried?.urgentMessage !== undefined && { urgentMessage: retried.urgentMessage }),
  })
}

/** Returns the declared `order` for reuse. After an upgrade is applied, the `order` is attributed to its team again. */
export function redeclaredOrder({ declared, applied }: DeploymentContext): DeploymentOperation {
  const { askedBy: _, ...own } = withoutOrderOptions(declared)
  // The first operation's engine state is already installed and may have advanced since.
  const { state: _state, ...unfinished } = declared
  return declared.digest === applied?.digest ? own : unfinished
}

/** Declares the previous configuration again. Its plan passes the approval gate like any other. */
function prepareUndo(preparation: Preparation, request: JobRequest, path: string): Prepared {
  const stack = stackNamed(preparation.view, request, path)
  const order = undoOrderOf(stack)
  if (order === null) {
    const message = `${path} has no earlier configuration to roll back to. To remove it, run konor delete deployment ${path}`
    throw new KonorError('KONOR_ENGINE_NOT_POSSIBLE', message, { details: { path } })
  }
  const { version } = order.offer
  const spec = { ...order.spec, ...(version !== stack.applied?.offer.version && { version }) }
  const document: PlainDocument = {
    kind: 'Plain',
    of: 'deployment',
    name: path,
    labels: order.labels,
    spec: spec as unknown as PlainDocument['spec'],
    references: [],
    origin: { file: 'undo', line: 1 },
  }
  return prepareApply(preparation, request, [document])
}

export function prepareOrder(request: JobRequest, path: string, order: DeploymentOperation): Prepared {
  const input = declareInput(request, {
    job: { ...plainJob(request, 'deploy', [], []), stacks: [path] },
    orders: [{ path, order: { ...order, jobs: [request.id] } }],
  })
  return { input }
}

export function stackNamed(
  view: StateView,
  { caller }: Pick<JobRequest, 'caller'>,
  path: string,
): DeploymentContext {
  if (isPathHidden(view, caller.principal, path)) throw viewDenied(path)
  const record = view.get(deploymentStateAddress(path))
  if (record === undefined) throw notFound('deployment', path)
  return contextOf(record)
}
