import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
import { decodeCbor } from '../../actors/domain/canonical/decode-cbor.ts'
import { encodeCanonical } from '../../actors/domain/canonical/encode-canonical.ts'
import { noFaults } from '../../runtime/lib/ports/fault-points.ts'
import { silentLogger } from '../../runtime/lib/ports/logger.ts'
import { VirtualClock } from '../../runtime/lib/ports/virtual-clock.ts'
import { FRAME_HEADER_BYTES, frameOf } from './frame.ts'
import { ServedStates } from './served-states.ts'
import { ProcessSession } from './session.ts'
import { IDLE_PING_MS } from './socket-limits.ts'
import { MemoryGroups } from './memory-groups.test.kit.ts'

/** One frame of the example session in the reference. */
export interface GoldenFrame {
  readonly from: 'process' | 'agent'
  readonly message: CborValue
  readonly hex: string
}

const GROUP = 'payments-prod'
const FIRST = { 'api-version': '2024-01-01', 'rate-limit': 1000, ratio: 0.5, tags: ['a', true, null] }
const SECOND = { ...FIRST, 'rate-limit': 2000 }
const STALE_SINCE_MS = 1_735_689_600_000

/**
 * Records the exact bytes of a complete session between a process and a real `ProcessSession`. Clients in other
 * languages are tested against them.
 */
export function goldenFrames(): GoldenFrame[] {
  const frames: GoldenFrame[] = []
  const clock = new VirtualClock()
  const groups = new MemoryGroups().join(GROUP)
  groups.activate(GROUP, FIRST)
  const note = (from: GoldenFrame['from'], frame: Uint8Array): void => {
    const message = decodeCbor(frame.subarray(FRAME_HEADER_BYTES))
    frames.push({ from, message, hex: Buffer.from(frame).toString('hex') })
  }
  const take = (frame: Uint8Array): void => note('agent', frame)
  const session = new ProcessSession(
    {
      service: groups,
      states: new ServedStates(groups),
      clock,
      logger: silentLogger,
      faults: noFaults,
      holders: new Map(),
      buffered: { bytes: 0 },
    },
    { queuedBytes: 0, send: take, abort: take, end: () => undefined },
  )
  const send = (message: CborValue): void => {
    const frame = frameOf(encodeCanonical(message))
    note('process', frame)
    session.receive(frame)
  }
  const acknowledge = (id: number, activation: number, phase: string): void =>
    send({ id, op: 'ack', group: GROUP, activation, phase, outcome: 'ok' })

  const groupsOfHello = [{ group: GROUP }]
  const who = { process: 'billing', instance: '7f3a', pid: 4242 }
  send({ id: 1, op: 'hello', protocol: [1, 1], ...who, groups: groupsOfHello, prepare: true })
  acknowledge(2, 1, 'applied')
  send({ id: 3, op: 'get', group: GROUP, key: 'rate-limit' })
  send({ id: 4, op: 'get', group: GROUP, key: 'missing' })
  send({ id: 5, op: 'snapshot', group: GROUP })
  groups.prepare(GROUP, SECOND)
  acknowledge(6, 2, 'prepare')
  groups.activate(GROUP, SECOND)
  send({
    id: 7,
    op: 'ack',
    group: GROUP,
    activation: 2,
    phase: 'applied',
    outcome: 'rejected',
    reason: 'too many',
  })
  acknowledge(8, 1, 'applied')
  groups.setStale(GROUP, STALE_SINCE_MS)
  groups.setStale(GROUP, undefined)
  clock.advanceBy(IDLE_PING_MS)
  session.sweep(clock.monotonicMs())
  send({ id: 9, op: 'ping' })
  send({ id: 10, op: 'get', group: 'elsewhere', key: 'rate-limit' })
  send({ id: 11, op: 'report', group: GROUP, metrics: { errorRate: 0.25, latencyMs: 12 } })
  send({ id: 12, op: 'bye' })
  return frames
}

/** Renders the session as Markdown. */
export function renderGoldenFrames(frames: readonly GoldenFrame[]): string {
  return frames
    .map(({ from, message, hex }, index) => {
      const lines = hex.match(/.{1,100}/g) ?? []
      return `${index + 1}. ${from} → ${JSON.stringify(message, asShown)}\n\n\`\`\`hex\n${lines.join('\n')}\n\`\`\`\n`
    })
    .join('\n')
}

/** JSON has no byte strings, so they use the diagnostic notation of RFC 8949, section 8. */
function asShown(_key: string, value: unknown): unknown {
  return value instanceof Uint8Array ? `h'${Buffer.from(value).toString('hex')}'` : value
}
