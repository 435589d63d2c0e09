import { RemoteError } from '../client/remote-error.ts'
import type { DiffView } from '../core/contract/views.ts'
import { printWarnings } from './cli-io.ts'
import { type Client, jsonBody } from './client/client.ts'
import { renderDiff } from './output/render-diff.ts'
import type { Edit } from './report-edit.ts'
import { absolute, configRoute } from './resources/config-sets.ts'
import type { Session } from './session.ts'

interface Preview {
  readonly diff: DiffView
}

/**
 * Prints the effective change of an edit in each group, and fails where the edit would. An edit that only needs a
 * change request succeeds with a note.
 */
export async function previewEdit(
  session: Session,
  { fromFile, ...edit }: Edit,
  write: NonNullable<Parameters<Client['write']>[2]>,
): Promise<void> {
  const { io } = session
  const client = session.client()
  const path = absolute(edit.path)
  const print = async ({ diff }: Preview): Promise<void> => {
    // Like the edit itself, the text keeps possible secrets and the content of files out of a script's log.
    const text = (): string => renderDiff(diff, { paint: io.paint, masksDiffs: true, hiddenKeys: fromFile })
    await session.print({ data: { dryRun: true, diff }, names: [`configset${path}`], text })
    printWarnings(io, diff)
    if (diff.changed && diff.groups.length === 0 && diff.hidden === undefined)
      io.note('no rollout would start')
    io.note('dry run: nothing was changed')
  }
  try {
    await print(
      await client.write<Preview>('PATCH', configRoute(path), {
        ...write,
        query: { ...write.query, dryRun: true },
      }),
    )
  } catch (error) {
    if (!(error instanceof RemoteError) || !needsRequest(error)) throw error
    const from = write.query?.['from']
    const body = jsonBody({ changes: [{ ...edit, path, ...(from !== undefined && { from: Number(from) }) }] })
    // If central denies the request too, the first error is the relevant one.
    await print(
      await client
        .write<Preview>('POST', '/api/v1/requests/preview', {
          body,
          query: { allowJump: write.query?.['allowJump'] },
        })
        .catch(() => Promise.reject(error)),
    )
    io.note(`this edit needs a change request: ${error.message}`)
  }
}

function needsRequest({ problem: { code, details } }: RemoteError): boolean {
  return (
    code === 'KONOR_REQUEST_NEEDED' || (details?.['role'] === 'editor' && details['needed'] === 'publisher')
  )
}
