import { notAllowed } from '../../runtime/monitoring/checks/probes/probe.ts'
import { noPrometheus } from '../../runtime/monitoring/checks/prometheus/prometheus.ts'
import type { CheckBackends } from '../../runtime/server/central/open-checks.ts'
import { CONSTANT_CHECK } from './topology.ts'

/** Answers only for `CONSTANT_CHECK`, so that the checks of a real journal stay unconfigured. */
export const CHECK_BACKENDS: CheckBackends = {
  askProbe: async (probe, ...rest) =>
    Object.values(probe).includes(CONSTANT_CHECK)
      ? { verdict: 'passed', how: 'returned 1', value: 1 }
      : notAllowed(probe, ...rest),
  // The longer queries ask for the age of the sample.
  askPrometheus: async (query, closing) =>
    query.includes(CONSTANT_CHECK)
      ? { series: [{ labels: {}, value: query === CONSTANT_CHECK ? 1 : 0 }] }
      : noPrometheus(query, closing),
}
