import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import type { DiffView, GroupView } from '../core/contract/views.ts'
import type { RollbackPreview } from '../core/contract/diff-views.ts'
import { printWarnings } from './cli-io.ts'
import { jsonBody } from './client/client.ts'
import { groupRoute } from './client/routes.ts'
import { renderDiff } from './output/render-diff.ts'
import type { Session } from './session.ts'

/** Prints the dry run of an undo route. `name` is the address of what it undoes. */
export async function previewUndo(
  session: Session,
  name: string,
  route: string,
  value?: object,
): Promise<void> {
  const write = { query: { dryRun: true }, ...(value && { body: jsonBody(value) }) }
  const { diff } = await session.client().write<{ readonly diff: DiffView }>('POST', route, write)
  await printPreview(session, name, diff)
}

/** Prints the difference between a group's newest revision and the one that a rollback would restore. */
export async function previewRollback(
  session: Session,
  group: string,
  chosen: number | undefined,
): Promise<void> {
  const client = session.client()
  const route = groupRoute(group)
  const { candidate, committed } = await client.get<GroupView>(route)
  const { to, warnings } = await client.get<RollbackPreview>(`${route}/undo`, { to: chosen })
  if (to === null) throw new KonorError('KONOR_ENGINE_NOT_POSSIBLE', `group ${group} has no earlier revision`)
  const diff = await client.get<DiffView>(`${route}/diff`, { from: (candidate ?? committed)?.revision, to })
  await printPreview(session, `group/${group}`, { ...diff, ...(warnings && { warnings }) })
}

async function printPreview(session: Session, name: string, diff: DiffView): Promise<void> {
  await session.print({
    data: { dryRun: true, diff },
    names: [name],
    text: () => renderDiff(diff, session.io),
  })
  printWarnings(session.io, diff)
  session.io.note('dry run: nothing was changed')
}
