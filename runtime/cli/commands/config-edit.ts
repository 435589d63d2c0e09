import { isDeepStrictEqual } from 'node:util'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { RemoteError } from '../../client/remote-error.ts'
import type { KeyView, PathView } from '../../core/contract/views.ts'
import { isLikelySecret } from '../../core/manifest/detect-secrets.ts'
import { isSealed } from '../../lib/sealing/sealed-value.ts'
import { shellWord } from '../../lib/text/shell-word.ts'
import { allowJumpOption } from '../allow-jump.ts'
import { usageError } from '../arguments.ts'
import type { CliCommand } from '../cli-command.ts'
import { jsonBody } from '../client/client.ts'
import { EditedFile } from '../edit-text.ts'
import { linesOf, formatChange } from '../output/change-text.ts'
import { ignoreRequestsOption, urgentOption, urgentQuery } from '../queue-options.ts'
import { configRoute } from '../resources/config-sets.ts'
import { revealOption } from '../reveal-option.ts'
import type { Session } from '../session.ts'
import { readText } from '../text-file.ts'
import { typedEntries } from '../typed-entries.ts'
import { writeEdit, type WriteOptions } from '../write-edit.ts'

const REFUSALS: readonly string[] = ['KONOR_ENGINE_DENIED', 'KONOR_REQUEST_NEEDED', 'KONOR_SOURCE_OWNS']
const BYTE_ORDER_MARK = '\uFEFF'

export function declareConfigEdit(config: CliCommand): void {
  config
    .command('edit')
    .summary('change a value in your editor')
    .description(
      'Open a value in $VISUAL or $EDITOR, print the diff, and write the value unless it has changed meanwhile. A value that is not text opens as JSON. A sealed value stays sealed, and needs the publisher role. Its diff needs --reveal. If the write fails, the command keeps your file and names it.',
    )
    .argument('<path>', 'ConfigSet path')
    .argument('<key>', 'key to edit')
    .addOption(urgentOption())
    .addOption(ignoreRequestsOption())
    .addOption(allowJumpOption())
    .addOption(revealOption())
    .option('--wait', 'wait for the job to finish')
    .example('konor config edit /web/base nginx.conf --wait', 'Change a file, and wait for the rollout')
    .next('konor rollout status GROUP.')
    .run(editValue)
}

async function editValue(session: Session, path: string, key: string, options: WriteOptions): Promise<void> {
  if (['', '.', '..'].includes(key)) throw usageError(`${JSON.stringify(key)} is not a key`)
  urgentQuery(session, options)
  const read = (query = {}) =>
    session.client().get<KeyView>(`${configRoute(path)}${encodeURIComponent(key)}`, query)
  const stored = await read()
  const { value: before } = isSealed(stored.value) ? await read({ reveal: true }) : stored
  await refuseEarly(session, path, key)
  const isText = typeof before === 'string'
  const text = isText ? before : `${JSON.stringify(before, undefined, 2)}\n`
  const file = new EditedFile(isText ? key : `${key}.json`, text)
  let isDone = false
  try {
    await file.open()
    const after = isText ? textLike(before, file.path) : jsonIn(file.path, key)
    if (isDeepStrictEqual(before, after)) {
      isDone = true
      return session.io.note(`${key} unchanged`)
    }
    if (!isSealed(stored.value) && isLikelySecret(key, after) && !isLikelySecret(key, before))
      throw usageError(`your edit adds a likely secret to ${key}, which is not sealed`, {
        help: `Nothing was changed. Seal the secret as a key of its own, and print that in a template. Or store your file with konor config set ${path} ${shellWord(`${key}=@${file.path}`)}, and add --seal or --no-seal.`,
      })
    const { version } = await session.client().get<PathView>(configRoute(path), { limit: 1 })
    const current = await read()
    if (!isDeepStrictEqual(current.value, stored.value))
      throw new KonorError('KONOR_ENGINE_VERSION_MOVED', `${current.by} has changed ${key} meanwhile`, {
        help: 'Nothing was changed. Edit the new value, and repeat your change there.',
      })
    // The report of the write has the diff of a plain value.
    if (isSealed(stored.value) && !session.io.masksDiffs)
      for (const line of linesOf(formatChange({ key, before, after, isHidden: false }))) session.io.note(line)
    const edit = { path, set: { [key]: after }, remove: [], fromFile: new Set<string>() }
    await writeEdit(session, edit, { ...options, string: true, ifVersion: String(version) }, () => {
      isDone = true
      file.remove()
    })
  } finally {
    if (isDone || !file.isChanged) file.remove()
    else {
      session.io.note(`your edit is in ${file.path}`)
      if (isSealed(stored.value))
        session.io.note('that file has the secret as plain text: delete it afterwards')
    }
  }
}

/** Throws if the caller may not write the value, so that no work is wasted. An equal value would pass. */
async function refuseEarly({ client }: Session, path: string, key: string): Promise<void> {
  try {
    await client().write('PATCH', configRoute(path), {
      body: jsonBody({ remove: [key] }),
      query: { dryRun: true },
    })
  } catch (error) {
    // The edit may be the repair of any other fault.
    if (!(error instanceof RemoteError) || REFUSALS.includes(error.problem.code)) throw error
  }
}

/** Most editors add a final newline, which would change a password. Reading drops a byte order mark. */
function textLike(original: string, file: string): string {
  const text = (original.startsWith(BYTE_ORDER_MARK) ? BYTE_ORDER_MARK : '') + readText(file, 'your edit')
  return original.endsWith('\n') ? text : text.replace(/\r?\n$/, '')
}

function jsonIn(file: string, key: string): unknown {
  const text = readText(file, 'your edit').trim()
  const { value } = typedEntries([`value=${text}`], false)
  if (typeof value !== 'string' || text.startsWith('"')) return value
  throw usageError(`your edit of ${key} is not valid JSON, or has a number that would lose digits`)
}
