import test from 'ava'
import * as fc from 'fast-check'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { checkJson } from '../../core/manifest/check-entries.ts'
import { isSealed, parseSealed, sealedOf } from './sealed-value.ts'
import { openValue, sealValue, valueKeyOf } from './value-key.ts'

const numRuns = process.env['KONOR_TEST'] === 'full' ? 5_000 : 100
const SECRET = new Uint8Array(32).fill(7)
const KEY = valueKeyOf(SECRET, '/shop')
const OTHERS = [valueKeyOf(SECRET, '/shop/eu'), valueKeyOf(new Uint8Array(32), '/shop')]

const value = fc.jsonValue().filter(one => checkJson(one, []).length === 0)
const entry = fc.string({ minLength: 1, maxLength: 20, unit: 'grapheme' })

test('sealing round-trips and is deterministic', async t => {
  await fc.assert(
    fc.property(entry, value, (name, given) => {
      const sealed = sealValue(KEY, name, given as CborValue)
      t.true(isSealed(sealed))
      t.is(JSON.stringify(openValue(KEY, name, sealed)), JSON.stringify(given), 'the order of its maps, too')
      t.deepEqual(sealValue(KEY, name, given as CborValue), sealed)
    }),
    { numRuns },
  )
})

test('decryption fails with another key, another entry or a flipped bit', async t => {
  await fc.assert(
    fc.property(entry, entry, value, fc.nat(), (name, other, given, at) => {
      const sealed = sealValue(KEY, name, given as CborValue)
      for (const key of OTHERS) {
        t.is(openValue(key, name, sealed), undefined)
        t.is(openValue({ ...key, id: KEY.id }, name, sealed), undefined)
      }
      if (other !== name) t.is(openValue(KEY, other, sealed), undefined)
      const { keyId, bytes } = parseSealed(sealed)
      const altered = Uint8Array.from(bytes)
      const bit = at % (altered.length * 8)
      altered[bit >> 3] = (altered[bit >> 3] ?? 0) ^ (1 << (bit & 7))
      t.is(openValue(KEY, name, sealedOf({ keyId, bytes: altered })), undefined)
    }),
    { numRuns },
  )
})
