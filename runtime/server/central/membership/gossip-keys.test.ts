import test from 'ava'
import * as fc from 'fast-check'
import type { KeyringPhase } from '../../../../actors/keyring/statechart.ts'
import { ADMIN, TestCore } from '../../../core/leader/core.test.kit.ts'
import { openKeyEnvelope, envelopeLabelOf } from '../../../network/links/key-envelope.ts'
import { decodeCentralMessage, encodeCentralMessage } from '../../../network/links/link-codec.ts'
import { LINK_ENVELOPE_BYTES_MAX, LINK_ENVELOPES_MAX } from '../../../../actors/domain/message-bounds.ts'
import { SeededRandom } from '../../../lib/ports/seeded-random.ts'
import {
  deriveBundleKey,
  generationsOf,
  groupKeys,
  KeyEnvelopes,
  keyStageOf,
  stageNumber,
} from './gossip-keys.ts'

const SYSTEM = { principal: 'system', scopes: ['system'] }

async function advance(core: TestCore, generation: number, phase: KeyringPhase): Promise<void> {
  await core.submit(SYSTEM, 'advance-keyring', { generation, phase, missing: ['n9'] })
}

test('a rotation runs each phase once and in order, despite duplicate or late commands', async t => {
  const core = await TestCore.start()
  const stage = () => keyStageOf(core.leader.view)
  const numbers = [stageNumber(stage())]
  t.like(stage(), { generation: 1, phase: 'settled' })
  t.deepEqual(generationsOf(stage()), [1])
  await core.submit(ADMIN, 'rotate-keyring', {})
  const refused = await t.throwsAsync(core.submit(ADMIN, 'rotate-keyring', {}))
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
    await advance(core, 1, phase)
    await advance(core, 2, 'settled')
    t.is(stage().phase, phase)
    await advance(core, 2, phase)
    await advance(core, 2, phase)
  }
  t.like(stage(), { generation: 2, phase: 'settled' })
  numbers.push(stageNumber(stage()))
  t.deepEqual(
    numbers,
    [...new Set(numbers)].toSorted((a, b) => a - b),
  )
  await core.stop()
})

test('an admin may start a rotation but not advance it, and a node may do neither', async t => {
  const core = await TestCore.start()
  const node = { principal: 'node/n1', scopes: ['node'] }
  await t.throwsAsync(core.submit(node, 'rotate-keyring', {}), { message: /admin/ })
  await t.throwsAsync(
    core.submit(ADMIN, 'advance-keyring', { generation: 1, phase: 'settled', missing: [] }),
    {
      message: /system/,
    },
  )
  await core.stop()
})

test('keys are deterministic and distinct per generation, group and secret', t => {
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
const [OFFLINE, HOLDER] = [memberOf('away'), memberOf('keeper')]
const keyOf = (member: string): Uint8Array => new KeyEnvelopes(SECRET, ISSUED, []).envelopesFor(member).key

test('only its node can decrypt a key envelope, and any changed bit invalidates it', async t => {
  const post = new KeyEnvelopes(SECRET, ISSUED, [OFFLINE]).envelopesFor(HOLDER)
  const [envelope] = post.parcels
  if (envelope === undefined) return t.fail()
  t.deepEqual(envelope.label, envelopeLabelOf(keyOf(OFFLINE)))
  t.deepEqual(openKeyEnvelope(keyOf(OFFLINE), envelope.bytes), ISSUED)
  t.is(openKeyEnvelope(post.key, envelope.bytes), undefined)
  for (let at = 0; at < envelope.bytes.length; at++) {
    const changed = envelope.bytes.map((byte, index) => (index === at ? byte ^ 1 : byte))
    t.is(openKeyEnvelope(keyOf(OFFLINE), changed), undefined)
  }
  await fc.assert(
    fc.property(
      fc.uint8Array({ maxLength: LINK_ENVELOPE_BYTES_MAX, size: 'max' }),
      bytes => openKeyEnvelope(keyOf(OFFLINE), bytes) === undefined,
    ),
  )
})

test('each member stores a share of the envelopes that fits a message, and the shares cover all nodes', t => {
  const offline = Array.from({ length: 3 * LINK_ENVELOPES_MAX }, (_, n) => memberOf(`away ${n}`))
  const envelopes = new KeyEnvelopes(SECRET, ISSUED, [...offline, OFFLINE])
  envelopes.drop(OFFLINE)
  const kept = new Set<string>()
  for (let n = 0; n < 32; n++) {
    const post = envelopes.envelopesFor(memberOf(`keeper ${n}`))
    const labels = new Set(post.parcels.map(({ label }) => hex(label)))
    t.is(labels.size, LINK_ENVELOPES_MAX)
    for (const label of labels) kept.add(label)
    const notice = { t: 'gossip', gossip: { preset: 'lan', keys: ISSUED.keys, seeds: [], post } } as const
    if (n === 0) t.deepEqual(decodeCentralMessage(encodeCentralMessage(notice)), notice)
  }
  t.deepEqual([...kept].toSorted(), offline.map(member => hex(envelopeLabelOf(keyOf(member)))).toSorted())
})
