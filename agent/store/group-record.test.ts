import test from 'ava'
import { digestOf } from '../../actors/domain/canonical/digest.ts'
import { emptyRecord, generationsOf, type HeldGeneration } from './group-record.ts'

test('generations needed for a restart or a fallback are retained even if no longer desired', t => {
  const held = (revision: number): HeldGeneration => ({
    revision,
    digest: digestOf(revision),
    sizeBytes: 1,
    timeline: 1,
  })
  const [previous, good, rejected] = [held(1), held(2), held(3)]
  const active = { ...rejected, activation: 7, outcome: 'rejected' as const }
  const record = { ...emptyRecord('web', 7), active, good, previous, committed: rejected }
  const kept = new Set(generationsOf(record).map(({ revision }) => revision))
  t.deepEqual(
    [...kept].toSorted((a, b) => a - b),
    [1, 2, 3],
  )
  t.deepEqual(generationsOf(emptyRecord('web')), [])
})
