import { isPreset } from '../actors/domain/policy-presets.ts'
import { canary } from './canary.ts'
import { constrained } from './constrained.ts'
import { eventual } from './eventual.ts'
import { gradual } from './gradual.ts'
import { guarded, guardedStrict } from './guarded.ts'
import { strong } from './strong.ts'
import type { PolicyDefinition } from './vocabulary/policy-definition.ts'

/** The built-in policies by name. These are the valid values of `spec.uses`. */
export const builtInPolicies: ReadonlyMap<string, PolicyDefinition> = new Map(
  [strong, eventual, gradual, guarded, guardedStrict, canary, constrained].map(policy => [
    policy.name,
    policy,
  ]),
)

/** The names that no Policy may have. */
export const RESERVED_POLICY_NAMES: readonly string[] = [...builtInPolicies.keys()].filter(
  name => !isPreset(name),
)
