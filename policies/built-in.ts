import { canary } from './canary.ts'
import { constrained } from './constrained.ts'
import { eventual } from './eventual.ts'
import { gradual } from './gradual.ts'
import { guarded } from './guarded.ts'
import { strong } from './strong.ts'
import type { PolicyDefinition } from './vocabulary/policy-definition.ts'

/** The built-in policies by name. These are the valid values of `spec.uses`. */
export const builtInPolicies: ReadonlyMap<string, PolicyDefinition> = new Map(
  [strong, eventual, gradual, guarded, canary, constrained].map(policy => [policy.name, policy]),
)
