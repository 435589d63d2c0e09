// Decides which environments get each file argument of `konor init`.
import { existsSync } from 'node:fs'
import { basename, resolve } from 'node:path'
import { isName } from '../../../actors/domain/names.ts'
import { shellWord } from '../../lib/text/shell-word.ts'
import { usageError } from '../arguments.ts'

/** Each row has the spellings of one environment. Another suffix, as in `.env.local`, names none. */
const USUAL_NAMES: readonly (readonly string[])[] = [
  ['prod', 'production', 'prd'],
  ['staging', 'stage', 'stg'],
  ['dev', 'development'],
  ['test', 'testing'],
  ['qa'],
  ['uat'],
  ['preview'],
]
const ENV_FILE_NAME = /^\.env\.([^.]+)(?:\.local)?$|^\.?([^.]+)\.env$/
/** Beside the file of an environment, such a name is probably that of another. */
const UNKNOWN = /^\.env\.(?!(?:local|example|shared|common|defaults?|base)$)/i

export interface AssignedFile {
  readonly path: string
  /** Undefined for a file that every environment gets. */
  readonly environment: string | undefined
}

/** Takes `FILE` or `ENV=FILE`. Throws `KONOR_CLI_USAGE`. */
export function assignFiles(
  args: readonly string[],
  environments: readonly string[],
): readonly AssignedFile[] {
  const files = args.map(text => assign(text, environments))
  const unknown = files.find(
    ({ path, environment }) => environment === undefined && UNKNOWN.test(basename(path)),
  )
  if (unknown !== undefined && files.some(({ environment }) => environment !== undefined))
    throw usageError(`cannot tell which environment ${unknown.path} is for`, {
      help: `Nothing was written. Name each one that gets it, as in ${shellWord(`${environments.at(-1)}=${unknown.path}`)}`,
    })
  for (const environment of environments) {
    const paths = filesOf(files, environment).map(({ path }) => path)
    const twice = paths.find((path, at) => paths.findIndex(one => resolve(one) === resolve(path)) < at)
    if (twice !== undefined) throw usageError(`${twice} is named twice`)
    if (paths.length > 0 || files.length === 0) continue
    const served = environments.filter(one => filesOf(files, one).length > 0)
    throw usageError(`the environment ${environment} has no file`, {
      help: `Nothing was written. Add ${environment}=FILE, or pass --environments ${served.join(',')}`,
    })
  }
  return files
}

/** Returns the files of every environment first, and then the environment's own. */
export function filesOf<File extends AssignedFile>(files: readonly File[], name: string): readonly File[] {
  return [undefined, name].flatMap(wanted => files.filter(({ environment }) => environment === wanted))
}

function assign(text: string, environments: readonly string[]): AssignedFile {
  const [, prefix = '', rest = ''] = /^([^=]*)=(.*)$/s.exec(text) ?? []
  const isExplicit = isName(prefix) && !existsSync(text)
  if (isExplicit && rest === '') throw usageError(`${text}: specify a file after the =`)
  const path = isExplicit ? rest : text
  const [, suffix, stem] = ENV_FILE_NAME.exec(basename(path).toLowerCase()) ?? []
  const name = isExplicit ? prefix : (suffix ?? stem ?? '')
  if (!isExplicit && (name === 'local' || name === 'example')) return { path, environment: undefined }
  const spellings = USUAL_NAMES.find(row => row.includes(name)) ?? []
  const environment = [name, ...spellings].find(one => environments.includes(one))
  if (environment !== undefined || (!isExplicit && spellings.length === 0)) return { path, environment }
  throw usageError(`${path} is for the environment ${name}, which is not among ${environments.join(', ')}`, {
    help: `Nothing was written. Add ${name} to --environments, or name the environment as in ${shellWord(`${environments[0]}=${path}`)}`,
  })
}
