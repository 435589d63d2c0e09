import { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import { advisesFlag, type DeploymentView, overriddenText } from '../control/deployment-views.ts'
import { hasEnded, isCausedBy } from '../control/job-end.ts'
import type { GroupOutcome, GroupView, JobView } from '../control/views.ts'
import { spreadOf } from '../kinds/group/spread.ts'
import { visibleText } from '../ports/printable-text.ts'
import { tellOnInterrupt } from './cli-io.ts'
import { type Client, patientClient } from './client/client.ts'
import { RemoteError } from '../client/remote-error.ts'
import { jobColumns } from './output/columns.ts'
import { hungProcessHelp } from './output/hung-process-help.ts'
import { oneOf } from './output/print.ts'
import { createWaiting, hintOf, isFrozen } from './output/tell-waiting.ts'
import { createPatience } from './patience.ts'
import type { Session } from './session.ts'
import { sleep } from './sleep.ts'
import { noteText } from '../../actors/vocabulary/engine-plan.ts'

const POLL_MS = 200
const BAR_WIDTH = 24
const NOTED_DEPLOYMENTS_MAX = 20

/**
 * Follows a job to its end, with a bar where a person watches and a line for each change elsewhere, prints it, and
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
  const goesOn = `the change goes on by itself: konor job show ${accepted.id}, or stop it with: konor job cancel ${accepted.id} --abort`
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
  if (found === undefined) return io.note(`${what} went out with job ${rollout}, which central does not show`)
  const stopTelling = tellOnInterrupt(io, `${what} roll out by themselves: konor job show ${rollout}`)
  const job = await untilEnded(session, client, found).finally(stopTelling)
  io.progress(undefined)
  const isOld = !isNew(found) && hasEnded(found.state)
  if (job.state !== 'succeeded' && !isOld) throw failureOf(job, `${what} did not roll out: `)
  const groups = job.groups.map(outcomeText).join(', ') || 'no group got a new revision'
  io.note(`${what}${isOld ? ' went out earlier' : ''}: job ${job.id} ${job.state}, ${groups}`)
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
    : ` \`konor rollout retry ${path}\` plans anew; the same order again mends no drift and no conflict.`
  const help = `\`konor describe deployment ${path}\` and \`konor job log ${job.id}\` say more.${retry}`
  const message = `${lead}job ${job.id} ended ${job.state}${reason}`
  const advice = path === undefined ? hungProcessHelp([message, ...failed.map(outcomeText)]) : { help }
  return new KonorError('KONOR_CLI_JOB_FAILED', message, { errors, ...advice })
}

/** The job when it has ended, however it did; what it does meanwhile goes to standard error. */
export async function untilEnded(session: Session, client: Client, accepted: JobView): Promise<JobView> {
  const { io, timeoutMs } = session
  const isOver = createPatience(timeoutMs)
  const reads = patientClient(client, io, timeoutMs, true)
  const waiting = createWaiting(reads)
  let job = accepted
  let told = ''
  let blocked: string | undefined
  const tellOrders = createOrderNotes(io)
  if (!hasEnded(job.state)) await client.learnOthers()
  while (!hasEnded(job.state)) {
    if (isOver(job)) {
      io.progress(undefined)
      const byItself =
        job.needsPerson === true || job.blockedBy !== undefined
          ? job.reason
          : [...waitingOrders(job), 'it goes on by itself'].join('; ')
      const hint = isFrozen(job) ? job.reason : hintOf(job) || byItself
      throw new KonorError('KONOR_CLI_TIMED_OUT', `job ${job.id} is still ${job.state}; ${hint}`)
    }
    tellOrders(job)
    // A terminal truncates the progress line, which would hide the command.
    if (io.watched && job.blockedBy?.command !== undefined && job.reason !== blocked) tellStanding(io, job)
    blocked = job.reason
    const line = await progressLine(reads, job, waiting, io.watched)
    if (io.watched) io.progress(line)
    else if (line !== told) io.note(line)
    told = line
    await sleep(POLL_MS)
    job = await reads.get<JobView>(`/api/v1/jobs/${encodeURIComponent(job.id)}`)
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
    session.io.note(`accepted and durable; follow it with: konor wait job/${job.id} --for=succeeded`)
  tellStanding(session.io, job)
  return job
}

/** Refuses to call a job stopped that went through before anybody could stop it. */
export function refuseThrough({ id, state }: JobView): void {
  if (state !== 'succeeded') return
  throw new KonorError('KONOR_ENGINE_NOT_POSSIBLE', `job ${id} had succeeded before it could be stopped`)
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

async function progressLine(
  client: Pick<Client, 'get' | 'list'>,
  job: JobView,
  waiting: ReturnType<typeof createWaiting>,
  withBar: boolean,
): Promise<string> {
  const open = job.groups.filter(({ outcome }) => outcome === 'pending')
  const groups = await Promise.all(
    open.map(({ group }) => groupProgress(client, group, waiting, withBar, job.reason)),
  )
  const done = job.groups.filter(({ outcome }) => outcome !== 'pending').map(outcomeText)
  const hint = hintOf(job)
  // While it only deploys, its reason is what `waitingOrders` says.
  const isDeploying = open.length === 0 && waitingOrders(job).length > 0 && job.state !== 'queued'
  const head = `job ${job.id} ${job.state}${isDeploying ? '' : because(job.reason)}`
  return [head, ...done, ...groups, ...(hint === '' ? [] : [hint])].join('  ')
}

async function groupProgress(
  client: Pick<Client, 'get' | 'list'>,
  name: string,
  waiting: ReturnType<typeof createWaiting>,
  withBar: boolean,
  told: string | undefined,
): Promise<string> {
  const group = await client.get<GroupView>(`/api/v1/groups/${encodeURIComponent(name)}`)
  const { rollout } = group
  const what = rollout === undefined ? group.state : `r${rollout.revision} ${rollout.phase}`
  const { done, of, words } = spreadOf(group)
  const share = of === 0 ? 0 : done / of
  const filled = Math.round(share * BAR_WIDTH)
  const bar = withBar ? ` [${'#'.repeat(filled)}${'-'.repeat(BAR_WIDTH - filled)}]` : ''
  const why = [rollout?.waitsFor ?? '', await waiting(group)].filter(part => part !== '' && part !== told)
  return [`${name} ${what}${bar} ${done}/${of} ${words}`, ...why].join(', ')
}

function isBad({ outcome }: GroupOutcome): boolean {
  return outcome !== 'committed' && outcome !== 'unchanged'
}

function outcomeText({ group, revision: ended, undone, outcome, reason }: GroupOutcome): string {
  const revision = undone ?? ended
  return `${group}${revision === null ? '' : ` r${revision}`} ${outcome}${because(reason)}`
}

function because(reason: string | undefined): string {
  return reason === undefined ? '' : ` (${reason})`
}
