import type { HealthStore } from '../../monitoring/health/health-store.ts'
import { createCheckStep } from '../../monitoring/checks/check-step.ts'
import { MeasuredStore, type OnMeasured } from '../../monitoring/checks/measured-store.ts'
import { type AllowedProbes, askAllowed } from '../../monitoring/checks/probes/ask-allowed.ts'
import { type AskProbe, notAllowed } from '../../monitoring/checks/probes/probe.ts'
import { askOverHttp } from '../../monitoring/checks/prometheus/ask-over-http.ts'
import { type AskPrometheus, noPrometheus } from '../../monitoring/checks/prometheus/prometheus.ts'
import type { WebAddress } from '../../monitoring/checks/web-address.ts'
import type { StepExecutor } from '../../core/leader/step-runner.ts'
import type { StateView } from '../../core/kernel/kernel-state.ts'
import type { Clock } from '../../lib/ports/clock.ts'

/** What candidates are judged by: filled by the links, read by the step that judges. */
export interface OpenChecks {
  readonly onMeasured: OnMeasured
  stepFor(view: StateView): StepExecutor
  close(): void
}

/** Where the checks of policies ask; left out: nobody. */
export interface CheckAskers {
  readonly askPrometheus?: AskPrometheus
  readonly askProbe?: AskProbe
}

/** What the operator allows the checks of policies to ask. */
export interface CheckSettings {
  readonly prometheus?: WebAddress
  readonly probes?: AllowedProbes
}

export function checkAskers({ prometheus, probes }: CheckSettings, clock: Clock): CheckAskers {
  return {
    ...(prometheus === undefined ? {} : { askPrometheus: askOverHttp(prometheus, clock) }),
    ...(probes === undefined ? {} : { askProbe: askAllowed(probes, clock) }),
  }
}

export function openChecks(
  { clock, askPrometheus = noPrometheus, askProbe = notAllowed }: CheckAskers & { readonly clock: Clock },
  health: HealthStore,
): OpenChecks {
  const measured = new MeasuredStore(clock)
  const closing = new AbortController()
  const { signal } = closing
  return {
    onMeasured: measured.take,
    stepFor: view =>
      createCheckStep({ view, clock, measured, health, askPrometheus, askProbe, closing: signal }),
    close: () => closing.abort(),
  }
}
