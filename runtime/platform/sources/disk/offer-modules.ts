import { existsSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs'
import { dirname, join, posix, relative, resolve, sep } from 'node:path'
import { Lexer } from 'yaml'
import { ENGINES } from '../../../../actors/domain/engine-plan.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { unreadableFile } from '../../../../actors/domain/errors/unreadable-file.ts'
import { OFFER_BYTES_MAX, OFFER_FILES_MAX } from '../../offers/kind.ts'
import type { ManifestSource } from '../../../core/manifest/manifest-document.ts'
import { readDocuments } from '../../../core/manifest/read-documents.ts'
import { packedMode } from '../../../lib/module-files/file-modes.ts'
import {
  modulesCalledBy,
  pathsReadBy,
  TERRAFORM_FILE,
  terraformFilesIn,
} from '../../../lib/module-files/terraform-text.ts'
import { isWithin } from './is-within.ts'
import { findMisleadingSpace } from '../../../lib/text/no-break-spaces.ts'
import { withLineFeeds } from '../../../lib/text/line-feeds.ts'

/** Excludes Git history, downloaded providers, and state files, which hold secrets. */
const EXCLUDED = /^\.git$|^\.terraform$|\.tfstate/

/** The YAML files of a module that the runner parses, by engine. Other files may be templates. */
const PARSED_YAML: Readonly<Record<string, RegExp>> = {
  kubernetes: /\.ya?ml$/,
  crossplane: /\.ya?ml$/,
  helm: /^(Chart|values)\.yaml$/,
  pulumi: /^Pulumi\.ya?ml$/,
}

/** The parts of an Offer that packing needs. Paths are relative to `base`, the manifest's folder. */
interface Offer {
  readonly name: string
  readonly base: string
  readonly at: string
  /** All of the offer's folders must be inside this one. */
  readonly root?: string | undefined
  readonly modules: readonly { readonly engine: string; readonly folder: string }[]
  /** The folders and files in `include`. */
  readonly included: readonly string[]
  /** The paths of `spec.files`. */
  readonly inline: readonly string[]
}

/**
 * Packs the modules of a manifest's offers, and also returns their folders. If `root` is given, they must all be
 * inside it.
 */
export function withModules(
  source: ManifestSource,
  root?: string,
): {
  readonly source: ManifestSource
  readonly folders: readonly string[]
} {
  const packed = offersIn(source).map(offer => {
    try {
      const folders = foldersOf({ ...offer, root })
      return { offer, folders, ...pack({ ...offer, root }, folders) }
    } catch (cause) {
      if (cause instanceof KonorError) throw cause
      throw unreadableFile(`${offer.at}: cannot read the modules of offer ${offer.name}`, cause)
    }
  })
  const offers = packed.flatMap(({ offer, files }) =>
    files.size === 0 ? [] : [[offer.name, Object.fromEntries(files)] as const],
  )
  const modes = packed.flatMap(one =>
    one.modes.size === 0 ? [] : [[one.offer.name, Object.fromEntries(one.modes)] as const],
  )
  return {
    source: {
      ...source,
      ...(offers.length > 0 && { offers: Object.fromEntries(offers) }),
      ...(modes.length > 0 && { modes: Object.fromEntries(modes) }),
    },
    folders: packed.flatMap(({ offer, folders }) => folders.map(folder => resolve(offer.base, folder))),
  }
}

/** Skips invalid documents. Central reports them together with all other errors. */
function offersIn(source: ManifestSource): readonly Offer[] {
  return readDocuments(source, () => {}).flatMap(({ value, lineOf }) => {
    const { kind, metadata, spec } = fieldsOf(value)
    const { name } = fieldsOf(metadata)
    const { engines, files } = fieldsOf(spec)
    if (kind !== 'Offer' || typeof name !== 'string' || !Array.isArray(engines)) return []
    const modules = engines.flatMap(choice =>
      ENGINES.flatMap(engine => {
        const folder = fieldsOf(choice)[engine]
        return typeof folder === 'string' && /^[^/]/.test(folder) ? [{ engine, folder }] : []
      }),
    )
    const included = engines
      .flatMap(choice => [fieldsOf(choice)['include']].flat())
      .filter((path): path is string => typeof path === 'string' && /^[^/]/.test(path))
    const inline = Object.keys(fieldsOf(files))
    return [
      { name, base: dirname(source.file), at: `${source.file}:${lineOf('')}`, modules, included, inline },
    ]
  })
}

function fieldsOf(value: unknown): Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : {}
}

/** Returns the paths that the offer's engines name or include, and those that its Terraform modules call or read. */
function foldersOf(offer: Offer): readonly string[] {
  const found = new Set<string>()
  const scanned = new Set<string>()
  const add = (path: string, by: string, isFolder = true): boolean => {
    const place = join(offer.base, path)
    if (offer.root !== undefined && !isWithin(offer.root, existsSync(place) ? realpathSync(place) : place))
      throw refusal(offer, `needs the folder ${path}, which is outside the path of its source`, MISSING_HELP)
    const stats = statSync(place, { throwIfNoEntry: false })
    if (stats?.isDirectory() === true || (stats !== undefined && !isFolder)) return Boolean(found.add(path))
    if (offer.inline.some(one => isWithin(path, one))) return false
    throw refusal(offer, `${by} the folder ${place}, which does not exist`, MISSING_HELP)
  }
  const visit = (folder: string, root: string, by: string): void => {
    if (scanned.has(`${root}\0${folder}`) || !add(folder, by)) return
    scanned.add(`${root}\0${folder}`)
    for (const source of terraformFilesIn(join(offer.base, folder))) {
      for (const called of modulesCalledBy(source))
        visit(posix.join(folder, called, '.'), root, `calls in ${source.file}`)
      for (const { path, from } of pathsReadBy(source)) {
        const read = posix.join(from === 'module' ? folder : root, path, '.')
        if (isPackedImplicitly(offer, read, folder)) add(read, `reads in ${source.file}`, false)
      }
    }
  }
  for (const { engine, folder: named } of offer.modules) {
    const folder = posix.join(named, '.')
    if (engine === 'terraform') visit(folder, folder, 'names')
    else add(folder, 'names')
  }
  for (const path of offer.included) add(posix.join(path, '.'), 'includes', false)
  return [...found]
}

/**
 * A parent of the module may be a whole repository, and a hidden folder may hold credentials. Both require an explicit
 * `include`.
 */
function isPackedImplicitly({ base }: Offer, path: string, module: string): boolean {
  const isHidden = path.split('/').some(name => isExcluded(name) || /^\.[^.]/.test(name))
  return !isHidden && !isWithin(join(base, path), join(base, module)) && existsSync(join(base, path))
}

const MISSING_HELP =
  "Folders are relative to the manifest's folder, or to the current directory for standard input. You can also list the files in spec.files."

/**
 * Returns base64 content and modes, keyed by path. A symlink is packed as its target, which must either be packed too
 * or be a Terraform file such as a shared `versions.tf`.
 */
function pack(
  offer: Offer,
  folders: readonly string[],
): Record<'files' | 'modes', ReadonlyMap<string, string>> {
  const roots = folders.map(folder => realpathSync(join(offer.base, folder)))
  const isSharedCode = (path: string, real: string): boolean =>
    [path, real].every(name => TERRAFORM_FILE.test(name)) && isWithin(offer.root ?? real, real)
  const isPacked = (real: string): boolean =>
    roots.some(root => isWithin(root, real) && !relative(root, real).split(sep).some(isExcluded))
  const files = new Map<string, string>()
  const modes = new Map<string, string>()
  let sizeBytes = 0
  const add = (path: string, folder: string, within: readonly string[]): void => {
    const place = join(offer.base, path)
    const found = statSync(place, { throwIfNoEntry: false })
    const real = found && realpathSync(place)
    if (
      found === undefined ||
      real === undefined ||
      !(isPacked(real) || (found.isFile() && isSharedCode(path, real)))
    )
      throw refusal(
        offer,
        `has a symbolic link that points outside its folders: ${place}`,
        'Add its target to include, or replace the link with a copy.',
      )
    if (found.isDirectory() && !within.includes(real))
      for (const name of readdirSync(place).sort())
        if (!isExcluded(name)) add(posix.join(path, name), folder, [...within, real])
    if (!found.isFile() || files.has(path)) return
    sizeBytes += found.size
    if (files.size >= OFFER_FILES_MAX || sizeBytes > OFFER_BYTES_MAX) {
      const bound =
        sizeBytes > OFFER_BYTES_MAX ? `${OFFER_BYTES_MAX / 2 ** 20} MiB` : `${OFFER_FILES_MAX} files`
      const help = 'Remove files that the module does not need, or specify an absolute path on the runner.'
      throw refusal(offer, `exceeds ${bound} at ${path} in the folder ${join(offer.base, folder)}`, help)
    }
    const bytes = readFileSync(place)
    refuseMisleadingSpace(offer, path, bytes)
    const mode = packedMode(bytes, found.mode, offer.root !== undefined)
    files.set(path, bytes.toString('base64'))
    if (mode !== undefined) modes.set(path, mode)
  }
  for (const folder of folders) add(folder, folder, [])
  return { files, modes }
}

/** The runner does not check this, because an offer that central has stored must keep working. */
function refuseMisleadingSpace(offer: Offer, path: string, bytes: Buffer): void {
  const isParsed = offer.modules.some(
    ({ engine, folder }) => isWithin(folder, path) && PARSED_YAML[engine]?.test(posix.relative(folder, path)),
  )
  const space = isParsed ? findMisleadingSpace(withLineFeeds(bytes.toString()), Lexer) : undefined
  if (space !== undefined)
    throw refusal(offer, `has invalid YAML in ${path}:${space.line}: ${space.message}`, 'Correct the file.')
}

function isExcluded(name: string): boolean {
  return EXCLUDED.test(name)
}

function refusal({ at, name }: Offer, why: string, help: string): KonorError {
  return new KonorError('KONOR_CLI_FILE_UNREADABLE', `${at}: offer ${name} ${why}`, { help })
}
