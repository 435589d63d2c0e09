import { type Server, type Socket, createServer } from 'node:net'
import { mapDelta } from '../../actors/domain/canonical/canonical-map.ts'
import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
import { decodeCbor } from '../../actors/domain/canonical/decode-cbor.ts'
import { digestOfBytes } from '../../actors/domain/canonical/digest.ts'
import { encodeAsWritten, encodeCanonical } from '../../actors/domain/canonical/encode-canonical.ts'
import { type Entries, withWrittenOrder } from '../../actors/domain/canonical/written-order.ts'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import type { TeardownContext } from '../../simulations/kit/teardown-context.test.kit.ts'
import { checksumOf, splicesOf } from '../socket/delta-checksum.ts'
import { FrameReader, frameOf } from '../socket/frame.ts'

export type Fields = Readonly<Record<string, CborValue>>

/** Long enough for a client on a busy machine, and short enough that the scenario reports what it waited for. */
const POLL_OPTIONS = { timeoutMs: 20_000 }

/** One generation of a group, as the agent announces and serves it. */
export interface Generation {
  readonly bundle: Uint8Array
  readonly state: Fields
}

export function generation(revision: number, activation: number, values: Entries): Generation {
  const bundle = encodeCanonical(withWrittenOrder(values))
  const digest = digestOfBytes(bundle)
  const state = { revision, activation, digest, size: bundle.length, stale: false, owesAck: true, values }
  return { bundle, state }
}

/** Returns the STATE for a client that accepts deltas, with `contents` in place of `values`. */
export function stateWith({ state }: Generation, contents: Fields = {}): Fields {
  const { values: _, ...rest } = state
  return { ...rest, ...contents }
}

export function deltaWithChecksum(base: Generation, next: Generation): Fields {
  const splices = splicesOf(base.bundle, mapDelta(base.bundle, next.bundle))
  return { ...deltaBetween(base, next), checksum: checksumOf(splices, digestOfBytes(next.bundle)) }
}

/** Returns a delta that the client must verify with the digest, as an older agent sends it. */
export function deltaBetween(base: Generation, next: Generation): Fields {
  return { base: digestOfBytes(base.bundle), steps: mapDelta(base.bundle, next.bundle) }
}

/** A fake agent on a real socket, driven by a scenario. */
export class ScriptedAgent {
  readonly path: string
  readonly #connections: ScriptedConnection[] = []
  #server: Server | undefined
  #accepted = 0

  constructor(t: TeardownContext, path: string) {
    this.path = path
    t.teardown(() => this.stop())
  }

  async start(): Promise<void> {
    const server = createServer(socket => this.#connections.push(new ScriptedConnection(socket)))
    this.#server = server
    await new Promise<void>(resolve => server.listen(this.path, resolve))
  }

  /** Simulates a crash: destroys all connections and stops listening. */
  async stop(): Promise<void> {
    const server = this.#server
    this.#server = undefined
    if (server === undefined) return
    const closed = new Promise(resolve => server.close(resolve))
    for (const connection of this.#connections) connection.destroy()
    await closed
  }

  /** Returns the client's next connection. */
  accept(): Promise<ScriptedConnection> {
    const at = this.#accepted++
    return pollUntil(`connection ${at + 1} of the program`, () => this.#connections[at], POLL_OPTIONS)
  }
}

/** The agent's side of one connection. */
export class ScriptedConnection {
  readonly #socket: Socket
  readonly #reader = new FrameReader()
  readonly #requests: Fields[] = []
  #ended = false

  constructor(socket: Socket) {
    this.#socket = socket
    socket.on('data', (chunk: Buffer) => {
      this.#reader.push(chunk)
      for (let body = this.#reader.next(); body !== undefined; body = this.#reader.next())
        this.#requests.push(decodeCbor(body) as Fields)
    })
    // The scenario checks how the client disconnects.
    socket.on('error', () => undefined)
    socket.once('close', () => (this.#ended = true))
  }

  /** Returns the next request, which must have this `op`. Responds to any `ping` in between. */
  async expect(op: string): Promise<Fields> {
    for (;;) {
      const request = await pollUntil(`the process sends ${op}`, () => this.#requests.shift(), POLL_OPTIONS)
      if (request['op'] === op) return request
      if (request['op'] !== 'ping') throw new Error(`expected ${op}, received ${JSON.stringify(request)}`)
      this.respond(request)
    }
  }

  /**
   * Like `expectAnyAck`, but skips a passive one. A slow client may acknowledge before it adds its prepare listener,
   * and then repeats the acknowledgement.
   */
  async expectAck(): Promise<Fields> {
    const ack = await this.expectAnyAck()
    return ack['passive'] === true ? this.expectAnyAck() : ack
  }

  /** Waits for an acknowledgement and responds to it. */
  async expectAnyAck(): Promise<Fields> {
    const ack = await this.expect('ack')
    this.respond(ack)
    return ack
  }

  /** Responds to a hello for one group. */
  welcome(hello: Fields, state: Fields): void {
    const [first] = hello['groups'] as readonly Fields[]
    this.respond(hello, { protocol: 1, node: 'n1', groups: { [String(first?.['group'])]: state } })
  }

  respond(request: Fields, fields: Fields = {}): void {
    this.write(frameOf(encodeAsWritten({ id: request['id'] ?? null, ok: true, ...fields })))
  }

  fail(request: Fields, code: string): void {
    const error = { code, message: code }
    this.write(frameOf(encodeAsWritten({ id: request['id'] ?? null, ok: false, error })))
  }

  push(event: string, group: string, fields: Fields = {}): void {
    this.write(pushed(event, group, fields))
  }

  write(bytes: Uint8Array): void {
    this.#socket.write(bytes)
  }

  end(): void {
    this.#socket.end()
  }

  destroy(): void {
    this.#socket.destroy()
  }

  async closed(): Promise<void> {
    await pollUntil('the process closes the socket', () => this.#ended, POLL_OPTIONS)
  }
}

/** Encodes a push frame. */
export function pushed(event: string, group: string, fields: Fields = {}): Uint8Array {
  return frameOf(encodeAsWritten({ event, group, deadlineMs: 30_000, ...fields }))
}
