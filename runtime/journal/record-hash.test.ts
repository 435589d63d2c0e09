import test from 'ava'
import { assert, constantFrom, integer, nat, property } from 'fast-check'
import { encodeCanonical } from '../../actors/domain/canonical/encode-canonical.ts'
import type { JournalRecord } from './journal.ts'
import { chainRecords, GENESIS, linkProblem, recordHash } from './record-hash.ts'
import { sampleDraft, sampleDrafts } from './sample-records.test.kit.ts'

// Golden values, confirmed by an independent implementation in another language. Changing one makes every existing
// journal unreadable and requires a new format version.
const golden = [
  {
    draft: { id: '01J00000000000000000000000', timeline: 1, epoch: 1, timeMs: 0, wallMs: 1_700_000_000_000 },
    payload: [],
    outputs: [],
    hash: '465d3f82208c1ce3ec855cacf35395d61f262ca7414a3f3ef24d076a387dc527',
  },
  {
    draft: { id: 'é 漢', timeline: 1, epoch: 2, timeMs: 12.5, wallMs: 1_700_000_000_012 },
    payload: [{ type: 'DECLARED', path: '/teams/payments', entries: { 'rate-limit': 1000 } }],
    outputs: [{ type: 'JOB_ACCEPTED', job: 'job/1' }],
    hash: '53f4a09f077b20be5fd67454a2bee3fc218e822cc4beb41523c652a617a5153b',
  },
  {
    draft: { id: 'z', timeline: 3, epoch: 9, timeMs: 9_007_199_254_740_991, wallMs: 0.1 },
    payload: ['x'.repeat(100)],
    outputs: [null, true, -1],
    hash: '3dc28a9f7850c3a72e6be1d24f022e02f5a8b940ec1d6807c25483375eaad130',
  },
]

test('the golden records have the expected hash chain', t => {
  const drafts = golden.map(({ draft, payload, outputs }) => ({
    ...draft,
    payload: encodeCanonical(payload),
    outputs: encodeCanonical(outputs),
  }))
  const hashes: string[] = chainRecords(GENESIS, drafts).map(record => record.hash)
  t.deepEqual(
    hashes,
    golden.map(({ hash }) => hash),
  )
})

test('a chained record links to its predecessor, and any change to it is detected', t => {
  const [first, second, third] = chainRecords(GENESIS, sampleDrafts(1, 3)) as [
    JournalRecord,
    JournalRecord,
    JournalRecord,
  ]
  t.is(linkProblem(GENESIS, first), undefined)
  t.is(linkProblem(first, second), undefined)
  t.regex(linkProblem(first, third) ?? '', /record 2 is missing/)
  t.regex(linkProblem(second, first) ?? '', /record 3 is missing/)
  const changes: Partial<JournalRecord>[] = [
    { id: 'other' },
    { timeline: 2 },
    { epoch: 2 },
    { timeMs: 2.25 },
    { wallMs: 5 },
    { payload: Uint8Array.of(1) },
    { outputs: Uint8Array.of(1) },
    { hash: first.hash },
  ]
  for (const change of changes)
    t.regex(linkProblem(first, { ...second, ...change }) ?? '', /does not match its hash/)
  t.regex(linkProblem(first, { ...second, prevHash: second.hash }) ?? '', /does not link/)
})

test('detects a decreasing timeline, epoch or time even with a valid hash', t => {
  const before = sampleDraft(1, { timeline: 2, epoch: 2, timeMs: 2 })
  for (const [field, pattern] of [
    ['timeline', /earlier timeline/],
    ['epoch', /earlier epoch/],
    ['timeMs', /earlier journal time/],
  ] as const) {
    const [first, second] = chainRecords(GENESIS, [before, { ...before, id: 'b', [field]: 1 }])
    t.regex((first && second && linkProblem(first, second)) ?? '', pattern)
  }
})

test('the hash covers every bit of the payload and outputs', async t => {
  const [record] = chainRecords(GENESIS, [sampleDraft(1)]) as [JournalRecord]
  const field = constantFrom<'payload' | 'outputs'>('payload', 'outputs')
  const everyBit = property(field, nat(), integer({ min: 0, max: 7 }), (field, at, bit) => {
    const bytes = record[field].slice()
    const index = at % bytes.length
    bytes[index] = (bytes[index] ?? 0) ^ (1 << bit)
    return recordHash({ ...record, [field]: bytes }) !== record.hash
  })
  await t.notThrowsAsync(assert(everyBit))
})
