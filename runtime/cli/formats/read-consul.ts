import { isName } from '../../../actors/domain/names.ts'
import type { FileFindings } from './file-findings.ts'
import {
  AS_BASE64,
  bytesIn,
  exportedDocuments,
  type ImportedSet,
  isBinary,
  isFields,
  typedText,
} from './imported-set.ts'
import type { ReadingOptions } from './read-values.ts'

const EXPECTED = 'expected the output of `consul kv export`: a list of objects with "key" and "value"'
const AS_DOCUMENT =
  'imported as one string; if Spring Cloud Consul reads it as a document, save it to a file and import that'

/** Reads the output of `consul kv export`. Each folder becomes a ConfigSet: `shop/db/port` is `port` in `/shop/db`. */
export function readConsul(
  text: string,
  findings: FileFindings,
  options: ReadingOptions,
): readonly ImportedSet[] {
  const sets = new Map<string, Map<string, unknown>>()
  const seen = new Set<string>()
  for (const document of exportedDocuments(text, findings)) {
    const pairs: readonly unknown[] = Array.isArray(document.value) ? document.value : [undefined]
    for (const [index, pair] of pairs.entries()) {
      const refuse = (why: string): void => findings.refuse(document.lineOf(`/${index}`), why)
      const { key, value, flags = 0 } = isFields(pair) ? pair : {}
      // Some versions of Consul export an empty value as null.
      const bytes = bytesIn(value === null ? '' : value)
      if (typeof key !== 'string' || value === undefined) refuse(EXPECTED)
      else if (bytes === undefined) refuse(`the value of ${key} is not base64`)
      else if (seen.has(key)) refuse(`duplicate key ${key}: export one namespace at a time`)
      else if (!key.endsWith('/') || bytes.length > 0) {
        seen.add(key)
        if (flags !== 0) findings.warn(key, 'imported without its flags')
        if (isBinary(bytes)) findings.warn(key, AS_BASE64)
        else if (/(^|\/)data$/.test(key) && /^[\w.-]+ *(=|:\s)/m.test(bytes.toString()))
          findings.warn(key, AS_DOCUMENT)
        const [below, name] =
          options.nested === 'dots' ? ['', key.replaceAll('/', '.')] : splitConsulKey(key, findings)
        const entries = sets.get(below) ?? new Map<string, unknown>()
        if (entries.has(name)) refuse(`--nested dots produces the key ${name} twice: rename one`)
        entries.set(name, isBinary(bytes) ? bytes.toString('base64') : typedText(bytes.toString(), options))
        sets.set(below, entries)
      }
    }
  }
  return [...sets].map(([below, entries]) => ({ below, values: Object.fromEntries(entries) }))
}

/** The path ends before the first folder that is not a valid name. The rest stays in the key, so nothing collides. */
function splitConsulKey(key: string, findings: FileFindings): readonly [below: string, name: string] {
  const folders = key.replace(/\/$/, '').split('/').slice(0, -1)
  const invalid = folders.findIndex(folder => !isName(folder))
  if (invalid >= 0) findings.warn(key, 'a folder is not a valid path segment, so it stays part of the key')
  const below = (invalid < 0 ? folders : folders.slice(0, invalid)).map(folder => `/${folder}`).join('')
  return [below, key.slice(below.length)]
}
