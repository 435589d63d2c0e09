import type { JobView } from '../core/contract/views.ts'
import type { Confirmations } from '../core/contract/writes.ts'
import { usageError } from './arguments.ts'
import { breakGlass } from './break-glass.ts'
import { printWarnings } from './cli-io.ts'
import { jsonBody } from './client/client.ts'
import { finishEdit } from './output/held-text.ts'
import { previewEdit } from './preview-edit.ts'
import { type QueueFlags, urgentQuery } from './queue-options.ts'
import { type Edit, watchEdit } from './report-edit.ts'
import { configRoute } from './resources/config-sets.ts'
import type { Session } from './session.ts'
import { lostNumber, versionIn } from './typed-entries.ts'

export interface WriteOptions extends QueueFlags, Confirmations {
  readonly breakGlass?: boolean
  readonly wait?: boolean
  readonly dryRun?: boolean
  readonly string?: boolean
  readonly seal?: boolean
  readonly ifVersion?: string
  readonly from?: string
}

/** Sends an edit as one job, or previews it, and reports the result. */
export async function writeEdit(
  session: Session,
  edit: Edit,
  options: WriteOptions,
  onAccepted?: () => void,
): Promise<void> {
  const { path, set, remove, seal, sealNew, unseal, fromFile } = edit
  if (options.breakGlass === true && options.urgent !== true)
    throw usageError('--break-glass requires --urgent, and --message with the reason')
  const urgent = urgentQuery(session, options)
  const client = session.client()
  const { ifVersion, from, supersede, ignoreRequests, allowJump, force } = options
  for (const [flag, version] of Object.entries({ '--if-version': ifVersion, '--from': from }))
    if (version !== undefined) versionIn(flag, version)
  if (options.string !== true)
    for (const [key, value] of Object.entries(set)) {
      const number = fromFile.has(key) ? undefined : lostNumber(value)
      if (number !== undefined)
        session.io.note(
          `${key} is stored as the string "${String(value)}", because as a number it would become ${number}`,
        )
    }
  for (const key of fromFile)
    if (/^\S+\r?\n$/.test(String(set[key])))
      session.io.note(
        `warning: ${key} ends with the newline of its file. To omit that, write the file with printf`,
      )
  const write = {
    body: jsonBody({ set, remove, seal, sealNew, unseal }),
    query: { from, supersede, ignoreRequests, allowJump, force, ...urgent },
    ...(ifVersion === undefined ? {} : { headers: { 'if-match': `"${ifVersion}"` } }),
  }
  if (options.dryRun === true) return previewEdit(session, edit, write)
  const report = await watchEdit(session, client, edit)
  const job =
    options.breakGlass === true
      ? await breakGlass(session, client, edit, { from, force })
      : await client.write<JobView>('PATCH', configRoute(path), write)
  onAccepted?.()
  await report(job)
  printWarnings(session.io, job)
  await finishEdit(session, client, job, path, options)
}
