import type { GossipObservation, MemberLifetime } from '../cluster/gossip-log.ts'
import type { FaultKind } from '../faults/fault.ts'
import { type Evidence, type Violation, asViolations } from './evidence.ts'
import type { ProgramLifetime } from '../world/program.ts'

/** Members that die within one probe period count as dying together. */
const TOGETHER_MS = 1_000
/** Time after a fault during which a member may exceed the bound, because its local health recovers gradually. */
const RECOVERY_MS = 30_000
/** Time for a new member's join to reach all members. */
const SETTLED_MS = 10_000

/** Network faults. A member that is probed over an affected path may appear dead. */
const NETWORK_FAULTS = new Set<FaultKind>([
  'partition',
  'partial-partition',
  'leader-alone',
  'leader-partition',
  'flap',
  'slow-path',
  'loss',
  'datagram-loss',
  'datagram-late',
  'datagram-cut',
  'stale-central',
])
/** Clock faults. The bound is in true time, so it does not apply during them. */
const CLOCK_FAULTS = new Set<FaultKind>(['drift', 'wall-jump'])

/**
 * Checks guarantee 10. All members detect a dead member within the published bound, in true time. Neither a member nor
 * the journal declares a live, reachable member dead. Both checks skip periods in which a logged fault could explain
 * the result.
 */
export function liveNodes(evidence: Evidence): Violation[] {
  if (evidence.topology.gossip === undefined) return []
  const checker = new GossipChecker(evidence)
  return asViolations(10, [...checker.falseDeaths(), ...checker.missedDeaths(), ...checker.falseOffline()])
}

/** Returns the maximum time to detect a crash in a cluster of this size. */
export function publishedBoundMs(preset: keyof typeof GOSSIP_GUARANTEES, members: number): number {
  const { periodMs, tail, suspicionMultiplier, roundMs } = GOSSIP_GUARANTEES[preset]
  const probedMs = (Math.min(10, 1.25 * members) + tail) * periodMs
  const suspectMs = suspicionMultiplier * Math.max(1, Math.log10(members)) * periodMs * LONGEST_SUSPICION
  return probedMs + suspectMs + (1 + 4 * Math.ceil(Math.log10(members + 1))) * roundMs
}

class GossipChecker {
  readonly #evidence: Evidence
  readonly #boundMs: number

  constructor(evidence: Evidence) {
    this.#evidence = evidence
    const members = new Set(evidence.gossip.lifetimes.map(({ id }) => id)).size
    this.#boundMs = publishedBoundMs(evidence.topology.gossip ?? 'lan', Math.max(2, members))
  }

  falseDeaths(): string[] {
    return this.#evidence.gossip.observations.flatMap(({ type, atMs, observer, subject, epoch }) => {
      const lifetime = this.#evidence.gossip.lifetimes.find(one => one.id === subject && one.epoch === epoch)
      const fromMs = atMs - this.#boundMs
      if (type !== 'MEMBER_DEAD' || lifetime === undefined) return []
      if (!isHealthy(lifetime, fromMs, atMs) || wasPaused(observer, fromMs, atMs)) return []
      if (this.#isDisturbed(NETWORK_FAULTS, fromMs, atMs)) return []
      return [
        `${observer.machine} declared the healthy node ${lifetime.machine} dead at ${formatSeconds(atMs)}`,
      ]
    })
  }

  missedDeaths(): string[] {
    const { gossip, endMs } = this.#evidence
    return gossip.lifetimes.flatMap(lifetime => {
      const { toMs: goneMs, end } = lifetime.program
      if (goneMs === undefined || end === 'exit' || lifetime.silentSinceMs !== undefined) return []
      const [fromMs, dueMs] = [goneMs - RECOVERY_MS, goneMs + this.#boundMs]
      const hasRestarted = gossip.lifetimes.some(
        ({ id, epoch, atMs }) => id === lifetime.id && epoch > lifetime.epoch && atMs < dueMs,
      )
      if (hasRestarted || dueMs > endMs || lifetime.atMs > goneMs - SETTLED_MS) return []
      if (this.#isDisturbed(NETWORK_FAULTS, fromMs, dueMs) || this.#isDisturbed(CLOCK_FAULTS, fromMs, dueMs))
        return []
      if (gossip.lifetimes.some(other => wasPaused(other, fromMs, dueMs))) return []
      // A member whose probes mostly fail doubts its own network, and slows down.
      const present = gossip.lifetimes.filter(
        ({ atMs, program }) => atMs <= goneMs && (program.toMs ?? Infinity) >= fromMs,
      )
      const together = present.filter(
        ({ program }) => Math.abs((program.toMs ?? Infinity) - goneMs) < TOGETHER_MS,
      )
      if (together.length * 2 > present.length) return []
      return gossip.lifetimes
        .filter(other => other.id !== lifetime.id && isHealthy(other, goneMs - SETTLED_MS, dueMs))
        .filter(
          other =>
            this.#considersAlive(other, lifetime, goneMs) && this.#considersAlive(other, lifetime, dueMs),
        )
        .map(
          ({ machine }) =>
            `${machine} had not detected by ${formatSeconds(dueMs)} that ${lifetime.machine} died at ${formatSeconds(goneMs)}`,
        )
    })
  }

  falseOffline(): string[] {
    const { records, gossip, programs } = this.#evidence
    return records.flatMap(({ atMs, inputs, writer }) =>
      inputs.flatMap(({ route, body }) => {
        const changes = (route === 'liveness' ? body['changes'] : []) as unknown as readonly Change[]
        return changes.flatMap(({ node, to }) => {
          const fromMs = atMs - this.#boundMs
          const lifetime = gossip.lifetimes.findLast(one => one.machine === node && one.atMs <= atMs)
          // With several centrals, use the one that wrote the record.
          const central =
            writer ?? programs.findLast(({ name, fromMs: began }) => name === 'central' && began <= atMs)
          if (to !== 'offline' || lifetime === undefined || central === undefined) return []
          if (!isHealthy(lifetime, fromMs, atMs) || !ranThrough(central, fromMs, atMs)) return []
          if (
            this.#isDisturbed(NETWORK_FAULTS, fromMs, atMs) ||
            this.#isDisturbed(JOURNAL_FAULTS, fromMs, atMs)
          )
            return []
          return [
            `${node} was recorded as offline at ${formatSeconds(atMs)}, although it was always reachable`,
          ]
        })
      }),
    )
  }

  /** Returns whether the observer's last verdict by `atMs` considered this epoch of the member alive. */
  #considersAlive(observer: MemberLifetime, { id, epoch }: MemberLifetime, atMs: number): boolean {
    const last = this.#evidence.gossip.observations.findLast(
      one => one.observer === observer && one.subject === id && one.atMs <= atMs && isVerdict(one),
    )
    return (
      last !== undefined && last.epoch <= epoch && last.type !== 'MEMBER_DEAD' && last.type !== 'MEMBER_LEFT'
    )
  }

  #isDisturbed(kinds: ReadonlySet<FaultKind>, fromMs: number, toMs: number): boolean {
    return this.#evidence.spans.some(
      span => kinds.has(span.fault.kind) && span.fromMs <= toMs && (span.toMs ?? Infinity) >= fromMs,
    )
  }
}

const JOURNAL_FAULTS = new Set<FaultKind>(['journal-full', 'journal-unclear'])

interface Change {
  readonly node: string
  readonly to: string
}

/** Returns whether the member ran for the whole interval without a restart, a pause or a voluntary shutdown. */
function isHealthy(lifetime: MemberLifetime, fromMs: number, toMs: number): boolean {
  const isSilent = lifetime.silentSinceMs !== undefined && lifetime.silentSinceMs <= toMs
  return lifetime.atMs <= fromMs && !isSilent && ranThrough(lifetime.program, fromMs, toMs)
}

function ranThrough(program: ProgramLifetime, fromMs: number, toMs: number): boolean {
  return (
    program.fromMs <= fromMs && (program.toMs ?? Infinity) > toMs && !wasProgramPaused(program, fromMs, toMs)
  )
}

function wasPaused({ program }: MemberLifetime, fromMs: number, toMs: number): boolean {
  return wasProgramPaused(program, fromMs, toMs)
}

function wasProgramPaused(program: ProgramLifetime, fromMs: number, toMs: number): boolean {
  return program.suspensions.some(stand => stand.fromMs <= toMs && (stand.toMs ?? Infinity) >= fromMs)
}

/** A suspicion is not a verdict. */
function isVerdict({ type }: GossipObservation): boolean {
  return type !== 'MEMBER_SUSPECT' && type !== 'MEMBER_UPDATED'
}

function formatSeconds(ms: number): string {
  return `${(ms / 1_000).toFixed(3)} s`
}

/**
 * The presets' guarantees, copied from `docs/guides/operate/failure-detection.md` so that the check is independent of
 * the product code.
 */
const GOSSIP_GUARANTEES = {
  lan: { periodMs: 1_000, tail: 0.8, suspicionMultiplier: 3, roundMs: 200 },
  safe: { periodMs: 1_000, tail: 1, suspicionMultiplier: 4, roundMs: 200 },
  fast: { periodMs: 500, tail: 0.6, suspicionMultiplier: 4, roundMs: 100 },
  wan: { periodMs: 5_000, tail: 1, suspicionMultiplier: 6, roundMs: 500 },
} as const

/** Ratio of the timeout of an unconfirmed suspicion to the minimum suspicion timeout. */
const LONGEST_SUSPICION = 6
