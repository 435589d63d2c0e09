import { gradual } from './gradual.ts'
import type { PolicyDefinition } from './vocabulary/policy-definition.ts'

/** `gradual` that needs no person for a stalled wave. */
export const guarded: PolicyDefinition = {
  ...gradual,
  name: 'guarded',
  statechartOf: gradual.name,
  agreedAs: { version: 1, defaults: {}, without: ['onRefusals', 'onBrokenRoute', 'onSlow', 'onStoppedWork'] },
  summary: 'rolls out in waves, skips those that add no node, and rolls back a wave that times out',
  defaults: { ...gradual.defaults, onTimeout: 'rollback', skipEmptyWaves: true },
}

/** The recommended policy: `guarded` with smaller steps and a smaller budget. */
export const guardedStrict: PolicyDefinition = {
  ...guarded,
  name: 'guarded-strict',
  agreedAs: { version: 1, defaults: {} },
  summary:
    'rolls out in small waves, and rolls back a change that fails, refuses or slows requests, breaks a route, or stops work',
  defaults: {
    ...guarded.defaults,
    waves: [1, { perLabel: 'zone', count: 1 }, '25%', '50%', '75%', '100%'],
    failureBudget: '5%',
  },
}
