import test from 'ava'
import { throwsCode } from './throws-code.test.kit.ts'
import { OPERATIONS_WAITING_MAX, OperationQueue } from './operation-queue.ts'

test('runs operations sequentially in order, even if one fails', async t => {
  const queue = new OperationQueue()
  const seen: string[] = []
  const slow = queue.run(async () => {
    seen.push('slow begins')
    await new Promise(resolve => setImmediate(resolve))
    seen.push('slow ends')
  })
  const failing = queue.run(async () => {
    seen.push('failing')
    throw new Error('its own')
  })
  const last = queue.run(async () => seen.push('last'))
  await t.throwsAsync(failing, { message: 'its own' })
  await slow
  await last
  t.deepEqual(seen, ['slow begins', 'slow ends', 'failing', 'last'])
})

test('rejects an operation immediately when the queue is full, and accepts it after draining', async t => {
  const queue = new OperationQueue()
  let open = (): void => {}
  const latch = new Promise<void>(resolve => {
    open = resolve
  })
  const waiting = Array.from({ length: OPERATIONS_WAITING_MAX }, () => queue.run(() => latch))
  await throwsCode(
    t,
    'KONOR_JOURNAL_BUSY',
    queue.run(async () => {}),
  )
  open()
  await Promise.all(waiting)
  t.is(await queue.run(async () => 'taken'), 'taken')
})

test('close waits for queued operations, rejects new ones and is idempotent', async t => {
  const queue = new OperationQueue()
  const seen: string[] = []
  const taken = queue.run(async () => seen.push('taken'))
  const closing = queue.close(async () => {
    seen.push('closed')
  })
  const again = queue.close(async () => {
    seen.push('never')
  })
  await throwsCode(
    t,
    'KONOR_JOURNAL_CLOSED',
    queue.run(async () => {}),
  )
  await Promise.all([taken, closing, again])
  t.deepEqual(seen, ['taken', 'closed'])
})
