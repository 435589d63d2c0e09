import type { CborValue } from './cbor-value.ts'
import { digestOfBytes } from './digest.ts'
import { CBOR_DEPTH_MAX, encodeCanonical } from './encode-canonical.ts'

/** Golden vectors, one per rule of the canonical form. Their bytes and digests must never change. */
const VECTORS: readonly (readonly [rule: string, value: CborValue])[] = [
  ['null', null],
  ['false', false],
  ['true', true],
  ['the smallest integer head', 0],
  ['the largest integer that fits in the head', 23],
  ['one byte follows', 24],
  ['two bytes follow', 1_000],
  ['four bytes follow', 1_000_000],
  ['eight bytes follow', 1_000_000_000_000],
  ['the largest integer', Number.MAX_SAFE_INTEGER],
  ['a negative integer n is encoded as -1 - n', -1],
  ['the smallest integer', Number.MIN_SAFE_INTEGER],
  ['a half-precision float', 1.5],
  ['the smallest half-precision float', 2 ** -24],
  ['a single-precision float', 100_000.5],
  ['a double-precision float', 1.1],
  ['a small double', 5e-324],
  ['an empty string', ''],
  ['strings are UTF-8', 'aé水\u{1f600}'],
  ['strings are not normalized', 'e\u0301'],
  ['bytes', Uint8Array.of(1, 2, 3, 4)],
  ['an array', [1, [2, 3], []]],
  ['an empty map', {}],
  ['shorter keys first, then bytewise', { aa: 1, b: 2, a: 3, '': 4 }],
  ['keys sort by length in bytes, not in characters', { é: 1, zz: 2, z: 3 }],
  ['any string can be a key', JSON.parse('{"__proto__": 1, "constructor": 2}') as CborValue],
  ['a secret reference is a plain map', { 'api-key': { $secret: 'vault://kv/stripe#webhook' } }],
  ['a bundle', { 'rate-limit': 1000, regions: ['eu', 'us'], strict: true, timeout: 2.5 }],
]

/**
 * Generates the reference page for the canonical form, with its golden vectors. A test compares it with the committed
 * page, so that an encoding change is caught before it affects a journal.
 */
export function canonicalFormReference(): string {
  const rows = VECTORS.map(([rule, value]) => {
    const bytes = encodeCanonical(value)
    const hex = Buffer.from(bytes).toString('hex')
    return `| ${rule} | \`${show(value)}\` | \`${hex}\` | \`${digestOfBytes(bytes).slice(0, 16)}…\` |`
  })
  return `${INTRODUCTION}\n${rows.join('\n')}\n`
}

function show(value: CborValue): string {
  if (value instanceof Uint8Array) return `h'${Buffer.from(value).toString('hex')}'`
  if (typeof value !== 'string') return JSON.stringify(value)
  // Escape non-ASCII characters, so that Unicode normalization in an editor cannot change the row.
  const escaped = [...JSON.stringify(value)].map(character => {
    const code = character.codePointAt(0) ?? 0
    return code < 0x7f ? character : `\\u{${code.toString(16)}}`
  })
  return escaped.join('')
}

const INTRODUCTION = `# Canonical form

<!-- Generated from actors/domain/canonical/canonical-form-reference.ts. A test compares the two. -->

Konorkestra uses one encoding for all data that it hashes, stores by digest or compares byte for byte. The encoding is
deterministic CBOR (RFC 8949, section 4.2.1), restricted to JSON values and byte strings. Each value has exactly one
encoding. A digest is the SHA-256 hash of that encoding.

## Rules

- Integers use the shortest head. A number without a fraction is an integer, so \`1.0\` and \`1\` are the same value.
- Floats use the shortest of half, single and double precision that represents the value exactly.
- Lengths are definite.
- Map keys are unique strings, sorted by the bytes of their encodings. Shorter keys therefore come first.
- Strings are valid UTF-8 and are not normalized.
- Tags, \`undefined\` and simple values other than \`true\`, \`false\` and \`null\` are not allowed.

The encoder rejects \`-0\`, NaN, infinities, integers beyond ±(2^53 - 1), lone surrogates and duplicate keys, because they
have no unique or exact encoding. It also rejects arrays and maps that are nested more than ${CBOR_DEPTH_MAX} levels deep.
The canonical decoder rejects every other encoding of a value.

## Golden vectors

Each row shows a value as JSON (byte strings as \`h'…'\`), its encoding, and the start of its digest.

| rule | value | encoding | SHA-256 |
|---|---|---|---|`
