import { isKonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import { type Logger, silentLogger } from '../../../lib/ports/logger.ts'
import type { Random } from '../../../lib/ports/random.ts'
import type { Input, MemberEvent, Output, StepResult } from '../core/step.ts'
import type { MemberAddress, MemberId, Message, RecordSigner } from '../core/messages.ts'
import type { ChannelStats } from '../wire/channel-stats.ts'
import { type Keyring, type PeerKeys, peerKeysOf, type Rotation, rotationOf } from '../wire/keyring.ts'
import { createRecordSigner, type MemberIdentity } from '../wire/member-identity.ts'
import type { PacketSender } from '../wire/packet-body.ts'
import { PacketChannel } from '../wire/packet-channel.ts'
import { bindUdpAndTcp, type BoundSockets } from './bind-udp-and-tcp.ts'
import { DatagramSocket, type DatagramStats } from './datagram-socket.ts'
import { formatGossipAddress, parseGossipAddress } from './gossip-address.ts'
import { GossipStreams, type StreamStats } from './gossip-streams.ts'
import type { GossipSockets } from './gossip-sockets.ts'
import { DrainingDeadline } from './draining-deadline.ts'
import { nodeSockets } from './node-sockets.ts'
import { EnvelopeExchange, type EnvelopeStore } from './envelope-exchange.ts'
import { RequestDispatcher, type RequestHandler } from './request-dispatcher.ts'
import { INPUTS_WAITING_MAX } from './udp-limits.ts'

export interface UdpHostOptions<M extends MemberPort> {
  /** The `IP:PORT` to bind. Port 0 selects a free port. */
  readonly bind: string
  /** The address advertised to others. Default: the bound address. Port 0 means the bound port. */
  readonly advertise?: string
  readonly clusterId: string
  readonly identity: MemberIdentity
  readonly keyring: Keyring
  readonly clock: Clock
  readonly random: Random
  /** Creates the core once its address is known. */
  readonly createMember: (boot: MemberBoot) => M
  /** Called for each event, in order. It may call back into the host. */
  readonly onEvent: (event: MemberEvent) => void
  readonly logger?: Logger
  /** Default: this machine's UDP and TCP. */
  readonly sockets?: GossipSockets
}

export interface HostStats extends DatagramStats, StreamStats {
  readonly channel: ChannelStats
  readonly ticks: number
  readonly suspends: number
  readonly loopLagMaxMs: number
  readonly drainsCutShort: number
  /** Inputs for which the core or a handler threw, and inputs beyond `INPUTS_WAITING_MAX`. */
  readonly inputsFailed: number
  readonly inputsDropped: number
  /** Messages that did not fit in a datagram. */
  readonly oversized: number
}

/** Delay after a failed input, so that the member does not spin. */
const RETRY_MS = 1_000

/** An input without its time, which the host adds. */
type Untimed<I> = I extends unknown ? Omit<I, 'nowMs'> : never

/** Runs a cluster member on UDP and TCP. */
export class UdpHost<M extends MemberPort = MemberPort> {
  /** The advertised `IP:PORT`. */
  readonly address: MemberAddress
  readonly member: M
  readonly keyring: Keyring
  readonly #options: UdpHostOptions<M>
  readonly #sockets: BoundSockets
  readonly #channel: PacketChannel
  readonly #dispatcher: RequestDispatcher
  readonly #envelopes: EnvelopeExchange
  readonly #deadline: DrainingDeadline
  readonly #logger: Logger
  readonly #waiting: Untimed<Input>[] = []
  readonly #counts = { ticks: 0, suspends: 0, lagMaxMs: 0, failed: 0, dropped: 0, oversized: 0 }
  #stepping = false
  #closed = false

  private constructor(options: UdpHostOptions<M>, parts: HostParts) {
    const { clock, clusterId, identity } = options
    this.#options = options
    this.#sockets = parts.sockets
    this.#channel = parts.channel
    this.#dispatcher = parts.dispatcher
    this.#envelopes = new EnvelopeExchange({
      clusterId,
      keyring: options.keyring,
      admits: from => parts.channel.admitsUnauthenticated(from, clock.monotonicMs()),
      send: (datagram, to) => parts.sockets.datagrams.send(datagram, to, () => {}),
    })
    this.#logger = options.logger ?? silentLogger
    this.keyring = options.keyring
    this.address = parts.address
    this.#deadline = new DrainingDeadline({
      clock,
      nextTurn: parts.nextTurn,
      onDue: lagMs => this.#tick(lagMs),
      onSuspended: driftMs => {
        this.#counts.suspends++
        this.#logger.warn(
          { driftMs: Math.round(driftMs) },
          'the machine was suspended; restarting gossip membership',
        )
        this.#step({ kind: 'suspended' })
      },
    })
    this.member = options.createMember({
      id: identity.id,
      address: this.address,
      nowMs: clock.monotonicMs(),
      seal: createRecordSigner(identity, clusterId),
    })
    parts.begin({
      self: () => this.member.self,
      onStream: (message, speaker) => this.#takeStream(message, speaker),
    })
    this.#sockets.datagrams.onDatagram((datagram, from) => this.#takeDatagram(datagram, from))
    this.#deadline.set(this.member.nextWakeMs)
  }

  /** Binds UDP and TCP and starts the member without joining. Throws `KONOR_GOSSIP_ADDRESS` or `KONOR_GOSSIP_BIND`. */
  static async start<M extends MemberPort>(options: UdpHostOptions<M>): Promise<UdpHost<M>> {
    const bind = parseGossipAddress(options.bind)
    const advertised =
      options.advertise === undefined ? { ...bind, port: 0 } : parseGossipAddress(options.advertise)
    // The member needs the bound address, so the sockets are bound first. A connection that arrives in between is
    // rejected.
    let callbacks: HostCallbacks | undefined
    const alive = (): HostCallbacks => {
      if (callbacks === undefined) throw new Error('The host cannot serve requests before its member exists.')
      return callbacks
    }
    const { clusterId, identity, keyring, random, clock, sockets: network = nodeSockets } = options
    const self = () => alive().self()
    const channel = new PacketChannel({ clusterId, identity, keyring, random, self })
    const credentials = { clusterId, identity, keyring, sealer: channel.sealer, self }
    const onMessage = (message: Message, speaker: PacketSender) => alive().onStream(message, speaker)
    const dispatcher = new RequestDispatcher(() => clock.monotonicMs())
    const sockets = await bindUdpAndTcp(
      bind,
      address =>
        GossipStreams.listen(address, {
          sockets: network,
          credentials,
          clock,
          random,
          onMessage,
          dispatcher,
        }),
      address => DatagramSocket.bind(network, address, () => clock.monotonicMs()),
    )
    const address = formatGossipAddress({
      ...advertised,
      port: advertised.port === 0 ? sockets.port : advertised.port,
    })
    const begin = (side: HostCallbacks): void => {
      callbacks = side
    }
    return new UdpHost(options, { sockets, channel, dispatcher, address, begin, nextTurn: network.nextTurn })
  }

  get stats(): HostStats {
    const { ticks, suspends, lagMaxMs, failed, dropped, oversized } = this.#counts
    return {
      ...this.#sockets.datagrams.stats,
      ...this.#sockets.streams.stats,
      channel: this.#channel.stats,
      ticks,
      suspends,
      loopLagMaxMs: lagMaxMs,
      drainsCutShort: this.#deadline.drainsCutShort,
      inputsFailed: failed,
      inputsDropped: dropped,
      oversized,
    }
  }

  /** Returns the key rotation progress of the peers seen within `withinMs`. */
  rotation(withinMs: number): Rotation {
    return rotationOf(this.keyring.state, this.#peersSeenWithin(withinMs))
  }

  /** Like `rotation`, but per peer. */
  peerKeys(withinMs: number): PeerKeys[] {
    return peerKeysOf(this.keyring.state, this.#peersSeenWithin(withinMs))
  }

  join(seeds: readonly MemberAddress[]): void {
    this.#step({ kind: 'join', seeds })
  }

  /** Starts a graceful leave. `SELF_LEFT` signals its completion. */
  leave(): void {
    this.#step({ kind: 'leave' })
  }

  describe(change: Omit<Extract<Input, { kind: 'describe' }>, 'kind' | 'nowMs'>): void {
    this.#step({ kind: 'describe', ...change })
  }

  broadcast(name: string, payload: Uint8Array): void {
    this.#step({ kind: 'broadcast', name, payload })
  }

  /**
   * Sends an application request to another member and yields the response in pieces. Throws `KONOR_GOSSIP_STREAM` or
   * `KONOR_GOSSIP_REQUEST_REFUSED`.
   */
  request(to: MemberAddress, name: string, payload: Uint8Array): AsyncIterable<Uint8Array> {
    return this.#sockets.streams.request(to, { name, payload })
  }

  /** Registers the handler for requests with this name. */
  serve(name: string, handler: RequestHandler): void {
    this.#dispatcher.serve(name, handler)
  }

  /** Serves the store's key envelopes, and passes it the responses to `requestEnvelope`. */
  serveEnvelopes(store: EnvelopeStore): void {
    this.#envelopes.store = store
  }

  /** Sends one request, which works regardless of the peer's group key. */
  requestEnvelope(to: MemberAddress, label: Uint8Array): void {
    this.#envelopes.request(to, label)
  }

  /** Stops immediately, like a crash. Call `leave` first for a graceful leave. */
  async close(): Promise<void> {
    this.#closed = true
    this.#deadline.stop()
    await Promise.all([this.#sockets.datagrams.close(), this.#sockets.streams.close()])
  }

  #peersSeenWithin(withinMs: number) {
    const sinceMs = this.#options.clock.monotonicMs() - withinMs
    return [...this.#channel.peers()].filter(({ lastSeenAtMs }) => lastSeenAtMs >= sinceMs)
  }

  #takeDatagram(datagram: Uint8Array, from: MemberAddress): void {
    this.#deadline.recordRead()
    if (this.#envelopes.take(datagram, from)) return
    const receipt = this.#channel.receive(datagram, from, this.#options.clock.monotonicMs())
    for (const reply of receipt.replies) this.#sockets.datagrams.send(reply, from, () => {})
    if (receipt.verdict === 'message')
      this.#step({ kind: 'message', from: receipt.sender, message: receipt.message })
  }

  #takeStream(message: Message, speaker: PacketSender): void {
    this.#deadline.recordRead()
    const address = this.#channel.addressOf(speaker.id)
    // The sender has not passed a UDP challenge, so it has no verified address. It retries after that.
    if (address === undefined) return void this.#counts.dropped++
    this.#step({ kind: 'message', from: { ...speaker, address }, message })
  }

  #tick(lagMs: number): void {
    this.#counts.ticks++
    this.#counts.lagMaxMs = Math.max(this.#counts.lagMaxMs, lagMs)
    this.#step({ kind: 'tick', loopLagMs: lagMs })
  }

  /** Processes inputs sequentially. An input from an event handler is queued until the current one completes. */
  #step(input: Untimed<Input>): void {
    if (this.#waiting.length >= INPUTS_WAITING_MAX) {
      this.#counts.dropped++
      return
    }
    this.#waiting.push(input)
    if (this.#stepping) return
    this.#stepping = true
    for (let next = this.#waiting.shift(); next !== undefined; next = this.#waiting.shift()) this.#take(next)
    this.#stepping = false
  }

  #take(input: Untimed<Input>): void {
    if (this.#closed) return
    const nowMs = this.#options.clock.monotonicMs()
    try {
      const { outputs, events, nextWakeMs } = this.member.step({ ...input, nowMs } as Input)
      this.#deadline.set(nextWakeMs)
      for (const output of outputs) this.#perform(output, nowMs)
      for (const event of events) this.#options.onEvent(event)
    } catch (error) {
      // A bug in the core or a handler. One message must not crash the process.
      this.#counts.failed++
      this.#deadline.set(Math.max(this.member.nextWakeMs, nowMs + RETRY_MS))
      this.#logger.error({ error, input: input.kind }, 'cannot handle a gossip input')
    }
  }

  #perform(output: Output, nowMs: number): void {
    if (output.kind === 'stream-probe') return void this.#probe(output)
    if (output.kind === 'stream') return void this.#stream(output.to, output.message)
    try {
      const datagram = this.#channel.seal(output.message, output.to, nowMs)
      this.#sockets.datagrams.send(datagram, output.to, () =>
        this.#step({ kind: 'send-failed', to: output.to }),
      )
    } catch (error) {
      if (!isKonorError(error, 'KONOR_GOSSIP_OVERSIZED')) throw error
      this.#counts.oversized++
      this.#logger.error({ error, to: output.to }, 'a gossip message does not fit in a datagram')
    }
  }

  async #probe({ to, seq, timeoutMs }: Extract<Output, { kind: 'stream-probe' }>): Promise<void> {
    try {
      const answeredBy = await this.#sockets.streams.probe(to, timeoutMs)
      this.#deadline.recordRead()
      this.#step({ kind: 'stream-probed', seq, answeredBy })
    } catch (error) {
      this.#logger.debug({ error, to }, 'a stream probe failed')
      this.#step({ kind: 'stream-probed', seq })
    }
  }

  async #stream(to: MemberAddress, message: Message): Promise<void> {
    try {
      await this.#sockets.streams.send(to, message)
    } catch (error) {
      this.#logger.debug({ error, to, kind: message.kind }, 'a gossip stream failed')
    }
  }
}

/** The callbacks that the sockets and the channel need once the member exists. */
interface HostCallbacks {
  readonly self: () => { readonly epoch: number; readonly incarnation: number }
  readonly onStream: (message: Message, speaker: PacketSender) => void
}

interface HostParts {
  readonly sockets: BoundSockets
  readonly channel: PacketChannel
  readonly dispatcher: RequestDispatcher
  readonly address: MemberAddress
  readonly begin: (side: HostCallbacks) => void
  readonly nextTurn: GossipSockets['nextTurn']
}

/** The part of the membership core that the host needs: a pure step function and its identity. */
export interface MemberPort {
  readonly self: { readonly id: MemberId; readonly epoch: number; readonly incarnation: number }
  /** When the next tick is due. */
  readonly nextWakeMs: number
  step(input: Input): StepResult
}

/** The values that are known only after the sockets are bound. */
export interface MemberBoot {
  readonly id: MemberId
  /** The advertised address. */
  readonly address: string
  readonly nowMs: number
  readonly seal: RecordSigner
}
