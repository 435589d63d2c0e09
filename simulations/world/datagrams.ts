import type { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import type { Network } from './network.ts'
import type { Program } from './program.ts'

/** Datagram conditions in one direction between two machines, in addition to the path's conditions. */
export interface DatagramConditions {
  /** Fraction of datagrams that are lost. */
  readonly loss: number
  /** Fraction of datagrams that are duplicated. */
  readonly copies: number
  /** Maximum extra delay, uniformly distributed. It can reorder datagrams. */
  readonly spreadMs: number
  /** If set, replays every datagram once within this delay. */
  readonly echoMs?: number
  /** Fraction of datagrams that are replayed with one bit flipped. */
  readonly corruptShare?: number
}

export const HEALTHY_DATAGRAMS: DatagramConditions = { loss: 0, copies: 0, spreadMs: 0 }

/** Maximum delay of a corrupted copy. */
const CORRUPT_COPY_DELAY_MS = 50

export type DatagramHandler = (datagram: Uint8Array, from: string) => void

/** Simulated UDP. Each datagram independently arrives once, twice or never. */
export class Datagrams {
  /** Number of datagrams that `loss` dropped, keyed by `FROM>TO`. */
  readonly dropped = new Map<string, number>()
  readonly #network: Network
  readonly #bound = new Map<string, { readonly program: Program; readonly handle: DatagramHandler }>()
  readonly #paths = new Map<string, { conditions: DatagramConditions; readonly random: SeededRandom }>()

  constructor(network: Network) {
    this.#network = network
  }

  isBound(address: string): boolean {
    return this.#bound.has(address)
  }

  /** Binds an address until the returned function is called or the program exits. */
  bind(program: Program, address: string, handle: DatagramHandler): () => void {
    const bound = { program, handle }
    this.#bound.set(address, bound)
    const unbind = (): void => {
      if (this.#bound.get(address) === bound) this.#bound.delete(address)
    }
    program.onEnd(unbind)
    return unbind
  }

  setConditions(from: string, to: string, conditions: DatagramConditions): void {
    this.#path(from, to).conditions = conditions
  }

  /** Sends a datagram, without any delivery report. */
  send(from: Program, fromAddress: string, toAddress: string, datagram: Uint8Array): void {
    const near = from.machine.name
    const far = this.#network.machineAt(toAddress)?.name
    if (far === undefined || !from.isAlive) return
    const { conditions, random } = this.#path(near, far)
    const { loss, copies, spreadMs, echoMs = 0, corruptShare = 0 } = conditions
    const sendCopy = (copy: Uint8Array, delayMs: number): void =>
      void this.#network.world.after(delayMs, () => this.#arrive(toAddress, copy, fromAddress))
    if (echoMs > 0) sendCopy(datagram.slice(), random.fraction() * echoMs)
    if (corruptShare > 0 && random.fraction() < corruptShare)
      sendCopy(corrupt(datagram, random), random.fraction() * CORRUPT_COPY_DELAY_MS)
    if (loss > 0 && random.fraction() < loss)
      return void this.dropped.set(`${near}>${far}`, (this.dropped.get(`${near}>${far}`) ?? 0) + 1)
    const times = copies > 0 && random.fraction() < copies ? 2 : 1
    for (let time = 0; time < times; time++) {
      const delayMs = this.#network.datagramDelayMs(near, far)
      if (delayMs === undefined) continue
      const lateMs = spreadMs > 0 ? random.fraction() * spreadMs : 0
      // Copy the bytes, as the OS does.
      const copy = datagram.slice()
      this.#network.world.after(delayMs + lateMs, () => this.#arrive(toAddress, copy, fromAddress))
    }
  }

  #arrive(to: string, datagram: Uint8Array, from: string): void {
    const { world } = this.#network
    const bound = this.#bound.get(to)
    if (bound === undefined) return
    world.trace.record(world.nowMs, 'datagram', to, datagram)
    bound.program.enter(() => bound.handle(datagram, from))
  }

  #path(from: string, to: string) {
    const key = `${from}>${to}`
    let path = this.#paths.get(key)
    if (path === undefined) {
      path = { conditions: HEALTHY_DATAGRAMS, random: this.#network.world.random(`datagrams ${key}`) }
      this.#paths.set(key, path)
    }
    return path
  }
}

function corrupt(datagram: Uint8Array, random: SeededRandom): Uint8Array {
  const copy = datagram.slice()
  const at = random.integer(Math.max(1, copy.length))
  copy[at] = (copy[at] ?? 0) ^ (1 << random.integer(8))
  return copy
}
