import type { HealthStore } from '../../monitoring/health/health-store.ts'
import { createCheckStep } from '../../monitoring/checks/check-step.ts'
import { MeasurementStore, type OnMeasured } from '../../monitoring/checks/measurement-store.ts'
import { type AllowedProbes, createProbeRunner } from '../../monitoring/checks/probes/probe-runner.ts'
import { type RunProbe, notAllowed } from '../../monitoring/checks/probes/probe.ts'
import { queryOverHttp } from '../../monitoring/checks/prometheus/query-over-http.ts'
import { type QueryPrometheus, noPrometheus } from '../../monitoring/checks/prometheus/prometheus.ts'
import { RequestPoll } from '../../monitoring/checks/requests/request-poll.ts'
import type { WebAddress } from '../../monitoring/checks/web-address.ts'
import type { StepExecutor } from '../../core/leader/step-runner.ts'
import type { StateView } from '../../core/kernel/kernel-state.ts'
import type { Clock } from '../../lib/ports/clock.ts'

/** The measurements for policy checks. The links write them and the check step reads them. */
export interface OpenChecks {
  readonly onMeasured: OnMeasured
  readonly requests: RequestPoll
  stepFor(view: StateView): StepExecutor
  close(): void
}

/** Backends for policy checks. Without them, those checks cannot run. */
export interface CheckBackends {
  readonly askPrometheus?: QueryPrometheus
  readonly askProbe?: RunProbe
}

/** What the operator allows policy checks to query. */
export interface CheckSettings {
  readonly prometheus?: WebAddress
  readonly probes?: AllowedProbes
}

export function checkBackends({ prometheus, probes }: CheckSettings, clock: Clock): CheckBackends {
  return {
    ...(prometheus === undefined ? {} : { askPrometheus: queryOverHttp(prometheus, clock) }),
    ...(probes === undefined ? {} : { askProbe: createProbeRunner(probes, clock) }),
  }
}

export function openChecks(
  { clock, askPrometheus = noPrometheus, askProbe = notAllowed }: CheckBackends & { readonly clock: Clock },
  health: HealthStore,
): OpenChecks {
  const measured = new MeasurementStore(clock)
  const requests = new RequestPoll(clock)
  const closing = new AbortController()
  const { signal } = closing
  return {
    onMeasured: measured.take,
    requests,
    stepFor: view =>
      createCheckStep({ view, clock, measured, requests, health, askPrometheus, askProbe, closing: signal }),
    close() {
      closing.abort()
      requests.pacer.close()
    },
  }
}
