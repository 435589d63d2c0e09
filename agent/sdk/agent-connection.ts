import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
import { decodeCbor } from '../../actors/domain/canonical/decode-cbor.ts'
import { encodeCanonical } from '../../actors/domain/canonical/encode-canonical.ts'
import { errors, type ErrorCode } from '../../actors/domain/errors/index.ts'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import type { DialLocal, LocalStream } from '../../runtime/lib/ports/local-stream.ts'
import { FrameReader, frameOf } from '../socket/frame.ts'
import { dialUnixSocket } from '../socket/unix-socket.ts'
import { digestOfBytes } from '../../actors/domain/canonical/digest.ts'

/** Maximum number of pending requests per connection. */
export const REQUESTS_WAITING_MAX = 64
export const REQUEST_TIMEOUT_MS = 10_000

/** The ID of every message sent with `send`. Request IDs start at 1. */
const ONE_WAY_ID = 0

export type Fields = Readonly<Record<string, CborValue>>

export interface AgentConnectionOptions {
  readonly path: string
  readonly clock: Clock
  /** Default: a Unix socket. */
  readonly dial?: DialLocal
  /** Called for every pushed event, in order. */
  readonly onEvent: (event: string, fields: Fields) => void
  /** Called when the agent rejects a message sent with `send`. */
  readonly onRefused?: (reason: KonorError) => void
  /** Called once, with the reason that the connection closed. */
  readonly onClosed: (reason: KonorError) => void
}

interface PendingRequest {
  readonly resolve: (fields: Fields) => void
  readonly reject: (reason: KonorError) => void
  readonly cancelTimeout: () => void
}

/** Connects to the agent. Throws `KONOR_SOCKET_UNREACHABLE` if no agent is listening. */
export function openAgentConnection(options: AgentConnectionOptions): Promise<AgentConnection> {
  return new Promise((resolve, reject) => {
    const { dial = dialUnixSocket } = options
    const socket = dial(options.path)
    const cancel = options.clock.startTimer(REQUEST_TIMEOUT_MS, () =>
      socket.destroy(new Error('connection timed out')),
    )
    const refuse = (cause: Error): void => {
      cancel()
      reject(unreachable(options.path, cause))
    }
    socket.once('error', refuse)
    socket.once('connect', () => {
      cancel()
      socket.off('error', refuse)
      resolve(new AgentConnection(socket, options))
    })
  })
}

/** The process's side of a socket protocol connection: requests, responses and pushed events. */
export class AgentConnection {
  readonly #socket: LocalStream
  readonly #options: AgentConnectionOptions
  readonly #reader = new FrameReader()
  readonly #waiting = new Map<number, PendingRequest>()
  #nextId = 1
  #lastReceivedMs: number
  #broken: Error | undefined
  #closed: KonorError | undefined

  constructor(socket: LocalStream, options: AgentConnectionOptions) {
    this.#socket = socket
    this.#options = options
    this.#lastReceivedMs = options.clock.monotonicMs()
    socket.on('data', chunk => this.#receive(chunk))
    socket.on('error', cause => (this.#broken ??= cause))
    socket.once('close', () => this.#finish())
  }

  /** When data was last received, on the monotonic clock. */
  get lastReceivedMs(): number {
    return this.#lastReceivedMs
  }

  /**
   * Sends a request and resolves with the fields of its response. Throws the agent's coded error,
   * `KONOR_SOCKET_REQUEST_TIMEOUT`, `KONOR_SOCKET_DISCONNECTED` or `KONOR_SOCKET_REQUESTS_FULL`.
   */
  request(op: string, fields: Readonly<Record<string, CborValue>> = {}): Promise<Fields> {
    if (this.#closed !== undefined) return Promise.reject(this.#closed)
    if (this.#waiting.size >= REQUESTS_WAITING_MAX) {
      const message = `too many pending requests: the limit is ${REQUESTS_WAITING_MAX}`
      return Promise.reject(new KonorError('KONOR_SOCKET_REQUESTS_FULL', message))
    }
    const id = this.#nextId++
    const frame = frameOf(encodeCanonical({ id, op, ...fields }))
    return new Promise((resolve, reject) => {
      const cancelTimeout = this.#options.clock.startTimer(REQUEST_TIMEOUT_MS, () => {
        this.#waiting.delete(id)
        reject(
          new KonorError(
            'KONOR_SOCKET_REQUEST_TIMEOUT',
            `no response to ${op} within ${REQUEST_TIMEOUT_MS} ms`,
          ),
        )
      })
      this.#waiting.set(id, { resolve, reject, cancelTimeout })
      this.#socket.write(frame)
    })
  }

  /** Sends an operation without awaiting a response. A rejection goes to `onRefused`. */
  send(op: string, fields: Readonly<Record<string, CborValue>>): void {
    if (this.#closed === undefined)
      this.#socket.write(frameOf(encodeCanonical({ id: ONE_WAY_ID, op, ...fields, quiet: true })))
  }

  /** Closes the connection with `reason` as its error. */
  fail(reason: KonorError): void {
    this.#broken ??= reason
    this.#socket.destroy()
  }

  /** Closes the connection without `bye`. */
  destroy(): void {
    this.#socket.destroy()
  }

  #receive(chunk: Uint8Array): void {
    this.#lastReceivedMs = this.#options.clock.monotonicMs()
    try {
      this.#reader.push(chunk)
      for (let body = this.#reader.next(); body !== undefined; body = this.#reader.next()) this.#handle(body)
    } catch (thrown) {
      this.#socket.destroy(thrown instanceof Error ? thrown : new Error(String(thrown)))
    }
  }

  #handle(body: Uint8Array): void {
    const fields = decodeCbor(body) as Fields
    const { id, event } = fields
    if (typeof event === 'string') return this.#options.onEvent(event, fields)
    if (typeof id !== 'number') {
      // An error without a request ID is the agent's final message on this connection.
      this.#broken ??= errorOf(fields)
      return
    }
    if (id === ONE_WAY_ID && fields['ok'] !== true) return this.#options.onRefused?.(errorOf(fields))
    const waiting = this.#waiting.get(id)
    if (waiting === undefined) return
    this.#waiting.delete(id)
    waiting.cancelTimeout()
    if (fields['ok'] === true) waiting.resolve(fields)
    else waiting.reject(errorOf(fields))
  }

  #finish(): void {
    const cause = this.#broken
    const reason =
      cause instanceof KonorError
        ? cause
        : new KonorError('KONOR_SOCKET_DISCONNECTED', 'lost the connection to the agent', { cause })
    this.#closed = reason
    for (const waiting of this.#waiting.values()) {
      waiting.cancelTimeout()
      waiting.reject(reason)
    }
    this.#waiting.clear()
    this.#options.onClosed(reason)
  }
}

function errorOf(fields: Fields): KonorError {
  const error = fields['error']
  const { code, message } = (typeof error === 'object' && error !== null ? error : {}) as Fields
  const text = typeof message === 'string' ? message : 'the agent rejected the request'
  if (typeof code === 'string' && Object.hasOwn(errors, code)) return new KonorError(code as ErrorCode, text)
  return new KonorError('KONOR_SOCKET_INTERNAL', `${String(code)}: ${text}`)
}

function unreachable(path: string, cause: Error): KonorError {
  if ('code' in cause && (cause.code === 'EACCES' || cause.code === 'EPERM')) {
    const denied = `permission denied: this user cannot access the agent socket ${path}`
    return new KonorError('KONOR_SOCKET_DENIED', denied, { cause, details: { path } })
  }
  const message = `no agent is listening at ${path}: start "konor agent", or set KONOR_SOCKET to its socket`
  return new KonorError('KONOR_SOCKET_UNREACHABLE', message, { cause, details: { path } })
}

/** Maximum bundle size: a group's 16 MiB plus room for its keys. */
const BUNDLE_MAX_BYTES = 32 * 1024 * 1024

/**
 * Fetches an activation's bundle in chunks and verifies it. Throws `KONOR_SOCKET_DIGEST_MISMATCH` if it does not match
 * the digest, and any error that the agent returns.
 */
export async function fetchBundle(
  connection: AgentConnection,
  group: string,
  activation: number,
  digest: string,
): Promise<Uint8Array> {
  const pieces: Uint8Array[] = []
  let offset = 0
  for (let last = false; !last;) {
    const piece = await connection.request('snapshot', { group, activation, offset })
    const { bytes } = piece
    last = piece['last'] === true
    if (!(bytes instanceof Uint8Array) || (bytes.length === 0 && !last))
      throw mismatch('an empty bundle chunk')
    pieces.push(bytes)
    offset += bytes.length
    if (offset > BUNDLE_MAX_BYTES) throw mismatch(`more than ${BUNDLE_MAX_BYTES} bytes`)
  }
  const bundle = Buffer.concat(pieces)
  if (digestOfBytes(bundle) !== digest) throw mismatch(`a bundle that does not match digest ${digest}`)
  return bundle
}

function mismatch(what: string): KonorError {
  return new KonorError('KONOR_SOCKET_DIGEST_MISMATCH', `the agent sent ${what}`)
}
