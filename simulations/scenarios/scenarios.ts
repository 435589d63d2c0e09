import { FAILURE_SCENARIOS } from './failure-scenarios.ts'
import { ADMIN_SCENARIOS } from './admin-scenarios.ts'
import { CORRECTION_SCENARIOS } from './correction-scenarios.ts'
import { EVIDENCE_SCENARIOS } from './evidence-scenarios.ts'
import { RELEASE_SCENARIOS } from './release-scenarios.ts'
import { ROLLOUT_SCENARIOS } from './rollout-scenarios.ts'
import type { Scenario } from './scenario.ts'

/** All scenarios of `konor simulate --scenario`, in the suggested reading order. */
export const SCENARIOS: readonly Scenario[] = [
  ...ROLLOUT_SCENARIOS,
  ...FAILURE_SCENARIOS,
  ...ADMIN_SCENARIOS,
  ...CORRECTION_SCENARIOS,
  ...EVIDENCE_SCENARIOS,
  ...RELEASE_SCENARIOS,
]
