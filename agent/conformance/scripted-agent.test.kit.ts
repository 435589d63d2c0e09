import { type Server, type Socket, createServer } from 'node:net'
import type { CborValue } from '../../actors/vocabulary/canonical/cbor-value.ts'
import { decodeCbor } from '../../actors/vocabulary/canonical/decode-cbor.ts'
import { digestOfBytes } from '../../actors/vocabulary/canonical/digest.ts'
import { encodeAsWritten, encodeCanonical } from '../../actors/vocabulary/canonical/encode-canonical.ts'
import { type Entries, withWrittenOrder } from '../../actors/vocabulary/canonical/written-order.ts'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import type { TeardownContext } from '../../simulations/kit/teardown-context.test.kit.ts'
import { FrameReader, frameOf } from '../socket/frame.ts'

export type Fields = Readonly<Record<string, CborValue>>

/** Long enough for a program on a busy machine, short enough that a play names what it missed. */
const PATIENCE = { timeoutMs: 20_000 }

/** One generation of a group, as the agent tells and serves it. */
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

/** An agent that does only what a play tells it, on a real socket. */
export class ScriptedAgent {
  readonly path: string
  readonly #conversations: Conversation[] = []
  #server: Server | undefined
  #accepted = 0

  constructor(t: TeardownContext, path: string) {
    this.path = path
    t.teardown(() => this.stop())
  }

  async start(): Promise<void> {
    const server = createServer(socket => this.#conversations.push(new Conversation(socket)))
    this.#server = server
    await new Promise<void>(resolve => server.listen(this.path, resolve))
  }

  /** Dies: connections break without a word, and nobody listens. */
  async stop(): Promise<void> {
    const server = this.#server
    this.#server = undefined
    if (server === undefined) return
    const closed = new Promise(resolve => server.close(resolve))
    for (const conversation of this.#conversations) conversation.breakOff()
    await closed
  }

  /** The next connection that the program makes. */
  accept(): Promise<Conversation> {
    const at = this.#accepted++
    return pollUntil(`connection ${at + 1} of the program`, () => this.#conversations[at], PATIENCE)
  }
}

/** One connection, seen from the agent. */
export class Conversation {
  readonly #socket: Socket
  readonly #reader = new FrameReader()
  readonly #requests: Fields[] = []
  #ended = false

  constructor(socket: Socket) {
    this.#socket = socket
    socket.on('data', chunk => {
      this.#reader.push(chunk)
      for (let body = this.#reader.next(); body !== undefined; body = this.#reader.next())
        this.#requests.push(decodeCbor(body) as Fields)
    })
    // How a program goes is looked at by the play.
    socket.on('error', () => undefined)
    socket.once('close', () => (this.#ended = true))
  }

  /** The next request, which must be this one; a `ping` in between is answered. */
  async expect(op: string): Promise<Fields> {
    for (;;) {
      const request = await pollUntil(`the program says ${op}`, () => this.#requests.shift(), PATIENCE)
      if (request['op'] === op) return request
      if (request['op'] !== 'ping') throw new Error(`awaited ${op}, came ${JSON.stringify(request)}`)
      this.answer(request)
    }
  }

  /** Awaits an acknowledgement and answers it. */
  async expectAck(): Promise<Fields> {
    const ack = await this.expect('ack')
    this.answer(ack)
    return ack
  }

  /** Answers a hello of one group. */
  welcome(hello: Fields, state: Fields): void {
    const [first] = hello['groups'] as readonly Fields[]
    this.answer(hello, { protocol: 1, node: 'n1', groups: { [String(first?.['group'])]: state } })
  }

  answer(request: Fields, fields: Fields = {}): void {
    this.write(frameOf(encodeAsWritten({ id: request['id'] ?? null, ok: true, ...fields })))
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

  breakOff(): void {
    this.#socket.destroy()
  }

  async closed(): Promise<void> {
    await pollUntil('the program lets go of the socket', () => this.#ended, PATIENCE)
  }
}

/** The frame of one push. */
export function pushed(event: string, group: string, fields: Fields = {}): Uint8Array {
  return frameOf(encodeAsWritten({ event, group, deadlineMs: 30_000, ...fields }))
}
