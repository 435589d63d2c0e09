/** A longer command is unreadable, and a terminal may not accept it. */
const LENGTH_MAX = 500

export interface Change {
  readonly set: Readonly<Record<string, unknown>>
  readonly remove: readonly string[]
}

export interface ChangeCommands {
  /** Omitted if no single command is equivalent. */
  readonly apply?: string
  readonly request?: string
}

/**
 * Returns shell commands that make exactly this change to a ConfigSet. Omits a command that would be very long or need
 * several invocations, because a partial or different change is worse than none.
 */
export function changeCommands(
  path: string,
  { set, remove }: Change,
  from?: number,
  why = '',
  isUrgent = false,
  allowJump: readonly string[] = [],
): ChangeCommands {
  const pairs = pairsOf(set)
  if (pairs === undefined || [...Object.keys(set), ...remove].some(key => !isPlainKey(key))) return {}
  const removing = remove.map(quoted)
  const common = [
    ...(from === undefined ? [] : [`--from ${from}`]),
    ...allowJump.map(name => `--allow-jump ${quoted(name)}`),
  ]
  const reasonFlag = (flag: string): readonly string[] => (why === '' ? [] : [`${flag} ${quoted(why)}`])
  const flags = [...common, ...(isUrgent ? ['--urgent'] : []), ...reasonFlag('--message')]
  const words = {
    set: ['konor config set', path, ...pairs, ...flags],
    rm: ['konor config rm', path, ...removing, ...flags],
  }
  // Using both `set` and `rm` would create two jobs and two rollouts.
  const apply = remove.length === 0 ? words.set : pairs.length === 0 ? words.rm : undefined
  const request = [
    'konor request create',
    path,
    ...pairs,
    ...removing.map(key => `--remove ${key}`),
    ...common,
    ...reasonFlag('--title'),
    '--submit',
  ]
  return {
    ...(apply !== undefined && isShort(apply) && { apply: apply.join(' ') }),
    ...(isShort(request) && { request: request.join(' ') }),
  }
}

/**
 * Returns a `KEY=VALUE` argument per entry. `--string` applies to all of them, so numbers cannot be mixed with strings
 * that look like numbers.
 */
function pairsOf(set: Change['set']): readonly string[] | undefined {
  const entries = Object.entries(set)
  const texts = entries.filter(([, value]) => typeof value === 'string')
  const isAsText = texts.some(([, value]) => isParsedByCli(value as string))
  if ((isAsText && texts.length < entries.length) || entries.some(([, value]) => isInexact(value)))
    return undefined
  const pairs = entries.map(([key, value]) =>
    quoted(`${key.replaceAll('=', '\\=')}=${typeof value === 'string' ? value : JSON.stringify(value)}`),
  )
  return isAsText ? ['--string', ...pairs] : pairs
}

/** Whether the CLI would parse this string as JSON or as `@FILE`. */
export function isParsedByCli(text: string): boolean {
  if (text.startsWith('@')) return true
  try {
    JSON.parse(text)
    return true
  } catch {
    return false
  }
}

/** The CLI keeps such a number as a string, because it may be an ID. */
export function isInexact(value: unknown): boolean {
  return Number.isInteger(value) && !Number.isSafeInteger(value)
}

/** A leading `-` would make the key an option, and a trailing backslash would escape the `=`. */
export function isPlainKey(key: string): boolean {
  return !key.startsWith('-') && !key.endsWith('\\')
}

export function isShort(words: readonly string[]): boolean {
  return words.join(' ').length <= LENGTH_MAX
}

export function quoted(word: string): string {
  return /^[\w./:@%+,=-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`
}
