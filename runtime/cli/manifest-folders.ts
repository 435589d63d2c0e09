// In a pull request, manifests and symbolic links are untrusted. They must not reach other files of the CI machine.
import { existsSync, realpathSync, statSync } from 'node:fs'
import { dirname, join, relative, resolve, sep } from 'node:path'
import process from 'node:process'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import { isWithin } from '../platform/sources/disk/is-within.ts'

/** The folders that `-f` names. A file means its folder, and standard input the current directory. */
export class ManifestFolders {
  readonly #written: readonly string[]
  readonly #real: readonly string[]

  constructor(named: readonly string[]) {
    this.#written = named.map(name =>
      resolve(name === '-' ? '.' : statSync(name).isDirectory() ? name : dirname(name)),
    )
    const checkout = repositoryRoot() ?? process.cwd()
    // The argument of `-f` can itself be a link that the pull request added.
    this.#real = this.#written.flatMap(folder => (escapesRoot(checkout, folder) ? [] : realpathSync(folder)))
  }

  /** Returns the real path of a file, or undefined if it is outside the folders or in Git's own data. */
  locate(file: string): string | undefined {
    if (!this.#written.some(folder => isWithin(folder, file))) return undefined
    const real = realpathSync(file)
    const isIn = (folder: string): boolean => isWithin(folder, real) && !isGitData(folder, real)
    return this.#real.some(isIn) ? real : undefined
  }
}

/** Returns a check for paths in the current Git repository. It throws if a link leads out of the repository. */
export function repositoryGuard(): (path: string) => void {
  const root = repositoryRoot()
  return path => {
    if (root === undefined || !escapesRoot(root, path)) return
    throw new KonorError('KONOR_CLI_FILE_UNREADABLE', `${path} links to a place outside the Git repository`, {
      help: 'Nothing was changed. Remove the link, or name its target with another -f.',
    })
  }
}

/** Whether a manifest in the current Git repository names an existing path outside it, or in Git's own data. */
export function reachesOutOfRepository(manifest: string, path: string): boolean {
  const root = repositoryRoot()
  if (root === undefined || !isWithin(root, manifest)) return false
  const real = realpathSync(path)
  return !isWithin(root, real) || isGitData(root, real)
}

function isGitData(folder: string, path: string): boolean {
  return relative(folder, path).toLowerCase().split(sep).includes('.git')
}

function repositoryRoot(folder = process.cwd()): string | undefined {
  if (existsSync(join(folder, '.git'))) return folder
  return dirname(folder) === folder ? undefined : repositoryRoot(dirname(folder))
}

function escapesRoot(root: string, path: string): boolean {
  return isWithin(root, path) && !isWithin(root, realpathSync(path))
}
