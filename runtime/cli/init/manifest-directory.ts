// The checks and writes of `konor init` in the directory of the manifests.
import { accessSync, constants, lstatSync, mkdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { ManifestSource } from '../../core/manifest/manifest-document.ts'
import { parseManifests } from '../../core/manifest/parse-manifests.ts'
import { KINDS } from '../../kinds.ts'
import { usageError } from '../arguments.ts'
import { hasManifests, readManifests } from '../manifest-files.ts'

const OTHER_DIRECTORY = 'Nothing was written. Choose another directory with --dir.'

/** Throws unless the new files can be created, and `konor apply -f DIR` would then accept the directory. */
export async function checkDirectory(dir: string, manifests: readonly ManifestSource[]): Promise<void> {
  if (dir === '' || dir === '-') throw usageError('--dir: expected a directory')
  try {
    let nearest = resolve(dir)
    while (!exists(nearest)) nearest = dirname(nearest)
    if (!statSync(nearest).isDirectory()) throw Object.assign(new Error(), { code: 'ENOTDIR' })
    accessSync(nearest, constants.W_OK | constants.X_OK)
  } catch (cause) {
    throw unwritable(dir, cause)
  }
  const taken = manifests.find(({ file }) => exists(file))
  if (taken !== undefined)
    throw usageError(`${taken.file} already exists`, {
      help: `${OTHER_DIRECTORY} To apply the existing files, run: konor apply -f ${dir}`,
    })
  if (!exists(dir)) return
  try {
    if (hasManifests(dir)) parseManifests([...(await readManifests([dir])), ...manifests], KINDS)
  } catch (cause) {
    if (!(cause instanceof KonorError)) throw cause
    // Only the file is named. It may be the program's own, and the parser's message could quote a secret.
    const [first] = cause.errors
    const what =
      first?.file === undefined
        ? cause.message
        : `${first.file} is no valid manifest, or declares the same resources`
    throw usageError(`konor apply -f ${dir} would fail: ${what}`, { help: OTHER_DIRECTORY })
  }
}

/** Creates all files or none. Returns a function that removes them, and the directories that it created. */
export function writeManifests(dir: string, manifests: readonly ManifestSource[]): () => void {
  const created: string[] = []
  const remove = (): void => {
    for (const path of created) rmSync(path, { recursive: true, force: true })
  }
  try {
    const folder = mkdirSync(dir, { recursive: true })
    if (folder !== undefined) created.push(folder)
    for (const { file, text } of manifests) {
      writeFileSync(file, '', { flag: 'wx' })
      created.push(file)
      writeFileSync(file, text)
    }
  } catch (cause) {
    remove()
    throw unwritable(dir, cause)
  }
  return remove
}

/** A broken link counts, because a write would follow it. */
function exists(path: string): boolean {
  return lstatSync(path, { throwIfNoEntry: false }) !== undefined
}

function unwritable(dir: string, cause: unknown): KonorError {
  const { code } = cause as NodeJS.ErrnoException
  const why = code === 'ENOTDIR' ? 'it is not a directory' : code
  return usageError(`cannot write to ${dir}: ${why}`, { cause, help: OTHER_DIRECTORY })
}
