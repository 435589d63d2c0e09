import { isSealed } from '../../lib/sealing/sealed-value.ts'
import { isSecretReference } from './secret-reference.ts'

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
const TEMPLATE_OUTPUT = /\{\{-? {0,4}[\w.][\w.[\]"'-]{0,99} {0,4}(?:\|[^{}"'=\n]{0,99}|-)?\}\}/g
const PLACEHOLDER_LENGTH_MAX = 1_000
const NOTHING = /^(?:true|false|yes|no|on|off|null|none|undefined)?$/i
const REFERENCE = /^(?:[a-z][a-z\d+.-]{0,30}:\/\/|vault:|arn:|ENC\[|\{cipher\}|\$ANSIBLE_VAULT)/i
const FILE =
  /^(?:~|\.{1,2})?\/[a-z_-]{2,}(?:\/[\w.@-]+)*$|^[A-Za-z]:[\\/]|^[\w./-]+\.(?:pem|key|txt|json|ya?ml|crt|p12|pfx|jks)$/

/**
 * Guesses whether an entry is a secret, from its key or from anything in its value. CLI warnings, `--seal` on a file
 * and redaction in the inspector all use this one heuristic. It never causes a rejection. References, placeholders and
 * sealed values do not count.
 */
export function isLikelySecret(key: string, value: unknown): boolean {
  if (typeof value === 'string') return isNamedSecret(key, value) || holdsSecret(value)
  if (typeof value === 'number') return isNamedSecret(key, String(value))
  if (typeof value !== 'object' || value === null || isSealed(value) || isSecretReference(value)) return false
  if (Array.isArray(value)) return value.some(one => isLikelySecret(key, one))
  const { name, value: named } = value as Readonly<Record<string, unknown>>
  // Container specs list variables as `{ name: DB_PASSWORD, value: … }`.
  if (typeof name === 'string' && isLikelySecret(name, named)) return true
  return Object.entries(value).some(([inner, one]) => isLikelySecret(`${key}.${inner}`, one))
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
  return isLikelySecret('', line) ? `${line.slice(0, line.search(/[:=]/) + 1)}…` : line
}
