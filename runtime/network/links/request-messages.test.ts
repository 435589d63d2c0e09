import test from 'ava'
import * as fc from 'fast-check'
import { DURATION_BUCKETS } from '../../../actors/domain/durations.ts'
import {
  REQUEST_PROCESSES_MAX,
  REQUEST_SLOTS_MAX,
  REQUESTS_PER_SLOT_MAX,
} from '../../../actors/domain/request-counts.ts'
import { decodeAgentMessage, encodeAgentMessage } from './link-codec.ts'
import { LINK_MESSAGE_BYTES_MAX } from './link.ts'
import { packCounts, unpackCounts } from '../../../actors/domain/packed-counts.ts'
import type { RequestsAnswer } from './protocol.ts'

const count = fc.oneof(fc.constant(0), fc.nat(300), fc.integer({ min: 0, max: REQUESTS_PER_SLOT_MAX }))
const lists = fc.array(fc.array(count, { maxLength: DURATION_BUCKETS }), { maxLength: 5 })
const answerOf = (fields: Partial<RequestsAnswer>): RequestsAnswer => ({
  t: 'requests',
  n: 1,
  candidateMs: null,
  processes: [],
  ...fields,
})

test('durations and named work survive the link', async t => {
  await fc.assert(
    fc.property(lists, lists, (recent, other) => {
      const answer = answerOf({
        processes: [
          { process: 'app', recent: [], baseline: [], durations: { recent, baseline: [], minutes: other } },
        ],
        work: [{ process: 'app', names: other.map((counts, index) => ({ name: `job ${index}`, counts })) }],
      })
      t.deepEqual(decodeAgentMessage(encodeAgentMessage(answer)), answer)
    }),
  )
})

test('any bytes unpack within the limits, or not at all', async t => {
  t.is(unpackCounts(packCounts([[1, 2, 3]]), 1, 2), undefined)
  t.is(unpackCounts(packCounts([[1], [1]]), 1, 2), undefined)
  t.is(unpackCounts(packCounts([[300]]).slice(0, -1), 1, 2), undefined)
  await fc.assert(
    fc.property(fc.uint8Array(), bytes =>
      (unpackCounts(bytes, 3, 200) ?? []).flat().every(one => one <= REQUESTS_PER_SLOT_MAX),
    ),
  )
})

test('an answer that would be too large keeps its counts, and omits some durations', t => {
  const slots = Array.from({ length: REQUEST_SLOTS_MAX }, () =>
    Array.from({ length: DURATION_BUCKETS }, () => 100_000),
  )
  const process = { process: 'app', recent: [], baseline: [], durations: { recent: slots, baseline: slots } }
  const bytes = encodeAgentMessage(
    answerOf({ processes: Array.from({ length: REQUEST_PROCESSES_MAX }, () => process) }),
  )
  t.true(bytes.length < LINK_MESSAGE_BYTES_MAX / 3)
  t.like(decodeAgentMessage(bytes), { processes: { length: REQUEST_PROCESSES_MAX, 0: process } })
})
