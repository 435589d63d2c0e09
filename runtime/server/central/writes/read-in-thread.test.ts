import test from 'ava'
import { createThreadReader, READS_WAITING_MAX } from './read-in-thread.ts'
import { KINDS } from '../../../kinds.ts'

test('large manifests are parsed one at a time, and rejected when the queue is full', async t => {
  const begun: (() => void)[] = []
  const read = createThreadReader(KINDS, () => new Promise(resolve => begun.push(() => resolve([]))))
  const large = [{ file: 'large.yaml', text: '#'.repeat(300_000) }]
  const waiting = Array.from({ length: READS_WAITING_MAX + 1 }, () => read(large))
  await t.throwsAsync(read(large), { code: 'KONOR_ENGINE_QUEUE_FULL' })
  const text =
    '{ apiVersion: konorkestra/v1, kind: ConfigSet, metadata: { path: /a }, spec: { entries: {} } }'
  t.like(await read([{ file: 'small.yaml', text }]), [{ kind: 'ConfigSet' }], 'small ones do not wait')
  for (const reading of waiting) {
    await Promise.resolve()
    t.is(begun.length, 1)
    begun.pop()?.()
    await reading
  }
  const again = read(large)
  await Promise.resolve()
  begun.pop()?.()
  t.deepEqual(await again, [])
})
