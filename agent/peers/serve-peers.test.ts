import test from 'ava'
import * as fc from 'fast-check'
import { digestOfBytes } from '../../actors/domain/canonical/digest.ts'
import { silentLogger } from '../../runtime/lib/ports/logger.ts'
import { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import { VirtualClock } from '../../runtime/lib/ports/virtual-clock.ts'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import {
  decodeProof,
  encodeProof,
  openChunk,
  openRequest,
  PEER_CHUNK_BYTES,
  sealRequest,
  SERVED_BYTES_PER_SECOND,
  TRANSFERS_OUT_MAX,
} from './peer-messages.ts'
import { createPeerService } from './serve-peers.ts'

const random = new SeededRandom('serve')
const groupKey = { group: 'web', key: random.bytes(32) }
const BUNDLE = random.bytes(PEER_CHUNK_BYTES * 3 + 5)
const PROOF = {
  timeline: 1,
  epoch: 2,
  revision: 3,
  digest: digestOfBytes(BUNDLE),
  sizeBytes: BUNDLE.length,
  signature: random.bytes(64),
}

function serviceOf(clock = new VirtualClock()) {
  const groupKeys = () => [{ group: 'db', key: new Uint8Array(32) }, groupKey]
  const proofOf = (group: string) => (group === 'web' ? PROOF : undefined)
  const readBundle = async () => BUNDLE
  return createPeerService({ groupKeys, proofOf, readBundle, clock, random, logger: silentLogger })
}

test('a request decrypts only with its group key, and never if it was altered', async t => {
  const question = sealRequest(groupKey, { ask: 'bundle', digest: PROOF.digest }, random)
  t.like(openRequest(question.payload, [groupKey]), { group: 'web', question: question.question })
  t.is(openRequest(question.payload, [{ ...groupKey, key: random.bytes(32) }]), undefined)
  const service = serviceOf()
  await fc.assert(
    fc.property(fc.nat(question.payload.length * 8 - 1), bit => {
      const altered = Uint8Array.from(question.payload)
      altered[bit >> 3] = (altered[bit >> 3] ?? 0) ^ (1 << (bit & 7))
      return openRequest(altered, [groupKey]) === undefined
    }),
  )
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 200 }), bytes => openRequest(bytes, [groupKey]) === undefined),
  )
  for await (const _ of service.answer(random.bytes(90))) t.fail('a malformed request got a response')
})

test('a signed revision round-trips, and a chunk is valid only for its request and position', async t => {
  t.deepEqual(decodeProof(encodeProof(PROOF)), PROOF)
  const question = sealRequest(groupKey, { ask: 'proof' }, random)
  const pieces: Uint8Array[] = []
  for await (const piece of serviceOf().answer(question.payload)) pieces.push(piece)
  const [piece] = pieces
  if (piece === undefined) return t.fail()
  t.is(pieces.length, 1)
  t.deepEqual(decodeProof(openChunk(question, 0, piece)), PROOF)
  const other = sealRequest(groupKey, { ask: 'proof' }, random)
  for (const [of, index] of [
    [question, 1],
    [other, 0],
    [{ ...question, group: 'db' }, 0],
  ] as const)
    t.throws(() => openChunk(of, index, piece), { code: 'KONOR_AGENT_BAD_PEER' })
})

test('concurrent transfers and their rate are bounded, and an abandoned transfer frees its slot', async t => {
  const clock = new VirtualClock()
  const service = serviceOf(clock)
  const ask = () => {
    const question = sealRequest(groupKey, { ask: 'bundle', digest: PROOF.digest }, random)
    return service.answer(question.payload)[Symbol.asyncIterator]()
  }
  const answers = Array.from({ length: TRANSFERS_OUT_MAX }, ask)
  const first = answers.map(answer => answer.next())
  t.is((await ask().next()).done, true)
  let begun = 0
  for (const piece of first) void piece.then(({ done }) => (begun += done === true ? 0 : 1))
  await pollUntil('the first piece is sent immediately', () => begun === 1)
  clock.advanceBy((PEER_CHUNK_BYTES / SERVED_BYTES_PER_SECOND) * 1_000)
  await pollUntil('the next piece is sent in turn', () => begun === TRANSFERS_OUT_MAX)
  await answers[0]?.return?.()
  let isServed = false
  void ask()
    .next()
    .then(({ done }) => (isServed = done !== true))
  await pollUntil('there is room again', () => {
    clock.advanceBy(1_000)
    return isServed
  })
  t.is(service.stats.bundlesServed, 0)
})
