import type { Input, MemberEvent, StepResult } from '../../runtime/network/gossip/core/step.ts'
import type { Member } from '../../runtime/network/gossip/core/member.ts'
import {
  compareMemberVersions,
  type MemberVersion,
  type MemberRecord,
} from '../../runtime/network/gossip/core/member-record.ts'
import type { Update } from '../../runtime/network/gossip/core/messages.ts'
import { PRESETS, suspicionMinMs } from '../../runtime/network/gossip/core/config.ts'

interface Seen {
  readonly records: Map<string, MemberRecord>
  /** IDs of the members that have contacted this one directly. */
  readonly met: Set<string>
  readonly suspectSinceMs: Map<string, number>
  /** Highest number of accusers in any received declaration of a death. */
  readonly declarers: Map<string, number>
}

/** Tolerance for rounding of virtual time. */
const ROUNDING_MS = 1e-6

/**
 * Checks the protocol's invariants after every step of every member, using independent bookkeeping. The numbers refer
 * to the invariant list in the README. Throws on a violation.
 */
export class Invariants {
  readonly #seen = new Map<Member, Seen>()
  /** Each member's actual epoch and incarnation, and the epochs in which it left gracefully. */
  readonly #truth = new Map<string, MemberVersion>()
  readonly #leaves = new Set<string>()
  /** Whether records are signed. Without signatures, only direct contact may add a member. */
  readonly #sealed: boolean
  steps = 0

  constructor(sealed: boolean) {
    this.#sealed = sealed
  }

  check(member: Member, input: Input, result: StepResult): void {
    this.steps++
    const seen = this.#of(member)
    const { id } = member.self
    this.#truth.set(id, { epoch: member.self.epoch, incarnation: member.self.incarnation })
    if (input.kind === 'leave') this.#leaves.add(`${id}/${member.self.epoch}`)
    if (input.kind === 'message') this.#record(seen, input.from.id, updatesOf(input))
    // A candidate is an unproven report. After it expires, the member knows nothing about its subject.
    for (const { id: subject, status } of seen.records.values())
      if (status === 'candidate' && member.get(subject) === undefined) seen.records.delete(subject)
    let count = 0
    for (const record of member.records()) {
      count++
      this.#checkRecord(member, seen.records.get(record.id), record)
      seen.records.set(record.id, record)
    }
    for (const event of result.events) this.#checkEvent(seen, event, input)
    if (member.queueSize > count) throw new Error(`S8: ${member.queueSize} updates for ${count} subjects`)
    if (result.nextWakeMs < input.nowMs) throw new Error('A wake in the past')
  }

  #record(seen: Seen, from: string, updates: readonly Update[]): void {
    seen.met.add(from)
    for (const { id, state, accusers = [], epoch, incarnation } of updates) {
      if (new Set(accusers).size !== accusers.length) throw new Error(`S6: an accuser of ${id} counts twice`)
      if (state !== 'dead') continue
      const key = `${id}/${epoch}/${incarnation}`
      seen.declarers.set(key, Math.max(seen.declarers.get(key) ?? 0, accusers.length))
    }
  }

  #checkRecord(member: Member, before: MemberRecord | undefined, record: MemberRecord): void {
    const who = `${member.self.id.slice(0, 8)} about ${record.id.slice(0, 8)}`
    if (record.id === member.self.id && record.status !== 'alive' && record.status !== 'left')
      throw new Error(`S2: it considers itself ${record.status}`)
    const truth = this.#truth.get(record.id)
    if (truth !== undefined && compareMemberVersions(record, truth) > 0)
      throw new Error(`S3: ${who} knows a later incarnation than its subject`)
    if (record.status === 'left' && !this.#leaves.has(`${record.id}/${record.epoch}`))
      throw new Error(`S3: ${who} reports a leave that did not happen`)
    if (before === undefined || before === record) return
    const later = compareMemberVersions(record, before)
    if (later < 0) throw new Error(`S1: ${who} regressed from ${before.incarnation} to ${record.incarnation}`)
    if (before.status === 'left' && record.status !== 'left' && record.epoch <= before.epoch)
      throw new Error(`S4: ${who} returned after a graceful leave`)
    if (before.status === 'dead' && later === 0 && (record.status === 'alive' || record.status === 'suspect'))
      throw new Error(`S4: ${who} returned from dead without a later incarnation`)
  }

  #checkEvent(seen: Seen, event: MemberEvent, input: Input): void {
    if (event.type === 'MEMBER_SUSPECT') seen.suspectSinceMs.set(event.member.id, input.nowMs)
    if (event.type === 'MEMBER_JOINED' && !this.#sealed && !seen.met.has(event.member.id))
      throw new Error(`S4: ${event.member.id} joined through a third party's report`)
    if (event.type !== 'MEMBER_DEAD') return
    const { id, epoch, incarnation } = event.member
    const declarers = seen.declarers.get(`${id}/${epoch}/${incarnation}`) ?? 0
    const waitedMs = input.nowMs - (seen.suspectSinceMs.get(id) ?? Infinity)
    const ownMs = suspicionMinMs(PRESETS.lan, 1)
    if (declarers < 2 && waitedMs < ownMs - ROUNDING_MS)
      throw new Error(`S5: declared dead after ${waitedMs} ms by ${declarers}`)
    if (input.kind === 'tick' && input.loopLagMs > 0)
      throw new Error('S5: raised a suspicion right after its own pause')
  }

  #of(member: Member): Seen {
    let seen = this.#seen.get(member)
    if (seen === undefined) {
      seen = {
        records: new Map(),
        met: new Set(),
        suspectSinceMs: new Map(),
        declarers: new Map(),
      }
      this.#seen.set(member, seen)
    }
    return seen
  }
}

function updatesOf(input: Extract<Input, { kind: 'message' }>): readonly Update[] {
  const { message } = input
  return 'updates' in message ? message.updates : 'records' in message ? message.records : []
}
