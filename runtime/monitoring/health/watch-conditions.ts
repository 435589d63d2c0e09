import type { AlertSeverity, AlertContent } from '../../../actors/alert/statechart.ts'
import type { StateView } from '../../core/kernel/kernel-state.ts'
import type { Logger } from '../../lib/ports/logger.ts'
import type { AlertKind } from './alert-kinds.ts'

/** A problem that a condition currently detects. */
export interface Finding {
  /** The affected resource as `KIND/NAME`: `cluster/main`, `node/n7`, `central/10.0.0.2:7600`. */
  readonly subject: string
  /** One sentence that describes the problem and the fix. An alert retains the summary that it was raised with. */
  readonly summary: string
  /** Default: `warning`. */
  readonly severity?: AlertSeverity
  readonly evidence?: AlertContent['evidence']
}

/**
 * A health condition that central checks directly. The leader evaluates it every ten seconds, raises an alert for each
 * finding, and clears alerts that no longer have a finding.
 */
export interface Condition {
  readonly kind: AlertKind
  /**
   * Evaluates synchronously, from memory. Returns `undefined` if the state is unknown, which leaves the alerts
   * unchanged.
   */
  evaluate(view: StateView): readonly Finding[] | undefined
}

/** Returns the alerts that should be active. `open` holds the currently active alerts. */
export function watchConditions(
  conditions: readonly Condition[],
  view: StateView,
  open: readonly AlertContent[],
  logger: Logger,
): readonly AlertContent[] {
  return conditions.flatMap(condition => {
    const { kind } = condition
    const findings = findingsOf(condition, view, logger)
    if (findings === undefined) return open.filter(alert => alert.kind === kind)
    return findings.map(({ subject, summary, severity = 'warning', evidence = {} }) => ({
      kind,
      subject,
      severity,
      summary,
      evidence,
    }))
  })
}

/** Isolates errors, so that one failing condition does not block the other alerts. */
function findingsOf(condition: Condition, view: StateView, logger: Logger): readonly Finding[] | undefined {
  try {
    return condition.evaluate(view)
  } catch (err) {
    logger.warn({ err, kind: condition.kind }, 'cannot check an alert condition; its alerts are unchanged')
    return undefined
  }
}
