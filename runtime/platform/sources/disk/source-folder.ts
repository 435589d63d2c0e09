import { createHash } from 'node:crypto'
import { readdir, readFile, realpath, stat } from 'node:fs/promises'
import { join, posix, relative, sep } from 'node:path'
import { ENGINES } from '../../../../actors/domain/engine-plan.ts'
import { isKonorError, KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { decodeText } from '../../../core/manifest/decode-text.ts'
import { refuseLargeSources } from '../../../core/manifest/manifest-bounds.ts'
import type { ManifestSource } from '../../../core/manifest/manifest-document.ts'
import { withModules } from './offer-modules.ts'
import { isWithin } from './is-within.ts'

/** Limits for all files under the `path` of one source. */
const SOURCE_FILES_MAX = 20_000
const SOURCE_BYTES_MAX = 128 * 1024 * 1024

const MAY_BE_MANIFEST = /\.(ya?ml|json)$/i
/** Also matches a mistyped version and a no-break space, so that the file is reported instead of skipped. */
const OUR_VERSION =
  /(^[^#\n]{0,200}\bapiVersion["']?|"apiVersion")\s*:[\s\x80-\xFF]*["']?(konor|\w{0,8}kestra)/im
/** Guesses the module folders of an offer that cannot be parsed. */
const MODULE_NAMED = new RegExp(`\\b(?:${ENGINES.join('|')})["']?\\s*:\\s*["']?([\\w./-]+)`, 'g')
const BYTE_ORDER_MARK = /^(\xEF\xBB\xBF|\xFF\xFE|\xFE\xFF)/
const HAS_CONTENT = /^[ \t]*[^#\s-]/m

/** A manifest with its packed modules. Its path is relative to the source root. */
export interface FoundFile extends ManifestSource {
  /** Why the file or one of its modules could not be read. */
  readonly fault?: string
}

export interface Listing {
  /** A fingerprint that changes when any file changes. */
  readonly mark: string
  /** Files that may be manifests. */
  readonly candidates: readonly string[]
  /** Symlinks with manifest names that are broken or point outside the source. */
  readonly badLinks: readonly string[]
}

/** Lists the files under `root`, which must be a path without symlinks. Dotfiles are never manifests. */
export async function listFolder(root: string): Promise<Listing> {
  const mark = createHash('sha256')
  const candidates: string[] = []
  const badLinks: string[] = []
  const entered = new Set<string>()
  let [count, sizeBytes] = [0, 0]
  const visit = async (folder: string): Promise<void> => {
    const entries = await readdir(join(root, folder), { withFileTypes: true })
    for (const entry of entries.sort((a, b) => (a.name < b.name ? -1 : 1))) {
      // Hidden files count toward the fingerprint, because a module may have one, such as Terraform's lock file.
      const isHidden = entry.name.startsWith('.')
      if (isHidden && !entry.isFile()) continue
      refuseLarge(++count, sizeBytes)
      const path = posix.join(folder, entry.name)
      const real = await realpath(join(root, path)).catch(() => undefined)
      mark.update(`${path}\0${real}\0`)
      if (real === undefined || !isWithin(root, real)) {
        if (MAY_BE_MANIFEST.test(path)) badLinks.push(path)
        continue
      }
      // Skip a symlink whose target is listed under its own name. A hidden target, as in a mounted ConfigMap, is not.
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
  return { mark: mark.digest('hex'), candidates, badLinks: badLinks }
}

/** Returns the files that have a Konorkestra `apiVersion` or are `known`, except those inside an offer's module. */
export async function manifestsIn(
  root: string,
  { candidates, badLinks }: Listing,
  known: ReadonlySet<string>,
): Promise<readonly FoundFile[]> {
  const found = badLinks.map((file): FoundFile => {
    return { file, text: '', fault: 'it is a symbolic link that is broken or points outside the source' }
  })
  const modules: string[] = []
  let packedBytes = 0
  for (const file of candidates) {
    const bytes = await readFile(join(root, file))
    // With UTF-16's zero bytes removed, ASCII text is the same in every encoding.
    const rough = bytes.toString('latin1').replaceAll('\0', '')
    if (!(known.has(file) ? HAS_CONTENT.test(rough.replace(BYTE_ORDER_MARK, '')) : OUR_VERSION.test(rough)))
      continue
    // Exclude manifests inside a module even while its offer is invalid.
    const guessed = rough.includes('Offer') ? [...rough.matchAll(MODULE_NAMED)] : []
    for (const folder of guessed.map(([, named = '']) => join(root, file, '..', named)))
      if (!isWithin(folder, join(root, file))) modules.push(folder)
    try {
      const manifest: ManifestSource = { file: join(root, file), text: decodeText(bytes) }
      refuseLargeSources([manifest])
      const { source, folders } = rough.includes('Offer')
        ? withModules(manifest, root)
        : { source: manifest, folders: [] }
      found.push({ ...source, file })
      // If a module is the manifest's own folder, it must not hide sibling manifests.
      modules.push(...folders.filter(folder => !isWithin(folder, manifest.file)))
      for (const base64 of Object.values(source.offers ?? {}).flatMap(files => Object.values(files)))
        packedBytes += Buffer.byteLength(base64, 'base64')
    } catch (thrown) {
      const message = `${isKonorError(thrown) ? '' : 'it '}${(thrown as Error).message}`
      found.push({ file, text: rough, fault: message.replaceAll(`${root}${sep}`, '') })
    }
    // Many offers may each pack the same module.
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
