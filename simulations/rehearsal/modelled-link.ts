import { decodeCentralMessage } from '../../runtime/network/links/link-codec.ts'
import type { Link } from '../../runtime/network/links/link.ts'
import type { DesiredStateReceiver } from '../../runtime/server/central/link-host/desired-state-feed.ts'
import type { MonitoredLink } from '../../runtime/server/central/link-host/liveness-monitor.ts'
import type { ModelledNode } from './modelled-node.ts'

const KEY = new Uint8Array(32)

export interface ModelledLinkOptions {
  readonly node: ModelledNode
  /** Central's observed time. */
  readonly nowMs: () => number
  /** Returns the current message latency. */
  readonly delayMs: () => number
  readonly after: (delayMs: number, work: () => void) => void
  readonly onGivenUp: (link: ModelledLink) => void
}

/**
 * Models both ends of a link between a node and central. Messages arrive in order after a delay. During a partition
 * they wait, as with TCP, until one side closes the link.
 */
export class ModelledLink implements DesiredStateReceiver, MonitoredLink {
  readonly groups: DesiredStateReceiver['groups'] = new Map()
  readonly accepts = {}
  readonly link: Link
  pongs = 0
  readonly #options: ModelledLinkOptions
  readonly #inFlight: (() => void)[] = []
  /** Messages that are held by a partition. */
  readonly #held: (() => void)[] = []
  #cutAtMs: number | undefined
  #isClosed = false
  /** Arrival time of the last message in either direction, which preserves order. */
  #lastAtMs = 0

  constructor(options: ModelledLinkOptions) {
    this.#options = options
    const address = options.node.name
    this.link = {
      remotePublicKey: KEY,
      remoteAddress: address,
      localAddress: 'central',
      send: message => this.#send(message),
      drained: () => Promise.resolve(),
      close: () => this.#options.onGivenUp(this),
      closed: new Promise(() => {}),
    }
  }

  get node(): string {
    return this.#options.node.name
  }

  get isOver(): boolean {
    return this.#isClosed
  }

  get lastSeenAtMs(): number {
    return this.#cutAtMs ?? this.#options.nowMs()
  }

  get isHeld(): boolean {
    return false
  }

  probe(): void {
    if (this.#cutAtMs === undefined) this.pongs++
  }

  giveUp(): void {
    this.#options.onGivenUp(this)
  }

  /** Blocks all messages. */
  cut(): void {
    this.#cutAtMs ??= this.#options.nowMs()
  }

  heal(): void {
    this.#cutAtMs = undefined
    const held = this.#held.splice(0)
    // Held messages precede those sent since.
    this.#inFlight.unshift(...held)
    for (const _ of held) this.#expectArrival()
  }

  end(): void {
    this.#isClosed = true
    this.#held.length = 0
  }

  /** Runs `work` at the other end, after all earlier messages. */
  deliver(work: () => void): void {
    this.#inFlight.push(work)
    this.#expectArrival()
  }

  /** Each arrival delivers the oldest message, because rounding may reorder two timers that are due together. */
  #expectArrival(): void {
    const { after, delayMs, nowMs } = this.#options
    this.#lastAtMs = Math.max(this.#lastAtMs, nowMs() + delayMs())
    after(this.#lastAtMs - nowMs(), () => this.#arrive())
  }

  #arrive(): void {
    const work = this.#inFlight.shift()
    if (this.#isClosed || work === undefined) return
    if (this.#cutAtMs === undefined) work()
    else this.#held.push(work)
  }

  #send(message: Uint8Array): boolean {
    this.deliver(() => {
      const decoded = decodeCentralMessage(message)
      if (decoded?.t === 'desire') this.#options.node.desired(decoded.desire)
    })
    return true
  }
}
