import process from 'node:process'
import { encodedForms } from '../../runtime/lib/masking/encoded-forms.ts'

/** Redacting shorter values would destroy most lines, and no password is that short. */
const SECRET_LENGTH_MIN = 4
/** Names of environment variables that typically hold cloud credentials. */
const SECRET_NAME = /(SECRET|TOKEN|PASSWORD|PASSWD|CREDENTIALS?|(ACCESS|API|PRIVATE)_KEY)(_|$)/i
/** Such a variable may also hold `true` or a mode name. */
const VARIABLE_LENGTH_MIN = 8
/** Matches `password is X`, `api_token=X` and `//user:X@host`, unless X is a plain word such as `required`. */
const LIKELY_SECRET =
  /(?:password|passwd|secret|token|(?:access|api|private)[_ -]?key)["']?(?: is | ?[=:] ?)["']?(?![a-z]{1,12}\b(?![\w-]))([^\s"'\\,;()]{8,})|:\/\/[^\s:/@]*:([^\s@/]+)@/gi
/** Matches a user name, engine name or port. Such a value is often one field of a sensitive object. */
const COMMON_VALUE = /^([a-z]{1,12}|\d{1,5})$/
const SECRET_FIELD = /pass|pwd|secret|token|key|pin|code|credential/i
const REDACTED = '(sensitive)'

/** Collects a deployment's known secrets and redacts them from text. */
export class Secrets {
  readonly #known = new Set<string>()

  constructor(env: Readonly<Record<string, string | undefined>> = process.env) {
    for (const [name, value = ''] of Object.entries(env))
      if (SECRET_NAME.test(name) && value.length >= VARIABLE_LENGTH_MIN) this.add(value)
  }

  /** Adds every string and number in a value, both verbatim and in its quoted forms. */
  add(value: unknown): void {
    if (typeof value === 'object' && value !== null) for (const inner of Object.values(value)) this.add(inner)
    if (typeof value !== 'string' && typeof value !== 'number') return
    const text = String(value)
    const password = /^[\w+.-]+:\/\/[^:/@]*:([^@/]+)@/.exec(text)?.[1] ?? ''
    // Logs contain a multi-line key one line at a time.
    for (const part of [text, password, ...text.split('\n').map(line => line.trim())])
      if (part.length >= SECRET_LENGTH_MIN) for (const one of encodingsOf(part)) this.#known.add(one)
  }

  /** As `add`, but skips an object's fields that have a common value and a name such as `user` or `port`. */
  addDistinctive(value: unknown): void {
    if (typeof value !== 'object' || value === null || Array.isArray(value)) return this.add(value)
    for (const [name, inner] of Object.entries(value))
      if (SECRET_FIELD.test(name)) this.add(inner)
      else if (typeof inner === 'object' || !COMMON_VALUE.test(String(inner))) this.addDistinctive(inner)
  }

  /** Adds anything that looks like a password. Used when an apply ends before it has outputs. */
  addLikelySecrets(lines: readonly string[]): void {
    for (const line of lines)
      for (const [, named, inAddress] of line.matchAll(LIKELY_SECRET)) this.add(named ?? inAddress)
  }

  appearsIn(text: string): boolean {
    return [...this.#known].some(secret => text.includes(secret))
  }

  redact(text: string): string {
    return redactSecrets(text, [...this.#known])
  }

  /** Redacts a resource name, but keeps common values. Reviewers need to read it, and `postgres` reveals nothing. */
  redactName(text: string): string {
    return redactSecrets(
      text,
      [...this.#known].filter(secret => !COMMON_VALUE.test(secret)),
    )
  }
}

function redactSecrets(text: string, secrets: readonly string[]): string {
  const longestFirst = secrets
    .filter(secret => text.includes(secret))
    .sort((one, other) => other.length - one.length)
  return longestFirst.reduce((rest, secret) => rest.replaceAll(secret, REDACTED), text).toWellFormed()
}

/**
 * Returns a text verbatim and as encoded by JSON (including Python's and Go's), Python's `repr`, a shell, a URL and
 * base64.
 */
function encodingsOf(text: string): readonly string[] {
  const json = JSON.stringify(text).slice(1, -1)
  const repr = text.replaceAll('\\', '\\\\')
  const reprOfBytes = Buffer.from(repr)
    .toString('latin1')
    .replaceAll(/[\x80-\xFF]/g, one => `\\x${hexOf(one)}`)
  const inJson = (escaped: RegExp) => json.replaceAll(escaped, one => `\\u${hexOf(one).padStart(4, '0')}`)
  return [
    [text, json, inJson(/[^ -~]/g), inJson(/[<>&]/g)],
    [repr, reprOfBytes].flatMap(one => [one, one.replaceAll("'", "\\'")]),
    [text.replaceAll("'", `'"'"'`), text.replaceAll("'", "'\\''")],
    encodedForms(text),
  ].flat()
}

function hexOf(character: string): string {
  return character.charCodeAt(0).toString(16)
}
