import { readFileSync, statSync } from 'node:fs'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { ownValue, type Snapshot } from '../../sdk/snapshot.ts'
import { TEMPLATE_BYTES_MAX } from './template-limits.ts'

/** `template` is the SOURCE as the user wrote it. The text is that of a local file, or the value of the entry `key`. */
export type TemplateSource =
  | { readonly template: string; readonly text: string }
  | { readonly template: string; readonly key: string }

export type TemplateSpec = TemplateSource & { readonly path: string }

const KEY_PREFIX = 'key:'

/** Parses `SOURCE=DEST`. Throws `KONOR_RUN_USAGE`. */
export function parseTemplateSpec(text: string): TemplateSpec {
  const at = text.indexOf('=')
  if (at < 1 || at === text.length - 1)
    throw usage(text, 'expected SOURCE=DEST, where SOURCE is a file or key:NAME')
  return { ...readTemplateSource(text.slice(0, at)), path: text.slice(at + 1) }
}

/**
 * Reads a local template once. If it were read for each revision, a bad edit would reject an unrelated revision and
 * its rollback too. Throws `KONOR_RUN_USAGE`.
 */
export function readTemplateSource(template: string): TemplateSource {
  if (template === KEY_PREFIX) throw usage(template, 'specify the name of an entry after key:')
  if (template.startsWith(KEY_PREFIX)) return { template, key: template.slice(KEY_PREFIX.length) }
  try {
    const file = statSync(template)
    if (!file.isFile()) throw new Error('it is not a regular file')
    if (file.size > TEMPLATE_BYTES_MAX) throw new Error(`it is larger than ${TEMPLATE_BYTES_MAX} bytes`)
    return { template, text: decode(readFileSync(template)) }
  } catch (cause) {
    throw usage(template, `cannot read the template: ${(cause as Error).message}`)
  }
}

/**
 * Returns the text of a template without a byte order mark, and with LF line endings. A final CR remains from a CRLF
 * that a shell's `$(…)` has cut. Returns undefined if the entry is missing or is not a string.
 */
export function templateText(source: TemplateSource, values: Snapshot['values']): string | undefined {
  const text = 'text' in source ? source.text : ownValue(values, source.key)
  return typeof text === 'string' ? text.replaceAll(/^\uFEFF|\r(?=\n|$)/g, '') : undefined
}

/** Returns the template entry that a key is named after: `app.ini` for `app.ini:password`. */
export function templateOfKey(key: string): string | undefined {
  return /^([^:]+):./.exec(key)?.[1]
}

/** The decoder removes a byte order mark. */
function decode(bytes: Buffer): string {
  if (bytes[0] === 0xfe && bytes[1] === 0xff) bytes.swap16()
  const encoding = bytes[0] === 0xff && bytes[1] === 0xfe ? 'utf-16le' : 'utf-8'
  return new TextDecoder(encoding, { fatal: true }).decode(bytes)
}

function usage(text: string, why: string): KonorError {
  return new KonorError('KONOR_RUN_USAGE', `--template ${text}: ${why}`)
}
