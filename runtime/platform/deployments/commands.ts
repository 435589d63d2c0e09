import {
  awaitsMerge,
  type DeploymentContext,
  type DeploymentEvent,
} from '../../../actors/deployment/context.ts'
import { addressNamed } from '../../../actors/domain/address.ts'
import { CLUSTER, jobAddress, deploymentStateAddress } from '../../../actors/domain/addresses.ts'
import type { LogPart } from '../../../actors/job/context.ts'
import type { Digest } from '../../../actors/domain/canonical/digest.ts'
import { send, type Instruction, spawn } from '../../../actors/domain/instruction.ts'
import { COMMIT_ACTION } from '../../core/contract/deployment-states.ts'
import { approvalsIn, isAtLeast, namespacesOf, roleIn } from '../../core/governance/namespaces.ts'
import { userOf } from '../../core/governance/user.ts'
import { type ActorRecord, contextAt, contextOf, isInState } from '../../core/kernel/actor-record.ts'
import type { Audit, CommandHandler, CommandResult } from '../../core/kernel/input.ts'
import type { StateView } from '../../core/kernel/kernel-state.ts'
import { storeReceipt, idempotent } from '../../core/leader/commands/idempotency.ts'
import { notFound, refuse } from '../../core/leader/commands/refusals.ts'
import type { PlacedOrder, DeclareBody } from '../../core/leader/commands/declare-body.ts'
import { lacksUrgentSponsor } from './urgent-outputs.ts'

/** Events that the leader received or decided for a deployment's task. */
export interface StackFacts {
  readonly path: string
  /** The task ID, or null for an idle deployment. Events for any other task are dropped. */
  readonly task: string | null
  readonly events: readonly DeploymentEvent[]
  /** The digest of the blob that holds the task's log so far. */
  readonly log?: Digest
  /** A `DeclareBody` that makes the outputs a new ConfigSet version in the same record. */
  readonly declare?: DeclareBody
}

export interface ControlStackBody {
  readonly path: string
  readonly action: 'promote' | 'abort'
  /** The digest of the plan that the caller reviewed. */
  readonly seen?: string
}

const WITHOUT_OUTCOME = new Set<DeploymentEvent['type']>(['POSTPONED', 'MIRRORED', 'UNMIRRORED', 'KEPT'])

export function stackFactsCommand(applyDeclare: CommandHandler<DeclareBody>): CommandHandler<StackFacts> {
  return (view, input, at, position) => {
    const { path, task, events, log, declare } = input.body
    const stack = contextAt(view, deploymentStateAddress(path))
    if (stack === undefined || (stack.task?.id ?? null) !== task) return { instructions: [] }
    const isStart = stack.task?.do === 'apply' && events.some(({ type }) => type === 'ASSIGN')
    if (isStart && contextAt(view, CLUSTER)?.frozen !== null) return { instructions: [] }
    const outputs =
      declare === undefined ? undefined : applyDeclare(view, { ...input, body: declare }, at, position)
    if (outputs !== undefined && 'refuse' in outputs) return outputs
    const part = {
      id: task,
      path,
      step: stack.task?.do ?? 'plan',
      on: stack.runner?.node ?? '',
      digest: log ?? null,
    }
    // A job's log has one part per task, so it must not grow with each attempt during an outage.
    const isRepeat = Boolean(stack.outage) && events.every(({ type }) => WITHOUT_OUTCOME.has(type))
    const logged = log === undefined || awaitsMerge(stack) || isRepeat ? [] : (stack.order?.jobs ?? [])
    const audit = outputs?.audit ?? commitAudit(stack, events)
    return {
      ...(audit && { audit }),
      instructions: [
        ...logged.map(job => send(jobAddress(job), { type: 'LOGGED', part: part as LogPart })),
        ...(outputs?.instructions ?? []),
        ...events.map(event => send(deploymentStateAddress(path), event)),
      ],
    }
  }
}

/** Audits each commit of a GitOps delivery once. The audit log outlives the deployment. */
function commitAudit(
  { path, delivery, order }: DeploymentContext,
  events: readonly DeploymentEvent[],
): Audit | undefined {
  const seen = events.find(event => event.type === 'DELIVERED')?.delivery
  if (seen?.commit === undefined || seen.commit === delivery?.commit || order === null) return undefined
  const { source, branch, folder, commit } = seen
  const detail = { source, branch, folder, commit, job: order.jobs[0] ?? '', by: order.by }
  return { action: COMMIT_ACTION, resource: addressNamed('deployment', path), detail }
}

/**
 * Promotes or aborts a deployment's operation. A promotion counts as one approval if the Namespace requires several.
 */
export const controlStackCommand: CommandHandler<ControlStackBody> = idempotent(
  (view, input, _, position) => {
    const { path, action, seen } = input.body
    const record = view.get(deploymentStateAddress(path))
    const stack = record && contextOf(record)
    const audit: Audit = {
      action: `deployment.${action}`,
      resource: addressNamed('deployment', path),
      detail: {
        plan: stack?.plan?.digest ?? null,
        unknown: stack?.doubts.map(({ address }) => address) ?? [],
      },
    }
    if (record === undefined || stack === undefined) return notFound('deployment', path, audit)
    const event =
      action === 'abort' ? abortOf(stack, audit) : promotionOf(view, record, input.by, seen, audit)
    if (typeof event !== 'string') return event
    const reply = { job: stack.order?.jobs[0] ?? stack.job }
    const instruction = send(deploymentStateAddress(path), { type: event, by: input.by })
    return { audit, reply, instructions: [instruction, ...storeReceipt(view, input, position, reply)] }
  },
)

/** Returns true if the result of the deployment's last apply is unknown. */
export function hasUnknownApplyResult(record: ActorRecord<'stack'>): boolean {
  return isInState(record, 'unknown') || contextOf(record).task?.isLost === true
}

/** Returns the number of approvals that a plan with changes requires at a path. */
export function requiredApprovalsAt(view: StateView, path: string): number {
  return approvalsIn(namespacesOf(view, path))
}

/**
 * Counts the distinct users in `approvals` who are current publishers of the path and did not request the operation.
 */
export function approvalsGiven(
  view: StateView,
  { path, order }: DeploymentContext,
  approvals: readonly string[],
): number {
  const author = userOf(view, order?.askedBy ?? order?.by ?? '').identity
  const namespaces = namespacesOf(view, path)
  const people = approvals.map(by => userOf(view, by))
  const valid = people.filter(
    one => one.identity !== author && isAtLeast(roleIn(namespaces, one), 'publisher'),
  )
  return new Set(valid.map(({ identity }) => identity)).size
}

function abortOf({ path, order }: DeploymentContext, audit: Audit): 'ABORT' | CommandResult {
  if (order !== null) return 'ABORT'
  return refuse('KONOR_ENGINE_NOT_POSSIBLE', `${path} has no running operation to abort`, { path }, audit)
}

function promotionOf(
  view: StateView,
  record: ActorRecord<'stack'>,
  by: string,
  seen: string | undefined,
  audit: Audit,
): 'PROMOTE' | 'APPROVE' | CommandResult {
  const stack = contextOf(record)
  const { path, plan } = stack
  if (seen !== undefined && plan?.digest.startsWith(seen) !== true) {
    const message = `the plan of ${path} is no longer ${seen}: konor rollout status ${path} shows the current plan`
    return refuse('KONOR_ENGINE_PLAN_MOVED', message, { expected: seen, found: plan?.digest ?? null }, audit)
  }
  if (hasUnknownApplyResult(record)) return 'PROMOTE'
  if (!isInState(record, 'paused') || plan === null)
    return refuse('KONOR_ENGINE_NOT_POSSIBLE', `${path} has no plan that waits for approval`, { path }, audit)
  const needed = requiredApprovalsAt(view, path)
  if (needed > 0 && approvalsGiven(view, stack, [by]) === 0)
    return refuse(
      'KONOR_REQUEST_OWN',
      `${by} requested this change of ${path}: another user must promote it`,
      { path },
      audit,
    )
  if (approvalsGiven(view, stack, [...plan.approvals, by]) < needed) return 'APPROVE'
  if (!lacksUrgentSponsor(view, stack, [by])) return 'PROMOTE'
  const message = `the outputs of ${path} may be an urgent change, which ${by} may not make in all of their groups: ask a publisher of those groups, or an operator`
  return refuse('KONOR_ENGINE_DENIED', message, { path, needed: 'publisher' }, audit)
}

export function placeOrder(view: StateView, { path, order }: PlacedOrder): Instruction {
  const address = deploymentStateAddress(path)
  return view.get(address) === undefined
    ? spawn(address, { path, order })
    : send(address, { type: 'ORDER', order })
}
