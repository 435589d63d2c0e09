import test from 'ava'
import { digestOf } from '../../../actors/domain/canonical/digest.ts'
import type { HistoryView } from '../../core/contract/views.ts'
import { renderHistory } from './history-text.ts'

const IO = { paint: (_: unknown, text: string) => text, masksDiffs: true }

test('a long reason widens the history only with -o wide', t => {
  const reason = `the process crashed: ${'x'.repeat(600)}`
  const version: HistoryView = {
    path: '/shop',
    version: 2,
    digest: digestOf({}),
    keys: 1,
    sizeBytes: 1,
    deleted: false,
    at: '2026-01-01T00:00:00.000Z',
    by: 'key/ana',
    job: 'J',
    outcome: { state: 'failed', reason, groups: [] },
  }
  t.regex(renderHistory([version], false, IO), /failed: the process crashed: x{38}…$/m)
  t.true(renderHistory([version], true, IO).includes(reason))
})
