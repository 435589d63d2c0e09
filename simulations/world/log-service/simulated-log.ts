import type { PublishOutcome, PutOutcome } from '../../../runtime/journal/stream/log-service.ts'
import type { SeededRandom } from '../../../runtime/lib/ports/seeded-random.ts'
import type { Machine } from '../machine.ts'
import type { Network } from '../network.ts'
import type { Program } from '../program.ts'
import { drawAppendMs, type JournalStore } from '../simulated-journal.ts'
import type { World } from '../world.ts'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { decodeCanonical } from '../../../actors/domain/canonical/decode-cbor.ts'
import type { Digest } from '../../../actors/domain/canonical/digest.ts'
import type { Checkpoint, JournalRecord } from '../../../runtime/journal/journal.ts'
import { HEALTHY_LOG, type LogConditions } from './log-conditions.ts'
import { type Operation, type Removal, ReplicatedLog } from './replicated-log.ts'

/** Number of replicas, including the leader. */
const REPLICAS = 3
/** A leader steps down after this long without a majority. */
const STEP_DOWN_MS = 10_000

interface Proposal {
  readonly operation: Operation
  readonly writer: Program
  readonly commitsAtMs: number
  readonly committed: (at: { readonly seq: number; readonly revision: number }) => void
}

/** The minority side of a partition: the old leader's clients and their last view. */
interface MinoritySide {
  readonly machines: ReadonlySet<string>
  readonly operations: number
  readonly untilMs: number
}

/** A listener for committed messages, elections and broadcasts. */
export interface LogSubscriber {
  onCommitted(seq: number): void
  onNewLeader(): void
  onBroadcast(message: Uint8Array): void
}

/**
 * A replicated log service with the weakest permitted semantics. The leader proposes and commits in order, replicas
 * lag, a deposed leader may not know it yet, and an election silently keeps or drops proposals. Committed entries are
 * durable and never move. Any other information may be late or lost.
 */
export class SimulatedLog {
  readonly network: Network
  readonly machine: Machine
  readonly store: JournalStore
  readonly random: SeededRandom
  readonly conditions: LogConditions = { ...HEALTHY_LOG }
  payloadBytesMax = 1024 * 1024
  readonly log = new ReplicatedLog()
  readonly subscribers = new Set<LogSubscriber>()
  readonly #proposals: Proposal[] = []
  /** For each follower replica, how many operations are visible from which time. Both values ascend. */
  readonly #visibleOperations: { readonly atMs: number; readonly operations: number }[][] = []
  #minoritySide: MinoritySide | undefined
  #isElecting = false
  #term = 1

  /** The service is a single machine on the network, despite its replicas. */
  constructor(network: Network, machine: Machine, store: JournalStore) {
    this.network = network
    this.machine = machine
    this.store = store
    this.random = store.random.fork('log service')
    for (let replica = 1; replica < REPLICAS; replica++) this.#visibleOperations.push([])
  }

  get world(): World {
    return this.machine.world
  }

  /** Returns whether traffic from this machine cannot reach the service. */
  isCutFrom(name: string): boolean {
    return !this.machine.isUp || this.network.isBlocked(name, this.machine.name)
  }

  /** Returns whether traffic from the service cannot reach this machine. */
  isCutTo(name: string): boolean {
    return !this.machine.isUp || this.network.isBlocked(this.machine.name, name)
  }

  isOnMinoritySide(machine: string): boolean {
    return this.#minoritySide?.machines.has(machine) === true
  }

  /** Handles a publish request. `answer` may be called now, later or never. */
  publish(
    writer: Program,
    operation: Extract<Operation, { kind: 'message' }>,
    expectedSeq: number,
    answer: (outcome: PublishOutcome) => void,
  ): void {
    const old = this.#minoritySide
    if (old?.machines.has(writer.machine.name) === true) {
      const lastSeq = this.log.lastSeq(old.operations)
      if (this.world.nowMs > old.untilMs) return answer({ kind: 'nobody' })
      // No other server receives the proposal, so the old leader never responds.
      return lastSeq === expectedSeq ? undefined : answer({ kind: 'wrong-last', lastSeq })
    }
    if (this.#isElecting) return answer({ kind: 'nobody' })
    if (this.store.conditions.isFull) return answer({ kind: 'full' })
    const sinceMs = this.world.nowMs - this.conditions.dedupeMs
    const duplicateSeq = this.log.seqOf(operation.messageId, sinceMs, this.log.operations)
    if (duplicateSeq !== undefined) return answer({ kind: 'stored', seq: duplicateSeq })
    const pending = this.#proposals.flatMap(({ operation: one }) =>
      one.kind === 'message' ? [one.messageId] : [],
    )
    const isRace = pending.length > 0 && this.random.fraction() < 0.5
    if (pending.includes(operation.messageId) || isRace || this.#drawsFault(this.conditions.inFlight))
      return answer({ kind: 'in-flight' })
    // Pending proposals count, although they may never commit.
    const lastSeq = this.log.lastSeq(this.log.operations) + pending.length
    if (lastSeq !== expectedSeq) return answer({ kind: 'wrong-last', lastSeq })
    this.#propose(operation, writer, ({ seq }) => answer({ kind: 'stored', seq }))
  }

  put(
    writer: Program,
    operation: Extract<Operation, { kind: 'value' }> | Removal,
    expectedRevision: number | undefined,
    answer: (outcome: PutOutcome) => void,
  ): void {
    const old = this.#minoritySide
    if (old?.machines.has(writer.machine.name) === true)
      return this.world.nowMs > old.untilMs ? answer({ kind: 'nobody' }) : undefined
    if (this.#isElecting) return answer({ kind: 'nobody' })
    if (this.store.conditions.isFull) return answer({ kind: 'full' })
    if (operation.kind === 'value' && expectedRevision !== undefined) {
      const { key } = operation
      const isRace = this.#proposals.some(({ operation: one }) => one.kind === 'value' && one.key === key)
      const revision = this.log.value(key, this.log.operations)?.revision ?? 0
      if (isRace || revision !== expectedRevision) return answer({ kind: 'wrong-revision' })
    }
    this.#propose(operation, writer, at => answer({ kind: 'stored', revision: at.revision }))
  }

  /**
   * Returns the number of operations visible on the replica that serves this machine, or undefined if none responds.
   */
  operationsFor(machine: string, from: 'any' | 'leader'): number | undefined {
    const old = this.#minoritySide
    const { nowMs } = this.world
    if (old?.machines.has(machine) === true)
      return nowMs > old.untilMs && from === 'leader' ? undefined : old.operations
    if (from === 'leader') return this.#isElecting ? undefined : this.log.operations
    const replica = this.random.integer(REPLICAS)
    const shown = this.#visibleOperations[replica - 1]
    if (shown === undefined) return this.log.operations
    return shown.findLast(({ atMs }) => atMs <= nowMs)?.operations ?? 0
  }

  /**
   * Simulates a leader failure. A random prefix of its proposals commits and the rest is dropped, without responses to
   * the writers.
   */
  changeLeader(electionMs: number): void {
    this.#term++
    this.#isElecting = true
    this.world.record('log', `elects the leader of term ${this.#term}`)
    const proposed = this.#proposals.splice(0)
    const kept = proposed.slice(0, this.random.integer(proposed.length + 1))
    const term = this.#term
    this.world.after(electionMs, () => {
      if (term !== this.#term) return
      for (const { operation, writer } of kept) this.#commit(operation, writer)
      this.#isElecting = false
      for (const subscriber of this.subscribers) subscriber.onNewLeader()
    })
  }

  /**
   * Partitions the leader together with these machines, and the majority elects a new one. `healPartition` ends the
   * partition.
   */
  isolateLeader(machines: Iterable<string>, electionMs: number): void {
    const { operations } = this.log
    this.#minoritySide = { machines: new Set(machines), operations, untilMs: this.world.nowMs + STEP_DOWN_MS }
    this.changeLeader(electionMs)
  }

  healPartition(): void {
    this.#minoritySide = undefined
  }

  #propose(operation: Operation, writer: Program, committed: Proposal['committed']): void {
    const delayMs = drawAppendMs(this.random, this.store.conditions.appendMs)
    const commitsAtMs = Math.max(this.#proposals.at(-1)?.commitsAtMs ?? 0, this.world.nowMs + delayMs)
    const proposal: Proposal = { operation, writer, commitsAtMs, committed }
    this.#proposals.push(proposal)
    this.world.after(commitsAtMs - this.world.nowMs, () => {
      if (this.#proposals[0] !== proposal) return
      this.#proposals.shift()
      committed(this.#commit(operation, writer))
    })
  }

  #commit(operation: Operation, writer: Program): { readonly seq: number; readonly revision: number } {
    const { nowMs } = this.world
    const at = this.log.commit(operation, nowMs)
    for (const shown of this.#visibleOperations) {
      const atMs = Math.max(shown.at(-1)?.atMs ?? 0, nowMs + this.exponential(this.conditions.lagMs))
      // Prune old entries, because reads need only the newest visible one.
      while ((shown[1]?.atMs ?? Number.POSITIVE_INFINITY) <= nowMs) shown.shift()
      shown.push({ atMs, operations: at.revision })
    }
    this.#mirrorToStore(operation, writer)
    if (operation.kind === 'message')
      for (const subscriber of this.subscribers) subscriber.onCommitted(at.seq)
    return at
  }

  /** Mirrors a committed operation into the store for the checkers. */
  #mirrorToStore(operation: Operation, writer: Program): void {
    const { log, world, store } = this
    const { disk } = store
    if (operation.kind === 'value') {
      const { key, bytes } = operation
      disk.checkpoints = checkpointsInValue(log, key, bytes) ?? disk.checkpoints
      return
    }
    // The checkers retain records that the log removes.
    if (operation.kind !== 'message') return
    for (const record of recordsInMessage(log, operation.bytes)) {
      disk.records.push(record)
      disk.seqById.set(record.id, record.seq)
      world.trace.record(world.nowMs, 'append', writer.name, record.payload)
    }
    store.appended(world.nowMs)
  }

  exponential(meanMs: number): number {
    return meanMs === 0 ? 0 : this.random.exponential(meanMs)
  }

  #drawsFault(share: number): boolean {
    return share > 0 && this.random.fraction() < share
  }
}

const DIGEST_BYTES = 32

type Row = readonly [string, number, number, number, number, Uint8Array, Uint8Array, Digest]

/**
 * Decodes a message's records for the checkers, without verification. It uses its own decoder, so that a bug in the
 * production reader cannot hide itself.
 */
function recordsInMessage(log: ReplicatedLog, bytes: Uint8Array): JournalRecord[] {
  const [, base, , kind, content] = decodeCanonical(bytes) as readonly CborValue[]
  const [baseSeq, baseHash] = base as readonly [number, Digest]
  let rows = content
  if (kind === 'value') {
    const [digest, depth] = content as readonly [string, number]
    rows = decodeCanonical(treeBytes(log, 'part', digest, depth))
  }
  let prevHash = baseHash
  return (rows as readonly Row[]).map(
    ([id, timeline, epoch, timeMs, wallMs, payload, outputs, hash], index) => {
      const seq = baseSeq + index + 1
      const record = { seq, id, timeline, epoch, timeMs, wallMs, payload, outputs, prevHash, hash }
      prevHash = hash
      return record
    },
  )
}

/** Returns the checkpoints that a value lists, or undefined if it is not the checkpoint list. */
function checkpointsInValue(log: ReplicatedLog, key: string, bytes: Uint8Array): Checkpoint[] | undefined {
  if (key !== 'checkpoints') return undefined
  const rows = decodeCanonical(bytes) as readonly (readonly [number, Digest, string, number])[]
  return rows.map(([seq, stateHash, digest, depth]) => {
    return { seq, stateHash, state: treeBytes(log, 'state', digest, depth) }
  })
}

function treeBytes(log: ReplicatedLog, prefix: string, digest: string, depth: number): Uint8Array {
  const bytes = log.value(`${prefix}.${digest}`, log.operations)?.bytes ?? new Uint8Array()
  if (depth === 0) return bytes
  const children = Array.from({ length: bytes.length / DIGEST_BYTES }, (_, index) =>
    Buffer.from(bytes.subarray(index * DIGEST_BYTES, (index + 1) * DIGEST_BYTES)).toString('hex'),
  )
  return Uint8Array.from(Buffer.concat(children.map(child => treeBytes(log, prefix, child, depth - 1))))
}
