import type { AlertWords } from '../../../../actors/alert/chart.ts'
import type { FlappingConfig } from './flapping.ts'
import { FLAPPING } from './flapping.ts'
import { RISING, type RisingConfig } from './rising-round-trip.ts'
import { SILENT, type SilentConfig } from './silent-group.ts'
import { SKEW, type SkewConfig } from './skewed-versions.ts'

/** What is raised, and what is said when it is over. */
export const WHY_OVER = {
  'degraded-group': 'the group is no longer degraded',
  'failed-rollout': 'the group has a newer change or was deleted',
  flapping: 'measurements are back to normal',
  'missing-program': 'its processes are running again or are no longer expected',
  'rising-round-trip': 'measurements are back to normal',
  'silent-group': 'measurements are back to normal',
  'skewed-versions': 'measurements are back to normal',
  'waiting-rollout': 'the rollout has resumed or ended',
}
export type AnomalyKind = keyof typeof WHY_OVER

/** Something out of the ordinary, as it would be raised. */
export interface Anomaly extends AlertWords {
  readonly kind: AnomalyKind
}

export interface AnomalyConfig {
  readonly flapping: FlappingConfig
  readonly rising: RisingConfig
  readonly silent: SilentConfig
  readonly skew: SkewConfig
}

export const ANOMALIES: AnomalyConfig = { flapping: FLAPPING, rising: RISING, silent: SILENT, skew: SKEW }

export function anomalyKey({ kind, subject }: Pick<AlertWords, 'kind' | 'subject'>): string {
  return `${kind}/${subject}`
}
