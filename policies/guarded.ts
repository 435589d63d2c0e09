import { gradual } from './gradual.ts'
import type { PolicyDefinition } from './vocabulary/policy-definition.ts'

/** `gradual` with the defaults that stop a bad change without a health check or a person. */
export const guarded: PolicyDefinition = {
  ...gradual,
  name: 'guarded',
  statechartOf: gradual.name,
  agreedAs: { version: 1, defaults: {}, without: ['onRefusals', 'onBrokenRoute', 'onSlow', 'onStoppedWork'] },
  summary: 'rolls out in waves, and rolls back a change that makes requests fail',
  defaults: { ...gradual.defaults, watchRequests: true, onTimeout: 'rollback', skipEmptyWaves: true },
}

/** The recommended policy: `guarded` with smaller steps, a smaller budget, and a rollback where that only warns. */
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
    onRefusals: 'rollback',
    onBrokenRoute: 'rollback',
    onSlow: 'rollback',
    onStoppedWork: 'rollback',
  },
}
