import { isIPv4, Socket, type SocketConstructorOpts } from 'node:net'
import { networkInterfaces } from 'node:os'

/** Where the program listens. */
export interface ProgramAddress {
  readonly host: '127.0.0.1' | '::1'
  readonly port: number
}

/** Each connection keeps its buffer. A larger one saves CPU time for large answers, and costs memory. */
const READ_BYTES = { min: 16 * 1024, max: 64 * 1024 }
/** A spare port waits behind this many others, so that the program has closed its side by then. */
export const SPARE_PORTS_MIN = 100

/** Removes the prefix with which a dual-stack socket reports an IPv4 address. */
export function plainAddress(address = ''): string {
  return address.replace(/^::ffff:(?=\d+\.)/, '')
}

export function isLoopback(address: string): boolean {
  return address.startsWith('127.') || address === '::1'
}

/**
 * Returns the address to connect from for a remote client, which must not look local to the program. That is the
 * address that the client dialed, or else another one of this host.
 */
export function outsideSource(dialed: string, { host }: ProgramAddress): string | undefined {
  const fits = (address: string): boolean =>
    isIPv4(address) === isIPv4(host) && !isLoopback(address) && !address.startsWith('fe80:')
  if (fits(dialed)) return dialed
  return Object.values(networkInterfaces())
    .flatMap(addresses => addresses ?? [])
    .find(({ address }) => fits(address))?.address
}

/**
 * Local ports to connect from again. The side that ends a connection first keeps its port for a minute. With a source
 * address, the system gives that port to no other connection of the host, but Linux lets a connection ask for it.
 */
export class SparePorts {
  readonly #ports: number[] = []

  addAtClose(socket: Socket): void {
    const { localPort } = socket
    if (localPort !== undefined) socket.once('close', () => this.#ports.push(localPort))
  }

  take(): number | undefined {
    return this.#ports.length > SPARE_PORTS_MIN ? this.#ports.shift() : undefined
  }
}

type Written = (error?: Error | null) => void

/**
 * A connection to the program. It ignores failed writes, so that it still reads the answer of a program that refuses
 * an upload and closes.
 */
export class ProgramSocket extends Socket {
  /** `onBytes` borrows its bytes. If it returns false, they stay valid and nothing is read until `resume`. */
  constructor(onBytes: (bytes: Buffer) => boolean) {
    let buffer = Buffer.allocUnsafeSlow(READ_BYTES.min)
    const callback = (sizeBytes: number): boolean => {
      const bytes = buffer.subarray(0, sizeBytes)
      if (sizeBytes === READ_BYTES.min && buffer.length === sizeBytes)
        buffer = Buffer.allocUnsafeSlow(READ_BYTES.max)
      return onBytes(bytes)
    }
    const options: SocketConstructorOpts = { onread: { buffer: () => buffer, callback } }
    super(options)
    this.setNoDelay()
  }

  override _write(chunk: unknown, encoding: BufferEncoding, done: Written): void {
    super._write(chunk, encoding, () => done())
  }

  override _writev(chunks: { chunk: unknown; encoding: BufferEncoding }[], done: Written): void {
    super._writev?.(chunks, () => done())
  }
}
