import type { AlertContent } from '../../../../actors/alert/statechart.ts'
import type { FlappingConfig } from './flapping.ts'
import { FLAPPING } from './flapping.ts'
import { RISING, type RisingConfig } from './rising-round-trip.ts'
import { SILENT, type SilentConfig } from './silent-group.ts'
import { SKEW, type SkewConfig } from './skewed-versions.ts'

/** The anomaly kinds, each with the reason to record when its alert clears. */
export const CLEAR_REASONS = {
  'broken-route': 'the route has succeeded, or the change was undone, accepted or committed over a day ago',
  'refused-requests': 'the change was undone, or committed over an hour ago',
  'degraded-group': 'the group is no longer degraded',
  'failed-rollout': 'the group has a newer change or was deleted',
  'failing-after-urgent':
    'requests succeed again, the change was undone or accepted, or a later one fails more',
  'failing-group': 'most nodes are no longer failing, the change was undone, or another failure follows',
  flapping: 'measurements are back to normal',
  'missing-program': 'its processes are running again or are no longer expected',
  'rising-round-trip': 'measurements are back to normal',
  'silent-group': 'measurements are back to normal',
  'skewed-versions': 'measurements are back to normal',
  'slow-requests': 'the change was undone, or committed over an hour ago',
  'stopped-work': 'the change was undone, or committed over an hour ago',
  'unhealthy-nodes': 'the nodes that do not work are within the failure budget',
  'waiting-rollout': 'the rollout has resumed or ended',
}
export type AnomalyKind = keyof typeof CLEAR_REASONS

/** A detected anomaly, in the form of an alert. */
export interface Anomaly extends AlertContent {
  readonly kind: AnomalyKind
}

export interface AnomalyConfig {
  readonly flapping: FlappingConfig
  readonly rising: RisingConfig
  readonly silent: SilentConfig
  readonly skew: SkewConfig
}

export const ANOMALIES: AnomalyConfig = { flapping: FLAPPING, rising: RISING, silent: SILENT, skew: SKEW }

export function anomalyKey({ kind, subject }: Pick<AlertContent, 'kind' | 'subject'>): string {
  return `${kind}/${subject}`
}

/** Marks the summary of a `failed-rollout` whose job has no undo. A notification does not store the evidence. */
export const WITH_OUTPUTS = "with a deployment's outputs"
