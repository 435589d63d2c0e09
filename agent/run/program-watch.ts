import { isatty } from 'node:tty'
import type { KonorError } from '../../actors/domain/errors/konor-error.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import type { OpenRequestSource, RequestCounter } from '../sdk/request-counter.ts'
import { type AccessLog, createAccessLog } from './access-log/access-log.ts'
import { createHealthMonitor, type HealthMonitor } from './health-monitor.ts'
import { type ClaimedPort, healthBehind } from './port/claim-port.ts'
import { ServedPort } from './port/served-port.ts'
import { scrapedRequests } from './request-scraper.ts'
import type { RunCommandOptions } from './run-command-options.ts'

export interface WatchedRun {
  readonly clock: Clock
  readonly signal: AbortSignal
  /** Returns the revision that the command last received. */
  readonly revision: () => number
  readonly isChanging: () => boolean
  readonly reportHealth: (reason: string | undefined) => void
  readonly onFailure: (error: KonorError) => void
  readonly warn: (message: string) => void
}

/** What observes the command of `konor run`: its probe, and the one source of its request counts. */
export interface ProgramWatch {
  readonly monitor: HealthMonitor | undefined
  readonly log: AccessLog | undefined
  readonly port: ServedPort | undefined
  readonly fixedVariables: Readonly<Record<string, string>> | undefined
  readonly requests: OpenRequestSource | undefined
  /** Whether the program fails its probe, or most of its requests. */
  isHarmed(): boolean
}

export function watchProgram(
  options: RunCommandOptions,
  claimed: ClaimedPort | undefined,
  run: WatchedRun,
): ProgramWatch {
  const { command, settleMs, outputMask, scrape, scrapeMetric } = options
  // During a change, the program may run either of two revisions.
  const revision = (): number => (run.isChanging() ? 0 : run.revision())
  const log = createAccessLog({ ...options, ...run, revision, isDefault: readsOutputByDefault(options) })
  const health = claimed ? healthBehind(claimed, options.health) : options.health
  const monitor = createHealthMonitor({ ...run, health, log, outputMask, report: run.reportHealth })
  const port =
    claimed && new ServedPort({ ...run, claimed, program: command[0] ?? '', monitor, settleMs, revision })
  const open = port?.requests.open ?? log?.open ?? scrapedRequests({ ...run, scrape, scrapeMetric })
  let counter: RequestCounter | undefined
  return {
    monitor,
    log,
    port,
    fixedVariables:
      claimed && claimed.programPort === undefined ? { PORT: String(claimed.target) } : undefined,
    requests: open && (opened => open((counter = opened))),
    isHarmed: () => monitor?.isFailing === true || counter?.failsMostOf(run.revision()) === true,
  }
}

/**
 * A program that reads the socket counts its own requests. A pipe in place of a terminal would change the program's
 * colors and buffering, and one stream alone may have only the failures.
 */
function readsOutputByDefault(options: RunCommandOptions): boolean {
  const { accessLog, accessLogFormat, scrape, port, variablesOnlyFor } = options
  if ((accessLog ?? scrape ?? port) !== undefined) return false
  return accessLogFormat !== undefined || (variablesOnlyFor === undefined && !isatty(1) && !isatty(2))
}
