import { unescape } from 'node:querystring'
import type { Schema } from '../../core/manifest/json-schema.ts'
import { isSchema } from '../../core/manifest/schema-parts.ts'

/** Converts one schema's keywords from drafts 4 to 2019-09, and OpenAPI's `nullable`, to draft 2020-12. */
export function asDraft2020(schema: Schema): Schema {
  const { items, additionalItems, dependencies, nullable, type } = schema
  const result: Record<string, unknown> = { ...schema }
  if (Array.isArray(items)) Object.assign(result, { prefixItems: items, items: additionalItems })
  if (nullable === true && type !== undefined) result['type'] = [...new Set([type, 'null'].flat())]
  for (const [flag, bound] of [
    ['exclusiveMinimum', 'minimum'],
    ['exclusiveMaximum', 'maximum'],
  ] as const) {
    if (schema[flag] === true) Object.assign(result, { [flag]: schema[bound], [bound]: undefined })
    if (schema[flag] === false) result[flag] = undefined
  }
  for (const [name, dependency] of Object.entries(isSchema(dependencies) ? dependencies : {})) {
    const keyword = Array.isArray(dependency) ? 'dependentRequired' : 'dependentSchemas'
    result[keyword] = { ...(result[keyword] as Schema | undefined), [name]: dependency }
  }
  return Object.fromEntries(Object.entries(result).filter(([, value]) => value !== undefined))
}

/** Resolves a `$ref` within the same file: by JSON pointer, anchor or `$id`. */
export function localTarget(root: Schema, reference: string): unknown {
  const [base = '', fragment = ''] = reference.split('#')
  const start = base === '' ? root : findSchema(root, one => [base, `${base}#`].includes(idOf(one)))
  if (!fragment.startsWith('/') && fragment !== '')
    return findSchema(start, one => one['$anchor'] === fragment || idOf(one) === `#${fragment}`)
  return fragment
    .split('/')
    .slice(1)
    .map(step => unescape(step).replaceAll('~1', '/').replaceAll('~0', '~'))
    .reduce<unknown>(
      (node, step) =>
        typeof node === 'object' && node !== null && Object.hasOwn(node, step)
          ? (node as Schema)[step]
          : undefined,
      start,
    )
}

function idOf({ $id, id }: Schema): string {
  return [$id, id].find(one => typeof one === 'string') ?? ''
}

function findSchema(node: unknown, matches: (schema: Schema) => boolean): unknown {
  if (typeof node !== 'object' || node === null) return undefined
  if (isSchema(node) && matches(node)) return node
  for (const inner of Object.values(node)) {
    const found = findSchema(inner, matches)
    if (found !== undefined) return found
  }
  return undefined
}
