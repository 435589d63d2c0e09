import test from 'ava'
import fc from 'fast-check'
import type { KeyringPhase } from '../../../../actors/keyring/chart.ts'
import { ADMIN, TestEngine } from '../../../core/leader/engine.test.kit.ts'
import { openKeyParcel, parcelLabelOf } from '../../../network/links/key-parcel.ts'
import { decodeCentralMessage, encodeCentralMessage } from '../../../network/links/link-codec.ts'
import { LINK_PARCEL_BYTES_MAX, LINK_PARCELS_MAX } from '../../../network/links/message-bounds.ts'
import { SeededRandom } from '../../../lib/ports/seeded-random.ts'
import {
  deriveBundleKey,
  generationsOf,
  groupKeys,
  KeyParcels,
  keyStageOf,
  stageNumber,
} from './gossip-keys.ts'

const SYSTEM = { principal: 'system', scopes: ['system'] }

async function advance(engine: TestEngine, generation: number, phase: KeyringPhase): Promise<void> {
  await engine.submit(SYSTEM, 'advance-keyring', { generation, phase, missing: ['n9'] })
}

test('a rotation goes through its phases once, in order, whatever is said twice or too late', async t => {
  const engine = await TestEngine.start()
  const stage = () => keyStageOf(engine.leader.view)
  const numbers = [stageNumber(stage())]
  t.like(stage(), { generation: 1, phase: 'settled' })
  t.deepEqual(generationsOf(stage()), [1])
  await engine.submit(ADMIN, 'rotate-keyring', {})
  const refused = await t.throwsAsync(engine.submit(ADMIN, 'rotate-keyring', {}))
  t.like(refused, { code: 'KONOR_GOSSIP_ROTATING' })
  const expected: readonly [KeyringPhase, readonly number[]][] = [
    ['installing', [1, 2]],
    ['using', [2, 1]],
    ['removing', [2]],
  ]
  for (const [phase, generations] of expected) {
    t.is(stage().phase, phase)
    t.deepEqual(generationsOf(stage()), generations)
    numbers.push(stageNumber(stage()))
    await advance(engine, 1, phase)
    await advance(engine, 2, 'settled')
    t.is(stage().phase, phase)
    await advance(engine, 2, phase)
    await advance(engine, 2, phase)
  }
  t.like(stage(), { generation: 2, phase: 'settled' })
  numbers.push(stageNumber(stage()))
  t.deepEqual(
    numbers,
    [...new Set(numbers)].toSorted((a, b) => a - b),
  )
  await engine.stop()
})

test('an admin may rotate and not advance, a node neither', async t => {
  const engine = await TestEngine.start()
  const node = { principal: 'node/n1', scopes: ['node'] }
  await t.throwsAsync(engine.submit(node, 'rotate-keyring', {}), { message: /admin/ })
  await t.throwsAsync(
    engine.submit(ADMIN, 'advance-keyring', { generation: 1, phase: 'settled', missing: [] }),
    {
      message: /system/,
    },
  )
  await engine.stop()
})

test('each generation, group and secret has a key of its own, the same every time', t => {
  const [secret, other] = [new Uint8Array(32).fill(1), new Uint8Array(32).fill(2)]
  const keys = [
    ...groupKeys(secret, [1, 2]),
    ...groupKeys(other, [1]),
    deriveBundleKey(secret, 'a'),
    deriveBundleKey(secret, 'b'),
  ].map(key => Buffer.from(key).toString('hex'))
  t.is(new Set(keys).size, 5)
  t.true(keys.every(key => key.length === 64))
  t.deepEqual(groupKeys(secret, [2, 1]), groupKeys(secret, [1, 2]).toReversed())
})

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
