import test from 'ava'
import * as fc from 'fast-check'
import type { GroupReport } from '../../actors/domain/report.ts'
import type { ReportMessage } from '../../runtime/network/links/protocol.ts'
import { VirtualClock } from '../../runtime/lib/ports/virtual-clock.ts'
import { REPORT_RESEND_MS, Reporter, REPORTS_IN_FLIGHT_MAX } from './reporter.ts'

const RUNS = process.env['KONOR_TEST'] === 'full' ? 3_000 : 60
/** A few groups, or more than fit in all in-flight messages. */
const GROUPS = [3, 700]
const RESPONSE_MS = 50
const CALM_MS = 2 * REPORT_RESEND_MS + 1_000

const step = fc.record({
  do: fc.constantFrom('change', 'change', 'change', 'change', 'link', 'fill', 'drain', 'lose', 'hear'),
  group: fc.nat(),
  passMs: fc.integer({ min: 0, max: 800 }),
})
type Step = typeof step extends fc.Arbitrary<infer T> ? T : never

/** A reporter and a model of a central that can be slow, full, unreachable or lossy. */
class Reported {
  readonly #clock = new VirtualClock()
  readonly #reporter: Reporter
  /** The true state of each group, and central's view with the sequence number that set it. */
  readonly #states: number[]
  readonly #known = new Map<string, { readonly state: number; readonly seq: number }>()
  #link = 0
  #seq = 0
  #isFull = false
  #isLost = false
  #unanswered = 0
  wrong: string | undefined

  constructor(groups: number) {
    this.#states = Array.from({ length: groups }, () => 0)
    this.#reporter = new Reporter({
      groups: () => this.#states.map((_, index) => String(index)),
      report: group => ({ group, activation: this.#states[Number(group)] }) as GroupReport,
      traceparent: () => undefined,
      nextSeq: () => ++this.#seq,
      send: message => this.#take(message),
      clock: this.#clock,
    })
    this.#turnLink()
  }

  #take({ seq, groups }: ReportMessage): boolean {
    if (this.#isFull) return false
    if (this.#isLost) return true
    const link = this.#link
    if (++this.#unanswered > REPORTS_IN_FLIGHT_MAX) this.wrong = 'more are sent than may be under way'
    this.#clock.startTimer(RESPONSE_MS, () => {
      for (const { group, activation: state } of groups)
        if (seq > (this.#known.get(group)?.seq ?? 0)) this.#known.set(group, { state, seq })
      if (link !== this.#link) return
      this.#unanswered--
      this.#reporter.recorded(seq)
    })
    return true
  }

  #turnLink(): void {
    this.#isFull = false
    this.#unanswered = 0
    if (++this.#link % 2 === 0) this.#reporter.linkDown()
    else this.#reporter.linkUp()
  }

  #drain(): void {
    this.#isFull = false
    this.#reporter.flush()
  }

  take({ do: what, group, passMs }: Step): void {
    if (what === 'link') this.#turnLink()
    else if (what === 'fill') this.#isFull = true
    else if (what === 'drain') this.#drain()
    else if (what === 'lose') this.#isLost = true
    else if (what === 'hear') this.#isLost = false
    else {
      const index = group % this.#states.length
      this.#states[index] = (this.#states[index] ?? 0) + 1
      this.#reporter.changed(String(index))
    }
    this.#clock.advanceBy(passMs)
  }

  /**
   * Lets the system settle without forcing a reconnect. Returns the groups that central has wrong, and how many
   * messages still follow.
   */
  calm(): { readonly behind: readonly number[]; readonly more: number } {
    this.#isLost = false
    if (this.#link % 2 === 0) this.#turnLink()
    this.#drain()
    this.#clock.advanceBy(CALM_MS)
    const seq = this.#seq
    this.#clock.advanceBy(CALM_MS)
    const behind = this.#states.flatMap((state, index) =>
      this.#known.get(String(index))?.state === state ? [] : [index],
    )
    return { behind, more: this.#seq - seq }
  }
}

test('despite message loss, central converges to the true state and reports then stop', async t => {
  await fc.assert(
    fc.property(fc.constantFrom(...GROUPS), fc.array(step, { maxLength: 60 }), (groups, steps) => {
      const reported = new Reported(groups)
      for (const one of steps) reported.take(one)
      t.deepEqual(reported.calm(), { behind: [], more: 0 })
      t.is(reported.wrong, undefined)
    }),
    { numRuns: RUNS, seed: 1 },
  )
})
