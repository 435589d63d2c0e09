import { existsSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs'
import { dirname, isAbsolute, join, posix, relative, resolve, sep } from 'node:path'
import { ENGINES } from '../../actors/vocabulary/engine-plan.ts'
import { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import { unreadableFile } from '../../actors/vocabulary/errors/unreadable-file.ts'
import { OFFER_BYTES_MAX, OFFER_FILES_MAX } from '../kinds/offer/offer.ts'
import type { ManifestSource } from '../manifest/manifest-document.ts'
import { readDocuments } from '../manifest/read-documents.ts'

/** History, downloaded providers, and states, which hold secrets. */
const LEFT_OUT = /^\.git$|^\.terraform$|\.tfstate/
const TEXT_OR_COMMENT = /("(?:[^"\\\n]|\\.)*")|#.*|\/\/.*|\/\*[^]*?\*\//g
const BLOCK_BEGINS = /^(?=[ \t]*(?:module|resource|data)[ \t]+["\w])/m
const LOCAL_SOURCE = /\bsource"?\s*[=:]\s*"(\.\.?\/[^"]*)"/g

/** An Offer as far as packing needs it. Paths are from `base`, the folder of its manifest. */
interface Offer {
  readonly name: string
  readonly base: string
  readonly at: string
  /** No folder of it may lie outside of this one. */
  readonly root?: string | undefined
  readonly modules: readonly { readonly engine: string; readonly folder: string }[]
  /** The paths of `spec.files`. */
  readonly inline: readonly string[]
}

/** A manifest with the modules of its offers, and the folders that they came from: all within `root`, if given. */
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
      return { offer, folders, files: pack(offer, folders) }
    } catch (cause) {
      if (cause instanceof KonorError) throw cause
      throw unreadableFile(`${offer.at}: cannot read the modules of offer ${offer.name}`, cause)
    }
  })
  const offers = packed.flatMap(({ offer, files }) =>
    files.size === 0 ? [] : [[offer.name, Object.fromEntries(files)] as const],
  )
  return {
    source: offers.length === 0 ? source : { ...source, offers: Object.fromEntries(offers) },
    folders: packed.flatMap(({ offer, folders }) => folders.map(folder => resolve(offer.base, folder))),
  }
}

export function isWithin(folder: string, path: string): boolean {
  const way = relative(folder, path)
  return way.split(sep)[0] !== '..' && !isAbsolute(way)
}

/** What is wrong with a document is passed over here: central says it, with all else that is wrong. */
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
    const inline = Object.keys(fieldsOf(files))
    return [{ name, base: dirname(source.file), at: `${source.file}:${lineOf('')}`, modules, inline }]
  })
}

function fieldsOf(value: unknown): Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : {}
}

/** The folders that its engines name, and those that Terraform modules among them call. */
function foldersOf(offer: Offer): readonly string[] {
  const found = new Map<string, string>()
  const visit = (named: string, engine: string, caller?: string): void => {
    const folder = posix.join(named, '.')
    const place = join(offer.base, folder)
    if (found.has(`${engine} ${folder}`)) return
    if (offer.root !== undefined && !isWithin(offer.root, existsSync(place) ? realpathSync(place) : place))
      throw refusal(
        offer,
        `needs the folder ${folder}, which is outside of the path of its source`,
        MISSING_HELP,
      )
    if (statSync(place, { throwIfNoEntry: false })?.isDirectory() !== true) {
      if (offer.inline.some(path => isWithin(folder, path))) return
      const by = caller === undefined ? 'names' : `calls in ${caller}`
      throw refusal(offer, `${by} the folder ${place}, and there is none`, MISSING_HELP)
    }
    found.set(`${engine} ${folder}`, folder)
    if (engine !== 'terraform') return
    for (const name of readdirSync(place).filter(one => /\.(tf|tofu)(\.json)?$/.test(one)))
      for (const called of modulesCalledBy(join(place, name)))
        visit(posix.join(folder, called), engine, join(place, name))
  }
  for (const { folder, engine } of offer.modules) visit(folder, engine)
  return [...new Set(found.values())]
}

const MISSING_HELP =
  'A folder is looked for from the folder of the manifest, for standard input from the current one. Or give its files as spec.files.'

function modulesCalledBy(file: string): readonly string[] {
  const found = statSync(file, { throwIfNoEntry: false })
  // Packing refuses such a file, by its name.
  if (found?.isFile() !== true || found.size > OFFER_BYTES_MAX) return []
  const text = readFileSync(file, 'utf8').replaceAll(TEXT_OR_COMMENT, '$1')
  const calls = file.endsWith('.json')
    ? [text].filter(() => text.includes('"module"'))
    : text.split(BLOCK_BEGINS).filter(block => /^\s*module\b/.test(block))
  return calls.flatMap(call => [...call.matchAll(LOCAL_SOURCE)].map(([, path = '']) => path))
}

/** Path → base64. A link is packed as what it points to, which has to be packed as well. */
function pack(offer: Offer, folders: readonly string[]): ReadonlyMap<string, string> {
  const roots = folders.map(folder => realpathSync(join(offer.base, folder)))
  const isPacked = (real: string): boolean =>
    roots.some(root => isWithin(root, real) && !relative(root, real).split(sep).some(isLeftOut))
  const files = new Map<string, string>()
  let sizeBytes = 0
  const add = (path: string, folder: string, within: readonly string[]): void => {
    const place = join(offer.base, path)
    const found = statSync(place, { throwIfNoEntry: false })
    const real = found && realpathSync(place)
    if (found === undefined || real === undefined || !isPacked(real))
      throw refusal(offer, `has a link that leaves its folders: ${place}`, 'Put a copy in place of the link.')
    if (found.isDirectory() && !within.includes(real))
      for (const name of readdirSync(place).sort())
        if (!isLeftOut(name)) add(posix.join(path, name), folder, [...within, real])
    if (!found.isFile() || files.has(path)) return
    sizeBytes += found.size
    if (files.size >= OFFER_FILES_MAX || sizeBytes > OFFER_BYTES_MAX) {
      const bound =
        sizeBytes > OFFER_BYTES_MAX ? `${OFFER_BYTES_MAX / 2 ** 20} MiB` : `${OFFER_FILES_MAX} files`
      const help = 'Take out what the module does not need, or name an absolute folder on the runner.'
      throw refusal(
        offer,
        `has more than ${bound} with the folder ${join(offer.base, folder)}, at ${path}`,
        help,
      )
    }
    files.set(path, readFileSync(place).toString('base64'))
  }
  for (const folder of folders) add(folder, folder, [])
  return files
}

function isLeftOut(name: string): boolean {
  return LEFT_OUT.test(name)
}

function refusal({ at, name }: Offer, why: string, help: string): KonorError {
  return new KonorError('KONOR_CLI_FILE_UNREADABLE', `${at}: offer ${name} ${why}`, { help })
}
