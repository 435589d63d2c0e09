import test from 'ava'
import * as fc from 'fast-check'
import type { CborValue } from '../../../../actors/domain/canonical/cbor-value.ts'
import { decodeCbor } from '../../../../actors/domain/canonical/decode-cbor.ts'
import { encodeCanonical } from '../../../../actors/domain/canonical/encode-canonical.ts'
import { isKonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { DATAGRAM_SPARE_BYTES, type Message } from '../core/messages.ts'
import { messageSizeBytes } from '../core/message-size.ts'
import { messages, speakers } from './arbitrary-messages.test.kit.ts'
import { decodeBody, encodeBody, type Handshake } from './packet-body.ts'
import { BODY_BYTES_MAX, KEY_ID_BYTES, PACKET_OVERHEAD_BYTES } from './wire-limits.ts'

/** The everyday suite runs a tenth of the inputs, and the full suite all of them. */
const SCALE = process.env['KONOR_TEST'] === 'full' ? 10 : 1

const speaker = { id: 'ab'.repeat(16), epoch: 3, incarnation: 1 }

test('every message round-trips', async t => {
  await fc.assert(
    fc.property(speakers, messages, (speaker, message) => {
      t.deepEqual(decodeBody(encodeBody(speaker, message)), { speaker, message })
    }),
    { numRuns: 100 * SCALE },
  )
  const handshake: Handshake = {
    kind: 'handshake',
    key: new Uint8Array(32).fill(4),
    challenge: new Uint8Array(16).fill(1),
    echo: new Uint8Array(16).fill(2),
    proof: new Uint8Array(96).fill(3),
  }
  t.deepEqual(decodeBody(encodeBody(speaker, handshake)).message, handshake)
  const bare: Handshake = { kind: 'handshake', key: new Uint8Array(32) }
  t.deepEqual(decodeBody(encodeBody(speaker, bare)).message, bare)
})

test('a message has exactly the size that the core estimates, with room for a keyring digest', async t => {
  await fc.assert(
    fc.property(speakers, messages, (speaker, message) => {
      const packetBytes = encodeBody(speaker, message).length + PACKET_OVERHEAD_BYTES
      return packetBytes === messageSizeBytes(message, speaker) && packetBytes <= messageSizeBytes(message)
    }),
    { numRuns: 100 * SCALE },
  )
  t.true(KEY_ID_BYTES <= DATAGRAM_SPARE_BYTES)
})

test('ignores a kind from a later version regardless of its fields', t => {
  const later = encodeCanonical([77, Buffer.from(speaker.id, 'hex'), 3, 1, ['new', { field: 1.5 }]])
  t.deepEqual(decodeBody(later), { speaker, message: { kind: 'unknown' } })
})

const isMalformed = (bytes: Uint8Array): boolean => {
  try {
    decodeBody(bytes)
    return false
  } catch (thrown) {
    return isKonorError(thrown, 'KONOR_GOSSIP_MALFORMED')
  }
}

/** Whether decoding either returns a message or throws the coded error. */
const isOrderly = (bytes: Uint8Array): boolean => {
  try {
    decodeBody(bytes)
    return true
  } catch (thrown) {
    return isKonorError(thrown, 'KONOR_GOSSIP_MALFORMED')
  }
}

test('random, mutated and truncated bodies decode to a message or the coded error', async t => {
  await fc.assert(fc.property(fc.uint8Array({ maxLength: BODY_BYTES_MAX }), isOrderly), {
    numRuns: 500 * SCALE,
  })
  const changes = fc.array(fc.tuple(fc.nat(), fc.nat(255)), { minLength: 1, maxLength: 6 })
  await fc.assert(
    fc.property(messages, changes, (message, changes) => {
      const bytes = encodeBody(speaker, message)
      for (const [at, byte] of changes) bytes[at % bytes.length] = byte
      return isOrderly(bytes)
    }),
    { numRuns: 500 * SCALE },
  )
  await t.notThrowsAsync(
    fc.assert(
      fc.property(messages, fc.nat(), (message, cut) => {
        const bytes = encodeBody(speaker, message)
        return isMalformed(bytes.subarray(0, cut % bytes.length))
      }),
      { numRuns: 100 * SCALE },
    ),
  )
})

const strays = fc.oneof(
  fc.constantFrom<CborValue>(null, true, -1, 1.5, 2 ** 53 - 1, '', 'x'.repeat(300)),
  fc.constantFrom<CborValue>(new Uint8Array(3), new Uint8Array(600), {}, { a: 1 }, [], [[[]]]),
  fc.constant<CborValue>(Array<CborValue>(70).fill(0)),
)

test('a mistyped or out-of-bounds field decodes to a message or the coded error', async t => {
  await t.notThrowsAsync(
    fc.assert(
      fc.property(messages, fc.array(fc.nat(), { maxLength: 4 }), strays, (message, path, stray) => {
        const value = decodeCbor(encodeBody(speaker, message))
        return isOrderly(encodeCanonical(replaceAt(value, path, stray)))
      }),
      { numRuns: 500 * SCALE },
    ),
  )
})

function replaceAt(value: CborValue, path: readonly number[], stray: CborValue): CborValue {
  const [first, ...rest] = path
  if (first === undefined || !Array.isArray(value) || value.length === 0) return stray
  const items = [...(value as readonly CborValue[])]
  const index = first % items.length
  items[index] = replaceAt(items[index] ?? null, rest, stray)
  return items
}

test('rejects missing, extra and invalid fields and non-canonical encodings', t => {
  const bodies: readonly (readonly [string, CborValue])[] = [
    ['a surplus field', [3, new Uint8Array(16), 1, 0, 7, 1]],
    ['a missing field', [3, new Uint8Array(16), 1, 0]],
    ['a short id', [3, new Uint8Array(15), 1, 0, 7]],
    ['a negative number', [3, new Uint8Array(16), 1, 0, -7]],
    ['a fraction', [3, new Uint8Array(16), 1, 0, 0.5]],
    ['a text for a number', [3, new Uint8Array(16), 1, 0, '7']],
    ['an update that is none', [4, new Uint8Array(16), 1, 0, [7]]],
    ['an unknown state', [4, new Uint8Array(16), 1, 0, [[9, new Uint8Array(16), 1, 0, []]]]],
    [
      'an address in an accusation',
      [4, new Uint8Array(16), 1, 0, [[1, new Uint8Array(16), 1, 0, [], 'a:1']]],
    ],
    [
      'an id beside a proof',
      [4, new Uint8Array(16), 1, 0, [[3, new Uint8Array(16), 1, 0, new Uint8Array(96)]]],
    ],
    ['a life of nobody', [4, new Uint8Array(16), 1, 0, [[0, null, 1, 0, 'a:1', null, null]]]],
    ['too many hashes', [5, new Uint8Array(16), 1, 0, 1, Array<number>(65).fill(1)]],
    ['a hash of more than 32 bits', [5, new Uint8Array(16), 1, 0, 2 ** 32, []]],
    ['a key of another size', [10, new Uint8Array(16), 1, 0, new Uint8Array(31), null, null, null]],
    ['no key', [10, new Uint8Array(16), 1, 0, null, null, null, null]],
    [
      'a cookie of another size',
      [10, new Uint8Array(16), 1, 0, new Uint8Array(32), new Uint8Array(15), null, null],
    ],
    ['a map', { kind: 3 }],
    ['nothing', []],
  ]
  for (const [what, body] of bodies) t.true(isMalformed(encodeCanonical(body)), what)
  // The same nack with a non-minimal encoding of its `seq`.
  const nack: Message = { kind: 'nack', seq: 7 }
  const wide = Buffer.concat([encodeBody(speaker, nack).subarray(0, -1), Buffer.from([0x18, 7])])
  t.true(isMalformed(wide))
})
