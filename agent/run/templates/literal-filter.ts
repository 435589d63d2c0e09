// The filter `literal`, with which `konor init` puts a secret back in the spelling that its file had.
import { ESCAPES } from '../../../runtime/lib/masking/escapes.ts'
import { propertiesValue } from '../render-entries.ts'
import { TemplateValueError } from './quoting-filters.ts'

const CONTROL = /[\p{Cc}\u2028\u2029\ufeff]/u
/** A plain scalar cannot start with an indicator, or contain the start of a comment or of a map's value. */
const NOT_PLAIN = /^$|^[\s\-?:,[\]{}#&*!|>'"%@`]|[\s:]$|:\s|\s#/
/** YAML 1.1 or 1.2 may read these as another type. */
const NOT_STRING =
  /^(?:~|=|<<|null|true|false|y|n|yes|no|on|off|[+.]*(?:inf|nan)|[\d_.:,+-]*(?:e[+-]?\d+)?|\+?0[xob][\da-f_]+|\d{4}-\d\d?-\d\d?[t ].*)$/i
const XML_ENTITIES: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
  "'": '&apos;',
}

/** Each style prints the text so that its format reads the same text, or throws. */
const STYLES = {
  double,
  single: (text: string): string => `'${onOneLine(text).replaceAll(/['\\]/g, String.raw`\$&`)}'`,
  'yaml-plain': (text: string): string => (isPlain(text) ? text : double(text)),
  'yaml-flow': (text: string): string => (isPlain(text) && !/[,[\]{}?]/.test(text) ? text : double(text)),
  'yaml-single': (text: string): string =>
    CONTROL.test(text) ? double(text) : `'${text.replaceAll("'", "''")}'`,
  'toml-single': (text: string): string =>
    CONTROL.test(text) || text.includes("'") ? double(text) : `'${text}'`,
  properties: propertiesValue,
  xml: (text: string): string => onOneLine(text).replaceAll(/[&<>"']/g, one => XML_ENTITIES[one] ?? one),
  // The escapes of the remaining places are unknown, so these styles print the text unchanged.
  word: refusing(/^$|[^\w.+/=~@:!*^?-]/, 'only letters, digits and _.+/=~@:!*^?-'),
  quoted: refusing(/["'`\\$]|#\{/, 'no quote, backslash, $ or #{'),
  text: refusing(/^$|["'`\\]|^[\s#;]|\s$|\s[#;]\s/, 'no quote, backslash, comment or outer space'),
  line: onOneLine,
} as const

export type LiteralStyle = keyof typeof STYLES
export const LITERAL_STYLES = Object.keys(STYLES) as readonly LiteralStyle[]

/** A number is printed as a string, because `config set` stores the password `123456` as a number. */
export function literal(value: string | number | boolean, style: LiteralStyle): string {
  return STYLES[style](String(value))
}

/** Valid in JSON, YAML and TOML. */
function double(text: string): string {
  return `"${ESCAPES.yamlOrToml(text)}"`
}

function isPlain(text: string): boolean {
  return !CONTROL.test(text) && !NOT_PLAIN.test(text) && !NOT_STRING.test(text)
}

function onOneLine(text: string): string {
  if (!CONTROL.test(text.replaceAll('\t', ''))) return text
  throw new TemplateValueError(
    text.endsWith('\n')
      ? 'the value ends with a newline, which the filter literal cannot print here'
      : 'the filter literal cannot print a line break or control character here',
  )
}

function refusing(unsafe: RegExp, rule: string): (text: string) => string {
  return text => {
    if (!unsafe.test(onOneLine(text))) return text
    throw new TemplateValueError(
      `the value could change the file's meaning, because its escapes are unknown. Choose a value with ${rule}, or replace the filter literal by the format's own`,
    )
  }
}
