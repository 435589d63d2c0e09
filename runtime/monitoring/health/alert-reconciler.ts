import type { AlertContent } from '../../../actors/alert/statechart.ts'
import { systemInput } from '../../core/leader/input-of.ts'
import type { Leader } from '../../core/leader/leader.ts'
import type { AlertChange } from '../../core/leader/commands/alerts.ts'
import { contextOf, isInState } from '../../core/kernel/actor-record.ts'
import type { Logger } from '../../lib/ports/logger.ts'
import { anomalyKey } from './anomalies/anomaly.ts'
import { declarationOf } from './alert-kinds.ts'

/** Maximum changes recorded per pass. A large incident is recorded in batches. */
const ALERT_CHANGES_MAX = 50
/** Maximum changes of one kind that are logged individually. More are summarized in one line. */
const ALERT_LINES_MAX = 5

export interface AlertReconcilerOptions {
  readonly leader: Leader
  readonly logger: Logger
  /** Opaque IDs of the webhooks to notify. */
  readonly targets: readonly string[]
}

/**
 * Reconciles the journal's alerts with the current conditions: raises missing ones and clears resolved ones. It is
 * level-triggered, so the next pass repeats a lost change.
 */
export class AlertReconciler {
  readonly #options: AlertReconcilerOptions
  #isRecording = false
  #passes = 0
  /** The pass in which each pending change first appeared. */
  #wantedSince = new Map<string, number>()

  constructor(options: AlertReconcilerOptions) {
    this.#options = options
  }

  /** Returns the alerts that are raised in the journal. */
  open(): readonly AlertContent[] {
    return this.#options.leader.view
      .list('alert')
      .filter(record => isInState(record, 'raised'))
      .map(record => contextOf(record))
  }

  /** Resolves when this pass's changes have been recorded or have failed. */
  async reconcile(raised: readonly AlertContent[]): Promise<void> {
    if (this.#isRecording) return
    this.#isRecording = true
    try {
      const changes = this.#roundRobin(this.#changes(raised)).slice(0, ALERT_CHANGES_MAX)
      const recorded = await Promise.all(changes.map(change => this.#record(change)))
      for (const alike of groupByActionAndKind(recorded.flat())) logRecorded(alike, this.#options.logger)
    } finally {
      this.#isRecording = false
    }
  }

  #changes(raised: readonly AlertContent[]): AlertChange[] {
    const { targets } = this.#options
    const wanted = new Map(raised.map(anomaly => [anomalyKey(anomaly), anomaly]))
    const open = this.open()
    const present = new Set([...raised, ...open].map(({ kind, subject }) => scopeOf(kind, subject)))
    const isSuppressed = ({ kind, subject }: AlertContent): boolean =>
      declarationOf(kind)?.suppressedBy?.some(other => present.has(scopeOf(other, subject))) === true
    const over: AlertChange[] = []
    for (const alert of open) {
      if (wanted.delete(anomalyKey(alert))) continue
      const { kind, subject } = alert
      // A newer central may have raised a kind that this one does not know.
      const reason = declarationOf(kind)?.clearReason ?? 'the condition is no longer reported'
      over.push({ change: 'clear', kind, subject, reason, targets })
    }
    return [
      ...over,
      ...[...wanted.values()]
        .filter(one => !isSuppressed(one))
        .map(anomaly => ({ change: 'raise' as const, ...anomaly, targets })),
    ]
  }

  /** Orders changes round-robin by kind, newest first, so that a new alert does not wait behind an alert storm. */
  #roundRobin(changes: readonly AlertChange[]): AlertChange[] {
    const pass = ++this.#passes
    const aged = changes.map(change => ({ change, since: this.#wantedSince.get(anomalyKey(change)) ?? pass }))
    this.#wantedSince = new Map(aged.map(({ change, since }) => [anomalyKey(change), since]))
    return groupByActionAndKind(aged.sort((a, b) => b.since - a.since).map(({ change }) => change))
      .flatMap(alike => alike.map((change, turn) => ({ change, turn })))
      .sort((a, b) => a.turn - b.turn)
      .map(({ change }) => change)
  }

  /** Returns the change if it was recorded. */
  async #record(change: AlertChange): Promise<AlertChange[]> {
    const { leader, logger } = this.#options
    const { kind, subject } = change
    try {
      await leader.submitFact(systemInput('alert', change))
      return [change]
    } catch (err) {
      logger.warn({ err, kind, subject }, 'cannot record an alert; retrying')
      return []
    }
  }
}

/** An alert about a rollout is also about its group. */
function scopeOf(kind: string, subject: string): string {
  return anomalyKey({ kind, subject: subject.replace(/^rollout\/([^/]+)\/\d+$/, 'group/$1') })
}

/** Groups changes by action and alert kind, preserving their order. */
function groupByActionAndKind(changes: readonly AlertChange[]): AlertChange[][] {
  return [...Map.groupBy(changes, ({ change, kind }) => `${change} ${kind}`).values()]
}

function logRecorded(alike: readonly AlertChange[], logger: Logger): void {
  const [first] = alike
  const done = first?.change === 'raise' ? 'raised' : 'cleared'
  if (alike.length > ALERT_LINES_MAX) {
    const subjects = alike.slice(0, ALERT_LINES_MAX).map(({ subject }) => subject)
    return logger.info({ kind: first?.kind, count: alike.length, subjects }, `${done} many alerts`)
  }
  for (const change of alike)
    logger.info({ kind: change.kind, subject: change.subject, ...loggableFieldsOf(change) }, `alert ${done}`)
}

/** A summary with reasons contains process output, which may quote a value, so it is not logged. */
function loggableFieldsOf(change: AlertChange): object {
  if (change.change === 'clear') return { reason: change.reason }
  const { severity, summary, evidence } = change
  return 'reason' in evidence || 'reasons' in evidence ? { severity } : { severity, summary }
}
