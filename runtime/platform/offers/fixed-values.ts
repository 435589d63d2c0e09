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

/** Returns a form that does not require the fixed fields. A map stays required while one of its own fields is. */
export function formWithFixed(form: Entries, fixed: Entries | undefined): Entries {
  if (fixed === undefined) return form
  const { properties, required } = form
  const fields = Object.fromEntries(
    Object.entries(isMap(properties) ? properties : {}).map(([name, field]) => {
      const value = Object.hasOwn(fixed, name) ? fixed[name] : undefined
      return [name, isMap(field) && isMap(value) ? formWithFixed(field, value) : field] as const
    }),
  )
  const isOpen = (name: string): boolean => {
    const field = fields[name]
    const inner = isMap(field) ? field['required'] : undefined
    return !Object.hasOwn(fixed, name) || (Array.isArray(inner) && inner.length > 0)
  }
  return {
    ...form,
    ...(isMap(properties) && { properties: fields }),
    ...(Array.isArray(required) && { required: required.filter(isOpen) }),
  }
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
