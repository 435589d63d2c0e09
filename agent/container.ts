// With `konor run --join`, the agent lives and dies with one program. Its reports then carry that program's crashes to
// central, which passes them on to the next container (docs/adr/0066-containers-inherit-crashes.md).
import { faultOf } from '../actors/domain/process-health.ts'
import type { GroupReport, ProcessReport } from '../actors/domain/report.ts'
import { clipText } from '../runtime/network/links/clip-text.ts'
import { LINK_REASON_LENGTH_MAX } from '../actors/domain/message-bounds.ts'
import type { Clock } from '../runtime/lib/ports/clock.ts'
import type { CentralLink } from './central-link/central-link.ts'
import type { GroupHost } from './groups/group-host.ts'
import { GONE_AFTER_MS } from './groups/process-table.ts'

/** How long an ending container waits for central to record its last report. */
const LAST_REPORT_MS_MAX = 2_000
const DISCONNECT_MS_MAX = 500
const POLL_MS = 20

export type CleanEnd = 'stopped' | 'exited'

interface ContainerOptions {
  /** Differs for each start. */
  readonly id: string
  readonly groups: Pick<
    GroupHost,
    'groups' | 'report' | 'programs' | 'proofOf' | 'processes' | 'hasLostConnection' | 'recordCleanStop'
  >
  readonly central: Pick<CentralLink, 'changed' | 'status' | 'hasReportedAll'>
  readonly clock: Clock
}

export class Container {
  readonly #options: ContainerOptions
  #isStopping = false
  #hasExited = false
  #recorded: Promise<void> | undefined
  #failure: string | undefined

  constructor(options: ContainerOptions) {
    this.#options = options
  }

  /**
   * Call when a stop is requested, or the program has exited with code 0. A kill is then no crash. The stop
   * of a program that has just crashed or is unhealthy remains one. Only the first call counts.
   */
  endsCleanly(how: CleanEnd): void {
    const { groups } = this.#options
    const isFailing = (group: string): boolean =>
      groups.hasLostConnection(group) || groups.programs(group).some(hasFault)
    if (this.#isStopping || groups.groups().some(isFailing)) return
    this.#isStopping = true
    this.#hasExited = how === 'exited'
    this.#recorded = groups.recordCleanStop()
    this.#reportNow()
  }

  /** Call if the run ends with an error of its own, such as a missing executable. The text must have no secret. */
  failed(reason: string): void {
    this.#failure = clipText(reason, LINK_REASON_LENGTH_MAX)
  }

  mark(report: GroupReport): GroupReport {
    const programs = report.programs?.map((one, index) => ({
      ...(index === 0 && this.#failure !== undefined && { said: this.#failure }),
      ...one,
      container: this.#options.id,
      ...(this.#isStopping && { stopping: true as const }),
      ...(this.#hasExited && { exited: true as const }),
    }))
    return programs === undefined ? report : { ...report, programs }
  }

  /** Call after the program has ended. Resolves when central knows how it ended, or cannot be reached. */
  async reportEnd(): Promise<void> {
    const { groups, central } = this.#options
    await this.#recorded
    // The wrapper has just closed its connection, and the agent may not have noticed yet.
    if (!this.#isStopping) await this.#waitFor(() => groups.processes === 0, DISCONNECT_MS_MAX)
    // A lost connection becomes a crash only after a delay.
    if (!this.#isStopping)
      await this.#waitFor(
        () => !groups.groups().some(one => groups.hasLostConnection(one)),
        2 * GONE_AFTER_MS,
      )
    this.#reportNow()
    await this.#waitFor(() => central.status !== 'up' || central.hasReportedAll, LAST_REPORT_MS_MAX)
  }

  /** A graceful leave would give the node's place in a wave to any other node, which would inherit no crash. */
  get mustKeepPlace(): boolean {
    const { groups } = this.#options
    return groups.groups().some(group => {
      const { active, progress, programs = [] } = groups.report(group) ?? {}
      const isCandidate = active === progress?.revision && active !== groups.proofOf(group)?.revision
      return isCandidate && (!this.#isStopping || programs.some(({ crashes = 0 }) => crashes > 0))
    })
  }

  #reportNow(): void {
    const { groups, central } = this.#options
    for (const group of groups.groups()) central.changed(group, 'turn')
  }

  async #waitFor(isDone: () => boolean, timeoutMs: number): Promise<void> {
    const { clock } = this.#options
    const endMs = clock.monotonicMs() + timeoutMs
    while (!isDone() && clock.monotonicMs() < endMs)
      await new Promise<void>(next => clock.startTimer(POLL_MS, next))
  }
}

/** A listed process that has not connected yet has no fault. */
function hasFault(one: ProcessReport): boolean {
  return one.instance !== '' && faultOf(one) !== undefined
}
