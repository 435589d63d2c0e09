// Turns the file arguments of `konor init` into the entries of each ConfigSet, and the flags that give them back.
import { basename, resolve } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { type Entries, withoutKeys } from '../../../agent/run/entries-as-environment.ts'
import { fileSpecsOf } from '../../../agent/run/run-command-options.ts'
import { checkEntries } from '../../core/manifest/check-entries.ts'
import { secretKeys } from '../../core/manifest/detect-secrets.ts'
import { formatNames } from '../../lib/text/format-names.ts'
import { shellWord } from '../../lib/text/shell-word.ts'
import { usageError } from '../arguments.ts'
import { assignFiles, filesOf } from './assign-files.ts'
import { loadedValues, readVariables, secretVariables, type Variables } from './env-variables.ts'
import { type FileEntries, fileEntries, type FileOptions } from './file-entries.ts'
import { type NamedValue, secretTestFor } from './known-secrets.ts'
import type { Environment, Service } from './service-manifests.ts'
import { isStoreAddress } from './shared-addresses.ts'
import { invalidFile, type Note, readSourceFile, type SourceFile } from './source-file.ts'
import { proveVariables, variableDelivery, variableEntries, variableFlags } from './variable-entries.ts'

const NAMED_MAX = 5

export interface ImportOptions extends FileOptions {
  readonly expand?: boolean
  readonly shared?: boolean
}

export interface ServiceValues {
  /** The plain entries, by the path of their ConfigSet. */
  readonly sets: ReadonlyMap<string, Entries>
  /** The keys to seal, in any ConfigSet. */
  readonly secrets: readonly string[]
  /** The arguments of `konor run` by group, quoted for a shell. */
  readonly flags: ReadonlyMap<string, readonly string[]>
  /** The files that `konor run` writes. */
  readonly writtenPaths: readonly string[]
}

/** What one environment's program had. */
interface Inputs extends Environment {
  readonly files: readonly SourceFile[]
  readonly variables: Variables
  readonly values: readonly FileValue[]
}

interface FileValue extends NamedValue {
  readonly path: string
  readonly isComment?: boolean
}

/** Throws unless each environment's program would get the same bytes and variables as before. */
export async function importFiles(
  service: Service,
  args: readonly string[],
  options: ImportOptions,
  print: Note,
): Promise<ServiceValues> {
  if (options.whole === true && options.split === true)
    throw usageError('--whole cannot be combined with --split')
  const notes = new Set<string>()
  // Each environment reads a shared file again.
  const note = (text: string): void => (notes.size < notes.add(text).size ? print(text) : undefined)
  const names = service.environments.map(({ name }) => name)
  const sources = assignFiles(args, names).map(file => readSourceFile(file, note))
  const all = service.environments.map(environment => inputsOf(environment, sources, options, note))
  if (options.shared !== true) checkSharedStores(all, note)
  const isSecret = secretTestFor(all.flatMap(({ values }) => values))
  const delivery = variableDelivery(all.map(({ variables }) => variables))
  // A file has the same key in each environment, so it avoids the variables of all of them.
  const variableNames = all.flatMap(({ variables }) => [...variables.keys()])
  const [sets, flags] = [new Map<string, Entries>(), new Map<string, readonly string[]>()]
  const secrets: string[] = []
  for (const { path, group, files, variables } of all) {
    let entries = variableEntries(variables, delivery)
    secrets.push(...secretVariables(variables, isSecret), ...secretKeys(entries, options.expand))
    const written: FileEntries[] = []
    for (const source of files.filter(({ assignments }) => assignments === undefined)) {
      const taken = [...variableNames, ...Object.keys(entries)]
      const file = await fileEntries(source, { ...options, taken, isSecret, note })
      entries = { ...entries, ...file.entries }
      secrets.push(...file.secrets)
      written.push(file)
    }
    const [problem] = checkEntries(entries)
    if (problem !== undefined)
      throw invalidFile(`cannot store ${problem.pointer.slice(1, 100) || 'the files'}: ${problem.message}`)
    const argumentsOf = (wanted: string): string[] =>
      written.flatMap(({ flag, argument }) => (flag === wanted ? argument : []))
    const specs = fileSpecsOf({
      file: argumentsOf('--file'),
      fileKeys: argumentsOf('--file-keys'),
      template: argumentsOf('--template'),
    })
    proveVariables(variables, entries, specs, delivery, note)
    sets.set(path, entries)
    flags.set(group, [
      ...variableFlags(delivery),
      ...written.map(({ flag, argument }) => `${flag} ${shellWord(argument)}`),
    ])
  }
  const writtenPaths = sources.flatMap(({ path, assignments }) => (assignments === undefined ? path : []))
  return {
    sets: withBase(service.basePath, sets),
    secrets: [...new Set(secrets)],
    flags,
    writtenPaths: [...new Set(writtenPaths)],
  }
}

function inputsOf(
  environment: Environment,
  sources: readonly SourceFile[],
  options: ImportOptions,
  note: Note,
): Inputs {
  const files = filesOf(sources, environment.name)
  const variables = readVariables(files, options.expand === true, note)
  const values = [
    ...[...loadedValues(variables)].map(([name, value]) => ({
      name,
      value,
      path: variables.get(name)?.source.path ?? '',
    })),
    ...files.flatMap(({ path, settings }) => settings.map(setting => ({ ...setting, path }))),
  ]
  return { ...environment, files, variables, values }
}

/** Throws if one file gives several environments the same store. If their own files do, that may be intended. */
function checkSharedStores(all: readonly Inputs[], note: Note): void {
  const addresses = all.flatMap(({ name: environment, values }) =>
    values
      // The name of a file such as `database.yml` describes its settings.
      .filter(
        ({ path, name, value, isComment }) =>
          isComment !== true && isStoreAddress({ name: `${basename(path)}.${name}`, value }),
      )
      .map(address => ({ ...address, environment })),
  )
  const repeated = (keyOf: (address: FileValue) => string): typeof addresses =>
    [...Map.groupBy(addresses, keyOf).values()]
      .filter(same => same.some(({ environment }) => environment !== same[0]?.environment))
      .flat()
  const describe = (found: typeof addresses): string => {
    const keys = new Set(found.map(({ name, path }) => (name === '' ? path : `${name} in ${path}`)))
    const users = new Set(found.map(({ environment }) => environment))
    return `${[...users].join(' and ')} would use the same database, queue or cache: ${formatNames([...keys], NAMED_MAX)}`
  }
  const inOneFile = repeated(({ path, name, value }) => `${resolve(path)}\n${name}\n${value}`)
  if (inOneFile.length > 0)
    throw usageError(describe(inOneFile), {
      help: `Nothing was written. Name a file for each environment, as in ${all.map(({ name }) => `${name}=FILE`).join(' ')}. For one environment, pass --environments ${all.at(-1)?.name}. To share it on purpose, pass --shared.`,
    })
  const copied = repeated(({ name, value }) => `${name}\n${value}`)
  if (copied.length > 0) note(`warning: ${describe(copied)}`)
}

/** Moves the entries that all environments share into the base. */
function withBase(basePath: string, sets: ReadonlyMap<string, Entries>): ReadonlyMap<string, Entries> {
  const [first = {}, ...others] = sets.values()
  const shared = Object.entries(first).filter(([key, value]) =>
    others.every(other => isDeepStrictEqual(other[key], value)),
  )
  const keys = shared.map(([key]) => key)
  return new Map([
    [basePath, Object.fromEntries(shared)],
    ...[...sets].map(([path, entries]) => [path, withoutKeys(entries, keys)] as const),
  ])
}
