import { dirname, resolve } from 'node:path'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { Entries } from '../entries-as-environment.ts'

/** The argument of `--folder`. The entry `PREFIX/NAME` is the file `PATH/NAME`. */
export interface FolderSpec {
  readonly prefix: string
  readonly path: string
  /** With the prefix and the path, it identifies the folder's records. */
  readonly group: string
  /** The absolute paths that other flags or services write. */
  readonly otherPaths?: readonly string[]
}

/** Parses `PREFIX=PATH`. Throws `KONOR_RUN_USAGE`. */
export function parseFolderSpec(text: string, group: string): FolderSpec {
  const [, prefix = '', path = ''] = /^([^=]+?)\/?=(.+)$/.exec(text) ?? []
  if (isPlainPath(prefix)) return { prefix, path: resolve(path), group }
  throw new KonorError('KONOR_RUN_USAGE', `--folder ${text}: expected PREFIX=PATH, such as nginx=/etc/nginx`)
}

/** Returns the keys that the folders among `specs` write. */
export function keysInFolders(
  keys: readonly string[],
  specs: readonly (FolderSpec | { readonly path: string })[],
): string[] {
  const prefixes = specs.flatMap(spec => ('prefix' in spec ? [`${spec.prefix}/`] : []))
  return keys.filter(key => prefixes.some(prefix => key.startsWith(prefix)))
}

/** Returns the sorted paths of a folder's files, relative to it. Throws if the keys do not form a tree. */
export function fileNamesOf(spec: FolderSpec, values: Entries): string[] {
  const { prefix, path, otherPaths = [] } = spec
  const names = new Set(keysInFolders(Object.keys(values), [spec]).map(key => key.slice(prefix.length + 1)))
  if (names.size === 0)
    throw new KonorError(
      'KONOR_SOCKET_KEY_UNKNOWN',
      `cannot write ${path}: the group has no entry below ${prefix}/`,
    )
  for (const name of names) {
    if (!isPlainPath(name)) throw invalidKey(spec, name, 'has an empty, . or .. segment')
    const file = parentsOf(name).find(parent => names.has(parent))
    if (file !== undefined)
      throw invalidKey(spec, name, `needs a folder in place of the entry ${prefix}/${file}`)
    if ([...parentsOf(name), name].some(one => otherPaths.includes(resolve(path, one))))
      throw invalidKey(spec, name, 'has a path that another file, template or folder option writes')
  }
  return [...names].sort()
}

/** For `a/b/c`, returns `a` and `a/b`. */
export function parentsOf(name: string): string[] {
  const parent = dirname(name)
  return parent === '.' ? [] : [...parentsOf(parent), parent]
}

export function invalidKey({ prefix, path }: FolderSpec, name: string, why: string): KonorError {
  return new KonorError('KONOR_RUN_ENV_INVALID', `cannot write ${path}: the key ${prefix}/${name} ${why}`, {
    help: 'Rename or remove the entry. No file was changed.',
  })
}

export function isPlainPath(path: string): boolean {
  return path.split('/').every(segment => !['', '.', '..'].includes(segment))
}
