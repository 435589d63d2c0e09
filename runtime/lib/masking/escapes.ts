/** YAML or TOML forbids these characters in a quoted string, or reads them as line breaks. */
const UNPRINTABLE = /[\u007f-\u009f\u2028\u2029\ufeff\ufffe\uffff]/g
const BACKSLASH_ESCAPES: Readonly<Record<string, string>> = { '\n': 'n', '\r': 'r' }

/** The text between the quotes of each format. Templates and masks share these, so that a mask knows every form. */
export const ESCAPES = {
  json: (text: string): string => JSON.stringify(text).slice(1, -1),
  yamlOrToml: (text: string): string =>
    ESCAPES.json(text).replaceAll(
      UNPRINTABLE,
      one => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`,
    ),
  shell: (text: string): string => text.replaceAll("'", "'\\''"),
  nginx: (text: string): string => text.replaceAll(/["\\\n\r]/g, withBackslash),
  postgresql: (text: string): string => text.replaceAll(/[\\\n\r]/g, withBackslash).replaceAll("'", "''"),
  haproxy: (text: string): string => text.replaceAll(/["$\\\n\r]/g, withBackslash),
  url: (text: string): string =>
    encodeURIComponent(text.toWellFormed()).replaceAll(
      /[!'()*]/g,
      one => `%${one.charCodeAt(0).toString(16).toUpperCase()}`,
    ),
} as const

function withBackslash(character: string): string {
  return `\\${BACKSLASH_ESCAPES[character] ?? character}`
}
