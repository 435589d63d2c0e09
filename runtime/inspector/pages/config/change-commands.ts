/** Beyond it nobody reads a command, and a terminal may not take it. */
const LENGTH_MAX = 500

export interface Change {
  readonly set: Readonly<Record<string, unknown>>
  readonly remove: readonly string[]
}

export interface ChangeCommands {
  /** Left out where one command cannot do the same. */
  readonly apply?: string
  readonly request?: string
}

/**
 * A change of a ConfigSet on the command line, exactly: run in a shell it sets the same values. Where that takes more
 * than one command, or a very long one, there is none: half of a change, or another one, is worse than typing it.
 */
export function changeCommands(
  path: string,
  { set, remove }: Change,
  from?: number,
  why = '',
): ChangeCommands {
  const pairs = pairsOf(set)
  if (pairs === undefined || [...Object.keys(set), ...remove].some(key => !isPlainKey(key))) return {}
  const removing = remove.map(quoted)
  const start = from === undefined ? [] : [`--from ${from}`]
  const told = (flag: string): readonly string[] => (why === '' ? [] : [`${flag} ${quoted(why)}`])
  const words = {
    set: ['konor config set', path, ...pairs, ...start, ...told('--message')],
    rm: ['konor config rm', path, ...removing, ...start, ...told('--message')],
  }
  // Both together would be two jobs, and two rollouts.
  const apply = remove.length === 0 ? words.set : pairs.length === 0 ? words.rm : undefined
  const request = [
    'konor request create',
    path,
    ...pairs,
    ...removing.map(key => `--remove ${key}`),
    ...start,
    ...told('--title'),
    '--submit',
  ]
  return {
    ...(apply !== undefined && isShort(apply) && { apply: apply.join(' ') }),
    ...(isShort(request) && { request: request.join(' ') }),
  }
}

/** `KEY=VALUE` for each; `--string` goes for all of them, so numbers and texts that look like some cannot be mixed. */
function pairsOf(set: Change['set']): readonly string[] | undefined {
  const entries = Object.entries(set)
  const texts = entries.filter(([, value]) => typeof value === 'string')
  const isAsText = texts.some(([, value]) => isReadOtherwise(value as string))
  if ((isAsText && texts.length < entries.length) || entries.some(([, value]) => isInexact(value)))
    return undefined
  const pairs = entries.map(([key, value]) =>
    quoted(`${key.replaceAll('=', '\\=')}=${typeof value === 'string' ? value : JSON.stringify(value)}`),
  )
  return isAsText ? ['--string', ...pairs] : pairs
}

/** The command line takes JSON for what it says, and `@FILE` for the text of a file. */
export function isReadOtherwise(text: string): boolean {
  if (text.startsWith('@')) return true
  try {
    JSON.parse(text)
    return true
  } catch {
    return false
  }
}

/** Such a number the command line leaves as text, since it may be an id. */
export function isInexact(value: unknown): boolean {
  return Number.isInteger(value) && !Number.isSafeInteger(value)
}

/** With `-` in front the key would be an option, and a backslash behind it would belong to the `=`. */
export function isPlainKey(key: string): boolean {
  return !key.startsWith('-') && !key.endsWith('\\')
}

export function isShort(words: readonly string[]): boolean {
  return words.join(' ').length <= LENGTH_MAX
}

export function quoted(word: string): string {
  return /^[\w./:@%+,=-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`
}
