import type { DiffView, GroupView, HeldView, JobView, RolledBackView } from '../../core/contract/views.ts'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { Body, Client } from '../client/client.ts'
import type { Query } from '../../client/requester.ts'
import { finishWrite, untilEnded } from '../follow-job.ts'
import type { Session } from '../session.ts'
import { jobRoute } from '../client/routes.ts'
import { versionText } from '../../lib/text/version-text.ts'
import { commandOf, REVERSALS, statusOf } from '../../core/contract/group-status.ts'
import { namesText } from './render-diff.ts'
import { rolloutHelp } from './rollout-help.ts'

/** Describes a held path in one line: the head version, why it is not running, and the version that nodes run. */
export function heldText({ path, pinned, head, job, plus, missingJob }: HeldView, isStopped = false): string {
  const ended = isStopped ? 'was stopped before it reached the group' : 'was rolled back'
  const partly = `does not run in full${missingJob === undefined ? '' : `: the change of job ${missingJob} is missing`}`
  const stopped = plus === undefined ? ended : partly
  const what = job === undefined ? stopped : `is queued in job ${job}`
  const running = pinned === null ? 'without this path' : versionText(pinned, plus)
  return `version ${head} of ${path} ${what}; nodes run ${running}${job === undefined ? ' (held)' : ''}`
}

const OUTCOME_TEXTS: Readonly<Partial<Record<RolledBackView['outcome'], string>>> = {
  'rolled-back': 'was rolled back',
  aborted: 'was aborted',
}

/** Describes the outcome of the latest change for a group that does not run it. */
export function rolledBackText({ job, outcome, revision, reason }: RolledBackView): string {
  const what = revision === undefined ? `job ${job}` : `revision ${revision}`
  const why = reason === undefined || reason === outcome ? '' : `: ${reason}`
  return `the latest change (${what}) ${OUTCOME_TEXTS[outcome] ?? outcome}${why}`
}

/** Returns the command that removes a held change from its ConfigSets. */
export function discardCommand(group: GroupView): string | undefined {
  return commandOf(group.name, statusOf(group, 'held'), ...REVERSALS)
}

/** The manifests of an apply, and how central merged them. */
interface Applied {
  readonly body: Body
  readonly query?: Query
}

/** A ConfigSet that was just applied but that a group does not run. */
interface HeldPath extends HeldView {
  readonly group: string
  readonly discard: string | undefined
  /** The version is in the group's candidate. Central's warning names its job. */
  readonly isRolling?: true
}

/**
 * Finds applied ConfigSets that a group has rolled back or not yet committed. Applying an unchanged manifest
 * does nothing, but the user expects it to run.
 */
export async function findHeld(client: Client, job: JobView, applied: Applied): Promise<readonly HeldPath[]> {
  const rolling = new Set(
    job.groups.filter(({ outcome }) => outcome !== 'unchanged').map(({ group }) => group),
  )
  const groups = await client.list<GroupView>('/api/v1/groups')
  const holding = groups.filter(({ name }) => !rolling.has(name)).flatMap(heldPathsOf)
  const declared = await declaredSets(client, holding, applied)
  return holding.filter(({ path }) => declared.has(path))
}

/** A job delivers only its own changes, so it can succeed in a group that rejected another value of its manifests. */
export async function warnOfMissingValues(
  { io }: Pick<Session, 'io'>,
  client: Client,
  ended: JobView,
  applied: Applied,
): Promise<void> {
  if (ended.groups.length === 0) return
  const outcomes = new Map(ended.groups.map(({ group, outcome }) => [group, outcome]))
  const groups = await client.list<GroupView>('/api/v1/groups')
  const holding = groups.flatMap(heldPathsOf).filter(({ job }) => job === undefined)
  const declared = await declaredSets(client, holding, applied)
  // If the job committed a whole version and the head differs from the manifest, the group holds a later write.
  const missing = holding.filter(({ group, path, plus }) => {
    const set = declared.get(path)
    return set && (plus !== undefined || outcomes.get(group) === 'unchanged' || set.changes.length === 0)
  })
  for (const one of missing)
    io.note(`warning: ${one.group} does not run all applied values: ${heldText(one)}`)
}

/** Throws `KONOR_CLI_ROLLOUT_FAILED` if a job left out a rejected value. */
export async function refuseSkipped(client: Client, { id }: JobView): Promise<void> {
  const { skipped = [] } = await client.get<JobView>(jobRoute(id))
  if (skipped.length === 0) return
  throw new KonorError(
    'KONOR_CLI_ROLLOUT_FAILED',
    'the files still have a rejected value, which does not run',
    {
      errors: skipped.map(({ path, keys }) => ({ message: `${path}: ${namesText(keys)}` })),
      help: 'The other changes have rolled out. Revert or correct the value, or offer it again with --no-skip-rejected.',
    },
  )
}

/** Compares the manifests with the heads, but only if a path is held. Omits a path that only kept edits hold. */
async function declaredSets(
  client: Client,
  holding: readonly HeldPath[],
  applied: Applied,
): Promise<ReadonlyMap<string, DiffView['sets'][number]>> {
  if (holding.length === 0) return new Map()
  const { sets } = await client.write<DiffView>('POST', '/api/v1/diff', applied)
  return new Map(sets.filter(one => one.restCommitted !== true).map(one => [one.path, one]))
}

function heldPathsOf(group: GroupView): readonly HeldPath[] {
  const { name, held, committed, candidate, rollout } = group
  const rolling = Object.entries(candidate?.pins ?? {})
    .filter(
      ([path, { digest }]) =>
        committed?.pins[path]?.digest !== digest && !held.some(one => one.path === path),
    )
    .flatMap(([path, { version: head }]) => {
      const pinned = committed?.pins[path]?.version ?? null
      return rollout === undefined ? [] : [{ path, pinned, head, job: rollout.job, isRolling: true as const }]
    })
  return [...held, ...rolling].map(one => ({ ...one, group: name, discard: discardCommand(group) }))
}

/**
 * Prints the job of an edit. An edit that repeats an uncommitted value is a no-op, so this names the job that delivers
 * the value, and `--wait` follows that job.
 */
export async function finishEdit(
  session: Session,
  client: Client,
  job: JobView,
  path: string,
  options: { readonly wait?: boolean },
): Promise<void> {
  const isQuiet = session.settings.isOn('quiet') && options.wait !== true
  // An urgent edit waits for no other job.
  const groups =
    job.groups.length > 0 || job.urgent === true || isQuiet
      ? []
      : await client.list<GroupView>('/api/v1/groups')
  const edited = `/${path.replaceAll(/^\/+|\/+$/g, '')}`
  const found = groups.flatMap(heldPathsOf).filter(one => one.path === edited)
  // The job may have been rolled back since the edit.
  if (options.wait === true) await refuseHeld(session, client, found)
  else
    printHeld(
      session,
      found.filter(one => one.job !== undefined),
    )
  await finishWrite(session, client, job, options)
}

export function printHeld({ io }: Pick<Session, 'io'>, held: readonly HeldPath[]): void {
  for (const one of held) {
    const { group, path, head, job } = one
    if (job === undefined) {
      io.note(`${group}: ${heldText(one)}`)
      io.note(`  retry the rollout with: konor rollout retry ${group}`)
      if (one.discard !== undefined) io.note(`  or discard the change with: ${one.discard}`)
    } else if (one.isRolling !== true)
      io.note(`${group}: version ${head} of ${path} is already queued in job ${job}`)
  }
}

/** Waits for queued jobs, then throws `KONOR_CLI_ROLLOUT_FAILED` if a group still holds an applied path. */
export async function refuseHeld(
  session: Session,
  client: Client,
  found: readonly HeldPath[],
): Promise<void> {
  const queued = found.filter(({ job }) => job !== undefined)
  printHeld(session, queued)
  for (const id of new Set(queued.flatMap(({ job = [] }) => job)))
    await untilEnded(session, client, await client.get<JobView>(jobRoute(id)))
  session.io.progress(undefined)
  const now = queued.length === 0 ? [] : await client.list<GroupView>('/api/v1/groups')
  const held = found.filter(
    ({ job, group, path }) =>
      job === undefined ||
      now.some(({ name, held }) => name === group && held.some(one => one.path === path)),
  )
  const [first] = held
  if (first === undefined) return
  const groups = [...new Set(held.map(({ group }) => group))]
  const what = `${groups.join(', ')} ${groups.length === 1 ? 'does' : 'do'} not run the applied configuration`
  const errors = held.map(({ job: _ended, ...one }) => ({
    message: `${one.group}: ${heldText(one)}. Retry with: konor rollout retry ${one.group}`,
  }))
  throw new KonorError('KONOR_CLI_ROLLOUT_FAILED', what, { errors, help: rolloutHelp(first.group) })
}
