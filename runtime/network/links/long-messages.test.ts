import test from 'ava'
import { LINK_CHUNK_BYTES } from './link.ts'
import { LONG_MESSAGE_BYTES_MAX, LongMessages } from './long-messages.ts'

test('long messages arrive intact and in order, one piece at a time, and a newer one replaces a waiting one', t => {
  const wire: (() => void)[] = []
  const received: Uint8Array[] = []
  const from: LongMessages = new LongMessages(piece =>
    wire.push(() => received.push(...[to.take(piece) ?? []].flat())),
  )
  const to: LongMessages = new LongMessages(taken => wire.push(() => from.take(taken)))
  const long = Buffer.alloc(2 * LINK_CHUNK_BYTES + 1, 'abc')
  from.send('a', () => long)
  from.send('b', () => Buffer.from('old'))
  from.send('c', () => Buffer.alloc(0))
  from.send('b', () => Buffer.from('new'))
  while (wire.length === 1) wire.pop()?.()
  t.deepEqual(received, [long, Buffer.from('new'), Buffer.alloc(0)])
})

test('rejects an endless message at the size limit', t => {
  const to = new LongMessages(() => undefined)
  const piece = { t: 'piece', bytes: new Uint8Array(LINK_CHUNK_BYTES), isLast: false } as const
  for (let sent = 0; sent < LONG_MESSAGE_BYTES_MAX; sent += LINK_CHUNK_BYTES) to.take(piece)
  t.throws(() => to.take(piece), { code: 'KONOR_LINK_OVERSIZED' })
})

test("unexpected acknowledgements and small pieces count against the link's rate limit", t => {
  const long = new LongMessages(() => undefined)
  t.false(long.isFlowControlled({ t: 'piece-taken' }))
  t.false(long.isFlowControlled({ t: 'piece', bytes: new Uint8Array(1), isLast: false }))
  long.send('a', () => new Uint8Array(1))
  t.true(long.isFlowControlled({ t: 'piece-taken' }))
})
