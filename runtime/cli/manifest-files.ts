import { readdirSync, readFileSync, realpathSync, statSync } from 'node:fs'
import { join, relative } from 'node:path'
import process from 'node:process'
import { buffer } from 'node:stream/consumers'
import { Option } from 'commander'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import { unreadableFile } from '../../actors/domain/errors/unreadable-file.ts'
import { SOURCES_MEDIA_TYPE } from '../core/contract/rest-terms.ts'
import { MANIFEST_BYTES_MAX, refuseLargeSources } from '../core/manifest/manifest-bounds.ts'
import type { ManifestSource } from '../core/manifest/manifest-document.ts'
import type { Body } from './client/client.ts'
import type { CliIo } from './cli-io.ts'
import type { ExpandedSource } from './entries-from.ts'
import type { WarningListener } from './formats/read-import.ts'
import { reachesOutOfRepository, repositoryGuard } from './manifest-folders.ts'
import type { ManifestFlags } from './manifest-options.ts'
import { readText, decodeFileText } from './text-file.ts'
import { isWithin } from '../platform/sources/disk/is-within.ts'
import { usageError, repeated } from './arguments.ts'

const MANIFEST = /\.(ya?ml|json)$/i
/** Only manifests that match are parsed locally. Central parses the rest. */
const OFFER = /\bkind["']?\s*:\s*["']?Offer\b/
/** Files that other programs create: Finder metadata, Emacs locks and the folders of a mounted ConfigMap. */
const LEFTOVER = /^(\._|\.#|\.\.)/
const NEVER_SEARCHED = new Set(['.git', 'node_modules'])
/** Names that other tools use in a repository: hidden files and folders, and well-known project files. */
const OTHER_TOOL_FILES = new RegExp(
  `^(${[
    '\\..*',
    '.+\\.schema\\.json',
    '(package|package-lock|composer|deno|renovate|biome|[tj]sconfig(\\..+)?)\\.json',
    '((docker-)?compose(\\..+)?|pnpm-.+|.+-pipelines|buildspec|cloudbuild|codecov|mkdocs)\\.ya?ml',
  ].join('|')})$`,
)
/**
 * Matches our `apiVersion` or a ConfigSet only at the top level of a document, because a CI workflow may contain an
 * indented manifest in a script.
 */
const OUR_VERSION = /(^\W{0,3}(?<![ \t#])apiVersion'?|"apiVersion")\s*:\s*["']?konor|^kind: ConfigSet\s*$/m

interface LoadOptions {
  /** Missing manifests cause deletions, so an empty file, an empty subdirectory or a broken link is an error. */
  readonly isPruning?: boolean
  readonly note?: WarningListener
}

interface Search {
  readonly isPruning: boolean
  refuseEscape(path: string): void
  /** Errors by path. They do not count within a folder of `entriesFrom`, which is known only after the search. */
  readonly failures: Map<string, KonorError>
}

/**
 * Reads the manifests that `-f` names: a file, `-` for standard input, or a directory. A directory yields its .yaml,
 * .yml and .json files in name order. Files of other tools are skipped unless they have our `apiVersion`. An empty
 * directory is an error and never means "delete everything". The files of `entriesFrom` become entries.
 */
export async function loadManifests(
  named: readonly string[],
  { isPruning = false, note = () => {} }: LoadOptions = {},
): Promise<readonly ExpandedSource[]> {
  const search: Search = { isPruning, refuseEscape: repositoryGuard(), failures: new Map() }
  const all = (await Promise.all(named.map(name => sourcesIn(name, search)))).flat()
  // Check the size locally, because central may close the connection before an oversized body is fully sent.
  refuseLargeSources(all)
  const reader = all.some(({ text }) => text.includes('entriesFrom'))
    ? await import('./entries-from.ts')
    : undefined
  const isInFolder = reader?.folderDataTest(all)
  const isData = (path: string): boolean => !['stdin', ...named].includes(path) && isInFolder?.(path) === true
  for (const [path, failure] of search.failures) if (!isData(path)) throw failure
  const found = all.filter(({ file }) => !isData(file))
  const sources = (await reader?.withEntriesFrom(found, named, note)) ?? found
  refuseLargeSources(sources)
  const blank = isPruning ? sources.find(({ text }) => text.trim() === '') : undefined
  if (blank === undefined) return sources
  throw usageError(`cannot prune, because ${blank.file} is empty`, {
    help: 'Nothing was changed. Remove the file, or check the program that writes it.',
  })
}

/** Whether `-f DIRECTORY` would find any file. */
export function hasManifests(directory: string): boolean {
  const search: Search = { isPruning: false, refuseEscape: repositoryGuard(), failures: new Map() }
  return filesIn(directory, search, []).length + search.failures.size > 0
}

/** Like `loadManifests`, with only the fields that central accepts. */
export async function readManifests(
  named: readonly string[],
  options: LoadOptions = {},
): Promise<readonly ManifestSource[]> {
  return (await loadManifests(named, options)).map(({ file, text }) => ({ file, text }))
}

/**
 * Builds the request body from the manifests and their offers' modules. It keeps file names, so that errors can cite
 * file and line.
 */
export async function manifestBody(
  { file: named = [], prune }: ManifestFlags,
  io: Pick<CliIo, 'note'>,
): Promise<Body> {
  const note = (text: string): void => io.note(`warning: ${text}`)
  const sources = await withOffers(
    await readManifests(named, { isPruning: prune !== undefined, note }),
    named,
    note,
  )
  return { type: SOURCES_MEDIA_TYPE, text: JSON.stringify({ sources }) }
}

/** Attaches the modules of the offers to their manifests. */
export async function withOffers(
  read: readonly ManifestSource[],
  named: readonly string[],
  note: (text: string) => void,
): Promise<readonly ManifestSource[]> {
  if (!read.some(({ text }) => OFFER.test(text))) return read
  const { withModules } = await import('../platform/sources/disk/offer-modules.ts')
  const packed = read.map(source => (OFFER.test(source.text) ? withModules(source) : { source, folders: [] }))
  const folders = packed.flatMap(one => one.folders)
  for (const { source, folders: own } of packed)
    for (const path of own.filter(one => reachesOutOfRepository(source.file, one)))
      note(
        `an offer in ${source.file} uploads ${relative('.', path)}, which is outside the Git repository or in .git`,
      )
  // `-f catalog/` also finds the YAML and JSON files of the modules in that folder.
  const isOfModule = ({ file, text, offers }: ManifestSource): boolean =>
    offers === undefined &&
    !['stdin', ...named].includes(file) &&
    !text.includes('konorkestra/') &&
    folders.some(folder => isWithin(folder, file))
  const sources = packed.map(({ source }) => source).filter(source => !isOfModule(source))
  const files = sources.flatMap(({ offers = {} }) => Object.values(offers).flatMap(one => Object.values(one)))
  refuseLargeSources([...sources, ...files.map(text => ({ text }))])
  return sources
}

async function sourcesIn(name: string, search: Search): Promise<readonly ManifestSource[]> {
  try {
    if (name === '-')
      return [{ file: 'stdin', text: decodeFileText(await buffer(process.stdin), 'standard input') }]
    const failuresBefore = search.failures.size
    const files = statSync(name).isDirectory() ? filesIn(name, search, []) : [name]
    if (files.length === 0 && search.failures.size === failuresBefore)
      throw usageError(`${name} contains no .yaml, .yml or .json file`)
    return files.flatMap(file =>
      deferFailure(search, file, () => [{ file, text: readText(file, 'the manifest') }]),
    )
  } catch (cause) {
    if (cause instanceof KonorError) throw cause
    throw unreadableFile(`cannot read the manifests in ${name}`, cause)
  }
}

function deferFailure<Item>({ failures }: Search, path: string, read: () => Item[]): Item[] {
  try {
    return read()
  } catch (cause) {
    failures.set(
      path,
      cause instanceof KonorError ? cause : unreadableFile(`cannot read the manifests in ${path}`, cause),
    )
    return []
  }
}

/** Follows symlinks, except in cycles. `within` holds the real paths of the ancestor directories. */
function filesIn(
  directory: string,
  search: Search,
  within: readonly string[],
  isForeignFolder = false,
): string[] {
  const real = realpathSync(directory)
  if (within.includes(real)) return []
  const names = readdirSync(directory)
  if (search.isPruning && !isForeignFolder && within.length > 0 && names.length === 0)
    throw usageError(`cannot prune, because the directory ${directory} is empty`, {
      help: 'Nothing was changed. Remove the directory. If it is a Git submodule, check it out.',
    })
  return names
    .filter(name => !LEFTOVER.test(name) && !NEVER_SEARCHED.has(name))
    .sort()
    .flatMap(name =>
      deferFailure(search, join(directory, name), () => {
        const path = join(directory, name)
        const isForeign = isForeignFolder || OTHER_TOOL_FILES.test(name)
        const found = statSync(path, {
          throwIfNoEntry: (search.isPruning || MANIFEST.test(name)) && !isForeign,
        })
        if (found?.isDirectory() === true) return filesIn(path, search, [...within, real], isForeign)
        if (found === undefined || !MANIFEST.test(name)) return []
        if (isForeign && !(found.isFile() && found.size <= MANIFEST_BYTES_MAX && hasOurVersion(path)))
          return []
        search.refuseEscape(path)
        return [path]
      }),
    )
}

function hasOurVersion(file: string): boolean {
  // Without UTF-16's zero bytes, ASCII text is the same in every encoding.
  return OUR_VERSION.test(readFileSync(file, 'latin1').replaceAll('\0', ''))
}

/** The repeatable `-f` option: a file, a directory or `-`. */
export function fileOption(): Option {
  return new Option('-f, --file <path>', 'manifest file or directory, or - for standard input (repeatable)')
    .argParser(repeated)
    .makeOptionMandatory()
}
