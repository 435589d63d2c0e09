/*
 * One client's connection, and its own connection to the program. It handles one exchange at a time:
 *
 *     idle  ->  held  ->  sent  ->  answered  ->  idle
 *                ^          |
 *                +----------+  a read whose program has gone
 *
 * The bytes of another protocol form one endless exchange without a request.
 */
import { STATUS_CODES } from 'node:http'
import type { Socket } from 'node:net'
import type { Clock } from '../../../runtime/lib/ports/clock.ts'
import {
  type Body,
  FramingError,
  HeadReader,
  mayStartRequest,
  parseRequest,
  type Request,
  ResponseReader,
  SizedBody,
  withForwardedFor,
} from './http-framing.ts'
import {
  isLoopback,
  outsideSource,
  plainAddress,
  type ProgramAddress,
  ProgramSocket,
  type SparePorts,
} from './program-socket.ts'

export const HOLD_MS = 30_000
/** A request without an answer counts as failed after this time. It keeps waiting. */
export const UNANSWERED_MS = 60_000
/** How long a client may stay silent while the program has no connection whose timeout could apply. */
export const IDLE_MS = 75_000
/** How long a client may keep sending after the last answer. Closing at once would discard that answer. */
const LINGER_MS = 5_000
/** A client that ends its input this soon after a request still reads, as `nc` does. A later one has given up. */
const HALF_CLOSE_MS = 100
/** Reading continues up to this backlog, so that a held client's departure is noticed. */
const BACKLOG_BYTES = 16 * 1024
const REPEATABLE: ReadonlySet<string> = new Set(['GET', 'HEAD', 'OPTIONS'])
const TLS_OR_HTTP2 = /^(?:\x16|PRI \* HTTP\/2\.0\r\n)/ // eslint-disable-line no-control-regex

/** How a request ended. `status` is 0 if the program gave no complete answer. */
export type OnRequest = (request: Request, status: number, durationMs: number, revision: number) => void

/** What a connection needs from its relay. */
export interface ConnectionHost {
  readonly clock: Clock
  /** Whether requests may be sent to the program. */
  readonly isServing: boolean
  readonly isClosing: boolean
  /** Set once the program has answered a request of HTTP/1. */
  speaksHttp: boolean
  readonly sparePorts: SparePorts
  revision(): number
  /** Queues the connection until the relay calls `dial` or `refuse`. */
  hold(connection: RelayConnection): void
  /** The connection no longer waits. */
  release(connection: RelayConnection): void
  closeProgramSocket(socket: Socket): void
  readonly onRequest: OnRequest
  onOtherProtocol(): void
  onFault(thrown: unknown): void
}

interface Exchange {
  readonly request: Request | undefined
  /** The first bytes for the program. */
  readonly head: string
  body: Body
  response: ResponseReader | undefined
  isSent: boolean
  mayRepeat: boolean
  wasRepeated: boolean
  isCounted: boolean
  revision: number
  durationMs: number
}

export class RelayConnection {
  readonly #host: ConnectionHost
  readonly #client: Socket
  /** Undefined for a client on loopback. */
  readonly #remoteAddress: string | undefined
  readonly #head = new HeadReader()
  #program: Socket | undefined
  #input: Buffer | undefined
  #exchange: Exchange | undefined
  /** When the connection last changed its state. */
  #sinceMs: number
  /** True until the first bytes of either side have shown the protocol. */
  #isFirst = true
  #hasInputEnded = false
  #isEnded = false

  constructor(host: ConnectionHost, client: Socket) {
    this.#host = host
    this.#client = client
    this.#sinceMs = host.clock.monotonicMs()
    const address = plainAddress(client.remoteAddress)
    this.#remoteAddress = isLoopback(address) ? undefined : address
    client.on('data', (bytes: Buffer) => this.#guard(this.#onInput, bytes))
    client.on('end', () => this.#guard(this.#onInputEnd, undefined))
    client.on('close', () => this.#guard(this.#onClientGone, undefined))
    // `close` follows.
    client.on('error', () => undefined)
  }

  /** Starts a new attempt to connect for the held exchange. */
  dial(address: ProgramAddress): void {
    this.#dropProgram()
    const isRemote = this.#remoteAddress !== undefined
    const localAddress = isRemote
      ? outsideSource(plainAddress(this.#client.localAddress), address)
      : undefined
    if (isRemote && localAddress === undefined) {
      this.#host.onFault(new Error(`no address of this host but loopback can reach ${address.host}`))
      return this.refuse(502, 'the program listens on another IP version')
    }
    const program: Socket = new ProgramSocket(bytes => this.#guard(this.#onOutput, bytes) === true)
    this.#program = program
    program.on('connect', () => this.#guard(this.#send, undefined))
    program.on('drain', () => this.#guard(this.#pump, undefined))
    program.on('close', () => this.#program === program && this.#guard(this.#onProgramGone, undefined))
    const localPort = isRemote ? this.#host.sparePorts.take() : undefined
    program.on('end', () => program.destroy())
    program.on('error', ({ code }: NodeJS.ErrnoException) => {
      const isTaken = localPort !== undefined && (code === 'EADDRINUSE' || code === 'EADDRNOTAVAIL')
      if (isTaken && this.#program === program) this.dial(address)
    })
    program.connect({ ...address, ...(localAddress && { localAddress, localPort }) })
  }

  /** Answers instead of the program, and ends the connection. */
  refuse(status: number, reason: string): void {
    const exchange = this.#exchange
    const canAnswer = exchange === undefined || (exchange.request && exchange.response?.hasHead !== true)
    const text = exchange?.request?.method === 'HEAD' ? '' : `${reason}\n`
    const retry = status === 503 ? 'Retry-After: 1\r\n' : ''
    if (canAnswer)
      this.#client.write(
        `HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\nConnection: close\r\n${retry}` +
          `Content-Type: text/plain\r\nContent-Length: ${reason.length + 1}\r\n\r\n${text}`,
      )
    if (status >= 500) this.#count(status)
    this.#end()
  }

  /**
   * Gives up the connection to a program that is about to stop. Returns false while a request is running. `mayMove`:
   * a read without an answer waits for the next program instead.
   */
  leaveProgram(mayMove: boolean): boolean {
    const exchange = this.#exchange
    const response = exchange?.response
    if (exchange?.isSent !== true) this.#dropProgram()
    else if (this.#isFirst || (exchange.mayRepeat && mayMove)) this.#hold(exchange)
    // A stream would hold a graceful program for its whole grace period.
    else if (response !== undefined && (response.isTunnel || response.isEventStream || response.isDone))
      this.#end()
    // Only the program can end another protocol cleanly. A request whose client has left delays no stop.
    else return response === undefined || (exchange.isCounted && this.#hasInputEnded)
    if (this.#host.isClosing && this.#exchange === undefined && this.#head.text === '') this.#end()
    // At a stop, the last bytes of an answer must reach the kernel before this process exits.
    return !this.#host.isClosing || this.#client.destroyed || this.#client.writableLength === 0
  }

  /** Applies the time limits. */
  sweep(nowMs: number): void {
    const [exchange, waitedMs] = [this.#exchange, nowMs - this.#sinceMs]
    const isWaiting = exchange?.body.isDone === true && exchange.response?.hasHead === false
    if (this.#isEnded) {
      if (waitedMs > (this.#client.writableFinished ? LINGER_MS : IDLE_MS)) this.destroy()
    } else if (exchange === undefined) {
      if (waitedMs > IDLE_MS && (this.#program === undefined || this.#head.text !== '')) this.#end()
    } else if (!exchange.isSent) {
      if (waitedMs >= HOLD_MS) this.refuse(503, 'the program did not start in time')
    } else if (isWaiting && waitedMs >= UNANSWERED_MS) this.#count(0)
  }

  /** Connects a client that has sent nothing, because in some protocols the server speaks first. */
  relayIfSilent(): void {
    if (!this.#isFirst || this.#isEnded || this.#head.text !== '') return
    this.#begin(undefined, '')
    this.#isFirst = true
  }

  destroy(): void {
    this.#client.destroy()
  }

  /** A fault in one connection ends only that connection. */
  #guard<Input, Result>(step: (input: Input) => Result, input: Input): Result | undefined {
    try {
      return step.call(this, input)
    } catch (thrown) {
      if (thrown instanceof FramingError) return void this.refuse(thrown.status, thrown.message)
      this.#host.onFault(thrown)
      this.#end()
      return void this.destroy()
    }
  }

  #onInput(bytes: Buffer): void {
    if (this.#isEnded) return
    // A silent client speaks first after all, as a browser does that connects in advance.
    if (this.#isFirst && this.#exchange !== undefined) {
      if (!this.#exchange.isSent) this.#dropProgram()
      this.#host.release(this)
      this.#exchange = undefined
    }
    this.#input = this.#input === undefined ? bytes : Buffer.concat([this.#input, bytes])
    this.#pump()
  }

  #onInputEnd(): void {
    this.#hasInputEnded = true
    const exchange = this.#exchange
    const isLate = this.#host.clock.monotonicMs() - this.#sinceMs > HALF_CLOSE_MS
    if (isLate && exchange?.request !== undefined && exchange.response?.hasHead !== true) {
      if (!exchange.isSent) return this.#onClientGone()
      exchange.mayRepeat = false
      if (exchange.body.isDone) this.#count(0)
    }
    this.#pump()
  }

  /** An unfinished upload is no evidence about the program. A request without an answer is. */
  #onClientGone(): void {
    const exchange = this.#exchange
    if (exchange !== undefined && (!exchange.isSent || exchange.body.isDone || exchange.response?.hasHead))
      this.#count(exchange.response?.status ?? 0)
    this.#end()
  }

  /** Moves the input as far as it can go. */
  #pump(): void {
    while (this.#exchange === undefined && this.#input !== undefined) this.#readHead(this.#input)
    const [exchange, input, program] = [this.#exchange, this.#input, this.#program]
    if (this.#isEnded) return
    if (exchange?.isSent === true && input !== undefined && !exchange.body.isDone) {
      const end = exchange.body.take(input, 0)
      this.#consume(input, end)
      program?.write(input.subarray(0, end))
      if (exchange.body.isDone) this.#sinceMs = this.#host.clock.monotonicMs()
      if (exchange.body.isDone && exchange.response?.isDone === true) return this.#finish(exchange.response)
    }
    if (this.#hasInputEnded && this.#input === undefined) {
      if (exchange === undefined) return this.#end()
      if (exchange.isSent && program?.writableEnded === false) {
        if (this.#remoteAddress !== undefined) this.#host.sparePorts.addAtClose(program)
        program.end()
      }
    }
    if ((this.#input?.length ?? 0) > BACKLOG_BYTES || program?.writableNeedDrain === true)
      this.#client.pause()
    else if (this.#client.isPaused()) this.#client.resume()
  }

  #consume(input: Buffer, end: number): void {
    this.#input = end < 0 || end === input.length ? undefined : input.subarray(end)
  }

  #readHead(input: Buffer): void {
    const end = this.#head.take(input, 0)
    this.#consume(input, end)
    const { text } = this.#head
    // An unparsed request would let a client forge its address, so a program of HTTP/1 gets only these two protocols.
    if (this.#isFirst && (this.#host.speaksHttp ? TLS_OR_HTTP2.test(text) : !mayStartRequest(text))) {
      this.#host.onOtherProtocol()
      return this.#begin(undefined, this.#head.reset())
    }
    if (end < 0) return
    this.#head.reset()
    // Some clients end a body with an extra line break.
    if (text === '\r\n' || text === '\n') return
    const request = parseRequest(text)
    this.#begin(
      request,
      this.#remoteAddress === undefined ? text : withForwardedFor(text, this.#remoteAddress),
    )
  }

  #begin(request: Request | undefined, head: string): void {
    this.#isFirst = false
    const exchange: Exchange = (this.#exchange = {
      request,
      head,
      body: request?.body ?? new SizedBody(Infinity),
      response: undefined,
      isSent: false,
      mayRepeat: request !== undefined && request.body.isDone && REPEATABLE.has(request.method),
      wasRepeated: false,
      isCounted: false,
      revision: 0,
      durationMs: NaN,
    })
    if (this.#program !== undefined && this.#host.isServing) this.#write(exchange)
    else this.#hold(exchange)
  }

  #hold(exchange: Exchange): void {
    this.#dropProgram()
    exchange.isSent = false
    this.#sinceMs = this.#host.clock.monotonicMs()
    this.#host.hold(this)
  }

  #send(): void {
    this.#host.release(this)
    if (this.#exchange !== undefined) this.#write(this.#exchange)
    this.#pump()
  }

  #write(exchange: Exchange): void {
    exchange.isSent = true
    exchange.response = exchange.request && new ResponseReader(exchange.request)
    exchange.revision = this.#host.revision()
    this.#sinceMs = this.#host.clock.monotonicMs()
    this.#program?.write(exchange.head, 'latin1')
  }

  /** Returns whether the client has taken the bytes. Otherwise reading pauses until it has. */
  #onOutput(bytes: Buffer): boolean {
    const [client, program, exchange] = [this.#client, this.#program, this.#exchange]
    this.#isFirst = false
    client.write(bytes)
    const isTaken = client.writableLength === 0
    if (!isTaken) client.write('', () => program?.resume())
    // Unsolicited bytes, such as a 408 for an idle connection, precede its end.
    if (exchange === undefined) this.#end()
    else if (exchange.response !== undefined) this.#follow(exchange, exchange.response, bytes)
    return isTaken
  }

  #follow(exchange: Exchange, response: ResponseReader, bytes: Buffer): void {
    const hadHead = response.hasHead
    const end = response.take(bytes)
    exchange.mayRepeat = false
    if (response.hasHead && !hadHead) {
      exchange.durationMs = this.#host.clock.monotonicMs() - this.#sinceMs
      this.#host.speaksHttp ||= response.status > 0
      if (response.isTunnel || response.isEventStream) this.#count(response.status)
      if (response.isTunnel) exchange.body = new SizedBody(Infinity)
      if (response.isTunnel) this.#pump()
    }
    if (!response.isDone) return
    this.#count(response.status)
    // Surplus bytes would be taken for the next response.
    if (end < bytes.length) this.#end()
    else if (exchange.body.isDone) this.#finish(response)
  }

  #finish({ isLast }: ResponseReader): void {
    this.#exchange = undefined
    this.#sinceMs = this.#host.clock.monotonicMs()
    if (isLast || this.#host.isClosing) this.#end()
    else this.#pump()
  }

  #onProgramGone(): void {
    const exchange = this.#exchange
    this.#program = undefined
    if (exchange === undefined) this.#sinceMs = this.#host.clock.monotonicMs()
    // After a failed attempt to connect, the relay dials again.
    if (exchange?.isSent !== true) return
    if (exchange.mayRepeat && !exchange.wasRepeated) {
      exchange.wasRepeated = true
      return this.#hold(exchange)
    }
    const { response, body } = exchange
    const isAbandonedUpload = this.#hasInputEnded && !body.isDone
    if (!isAbandonedUpload) this.#count(response?.endsAtClose === true ? response.status : 0)
    // The client sees what it would see without the relay. A 502 would defeat its own retry.
    this.#end()
  }

  #count(status: number): void {
    const exchange = this.#exchange
    if (exchange?.request === undefined || exchange.isCounted) return
    exchange.isCounted = true
    const revision = exchange.isSent ? exchange.revision : this.#host.revision()
    this.#host.onRequest(exchange.request, status, exchange.durationMs, revision)
  }

  #dropProgram(): void {
    const program = this.#program
    this.#program = undefined
    if (program === undefined) return
    if (this.#exchange === undefined) this.#sinceMs = this.#host.clock.monotonicMs()
    this.#host.closeProgramSocket(program)
  }

  #end(): void {
    if (this.#isEnded) return
    this.#isEnded = true
    this.#exchange = this.#input = undefined
    this.#sinceMs = this.#host.clock.monotonicMs()
    this.#dropProgram()
    this.#host.release(this)
    this.#client.end().resume()
  }
}
