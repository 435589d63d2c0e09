import { decodeCanonical } from './canonical/decode-cbor.ts'
import type { CborValue } from './canonical/cbor-value.ts'
import { encodeCanonical } from './canonical/encode-canonical.ts'
import { KonorError } from './errors/konor-error.ts'
import { isName } from './names.ts'

/** What a subscription token carries: all that a fresh machine needs to join, and to know its central. */
export interface Token {
  /** `host:port` of central's link. */
  readonly address: string
  /** The cluster's id. */
  readonly cluster: string
  /** Central's Ed25519 public key, 32 bytes: nobody else is believed at that address. */
  readonly key: Uint8Array
  /** The key of bundles that are passed on between agents; absent while the cluster has none. */
  readonly bundleKey?: Uint8Array
  /** Absent from a token that only binds labels. The labels are at central, where no holder can alter them. */
  readonly group?: string
  /** Names the token; may be shown and logged. */
  readonly id: string
  /** Proves the right to join; shown once and never logged. */
  readonly secret: string
  /** Central forgets the node when it is gone: an agent that still runs then joins again with this token. */
  readonly ephemeral?: true
}

/** Longest token as text. */
export const TOKEN_LENGTH_MAX = 2_048
const PREFIX = 'konor1.'
const VERSION = 1
/** Of a token without a group: an older agent cannot keep one, and so says that it needs an upgrade. */
const VERSION_WITHOUT_GROUP = 2
const KEY_BYTES = 32
const TEXT_LENGTH_MAX = 256
const CUT = 'is truncated: copy the whole token, including all its lines'
const ALTERED = 'is corrupt or incomplete: copy it again exactly as it was printed'
const FOLLOWED = 'is followed by other text: pass only the token'
const NEWER = 'comes from a newer version of Konorkestra: upgrade the agent'

/** The token as one word of text: `konor1.` and the base64url of its canonical CBOR map. */
export function encodeToken(token: Token): string {
  const { address, cluster, key, bundleKey, group, id, secret } = token
  const optional = bundleKey === undefined ? {} : { bundleKey }
  const versioned = group === undefined ? { v: VERSION_WITHOUT_GROUP } : { v: VERSION, group }
  const bytes = encodeCanonical({
    ...versioned,
    address,
    cluster,
    key,
    id,
    secret,
    ...optional,
    ...lifeOf(token),
  })
  return PREFIX + Buffer.from(bytes).toString('base64url')
}

/**
 * Reads a token, also one in quotes or wrapped over lines. Anything else throws `KONOR_AGENT_BAD_TOKEN`, which begins
 * with `called` and never repeats any part of the text: it may be a secret that was only cut.
 */
export function decodeToken(text: string, called = 'the token'): Token {
  const token = readToken(unwrapped(text))
  if (typeof token === 'string') throw new KonorError('KONOR_AGENT_BAD_TOKEN', `${called} ${token}`)
  return token
}

/** Whether a text has the beginning of a token in it, and so must not be printed. */
export function holdsToken(text: string): boolean {
  return /konor\d+\.[\w-]{40}/.test(unwrapped(text))
}

/** Takes off what editors, shells and mail programs put in and around a long word. No token has these characters. */
function unwrapped(text: string): string {
  return (
    text
      // The marks of a quoted mail, and those that continue a line in a shell or in quoted-printable.
      .replaceAll(/^[> \t]+|[\\=]$/gm, '')
      // Format characters are invisible: byte-order marks, soft hyphens, spaces without width.
      .replaceAll(/[\s\p{Cf}]/gu, '')
      .replaceAll(/^["'`<„‚\p{Pi}\p{Pf}]+|["'`>\p{Pi}\p{Pf}]+$/gu, '')
  )
}

/** The token, or what is wrong with it. */
function readToken(word: string): Token | string {
  const fields = faultOfWord(word) ?? readFields(word.slice(PREFIX.length))
  if (typeof fields === 'string') return fields
  const { v: version, address, cluster, key, bundleKey, group, id, secret } = fields
  if (typeof version === 'number' && version > VERSION_WITHOUT_GROUP) return NEWER
  if (!isKey(key) || !(bundleKey === undefined || isKey(bundleKey))) return ALTERED
  if (!isText(address) || !isText(cluster) || !isText(id) || !isText(secret)) return ALTERED
  const common = { address, cluster, key, id, secret, ...lifeOf(fields) }
  if (version === VERSION_WITHOUT_GROUP && group === undefined) return common
  if (version !== VERSION || !isText(group) || !isName(group)) return ALTERED
  return { ...common, group, ...(bundleKey === undefined ? {} : { bundleKey }) }
}

function lifeOf({ ephemeral }: { readonly ephemeral?: unknown }): Pick<Token, 'ephemeral'> {
  return ephemeral === true ? { ephemeral } : {}
}

function faultOfWord(word: string): string | undefined {
  if (word === '') return 'is empty: check the command or variable that provides it'
  if (PREFIX.startsWith(word)) return CUT
  if (word.startsWith('konor_'))
    return 'is an API key, not a join token: create one with "konor token create GROUP"'
  if (Number(/^konor(\d+)\./.exec(word)?.[1]) > VERSION) return NEWER
  if (word.split(PREFIX).length > 2) return 'contains several tokens: use a separate --token or file for each'
  if (word.indexOf(PREFIX) > 0) return `has other text before ${PREFIX}: pass only the token`
  if (!word.startsWith(PREFIX))
    return `does not start with ${PREFIX}: it may be truncated, or it may be a token ID or a file name`
  if (word.length > TOKEN_LENGTH_MAX) return FOLLOWED
  if (/(…|\.\.\.)/.test(word)) return CUT
  return /^[\w-]+$/.test(word.slice(PREFIX.length))
    ? undefined
    : 'contains invalid characters: pass only the token, exactly as it was printed'
}

function readFields(encoded: string): Readonly<Record<string, CborValue | undefined>> | string {
  let value: CborValue
  try {
    value = decodeCanonical(Buffer.from(encoded, 'base64url'))
  } catch (cause) {
    // The cause is not kept: it may quote what it read, and that must not get into a log.
    const { message } = cause as Error
    if (/truncated|longer than its bytes/.test(message)) return CUT
    return message.includes('bytes after the item') ? FOLLOWED : ALTERED
  }
  if (typeof value !== 'object' || value === null || Array.isArray(value) || value instanceof Uint8Array)
    return ALTERED
  return value as Readonly<Record<string, CborValue | undefined>>
}

function isKey(value: CborValue | undefined): value is Uint8Array {
  return value instanceof Uint8Array && value.length === KEY_BYTES
}

function isText(value: CborValue | undefined): value is string {
  return typeof value === 'string' && value.length > 0 && value.length <= TEXT_LENGTH_MAX
}
