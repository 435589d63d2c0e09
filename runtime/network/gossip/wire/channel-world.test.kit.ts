import { SeededRandom } from '../../../lib/ports/seeded-random.ts'
import type { Message, NackMessage, PingMessage } from '../core/messages.ts'
import { createKeyring, type Keyring } from './keyring.ts'
import { createMemberIdentity, type MemberIdentity } from './member-identity.ts'
import { decodeBody, encodeBody, type Handshake, type PacketBody } from './packet-body.ts'
import { PacketChannel, type ReceiveResult } from './packet-channel.ts'
import { openPacket, packetKeyOf, readHeader, sealPacket } from './packet-cipher.ts'
import { WIRE_VERSION } from './wire-limits.ts'

export const CLUSTER = 'c-test'
export const GROUP_KEY = new SeededRandom('group key').bytes(32)
/** More packets than any test station encrypts. */
const COUNTER_BEFORE = 10_000
export const OTHER_KEY = new SeededRandom('other key').bytes(32)

/** One member's channel, and the messages that its core would have received. */
export interface TestMember {
  readonly address: string
  readonly channel: PacketChannel
  readonly keyring: Keyring
  readonly identity: MemberIdentity
  readonly received: Message[]
  readonly receipts: ReceiveResult[]
}

interface TestMemberOptions {
  readonly groupKey?: Uint8Array
  readonly clusterId?: string
  readonly sessionsMax?: number
  readonly seed?: string
}

export function testMember(name: string, options: TestMemberOptions = {}): TestMember {
  const random = new SeededRandom(`${name} ${options.seed ?? ''}`)
  const identity = createMemberIdentity(new SeededRandom(`identity of ${name}`).bytes(32))
  const keyring = createKeyring([options.groupKey ?? GROUP_KEY])
  const channel = new PacketChannel({
    clusterId: options.clusterId ?? CLUSTER,
    identity,
    keyring,
    random,
    self: () => ({ epoch: 1, incarnation: 0 }),
    ...(options.sessionsMax === undefined ? {} : { sessionsMax: options.sessionsMax }),
  })
  return { address: `${name}:7602`, channel, keyring, identity, received: [], receipts: [] }
}

/** Forges a packet in the victim's session, as a member with the group key could. */
export function sealedByInsider(
  victim: TestMember,
  message: Message | Handshake,
  counter = COUNTER_BEFORE + 1,
): Uint8Array {
  const speaker = { id: victim.identity.id, epoch: 1, incarnation: 0 }
  const { session } = victim.channel
  const { primary: keyId } = victim.keyring.state
  const header = { version: WIRE_VERSION, flags: 0, keyId, session, counter }
  const body = encodeBody(speaker, message)
  return sealPacket(packetKeyOf(GROUP_KEY, session), header, Buffer.from(CLUSTER), body)
}

/** Decrypts a packet as any member with the group key could. */
export function openedWithGroupKey(datagram: Uint8Array): PacketBody | undefined {
  const header = readHeader(datagram)
  if (header === undefined) return undefined
  const body = openPacket(packetKeyOf(GROUP_KEY, header.session), datagram, Buffer.from(CLUSTER))
  return body === undefined ? undefined : decodeBody(body)
}

/** A datagram in flight. */
export interface InFlightDatagram {
  readonly from: string
  readonly to: TestMember
  readonly datagram: Uint8Array
}

/** Delivers one datagram and returns the replies. */
export function deliver({ from, to, datagram }: InFlightDatagram, nowMs: number): readonly Uint8Array[] {
  const receipt = to.channel.receive(datagram, from, nowMs)
  to.receipts.push(receipt)
  if (receipt.verdict === 'message') to.received.push(receipt.message)
  return receipt.replies
}

/** Sends a message and delivers all replies until both sides are quiet. Returns every datagram. */
export function exchange(a: TestMember, b: TestMember, message: Message, nowMs = 0): InFlightDatagram[] {
  const delivered: InFlightDatagram[] = []
  const queue: InFlightDatagram[] = [
    { from: a.address, to: b, datagram: a.channel.seal(message, b.address, nowMs) },
  ]
  for (let flight = queue.shift(); flight !== undefined; flight = queue.shift()) {
    delivered.push(flight)
    if (delivered.length > 100) throw new Error('The peers exchange packets forever.')
    const [from, to] = flight.to === b ? [b, a] : [a, b]
    for (const datagram of deliver(flight, nowMs)) queue.push({ from: from.address, to, datagram })
  }
  return delivered
}

export const PING: PingMessage = { kind: 'ping', seq: 7, localHealth: 0, updates: [] }
export const NACK: NackMessage = { kind: 'nack', seq: 7 }
