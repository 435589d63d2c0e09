import { isKonorError, KonorError } from '../../../actors/domain/errors/konor-error.ts'

/** Maximum message size on a link. Larger data is sent in chunks of `LINK_CHUNK_BYTES`. */
export const LINK_MESSAGE_BYTES_MAX = 256 * 1024
export const LINK_CHUNK_BYTES = 64 * 1024
/** Maximum queued bytes per link before `send` returns false, so that a slow peer cannot affect others. */
export const LINK_QUEUE_BYTES_MAX = 4 * 1024 * 1024
/** Maximum time for a closing link to flush its queue. */
export const LINK_FLUSH_TIMEOUT_MS = 1_000

/** A 32-byte Ed25519 public key. It identifies a peer, whereas addresses are only attributes. */
export type PublicKey = Uint8Array

export interface KeyPair {
  readonly publicKey: PublicKey
  readonly secretKey: Uint8Array
}

/**
 * An authenticated, encrypted, message-oriented stream between two peers. Messages arrive in order, or the link
 * closes. Nothing is delivered after `close`.
 */
export interface Link {
  readonly remotePublicKey: PublicKey
  /** For logs only. */
  readonly remoteAddress: string
  /** The `HOST:PORT` of this end, on the network route to the peer. */
  readonly localAddress: string
  /**
   * Queues a message of 0 to `LINK_MESSAGE_BYTES_MAX` bytes and takes ownership of them. Returns false without queuing
   * it if the queue is full: wait for `drained`. A queued message may still be lost with the link. A closed link drops
   * the message and returns true, because it would never drain. Throws `KONOR_LINK_OVERSIZED` for a longer message.
   */
  send(message: Uint8Array): boolean
  /** Resolves when the queue is nearly empty or the link has closed. */
  drained(): Promise<void>
  /** Closes the link. Flushes queued messages within `LINK_FLUSH_TIMEOUT_MS` and delivers no more. Idempotent. */
  close(reason?: Error): void
  /**
   * Resolves after the link has closed, with the close reason or the error, or with undefined after a plain `close()`.
   */
  readonly closed: Promise<Error | undefined>
}

export interface LinkHandler {
  /**
   * Called once per complete message, in order. The handler owns the bytes. A pending returned promise applies
   * backpressure: nothing more is read from this peer, including pings. A throw or rejection closes the link.
   */
  onMessage(message: Uint8Array): void | Promise<void>
}

export interface LinkServer {
  /** The bound `host:port`. Port 0 selects a free port. */
  readonly address: string
  /** Number of open links, authenticated or not. At most `connectionsMax`. */
  readonly connections: number
  /** Stops listening and closes every link. */
  close(): Promise<void>
}

export interface ListenOptions {
  readonly address: string
  readonly keyPair: KeyPair
  /**
   * At this limit, a new connection evicts the oldest pending handshake. If none is pending, the new connection is
   * closed immediately. Established clients are unaffected.
   */
  readonly connectionsMax: number
  /** Connections that do not finish the handshake within this time are closed. */
  readonly handshakeTimeoutMs: number
  /** Called for each link after its handshake. The returned handler receives its messages. */
  onLink(link: Link): LinkHandler
  /** Called when accepting a connection fails (`KONOR_LINK_ACCEPT`). The server keeps listening. */
  onError?(error: Error): void
}

export interface DialOptions {
  readonly address: string
  readonly keyPair: KeyPair
  /**
   * The key that the peer must prove to hold, pinned by the token. Any other key fails with `KONOR_LINK_WRONG_PEER`.
   */
  readonly remotePublicKey: PublicKey
  readonly timeoutMs: number
  /** A shorter limit for the TCP connection alone. */
  readonly connectTimeoutMs?: number
  readonly handler: (link: Link) => LinkHandler
}

/** A transport for links. `dial` makes one attempt. `createReconnectingLink` adds capped, jittered backoff. */
export interface LinkTransport {
  listen(options: ListenOptions): Promise<LinkServer>
  dial(options: DialOptions): Promise<Link>
}

export interface LinkAddress {
  readonly host: string
  readonly port: number
}

const ADDRESS = /^(?:\[([0-9a-fA-F:.]+(?:%[\w.-]+)?)\]|([^\s:[\]/]+)):(\d{1,5})$/

/** Parses `HOST:PORT`, with an IPv6 host in brackets. Throws `KONOR_LINK_ADDRESS`. */
export function parseLinkAddress(text: string): LinkAddress {
  const match = ADDRESS.exec(text)
  const host = match?.[1] ?? match?.[2]
  const port = Number(match?.[3])
  if (host === undefined || port > 65_535)
    throw new KonorError(
      'KONOR_LINK_ADDRESS',
      `${JSON.stringify(text)} is not a valid link address: expected HOST:PORT`,
    )
  return { host, port }
}

export function formatLinkAddress({ host, port }: LinkAddress): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`
}

/** Returns the close reason for a link whose handler threw. */
export function handlerFailed(thrown: unknown): Error {
  if (isKonorError(thrown)) return thrown
  return new KonorError('KONOR_LINK_HANDLER', 'cannot handle a message from the peer', { cause: thrown })
}

/** Throws `KONOR_LINK_OVERSIZED` for a message that no link can carry. */
export function refuseOversized({ length }: Uint8Array): void {
  if (length <= LINK_MESSAGE_BYTES_MAX) return
  const message = `a message of ${length} bytes exceeds the limit of ${LINK_MESSAGE_BYTES_MAX}: send it in chunks`
  throw new KonorError('KONOR_LINK_OVERSIZED', message)
}
