import type { GossipConfig, GossipRandom } from '../../runtime/network/gossip/core/config.ts'
import type { Input, MemberEvent, StepResult } from '../../runtime/network/gossip/core/step.ts'
import { createMember, type Member } from '../../runtime/network/gossip/core/member.ts'
import { TableBase } from '../../runtime/network/gossip/core/member-table.ts'
import {
  DATAGRAM_BYTES_MAX,
  type MemberAddress,
  type MemberId,
  type Message,
  type RecordSigner,
  type Sender,
} from '../../runtime/network/gossip/core/messages.ts'
import { messageSizeBytes } from '../../runtime/network/gossip/core/message-size.ts'
import { roundUpToStep } from './network.ts'
import type { Participant, Wire } from './world.ts'

/** Traffic between simulated members: protocol messages with their sender, and stream probes. */
export type OurMessage =
  | { readonly kind: 'message'; readonly from: Sender; readonly message: Message }
  | { readonly kind: 'stream-probe'; readonly seq: number }
  | { readonly kind: 'stream-answer'; readonly seq: number; readonly from: Sender }

/** Size of a stream probe or its response, including the handshake. */
const STREAM_PROBE_BYTES = 200
/** A public key and an Ed25519 signature, as on the wire. */
const PROOF = new Uint8Array(96)

/** A stub seal for simulations without forgers. Its proofs have the size of real ones. */
export const simulatedSeal: RecordSigner = {
  sign: () => PROOF,
  verify: ({ signature }) => signature === PROOF,
}

/** Returns a distinct ID for each number, with digits that resemble a digest. */
export function idOf(number: number): MemberId {
  const word = Math.imul(number + 1, 0x9e3779b1) >>> 0
  return word.toString(16).padStart(8, '0').repeat(4)
}

export function addressOf(number: number): MemberAddress {
  return `10.${(number >> 16) & 255}.${(number >> 8) & 255}.${number & 255}:7602`
}

const numbers = new Map<MemberAddress, number>()

/** Returns the member number of an address. The result is cached, because simulations send millions of datagrams. */
function numberAt(address: MemberAddress): number {
  const known = numbers.get(address)
  if (known !== undefined) return known
  const [, a = '0', b = '0', c = '0'] = address.split(/[.:]/)
  const number = (Number(a) << 16) | (Number(b) << 8) | Number(c)
  numbers.set(address, number)
  return number
}

/** Returns a shared base view in which `count` members know each other. */
export function sharedBase(count: number, sealed = true): TableBase {
  return new TableBase(
    Array.from({ length: count }, (_, number) => ({
      id: idOf(number),
      status: 'alive' as const,
      epoch: 1,
      incarnation: 0,
      accusers: [],
      address: addressOf(number),
      ...(sealed ? { signature: PROOF } : {}),
      joined: true,
      sinceMs: 0,
    })),
  )
}

export interface OurOptions {
  readonly config: GossipConfig
  readonly random: GossipRandom
  readonly nowMs: number
  readonly base?: TableBase
  readonly epoch?: number
  readonly seal?: RecordSigner
  /** Offset of this member's local clock. It differs between machines, and no behaviour may depend on it. */
  readonly originMs?: number
  readonly onEvent: (number: number, event: MemberEvent, nowMs: number) => void
  /** Called after every step, to check invariants. */
  readonly onStep?: (number: number, member: Member, input: Input, result: StepResult) => void
}

/** Runs our protocol in a simulated process. */
export class OurParticipant implements Participant<OurMessage> {
  readonly drainsFirst = true
  readonly member: Member
  readonly #number: number
  readonly #wire: Wire<OurMessage>
  readonly #options: OurOptions
  readonly #originMs: number

  constructor(wire: Wire<OurMessage>, number: number, options: OurOptions) {
    this.#number = number
    this.#wire = wire
    this.#options = options
    this.#originMs = options.originMs ?? 0
    this.member = createMember({
      config: options.config,
      random: options.random,
      nowMs: options.nowMs + this.#originMs,
      self: { id: idOf(number), epoch: options.epoch ?? 1, address: addressOf(number) },
      ...(options.base === undefined ? {} : { base: options.base }),
      ...(options.seal === undefined ? {} : { seal: options.seal }),
    })
  }

  get nextWakeMs(): number {
    return roundUpToStep(this.member.nextWakeMs) - this.#originMs
  }

  receive(nowMs: number, from: number, message: OurMessage): void {
    const localMs = nowMs + this.#originMs
    // A real member closes its sockets after it has left. A simulated one keeps running.
    if (message.kind === 'stream-probe' && this.member.get(this.member.self.id)?.status === 'left') return
    if (message.kind === 'message')
      this.act({ kind: 'message', nowMs: localMs, from: message.from, message: message.message })
    else if (message.kind === 'stream-probe')
      this.#wire.stream(
        from,
        { kind: 'stream-answer', seq: message.seq, from: this.#sender },
        STREAM_PROBE_BYTES,
      )
    else this.act({ kind: 'stream-probed', nowMs: localMs, seq: message.seq, answeredBy: message.from })
  }

  tick(nowMs: number, lagMs: number): void {
    this.act({ kind: 'tick', nowMs: nowMs + this.#originMs, loopLagMs: lagMs })
  }

  /** Steps the member with an input in local time, and performs its outputs. */
  act(input: Input): void {
    const result = this.member.step(input)
    this.#options.onStep?.(this.#number, this.member, input, result)
    for (const output of result.outputs) {
      const to = numberAt(output.to)
      if (output.kind === 'stream-probe') {
        this.#wire.stream(to, { kind: 'stream-probe', seq: output.seq }, STREAM_PROBE_BYTES)
        continue
      }
      const { message } = output
      const sizeBytes = messageSizeBytes(message, this.member.self)
      const sent: OurMessage = { kind: 'message', from: this.#sender, message }
      if (output.kind === 'stream') this.#wire.stream(to, sent, sizeBytes)
      else if (sizeBytes > DATAGRAM_BYTES_MAX) throw new RangeError(`A ${message.kind} of ${sizeBytes} bytes`)
      else this.#wire.datagram(to, sent, sizeBytes)
    }
    for (const event of result.events)
      this.#options.onEvent(this.#number, event, input.nowMs - this.#originMs)
  }

  /** Submits an input at world time, which it converts to local time. */
  submit(nowMs: number, input: { readonly [K in Input['kind']]: HostInput<K> }[Input['kind']]): void {
    this.act({ ...input, nowMs: nowMs + this.#originMs } as Input)
  }

  get #sender(): Sender {
    const { id, epoch, incarnation, address } = this.member.self
    return { id, epoch, incarnation, address }
  }
}

type HostInput<K extends Input['kind']> = Omit<Extract<Input, { readonly kind: K }>, 'nowMs'>
