import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import {
  handlerFailed,
  type Link,
  LINK_QUEUE_BYTES_MAX,
  type LinkHandler,
  type PublicKey,
  refuseOversized,
} from '../../runtime/network/links/link.ts'
import type { Network } from './network.ts'
import { Pipe } from './pipe.ts'
import type { EndOfProgram, Program } from './program.ts'
import type { SimulatedRelay } from './simulated-relay.ts'

/** Maximum size of link control messages, such as heartbeats, which still fit in a jammed link. */
const SMALL_BYTES_MAX = 80

/**
 * One end of a simulated link, with the port's ordering, limits, backpressure and close semantics. It closes when its
 * program ends. How the peer notices depends on how the program ended.
 */
export class SimulatedLink implements Link {
  readonly remotePublicKey: PublicKey
  readonly remoteAddress: string
  readonly localAddress: string
  readonly closed: Promise<Error | undefined>
  readonly #owner: Program
  readonly #network: Network
  #peer: SimulatedLink | undefined
  #identity: object = this
  #out: Pick<Pipe, 'send'> | undefined
  #resolveClosed: (reason: Error | undefined) => void = () => {}
  #handler: LinkHandler | undefined
  #isClosing = false
  #peerEnded = false
  #isHeld = false
  readonly #openedAtMs: number
  /** Received messages that wait for the handler. */
  readonly #inbox: Uint8Array[] = []
  /** Bytes sent that the peer has not handled yet. */
  #unreadBytes = 0
  #waiting: (() => void)[] = []

  private constructor(network: Network, owner: Program, remotePublicKey: PublicKey, remoteAddress: string) {
    this.#network = network
    this.#owner = owner
    this.#openedAtMs = network.world.nowMs
    this.remotePublicKey = remotePublicKey
    this.remoteAddress = remoteAddress
    this.localAddress = `${network.ipOf(owner.machine)}:1`
    this.closed = new Promise(resolve => (this.#resolveClosed = resolve))
    owner.onEnd(end => this.#ownerEnded(end))
  }

  /** Creates both ends of a link, not yet open. */
  static pair(
    network: Network,
    near: { readonly program: Program; readonly publicKey: PublicKey },
    far: { readonly program: Program; readonly publicKey: PublicKey; readonly address: string },
    relay?: SimulatedRelay,
  ): { near: SimulatedLink; far: SimulatedLink } {
    const nearEnd = new SimulatedLink(network, near.program, far.publicKey, far.address)
    const farEnd = new SimulatedLink(network, far.program, near.publicKey, `${near.program.machine.name}:1`)
    nearEnd.#join(farEnd, relay)
    farEnd.#join(nearEnd, relay)
    farEnd.#identity = nearEnd
    return { near: nearEnd, far: farEnd }
  }

  /** Notifies the peer over the link that it is open, so that the notification precedes all messages. */
  announce(open: () => void): void {
    this.#out?.send(open)
  }

  open(onLink: (link: Link) => LinkHandler): void {
    try {
      this.#handler = onLink(this)
    } catch (thrown) {
      this.close(handlerFailed(thrown))
    }
    this.#handleInbox()
  }

  send(message: Uint8Array): boolean {
    refuseOversized(message)
    const peer = this.#peer
    if (this.#isClosing || !this.#owner.isAlive || peer === undefined) return true
    if (this.#unreadBytes + message.length > LINK_QUEUE_BYTES_MAX) return false
    if (message.length > SMALL_BYTES_MAX && this.#jammed !== undefined) return false
    this.#unreadBytes += message.length
    // Copy the bytes, as a real transport does, so that the ends share no memory.
    const copy = message.slice()
    this.#network.linkFaults.corrupters.get(peer.#owner.machine.name)?.(copy)
    if (this.#observe(true, this, peer, copy)) this.#break()
    else this.#out?.send(() => peer.#take(copy))
    return true
  }

  async drained(): Promise<void> {
    const jammed = this.#jammed
    if (jammed !== undefined) await this.#network.linkFaults.untilUnjammed(jammed)
    if (this.#isClosing || this.#unreadBytes === 0) return
    await new Promise<void>(resolve => this.#waiting.push(resolve))
  }

  close(reason?: Error): void {
    if (this.#isClosing) return
    this.#end(reason)
    if (this.#owner.isAlive) this.#sendEnd()
  }

  /** The jammed machine at either end, if any. */
  get #jammed(): string | undefined {
    const { linkFaults: troubles } = this.#network
    const ends = this.#peer === undefined ? [] : [this.#owner, this.#peer.#owner]
    return ends.map(({ machine }) => machine.name).find(name => troubles.isJammed(name, this.#openedAtMs))
  }

  #join(peer: SimulatedLink, relay: SimulatedRelay | undefined): void {
    this.#peer = peer
    // If a program dies while its machine stays up, the OS closes the link.
    const onPeerGone = (): void => peer.#sendEnd()
    this.#out =
      relay?.pipe(this.#owner, peer.#owner, onPeerGone, () => peer.#onPeerEnd()) ??
      new Pipe(this.#network, this.#owner, peer.#owner, onPeerGone)
  }

  #sendEnd(): void {
    const peer = this.#peer
    if (peer !== undefined) this.#out?.send(() => peer.#onPeerEnd(), false)
  }

  #onPeerEnd(): void {
    this.#peerEnded = true
    this.#handleInbox()
  }

  #ownerEnded(end: EndOfProgram): void {
    this.#isClosing = true
    if (end !== 'power') this.#sendEnd()
  }

  #take(message: Uint8Array): void {
    if (this.#isClosing) return
    const { world } = this.#network
    world.trace.record(world.nowMs, 'link', this.#owner.name, message)
    this.#inbox.push(message)
    this.#handleInbox()
  }

  #handleInbox(): void {
    while (!this.#isClosing && !this.#isHeld && this.#handler !== undefined) {
      const message = this.#inbox.shift()
      if (message === undefined) break
      let isCut = false
      if (this.#peer !== undefined) {
        this.#peer.#read(message.length)
        isCut = this.#observe(false, this.#peer, this, message)
      }
      this.#handle(this.#handler, message)
      if (isCut) this.#break()
    }
    if (this.#peerEnded && !this.#isClosing && this.#inbox.length === 0) this.#end(undefined)
  }

  /** Passes a message to the world's observers. Returns whether the link breaks at it. */
  #observe(isSent: boolean, from: SimulatedLink, to: SimulatedLink, bytes: Uint8Array): boolean {
    const { world } = this.#network
    const message = { isSent, from: from.#owner, to: to.#owner, link: this.#identity, bytes }
    world.onWire(message)
    return world.cuts.size > 0 && [...world.cuts].some(cut => cut(message))
  }

  /** Resets the connection at both ends. */
  #break(): void {
    const reason = new KonorError('KONOR_LINK_BROKEN', 'the connection was reset')
    for (const end of [this, this.#peer])
      if (end !== undefined && !end.#isClosing && end.#owner.isAlive)
        end.#owner.enter(() => end.#reset(reason))
  }

  #reset(reason: Error): void {
    if (!this.#isClosing) this.#end(reason)
  }

  #handle(handler: LinkHandler, message: Uint8Array): void {
    try {
      const handled = handler.onMessage(message)
      if (handled === undefined) return
      this.#isHeld = true
      handled.then(
        () => {
          this.#isHeld = false
          this.#handleInbox()
        },
        (thrown: unknown) => this.close(handlerFailed(thrown)),
      )
    } catch (thrown) {
      this.close(handlerFailed(thrown))
    }
  }

  #read(sizeBytes: number): void {
    this.#unreadBytes -= sizeBytes
    if (this.#unreadBytes === 0 && this.#owner.isAlive) this.#release()
  }

  #end(reason: Error | undefined): void {
    this.#isClosing = true
    this.#inbox.length = 0
    this.#release()
    this.#resolveClosed(reason)
  }

  #release(): void {
    if (this.#waiting.length === 0) return
    for (const resolve of this.#waiting.splice(0)) resolve()
  }
}

const TEXT = 0x60

/**
 * Returns a link message's type from its first bytes, where the canonical encoding puts `t`. It does not decode the
 * rest, which may be a large bundle.
 */
export function messageKind(bytes: Uint8Array): string | undefined {
  // A CBOR map of up to 23 entries has a one-byte header.
  const [head = 0, one, t, length = 0] = bytes
  if (head >> 5 !== 5 || one !== TEXT + 1 || t !== 't'.charCodeAt(0)) return undefined
  return String.fromCharCode(...bytes.subarray(4, 4 + length - TEXT))
}
