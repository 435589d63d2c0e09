import { gradual } from './gradual.ts'
import type { PolicyDefinition } from './vocabulary/policy-definition.ts'

/** `gradual` with the defaults that stop a bad change without a health check or a person. */
export const guarded: PolicyDefinition = {
  ...gradual,
  name: 'guarded',
  statechartOf: gradual.name,
  agreedAs: { version: 1, defaults: {}, without: ['onRefusals', 'onBrokenRoute'] },
  summary: 'rolls out in waves, and rolls back a change that makes requests fail',
  defaults: { ...gradual.defaults, watchRequests: true, onTimeout: 'rollback', skipEmptyWaves: true },
}
