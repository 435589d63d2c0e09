import type { Network } from './network.ts'

/** One simulated process: a protocol and its runtime. */
export interface Participant<M> {
  readonly nextWakeMs: number
  receive(nowMs: number, from: number, message: M): void
  /** @param lagMs How long the process was stalled before this tick. */
  tick(nowMs: number, lagMs: number): void
  /** Whether the process reads queued messages before its timers fire after a stall. */
  readonly drainsFirst: boolean
}

/** Sends messages to other participants by number. */
export interface Wire<M> {
  datagram(to: number, message: M, sizeBytes: number): void
  stream(to: number, message: M, sizeBytes: number): void
}

interface Process<M> {
  readonly participant: Participant<M>
  readonly backlog: { readonly from: number; readonly message: M }[]
  crashed: boolean
  pausedSinceMs: number | undefined
  wakeMs: number
}

/** Total traffic of all processes. */
export interface Traffic {
  datagrams: number
  bytes: number
  streams: number
  streamBytes: number
}

type Event<M> =
  | { readonly kind: 'deliver'; readonly to: number; readonly from: number; readonly message: M }
  | { readonly kind: 'wake'; readonly to: number; readonly atMs: number }
  | { readonly kind: 'call'; readonly call: () => void }

/**
 * A deterministic discrete-event simulator that runs processes in virtual time. The same seed gives the same sequence
 * of events.
 */
export class World<M> {
  readonly #heap = new EventHeap<Event<M>>()
  readonly #processes: Process<M>[] = []
  readonly #network: Network
  readonly traffic: Traffic = { datagrams: 0, bytes: 0, streams: 0, streamBytes: 0 }
  #nowMs = 0

  constructor(network: Network) {
    this.#network = network
  }

  get nowMs(): number {
    return this.#nowMs
  }

  /** Adds a process and returns its number, which is its index in order of addition. */
  add(create: (wire: Wire<M>, number: number) => Participant<M>): number {
    const number = this.#processes.length
    this.#processes.push(this.#begin(create, number))
    this.#schedule(number)
    return number
  }

  /** Replaces a process with a new one under the same number. */
  restart(number: number, create: (wire: Wire<M>, number: number) => Participant<M>): void {
    this.#processes[number] = this.#begin(create, number)
    this.#schedule(number)
  }

  #begin(create: (wire: Wire<M>, number: number) => Participant<M>, number: number): Process<M> {
    const participant = create(this.#wireOf(number), number)
    return { participant, backlog: [], crashed: false, pausedSinceMs: undefined, wakeMs: Infinity }
  }

  /** Simulates a dead machine, which drops messages without a response or a reset. */
  crash(number: number): void {
    const process = this.#at(number)
    process.crashed = true
    process.backlog.length = 0
  }

  isCrashed(number: number): boolean {
    return this.#at(number).crashed
  }

  /** Stalls the process. Incoming messages are queued. */
  pause(number: number): void {
    this.#at(number).pausedSinceMs ??= this.#nowMs
  }

  resume(number: number): void {
    const process = this.#at(number)
    const { backlog, participant, pausedSinceMs } = process
    if (pausedSinceMs === undefined || process.crashed) return
    process.pausedSinceMs = undefined
    const lagMs = this.#nowMs - Math.max(pausedSinceMs, Math.min(this.#nowMs, participant.nextWakeMs))
    const waiting = backlog.splice(0)
    const drain = () => {
      for (const { from, message } of waiting) participant.receive(this.#nowMs, from, message)
    }
    if (participant.drainsFirst) drain()
    if (lagMs > 0) participant.tick(this.#nowMs, lagMs)
    if (!participant.drainsFirst) drain()
    this.#schedule(number)
  }

  at(atMs: number, call: () => void): void {
    this.#heap.push(atMs, { kind: 'call', call })
  }

  /** Runs an external action on a process, such as a join or leave, and reschedules it. */
  runOnProcess(number: number, act: () => void): void {
    act()
    this.#schedule(number)
  }

  /** Runs until `untilMs`, or until `isDone` holds after an event. */
  runUntil(untilMs: number, isDone: () => boolean = () => false): void {
    while (this.#heap.nextMs <= untilMs) {
      this.#nowMs = this.#heap.nextMs
      const event = this.#heap.pop()
      if (event !== undefined) this.#handle(event)
      if (isDone()) return
    }
    this.#nowMs = untilMs
  }

  #handle(event: Event<M>): void {
    if (event.kind === 'call') return event.call()
    const process = this.#at(event.to)
    if (process.crashed) return
    if (event.kind === 'deliver') {
      const { from, message } = event
      if (process.pausedSinceMs !== undefined) {
        process.backlog.push({ from, message })
        return
      }
      process.participant.receive(this.#nowMs, from, message)
    } else {
      if (process.wakeMs !== event.atMs) return
      process.wakeMs = Infinity
      if (process.pausedSinceMs !== undefined) return
      if (process.participant.nextWakeMs <= this.#nowMs) process.participant.tick(this.#nowMs, 0)
    }
    this.#schedule(event.to)
  }

  #schedule(number: number): void {
    const process = this.#at(number)
    const wakeMs = Math.max(this.#nowMs, process.participant.nextWakeMs)
    if (wakeMs >= process.wakeMs || wakeMs === Infinity) return
    process.wakeMs = wakeMs
    this.#heap.push(wakeMs, { kind: 'wake', to: number, atMs: wakeMs })
  }

  #wireOf(from: number): Wire<M> {
    return {
      datagram: (to, message, sizeBytes) => {
        this.traffic.datagrams++
        this.traffic.bytes += sizeBytes
        for (const tripMs of this.#network.datagram(from, to))
          this.#heap.push(this.#nowMs + tripMs, { kind: 'deliver', to, from, message })
      },
      stream: (to, message, sizeBytes) => {
        this.traffic.streams++
        this.traffic.streamBytes += sizeBytes
        const tripMs = this.#network.stream(from, to)
        if (tripMs !== undefined)
          this.#heap.push(this.#nowMs + tripMs, { kind: 'deliver', to, from, message })
      },
    }
  }

  #at(number: number): Process<M> {
    const process = this.#processes[number]
    if (process === undefined) throw new RangeError(`Process ${number} does not exist`)
    return process
  }
}

interface Node<T> {
  readonly atMs: number
  readonly order: number
  readonly item: T
}

/** A min-heap of events by time. Ties are FIFO, which keeps runs reproducible. */
class EventHeap<T> {
  readonly #nodes: Node<T>[] = []
  #order = 0

  push(atMs: number, item: T): void {
    const nodes = this.#nodes
    const node = { atMs, order: this.#order++, item }
    let at = nodes.length
    nodes.push(node)
    while (at > 0) {
      const parentAt = (at - 1) >> 1
      const parent = nodes[parentAt]
      if (parent === undefined || isBefore(parent, node)) break
      nodes[at] = parent
      at = parentAt
    }
    nodes[at] = node
  }

  get nextMs(): number {
    return this.#nodes[0]?.atMs ?? Infinity
  }

  pop(): T | undefined {
    const nodes = this.#nodes
    const first = nodes[0]
    const last = nodes.pop()
    if (first !== undefined && last !== undefined && nodes.length > 0) sink(nodes, last)
    return first?.item
  }
}

function sink<T>(nodes: Node<T>[], node: Node<T>): void {
  let at = 0
  for (;;) {
    let childAt = 2 * at + 1
    let child = nodes[childAt]
    const right = nodes[childAt + 1]
    if (child !== undefined && right !== undefined && isBefore(right, child)) {
      child = right
      childAt++
    }
    if (child === undefined || isBefore(node, child)) break
    nodes[at] = child
    at = childAt
  }
  nodes[at] = node
}

function isBefore<T>(a: Node<T>, b: Node<T>): boolean {
  return a.atMs < b.atMs || (a.atMs === b.atMs && a.order < b.order)
}
