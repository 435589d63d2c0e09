import { Duplex } from 'node:stream'
import { mock } from 'node:test'
import test from 'ava'
import * as fc from 'fast-check'
import { FrameGuard, GuardedSocket } from './guarded-socket.ts'
import { LINK_MESSAGE_BYTES_MAX } from './link.ts'

const TIMEOUT_MS = 30_000
const CHUNK = 1_000

class Wire extends Duplex {
  override _read(): void {}
  setNoDelay(): void {}
  destroySoon(): void {}
}

function frame(length: number): Buffer {
  const bytes = Buffer.alloc(3 + length)
  bytes.writeUIntLE(length, 0, 3)
  return bytes
}

test('times each equal-length chunk on a slow connection separately, and rejects a stalled one', t => {
  const refused: string[] = []
  const wire = new Wire()
  // No other code runs until the timers are restored.
  mock.timers.enable({ apis: ['setTimeout'] })
  try {
    const socket = new GuardedSocket(wire, {
      isInitiator: false,
      budget: { usedBytes: 0, maxBytes: 1_000_000 },
      frameTimeoutMs: TIMEOUT_MS,
      events: {
        onFrameSent() {},
        onRefused: ({ code }) => refused.push(code),
        onSocketError() {},
        onEndedEarly() {},
        onClosed() {},
      },
    })
    wire.emit('data', Buffer.concat([frame(96), frame(56), frame(CHUNK).subarray(0, 100)]))
    const endAndBegin = Buffer.concat([frame(CHUNK).subarray(100), frame(CHUNK).subarray(0, 100)])
    for (let chunk = 0; chunk < 5; chunk++) {
      mock.timers.tick(TIMEOUT_MS - 1)
      wire.emit('data', endAndBegin)
    }
    t.deepEqual([refused, socket.queuedBytes], [[], 0])
    mock.timers.tick(TIMEOUT_MS)
    t.deepEqual(refused, ['KONOR_LINK_STALLED'])
  } finally {
    mock.timers.reset()
  }
})

const REQUEST = 96
const ANSWER = 48
const STREAM_HEADER = 56

function frames(...lengths: readonly number[]): Uint8Array {
  return Buffer.concat(
    lengths.map(length => {
      const frame = Buffer.alloc(3 + length)
      frame.writeUIntLE(length, 0, 3)
      return frame
    }),
  )
}

/** Feeds `bytes` split by `cuts`, and returns the first error code. */
function feed(guard: FrameGuard, bytes: Uint8Array, cuts: readonly number[]): string | undefined {
  let at = 0
  for (const size of [...cuts, bytes.length]) {
    const refused = guard.refuse(bytes.subarray(at, at + size))
    if (refused !== undefined) return refused.code
    at += size
  }
  return undefined
}

const cuts = fc.array(fc.integer({ min: 1, max: 200 }), { maxLength: 50 })

test('a valid stream passes regardless of how it is split', async t => {
  const lengths = fc.array(fc.integer({ min: 18, max: 2_000 }), { maxLength: 8 })
  await fc.assert(
    fc.property(fc.boolean(), lengths, cuts, (fromInitiator, lengths, cuts) => {
      const guard = new FrameGuard(fromInitiator)
      const bytes = frames(fromInitiator ? REQUEST : ANSWER, STREAM_HEADER, ...lengths)
      t.is(feed(guard, bytes, cuts), undefined)
      t.true(guard.atBoundary)
      t.is(guard.unfinishedBytes, 0)
      t.is(guard.frames, 2 + lengths.length)
    }),
  )
})

test('the error for an invalid stream does not depend on how it is split', async t => {
  const length = fc.oneof(fc.constantFrom(0, 1, 17, 18, ANSWER, STREAM_HEADER, REQUEST), fc.nat(300))
  await fc.assert(
    fc.property(fc.boolean(), fc.array(length, { maxLength: 6 }), cuts, (fromInitiator, lengths, cuts) => {
      const bytes = frames(...lengths)
      t.is(feed(new FrameGuard(fromInitiator), bytes, cuts), feed(new FrameGuard(fromInitiator), bytes, []))
    }),
  )
})

test('validates a length from its three header bytes only', t => {
  const header = (length: number) => frames(length).subarray(0, 3)
  t.is(feed(new FrameGuard(true), header(0xffffff), []), 'KONOR_LINK_MALFORMED')
  t.is(feed(new FrameGuard(true), Buffer.from('GET / HTTP/1.1'), []), 'KONOR_LINK_MALFORMED')
  t.is(feed(new FrameGuard(false), header(49), []), 'KONOR_LINK_MALFORMED')
  const shaken = () => {
    const guard = new FrameGuard(true)
    t.is(feed(guard, frames(REQUEST, STREAM_HEADER), []), undefined)
    return guard
  }
  t.is(feed(shaken(), header(17), []), 'KONOR_LINK_MALFORMED')
  t.is(feed(shaken(), header(LINK_MESSAGE_BYTES_MAX + 19), []), 'KONOR_LINK_OVERSIZED')
  const largest = shaken()
  t.is(feed(largest, header(LINK_MESSAGE_BYTES_MAX + 18), []), undefined)
  t.is(largest.unfinishedBytes, LINK_MESSAGE_BYTES_MAX + 18)
  t.false(largest.atBoundary)
})
