import { isKonorError } from '../../../actors/domain/errors/konor-error.ts'
import { type Backoff, backoffMs } from '../../lib/io/backoff.ts'
import type { CancelTimer, Clock } from '../../lib/ports/clock.ts'
import type { Random } from '../../lib/ports/random.ts'
import type { DialOptions, Link, LinkHandler, LinkTransport } from './link.ts'

/** A peer that closed its link may have shut down, and its address may now drop packets. */
const RECONNECT_AFTER_CLOSE = { connectTimeoutMs: 1_500 }

export interface ReconnectingLinkOptions {
  readonly transport: LinkTransport
  /**
   * `address` may be a comma-separated list, and is reread for each attempt. The holder of the peer's key at any
   * address is the peer.
   */
  readonly dial: Omit<DialOptions, 'handler'>
  readonly clock: Clock
  readonly random: Random
  /** The backoff resets to `minMs` after a link has lasted `maxMs`. */
  readonly backoff: Backoff
  /** Called for each new link, with the address that it used. */
  readonly onLink: (link: Link, address: string) => LinkHandler
  /** Called when a link closes or an attempt fails. `reason` is undefined after a clean close by the peer. */
  readonly onDown: (down: {
    readonly reason: Error | undefined
    readonly retryInMs: number
    readonly wasUp: boolean
  }) => void
}

export interface ReconnectingLink {
  /** The current link, if any. */
  readonly link: Link | undefined
  /** Closes the link and stops reconnecting, and resolves when both are done. `onDown` is not called again. */
  stop(): Promise<void>
}

/**
 * Maintains a link to one peer indefinitely, reconnecting with exponential backoff. A non-retryable error (a wrong or
 * rejected identity) raises the delay to the upper half of `maxMs` but never stops the attempts, so an admin's fix
 * takes effect without an agent restart.
 */
export function createReconnectingLink(options: ReconnectingLinkOptions): ReconnectingLink {
  const { clock, random, backoff } = options
  const { length: places } = options.dial.address.split(',')
  // Start at a random address to spread the load.
  let turn = places === 1 ? 0 : Math.floor(random.fraction() * places)
  /** The last address that timed out. Another attempt there would delay the attempts at all others. */
  let avoided = { address: '', untilMs: 0 }
  let isReturning = false
  let failures = 0
  let link: Link | undefined
  let stopped = false
  let cancelWait: CancelTimer = () => {}
  let wake: () => void = () => {}

  async function run(): Promise<void> {
    while (!stopped) {
      const down = await tryOnce()
      if (stopped) return
      const retryInMs = nextWaitMs(down.reason)
      options.onDown({ ...down, retryInMs })
      await wait(retryInMs)
    }
  }

  function nextAddress(): string {
    const addresses = options.dial.address.split(',')
    if (addresses[turn % addresses.length] === avoided.address && clock.monotonicMs() < avoided.untilMs)
      turn++
    return addresses[turn++ % addresses.length] ?? ''
  }

  async function tryOnce(): Promise<{ reason: Error | undefined; wasUp: boolean }> {
    const address = nextAddress()
    const avoid = (): void => {
      avoided = { address, untilMs: clock.monotonicMs() + options.dial.timeoutMs }
    }
    const dial = { ...options.dial, ...(isReturning && RECONNECT_AFTER_CLOSE), address }
    isReturning = false
    try {
      await options.transport.dial({ ...dial, handler: newLink => onLink(newLink, address) })
    } catch (error) {
      link = undefined
      if (isKonorError(error, 'KONOR_LINK_TIMEOUT')) avoid()
      return { reason: error as Error, wasUp: false }
    }
    const upAtMs = clock.monotonicMs()
    const reason = await link?.closed
    link = undefined
    if (isKonorError(reason, 'KONOR_LINK_SILENT')) avoid()
    if (clock.monotonicMs() - upAtMs >= backoff.maxMs) {
      failures = 0
      // That machine still responds. A follower closes the links that it relays when it becomes the leader.
      isReturning = isClosedByPeer(reason) && options.dial.address.includes(',')
      if (isReturning) turn = Math.max(0, options.dial.address.split(',').indexOf(address))
    }
    return { reason, wasUp: true }
  }

  function onLink(newLink: Link, address: string): LinkHandler {
    link = newLink
    if (!stopped) return options.onLink(newLink, address)
    newLink.close()
    return { onMessage() {} }
  }

  function nextWaitMs(reason: Error | undefined): number {
    if (isKonorError(reason) && !reason.spec.retryable) return backoff.maxMs * (0.5 + random.fraction() / 2)
    return backoffMs(backoff, ++failures, random.fraction())
  }

  function wait(ms: number): Promise<void> {
    return new Promise(resolve => {
      if (stopped) return resolve()
      wake = resolve
      cancelWait = clock.startTimer(ms, resolve)
    })
  }

  const ended = run()
  return {
    get link() {
      return link
    },
    stop() {
      stopped = true
      cancelWait()
      wake()
      link?.close()
      return ended
    },
  }
}

function isClosedByPeer(reason: Error | undefined): boolean {
  return (
    reason === undefined || (reason.cause as { readonly code?: string } | undefined)?.code === 'ECONNRESET'
  )
}
