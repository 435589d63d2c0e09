import { isUtf8 } from 'node:buffer'
import { whitespaceHint } from '../../core/manifest/normalize-source.ts'
import type { ReadDocument } from '../../core/manifest/read-document.ts'
import type { FileFindings } from './file-findings.ts'
import { type ReadingOptions, scalarIn, type Values } from './read-values.ts'
import { readForeignYaml } from '../../core/manifest/read-documents.ts'

/** The keys for one ConfigSet. */
export interface ImportedSet {
  /** The path relative to the import's target, such as `/shop/db`. Empty for the target itself. */
  readonly below: string
  readonly values: Values
}

/** Parses the export of another store. It reports problems to `findings` and never quotes a value. */
export type StoreReader = (
  text: string,
  findings: FileFindings,
  options: ReadingOptions,
) => readonly ImportedSet[] | Promise<readonly ImportedSet[]>

/** Parses JSON, or YAML with any number of documents. */
export function exportedDocuments(text: string, findings: FileFindings): readonly ReadDocument[] {
  return readForeignYaml({ file: '', text }, (line, { message }) =>
    findings.refuse(line, message + whitespaceHint(text)),
  )
}

export function isFields(value: unknown): value is Values {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

/** These stores have only strings. Numbers and booleans get their types, as in a `.env` file. */
export function typedText(text: string, { asText = false }: ReadingOptions): unknown {
  return asText ? text : scalarIn(text)
}

/** Decodes base64. Returns undefined for any other value. */
export function bytesIn(value: unknown): Buffer | undefined {
  if (typeof value !== 'string') return undefined
  const bytes = Buffer.from(value, 'base64')
  return bytes.toString('base64') === value.replaceAll('\n', '') ? bytes : undefined
}

export function isBinary(bytes: Uint8Array): boolean {
  return !isUtf8(bytes) || bytes.includes(0)
}

export const AS_BASE64 = 'binary, so imported as a base64 string that the process must decode'
