import { isSealed } from '../../lib/sealing/sealed-value.ts'
import { isFlagEntry } from './flags/flag.ts'
import { isSecretReference } from './secret-reference.ts'
import { isPasswordLike, isRandom } from './secret-shapes.ts'

/** Prefixes that identify a secret regardless of its key. */
const SECRET_PREFIXES = new RegExp(
  [
    '-----BEGIN [A-Z ]{0,40}PRIVATE KEY',
    String.raw`(?<!\w)(?:${[
      String.raw`eyJ[\w-]{6,2000}\.eyJ\w`, // JSON Web Tokens
      String.raw`[rs]k_(?:live|test)_\w{6}|whsec_\w{6}`, // Stripe
      String.raw`gh[oprsu]_\w{6}|github_pat_\w{6}`,
      String.raw`gl(?:pat|dt|rt|cbt|ptt|ft|imt|agent|soat|oas|ffct)-[\w-]{6}`, // GitLab
      String.raw`A[KS]IA[A-Z\d]{16}(?!\w)`, // AWS
      String.raw`xox[a-z]-[\w-]{6}|xapp-[\w-]{6}|hooks\.slack\.com/services/\w`,
      String.raw`AIza[\w-]{30}|GOCSPX-[\w-]{6}|ya29\.[\w-]{6}`, // Google
      String.raw`npm_[A-Za-z\d]{30}|pypi-[\w-]{16}|dckr_pat_\w{6}`, // package registries
      String.raw`sk-(?:ant|proj|svcacct)-[\w-]{6}|sk-[A-Za-z\d]{32}|hf_[A-Za-z\d]{30}`, // LLM providers
      String.raw`SG\.[\w-]{16}|do[opr]_v1_\w{6}|hv[bs]\.\w{6}|shp(?:at|ca|pa|ss)_\w{6}|gl(?:sa|c)_\w{20}`,
      String.raw`konor_[\w-]{30}|AGE-SECRET-KEY-1\w{6}`,
    ].join('|')})`,
    // A password hash is also a secret, because it allows offline guessing.
    String.raw`^\$(?:2[aby]|argon2id?|[156]|apr1)\$`,
  ].join('|'),
)

/** The password in `postgres://app:password@host`, or in `app:password@tcp(host)`. */
const URL_PASSWORD = /:\/\/[^\s/?#:@]*:([^\s/?#]+)@|^[\w.-]{1,64}:(\S{1,256})@(?:tcp|unix)\(/g

/**
 * Matches `password=…` in connection strings, queries and files, and `password: …` on its own line or in a map. A
 * value ends where the next setting could start. Otherwise every match would scan to the end of the text.
 */
const SETTINGS = [
  /(?<![\w.-])([A-Za-z][\w.-]{0,63})[ \t]{0,4}=[ \t]{0,4}["']?([^\s"'&;,]+)/g,
  /(?:^[ \t-]*|[{,][ \t]{0,4})["']?([A-Za-z][\w.-]{0,63})["']?[ \t]{0,4}:[ \t]{0,4}["']?((?:\$\{[^}\s]{0,99}\}|\{(?![\w.-]{1,64}:)|[^\s"',{}])+)["']?[ \t]{0,4}(?=[,}\r\n]|$)/gm,
]

/** Only this many leading characters of a value are scanned, to bound the time spent on large files. */
export const SCAN_LENGTH_MAX = 256 * 1_024

/** Matches template variables and placeholder values. */
const PLACEHOLDER =
  /\$\{[\w.-]+(?::?[-+=]?|:?\?[^}]*)\}|\$\([^)]*\)|\{\{[^}]*\}\}|^\$[A-Z_][A-Z\d_]*$|^%\w+%$|^<[^<>]*>$|^[*•.]+$|^[xX]{3,}$/g
/** A template's output of a variable, such as `{{ values.password | shell }}`. Its spaces would end a setting. */
const TEMPLATE_OUTPUT =
  /\{\{-? {0,4}[\w.][\w.[\]"'-]{0,99} {0,4}(?:\|[^{}"'=\n]{0,99}|-)?\}\}|\{\{ values\["[\w.:-]{1,256}"\] \| literal: "[a-z-]{1,16}" \}\}/g
const PLACEHOLDER_LENGTH_MAX = 1_000
const NOTHING = /^(?:true|false|yes|no|on|off|null|none|undefined)?$/i
const REFERENCE = /^(?:[a-z][a-z\d+.-]{0,30}:\/\/|vault:|arn:|ENC\[|\{cipher\}|\$ANSIBLE_VAULT)/i
const FILE =
  /^(?:~|\.{1,2})?\/[a-z_-]{2,}(?:\/[\w.@-]+)*$|^[A-Za-z]:[\\/]|^[\w./-]+\.(?:pem|key|txt|json|ya?ml|crt|p12|pfx|jks)$/

/**
 * Guesses whether an entry is a secret, from its key or from anything in its value. Sealing, warnings and redaction all
 * use this one heuristic. References, placeholders and sealed values do not count.
 */
export function isLikelySecret(key: string, value: unknown): boolean {
  return someText(key, value, isSecretText)
}

/**
 * The part of `isLikelySecret` that rests on a secret's usual name or on a known format. `validate --strict` fails on
 * it, so a new rule belongs to `isSuspect`.
 */
export function isEvidentSecret(key: string, value: unknown): boolean {
  return someText(key, value, isEvident)
}

/** A shorter secret appears in other values by chance. */
const COPY_LENGTH_MIN = 6

/**
 * Returns the keys to seal by a guess: likely secrets, and entries that contain a copy of one. A flag is never among
 * them. A password such as `postgres` also appears by chance, so its copies count only if variables were expanded.
 */
export function secretKeys(
  entries: Readonly<Record<string, unknown>>,
  isExpanded = false,
): readonly string[] {
  const candidates = Object.entries(entries).filter(([, value]) => !isFlagEntry(value))
  const found = new Set<string>()
  const originals = new Set<string>()
  for (const [key, value] of candidates)
    someText(key, value, (name, text) => {
      if (!isSecretText(name, text)) return false
      found.add(key)
      if (isExpanded && text.length >= COPY_LENGTH_MIN) originals.add(text)
      for (const part of distinctiveParts(name, text)) originals.add(part)
      return false
    })
  const texts = [...originals]
  return candidates.filter(([key, value]) => found.has(key) || hasCopy(value, texts)).map(([key]) => key)
}

/** A password of this length is distinctive even if it consists of words, unlike `postgres`. */
const PASSPHRASE_LENGTH_MIN = 10

/** Returns the parts of a secret that no other value contains by chance: its texts, and the passwords inside them. */
export function distinctiveParts(key: string, secret: unknown): readonly string[] {
  const parts: string[] = []
  someText(key, secret, (path, all) => {
    const text = all.slice(0, SCAN_LENGTH_MAX)
    if (isPasswordLike(text.trim()) || isNamedSecret(path, text) || isSuspect(path, text))
      parts.push(text.trim())
    for (const [, password, other] of text.matchAll(URL_PASSWORD)) parts.push(password ?? other ?? '')
    for (const setting of [...SETTINGS, ...OTHER_SETTINGS])
      for (const [, name = '', inner = ''] of text.matchAll(setting))
        if (isNamedSecret(name, inner) || isSuspect(name, inner)) parts.push(inner)
    return false
  })
  return parts.filter(
    part => (part.length >= PASSPHRASE_LENGTH_MIN || isPasswordLike(part)) && !part.includes('${'),
  )
}

/** Whether a value contains one of these texts. A flag never counts. */
export function hasCopy(value: unknown, originals: readonly string[]): boolean {
  const isCopy = (_: string, text: string): boolean => originals.some(original => text.includes(original))
  return !isFlagEntry(value) && someText('', value, isCopy)
}

/** Whether a string or number in a value passes a test, which also receives its dotted name. */
function someText(key: string, value: unknown, test: (name: string, text: string) => boolean): boolean {
  if (typeof value === 'string' || typeof value === 'number') return test(key, String(value))
  if (typeof value !== 'object' || value === null || isSealed(value) || isSecretReference(value)) return false
  if (Array.isArray(value))
    return value.some(
      (one, at) => someText(key, withItsFlag(value[at - 1], one), test) || someText(key, one, test),
    )
  const { name, value: named } = value as Readonly<Record<string, unknown>>
  // Container specs list variables as `{ name: DB_PASSWORD, value: … }`.
  if (typeof name === 'string' && someText(name, named, test)) return true
  return Object.entries(value).some(([inner, one]) => someText(`${key}.${inner}`, one, test))
}

/** Joins an argument of a command line to the flag before it. */
function withItsFlag(before: unknown, value: unknown): string | undefined {
  const isFlag = typeof before === 'string' && /^--?[a-z][\w.-]*$/.test(before)
  return isFlag && typeof value === 'string' ? `${before} ${value}` : undefined
}

function isSecretText(name: string, text: string): boolean {
  return isEvident(name, text) || isSuspect(name, text.trim()) || holdsSuspect(text)
}

function isEvident(name: string, text: string): boolean {
  return isNamedSecret(name, text) || holdsSecret(text)
}

function isNamedSecret(name: string, text: string): boolean {
  if (!isSecretName(name) || isEmpty(text) || REFERENCE.test(text) || FILE.test(text)) return false
  // A numeric value is a secret only under a password name, since other such names hold counts. Fewer than four digits
  // are a flag.
  return !/^[\d.+-]+$/.test(text) || (/^\d{4}/.test(text) && isPasswordName(name))
}

function holdsSecret(whole: string): boolean {
  const scanned = whole.slice(0, SCAN_LENGTH_MAX)
  if (SECRET_PREFIXES.test(scanned)) return true
  const text = scanned.replaceAll(TEMPLATE_OUTPUT, '${value}')
  if (text.includes('@'))
    for (const [, password, other] of text.matchAll(URL_PASSWORD))
      if (!isEmpty(password ?? other ?? '')) return true
  if (!mayNameSecret(text)) return false
  for (const setting of SETTINGS)
    for (const [, name = '', inner = ''] of text.matchAll(setting))
      if (isNamedSecret(name, inner)) return true
  return false
}

/** Last words of a name whose value is public, or only describes a secret. */
const DESCRIPTION = new RegExp(
  String.raw`(?:^|-)(?:${[
    '(?<!secret-)id|sid|uuid|name|user|path|file|dir|url|address|host|domain|cert|certificate|model',
    'type|header|prefix|algorithm|pattern|regex|alphabet|policy|length|ttl|at|day',
    '(?:public|publishable|pub|site|sort|cache|routing|partition|idempotency)-?key|(?:existing|pull)-secret',
    '(?<!(?:password|key|secret|token|api)-)hash|etag|integrity',
  ].join('|')})s?\d*$`,
)
/** A name with one of these words holds a digest or a commit ID, as in `versions.auth`. */
const BUILD_NAME =
  /(?:^|-)(?:sha\d*|digest|checksum|fingerprint|commit|rev|revision|version|release|image|tag)s?(?:-|$)/
/** Words that may name a secret. Those of the last line count only at the end. */
const SUSPECT_NAME = new RegExp(
  [
    String.raw`(?:passw(?:or)?d|passphrase|secret|token|credential|key|salt|pepper)s?\d*(?:-|$)`,
    String.raw`(?:^|-)(?:pass|pwd?|creds?)\d*(?:-|$)`,
    String.raw`(?:^|-)(?:auth|authorization|bearer|cookie|licen[cs]e|hmac|seed|signature|[as]k)-?\d*$`,
  ].join('|'),
)
/** Short forms of `password`, and directives that set one. */
const PASSWORD_NAME = /(?:^|-)(?:(?:root|bind)?pw|psw|pswd|psk|(?:require|db|smtp|bind)pass|masterauth)\d*$/
const WEBHOOK_NAME = /hook|(?:^|-)(?:dsn|rpc|ping)(?:-|$)/

/** Judges a value whose name or shape alone is not evident. */
function isSuspect(key: string, text: string): boolean {
  if (text.length > SCAN_LENGTH_MAX || isEmpty(text) || FILE.test(text)) return false
  if (/^https?:\/\/\S+$/.test(text)) return hasTokenInUrl(key, text)
  if (REFERENCE.test(text)) return false
  if (/^\d{16,}$/.test(text)) return isSecretName(key) || PASSWORD_NAME.test(toKebabCase(key))
  if (/auth$/i.test(key) && /^[\w.@-]+:(?!\d+$)\S+$/.test(text)) return true
  const mayBePassword = isPasswordLike(text)
  if (!mayBePassword && !/pw|psw|psk|pass|auth/i.test(key)) return false
  const name = toKebabCase(key)
  if (PASSWORD_NAME.test(name)) return !/^[\d.+-]+$/.test(text) || /^\d{4}/.test(text)
  if (!mayBePassword || DESCRIPTION.test(name)) return false
  return isRandom(text) || (SUSPECT_NAME.test(name) && !BUILD_NAME.test(name))
}

/** The address of a webhook is its credential. */
function hasTokenInUrl(key: string, url: string): boolean {
  const isHook = WEBHOOK_NAME.test(toKebabCase(key)) || url.includes('hook')
  const parts = url.split(/[/?&=:#]/).slice(4)
  return isHook && parts.some(part => part.length >= 16 && isPasswordLike(part))
}

const SUSPECT_FORMATS = new RegExp(
  [
    // Password hashes of crypt, htpasswd, LDAP, Django and PostgreSQL.
    String.raw`\$(?:2[abxy]|argon2(?:id?|d)|[1567y]|apr1|scrypt|pbkdf2[\w-]{0,9})\$[\w./=,+$]{16}`,
    String.raw`\{S?(?:SHA\d{0,3}|MD5)\}[\w+/]{16}|pbkdf2[_:]sha\d{1,3}[$:]\d|SCRAM-SHA-\d{1,3}\$\d|"md5[\da-f]{32}"`,
    String.raw`\b(?:Bearer|Basic) (?=[\w+/.~-]{0,99}(?:\d|[a-z][A-Z]))[\w+/.~-]{12}`,
    // A URL with a token as its user, or with a slash in its password.
    String.raw`://[A-Za-z\d]{20,200}@|://[\w.-]{0,64}:(?!\d{1,5}/|\$\{)[^\s@:/]{0,99}/[^\s@]{0,99}@\w`,
    // Lines of `.pgpass`, of PgBouncer's user list, and of HAProxy.
    String.raw`^[\w.*/-]{1,255}:(?:\d{4,5}|\*):[\w*-]{1,64}:[\w*@.-]{1,64}:\S|^"[\w@.-]{1,64}" "[^"\s]{1,256}"\r?$`,
    String.raw`\bstats auth [\w.-]{1,64}:[^\s$"{]`,
  ].join('|'),
  'm',
)

/** Matches `$conf['password'] = 'x'`, `define('KEY', 'x')`, `<password>x<`, `--password x` and `requirepass x`. */
const OTHER_SETTINGS = [
  /(?<![^\s"'])-[-D]?([A-Za-z][\w.-]{0,63})(?:=| (?!-))["']?([^\s"']{1,256})/g,
  /["']([A-Za-z][\w.-]{0,63})["']\]?[ \t]{0,40}(?:=>?|,(?=[^,\n]{1,260}\)))[ \t]{0,40}["']([^"'\n]{1,256})["']/g,
  /(?<![\w.-])([A-Za-z][\w.-]{0,63})[ \t]{0,40}[=:][ \t]{0,40}["']([^"'\n]{1,256})["']/g,
  /<([A-Za-z][\w.-]{0,63})>([^<\n]{1,256})</g,
  /(?:^[ \t]{0,40}|(?<=\b(?:auth|user \S{1,64}|set) \$?))([A-Za-z][\w.-]{0,63})[ \t]{1,40}["']?([^\s"'=:{$][^\s"';]{0,255})["']?;?\r?\n/gm,
]

/** Looks for what `holdsSecret` does not recognize in a file, a connection string or a URL. */
function holdsSuspect(whole: string): boolean {
  if (!/[\s=:$<{]/.test(whole)) return false
  const text = whole.slice(0, SCAN_LENGTH_MAX).replaceAll(TEMPLATE_OUTPUT, '${value}')
  if (SUSPECT_FORMATS.test(text)) return true
  for (const setting of [...SETTINGS, ...OTHER_SETTINGS])
    for (const [, name = '', inner = ''] of text.matchAll(setting))
      if (isNamedSecret(name, inner) || isSuspect(name, inner)) return true
  return false
}

/** Returns true if the text is empty or only a placeholder. */
function isEmpty(text: string): boolean {
  return text.length <= PLACEHOLDER_LENGTH_MAX && NOTHING.test(text.replaceAll(PLACEHOLDER, '').trim())
}

/** Words that name a secret, also as a suffix: `pgpassword`, `authtoken`. */
const ENDINGS = 'password|passwd|passphrase|passcode|secret|token|credential|apikey|secretkey|privatekey'
/** Words that name a secret only as whole words, so that `bypass` does not match. */
const WHOLE_WORDS = 'pass|pwd|creds?|salt'
/** Qualifiers of keys that grant access, as opposed to sort, cache or routing keys. */
const KEYS =
  'api|app|private|secret|access|auth|account|storage|encryption|signing|master|shared|hmac|jwt|ssh|ssl|tls|deploy|service|license'
/** Suffixes that only distinguish one secret from another. */
const QUALIFIERS =
  'value|base(?:64)?|default|current|previous|old|new|next|primary|secondary|main|backup|prod(?:uction)?|live|stag(?:e|ing)|test|dev(?:elopment)?|sandbox|local|db|database|root|admin|ro|rw'

const SECRET = new RegExp(
  String.raw`(?:^|-)(?:[a-z\d]*(?:${ENDINGS})s?|${WHOLE_WORDS}|(?:${KEYS})-?keys?)(?:-?\d+|-(?:${QUALIFIERS}))*$`,
)
/** Helm charts use these keys for the name of a Secret. */
const SECRET_OBJECT_NAME = /(?:^|-)(?:existing|pull)-secrets?$/

/** A cheap prefilter. Every secret name contains one of these, and most keys do not. */
const HINT = /pass|pwd|secret|token|cred|key|salt/i

/** Only this many trailing characters of a key are checked. */
const LENGTH_MAX = 256

/**
 * Returns true if a key names a secret in any spelling, such as `DB_PASSWORD`, `dbPassword` or `db.password`. The last
 * words decide, so `token-ttl` and `secretName` do not match.
 */
export function isSecretName(key: string): boolean {
  if (!mayNameSecret(key)) return false
  const name = toKebabCase(key)
  return SECRET.test(name) && !SECRET_OBJECT_NAME.test(name)
}

/** Returns true if the key names a password, whose value may be numeric. */
function isPasswordName(key: string): boolean {
  return /pass|pwd/.test(toKebabCase(key)) && isSecretName(key)
}

/** Converts a key to kebab-case. */
function toKebabCase(key: string): string {
  return key
    .slice(-LENGTH_MAX)
    .replaceAll(/([a-z\d])([A-Z])/g, '$1-$2')
    .replaceAll(/([A-Z])([A-Z][a-z])/g, '$1-$2')
    .replaceAll(/[^A-Za-z\d]+/g, '-')
    .replaceAll(/^-|-$/g, '')
    .toLowerCase()
}

/** A fast check for a possible secret name, with many false positives. */
function mayNameSecret(text: string): boolean {
  return HINT.test(text)
}

const PRIVATE_KEYS = /-----BEGIN [A-Z ]{0,40}PRIVATE KEY[^]*?(?:-----END[^\n]*|$)/g

/** Redacts likely secrets in multi-line text, leaving `password: …`. */
export function redactText(text: string): string {
  return text.replaceAll(PRIVATE_KEYS, '…').split('\n').map(redactLine).join('\n')
}

/**
 * Redacts one line. A line with a truncated start is fully redacted, because the missing part may have marked it as a
 * secret.
 */
export function redactLine(line: string): string {
  if (line.startsWith('…')) return '…'
  if (!isLikelySecret('', `${line}\n`)) return line
  const label = line.slice(0, line.search(/[:=]/) + 1)
  // The first separator may be inside the secret, as in `requirepass a=b`, or be its padding.
  const name = label.slice(0, -1).trim()
  return isPasswordLike(name) || isLikelySecret('', `${name}\n`) ? '…' : `${label}…`
}
