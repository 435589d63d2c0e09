import { pointerOf, type Step } from './json-pointer.ts'
import type { Schema } from './json-schema.ts'
import { editDistance, hintFor } from './nearest-name.ts'
import type { Problem } from './problems.ts'
import {
  ALLOWED,
  DATA,
  DEPRECATED,
  ENCRYPTED,
  NAMES,
  PREFIX,
  referredBy,
  ROTATION_DAYS,
} from './schema-notes.ts'
import { eachSchema, isOneResource, isSchema } from './schema-parts.ts'
import { FORMAT_NAMES } from './value-formats.ts'

/** The names of the family, with what each has to hold. */
const KNOWN: Readonly<Record<string, (value: unknown) => string | undefined>> = {
  [ALLOWED]: () => undefined,
  [DEPRECATED]: expectBoolean,
  [ENCRYPTED]: expectBoolean,
  [ROTATION_DAYS]: value =>
    Number.isInteger(value) && Number(value) >= 1 && Number(value) <= ROTATION_DAYS_MAX
      ? undefined
      : `expected a number of days from 1 to ${ROTATION_DAYS_MAX}`,
}
/** A hundred years. */
const ROTATION_DAYS_MAX = 36_500

/**
 * A repetition of nothing but a repetition, as in `(a+)+`. It means the same as one of the two, and looks at a text
 * that does not fit in twice as many ways for each character. Other slow ones are found when they are slow.
 */
const REPEATED_TWICE = /(?<!\\)\((?:\?:)?(?:\[(?:\\.|[^\]\\])*\]|\\.|[^()[\]\\])[*+]\)(?:[*+]|\{\d+,\})/

/** Words that said something to earlier or other schemas, and say nothing in 2020-12: what to write in their place. */
const ELSEWHERE: Readonly<Record<string, string>> = {
  $recursiveRef: '"$dynamicRef"',
  additionalItems: '"prefixItems" for the first elements and "items" for the rest',
  divisibleBy: '"multipleOf"',
  nullable: '"type": ["string", "null"], replacing "string" with the actual type',
}

/** Words that refuse values: one that is misspelt would let everything through. */
const REFUSING = `type enum const format pattern required multipleOf allOf anyOf oneOf
  maximum exclusiveMaximum minimum exclusiveMinimum maxLength minLength
  items prefixItems maxItems minItems uniqueItems contains maxContains minContains unevaluatedItems
  properties patternProperties additionalProperties propertyNames maxProperties minProperties unevaluatedProperties
  dependentRequired dependentSchemas`.split(/\s+/)

/** What a schema says that no value would be held against, each with what to write in its place. */
export function faultsIn(schema: Schema, at: readonly Step[]): readonly Problem[] {
  const found = [...strangersIn(schema, at)]
  const isOne = isOneResource(schema)
  eachSchema(schema, at, (part, here) => {
    for (const [name, value] of Object.entries(part)) {
      const message =
        name === 'unevaluatedItems' && hasContains(schema, part)
          ? 'is not supported together with "contains"'
          : name === '$dynamicRef' && !isOne
            ? 'is not supported when subschemas have their own "$id": use "$ref"'
            : faultOf(name, value)
      if (message !== undefined) found.push({ pointer: pointerOf([...here, name]), message })
    }
  })
  return found
}

function faultOf(name: string, value: unknown): string | undefined {
  if (name === 'format' && typeof value === 'string' && !FORMAT_NAMES.has(value))
    return `unknown format; expected one of ${[...FORMAT_NAMES].sort().join(', ')}${hintFor(value, FORMAT_NAMES)}`
  if (name === '$schema' && !/^https:\/\/json-schema\.org\/draft\/2020-12\/schema#?$/.test(String(value)))
    return 'expected https://json-schema.org/draft/2020-12/schema, or no "$schema"'
  if (Object.hasOwn(ELSEWHERE, name) && value !== false)
    return `has no effect in JSON Schema 2020-12: use ${ELSEWHERE[name]}`
  const meant = REFUSING.includes(name) ? undefined : REFUSING.find(one => isSlipOf(name, one))
  return meant === undefined ? undefined : `is not a JSON Schema keyword (did you mean "${meant}"?)`
}

/** Words of other programs may stand in a schema, so only the smallest slips count: `minlength`, `require`. */
function isSlipOf(name: string, word: string): boolean {
  return name.length >= 4 && Math.abs(name.length - word.length) <= 1 && editDistance(name, word) <= 1
}

/** Whether a `contains` looks at the same elements: the checker does not count what it found. */
function hasContains(root: Schema, schema: Schema): boolean {
  const seen = new Set<unknown>()
  const look = (part: unknown): boolean => {
    if (!isSchema(part) || seen.has(part)) return false
    seen.add(part)
    const { allOf, anyOf, oneOf, if: condition, then, else: otherwise } = part
    const beside = [allOf, anyOf, oneOf, condition, then, otherwise, referredBy(root, part)].flat()
    return 'contains' in part || beside.some(look)
  }
  return look(schema)
}

function strangersIn(schema: unknown, at: readonly Step[]): readonly Problem[] {
  if (Array.isArray(schema)) return schema.flatMap((one, index) => strangersIn(one, [...at, index]))
  if (typeof schema !== 'object' || schema === null) return []
  return Object.entries(schema).flatMap(([name, value]) => {
    const here = [...at, name]
    if (name.startsWith(PREFIX)) {
      const fault = Object.hasOwn(KNOWN, name)
        ? KNOWN[name]?.(value)
        : `unknown keyword; expected ${Object.keys(KNOWN).join(', ')}`
      return fault === undefined ? [] : [{ pointer: pointerOf(here), message: fault }]
    }
    if (DATA.has(name)) return []
    if (name === 'pattern' && typeof value === 'string' && REPEATED_TWICE.test(value))
      return [
        {
          pointer: pointerOf(here),
          message: 'has nested quantifiers, which can cause catastrophic backtracking',
        },
      ]
    if (!NAMES.has(name)) return strangersIn(value, here)
    return Object.entries((value ?? {}) as object).flatMap(([key, one]) => strangersIn(one, [...here, key]))
  })
}

function expectBoolean(value: unknown): string | undefined {
  return typeof value === 'boolean' ? undefined : 'expected true or false'
}
