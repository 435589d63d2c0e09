import type { HealthBucketView } from '../../core/contract/analytics-views.ts'

/** The agent statistics that a check can use, named as in the history of `GET nodes/{name}`. */
export const HEARTBEAT_NAMES = [
  'loopLagMs',
  'load1',
  'cpuShare',
  'rssBytes',
  'memoryFreeBytes',
  'roundTripMs',
  'centralRoundTripMs',
  'loss',
] as const satisfies readonly (keyof HealthBucketView)[]
export type HeartbeatName = (typeof HEARTBEAT_NAMES)[number]

export function isHeartbeatName(name: string): name is HeartbeatName {
  return HEARTBEAT_NAMES.some(known => known === name)
}
