// Reads `x-confman-max-change` from a schema.

import { pointerOf, type Step } from './json-pointer.ts'
import type { Schema } from './json-schema.ts'
import type { Problem } from './problems.ts'
import { inPlaceSchemas, keywordValues, MAX_CHANGE, membersOf } from './schema-annotations.ts'
import { eachSchema, isOneResource } from './schema-parts.ts'

/** These keywords describe values that have no name, so no value of an earlier version corresponds to them. */
const UNNAMED = [
  'items',
  'prefixItems',
  'contains',
  'unevaluatedItems',
  'unevaluatedProperties',
  'propertyNames',
  'contentSchema',
]

/** Returns 25 for `25%`, and undefined for anything that is no percentage. */
export function percentIn(value: unknown): number | undefined {
  return typeof value === 'string' && /^\d{1,6}(\.\d{1,2})?%$/.test(value)
    ? Number.parseFloat(value)
    : undefined
}

export function hasChangeLimit(root: Schema, nodes: readonly unknown[] = [root]): boolean {
  return keywordValues(root, nodes, MAX_CHANGE).length > 0
}

/** Returns the strictest percentage that these schemas, or any of their branches, give to their value. */
export function changeLimitOf(root: Schema, nodes: readonly unknown[]): number | undefined {
  const percents = inPlaceSchemas(root, nodes).flatMap(node => percentIn(node[MAX_CHANGE]) ?? [])
  return percents.length === 0 ? undefined : Math.min(...percents)
}

/** Returns the schemas of one member of the map that `nodes` describe. */
export function memberSchemas(root: Schema, nodes: readonly unknown[], name: string): readonly unknown[] {
  return inPlaceSchemas(root, nodes).flatMap(node => membersOf(node, name))
}

/** Finds the places in which central could not enforce the keyword. */
export function misplacedChangeLimits(root: Schema, at: readonly Step[]): readonly Problem[] {
  if (!hasChangeLimit(root)) return []
  const found: Problem[] = []
  if (!isOneResource(root))
    found.push({ pointer: pointerOf(at), message: `a nested "$id" cannot be combined with ${MAX_CHANGE}` })
  eachSchema(root, at, (part, here) => {
    const report = (name: string, message: string): void =>
      void found.push({ pointer: pointerOf([...here, name]), message })
    for (const name of UNNAMED.filter(one => hasChangeLimit(root, [part[one]])))
      report(name, `cannot contain ${MAX_CHANGE}: put it on the list itself, or on a property`)
    for (const name of ['$ref', '$dynamicRef'])
      if (typeof part[name] === 'string' && !/^#(\/|$)/.test(part[name]))
        report(name, `must start with "#/" in a schema that has ${MAX_CHANGE}`)
  })
  return found
}
