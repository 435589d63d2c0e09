import type { AlertSeverity, AlertWords } from '../../../actors/alert/chart.ts'
import type { StateView } from '../../core/kernel/kernel-state.ts'
import type { Logger } from '../../lib/ports/logger.ts'

/** One thing that is wrong now. */
export interface Finding {
  /** What it is about, as `KIND/NAME`: `cluster/main`, `node/n7`, `central/10.0.0.2:7600`. */
  readonly subject: string
  /** One sentence for people: what is wrong, and what to do. An alert keeps the words that it was raised with. */
  readonly summary: string
  /** Default: `warning`. */
  readonly severity?: AlertSeverity
  readonly evidence?: AlertWords['evidence']
}

/**
 * Something that central itself can see to be wrong. The leader asks every ten seconds: each finding is an alert, and
 * an alert that is not among the findings any more is cleared.
 */
export interface Condition {
  /** The kind of its alerts, as the guide to health lists them. */
  readonly kind: string
  /** The reason that a cleared alert gives. */
  readonly whyOver: string
  /** Answers at once, from memory. `undefined` says that nothing is known now: its alerts stay as they are. */
  look(view: StateView): readonly Finding[] | undefined
}

/** The alerts that the conditions want now. `open` is what is raised already. */
export function watchConditions(
  conditions: readonly Condition[],
  view: StateView,
  open: readonly AlertWords[],
  logger: Logger,
): readonly AlertWords[] {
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

/** A condition that throws must not keep the other alerts from being raised. */
function findingsOf(condition: Condition, view: StateView, logger: Logger): readonly Finding[] | undefined {
  try {
    return condition.look(view)
  } catch (err) {
    logger.warn({ err, kind: condition.kind }, 'cannot check an alert condition; its alerts are unchanged')
    return undefined
  }
}
