import type { CborValue } from '../../actors/vocabulary/canonical/cbor-value.ts'
import { encodeCanonical } from '../../actors/vocabulary/canonical/encode-canonical.ts'
import { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import { isMetricName } from '../../actors/vocabulary/measurement.ts'
import { mustBelong } from './must-belong.ts'
import type { SessionContext } from './session-context.ts'
import { METRICS_PER_REPORT_MAX, REPORTS_PER_SECOND_MAX } from './socket-limits.ts'
import type { SocketRequest } from './socket-messages.ts'

type ReportRequest = Extract<SocketRequest, { op: 'report' }>

const SECOND_MS = 1_000

/** Answers `report` for one connection, and counts how often it does. */
export class ReportAnswers {
  readonly #context: SessionContext
  #secondBeganMs = -Infinity
  #inSecond = 0

  constructor(context: SessionContext) {
    this.#context = context
  }

  /**
   * Hands the measurements on, all of them or none. Throws `KONOR_SOCKET_GROUP_UNKNOWN`, `…_REPORT_REFUSED` and
   * `…_REPORTS_FAST`; the connection goes on.
   */
  answer({ id, group, revision, metrics }: ReportRequest): Uint8Array {
    const { service, onMeasured } = this.#context
    this.#mustBeInTime()
    mustBelong(this.#context, group)
    const ran = revision ?? service.state(group)?.revision
    const checked = checkedMetrics(metrics)
    // A group that holds nothing yet has nothing that could be judged by it.
    if (ran !== undefined && ran > 0) onMeasured?.({ group, revision: ran, metrics: checked })
    return encodeCanonical({ id, ok: true })
  }

  #mustBeInTime(): void {
    const nowMs = this.#context.clock.monotonicMs()
    if (nowMs - this.#secondBeganMs >= SECOND_MS) {
      this.#secondBeganMs = nowMs
      this.#inSecond = 0
    }
    if (++this.#inSecond <= REPORTS_PER_SECOND_MAX) return
    const message = `more than ${REPORTS_PER_SECOND_MAX} reports in a second: sum up, and report once a second`
    throw new KonorError('KONOR_SOCKET_REPORTS_FAST', message)
  }
}

function checkedMetrics(metrics: Readonly<Record<string, CborValue>>): Record<string, number> {
  const entries = Object.entries(metrics)
  if (entries.length > METRICS_PER_REPORT_MAX)
    throw refused(`${entries.length} measurements in one report: at most ${METRICS_PER_REPORT_MAX}`)
  for (const [name, value] of entries) {
    if (!isMetricName(name)) throw refused(`${JSON.stringify(name.slice(0, 80))} is no name of a measurement`)
    if (typeof value !== 'number') throw refused(`${name} must be a number`)
  }
  return Object.fromEntries(entries) as Record<string, number>
}

function refused(message: string): KonorError {
  return new KonorError('KONOR_SOCKET_REPORT_REFUSED', message)
}
