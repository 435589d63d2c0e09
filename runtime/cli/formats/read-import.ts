import { statSync } from 'node:fs'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { DOCUMENTS_MAX, MANIFEST_BYTES_MAX } from '../../core/manifest/manifest-bounds.ts'
import { normalizeSource } from '../../core/manifest/normalize-source.ts'
import { readText } from '../text-file.ts'
import { dottedValues } from './dotted-keys.ts'
import { meaningWarnings } from './meaning-warnings.ts'
import { FileFindings } from './file-findings.ts'
import type { ImportedSet, StoreReader } from './imported-set.ts'
import { readConfigMaps } from './read-configmaps.ts'
import { readFlagd } from './read-flagd.ts'
import { readConsul } from './read-consul.ts'
import { FILE_FORMATS, formatOf, type ReadingOptions, readValues } from './read-values.ts'
import { usageError } from '../arguments.ts'

/** Readers for the exports of other stores, by their name in `--as`. To add a format, add its reader here. */
const STORE_READERS: ReadonlyMap<string, StoreReader> = new Map([
  ['consul', readConsul],
  ['configmap', readConfigMaps],
  ['flagd', readFlagd],
])

export const IMPORT_FORMATS: readonly string[] = [...FILE_FORMATS, ...STORE_READERS.keys()]

/** Receives a warning. An advisory one concerns input that may be correct, so `validate --strict` passes with it. */
export type WarningListener = (text: string, level?: 'advisory') => void

export interface ImportReading extends ReadingOptions {
  readonly note?: WarningListener
  /** One of `IMPORT_FORMATS`. By default, the file name indicates the format. */
  readonly as?: string | undefined
}

/** Reads a file in any import format. Returns at least one ConfigSet. Throws `KONOR_CLI_FILE_UNREADABLE`. */
export async function readImport(file: string, options: ImportReading): Promise<readonly ImportedSet[]> {
  const found = await readSets(file, options)
  const isDotted = options.nested === 'dots'
  const sets = isDotted ? [{ below: '', values: dottedValues(found) }] : found
  for (const warning of meaningWarnings(sets, isDotted)) options.note?.(warning, 'advisory')
  return sets
}

async function readSets(file: string, options: ImportReading): Promise<readonly ImportedSet[]> {
  const { as, isExpanded = false } = options
  // Read the file first. Otherwise a compressed file would fail with "unknown format", which hides the cause.
  if (as === undefined && /\.(t?gz|bz2|xz|zst|lz4|zip|7z|tar)$/i.test(file))
    readText(file, 'the configuration')
  if (isExpanded && (as ?? formatOf(file, as)) !== 'env')
    throw usageError(`--expand applies only to .env files, and ${file} is ${as ?? formatOf(file, as)}`)
  const reader = STORE_READERS.get(as ?? '')
  if (as !== undefined && reader !== undefined) return readStore(file, as, reader, options)
  const format = formatOf(file, as)
  // The .properties specification uses Latin-1, although newer files are UTF-8.
  const text = readText(file, 'the configuration', format === 'properties' ? 'latin1' : undefined)
  return [{ below: '', values: await readValues(text, format, file, options) }]
}

async function readStore(
  file: string,
  format: string,
  reader: StoreReader,
  options: ReadingOptions,
): Promise<readonly ImportedSet[]> {
  const refusal = (why: string): KonorError =>
    new KonorError('KONOR_CLI_FILE_UNREADABLE', `${file} ${why}`, {
      help: 'Nothing was imported. Check the export. Import a large store one part at a time.',
    })
  if ((statSync(file, { throwIfNoEntry: false })?.size ?? 0) > MANIFEST_BYTES_MAX)
    throw refusal(`exceeds ${MANIFEST_BYTES_MAX / 2 ** 20} MiB`)
  const findings = new FileFindings(file)
  const { text } = normalizeSource({ file, text: readText(file, 'the export').replaceAll('\r\n', '\n') })
  const sets = await reader(text, findings, options)
  findings.throwIfErrors(format)
  if (sets.length === 0) throw refusal('contains no keys with values')
  if (sets.length > DOCUMENTS_MAX)
    throw refusal(`has ${sets.length} ConfigSets, and one job accepts at most ${DOCUMENTS_MAX}`)
  for (const note of findings.notes) options.note?.(note)
  return sets
}
