import type { GossipSighting, MemberLife } from '../cluster/gossip-log.ts'
import type { FaultKind } from '../faults/fault.ts'
import { type Evidence, type Violation, asViolations } from './evidence.ts'
import type { ProgramLife } from '../world/program.ts'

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
    const members = new Set(evidence.gossip.lives.map(({ id }) => id)).size
    this.#boundMs = publishedBoundMs(evidence.topology.gossip ?? 'lan', Math.max(2, members))
  }

  falseDeaths(): string[] {
    return this.#evidence.gossip.sightings.flatMap(({ type, atMs, observer, subject, epoch }) => {
      const life = this.#evidence.gossip.lives.find(one => one.id === subject && one.epoch === epoch)
      const fromMs = atMs - this.#boundMs
      if (type !== 'MEMBER_DEAD' || life === undefined) return []
      if (!isHealthy(life, fromMs, atMs) || wasPaused(observer, fromMs, atMs)) return []
      if (this.#isDisturbed(NETWORK_FAULTS, fromMs, atMs)) return []
      return [`${observer.machine} declared the healthy node ${life.machine} dead at ${formatSeconds(atMs)}`]
    })
  }

  missedDeaths(): string[] {
    const { gossip, endMs } = this.#evidence
    return gossip.lives.flatMap(life => {
      const { toMs: goneMs, end } = life.program
      if (goneMs === undefined || end === 'exit' || life.silentSinceMs !== undefined) return []
      const [fromMs, dueMs] = [goneMs - RECOVERY_MS, goneMs + this.#boundMs]
      const hasRestarted = gossip.lives.some(
        ({ id, epoch, atMs }) => id === life.id && epoch > life.epoch && atMs < dueMs,
      )
      if (hasRestarted || dueMs > endMs || life.atMs > goneMs - SETTLED_MS) return []
      if (this.#isDisturbed(NETWORK_FAULTS, fromMs, dueMs) || this.#isDisturbed(CLOCK_FAULTS, fromMs, dueMs))
        return []
      if (gossip.lives.some(other => wasPaused(other, fromMs, dueMs))) return []
      // A member whose probes mostly fail doubts its own network, and slows down.
      const present = gossip.lives.filter(
        ({ atMs, program }) => atMs <= goneMs && (program.toMs ?? Infinity) >= fromMs,
      )
      if (present.filter(({ program }) => program.toMs === goneMs).length * 2 > present.length) return []
      return gossip.lives
        .filter(other => other.id !== life.id && isHealthy(other, goneMs - SETTLED_MS, dueMs))
        .filter(
          other => this.#considersAlive(other, life, goneMs) && this.#considersAlive(other, life, dueMs),
        )
        .map(
          ({ machine }) =>
            `${machine} had not detected by ${formatSeconds(dueMs)} that ${life.machine} died at ${formatSeconds(goneMs)}`,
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
          const life = gossip.lives.findLast(one => one.machine === node && one.atMs <= atMs)
          // With several centrals, use the one that wrote the record.
          const central =
            writer ?? programs.findLast(({ name, fromMs: began }) => name === 'central' && began <= atMs)
          if (to !== 'offline' || life === undefined || central === undefined) return []
          if (!isHealthy(life, fromMs, atMs) || !ranThrough(central, fromMs, atMs)) return []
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
  #considersAlive(observer: MemberLife, { id, epoch }: MemberLife, atMs: number): boolean {
    const last = this.#evidence.gossip.sightings.findLast(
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
function isHealthy(life: MemberLife, fromMs: number, toMs: number): boolean {
  const isSilent = life.silentSinceMs !== undefined && life.silentSinceMs <= toMs
  return life.atMs <= fromMs && !isSilent && ranThrough(life.program, fromMs, toMs)
}

function ranThrough(program: ProgramLife, fromMs: number, toMs: number): boolean {
  return (
    program.fromMs <= fromMs && (program.toMs ?? Infinity) > toMs && !wasProgramPaused(program, fromMs, toMs)
  )
}

function wasPaused({ program }: MemberLife, fromMs: number, toMs: number): boolean {
  return wasProgramPaused(program, fromMs, toMs)
}

function wasProgramPaused(program: ProgramLife, fromMs: number, toMs: number): boolean {
  return program.suspensions.some(stand => stand.fromMs <= toMs && (stand.toMs ?? Infinity) >= fromMs)
}

/** A suspicion is not a verdict. */
function isVerdict({ type }: GossipSighting): boolean {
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
