import test from 'ava'
import fc from 'fast-check'
import { openKeyParcel, parcelLabelOf } from '../../links/key-parcel.ts'
import { decodeCentralMessage, encodeCentralMessage } from '../../links/link-codec.ts'
import { LINK_PARCEL_BYTES_MAX, LINK_PARCELS_MAX } from '../../links/message-bounds.ts'
import { SeededRandom } from '../../ports/seeded-random.ts'
import { groupKeys } from './derive-keys.ts'
import { KeyParcels } from './key-parcels.ts'

const SECRET = new Uint8Array(32).fill(5)
const ISSUED = { issue: { epoch: 2 ** 50, stage: 9 }, keys: groupKeys(SECRET, [2, 1]) }
const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex')
const memberOf = (name: string): string => hex(new SeededRandom(name).bytes(16))
const [AWAY, KEEPER] = [memberOf('away'), memberOf('keeper')]
const keyOf = (member: string): Uint8Array => new KeyParcels(SECRET, ISSUED, []).postFor(member).key

test('a parcel opens for its node alone, and not when any bit of it is changed', t => {
  const post = new KeyParcels(SECRET, ISSUED, [AWAY]).postFor(KEEPER)
  const [parcel] = post.parcels
  if (parcel === undefined) return t.fail()
  t.deepEqual(parcel.label, parcelLabelOf(keyOf(AWAY)))
  t.deepEqual(openKeyParcel(keyOf(AWAY), parcel.bytes), ISSUED)
  t.is(openKeyParcel(post.key, parcel.bytes), undefined)
  for (let at = 0; at < parcel.bytes.length; at++) {
    const changed = parcel.bytes.map((byte, index) => (index === at ? byte ^ 1 : byte))
    t.is(openKeyParcel(keyOf(AWAY), changed), undefined)
  }
  fc.assert(
    fc.property(
      fc.uint8Array({ maxLength: LINK_PARCEL_BYTES_MAX, size: 'max' }),
      bytes => openKeyParcel(keyOf(AWAY), bytes) === undefined,
    ),
  )
})

test('of many nodes that are away each member keeps a share that fits a message, and together they keep all', t => {
  const away = Array.from({ length: 3 * LINK_PARCELS_MAX }, (_, n) => memberOf(`away ${n}`))
  const parcels = new KeyParcels(SECRET, ISSUED, [...away, AWAY])
  parcels.drop(AWAY)
  const kept = new Set<string>()
  for (let n = 0; n < 32; n++) {
    const post = parcels.postFor(memberOf(`keeper ${n}`))
    const labels = new Set(post.parcels.map(({ label }) => hex(label)))
    t.is(labels.size, LINK_PARCELS_MAX)
    for (const label of labels) kept.add(label)
    const notice = { t: 'gossip', gossip: { preset: 'lan', keys: ISSUED.keys, seeds: [], post } } as const
    if (n === 0) t.deepEqual(decodeCentralMessage(encodeCentralMessage(notice)), notice)
  }
  t.deepEqual([...kept].toSorted(), away.map(member => hex(parcelLabelOf(keyOf(member)))).toSorted())
})
