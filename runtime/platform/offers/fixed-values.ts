// Applies the `values` of an offer's engine entry. They override the form's defaults, and a deployment cannot change
// them.

import type { DeploymentOperation } from '../../../actors/deployment/context.ts'
import { type CborValue, isCborMap } from '../../../actors/domain/canonical/cbor-value.ts'
import { digestOf } from '../../../actors/domain/canonical/digest.ts'
import type { Entries } from '../../core/manifest/manifest-document.ts'
import { isReference } from '../../core/manifest/output-references.ts'

export function withFixedValues({ options }: Pick<DeploymentOperation, 'options'>, values: Entries): Entries {
  return options?.values === undefined ? values : merged(values, options.values)
}

/** Returns the path of the first chosen value that a fixed value would override. */
export function overriddenChoice(chosen: Entries, fixed: Entries): readonly string[] | undefined {
  for (const [key, value] of Object.entries(fixed)) {
    const choice = Object.hasOwn(chosen, key) ? chosen[key] : undefined
    if (choice === undefined || digestOf(choice) === digestOf(value)) continue
    const below = isMap(choice) && isMap(value) ? overriddenChoice(choice, value) : []
    if (below !== undefined) return [key, ...below]
  }
  return undefined
}

function merged(base: Entries, fixed: Entries): Entries {
  const entries = Object.entries(fixed).map(([key, value]) => {
    const below = Object.hasOwn(base, key) ? base[key] : undefined
    return [key, isMap(below) && isMap(value) ? merged(below, value) : value] as const
  })
  return { ...base, ...Object.fromEntries(entries) }
}

function isMap(value: CborValue | undefined): value is Entries {
  return isCborMap(value) && !isReference(value)
}
