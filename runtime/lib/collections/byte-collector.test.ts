import test from 'ava'
import { ByteCollector } from './byte-collector.ts'

test('a collector returns its chunks in order, and holds at most twice their size', t => {
  const collector = new ByteCollector()
  t.is(collector.bytes.length, 0)
  const chunks = [...Array.from({ length: 5_000 }, (_, at) => Buffer.of(at % 251)), Buffer.alloc(20_000, 7)]
  for (const chunk of chunks) collector.add(chunk)
  collector.add(Buffer.of(1))
  t.true(collector.bytes.equals(Buffer.concat([...chunks, Buffer.of(1)])))
  t.true(collector.bytes.buffer.byteLength <= 2 * collector.bytes.length)
})
