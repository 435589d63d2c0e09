import test from 'ava'
import { KernelState } from '../../runtime/core/kernel/kernel-state.ts'
import { exceededLimits, noDamageUsed, intactHashChain } from './bounds-and-damage.ts'
import { CLAIM, evidenceOf, journalOf } from './evidence.test.kit.ts'

const promises = (given: Parameters<typeof evidenceOf>[0]) =>
  [...intactHashChain(evidenceOf(given)), ...noDamageUsed(evidenceOf(given))].map(({ promise }) => promise)

test('detects a missing record and a modified record', t => {
  const records = journalOf(CLAIM, [[], []], [[], []])
  t.deepEqual(promises({ records }), [])
  t.deepEqual(promises({ records: records.toSpliced(1, 1) }), [12])
  const changed = { ...records[2], record: { ...records[2]?.record, payload: new Uint8Array([0]) } } as never
  t.deepEqual(promises({ records: records.toSpliced(2, 1, changed) }), [12])
})

test('allows a failed start on a journal conflict, but not on corruption or divergence', t => {
  const failed = (code: string | undefined) => [{ atMs: 1_500, code, what: 'it says why' }]
  t.deepEqual(promises({ failures: failed('KONOR_JOURNAL_CONFLICT') }), [])
  for (const code of ['KONOR_JOURNAL_CORRUPT', 'KONOR_KERNEL_DIVERGED', undefined])
    t.deepEqual(promises({ failures: failed(code) }), [12])
})

test('detects a state that exceeds a limit', t => {
  const state = new KernelState()
  t.deepEqual(exceededLimits(state), [])
  const full = Object.assign(Object.create(state), { effectCount: () => 1_000_000 }) as KernelState
  t.regex(exceededLimits(Object.assign(state, full))[0]?.what ?? '', /OUTBOX_MAX/)
})
