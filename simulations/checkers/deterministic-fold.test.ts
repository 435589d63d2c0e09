import test from 'ava'
import { evidenceOf, journalOf } from './evidence.test.kit.ts'
import { deterministicFold } from './deterministic-fold.ts'

test('detects outputs and sampled states that a replay does not reproduce', t => {
  // No input produces this output.
  const records = journalOf([[], [['leader.claimed', { timeline: 1, epoch: 1 }]]])
  t.regex(deterministicFold(evidenceOf({ records }))[0]?.what ?? '', /produced different outputs/)
  const empty = journalOf([[], []])
  const hash = empty[0]?.record.hash
  const seen = (seq: number, recordHash = hash) => [{ central: 'central', seq, recordHash, digest: 'other' }]
  t.deepEqual(deterministicFold(evidenceOf({ records: empty })), [])
  t.is(deterministicFold(evidenceOf({ records: empty, states: seen(1) })).length, 1)
  t.is(
    deterministicFold(evidenceOf({ records: empty, states: seen(1, 'of a record that is gone' as never) }))
      .length,
    0,
  )
  t.is(
    deterministicFold(
      evidenceOf({ records: empty, states: [{ ...seen(9)[0], recordHash: undefined }] as never }),
    ).length,
    1,
  )
})
