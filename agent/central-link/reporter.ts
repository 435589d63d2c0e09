import type { GroupReport } from '../../actors/vocabulary/report.ts'
import type { ReportMessage } from '../../runtime/network/links/protocol.ts'
import { LINK_MESSAGE_BYTES_MAX } from '../../runtime/network/links/link.ts'
import type { CancelTimer, Clock } from '../../runtime/lib/ports/clock.ts'
import type { News } from '../groups/group-views.ts'

/** Groups sent in one message, fewer when they say much of their programs. Central accepts twice as many. */
export const REPORT_BATCH_GROUPS = 32
/** A character takes at most so many bytes; what is left of a message is for what is around the reports. */
const BYTES_PER_CHARACTER = 3
const REPORT_CHARACTERS_MAX = (LINK_MESSAGE_BYTES_MAX * 0.75) / BYTES_PER_CHARACTER
/** Messages that are sent and not yet recorded. */
export const REPORTS_IN_FLIGHT_MAX = 16
/** A change waits so long for those of other groups to go with it. */
export const REPORT_COALESCE_MS = 4
/** A state that a revision only passes through is told when it lasts so long: each report costs central a record. */
export const REPORT_PASSING_MS = 200
/** What is known of programs alone waits so long: a thousand that connect are one message, not a thousand. */
export const REPORT_DETAILS_MS = 1_000
/** A message that is not recorded by then is said again. */
export const REPORT_RESEND_MS = 5_000

const LATER_MS = { passing: REPORT_PASSING_MS, detail: REPORT_DETAILS_MS }

export interface ReporterOptions {
  /** Groups that have something to say, and what: always the newest. */
  readonly groups: () => readonly string[]
  readonly report: (group: string) => GroupReport | undefined
  readonly traceparent: (group: string) => string | undefined
  /** Rises with every call, over the life of the agent's key. */
  readonly nextSeq: () => number
  /** False: not taken; `flush` is called when there is room. */
  readonly send: (message: ReportMessage) => boolean
  readonly clock: Clock
}

/**
 * Brings the state of every group to central: the latest, not each. What changed is sent within
 * `REPORT_COALESCE_MS`, unless the group's last message is not recorded yet: then it waits for that, so that
 * states which are over by then are never said. What was not recorded
 * is sent again, with what it is by then and a new sequence; at link-up everything is.
 */
export class Reporter {
  readonly #options: ReporterOptions
  readonly #waiting = new Set<string>()
  /** Groups with news that can wait, and the timer that runs while there are any. */
  readonly #later: Record<keyof typeof LATER_MS, { groups: Set<string>; cancel?: CancelTimer | undefined }> =
    {
      passing: { groups: new Set() },
      detail: { groups: new Set() },
    }
  /** Groups of messages in flight. */
  readonly #unrecorded = new Set<string>()
  readonly #inFlight = new Map<number, { readonly groups: readonly string[]; readonly sentAtMs: number }>()
  #up = false
  #cancelFlush: CancelTimer | undefined
  #cancelResend: CancelTimer = () => {}

  constructor(options: ReporterOptions) {
    this.#options = options
  }

  /** True when central has recorded all that there is to say. */
  get isQuiet(): boolean {
    const { passing, detail } = this.#later
    return this.#waiting.size + passing.groups.size + detail.groups.size === 0 && this.#inFlight.size === 0
  }

  /** Changes of one moment go into one message, details of a second into one. */
  changed(group: string, news: News = 'turn'): void {
    if (news !== 'turn') return this.#tellLater(group, news)
    this.#waiting.add(group)
    if (!this.#up) return
    this.#cancelFlush ??= this.#options.clock.startTimer(REPORT_COALESCE_MS, () => {
      this.#cancelFlush = undefined
      this.flush()
    })
  }

  #tellLater(group: string, news: keyof typeof LATER_MS): void {
    const later = this.#later[news]
    later.groups.add(group)
    if (!this.#up) return
    later.cancel ??= this.#options.clock.startTimer(LATER_MS[news], () => {
      later.cancel = undefined
      for (const one of later.groups) this.#waiting.add(one)
      later.groups.clear()
      this.flush()
    })
  }

  /** A report says all there is of its group: nothing of it is left for later. */
  #told(group: string): void {
    this.#waiting.delete(group)
    for (const later of Object.values(this.#later)) {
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
    for (const later of Object.values(this.#later)) {
      later.cancel?.()
      later.cancel = undefined
    }
    this.#cancelResend()
    for (const seq of this.#inFlight.keys()) this.#takeBack(seq)
  }

  recorded(seq: number): void {
    this.#land(seq)
    if (this.#inFlight.size === 0) this.#cancelResend()
    this.flush()
  }

  /** Sends what waits, as far as there is room. */
  flush(): void {
    while (this.#up && this.#inFlight.size < REPORTS_IN_FLIGHT_MAX) {
      const sendable = [...this.#waiting].filter(group => !this.#unrecorded.has(group))
      if (sendable.length === 0) return
      const { groups, reports } = this.#fitting(sendable.slice(0, REPORT_BATCH_GROUPS))
      if (reports.length > 0 && !this.#send(groups, reports)) return
      for (const group of groups) this.#told(group)
    }
  }

  /** As many of the groups as one message holds, one at least, with their reports. */
  #fitting(sendable: readonly string[]): { groups: readonly string[]; reports: readonly GroupReport[] } {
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
      for (const [seq, sent] of this.#inFlight) if (sent.sentAtMs <= dueMs) this.#takeBack(seq)
      if (this.#inFlight.size > 0) this.#armResend()
      this.flush()
    })
  }

  #takeBack(seq: number): void {
    for (const group of this.#land(seq)) this.#waiting.add(group)
  }

  #land(seq: number): readonly string[] {
    const groups = this.#inFlight.get(seq)?.groups ?? []
    this.#inFlight.delete(seq)
    for (const group of groups) this.#unrecorded.delete(group)
    return groups
  }
}
