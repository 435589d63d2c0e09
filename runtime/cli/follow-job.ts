import { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import { advisesFlag, type DeploymentView, overriddenText } from '../core/contract/deployment-views.ts'
import { hasEnded, isCausedBy } from '../core/contract/job-end.ts'
import type { GroupOutcome, GroupView, JobView } from '../core/contract/views.ts'
import { visibleText } from '../lib/ports/printable-text.ts'
import { tellOnInterrupt } from './cli-io.ts'
import { type Client, patientClient } from './client/client.ts'
import { RemoteError } from '../client/remote-error.ts'
import { jobColumns } from './output/columns.ts'
import { hungProcessHelp } from './output/hung-process-help.ts'
import { oneOf } from './output/print.ts'
import { RolloutProgress } from './output/rollout-progress.ts'
import { hintOf, isFrozen } from './output/tell-waiting.ts'
import { createPatience } from './patience.ts'
import type { Session } from './session.ts'
import { sleep } from './sleep.ts'
import { noteText } from '../../actors/vocabulary/engine-plan.ts'

const POLL_MS = 200
const NOTED_DEPLOYMENTS_MAX = 20

/**
 * Follows a job to its end, with updating lines on a terminal and a line for each change elsewhere, prints it, and
 * throws `KONOR_CLI_JOB_FAILED` when it did not succeed (unless any end is `fine`, as after an abort),
 * `KONOR_CLI_TIMED_OUT` when it took longer than `--timeout` says, or waits for a person all too long.
 */
export async function followJob(
  session: Session,
  client: Client,
  accepted: JobView,
  fine: 'success' | 'any-end' = 'success',
): Promise<JobView> {
  const { io } = session
  const goesOn = `the job continues; check it with: konor job show ${accepted.id}\nor stop it with: konor job cancel ${accepted.id} --abort`
  const stopTelling = tellOnInterrupt(io, goesOn)
  const job = await untilEnded(session, client, accepted).finally(stopTelling)
  io.progress(undefined)
  await session.print(oneOf(job, jobColumns, `job/${job.id}`))
  if (job.state === 'succeeded') {
    // It went through, and still some process may have refused it, or died of it.
    for (const outcome of job.groups) if (outcome.reason !== undefined) io.note(outcomeText(outcome))
    for (const [index, { path, rollout }] of (job.deployments ?? []).entries()) {
      if (index < NOTED_DEPLOYMENTS_MAX) await printPlanNotes(session, client, path, job.id)
      if (rollout !== undefined)
        await followOutputs(session, client, { path, rollout }, found => isCausedBy(found, job))
    }
    return job
  }
  if (fine === 'any-end') return job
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
 * Follows the job that rolls the outputs of a deployment out, and says how it ended. Throws when it did not succeed,
 * unless that is old news: it had ended before, and is not `isNew`.
 */
export async function followOutputs(
  session: Session,
  client: Client,
  { path, rollout }: { readonly path: string; readonly rollout: string },
  isNew: (job: JobView) => boolean,
): Promise<void> {
  const { io } = session
  const reads = patientClient(client, io, session.timeoutMs, true)
  const found = await reads
    .get<JobView>(`/api/v1/jobs/${encodeURIComponent(rollout)}`)
    .catch((error: unknown) => {
      if (error instanceof RemoteError && [403, 404].includes(error.problem.status)) return undefined
      throw error
    })
  const what = `the outputs of ${path}`
  if (found === undefined)
    return io.note(`${what} roll out in job ${rollout}, which has expired or which you cannot read`)
  const stopTelling = tellOnInterrupt(
    io,
    `${what} continue to roll out; check them with: konor job show ${rollout}`,
  )
  const job = await untilEnded(session, client, found).finally(stopTelling)
  io.progress(undefined)
  const isOld = !isNew(found) && hasEnded(found.state)
  if (job.state !== 'succeeded' && !isOld) throw failureOf(job, `${what} did not roll out: `)
  const groups = job.groups.map(outcomeText).join(', ') || 'no group got a new revision'
  io.note(`${what}${isOld ? ' rolled out earlier' : ''}: job ${job.id} ${job.state}, ${groups}`)
  // It is gone where this job has destroyed it.
  const now = await client.get<DeploymentView>(`/api/v1/deployments${path}`).catch(() => undefined)
  for (const one of now?.overridden ?? []) io.note(`warning: ${overriddenText(one)}`)
}

function failureOf(job: JobView, lead = ''): KonorError {
  const failed = job.groups.filter(isBad)
  const orders = (job.deployments ?? []).filter(({ outcome }) => outcome !== 'succeeded')
  const errors = [
    ...failed.map(outcome => ({ message: outcomeText(outcome) })),
    ...orders.map(order => ({
      message: visibleText(`${order.path} ${order.outcome}: ${order.reason ?? ''}`),
    })),
  ]
  // The reason of a job sums up what its groups say one by one, if they say anything.
  const reason = [...failed, ...orders].every(one => one.reason === undefined) ? because(job.reason) : ''
  const path = orders[0]?.path
  const retry = advisesFlag(orders[0]?.reason ?? '')
    ? ''
    : ` Run \`konor rollout retry ${path}\` to plan again. Deploying the same values again does not fix drift or a conflict.`
  const help = `For details, run \`konor describe deployment ${path}\` and \`konor job log ${job.id}\`.${retry}`
  const message = `${lead}job ${job.id} ${job.state === 'cancelled' ? 'was cancelled' : job.state}${reason}`
  const ofGroups = { ...recoveryHelp(job), ...hungProcessHelp([message, ...failed.map(outcomeText)]) }
  return new KonorError('KONOR_CLI_JOB_FAILED', message, {
    errors,
    ...(path === undefined ? ofGroups : { help }),
  })
}

/** The choices after the rollback of a job's only group. Other failures get the general help of the error code. */
function recoveryHelp({ kind, groups }: JobView): { readonly help?: string } {
  const [only] = groups
  if (kind === 'rollback' || groups.length !== 1 || only?.outcome !== 'rolled-back') return {}
  const { group } = only
  return {
    help: `The ConfigSet still has the rolled-back values. Correct them, or run \`konor rollout retry ${group}\` to try again, or \`konor rollout keep ${group}\` to discard them.`,
  }
}

/** The job when it has ended, however it did; what it does meanwhile goes to standard error. */
export async function untilEnded(session: Session, client: Client, accepted: JobView): Promise<JobView> {
  const { io, timeoutMs } = session
  const isOver = createPatience(timeoutMs)
  const reads = patientClient(client, io, timeoutMs, true)
  const progress = new RolloutProgress(io, reads, accepted.groups.length > 1)
  let job = accepted
  const tellOrders = createOrderNotes(io)
  if (!hasEnded(job.state)) await client.learnOthers()
  while (!hasEnded(job.state)) {
    if (isOver(job)) {
      io.progress(undefined)
      const byItself =
        job.needsPerson === true || job.blockedBy !== undefined
          ? job.reason
          : [...waitingOrders(job), 'it continues in the background'].join('; ')
      const hint = isFrozen(job) ? job.reason : hintOf(job) || byItself
      throw new KonorError('KONOR_CLI_TIMED_OUT', `job ${job.id} is still ${job.state}; ${hint}`)
    }
    tellOrders(job)
    const open = job.groups.filter(({ outcome }) => outcome === 'pending')
    const groups = await Promise.all(
      open.map(({ group }) => reads.get<GroupView>(`/api/v1/groups/${encodeURIComponent(group)}`)),
    )
    // A group can still be rolling out an earlier job, or have finished since the job was read.
    const rolling = groups.filter(({ rollout }) => rollout?.job === job.id)
    await progress.show(rolling, statusLines(job, rolling))
    await sleep(POLL_MS)
    job = await reads.get<JobView>(`/api/v1/jobs/${encodeURIComponent(job.id)}`)
    for (const { group, revision, outcome } of job.groups)
      if (outcome === 'committed') progress.commit(group, revision)
  }
  return job
}

/** Prints and answers the job of a write: as it was accepted, or its end when the caller waits. */
export async function finishWrite(
  session: Session,
  client: Client,
  job: JobView,
  options: { readonly wait?: boolean },
  fine: 'success' | 'any-end' = 'success',
): Promise<JobView> {
  if (options.wait === true) return followJob(session, client, job, fine)
  await session.print(oneOf(job, jobColumns, `job/${job.id}`))
  if (job.state !== 'cancelled')
    session.io.note(`job accepted; follow it with: konor wait job/${job.id} --for=succeeded`)
  tellStanding(session.io, job)
  return job
}

/** Refuses to call a job stopped that went through before anybody could stop it. */
export function refuseThrough({ id, state }: JobView): void {
  if (state !== 'succeeded') return
  throw new KonorError('KONOR_ENGINE_NOT_POSSIBLE', `cannot stop job ${id}: it has already succeeded`)
}

/** Why a job stands still, and what somebody can do for it; nothing when it goes on by itself. */
export function tellStanding(io: Session['io'], job: JobView): void {
  const hint = hintOf(job)
  if (job.needsPerson === true) for (const order of waitingOrders(job)) io.note(order)
  if (hint === '' && !isFrozen(job) && job.blockedBy === undefined) return
  io.note(`job ${job.id} is ${job.state}${because(job.reason)}${hint === '' ? '' : `; ${hint}`}`)
}

/** For each open deployment of a job: `PATH waits for …`. */
function waitingOrders({ deployments = [] }: JobView): readonly string[] {
  return deployments.flatMap(({ path, outcome, reason }) =>
    outcome === 'pending' && reason !== undefined ? [visibleText(`${path} ${reason}`)] : [],
  )
}

/**
 * Tells what deployments wait for, in lines that stay: a bar would cut the sentence off. A sentence has to last for two
 * looks, since every new order waits for a runner for an instant.
 */
function createOrderNotes(io: Session['io']): (job: JobView) => void {
  let seen: readonly string[] = []
  let told: readonly string[] = []
  return job => {
    const now = waitingOrders(job)
    const lasting = now.filter(order => job.needsPerson === true || seen.includes(order))
    for (const order of lasting) if (!told.includes(order)) io.note(order)
    seen = now
    told = lasting
  }
}

/** The lines above the rollouts of a job: its state, the groups that have finished, and what a user can do. */
function statusLines(job: JobView, rolling: readonly GroupView[]): readonly string[] {
  const done = job.groups.filter(({ outcome }) => outcome !== 'pending')
  // While it only deploys, its reason is what `waitingOrders` says.
  const isDeploying =
    done.length === job.groups.length && waitingOrders(job).length > 0 && job.state !== 'queued'
  const isShownBelow = rolling.some(({ rollout }) =>
    [rollout?.waitsFor, rollout?.reason].includes(job.reason),
  )
  const head = `job ${job.id} ${job.state}${isDeploying || isShownBelow ? '' : because(job.reason)}`
  return [head, done.map(outcomeText).join(', '), hintOf(job)].filter(line => line !== '')
}

function isBad({ outcome }: GroupOutcome): boolean {
  return outcome !== 'committed' && outcome !== 'unchanged'
}

function outcomeText({ group, revision: ended, undone, outcome, reason }: GroupOutcome): string {
  const revision = undone ?? ended
  return `${group}${revision === null ? '' : ` revision ${revision}`} ${outcome}${because(reason)}`
}

function because(reason: string | undefined): string {
  return reason === undefined ? '' : ` (${reason})`
}
