const WARNING = /level=warning msg="((?:\\.|[^"\\])*)"/g
const UNSET = /^The "(.*)" variable is not set/
/** Many files still have this attribute, and it has no effect. */
const OBSOLETE_VERSION = /`version` is obsolete/
const UNNAMED =
  'an env file or an included file uses a variable that is not set, so it is empty: put a value that contains $ in single quotes'

/**
 * Returns each warning in Compose's standard error once. Compose takes the rest of a password after a `$` for an unset
 * variable, so a variable is named only if `source`, the text of the Compose files, uses it.
 */
export function composeWarnings(stderr: string, source: string): readonly string[] {
  const used = new Set([...source.matchAll(/\$\{?(\w+)/g)].map(([, name]) => name))
  const warnings = [...stderr.matchAll(WARNING)].flatMap(([, quoted = '']) => {
    const text = quoted.replaceAll(/\\(["\\])/g, '$1')
    const [, name] = UNSET.exec(text) ?? []
    if (name === undefined) return OBSOLETE_VERSION.test(text) ? [] : `Compose warns: ${text}`
    return used.has(name) ? `the variable ${name} is not set, so it is empty: add it to a .env file` : UNNAMED
  })
  return [...new Set(warnings)]
}
