import test from 'ava'
import { effectsOnce } from './effects-once.ts'
import { evidenceOf, journalOf } from './evidence.test.kit.ts'

const settled = (key: string, event: object) => ['effect', { key, event }] as const

test('an effect may settle again only with the same result', t => {
  const violations = (...results: object[]) => {
    const records = journalOf(...results.map(result => [[settled('e1', result)], []] as const))
    return effectsOnce(evidenceOf({ records })).length
  }
  t.is(violations({ ok: 1 }, { ok: 1 }), 0)
  t.is(violations({ ok: 1 }, { ok: 2 }), 1)
})

test('a delivery may repeat only after a lookup finds it absent, and only with the same body', t => {
  const deliver = (absences: readonly string[], ...bodies: string[]) => {
    const received = bodies.map(body => ({ atMs: 0, delivery: 'd', body }))
    return effectsOnce(evidenceOf({ received, absences })).length
  }
  t.is(deliver([], 'x'), 0)
  t.is(deliver([], 'x', 'x'), 1)
  t.is(deliver(['d'], 'x', 'x'), 0)
  t.is(deliver(['d'], 'x', 'y'), 1)
})

test('a request creates one job, and a different request cannot reuse its idempotency key', t => {
  const judge = (jobs: (string | undefined)[], other: string | undefined) =>
    effectsOnce(evidenceOf({ repetitions: [{ operationId: 'd1', jobs, refusals: [], other }] })).length
  t.is(judge(['j1', 'j1'], 'KONOR_ENGINE_IDEMPOTENCY_REUSED'), 0)
  t.is(judge([undefined, undefined], undefined), 0)
  t.is(judge(['j1', 'j2'], 'KONOR_ENGINE_IDEMPOTENCY_REUSED'), 1)
  t.is(judge(['j1', undefined], undefined), 1)
})

test('a retried request may create a second job only if a restore discarded the first', t => {
  const lost = journalOf([[], [['job.accepted', { job: 'j1' }]]])
  const restores = [{ atMs: 30, keptMs: 5, keptSeq: 0, lost }]
  const judge = (jobs: string[], other: string | undefined) =>
    effectsOnce(evidenceOf({ restores, repetitions: [{ operationId: 'd1', jobs, refusals: [], other }] }))
      .length
  t.is(judge(['j1', 'j2'], 'KONOR_ENGINE_IDEMPOTENCY_REUSED'), 0)
  t.is(judge(['j1', 'j1'], undefined), 0)
  t.is(judge(['j2', 'j3'], 'KONOR_ENGINE_IDEMPOTENCY_REUSED'), 1)
  t.is(judge(['j2', 'j2'], undefined), 1)
})
