import type { GroupReport } from '../../actors/domain/report.ts'
import type { ReportMessage } from '../../runtime/network/links/protocol.ts'
import { LINK_MESSAGE_BYTES_MAX } from '../../runtime/network/links/link.ts'
import type { CancelTimer, Clock } from '../../runtime/lib/ports/clock.ts'
import type { UpdateKind } from '../groups/group-views.ts'

/** Maximum groups per message. Large reports reduce the number. Central accepts twice as many. */
export const REPORT_BATCH_GROUPS = 32
/** The maximum UTF-8 size of one character. A quarter of the message is reserved for framing. */
const BYTES_PER_CHARACTER = 3
const REPORT_CHARACTERS_MAX = (LINK_MESSAGE_BYTES_MAX * 0.75) / BYTES_PER_CHARACTER
/** Maximum number of messages that are sent but not yet recorded. */
export const REPORTS_IN_FLIGHT_MAX = 16
/** Delay for coalescing changes of several groups into one message, while another message is in flight. */
export const REPORT_COALESCE_MS = 4
/** A transient state is reported only if it lasts this long, because each report costs central a record. */
export const REPORT_TRANSIENT_MS = 200
/** Delay for changes that only affect process details, so that a thousand connecting processes cause one message. */
export const REPORT_DETAILS_MS = 1_000
/** A message that is not recorded within this time is resent. */
export const REPORT_RESEND_MS = 5_000

const DEFER_MS = { passing: REPORT_TRANSIENT_MS, detail: REPORT_DETAILS_MS }

export interface ReporterOptions {
  /** Return the groups to report and the latest report of each. */
  readonly groups: () => readonly string[]
  readonly report: (group: string) => GroupReport | undefined
  readonly traceparent: (group: string) => string | undefined
  /** Increases with every call, for the lifetime of the agent's key. */
  readonly nextSeq: () => number
  /** Returns false under backpressure. The caller invokes `flush` when the link drains. */
  readonly send: (message: ReportMessage) => boolean
  readonly clock: Clock
}

/**
 * Reports the latest state of each group to central, and skips intermediate states. A change is sent within
 * `REPORT_COALESCE_MS`, unless the group's previous message is not recorded yet. An unrecorded message is resent with
 * the current state and a new sequence number. When a link comes up, all groups are sent.
 */
export class Reporter {
  readonly #options: ReporterOptions
  readonly #waiting = new Set<string>()
  /** Groups with non-urgent changes, and the timer that flushes them. */
  readonly #deferred: Record<
    keyof typeof DEFER_MS,
    { groups: Set<string>; cancel?: CancelTimer | undefined }
  > = {
    passing: { groups: new Set() },
    detail: { groups: new Set() },
  }
  /** Groups that are part of an in-flight message. */
  readonly #unrecorded = new Set<string>()
  readonly #inFlight = new Map<number, { readonly groups: readonly string[]; readonly sentAtMs: number }>()
  #up = false
  #cancelFlush: CancelTimer | undefined
  #cancelResend: CancelTimer = () => {}

  constructor(options: ReporterOptions) {
    this.#options = options
  }

  /** True when central has recorded all changes. */
  get isQuiet(): boolean {
    const { passing, detail } = this.#deferred
    return this.#waiting.size + passing.groups.size + detail.groups.size === 0 && this.#inFlight.size === 0
  }

  /** Schedules a report. Simultaneous changes share one message, and so do the details of one second. */
  changed(group: string, urgency: UpdateKind = 'turn'): void {
    if (urgency !== 'turn') return this.#defer(group, urgency)
    this.#waiting.add(group)
    if (!this.#up) return
    const delayMs = this.#inFlight.size === 0 ? 0 : REPORT_COALESCE_MS
    this.#cancelFlush ??= this.#options.clock.startTimer(delayMs, () => {
      this.#cancelFlush = undefined
      this.flush()
    })
  }

  #defer(group: string, urgency: keyof typeof DEFER_MS): void {
    const later = this.#deferred[urgency]
    later.groups.add(group)
    if (!this.#up) return
    later.cancel ??= this.#options.clock.startTimer(DEFER_MS[urgency], () => {
      later.cancel = undefined
      for (const one of later.groups) this.#waiting.add(one)
      later.groups.clear()
      this.flush()
    })
  }

  /** A report contains the group's full state, so it also covers any deferred changes. */
  #markSent(group: string): void {
    this.#waiting.delete(group)
    for (const later of Object.values(this.#deferred)) {
      if (!later.groups.delete(group) || later.groups.size > 0) continue
      later.cancel?.()
      later.cancel = undefined
    }
  }

  linkUp(): void {
    this.linkDown()
    this.#up = true
    for (const group of this.#options.groups()) this.#waiting.add(group)
    this.flush()
  }

  linkDown(): void {
    this.#up = false
    this.#cancelFlush?.()
    this.#cancelFlush = undefined
    for (const later of Object.values(this.#deferred)) {
      later.cancel?.()
      later.cancel = undefined
    }
    this.#cancelResend()
    for (const seq of this.#inFlight.keys()) this.#requeue(seq)
  }

  recorded(seq: number): void {
    this.#removeInFlight(seq)
    if (this.#inFlight.size === 0) this.#cancelResend()
    this.flush()
  }

  /** Sends pending reports, up to the in-flight limit. */
  flush(): void {
    while (this.#up && this.#inFlight.size < REPORTS_IN_FLIGHT_MAX) {
      const sendable = [...this.#waiting].filter(group => !this.#unrecorded.has(group))
      if (sendable.length === 0) return
      const { groups, reports } = this.#nextBatch(sendable.slice(0, REPORT_BATCH_GROUPS))
      if (reports.length > 0 && !this.#send(groups, reports)) return
      for (const group of groups) this.#markSent(group)
    }
  }

  /** Returns as many groups as fit in one message (at least one), with their reports. */
  #nextBatch(sendable: readonly string[]): { groups: readonly string[]; reports: readonly GroupReport[] } {
    const reports: GroupReport[] = []
    let characters = 0
    for (const [index, group] of sendable.entries()) {
      const report = this.#options.report(group)
      if (report === undefined) continue
      characters += JSON.stringify(report).length
      if (characters > REPORT_CHARACTERS_MAX && reports.length > 0)
        return { groups: sendable.slice(0, index), reports }
      reports.push(report)
    }
    return { groups: sendable, reports }
  }

  #send(groups: readonly string[], reports: readonly GroupReport[]): boolean {
    const { nextSeq, traceparent: traceOf, send, clock } = this.#options
    const seq = nextSeq()
    const [first, ...others] = groups
    const traceparent = first === undefined || others.length > 0 ? undefined : traceOf(first)
    const traced = traceparent === undefined ? {} : { traceparent }
    if (!send({ t: 'report', seq, groups: reports, ...traced })) return false
    this.#inFlight.set(seq, { groups, sentAtMs: clock.monotonicMs() })
    for (const group of groups) this.#unrecorded.add(group)
    if (this.#inFlight.size === 1) this.#armResend()
    return true
  }

  #armResend(): void {
    const { clock } = this.#options
    this.#cancelResend()
    this.#cancelResend = clock.startTimer(REPORT_RESEND_MS, () => {
      const dueMs = clock.monotonicMs() - REPORT_RESEND_MS
      for (const [seq, sent] of this.#inFlight) if (sent.sentAtMs <= dueMs) this.#requeue(seq)
      if (this.#inFlight.size > 0) this.#armResend()
      this.flush()
    })
  }

  #requeue(seq: number): void {
    for (const group of this.#removeInFlight(seq)) this.#waiting.add(group)
  }

  #removeInFlight(seq: number): readonly string[] {
    const groups = this.#inFlight.get(seq)?.groups ?? []
    this.#inFlight.delete(seq)
    for (const group of groups) this.#unrecorded.delete(group)
    return groups
  }
}
