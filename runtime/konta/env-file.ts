/** Matches one variable as Compose parses it. A quoted value may span lines. */
const ENTRY =
  /^[ \t]*(?:export[ \t]+)?([\w.-]+)[ \t]*[=:][ \t]*("(?:\\[^]|[^"\\])*"|'(?:\\[^]|[^'\\])*'|(?![ \t"']).*).*\r?\n?/gm
const VARIABLE = /\$(?:\$|(\w+)|\{(\w+)(?:(:?[-?+])([^}]*))?\})/g
/** Matches the start of a Compose error about an env file. The rest quotes the file, possibly over several lines. */
const ENV_FILE_ERROR = /failed to (?:read|load|parse)(?: env file)? (\/.*?): (line \d+)?/
const QUOTING = /unterminated quoted value|in variable name/

export type Variables = ReadonlyMap<string, string>

/**
 * Merges the `.env` from Git with the server's, which wins per key. A value can reference only earlier lines, so the
 * server's lines come first, and Git's `URL=db://${PASSWORD}` gets the server's password. Server lines that reference
 * Git's values come last.
 */
export function layeredEnv(ofGit: string, ofServer: string): string {
  if (ofGit === '' || ofServer === '') return ofGit + ofServer
  const [git = '', server = ''] = [ofGit, ofServer].map(text =>
    text.replace(/^\uFEFF/, '').replace(/\n?$/, '\n'),
  )
  const later = new Set([...git.matchAll(ENTRY)].map(([, key]) => key))
  const first = new Map<string, string>()
  const last = server.replace(ENTRY, (line, key: string, value: string) => {
    const used = value.startsWith("'") ? [] : [...value.matchAll(VARIABLE)].map(([, a, b]) => a ?? b)
    if (used.some(name => later.has(name))) {
      later.add(key)
      return line
    }
    later.delete(key)
    first.set(key, `${first.get(key) ?? ''}${line}`)
    return ''
  })
  const kept = git.replace(ENTRY, (line, key: string) => (first.has(key) ? '' : line))
  return [...first.values(), kept, last].join('')
}

/** Parses a `.env` only as far as file names need. Escapes are not decoded. */
export function variablesIn(text: string): Variables {
  const variables = new Map<string, string>()
  for (const [, key = '', value = ''] of text.replace(/^\uFEFF/, '').matchAll(ENTRY)) {
    const bare = /^["']/.test(value) ? value.slice(1, -1) : value.replace(/ #.*/, '').trim()
    variables.set(key, value.startsWith("'") ? bare : withVariables(bare, variables))
  }
  return variables
}

/** Interpolates `$NAME`, `${NAME}` and `${NAME:-default}`. */
export function withVariables(text: string, variables: Variables): string {
  return text.replace(VARIABLE, (all, bare?: string, braced?: string, sign = '', other = '') => {
    if (all === '$$') return '$'
    const value = variables.get(bare ?? braced ?? '')
    const isSet = value !== undefined && (value !== '' || !sign.startsWith(':'))
    if (sign.endsWith('+')) return isSet ? other : ''
    return isSet ? value : sign.endsWith('-') ? other : ''
  })
}

/** Extracts the file and line from a Compose error about an env file, without any password that it quotes. */
export function envErrorIn(output: string): string | undefined {
  const [, file, line] = ENV_FILE_ERROR.exec(output) ?? []
  if (file === undefined && !QUOTING.test(output)) return undefined
  const place = `${file ?? 'an env file'}${line === undefined ? '' : `, ${line}`}`
  return `Compose cannot read ${place}: run \`docker compose config\` in its folder for details`
}
