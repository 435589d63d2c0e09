import { readFileSync, statSync } from 'node:fs'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { unreadableFile } from '../../../actors/domain/errors/unreadable-file.ts'
import { formatOf } from '../../../agent/run/run-command-options.ts'
import { BUNDLE_BYTES_MAX } from '../../core/manifest/manifest-bounds.ts'
import { normalizeSource } from '../../core/manifest/normalize-source.ts'
import { FileFindings } from '../formats/file-findings.ts'
import { isBinary } from '../formats/imported-set.ts'
import { type EnvAssignment, readEnv } from '../formats/read-env.ts'
import { decodeFileText } from '../text-file.ts'
import type { AssignedFile } from './assign-files.ts'
import { findSettings } from './find-settings.ts'
import type { Setting } from './setting.ts'

export type Note = (text: string) => void

/** A file argument of `konor init`, read once. */
export interface SourceFile extends AssignedFile {
  readonly bytes: Buffer
  /** Only a `.env` file has them. */
  readonly assignments?: readonly EnvAssignment[]
  /** The values of any other text file. */
  readonly settings: readonly Setting[]
}

const FIX_THE_FILE = 'Nothing was written. Fix the file, and run the command again.'

/** Throws `KONOR_CLI_FILE_UNREADABLE`. */
export function readSourceFile(file: AssignedFile, note: Note): SourceFile {
  const { path } = file
  const bytes = readBytes(path)
  if (formatOf(path) === 'env')
    return { ...file, bytes, assignments: assignmentsOf(path, bytes, note), settings: [] }
  return { ...file, bytes, settings: isBinary(bytes) ? [] : findSettings(path, bytes.toString()) }
}

function readBytes(path: string): Buffer {
  try {
    const stats = statSync(path)
    if (!stats.isFile() && !stats.isDirectory()) throw new Error('it is not a regular file')
    if (stats.size > BUNDLE_BYTES_MAX) throw new Error(`it exceeds ${BUNDLE_BYTES_MAX / 2 ** 20} MiB`)
    return readFileSync(path)
  } catch (cause) {
    throw unreadableFile(`cannot read ${path}`, cause)
  }
}

function assignmentsOf(path: string, bytes: Buffer, note: Note): readonly EnvAssignment[] {
  const { text } = normalizeSource({ file: path, text: decodeFileText(bytes, path).replaceAll('\r\n', '\n') })
  const findings = new FileFindings(path)
  const assignments: EnvAssignment[] = []
  readEnv(text, findings, assignment => assignments.push(assignment))
  try {
    findings.throwIfErrors('env')
  } catch (thrown) {
    throw asInvalidFile(thrown)
  }
  if (assignments.length === 0) note(`warning: ${path} sets no variable`)
  for (const warning of findings.notes) note(`warning: ${path}: ${warning}`)
  return assignments
}

export function invalidFile(message: string, help: string = FIX_THE_FILE): KonorError {
  return new KonorError('KONOR_CLI_FILE_UNREADABLE', message, { help })
}

/** Replaces a reader's advice, which is written for `config import`. */
export function asInvalidFile(thrown: unknown, help: string = FIX_THE_FILE): unknown {
  if (!(thrown instanceof KonorError) || thrown.code !== 'KONOR_CLI_FILE_UNREADABLE') return thrown
  return new KonorError(thrown.code, thrown.message, { errors: thrown.errors, help })
}
