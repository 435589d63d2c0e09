import { readdirSync, readFileSync, realpathSync, statSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import { buffer } from 'node:stream/consumers'
import { Option } from 'commander'
import { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import { unreadableFile } from '../../actors/vocabulary/errors/unreadable-file.ts'
import { SOURCES_MEDIA_TYPE } from '../core/contract/rest-terms.ts'
import { MANIFEST_BYTES_MAX, refuseTooManyBytes } from '../core/manifest/manifest-bounds.ts'
import type { ManifestSource } from '../core/manifest/manifest-document.ts'
import type { Body } from './client/client.ts'
import { readText, textOf } from './text-file.ts'

const MANIFEST = /\.(ya?ml|json)$/i
/** Manifests without this are not parsed here: central does that. */
const OFFER = /\bkind["']?\s*:\s*["']?Offer\b/
/** What other programs leave beside a person's files: Finder, locks of Emacs, the folders of a mounted ConfigMap. */
const LEFTOVER = /^(\._|\.#|\.\.)/
const NEVER_SEARCHED = new Set(['.git', 'node_modules'])
/** Names that other tools use in a repository: hidden files and folders, and well-known project files. */
const OF_OTHER_TOOLS = new RegExp(
  `^(${[
    '\\..*',
    '(package|package-lock|composer|deno|renovate|biome|[tj]sconfig(\\..+)?)\\.json',
    '((docker-)?compose(\\..+)?|pnpm-.+|.+-pipelines|buildspec|cloudbuild|codecov|mkdocs)\\.ya?ml',
  ].join('|')})$`,
)
/** Our `apiVersion` at the top level of a document. A workflow may contain an indented manifest in a script. */
const OUR_VERSION = /(^\W{0,3}(?<![ \t#])apiVersion'?|"apiVersion")\s*:\s*["']?konor/m

/**
 * The manifests that `-f` names: a file, `-` for standard input, or a directory with everything in it that ends in
 * .yaml, .yml or .json, in the order of the names. Files of other tools are skipped, unless they have our
 * `apiVersion`. An empty directory is refused: it never means "delete everything".
 */
export async function readManifests(named: readonly string[]): Promise<readonly ManifestSource[]> {
  const sources = (await Promise.all(named.map(sourcesIn))).flat()
  // Said here, because a central that refuses a body may close before all of it was sent.
  refuseTooManyBytes(sources)
  return sources
}

/** The body that carries them, so that errors can name file and line, and the modules of their offers. */
export async function manifestBody(named: readonly string[]): Promise<Body> {
  const read = await readManifests(named)
  const sources = read.some(({ text }) => OFFER.test(text)) ? await withOffers(read, named) : read
  return { type: SOURCES_MEDIA_TYPE, text: JSON.stringify({ sources }) }
}

async function withOffers(
  read: readonly ManifestSource[],
  named: readonly string[],
): Promise<readonly ManifestSource[]> {
  const { isWithin, withModules } = await import('../platform/sources/disk/offer-modules.ts')
  const packed = read.map(source => (OFFER.test(source.text) ? withModules(source) : { source, folders: [] }))
  const folders = packed.flatMap(one => one.folders)
  // `-f catalog/` finds the YAML and JSON files of the modules below it, too.
  const isOfModule = ({ file, text, offers }: ManifestSource): boolean =>
    offers === undefined &&
    !['stdin', ...named].includes(file) &&
    !text.includes('konorkestra/') &&
    folders.some(folder => isWithin(folder, file))
  const sources = packed.map(({ source }) => source).filter(source => !isOfModule(source))
  const files = sources.flatMap(({ offers = {} }) => Object.values(offers).flatMap(one => Object.values(one)))
  refuseTooManyBytes([...sources, ...files.map(text => ({ text }))])
  return sources
}

async function sourcesIn(name: string): Promise<readonly ManifestSource[]> {
  try {
    if (name === '-') return [{ file: 'stdin', text: textOf(await buffer(process.stdin), 'standard input') }]
    const files = statSync(name).isDirectory() ? filesIn(name, []) : [name]
    if (files.length === 0)
      throw new KonorError('KONOR_CLI_USAGE', `${name} contains no .yaml, .yml or .json file`)
    return files.map(file => ({ file, text: readText(file, 'the manifest') }))
  } catch (cause) {
    if (cause instanceof KonorError) throw cause
    throw unreadableFile(`cannot read the manifests in ${name}`, cause)
  }
}

/** Links are followed, but not into a folder that we are in already: `within` are their real paths. */
function filesIn(directory: string, within: readonly string[], isForeignFolder = false): string[] {
  const real = realpathSync(directory)
  if (within.includes(real)) return []
  return readdirSync(directory)
    .filter(name => !LEFTOVER.test(name) && !NEVER_SEARCHED.has(name))
    .sort()
    .flatMap(name => {
      const path = join(directory, name)
      const isForeign = isForeignFolder || OF_OTHER_TOOLS.test(name)
      const found = statSync(path, { throwIfNoEntry: MANIFEST.test(name) && !isForeign })
      if (found?.isDirectory() === true) return filesIn(path, [...within, real], isForeign)
      if (found === undefined || !MANIFEST.test(name)) return []
      return !isForeign || (found.isFile() && found.size <= MANIFEST_BYTES_MAX && hasOurVersion(path))
        ? [path]
        : []
    })
}

function hasOurVersion(file: string): boolean {
  // Without the zero bytes of UTF-16, ASCII reads the same in every encoding.
  return OUR_VERSION.test(readFileSync(file, 'latin1').replaceAll('\0', ''))
}

/** `-f`, repeatable: a file, a directory, or `-`. */
export function fileOption(): Option {
  return new Option('-f, --file <path>', 'manifest file or directory, or - for standard input (repeatable)')
    .argParser((path: string, before: string[] | undefined) => [...(before ?? []), path])
    .makeOptionMandatory()
}
