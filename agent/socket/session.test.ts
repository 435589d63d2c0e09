import test from 'ava'
import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
import { decodeCbor } from '../../actors/domain/canonical/decode-cbor.ts'
import { encodeCanonical } from '../../actors/domain/canonical/encode-canonical.ts'
import { silentLogger } from '../../runtime/lib/ports/logger.ts'
import { VirtualClock } from '../../runtime/lib/ports/virtual-clock.ts'
import { FRAME_HEADER_BYTES, frameOf } from './frame.ts'
import { ServedStates } from './served-states.ts'
import { ProcessSession } from './session.ts'
import {
  BUFFERED_TOTAL_MAX_BYTES,
  FRAME_TIMEOUT_MS,
  HELLO_TIMEOUT_MS,
  IDLE_PING_MS,
} from './socket-limits.ts'
import { MemoryGroups } from './memory-groups.test.kit.ts'

type Fields = Readonly<Record<string, CborValue>>

/** Creates a session without a network, on a virtual clock. */
function setup() {
  const clock = new VirtualClock()
  const groups = new MemoryGroups().join('g')
  const sent: Fields[] = []
  const take = (frame: Uint8Array): void => {
    sent.push(decodeCbor(frame.subarray(FRAME_HEADER_BYTES)) as Fields)
  }
  const channel = { queuedBytes: 0, send: take, abort: take, end: () => undefined }
  let faulty = false
  const faults = {
    hit: (): void => {
      if (faulty) throw new Error('struck')
    },
  }
  const buffered = { bytes: 0 }
  const states = new ServedStates(groups)
  const context = {
    service: groups,
    states,
    clock,
    logger: silentLogger,
    faults,
    holders: new Map(),
    buffered,
  }
  const session = new ProcessSession(context, channel)
  const send = (message: CborValue): void => session.receive(frameOf(encodeCanonical(message)))
  const pass = (ms: number): number => {
    clock.advanceBy(ms)
    return session.sweep(clock.monotonicMs())
  }
  const hello = (): void =>
    send({
      id: 1,
      op: 'hello',
      protocol: [1, 1],
      process: 'p',
      instance: 'i',
      pid: 1,
      groups: [{ group: 'g' }],
    })
  const injectFault = (): void => void (faulty = true)
  return { groups, sent, session, channel, buffered, say: send, pass, hello, strike: injectFault }
}

test('a connection without hello times out', t => {
  const { sent, pass, session } = setup()
  t.is(pass(0), HELLO_TIMEOUT_MS)
  pass(HELLO_TIMEOUT_MS - 1)
  t.false(session.closed)
  t.is(pass(1), Infinity)
  t.true(session.closed)
  t.like(sent[0], { id: null, ok: false, error: { code: 'KONOR_SOCKET_HELLO_TIMEOUT' } })
})

test('a started frame times out even if its bytes keep trickling in', t => {
  const { sent, pass, hello, session } = setup()
  hello()
  for (let sentMs = 0; sentMs < FRAME_TIMEOUT_MS; sentMs += 1_000) {
    t.false(session.closed)
    session.receive(Uint8Array.of(0))
    pass(1_000)
    // Four zeroes would be an empty frame.
    if (sentMs === 0) session.receive(Uint8Array.of(1))
  }
  pass(1_000)
  t.like(sent.at(-1), { ok: false, error: { code: 'KONOR_SOCKET_FRAME_TIMEOUT' } })
})

test('an idle process is pinged and not disconnected', t => {
  const { sent, pass, hello, session } = setup()
  hello()
  pass(IDLE_PING_MS - 1)
  t.is(sent.length, 1)
  pass(1)
  pass(1)
  t.deepEqual(sent.slice(1), [{ event: 'ping' }])
  pass(100 * IDLE_PING_MS)
  t.is(sent.length, 3)
  t.false(session.closed)
})

test('the next sweep is scheduled for the earliest deadline and no sooner', t => {
  const { pass, hello, session, sent } = setup()
  hello()
  t.is(pass(0), IDLE_PING_MS)
  pass(IDLE_PING_MS - 1_000)
  session.receive(Uint8Array.of(0))
  // The started frame times out after the sweep that is already scheduled.
  t.is(pass(1_000), 2 * IDLE_PING_MS - 1_000)
  t.is(pass(IDLE_PING_MS - 1_000), 3 * IDLE_PING_MS - 1_000)
  t.deepEqual(sent.slice(1), [{ event: 'ping' }])
  t.is(pass(IDLE_PING_MS), Infinity)
  t.like(sent.at(-1), { ok: false, error: { code: 'KONOR_SOCKET_FRAME_TIMEOUT' } })
})

test('an undeliverable event closes its connection and the group continues', t => {
  const { groups, sent, hello, session, strike: injectFault } = setup()
  hello()
  injectFault()
  t.notThrows(() => groups.activate('g', { a: 1 }))
  t.true(session.closed)
  t.like(sent.at(-1), { ok: false, error: { code: 'KONOR_SOCKET_INTERNAL' } })
  t.is(groups.count('disconnected'), 1)
})

test('exceeding the total buffer limit closes the connection that grew', t => {
  const { sent, hello, buffered, session } = setup()
  hello()
  buffered.bytes = BUFFERED_TOTAL_MAX_BYTES
  session.receive(Uint8Array.of(0))
  t.like(sent.at(-1), { ok: false, error: { code: 'KONOR_SOCKET_BUFFERS_FULL' } })
  t.is(buffered.bytes, BUFFERED_TOTAL_MAX_BYTES)
})

test('a group service failure during hello returns an error and closes the connection', t => {
  const { groups, sent, say: send, hello, session } = setup()
  groups.register = () => {
    throw new TypeError('broken')
  }
  hello()
  t.like(sent, [{ id: 1, ok: false, error: { code: 'KONOR_SOCKET_INTERNAL' } }])
  t.true(session.closed)
  send({ id: 2, op: 'ping' })
  t.is(sent.length, 1)
})
