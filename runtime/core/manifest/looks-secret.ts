import { isSealed } from '../../lib/sealing/sealed-value.ts'
import { isSecretReference } from './secret-reference.ts'

/** How secrets begin that say themselves what they are, wherever they stand. */
const KNOWN = new RegExp(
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
      String.raw`npm_[A-Za-z\d]{30}|pypi-[\w-]{16}|dckr_pat_\w{6}`, // registries of packages
      String.raw`sk-(?:ant|proj|svcacct)-[\w-]{6}|sk-[A-Za-z\d]{32}|hf_[A-Za-z\d]{30}`, // language models
      String.raw`SG\.[\w-]{16}|do[opr]_v1_\w{6}|hv[bs]\.\w{6}|shp(?:at|ca|pa|ss)_\w{6}|gl(?:sa|c)_\w{20}`,
      String.raw`konor_[\w-]{30}|AGE-SECRET-KEY-1\w{6}`,
    ].join('|')})`,
    // A hash of a password is a secret, too: passwords can be tried against it.
    String.raw`^\$(?:2[aby]|argon2id?|[156]|apr1)\$`,
  ].join('|'),
)

/** The password in `postgres://app:password@host`, or in `app:password@tcp(host)`. */
const IN_ADDRESS = /:\/\/[^\s/?#:@]*:([^\s/?#]+)@|^[\w.-]{1,64}:(\S{1,256})@(?:tcp|unix)\(/g

/**
 * `password=…` in connection strings, queries and files; `password: …` on a line of its own, or in a map. A value ends
 * where the next setting could begin: otherwise each of them would be read to the end of the text.
 */
const SETTINGS = [
  /(?<![\w.-])([A-Za-z][\w.-]{0,63})[ \t]{0,4}=[ \t]{0,4}["']?([^\s"'&;,]+)/g,
  /(?:^[ \t-]*|[{,][ \t]{0,4})["']?([A-Za-z][\w.-]{0,63})["']?[ \t]{0,4}:[ \t]{0,4}["']?((?:\$\{[^}\s]{0,99}\}|\{(?![\w.-]{1,64}:)|[^\s"',{}])+)["']?[ \t]{0,4}(?=[,}\r\n]|$)/gm,
]

/** Of a longer text, a whole file as one value, the beginning is looked at: nobody waits for the rest. */
export const LOOKED_AT_LENGTH_MAX = 256 * 1_024

/** Text that a program replaces, or that somebody put in place of a value. */
const STAND_IN =
  /\$\{[\w.-]+(?::?[-+=]?|:?\?[^}]*)\}|\$\([^)]*\)|\{\{[^}]*\}\}|^\$[A-Z_][A-Z\d_]*$|^%\w+%$|^<[^<>]*>$|^[*•.]+$|^[xX]{3,}$/g
const STAND_IN_LENGTH_MAX = 1_000
const NOTHING = /^(?:true|false|yes|no|on|off|null|none|undefined)?$/i
const REFERENCE = /^(?:[a-z][a-z\d+.-]{0,30}:\/\/|vault:|arn:|ENC\[|\{cipher\}|\$ANSIBLE_VAULT)/i
const FILE =
  /^(?:~|\.{1,2})?\/[a-z_-]{2,}(?:\/[\w.@-]+)*$|^[A-Za-z]:[\\/]|^[\w./-]+\.(?:pem|key|txt|json|ya?ml|crt|p12|pfx|jks)$/

/**
 * Whether an entry looks like a secret, by its key or by what its value holds anywhere. It is the one rule for that:
 * what `konor` warns of, what `--seal` seals of a file, and what the inspector covers. It is a guess, so nothing is
 * refused for it. References, placeholders and what is sealed are no secrets.
 */
export function looksSecret(key: string, value: unknown): boolean {
  if (typeof value === 'string') return isNamedSecret(key, value) || holdsSecret(value)
  if (typeof value === 'number') return isNamedSecret(key, String(value))
  if (typeof value !== 'object' || value === null || isSealed(value) || isSecretReference(value)) return false
  if (Array.isArray(value)) return value.some(one => looksSecret(key, one))
  const { name, value: named } = value as Readonly<Record<string, unknown>>
  // So containers have their variables: `{ name: DB_PASSWORD, value: … }`.
  if (typeof name === 'string' && looksSecret(name, named)) return true
  return Object.entries(value).some(([inner, one]) => looksSecret(`${key}.${inner}`, one))
}

function isNamedSecret(name: string, text: string): boolean {
  if (!isSecretName(name) || isEmpty(text) || REFERENCE.test(text) || FILE.test(text)) return false
  // Only passwords are digits alone: other such names count something. Fewer than four are a switch.
  return !/^[\d.+-]+$/.test(text) || (/^\d{4}/.test(text) && isPasswordName(name))
}

function holdsSecret(whole: string): boolean {
  const text = whole.slice(0, LOOKED_AT_LENGTH_MAX)
  if (KNOWN.test(text)) return true
  if (text.includes('@'))
    for (const [, password, other] of text.matchAll(IN_ADDRESS))
      if (!isEmpty(password ?? other ?? '')) return true
  if (!mayNameSecret(text)) return false
  for (const setting of SETTINGS)
    for (const [, name = '', inner = ''] of text.matchAll(setting))
      if (isNamedSecret(name, inner)) return true
  return false
}

/** Whether a text stands for no value, or for one that comes from elsewhere. */
function isEmpty(text: string): boolean {
  return text.length <= STAND_IN_LENGTH_MAX && NOTHING.test(text.replaceAll(STAND_IN, '').trim())
}

/** Words that name a secret, also at the end of a longer one: `pgpassword`, `authtoken`. */
const ENDINGS = 'password|passwd|passphrase|passcode|secret|token|credential|apikey|secretkey|privatekey'
/** Words that do so only when they stand alone, else `bypass` would be one. */
const WHOLE = 'pass|pwd|creds?|salt'
/** Keys that open something; others sort, cache or route. */
const KEYS =
  'api|app|private|secret|access|auth|account|storage|encryption|signing|master|shared|hmac|jwt|ssh|ssl|tls|deploy|service|license'
/** What may stand behind the name and changes nothing: which one of several it is. */
const WHICH =
  'value|base(?:64)?|default|current|previous|old|new|next|primary|secondary|main|backup|prod(?:uction)?|live|stag(?:e|ing)|test|dev(?:elopment)?|sandbox|local|db|database|root|admin|ro|rw'

const SECRET = new RegExp(
  String.raw`(?:^|-)(?:[a-z\d]*(?:${ENDINGS})s?|${WHOLE}|(?:${KEYS})-?keys?)(?:-?\d+|-(?:${WHICH}))*$`,
)
/** Charts of Helm have the name of a Secret there. */
const NAME_OF_ONE = /(?:^|-)(?:existing|pull)-secrets?$/

/** A part of each of these names: nearly all keys are none, and need no closer look. */
const HINT = /pass|pwd|secret|token|cred|key|salt/i

/** Of a longer path the end tells. */
const LENGTH_MAX = 256

/**
 * Whether a key names a secret, however it is spelled: `DB_PASSWORD`, `dbPassword` and `db.password` are one name. Its
 * last words count: `token-ttl` and `secretName` only tell about a secret.
 */
export function isSecretName(key: string): boolean {
  if (!mayNameSecret(key)) return false
  const name = wordsOf(key)
  return SECRET.test(name) && !NAME_OF_ONE.test(name)
}

/** Whether it names a password, which may be digits alone. */
function isPasswordName(key: string): boolean {
  return /pass|pwd/.test(wordsOf(key)) && isSecretName(key)
}

/** In lower case, a dash between words. */
function wordsOf(key: string): string {
  return key
    .slice(-LENGTH_MAX)
    .replaceAll(/([a-z\d])([A-Z])/g, '$1-$2')
    .replaceAll(/([A-Z])([A-Z][a-z])/g, '$1-$2')
    .replaceAll(/[^A-Za-z\d]+/g, '-')
    .replaceAll(/^-|-$/g, '')
    .toLowerCase()
}

/** Whether a text may hold such a name: quick, and often wrong. */
function mayNameSecret(text: string): boolean {
  return HINT.test(text)
}

const PRIVATE_KEYS = /-----BEGIN [A-Z ]{0,40}PRIVATE KEY[^]*?(?:-----END[^\n]*|$)/g

/** A text of many lines without what looks like a secret in it: `password: …`. */
export function coverText(text: string): string {
  return text.replaceAll(PRIVATE_KEYS, '…').split('\n').map(coverLine).join('\n')
}

/** One line; what was cut at its beginning may have said that the rest is a secret. */
export function coverLine(line: string): string {
  if (line.startsWith('…')) return '…'
  return looksSecret('', line) ? `${line.slice(0, line.search(/[:=]/) + 1)}…` : line
}
