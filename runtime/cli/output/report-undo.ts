import type { DiffView } from '../../core/contract/views.ts'
import type { GroupView, JobView, RevisionView } from '../../core/contract/views.ts'
import type { Client } from '../client/client.ts'
import { linesOf, formatChanges } from './change-text.ts'
import type { Session } from '../session.ts'
import { groupRoute } from '../client/routes.ts'

/**
 * As with kubectl, a second undo reverts the first. This warns before the undo, and returns a function that afterwards
 * reports the group's revision and how to reach an earlier one. Output goes to standard error, and `-q` skips all
 * requests. Read errors are ignored, because the undo does not depend on them.
 */
export async function watchUndo(
  { io, settings }: Pick<Session, 'io' | 'settings'>,
  client: Pick<Client, 'get' | 'list'>,
  name: string,
): Promise<(job: JobView) => Promise<void>> {
  if (settings.isOn('quiet')) return () => Promise.resolve()
  const route = groupRoute(name)
  const fetchState = async () => ({
    group: await client.get<GroupView>(route),
    revisions: await client.list<RevisionView>(`${route}/revisions`),
  })
  const tryFetchState = () => fetchState().catch(() => undefined)
  const before = await tryFetchState()
  const warning = before && repeatedUndoWarning(before.group, before.revisions)
  if (warning !== undefined) io.note(warning)
  return async job => {
    const after = await tryFetchState()
    // A running rollout may have to roll back first.
    if (after?.group.committed?.job !== job.id) return
    io.note(undoResultText(after.group, after.revisions))
    const [from, to] = [before?.group.committed?.revision ?? 0, after.group.committed.revision]
    const diff = await client.get<DiffView>(`${route}/diff`, { from, to }).catch(() => undefined)
    const changes = diff?.groups.flatMap(one => one.changes) ?? []
    for (const line of linesOf(formatChanges(changes))) io.note(`  ${line}`)
  }
}

/** Returns a warning if the next undo would revert an earlier undo. */
export function repeatedUndoWarning(
  group: GroupView,
  revisions: readonly RevisionView[],
): string | undefined {
  const { committed, candidate } = group
  if (committed?.restores === undefined || candidate !== undefined) return undefined
  const next = nextUndo(group, revisions)
  return next && `revision ${committed.revision} was itself a rollback, so this undo restores ${next}`
}

/** Describes a group's revision after an undo, and warns if another undo would restore newer content. */
export function undoResultText(group: GroupView, revisions: readonly RevisionView[]): string {
  const { name, committed } = group
  const now = `revision ${committed?.revision} of ${name} restores revision ${originOf(committed, revisions)}`
  const next = nextUndo(group, revisions)
  return next === undefined ? now : `${now}; another undo would restore ${next}`
}

/** If an undo would restore newer content than what runs, names that revision and the command for an earlier one. */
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

/** Returns the first revision with this content, by following the chain of restores. */
function originOf(one: RevisionView | null | undefined, revisions: readonly RevisionView[]): number {
  const restored = revisions.find(({ revision }) => revision === one?.restores)
  return restored === undefined ? (one?.restores ?? one?.revision ?? 0) : originOf(restored, revisions)
}
