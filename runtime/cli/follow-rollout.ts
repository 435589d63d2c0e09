import { isKonorError, KonorError } from '../../actors/domain/errors/konor-error.ts'
import type { GroupNodeView, GroupView, JobView, RevisionView, WaveView } from '../core/contract/views.ts'
import { waveText } from '../core/contract/wave-text.ts'
import { groupColumns } from '../core/kinds/group/columns.ts'
import { describeUnhealthyProcess } from '../core/kinds/group/revision-progress.ts'
import { type Client, retryingClient } from './client/client.ts'
import { discardCommand, heldText, rolledBackText } from './output/held-text.ts'
import { withRequestsHelp } from './output/requests-help.ts'
import { rolloutHelp } from './output/rollout-help.ts'
import { hungProcessHelp } from './output/hung-process-help.ts'
import { printableItem } from './output/print.ts'
import { createTimeoutCheck } from './follow-timeout.ts'
import type { Session } from './session.ts'
import { sleep } from './sleep.ts'
import { type CliIo, type Style, withInterruptHint } from './cli-io.ts'
import { queuedJob } from './condition.ts'
import { progressText, RolloutProgress } from './output/rollout-progress.ts'
import { timeoutHelp } from './output/timeout-help.ts'
import { timeOfDay } from './output/waiting-text.ts'
import type { GroupStatus } from '../core/contract/group-views.ts'
import type { RolloutEvidence } from '../core/contract/rollout-evidence.ts'
import { groupRoute, jobRoute } from './client/routes.ts'
import { outputsHelp } from './follow-job.ts'
import { causeField, isTimeout } from '../core/contract/cause.ts'
import { brokenText, laggingText, NODES_NAMED_MAX } from '../core/contract/node-delivery.ts'
import { formatNames } from '../lib/text/format-names.ts'
import { visibleText } from '../lib/text/printable-text.ts'
import { commandOf, REVERSALS, statusOf } from '../core/contract/group-status.ts'

const POLL_MS = 200

/**
 * Follows a group until no rollout is running or queued, then prints it. Throws `KONOR_CLI_ROLLOUT_FAILED` if the
 * followed revision was not committed, the latest change was already rolled back, or the group is degraded or failing.
 */
export async function followRollout(
  session: Pick<Session, 'io' | 'timeoutMs' | 'print'>,
  client: Pick<Client, 'get' | 'list'>,
  name: string,
  { follow, watch = false }: { readonly follow: boolean; readonly watch?: boolean },
): Promise<void> {
  const { io } = session
  const route = groupRoute(name)
  const { group, rolled } = await withInterruptHint(
    io,
    `the rollout continues; follow it with: konor rollout status ${name}`,
    () => untilSettled(session, client, { name, route, follow: follow || watch, watch }),
  )
  await session.print(printableItem(group, groupColumns, `group/${name}`))
  const { policy, unproved, requestFinding } = group.rollout ?? {}
  if (group.rollout !== undefined) io.note(progressText(group))
  for (const line of await evidenceLines(client, group)) io.note(line)
  if (requestFinding !== undefined) io.note(requestFinding)
  if (unproved !== undefined)
    io.note(`${name}: policy ${policy} has not passed a full policy check: ${unproved}`)
  if (group.frozen !== undefined && group.frozen !== group.rollout?.waitsFor)
    io.note(`${name}: ${group.frozen}`)
  for (const line of [...nodeLines(group), ...(await offlineLines(client, group))]) io.note(line)
  for (const held of group.held) io.note(heldText(held, isStopped(group)))
  for (const line of waitLines(group)) io.note(line)
  if (hintOf(group) !== '') io.note(hintOf(group))
  const hold = statusOf(group, 'held')
  const remedies = [commandOf(name, hold, 'retry'), discardCommand(group)].filter(Boolean)
  const fix = hold?.holdsOutputs === true || isTimeout(group.rolledBack?.cause) ? '' : 'set a new value, or '
  if (remedies.length > 0) io.note(`${fix}run${remedies.length > 1 ? ' one of' : ''}: ${remedies.join(', ')}`)
  const isFollowed = (follow || watch) && rolled !== undefined
  const undone = isFollowed ? await undoneRevision(client, route, group, rolled) : undefined
  const { rolledBack, failure } = group
  if (failure !== undefined) {
    if (rolledBack !== undefined) io.note(`${name}: ${rolledBackText(rolledBack)}`)
    const state = group.state === 'degraded' ? 'degraded' : 'failing'
    const help = `Run \`konor describe group ${name}\` to see the processes.`
    const advice =
      state === 'failing' ? { help } : { help: rejectionHelp(group), ...hungProcessHelp([group.cause]) }
    throw new KonorError(
      'KONOR_CLI_ROLLOUT_FAILED',
      `${name}: the group is ${state}: ${failure.summary}`,
      advice,
    )
  }
  if (undone !== undefined) throw failed(group, `revision ${rolled} was not committed`, undone)
  if (group.state === 'degraded') throw failed(group, 'the group is degraded', group)
  if (rolledBack !== undefined) throw failed(group, rolledBackText(rolledBack), causeField(rolledBack.cause))
}

/** Gives the evidence of the open rollout, or else of the last change. Its job may be expired or hidden. */
async function evidenceLines(client: Pick<Client, 'get'>, group: GroupView): Promise<readonly string[]> {
  const { name, rollout, rolledBack, committed } = group
  const id = rollout?.job ?? rolledBack?.job ?? committed?.job
  const ofJob = async (): Promise<RolloutEvidence | undefined> => {
    try {
      const job = id ? await client.get<JobView>(jobRoute(id)) : undefined
      return job?.groups.find(one => one.group === name)?.evidence
    } catch (thrown) {
      if (isKonorError(thrown)) return undefined
      throw thrown
    }
  }
  const evidence = rollout?.evidence ?? (await ofJob())
  return evidence === undefined ? [] : [`${name}: evidence: ${evidence.result} (${evidence.basis})`]
}

function nodeLines({ name, lagging, broken }: GroupView): readonly string[] {
  return [lagging && laggingText(lagging), broken && brokenText(broken)].flatMap(text =>
    text === undefined ? [] : visibleText(`${name}: ${text}`),
  )
}

async function offlineLines(
  client: Pick<Client, 'list'>,
  { name, counts, committed }: GroupView,
): Promise<readonly string[]> {
  if (committed === null || counts.live === counts.nodes) return []
  const nodes = (await client.list<GroupNodeView>(`${groupRoute(name)}/nodes`))
    .filter(one => phaseOf(one, committed.revision) === 'offline' && (one.active ?? 0) < committed.revision)
    .map(({ node }) => node)
  if (nodes.length === 0) return []
  const subject = nodes.length === 1 ? '1 offline node has' : `${nodes.length} offline nodes have`
  return [`${name}: ${subject} not confirmed the committed revision: ${formatNames(nodes, NODES_NAMED_MAX)}`]
}

function rejectionHelp(group: GroupView): string {
  return statusOf(group, 'held')?.holdsOutputs === true ? outputsHelp([group.name]) : rolloutHelp(group.name)
}

function failed(
  group: GroupView,
  what: string,
  { reason, cause }: Pick<RevisionView, 'reason' | 'cause'>,
): KonorError {
  const { name } = group
  const why = reason === undefined ? '' : `: ${reason}`
  const error = new KonorError('KONOR_CLI_ROLLOUT_FAILED', `${name}: ${what}${why}`, {
    help: isTimeout(cause) ? timeoutHelp([name]) : rejectionHelp(group),
    ...hungProcessHelp([cause], name),
  })
  return withRequestsHelp(error, [{ group: name, cause }])
}

/** Returns the followed revision if it was not committed. A newer revision may have been committed after it. */
async function undoneRevision(
  client: Pick<Client, 'list'>,
  route: string,
  { committed }: GroupView,
  rolled: number,
): Promise<Pick<RevisionView, 'reason' | 'cause'> | undefined> {
  if (committed?.revision === rolled) return undefined
  const revisions = await client.list<RevisionView>(`${route}/revisions`)
  const found = revisions.find(({ revision }) => revision === rolled)
  return found?.outcome === 'committed' ? undefined : (found ?? {})
}

interface FollowTarget {
  readonly name: string
  readonly route: string
  readonly follow: boolean
  /** Draws a tree instead of a progress line. */
  readonly watch: boolean
}

/** Polls until no rollout is running. Returns the group and the last revision that rolled out. */
async function untilSettled(
  { io, timeoutMs }: Pick<Session, 'io' | 'timeoutMs'>,
  baseClient: Pick<Client, 'get' | 'list'>,
  { name, route, follow, watch }: FollowTarget,
): Promise<{ readonly group: GroupView; readonly rolled: number | undefined }> {
  const client = retryingClient(baseClient, io, timeoutMs)
  const progress = new RolloutProgress(io, client)
  const isTimedOut = createTimeoutCheck(timeoutMs)
  let group = await client.get<GroupView>(route)
  let rolled = group.candidate?.revision ?? group.rollout?.revision
  let printed = ''
  while (follow && (isInProgress(group) || queuedJob(group) !== undefined)) {
    if (isTimedOut(group)) {
      const waits = group.rollout?.needsPerson === true ? (group.rollout.waitsFor ?? '') : ''
      const hint = hintOf(group) || waits
      const still = isInProgress(group)
        ? `is still ${group.state}`
        : `is still waiting for job ${queuedJob(group)}`
      throw new KonorError('KONOR_CLI_TIMED_OUT', `group ${name} ${still}${hint && `; ${hint}`}`)
    }
    if (watch) {
      const nodes = await client.list<GroupNodeView>(`${route}/nodes`)
      const lines = rolloutTree(group, nodes, io.paint)
      if (io.watched) io.frame(lines.concat(group.rollout?.requestFinding ?? []))
      else if (lines.join('\n') !== printed) io.note(lines.join('\n'))
      if (!io.watched) progress.logRates(group)
      printed = lines.join('\n')
    } else await progress.show(group.rollout === undefined ? [] : [group], statusLines(group))
    await sleep(POLL_MS)
    group = await client.get<GroupView>(route)
    progress.commit(name, group.rollout === undefined ? group.committed?.revision : undefined)
    // During a rollback, keep tracking the original candidate instead of the revision that restores earlier content.
    rolled = group.candidate?.revision ?? rolled
  }
  return { group, rolled }
}

/** Describes each change that waits for its rollout. */
function waitLines({ name, statuses = [] }: GroupView): readonly string[] {
  return statuses.filter(({ subject }) => subject === 'pending').map(status => waitText(name, status))
}

function waitText(group: string, status: GroupStatus): string {
  const { job, phase, reason = phase, until, needsPerson } = status
  // The reason of a paused wait names its commands.
  if (needsPerson === true) return `job ${job} is ${reason}`
  const [skip, stop] = [commandOf(group, status, 'skip-wait'), commandOf(group, status, ...REVERSALS)]
  return [
    `job ${job} is ${reason}${until === undefined ? '' : `, until ${timeOfDay(until)}`}`,
    skip && `to start it now, run ${skip}`,
    stop && `to stop it, run ${stop}`,
  ]
    .filter(Boolean)
    .join('; ')
}

/** Whether the latest change ended before it reached the group. */
function isStopped({ after, rolledBack }: GroupView): boolean {
  return after !== undefined && rolledBack?.outcome === 'aborted' && rolledBack.revision === undefined
}

function isInProgress({ state }: GroupView): boolean {
  return state === 'rolling' || state === 'paused'
}

/** Returns the lines above a rollout's progress: why it has not started, and how to continue it. */
function statusLines(group: GroupView): readonly string[] {
  if (group.waiting !== undefined) return group.frozen === undefined ? waitLines(group) : [group.frozen]
  if (!isInProgress(group)) return [group.frozen ?? `waiting for job ${queuedJob(group)} to start`]
  return [group.rollout === undefined ? progressText(group) : '', hintOf(group)].filter(line => line !== '')
}

/** Returns the commands that resume or stop a paused rollout. */
function hintOf(group: GroupView): string {
  const status = statusOf(group, 'rollout')
  if (status?.phase !== 'paused') return ''
  const [resume, stop] = [
    commandOf(group.name, status, 'resume'),
    commandOf(group.name, status, ...REVERSALS),
  ]
  return [resume && `continue with: ${resume}`, stop && `roll back with: ${stop}`]
    .filter(Boolean)
    .join('; or ')
}

/** Maximum number of nodes that the tree lists. The rest are only counted. */
const NODES_SHOWN_MAX = 20

const MARKS: Readonly<Record<string, readonly [mark: string, style: Style]>> = {
  applied: ['✔', 'green'],
  rejected: ['✘', 'red'],
  offline: ['○', 'red'],
  delivered: ['✔', 'dim'],
}

/**
 * Renders a rollout as a tree: what it waits for, its wave, and the nodes that it has reached, with failing nodes
 * first.
 */
function rolloutTree(
  { name, state, rollout, reason }: GroupView,
  nodes: readonly GroupNodeView[],
  paint: CliIo['paint'],
): readonly string[] {
  const head = `${paint('bold', name)} ${state}`
  if (rollout === undefined) return [reason === undefined ? head : `${head}: ${reason}`]
  const { revision, policy, wave, waitsFor, until } = rollout
  const why = rollout.reason ?? waitsFor
  const end = until === undefined ? '' : `, until ${timeOfDay(until)}`
  const reached = nodes.filter(node => node.offered !== false && node.absent !== true)
  const later = nodes.length - reached.length
  const branches = [
    ...(why === undefined ? [] : [`${why}${end}`]),
    wave === undefined ? `all ${reached.length} nodes` : waveProgress(wave),
  ]
  const shown = [...reached].sort((a, b) => rank(a, revision) - rank(b, revision)).slice(0, NODES_SHOWN_MAX)
  const more = reached.length - shown.length
  const leaves = [
    ...shown.map(node => leafOf(node, revision, paint)),
    ...(more > 0 ? [`and ${more} more`] : []),
  ]
  return [
    `${head}, revision ${revision}, policy ${policy}`,
    ...branches.map(text => `├─ ${text}`),
    ...leaves.map((text, index) => `│  ${index === leaves.length - 1 ? '└─' : '├─'} ${text}`),
    `└─ ${later === 0 ? 'no nodes' : `${later} ${later === 1 ? 'node' : 'nodes'}`} in later waves`,
  ]
}

function waveProgress(wave: WaveView): string {
  return `${waveText(wave)}, ${wave.target}: ${wave.applied} of ${wave.nodes} applied, ${wave.failed} failed`
}

function phaseOf({ liveness, progress, processes, programs }: GroupNodeView, revision: number): string {
  if (liveness === 'offline' || liveness === 'left') return 'offline'
  if (progress?.revision !== revision) return 'waiting'
  if (progress.phase !== 'applied') return progress.phase
  // A node without processes counts as delivered, not applied.
  return describeUnhealthyProcess(processes) ?? (programs === 'none' ? 'delivered' : 'applied')
}

/** Sorts failing nodes first, then pending nodes, then finished nodes. */
function rank(node: GroupNodeView, revision: number): number {
  const phase = phaseOf(node, revision)
  return phase === 'rejected'
    ? 0
    : phase === 'offline'
      ? 1
      : phase === 'applied' || phase === 'delivered'
        ? 3
        : 2
}

function leafOf(node: GroupNodeView, revision: number, paint: CliIo['paint']): string {
  const phase = phaseOf(node, revision)
  const [mark, style] = MARKS[phase] ?? ['…', 'dim']
  const why = phase === 'rejected' && node.progress?.reason !== undefined ? `: ${node.progress.reason}` : ''
  return `${paint(style, mark)} ${node.node} ${phase}${why}`
}
