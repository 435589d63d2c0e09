// Turns a file other than `.env` into entries, and into the argument of `konor run` that gives it back.
import { basename } from 'node:path'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { Entries } from '../../../agent/run/entries-as-environment.ts'
import { variableName } from '../../lib/text/variable-name.ts'
import { formatOf } from '../../../agent/run/run-command-options.ts'
import { renderLiquid } from '../../../agent/run/templates/liquid-engine.ts'
import { templateText } from '../../../agent/run/templates/template-spec.ts'
import { isLikelySecret, isSecretName, secretKeys } from '../../core/manifest/detect-secrets.ts'
import { isBinary } from '../formats/imported-set.ts'
import type { IniComments } from '../formats/read-ini.ts'
import type { SecretTest } from './known-secrets.ts'
import { liftSecrets } from './lift-secrets.ts'
import type { Note, SourceFile } from './source-file.ts'
import { cannotSplit, splitFile } from './split-file.ts'

/** Any value in a file such as `db-password.txt` or `secrets.yml` may be a secret. */
const SECRET_FILE = /secret|credential|passw(?:or)?d|^psk|(?:^|[._-])(?:token|key)(?:\.txt)?$/i

export interface FileOptions {
  readonly whole?: boolean
  readonly split?: boolean
  readonly comments?: IniComments
}

export interface FileEntries {
  readonly entries: Entries
  readonly secrets: readonly string[]
  readonly flag: '--file' | '--file-keys' | '--template'
  readonly argument: string
}

interface Context extends FileOptions {
  /** The keys that other files already have. */
  readonly taken: readonly string[]
  readonly isSecret: SecretTest
  readonly note: Note
}

/** Keeps every byte, except with `--split`. A binary file is sealed, because nothing shows whether it has a secret. */
export async function fileEntries(source: SourceFile, context: Context): Promise<FileEntries> {
  const { path, bytes } = source
  const { taken, isSecret, note } = context
  const target = /^-|=/.test(path) && !/^\.{0,2}\//.test(path) ? `./${path}` : path
  const format = context.split === true ? formatOf(path) : undefined
  if (format !== undefined) {
    const entries = await splitFile(path, format, context.comments, note)
    const keys = Object.keys(entries)
    const shared = keys.find(key => taken.includes(key))
    if (shared !== undefined) throw cannotSplit(path, `another file also sets ${shared}`)
    const secrets = [
      ...secretKeys(entries),
      ...keys.filter(key => isSecret('', JSON.stringify(entries[key]))),
    ]
    return { entries, secrets, flag: '--file-keys', argument: `${keys.join(',')}=${target}` }
  }
  const key = freeKey(path, taken)
  const argument = `${key}=${target}`
  if (isBinary(bytes)) {
    const entries = { [key]: bytes.toString('base64') }
    return { entries, secrets: [key], flag: '--file', argument: `base64:${argument}` }
  }
  const text = bytes.toString()
  const whole: FileEntries = { entries: { [key]: text }, secrets: [key], flag: '--file', argument }
  if (SECRET_FILE.test(key) || isSecretName(key)) return whole
  const lifted = await liftSecrets(path, text, key, isSecret)
  if (lifted !== undefined && Object.keys(lifted.secrets).length === 0) return { ...whole, secrets: [] }
  if (context.whole === true) return whole
  const entries = { [key]: lifted?.template ?? '', ...lifted?.secrets }
  // Central would warn about a template that still looks like a secret, and mask its diffs.
  if (lifted !== undefined && !isLikelySecret(key, lifted.template) && rendered(key, entries) === text)
    return { entries, secrets: Object.keys(lifted.secrets), flag: '--template', argument: `key:${argument}` }
  note(`${path} is sealed as a whole, because its secrets cannot be separated from the rest`)
  return whole
}

function freeKey(path: string, taken: readonly string[]): string {
  const name = basename(path).replaceAll(/[^\w.-]|^-/g, '_')
  const names = new Set(taken.map(variableName))
  let key = name
  for (let count = 2; names.has(variableName(key)); count++) key = `${count}-${name}`
  return key
}

/** Renders as `konor run` does. Returns undefined if that fails, as for a template above the size limit. */
function rendered(key: string, values: Entries): string | undefined {
  const text = templateText({ template: key, key }, values) ?? ''
  try {
    return renderLiquid({ name: key, text, isEntry: true }, { values })
  } catch (thrown) {
    if (thrown instanceof KonorError) return undefined
    throw thrown
  }
}
