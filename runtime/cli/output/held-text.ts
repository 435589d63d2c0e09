import type { GroupView, HeldView, JobView, WentBackView } from '../../core/contract/views.ts'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { DiffView } from '../../core/contract/reads.ts'
import type { Body, Client } from '../client/client.ts'
import { finishWrite, untilEnded } from '../follow-job.ts'
import type { Session } from '../session.ts'

/** A held path in one line: what nodes go on with, what was declared, and what ends it. */
export function heldText({ path, pinned, head, job }: HeldView): string {
  const what = job === undefined ? 'was rolled back' : `is queued in job ${job}`
  const running = pinned === null ? 'without this path' : `version ${pinned}`
  return `version ${head} of ${path} ${what}; nodes run ${running}${job === undefined ? ' (held)' : ''}`
}

const ENDS: Readonly<Partial<Record<WentBackView['outcome'], string>>> = {
  'rolled-back': 'was rolled back',
  aborted: 'was aborted',
}

/** What became of the newest change for a group that does not run it. */
export function wentBackText({ job, outcome, revision, reason }: WentBackView): string {
  const what = revision === undefined ? `job ${job}` : `revision ${revision}`
  return `the latest change (${what}) ${ENDS[outcome] ?? outcome}${reason === undefined ? '' : `: ${reason}`}`
}

/** A set that was just applied, and that a group does not run. */
interface HeldBack extends HeldView {
  readonly group: string
}

/**
 * Manifests that are declared already change nothing, also where a group went back from them, or waits for them: finds
 * those, since somebody who applies them again expects them to run.
 */
export async function findHeld(client: Client, job: JobView, body: Body): Promise<readonly HeldBack[]> {
  const rolling = new Set(
    job.groups.filter(({ outcome }) => outcome !== 'unchanged').map(({ group }) => group),
  )
  const groups = await client.list<GroupView>('/api/v1/groups')
  const holding = groups.filter(({ name, held }) => held.length > 0 && !rolling.has(name))
  if (holding.length === 0) return []
  const { sets } = await client.write<DiffView>('POST', '/api/v1/diff', { body })
  const declared = new Set(sets.map(({ path }) => path))
  return holding.flatMap(({ name, held }) =>
    held.filter(({ path }) => declared.has(path)).map(one => ({ ...one, group: name })),
  )
}

/**
 * Prints the job of an edit. An edit that repeats a queued value has nothing to do itself, so this names the job that
 * delivers the value, and `--wait` follows that job.
 */
export async function finishEdit(
  session: Session,
  client: Client,
  job: JobView,
  path: string,
  options: { readonly wait?: boolean },
): Promise<void> {
  const isQuiet = session.settings.isOn('quiet') && options.wait !== true
  const groups = job.groups.length > 0 || isQuiet ? [] : await client.list<GroupView>('/api/v1/groups')
  const edited = `/${path.replaceAll(/^\/+|\/+$/g, '')}`
  const queued = groups.flatMap(({ name, held }) =>
    held.filter(one => one.path === edited && one.job !== undefined).map(one => ({ ...one, group: name })),
  )
  if (options.wait === true) await refuseHeld(session, client, queued)
  else tellHeld(session, queued)
  await finishWrite(session, client, job, options)
}

export function tellHeld({ io }: Pick<Session, 'io'>, held: readonly HeldBack[]): void {
  for (const one of held) {
    const { group, path, head, job } = one
    if (job === undefined) {
      io.note(`${group}: ${heldText(one)}`)
      io.note(`  retry the rollout with: konor rollout retry ${group}`)
      if (one.pinned !== null) io.note(`  or keep the running version with: konor rollout keep ${group}`)
    } else io.note(`${group}: version ${head} of ${path} is already queued in job ${job}`)
  }
}

/** Waits for what is on its way, and throws `KONOR_CLI_ROLLOUT_FAILED` while groups hold back what was applied. */
export async function refuseHeld(
  session: Session,
  client: Client,
  found: readonly HeldBack[],
): Promise<void> {
  const coming = found.filter(({ job }) => job !== undefined)
  tellHeld(session, coming)
  for (const id of new Set(coming.flatMap(({ job = [] }) => job)))
    await untilEnded(session, client, await client.get<JobView>(`/api/v1/jobs/${encodeURIComponent(id)}`))
  session.io.progress(undefined)
  const now = coming.length === 0 ? [] : await client.list<GroupView>('/api/v1/groups')
  const held = found.filter(
    ({ job, group, path }) =>
      job === undefined ||
      now.some(({ name, held }) => name === group && held.some(one => one.path === path)),
  )
  const [first] = held
  if (first === undefined) return
  const groups = [...new Set(held.map(({ group }) => group))]
  const what = `${groups.join(', ')} ${groups.length === 1 ? 'does' : 'do'} not run the applied configuration`
  const errors = held.map(one => ({
    message: `${one.group}: ${heldText({ path: one.path, head: one.head, pinned: one.pinned })}. Retry with: konor rollout retry ${one.group}`,
  }))
  throw new KonorError('KONOR_CLI_ROLLOUT_FAILED', what, { errors })
}
