import type { AlertContent } from '../../../../actors/alert/statechart.ts'
import type { AlertKind } from '../alert-kinds.ts'
import type { FlappingConfig } from './flapping.ts'
import { FLAPPING } from './flapping.ts'
import { RISING, type RisingConfig } from './rising-round-trip.ts'
import { SILENT, type SilentConfig } from './silent-group.ts'
import { SKEW, type SkewConfig } from './skewed-versions.ts'

/** A detected anomaly, in the form of an alert. */
export interface Anomaly extends AlertContent {
  readonly kind: AlertKind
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
