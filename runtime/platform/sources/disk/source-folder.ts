import { createHash } from 'node:crypto'
import { readdir, readFile, realpath, stat } from 'node:fs/promises'
import { join, posix, relative, sep } from 'node:path'
import { ENGINES } from '../../../../actors/vocabulary/engine-plan.ts'
import { isKonorError, KonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import { decodeText } from '../../../core/manifest/decode-text.ts'
import { refuseTooManyBytes } from '../../../core/manifest/manifest-bounds.ts'
import type { ManifestSource } from '../../../core/manifest/manifest-document.ts'
import { isWithin, withModules } from './offer-modules.ts'

/** Of all below the `path` of one source. */
export const SOURCE_FILES_MAX = 20_000
export const SOURCE_BYTES_MAX = 128 * 1024 * 1024

const MAY_BE_MANIFEST = /\.(ya?ml|json)$/i
/** Also a mistyped version: such a file is to be named, not passed over. */
const OUR_VERSION = /(^[^#\n]{0,200}\bapiVersion["']?|"apiVersion")\s*:\s*["']?(konor|\w{0,8}kestra)/im
/** Where an offer that cannot be parsed seems to have its modules. */
const MODULE_NAMED = new RegExp(`\\b(?:${ENGINES.join('|')})["']?\\s*:\\s*["']?([\\w./-]+)`, 'g')
const BYTE_ORDER_MARK = /^(\xEF\xBB\xBF|\xFF\xFE|\xFE\xFF)/
const SAYS_SOMETHING = /^[ \t]*[^#\s-]/m

/** A manifest by its path from the root of the source, with the modules of its offers. */
export interface FoundFile extends ManifestSource {
  /** Why it, or one of its modules, could not be read. */
  readonly fault?: string
}

export interface Listing {
  /** Changes with every file. */
  readonly mark: string
  /** Files that may be manifests. */
  readonly candidates: readonly string[]
  /** Links with such names that lead nowhere, or out of the source. */
  readonly astray: readonly string[]
}

/** What lies below `root`, which has no links in its own path. No name with a dot in front is a manifest. */
export async function listFolder(root: string): Promise<Listing> {
  const mark = createHash('sha256')
  const candidates: string[] = []
  const astray: string[] = []
  const entered = new Set<string>()
  let [count, sizeBytes] = [0, 0]
  const visit = async (folder: string): Promise<void> => {
    const entries = await readdir(join(root, folder), { withFileTypes: true })
    for (const entry of entries.sort((a, b) => (a.name < b.name ? -1 : 1))) {
      // A module may have a hidden file, such as the lock file of Terraform: it counts for the mark.
      const isHidden = entry.name.startsWith('.')
      if (isHidden && !entry.isFile()) continue
      refuseLarge(++count, sizeBytes)
      const path = posix.join(folder, entry.name)
      const real = await realpath(join(root, path)).catch(() => undefined)
      mark.update(`${path}\0${real}\0`)
      if (real === undefined || !isWithin(root, real)) {
        if (MAY_BE_MANIFEST.test(path)) astray.push(path)
        continue
      }
      // Its target is listed under its own name, unless that is hidden, as in a mounted ConfigMap.
      if (entry.isSymbolicLink() && !`${sep}${relative(root, real)}`.includes(`${sep}.`)) continue
      const found = await stat(real)
      if (found.isDirectory() && !entered.has(real)) {
        entered.add(real)
        await visit(path)
      }
      if (!found.isFile()) continue
      sizeBytes += found.size
      mark.update(`${found.size} ${found.ctimeMs} ${found.ino}\0`)
      if (!isHidden && MAY_BE_MANIFEST.test(path)) candidates.push(path)
    }
  }
  await visit('')
  refuseLarge(count, sizeBytes)
  return { mark: mark.digest('hex'), candidates, astray }
}

/** The files that say our `apiVersion` or are `known`, but for those within the module of an offer. */
export async function manifestsIn(
  root: string,
  { candidates, astray }: Listing,
  known: ReadonlySet<string>,
): Promise<readonly FoundFile[]> {
  const found = astray.map((file): FoundFile => {
    return { file, text: '', fault: 'it is a symbolic link that is broken or points outside the source' }
  })
  const modules: string[] = []
  let packedBytes = 0
  for (const file of candidates) {
    const bytes = await readFile(join(root, file))
    // Without the zeros of UTF-16, ASCII reads the same in every encoding.
    const rough = bytes.toString('latin1').replaceAll('\0', '')
    if (
      !(known.has(file) ? SAYS_SOMETHING.test(rough.replace(BYTE_ORDER_MARK, '')) : OUR_VERSION.test(rough))
    )
      continue
    // Also while its offer is broken, a manifest within a module is not ours.
    const seeming = rough.includes('Offer') ? [...rough.matchAll(MODULE_NAMED)] : []
    for (const folder of seeming.map(([, named = '']) => join(root, file, '..', named)))
      if (!isWithin(folder, join(root, file))) modules.push(folder)
    try {
      const manifest: ManifestSource = { file: join(root, file), text: decodeText(bytes) }
      refuseTooManyBytes([manifest])
      const { source, folders } = rough.includes('Offer')
        ? withModules(manifest, root)
        : { source: manifest, folders: [] }
      found.push({ ...source, file })
      // A module that is the folder of its manifest must not hide the manifests beside it.
      modules.push(...folders.filter(folder => !isWithin(folder, manifest.file)))
      for (const base64 of Object.values(source.offers ?? {}).flatMap(files => Object.values(files)))
        packedBytes += Buffer.byteLength(base64, 'base64')
    } catch (thrown) {
      const said = `${isKonorError(thrown) ? '' : 'it '}${(thrown as Error).message}`
      found.push({ file, text: rough, fault: said.replaceAll(`${root}${sep}`, '') })
    }
    // Many offers may each hold the same module.
    refuseLarge(0, packedBytes)
  }
  const isOfModule = (file: string): boolean => modules.some(folder => isWithin(folder, join(root, file)))
  return found.filter(({ file }) => known.has(file) || !isOfModule(file))
}

export function refuseLarge(count: number, sizeBytes: number): void {
  if (count <= SOURCE_FILES_MAX && sizeBytes <= SOURCE_BYTES_MAX) return
  const bound = count > SOURCE_FILES_MAX ? `${SOURCE_FILES_MAX} files` : `${SOURCE_BYTES_MAX / 2 ** 20} MiB`
  throw unreadable(`it has more than ${bound}: set its path to a smaller folder`)
}

export function unreadable(message: string): KonorError {
  return new KonorError('KONOR_SOURCE_UNREADABLE', message)
}
