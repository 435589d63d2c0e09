import type { DiffView } from '../../core/contract/reads.ts'
import type { GroupView, JobView, RevisionView } from '../../core/contract/views.ts'
import type { Client } from '../client/client.ts'
import { linesOf, tellChanges } from './change-text.ts'
import type { Session } from '../session.ts'

/**
 * An undo said twice undoes itself, as with kubectl. Says so before it is done, and answers how to tell afterwards what
 * the group has now and how to go further back. It all goes to standard error; with `-q` nothing is asked.
 * What cannot be looked up is not told: the undo does not depend on it.
 */
export async function watchUndo(
  { io, settings }: Pick<Session, 'io' | 'settings'>,
  client: Pick<Client, 'get' | 'list'>,
  name: string,
): Promise<(job: JobView) => Promise<void>> {
  if (settings.isOn('quiet')) return () => Promise.resolve()
  const route = `/api/v1/groups/${encodeURIComponent(name)}`
  const look = async () => ({
    group: await client.get<GroupView>(route),
    revisions: await client.list<RevisionView>(`${route}/revisions`),
  })
  const lookOrNot = () => look().catch(() => undefined)
  const before = await lookOrNot()
  const warning = before && undoneUndo(before.group, before.revisions)
  if (warning !== undefined) io.note(warning)
  return async job => {
    const after = await lookOrNot()
    // What was rolling may have to go back first.
    if (after?.group.committed?.job !== job.id) return
    io.note(undone(after.group, after.revisions))
    const [from, to] = [before?.group.committed?.revision ?? 0, after.group.committed.revision]
    const diff = await client.get<DiffView>(`${route}/diff`, { from, to }).catch(() => undefined)
    const changes = diff?.groups.flatMap(one => one.changes) ?? []
    for (const line of linesOf(tellChanges(changes))) io.note(`  ${line}`)
  }
}

/** That the next undo takes an undo back; undefined where it does not. */
export function undoneUndo(group: GroupView, revisions: readonly RevisionView[]): string | undefined {
  const { committed, candidate } = group
  if (committed?.restores === undefined || candidate !== undefined) return undefined
  const next = nextUndo(group, revisions)
  return next && `revision ${committed.revision} was itself a rollback, so this undo restores ${next}`
}

/** What a group has after an undo, and what another one would do where that is a surprise. */
export function undone(group: GroupView, revisions: readonly RevisionView[]): string {
  const { name, committed } = group
  const now = `revision ${committed?.revision} of ${name} restores revision ${originOf(committed, revisions)}`
  const next = nextUndo(group, revisions)
  return next === undefined ? now : `${now}; another undo would restore ${next}`
}

/** What an undo brings back, where that is newer than what runs, and how to go further back. */
function nextUndo(
  { name, committed, previous }: GroupView,
  revisions: readonly RevisionView[],
): string | undefined {
  const [now, then] = [originOf(committed, revisions), originOf(previous, revisions)]
  if (then <= now) return undefined
  const digest = revisions.find(({ revision }) => revision === now)?.digest
  const older = revisions.find(
    one => one.revision < now && one.outcome === 'committed' && one.digest !== digest,
  )
  const further =
    older === undefined
      ? 'No earlier revision exists'
      : `For an earlier revision, run: konor rollout undo ${name} --to ${older.revision}`
  return `revision ${then}. ${further}`
}

/** The revision that had this content first: an undo of an undo restores what was restored. */
function originOf(one: RevisionView | null | undefined, revisions: readonly RevisionView[]): number {
  const restored = revisions.find(({ revision }) => revision === one?.restores)
  return restored === undefined ? (one?.restores ?? one?.revision ?? 0) : originOf(restored, revisions)
}
