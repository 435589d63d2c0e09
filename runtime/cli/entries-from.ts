// Replaces `spec.entriesFrom` with the entries that it names, so that central receives ordinary manifests.
import { existsSync, realpathSync, statSync } from 'node:fs'
import { basename, dirname, isAbsolute, join, resolve } from 'node:path'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import { unreadableFile } from '../../actors/domain/errors/unreadable-file.ts'
import { type EntriesSource, entriesFromProblems } from '../core/kinds/configset/entries-from.ts'
import { checkEntries } from '../core/manifest/check-entries.ts'
import type { DocumentKind } from '../core/manifest/document-kind.ts'
import { MANIFEST_BYTES_MAX } from '../core/manifest/manifest-bounds.ts'
import type { ManifestSource } from '../core/manifest/manifest-document.ts'
import { parseManifests } from '../core/manifest/parse-manifests.ts'
import { Problems, refusalOf } from '../core/manifest/problems.ts'
import type { ReadDocument } from '../core/manifest/read-document.ts'
import { readDocuments } from '../core/manifest/read-documents.ts'
import { KINDS } from '../kinds.ts'
import { isWithin } from '../platform/sources/disk/is-within.ts'
import { listFolder, modeWarnings, readFolderFile } from './folder-files.ts'
import { readImport, type WarningListener } from './formats/read-import.ts'
import type { Values } from './formats/read-values.ts'
import { ManifestFolders } from './manifest-folders.ts'
import { readText } from './text-file.ts'

/** A manifest as it is sent. `written` is the user's text, if that differs. */
export interface ExpandedSource extends ManifestSource {
  readonly written?: string
}

interface WrittenSet {
  readonly kind?: unknown
  readonly spec?: { readonly entries?: Values; readonly entriesFrom?: readonly EntriesSource[] }
}

/** The kinds as a user writes them. Unlike central, these accept `entriesFrom`. */
const WRITTEN_KINDS: readonly DocumentKind[] = KINDS.map((kind: DocumentKind): DocumentKind => {
  if (kind.kind !== 'ConfigSet') return kind
  return {
    ...kind,
    check(document, checks, text) {
      const { entriesFrom, ...spec } = text.spec
      const given = entriesFrom === undefined ? text : { ...text, spec: { entries: {}, ...spec } }
      const problems = entriesFromProblems((entriesFrom ?? []) as readonly EntriesSource[])
      return [...problems, ...(kind.check?.(document, checks, given) ?? [])]
    },
  }
})

/**
 * Reads the files that the manifests name in `entriesFrom`. A file that a directory yielded is not a manifest if a
 * ConfigSet names it. `named` are the arguments of `-f`. Throws `KONOR_MANIFEST_INVALID`.
 */
export async function withEntriesFrom(
  found: readonly ManifestSource[],
  named: readonly string[],
  note: WarningListener,
): Promise<readonly ExpandedSource[]> {
  const reader = new EntriesReader(new ManifestFolders(named), note)
  const expanded = new Map<ManifestSource, ExpandedSource>()
  const broken: ManifestSource[] = []
  for (const source of found.filter(({ text }) => text.includes('entriesFrom'))) {
    let isBroken = false
    const documents = readDocuments(source, () => (isBroken = true))
    if (isBroken) broken.push(source)
    else if (documents.some(one => sourcesOf(one) !== undefined))
      expanded.set(source, await reader.expand(source, documents))
  }
  const isData = (source: ManifestSource): boolean =>
    !expanded.has(source) && !['stdin', ...named].includes(source.file) && reader.hasRead(source.file)
  // Report only the broken manifest. The files that it names would otherwise appear as invalid manifests too.
  for (const source of broken) if (!isData(source)) parseManifests([source], WRITTEN_KINDS)
  return found.filter(source => !isData(source)).map(source => expanded.get(source) ?? source)
}

/** Returns a test for the paths in the folders that these manifests read. Such a path is not a manifest. */
export function folderDataTest(found: readonly ManifestSource[]): (path: string) => boolean {
  const folders = found
    .filter(({ text }) => text.includes('entriesFrom') && text.includes('folder'))
    .flatMap(source =>
      // The documents are not validated yet. `withEntriesFrom` reports their problems.
      readDocuments(source, () => {})
        .flatMap(document => sourcesOf(document) ?? [])
        .flatMap((item: EntriesSource | null) =>
          typeof item?.folder === 'string' ? join(dirname(source.file), item.folder) : [],
        )
        .filter(folder => existsSync(folder) && !containsManifest(folder, source.file))
        .flatMap(folder => [folder, realpathSync(folder)]),
    )
  return path => folders.some(folder => isWithin(folder, path))
}

function containsManifest(folder: string, manifest: string): boolean {
  return manifest !== 'stdin' && isWithin(realpathSync(folder), realpathSync(dirname(manifest)))
}

function sourcesOf({ value }: ReadDocument): readonly EntriesSource[] | undefined {
  const { kind, spec } = (value ?? {}) as WrittenSet
  return kind === 'ConfigSet' ? spec?.entriesFrom : undefined
}

/** Reads the files of one command, within one size limit. */
class EntriesReader {
  readonly #folders: ManifestFolders
  readonly #note: WarningListener
  readonly #read = new Set<string>()
  #sizeBytes = 0

  constructor(folders: ManifestFolders, note: WarningListener) {
    this.#folders = folders
    this.#note = note
  }

  hasRead(file: string): boolean {
    return this.#read.has(realpathSync(file))
  }

  /** Rewrites each document as JSON on the line where it started, so that central's errors cite that line. */
  async expand(source: ManifestSource, documents: readonly ReadDocument[]): Promise<ExpandedSource> {
    const { file } = source
    parseManifests([source], WRITTEN_KINDS)
    const lines: string[] = []
    for (const document of documents) {
      for (const { line, pointer, message } of document.asides ?? [])
        if (pointer.startsWith('/spec/entries/')) this.#note(`${file}:${line} ${pointer} is ${message}`)
      while (lines.length < document.lineOf('') - 1) lines.push('')
      lines.push(`--- ${JSON.stringify(await this.#expandDocument(file, document))}`)
    }
    return { file, text: `${lines.join('\n')}\n`, written: source.text }
  }

  async #expandDocument(manifest: string, document: ReadDocument): Promise<unknown> {
    const sources = sourcesOf(document)
    if (sources === undefined) return document.value
    const entries = new Map<string, unknown>()
    const problems = new Problems()
    for (const [index, source] of sources.entries()) {
      const pointer = `/spec/entriesFrom/${index}`
      const refuse = (message: string): void =>
        problems.add(manifest, () => document.lineOf(pointer), { pointer, message })
      try {
        const values = await this.#valuesOf(manifest, source)
        for (const problem of checkEntries(values))
          refuse(`${problem.pointer.slice(0, 100)}: ${problem.message}`)
        for (const [key, value] of Object.entries(values)) entries.set(key, value)
      } catch (thrown) {
        if (!(thrown instanceof KonorError)) throw thrown
        refuse(withFieldNames(thrown.message))
        if (this.#sizeBytes > MANIFEST_BYTES_MAX) break
      }
    }
    if (problems.count > 0) throw refusalOf(problems)
    const written = document.value as WrittenSet
    return { ...written, spec: { entries: { ...Object.fromEntries(entries), ...written.spec?.entries } } }
  }

  async #valuesOf(manifest: string, source: EntriesSource): Promise<Values> {
    if (source.folder !== undefined) return this.#folderValues(manifest, source.folder, source.prefix)
    const file = this.#resolveAllowedFile(manifest, source.file ?? source.import ?? '')
    if (source.file !== undefined) return { [source.key ?? basename(file)]: readText(file, 'the value') }
    const { as, string: asText = false, expand: isExpanded = false, nested, comments } = source
    const note: WarningListener = (text, level) => this.#note(`${file}: ${withFieldNames(text)}`, level)
    const [set, other] = await readImport(file, { as, asText, isExpanded, nested, comments, note })
    if (set !== undefined && other === undefined) return set.values
    throw unreadableError(`${file} has the keys of several ConfigSets: split it into one file for each`)
  }

  #folderValues(manifest: string, name: string, prefix: string | undefined): Values {
    const folder = join(dirname(manifest), name)
    try {
      if (!statSync(this.#locate(name, folder)).isDirectory())
        throw unreadableError(`${folder} is not a folder`)
      if (containsManifest(folder, manifest))
        throw unreadableError(`the folder ${name} contains this manifest: move its files to a subfolder`)
      const start = prefix?.replace(/\/$/, '') ?? basename(resolve(folder))
      const files = listFolder(folder, this.#folders, this.#note)
      const entries = files.map(
        file =>
          [`${start}/${file}`, readFolderFile(this.#resolveAllowedFile(manifest, join(name, file)))] as const,
      )
      for (const warning of modeWarnings(folder, files)) this.#note(warning, 'advisory')
      return Object.fromEntries(entries)
    } catch (cause) {
      throw cause instanceof KonorError ? cause : unreadableFile(`cannot read ${folder}`, cause)
    }
  }

  /** Returns the real path. `name` is the path as the manifest has it. */
  #locate(name: string, path: string): string {
    const real = isAbsolute(name) ? undefined : this.#folders.locate(path)
    if (real !== undefined) return real
    throw unreadableError(
      `${name} is outside the applied directories: use a relative path that stays within those of -f`,
    )
  }

  /** Returns the path of a file that the manifest may read. */
  #resolveAllowedFile(manifest: string, name: string): string {
    const file = join(dirname(manifest), name)
    try {
      const real = this.#locate(name, file)
      const stats = statSync(real)
      if (!stats.isFile()) throw unreadableError(`${file} is not a regular file`)
      this.#sizeBytes += stats.size
      if (this.#sizeBytes > MANIFEST_BYTES_MAX)
        throw unreadableError(
          `with ${file}, the files of entriesFrom exceed ${MANIFEST_BYTES_MAX / 2 ** 20} MiB`,
        )
      this.#read.add(real)
      return file
    } catch (cause) {
      throw cause instanceof KonorError ? cause : unreadableFile(`cannot read ${file}`, cause)
    }
  }
}

/** The import's messages name its flags, which are fields in a manifest. */
function withFieldNames(message: string): string {
  return message.replaceAll('--expand', '"expand: true"').replaceAll(/--(nested|comments) (\w+)/g, '"$1: $2"')
}

function unreadableError(message: string): KonorError {
  return new KonorError('KONOR_CLI_FILE_UNREADABLE', message)
}
