import type { OrdinaryEvent } from '../../drills/ordinary-events.ts'
import { type Platform, PLATFORM_EVENTS } from '../../drills/platforms.ts'

export interface Situation {
  readonly platform: Platform
  readonly events: readonly OrdinaryEvent[]
}

/** Each event alone, and then all events of each platform together. */
export const SITUATIONS = {
  'deploy-in-place': { platform: 'hosts', events: ['deploy-in-place'] },
  'pod-deploy': { platform: 'pods', events: ['pod-deploy'] },
  'pod-move': { platform: 'daemon-set', events: ['pod-move'] },
  autoscaling: { platform: 'pods', events: ['autoscaling'] },
  'spot-loss': { platform: 'pods', events: ['spot-loss'] },
  'patch-reboot': { platform: 'hosts', events: ['patch-reboot'] },
  recycling: { platform: 'hosts', events: ['recycling'] },
  'cron-job': { platform: 'hosts', events: ['cron-job'] },
  'stopped-service': { platform: 'hosts', events: ['stopped-service'] },
  'full-disk': { platform: 'hosts', events: ['full-disk'] },
  failover: { platform: 'hosts', events: ['failover'] },
  'all-on-hosts': { platform: 'hosts', events: PLATFORM_EVENTS.hosts },
  'all-on-pods': { platform: 'pods', events: PLATFORM_EVENTS.pods },
  'all-on-daemon-set': { platform: 'daemon-set', events: PLATFORM_EVENTS['daemon-set'] },
} as const satisfies Readonly<Record<string, Situation>>

export type SituationName = keyof typeof SITUATIONS
export const SITUATION_NAMES = Object.keys(SITUATIONS) as readonly SituationName[]
