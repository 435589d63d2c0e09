import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import { rejectingNodes } from '../core/contract/cause.ts'
import { type DeploymentView, overriddenText } from '../core/contract/deployment-views.ts'
import { hasEnded, isCausedBy } from '../core/contract/job-end.ts'
import { undoCommand } from '../core/contract/stop-command.ts'
import type { GroupOutcome, GroupView, JobView } from '../core/contract/views.ts'
import { visibleText } from '../lib/text/printable-text.ts'
import { printWarnings, withInterruptHint } from './cli-io.ts'
import { type Client, retryingClient } from './client/client.ts'
import { RemoteError } from '../client/remote-error.ts'
import { jobColumns } from './output/columns.ts'
import { hungProcessHelp } from './output/hung-process-help.ts'
import { printableItem } from './output/print.ts'
import { printProcessWarnings } from './output/process-warnings.ts'
import { withRequestsHelp } from './output/requests-help.ts'
import { RolloutProgress } from './output/rollout-progress.ts'
import { jobTimeoutHelp } from './output/timeout-help.ts'
import { hintOf, isFrozen } from './output/waiting-text.ts'
import { createTimeoutCheck } from './follow-timeout.ts'
import type { Session } from './session.ts'
import { createPollDelay } from './poll-delay.ts'
import { sleep } from './sleep.ts'
import { noteText } from '../../actors/domain/engine-plan.ts'
import { jobRoute, groupRoute } from './client/routes.ts'
import { redeliveryText } from '../core/contract/deployment-states.ts'

const POLL_MS = 200
const DEPLOYMENTS_PRINTED_MAX = 20

/** `success-or-held` only warns if groups lack outputs that an earlier job failed to deliver. */
type AcceptedOutcome = 'success' | 'success-or-held' | 'any-end'

/**
 * Follows a job until it finishes, then prints it. Progress updates in place on a terminal, and is one line per change
 * elsewhere. Throws `KONOR_CLI_JOB_FAILED` if the job did not succeed, unless `fine` accepts any outcome, as after an
 * abort. Throws `KONOR_CLI_TIMED_OUT` if the job exceeds `--timeout` or waits too long for a user.
 */
export async function followJob(
  session: Session,
  client: Client,
  accepted: JobView,
  acceptedOutcome: AcceptedOutcome = 'success',
): Promise<JobView> {
  const { io } = session
  const { id, kind, deliversOutputs } = accepted
  const stop = undoCommand({ kind, job: id, deliversOutputs }) ?? `konor job cancel ${id} --abort`
  const interruptHint = `the job continues; check it with: konor job show ${id}\nor stop it with: ${stop}`
  const job = await withInterruptHint(io, interruptHint, () => untilEnded(session, client, accepted))
  await session.print(printableItem(job, jobColumns, `job/${job.id}`))
  printNote(io, job)
  if (job.state === 'succeeded') {
    // Even in a successful job, a process may have rejected the revision or crashed.
    for (const outcome of job.groups) if (outcome.reason !== undefined) io.note(outcomeText(outcome))
    await printProcessWarnings(io, client, job)
    for (const [index, { path, rollout }] of (job.deployments ?? []).entries()) {
      if (index < DEPLOYMENTS_PRINTED_MAX) await printPlanNotes(session, client, path, job.id)
      if (rollout !== undefined)
        await followOutputs(
          session,
          client,
          { path, rollout },
          found => isCausedBy(found, job),
          acceptedOutcome,
        )
    }
    return job
  }
  if (acceptedOutcome === 'any-end') return job
  throw failureOf(job)
}

/** A plan that needed no approval had no reviewer, so its warnings are shown here. */
async function printPlanNotes({ io }: Session, client: Client, path: string, job: string): Promise<void> {
  const now = await client.get<DeploymentView>(`/api/v1/deployments${path}`).catch(() => undefined)
  if (now?.job !== job) return
  for (const note of now.notes ?? [])
    if (!note.needsApproval) io.note(visibleText(`${path}: ${noteText(note)}`))
}

/**
 * Follows the job that rolls out a deployment's outputs and reports its outcome. Throws if the job did not succeed,
 * unless it had already finished and `isNew` returns false.
 */
export async function followOutputs(
  session: Session,
  client: Client,
  { path, rollout }: { readonly path: string; readonly rollout: string },
  isNew: (job: JobView) => boolean,
  acceptedOutcome: AcceptedOutcome = 'success',
): Promise<void> {
  const { io } = session
  const reads = retryingClient(client, io, session.timeoutMs, true)
  const found = await reads.get<JobView>(jobRoute(rollout)).catch(ignoreHidden)
  const what = `the outputs of ${path}`
  if (found === undefined)
    return io.note(`${what} roll out in job ${rollout}, which has expired or which you cannot read`)
  const job = await withInterruptHint(
    io,
    `${what} continue to roll out; check them with: konor job show ${rollout}`,
    () => untilEnded(session, client, found),
  )
  const isOld = !isNew(found) && hasEnded(found.state)
  // The deployment no longer exists if this job destroyed it.
  const now = await client.get<DeploymentView>(`/api/v1/deployments${path}`).catch(() => undefined)
  if (job.state !== 'succeeded' && !isOld)
    throw failureOf(inRetryOrder(job, now?.heldIn), `${what} did not roll out: `)
  if (now?.heldIn !== undefined) {
    const [message, help] = [`${path} is held: processes lack its latest outputs`, outputsHelp(now.heldIn)]
    if (acceptedOutcome === 'success-or-held') return io.note(`warning: ${message}. ${help}`)
    throw new KonorError('KONOR_CLI_JOB_FAILED', message, { help })
  }
  const groups = job.groups.map(outcomeText).join(', ') || 'no group got a new revision'
  const earlier = job.state === 'succeeded' ? ' rolled out earlier' : ', at their first attempt'
  io.note(`${what}${isOld ? earlier : ''}: job ${job.id} ${job.state}, ${groups}`)
  for (const one of now?.overridden ?? []) io.note(`warning: ${overriddenText(one)}`)
}

/** An urgent job has no group order, but its retries have one. */
function inRetryOrder(job: JobView, heldIn: readonly string[] = []): JobView {
  const rank = ({ group }: GroupOutcome): number =>
    heldIn.includes(group) ? heldIn.indexOf(group) : heldIn.length
  return { ...job, groups: job.groups.toSorted((a, b) => rank(a) - rank(b)) }
}

export function outputsHelp(groups: readonly string[]): string {
  return `The infrastructure has already changed. Fix the processes or the deployment. ${redeliveryText(groups)}`
}

function failureOf(job: JobView, lead = ''): KonorError {
  const failed = job.groups.filter(isFailedOutcome)
  const orders = (job.deployments ?? []).filter(({ outcome }) => outcome !== 'succeeded')
  const errors = [
    ...failed.map(outcome => ({ message: outcomeText(outcome) })),
    ...orders.map(order => ({
      message: visibleText(`${order.path} ${order.outcome}: ${order.reason ?? ''}`),
    })),
  ]
  // The job's reason summarizes the reasons of its groups, so show it only if they have none.
  const reason = [...failed, ...orders].every(one => one.reason === undefined) ? reasonSuffix(job.reason) : ''
  const path = orders[0]?.path
  const retry =
    orders[0]?.cause?.code === 'needs-flag'
      ? ''
      : ` Run \`konor rollout retry ${path}\` to plan again. Deploying the same values again does not fix drift or a conflict.`
  const help = `For details, run \`konor describe deployment ${path}\` and \`konor job log ${job.id}\`.${retry}`
  const message = `${lead}job ${job.id} ${job.state === 'cancelled' ? 'was cancelled' : job.state}${reason}`
  const afterTimeout = jobTimeoutHelp(job)
  const hung = failed.find(({ cause }) => 'help' in hungProcessHelp([cause]))?.group
  const ofGroups = {
    ...(afterTimeout === undefined ? withDrainHelp(recoveryHelp(job), job) : { help: afterTimeout }),
    ...hungProcessHelp(
      failed.map(({ cause }) => cause),
      hung,
    ),
  }
  const error = new KonorError('KONOR_CLI_JOB_FAILED', message, {
    errors,
    ...(path === undefined ? ofGroups : { help }),
  })
  return (job.undoneBy ?? job.supersededBy) === undefined ? withRequestsHelp(error, failed) : error
}

/** After a code rollback, one node's validator can reject a kill switch because of another key's value. */
function withDrainHelp(
  details: { readonly help?: string },
  { urgent, groups }: JobView,
): { readonly help?: string } {
  const [first, ...others] = groups.filter(isFailedOutcome).flatMap(({ cause }) => rejectingNodes(cause))
  if (!urgent || first?.code !== 'rejected' || others.some(({ node }) => node !== first.node)) return details
  const drain = `If only ${first.node} rejects a correct value, run \`konor node drain ${first.node}\` and repeat the urgent change. A drained node keeps its values.`
  return { help: [details.help ?? [], drain].flat().join(' ') }
}

/** Lists the options after a job was stopped or rolled back. Other failures get general help. */
function recoveryHelp({ id, kind, groups, plan, supersededBy, undoneBy, undoes, deliversOutputs }: JobView): {
  readonly help?: string
} {
  // The ConfigSet has the values of the later job, and not those of this one.
  const later = undoneBy ?? supersededBy
  if (later !== undefined) return { help: `For details, run \`konor job show ${later}\`.` }
  // Only a paused workload fails a job that every group has committed.
  if (groups.length > 0 && !groups.some(isFailedOutcome))
    return {
      help: 'The change stays committed. Resume the workload with `kubectl rollout resume`, and its pods get the values.',
    }
  const group = (groups.find(({ outcome }) => outcome === 'failed') ?? groups[0])?.group ?? 'GROUP'
  // An undo of this job would bring the undone values back.
  if (undoes !== undefined || (kind === 'rollback' && groups[0]?.outcome === 'failed'))
    return {
      help: `Run \`konor describe group ${group}\` to see the nodes that lack the restored values. Restart a hung or stopped process, and it gets them. After a rejection, run \`konor rollout retry ${group}\`.`,
    }
  if (deliversOutputs) return { help: outputsHelp(groups.filter(isFailedOutcome).map(one => one.group)) }
  // A retry that started no rollout has nothing to undo.
  const isEmpty = kind === 'retry' && groups.every(({ revision }) => revision === null)
  const undo = isEmpty ? undefined : undoCommand({ kind, job: id })
  if (plan.steps.some(({ after, state }) => after !== undefined && state === 'cancelled'))
    return {
      help: `The ConfigSet still has the stopped values. Correct them, or discard them with \`${undo ?? 'konor config undo PATH'}\`. To try again, run \`konor rollout retry GROUP --wait\` for each group, upstream groups first.`,
    }
  const [only] = groups
  if (undo !== undefined && groups.length > 1)
    return {
      help: `Run \`konor describe job ${id}\` to see each group's outcome. To remove the job's values from every group and ConfigSet, run \`${undo}\`.`,
    }
  if (kind === 'rollback' || groups.length !== 1 || only?.outcome !== 'rolled-back') return {}
  return {
    help: `The ConfigSet still has the rolled-back values. Correct them, or run \`konor rollout retry ${group}\` to try again, or \`${undo ?? `konor rollout keep ${group}`}\` to discard them.`,
  }
}

/** Polls until the job finishes, with any outcome. Writes progress to standard error. */
export async function untilEnded(session: Session, client: Client, accepted: JobView): Promise<JobView> {
  const { io, timeoutMs } = session
  const isTimedOut = createTimeoutCheck(timeoutMs)
  const reads = retryingClient(client, io, timeoutMs, true)
  const progress = new RolloutProgress(io, reads, accepted.groups.length > 1)
  const delayMs = createPollDelay(session, POLL_MS)
  let job = accepted
  const printDeploymentWaits = createDeploymentWaitPrinter(io)
  if (!hasEnded(job.state)) await client.discoverCentrals()
  while (!hasEnded(job.state)) {
    const active = await successorOf(reads, job)
    if (isTimedOut(active)) throw timeoutOf(job, active)
    printDeploymentWaits(job)
    const open = active.groups.filter(({ outcome }) => outcome === 'pending')
    const groups = await Promise.all(open.map(({ group }) => reads.get<GroupView>(groupRoute(group))))
    // A group can still be rolling out an earlier job, or have finished since the job was read.
    const rolling = groups.filter(({ rollout }) => rollout?.job === active.id)
    const replaced = active === job ? [] : [`job ${job.id} continues as job ${active.id}`]
    await progress.show(rolling, [...replaced, ...statusLines(active, rolling)])
    await sleep(delayMs())
    job = await reads.get<JobView>(jobRoute(job.id))
    for (const { group, revision, outcome } of job.groups)
      if (outcome === 'committed') progress.commit(group, revision)
  }
  return job
}

/** A replaced job ends with its successor, so the progress is the successor's. Stops at a job that it cannot read. */
async function successorOf(client: Pick<Client, 'get'>, job: JobView): Promise<JobView> {
  if (job.supersededBy === undefined) return job
  const next = await client.get<JobView>(jobRoute(job.supersededBy)).catch(ignoreHidden)
  return next === undefined ? job : successorOf(client, next)
}

function ignoreHidden(error: unknown): undefined {
  if (error instanceof RemoteError && [403, 404].includes(error.problem.status)) return undefined
  throw error
}

function timeoutOf({ id, state }: JobView, active: JobView): KonorError {
  const defaultHint =
    active.needsPerson === true || active.blockedBy !== undefined
      ? active.reason
      : [...deploymentWaitLines(active), 'it continues in the background'].join('; ')
  const hint = isFrozen(active) ? active.reason : hintOf(active) || defaultHint
  const as = active.id === id ? '' : ` as job ${active.id}`
  return new KonorError('KONOR_CLI_TIMED_OUT', `job ${id} is still ${state}${as}; ${hint}`)
}

/** Prints and returns the job of a write: as accepted, or in its final state with `--wait`. */
export async function finishWrite(
  session: Session,
  client: Client,
  job: JobView,
  options: { readonly wait?: boolean },
  acceptedOutcome: AcceptedOutcome = 'success',
): Promise<JobView> {
  if (options.wait === true) return followJob(session, client, job, acceptedOutcome)
  await session.print(printableItem(job, jobColumns, `job/${job.id}`))
  if (job.state !== 'cancelled' && job.state !== 'paused')
    session.io.note(
      acceptedOutcome === 'any-end'
        ? `stop accepted; follow it with: konor job show ${job.id}`
        : `job accepted; follow it with: konor wait job/${job.id} --for=committed`,
    )
  printJobStatus(session.io, job)
  return job
}

/** Sends a request that starts a job, and reports the job as `finishWrite` does. */
export async function submitJob(
  session: Session,
  route: string,
  value: object | undefined,
  options: { readonly wait?: boolean },
  acceptedOutcome?: AcceptedOutcome,
): Promise<JobView> {
  const client = session.client()
  const job = await client.post<JobView>(route, value)
  printWarnings(session.io, job)
  return finishWrite(session, client, job, options, acceptedOutcome)
}

/** Throws if the job succeeded before it could be stopped. */
export function refuseIfSucceeded({ id, state }: JobView): void {
  if (state !== 'succeeded') return
  throw new KonorError('KONOR_ENGINE_NOT_POSSIBLE', `cannot stop job ${id}: it has already succeeded`)
}

function printNote(io: Session['io'], { note, groups }: JobView): void {
  for (const { group, restartRequired } of groups)
    if (restartRequired !== undefined)
      io.note(
        visibleText(
          `warning: ${group}: restart required for ${restartRequired.join(', ')}. To find the processes, run konor describe group ${group}`,
        ),
      )
  if (note !== undefined) io.note(`note: ${visibleText(note)}`)
}

/** Prints a job's note, and why the job is blocked and how to unblock it. */
export function printJobStatus(io: Session['io'], job: JobView): void {
  printNote(io, job)
  const hint = hintOf(job)
  if (job.needsPerson === true) for (const order of deploymentWaitLines(job)) io.note(order)
  if (!isStatusPrinted(job)) return
  io.note(`job ${job.id} is ${job.state}${reasonSuffix(job.reason)}${hint === '' ? '' : `; ${hint}`}`)
}

/** Whether `printJobStatus` prints the job's reason. */
export function isStatusPrinted(job: JobView): boolean {
  return hintOf(job) !== '' || isFrozen(job) || job.blockedBy !== undefined
}

/** Returns `PATH waits for …` for each pending deployment of a job. */
function deploymentWaitLines({ deployments = [] }: JobView): readonly string[] {
  return deployments.flatMap(({ path, outcome, reason }) =>
    outcome === 'pending' && reason !== undefined ? [visibleText(`${path} ${reason}`)] : [],
  )
}

/**
 * Prints what deployments wait for as permanent lines, because a progress bar would truncate the text. A reason must
 * last for two polls, because every new operation briefly waits for a runner.
 */
function createDeploymentWaitPrinter(io: Session['io']): (job: JobView) => void {
  let seen: readonly string[] = []
  let printed: readonly string[] = []
  return job => {
    const now = deploymentWaitLines(job)
    const persistent = now.filter(order => job.needsPerson === true || seen.includes(order))
    for (const order of persistent) if (!printed.includes(order)) io.note(order)
    seen = now
    printed = persistent
  }
}

/** Returns the lines above a job's rollouts: its state, the finished groups and a hint for the user. */
function statusLines(job: JobView, rolling: readonly GroupView[]): readonly string[] {
  const done = job.groups.filter(({ outcome }) => outcome !== 'pending')
  // If only deployments remain, the job's reason duplicates `deploymentWaitLines`.
  const isDeploying =
    done.length === job.groups.length && deploymentWaitLines(job).length > 0 && job.state !== 'queued'
  const isShownBelow = rolling.some(({ rollout }) =>
    [rollout?.waitsFor, rollout?.reason].includes(job.reason),
  )
  const head = `job ${job.id} ${job.state}${isDeploying || isShownBelow ? '' : reasonSuffix(job.reason)}`
  return [head, done.map(outcomeText).join(', '), hintOf(job)].filter(line => line !== '')
}

function isFailedOutcome({ outcome }: GroupOutcome): boolean {
  return outcome !== 'committed' && outcome !== 'unchanged'
}

function outcomeText({ group, revision: ended, undone, outcome, reason }: GroupOutcome): string {
  const revision = undone ?? ended
  return `${group}${revision === null ? '' : ` revision ${revision}`} ${outcome}${reasonSuffix(reason)}`
}

function reasonSuffix(reason: string | undefined): string {
  return reason === undefined ? '' : ` (${reason})`
}
