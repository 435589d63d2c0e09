import { decodeCanonical } from './canonical/decode-cbor.ts'
import type { CborValue } from './canonical/cbor-value.ts'
import { encodeCanonical } from './canonical/encode-canonical.ts'
import { KonorError } from './errors/konor-error.ts'
import { isName } from './names.ts'

/** The content of a join token: everything that a new machine needs to find, authenticate and join its central. */
export interface Token {
  /** `host:port` of central's link. */
  readonly address: string
  readonly cluster: string
  /** Central's 32-byte Ed25519 public key. The agent trusts no other key at that address. */
  readonly key: Uint8Array
  /** The key for bundles that agents share with each other. Absent if the cluster has none. */
  readonly bundleKey?: Uint8Array
  /** Absent if the token only binds labels. Central stores the labels, so a token holder cannot alter them. */
  readonly group?: string
  /** Safe to display and log. */
  readonly id: string
  /** The credential. It is displayed once and never logged. */
  readonly secret: string
  /** Central removes the node once it is gone. If the agent is still running, it rejoins with this token. */
  readonly ephemeral?: true
}

/** Maximum length of an encoded token. */
const TOKEN_LENGTH_MAX = 2_048
const PREFIX = 'konor1.'
const VERSION = 1
/** An older agent cannot store a token without a group. The higher version makes it request an upgrade. */
const VERSION_WITHOUT_GROUP = 2
const KEY_BYTES = 32
const TEXT_LENGTH_MAX = 256
const TRUNCATED = 'is truncated: copy the whole token, including all its lines'
const CORRUPT = 'is corrupt or incomplete: copy it again exactly as it was printed'
const TRAILING_TEXT = 'is followed by other text: pass only the token'
const TOO_NEW = 'comes from a newer version of Konorkestra: upgrade the agent'

/** Encodes a token as `konor1.` followed by the base64url of its canonical CBOR map. */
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
    ...ephemeralField(token),
  })
  return PREFIX + Buffer.from(bytes).toString('base64url')
}

/**
 * Parses a token, which may be quoted or wrapped across lines. Throws `KONOR_AGENT_BAD_TOKEN` for invalid text. The
 * message starts with `label` and never quotes the text, which may be a truncated secret.
 */
export function decodeToken(text: string, label = 'the token'): Token {
  const token = readToken(stripWrapping(text))
  if (typeof token === 'string') throw new KonorError('KONOR_AGENT_BAD_TOKEN', `${label} ${token}`)
  return token
}

/** Returns whether a text contains the start of a token and therefore must not be printed. */
export function containsToken(text: string): boolean {
  return /konor\d+\.[\w-]{40}/.test(stripWrapping(text))
}

/**
 * Strips the characters that editors, shells and mail clients add in and around a long string. Tokens never contain
 * them.
 */
function stripWrapping(text: string): string {
  return text
    // Mail quote markers, and shell or quoted-printable line continuations.
    .replaceAll(/^[> \t]+|[\\=]$/gm, '')
    // Invisible format characters: byte-order marks, soft hyphens and zero-width spaces.
    .replaceAll(/[\s\p{Cf}]/gu, '')
    .replaceAll(/^["'`<„‚\p{Pi}\p{Pf}]+|["'`>\p{Pi}\p{Pf}]+$/gu, '')
}

/** Returns the token, or a description of the problem. */
function readToken(text: string): Token | string {
  const fields = syntaxProblemOf(text) ?? readFields(text.slice(PREFIX.length))
  if (typeof fields === 'string') return fields
  const { v: version, address, cluster, key, bundleKey, group, id, secret } = fields
  if (typeof version === 'number' && version > VERSION_WITHOUT_GROUP) return TOO_NEW
  if (!isKey(key) || !(bundleKey === undefined || isKey(bundleKey))) return CORRUPT
  if (!isText(address) || !isText(cluster) || !isText(id) || !isText(secret)) return CORRUPT
  const common = { address, cluster, key, id, secret, ...ephemeralField(fields) }
  if (version === VERSION_WITHOUT_GROUP && group === undefined) return common
  if (version !== VERSION || !isText(group) || !isName(group)) return CORRUPT
  return { ...common, group, ...(bundleKey === undefined ? {} : { bundleKey }) }
}

export function ephemeralField({ ephemeral }: { readonly ephemeral?: unknown }): Pick<Token, 'ephemeral'> {
  return ephemeral === true ? { ephemeral } : {}
}

function syntaxProblemOf(text: string): string | undefined {
  if (text === '') return 'is empty: check the command or variable that provides it'
  if (PREFIX.startsWith(text)) return TRUNCATED
  if (text.startsWith('konor_'))
    return 'is an API key, not a join token: create one with "konor token create GROUP"'
  if (Number(/^konor(\d+)\./.exec(text)?.[1]) > VERSION) return TOO_NEW
  if (text.split(PREFIX).length > 2) return 'contains several tokens: use a separate --token or file for each'
  if (text.indexOf(PREFIX) > 0) return `has other text before ${PREFIX}: pass only the token`
  if (!text.startsWith(PREFIX))
    return `does not start with ${PREFIX}: it may be truncated, or it may be a token ID or a file name`
  if (text.length > TOKEN_LENGTH_MAX) return TRAILING_TEXT
  if (/(…|\.\.\.)/.test(text)) return TRUNCATED
  return /^[\w-]+$/.test(text.slice(PREFIX.length))
    ? undefined
    : 'contains invalid characters: pass only the token, exactly as it was printed'
}

function readFields(encoded: string): Readonly<Record<string, CborValue | undefined>> | string {
  let value: CborValue
  try {
    value = decodeCanonical(Buffer.from(encoded, 'base64url'))
  } catch (cause) {
    // Discard the cause. It may quote the token, which must not be logged.
    const { message } = cause as Error
    if (/truncated|longer than its bytes/.test(message)) return TRUNCATED
    return message.includes('bytes after the item') ? TRAILING_TEXT : CORRUPT
  }
  if (typeof value !== 'object' || value === null || Array.isArray(value) || value instanceof Uint8Array)
    return CORRUPT
  return value as Readonly<Record<string, CborValue | undefined>>
}

function isKey(value: CborValue | undefined): value is Uint8Array {
  return value instanceof Uint8Array && value.length === KEY_BYTES
}

function isText(value: CborValue | undefined): value is string {
  return typeof value === 'string' && value.length > 0 && value.length <= TEXT_LENGTH_MAX
}
