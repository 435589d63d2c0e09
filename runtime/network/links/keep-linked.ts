import { isKonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { type Backoff, backoffMs } from '../../lib/ports/backoff.ts'
import type { CancelTimer, Clock } from '../../lib/ports/clock.ts'
import type { Random } from '../../lib/ports/random.ts'
import type { DialOptions, Link, LinkHandler, LinkTransport } from './link.ts'

export interface KeepLinkedOptions {
  readonly transport: LinkTransport
  /**
   * Its `address` may be several, with commas between: the holder of the peer's key at any of them is the peer. It is
   * read for each attempt.
   */
  readonly dial: Omit<DialOptions, 'handler'>
  readonly clock: Clock
  readonly random: Random
  /** A link that lived for `maxMs` begins again with `minMs`. */
  readonly backoff: Backoff
  /** Called for each link that came up, with the one of the addresses that led there. */
  readonly onLink: (link: Link, address: string) => LinkHandler
  /** Called when a link went down or an attempt failed. `reason` is undefined after a plain close by the peer. */
  readonly onDown: (down: {
    readonly reason: Error | undefined
    readonly retryInMs: number
    readonly wasUp: boolean
  }) => void
}

export interface KeptLink {
  /** The link that is up now. */
  readonly link: Link | undefined
  /** Ends the link and the attempts; resolves when both are over. `onDown` is not called any more. */
  stop(): Promise<void>
}

/**
 * Holds a link to one peer for ever: after each end it backs off and dials again. A reason that is not retryable (a
 * wrong or refused identity) slows it to the upper half of `maxMs`, and never ends it: what an admin repairs is found
 * again without anybody restarting an agent.
 */
export function keepLinked(options: KeepLinkedOptions): KeptLink {
  const { clock, random, backoff } = options
  const { length: places } = options.dial.address.split(',')
  // Not all begin with the first: they spread.
  let turn = places === 1 ? 0 : Math.floor(random.fraction() * places)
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

  async function tryOnce(): Promise<{ reason: Error | undefined; wasUp: boolean }> {
    const addresses = options.dial.address.split(',')
    const address = addresses[turn++ % addresses.length] ?? ''
    try {
      await options.transport.dial({ ...options.dial, address, handler: newLink => onLink(newLink, address) })
    } catch (error) {
      link = undefined
      return { reason: error as Error, wasUp: false }
    }
    const upAtMs = clock.monotonicMs()
    const reason = await link?.closed
    link = undefined
    if (clock.monotonicMs() - upAtMs >= backoff.maxMs) failures = 0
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
