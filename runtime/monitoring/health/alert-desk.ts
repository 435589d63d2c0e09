import type { AlertWords } from '../../../actors/alert/chart.ts'
import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import type { Leader } from '../../core/leader/leader.ts'
import type { AlertChange } from '../../core/leader/commands/alerts.ts'
import { type ActorRecord, contextOf, isIn } from '../../core/kernel/actor-record.ts'
import type { Logger } from '../../lib/ports/logger.ts'
import { anomalyKey } from './anomalies/anomaly.ts'

/** Changes that are said at once: an incident of thousands is told in parts. */
export const ALERT_CHANGES_MAX = 50
/** Changes of one kind that have a line each in the log; more of them at once share one. */
export const ALERT_LINES_MAX = 5

export interface AlertDeskOptions {
  readonly leader: Leader
  readonly logger: Logger
  /** Opaque ids of the webhooks that are told. */
  readonly targets: readonly string[]
  /** The reason that a cleared alert gives, by kind. */
  readonly whyOver: Readonly<Record<string, string>>
}

/**
 * Makes the journal say what is raised: what it does not know yet is raised, what it holds and is over is cleared.
 * Level-triggered, so that a change that got lost is said again at the next look.
 */
export class AlertDesk {
  readonly #options: AlertDeskOptions
  #saying = false
  #looks = 0
  /** The look at which each change that is still to be said was first wanted. */
  #wantedSince = new Map<string, number>()

  constructor(options: AlertDeskOptions) {
    this.#options = options
  }

  /** What the journal holds as raised. */
  open(): readonly AlertWords[] {
    return this.#options.leader.view
      .list('alert')
      .filter(isRaised)
      .map(record => contextOf(record))
  }

  /** Resolves when what differs was said, or could not be. */
  async settle(raised: readonly AlertWords[]): Promise<void> {
    if (this.#saying) return
    this.#saying = true
    try {
      const changes = this.#inTurn(this.#changes(raised)).slice(0, ALERT_CHANGES_MAX)
      const said = await Promise.all(changes.map(change => this.#say(change)))
      for (const alike of bySort(said.flat())) logSaid(alike, this.#options.logger)
    } finally {
      this.#saying = false
    }
  }

  #changes(raised: readonly AlertWords[]): AlertChange[] {
    const { targets, whyOver } = this.#options
    const wanted = new Map(raised.map(anomaly => [anomalyKey(anomaly), anomaly]))
    const over: AlertChange[] = []
    for (const alert of this.open()) {
      if (wanted.delete(anomalyKey(alert))) continue
      const { kind, subject } = alert
      // A newer central may have raised what this one does not know.
      const reason = whyOver[kind] ?? 'the condition is no longer reported'
      over.push({ change: 'clear', kind, subject, reason, targets })
    }
    return [
      ...over,
      ...[...wanted.values()].map(anomaly => ({ change: 'raise' as const, ...anomaly, targets })),
    ]
  }

  /** The kinds take turns, each with its newest change first: what is new does not wait behind a storm. */
  #inTurn(changes: readonly AlertChange[]): AlertChange[] {
    const look = ++this.#looks
    const aged = changes.map(change => ({ change, since: this.#wantedSince.get(anomalyKey(change)) ?? look }))
    this.#wantedSince = new Map(aged.map(({ change, since }) => [anomalyKey(change), since]))
    return bySort(aged.sort((a, b) => b.since - a.since).map(({ change }) => change))
      .flatMap(alike => alike.map((change, turn) => ({ change, turn })))
      .sort((a, b) => a.turn - b.turn)
      .map(({ change }) => change)
  }

  /** Answers the change when it was recorded. */
  async #say(change: AlertChange): Promise<AlertChange[]> {
    const { leader, logger } = this.#options
    const { kind, subject } = change
    try {
      const body = change as unknown as CborValue
      await leader.submitFact({ route: 'alert', by: 'system', scopes: ['system'], body })
      return [change]
    } catch (err) {
      logger.warn({ err, kind, subject }, 'cannot record an alert; retrying')
      return []
    }
  }
}

/** Changes that do the same to alerts of the same kind, together and in their order. */
function bySort(changes: readonly AlertChange[]): AlertChange[][] {
  const sorts = new Map<string, AlertChange[]>()
  for (const change of changes) {
    const sort = `${change.change} ${change.kind}`
    if (sorts.get(sort)?.push(change) === undefined) sorts.set(sort, [change])
  }
  return [...sorts.values()]
}

function logSaid(alike: readonly AlertChange[], logger: Logger): void {
  const [first] = alike
  const done = first?.change === 'raise' ? 'raised' : 'cleared'
  if (alike.length > ALERT_LINES_MAX) {
    const subjects = alike.slice(0, ALERT_LINES_MAX).map(({ subject }) => subject)
    return logger.info({ kind: first?.kind, count: alike.length, subjects }, `${done} many alerts`)
  }
  for (const change of alike)
    logger.info({ kind: change.kind, subject: change.subject, ...wordsOf(change) }, `alert ${done}`)
}

/** A summary with reasons holds the words of programs, which may quote a value: it stays out of the log. */
function wordsOf(change: AlertChange): object {
  if (change.change === 'clear') return { reason: change.reason }
  const { severity, summary, evidence } = change
  return 'reason' in evidence || 'reasons' in evidence ? { severity } : { severity, summary }
}

function isRaised(record: ActorRecord): boolean {
  return isIn(record, 'raised')
}
