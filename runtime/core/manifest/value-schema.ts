import type { ValidateFunction } from 'ajv/dist/2020.js'
import { isSealed } from '../../lib/sealing/sealed-value.ts'
import { problemsOf } from './schema-messages.ts'
import { pointerOf, type Step, stepsOf } from './json-pointer.ts'
import type { Schema } from './json-schema.ts'
import type { Entries } from './manifest-document.ts'
import type { Problem } from './problems.ts'
import {
  ALLOWED,
  DEPRECATED,
  type EntryAnnotations,
  annotationsOf,
  DATA,
  ENCRYPTED,
  MAX_CHANGE,
  NAMES,
  PREFIX,
  referredBy,
  ROTATION_DAYS,
} from './schema-annotations.ts'
import { withinTime } from './time-limit.ts'
import { validatorOf } from './value-validator.ts'
import { editDistance, didYouMean } from './nearest-name.ts'
import { eachSchema, isOneResource, isSchema } from './schema-parts.ts'
import { FORMAT_NAMES } from './value-formats.ts'
import { misplacedChangeLimits, percentIn } from './change-limits.ts'

/** Time limit for validating the entries of one ConfigSet. */
export const CHECK_MS_MAX = 500

const TOO_SLOW = 'takes too long to validate: check the schema for a slow pattern'
const UNCHECKED = 'cannot be checked: '
const CIRCULAR_SCHEMA = `${UNCHECKED}the schema has a circular reference`

/** The `x-confman-` keywords, each with a validator for its value. */
const EXTENSION_KEYWORDS: Readonly<Record<string, (value: unknown) => string | undefined>> = {
  [ALLOWED]: () => undefined,
  [DEPRECATED]: expectBoolean,
  [ENCRYPTED]: expectBoolean,
  [MAX_CHANGE]: value => (percentIn(value) === undefined ? 'expected a percentage, such as 25%' : undefined),
  [ROTATION_DAYS]: value =>
    Number.isInteger(value) && Number(value) >= 1 && Number(value) <= ROTATION_DAYS_MAX
      ? undefined
      : `expected a number of days from 1 to ${ROTATION_DAYS_MAX}`,
}
/** A hundred years. */
const ROTATION_DAYS_MAX = 36_500

/**
 * Matches directly nested quantifiers, as in `(a+)+`, which backtrack exponentially and are equivalent to a single
 * quantifier. A timeout catches other slow patterns.
 */
const NESTED_QUANTIFIERS = /(?<!\\)\((?:\?:)?(?:\[(?:\\.|[^\]\\])*\]|\\.|[^()[\]\\])[*+]\)(?:[*+]|\{\d+,\})/

/** Keywords of older or other schema dialects that have no effect in 2020-12, with their replacements. */
const OBSOLETE_KEYWORDS: Readonly<Record<string, string>> = {
  $recursiveRef: '"$dynamicRef"',
  additionalItems: '"prefixItems" for the first elements and "items" for the rest',
  divisibleBy: '"multipleOf"',
  nullable: '"type": ["string", "null"], replacing "string" with the actual type',
}

/** Assertion keywords. A misspelled one would accept every value. */
const ASSERTION_KEYWORDS = `type enum const format pattern required multipleOf allOf anyOf oneOf
  maximum exclusiveMaximum minimum exclusiveMinimum maxLength minLength
  items prefixItems maxItems minItems uniqueItems contains maxContains minContains unevaluatedItems
  properties patternProperties additionalProperties propertyNames maxProperties minProperties unevaluatedProperties
  dependentRequired dependentSchemas`.split(/\s+/)

/** Returns true if the problem only reports that validation could not finish. */
export function isUnchecked({ message }: Problem): boolean {
  return message === TOO_SLOW || message.startsWith(UNCHECKED)
}

export function uncheckedProblem(why: string): Problem {
  return { pointer: '', message: `${UNCHECKED}${why}` }
}

/** Returns the problems that make a schema unusable for validating entries. */
export function checkValueSchema(schema: Schema, at: readonly Step[]): readonly Problem[] {
  const faults = unenforcedKeywordProblems(schema, at)
  if (faults.length > 0) return faults
  try {
    validatorOf(schema)
    return []
  } catch (thrown) {
    const why =
      thrown instanceof RangeError ? 'the schema has a circular reference' : (thrown as Error).message
    return [{ pointer: pointerOf(at), message: `expected a JSON Schema 2020-12: ${why}` }]
  }
}

/** Validates entries against a schema. A deprecated key may retain its value from `before` but cannot get a new one. */
export function schemaViolationsOf(schema: Schema, entries: Entries, before: Entries): readonly Problem[] {
  const validate = validatorOf(schema)
  const fits = runValidator(validate, entries)
  if (typeof fits === 'string') return [{ pointer: '', message: fits }]
  const errors = (validate.errors ?? []).filter(({ keyword }) => keyword !== ALLOWED)
  // A value that is still sealed here can no longer be decrypted. It was validated when it was sealed.
  const closed = new Set(Object.keys(entries).filter(key => isSealed(entries[key])))
  const violations = fits ? [] : problemsOf(errors).filter(({ pointer }) => !closed.has(entryOf(pointer)))
  const properties = (schema['properties'] ?? {}) as Readonly<Record<string, Schema>>
  const changedDeprecated = Object.keys(entries).filter(
    key =>
      Object.hasOwn(properties, key) &&
      properties[key]?.[DEPRECATED] === true &&
      JSON.stringify(before[key]) !== JSON.stringify(entries[key]),
  )
  return [
    ...violations.map(violation => redactSealedPointer(schema, violation)),
    ...changedDeprecated.map(key => ({
      pointer: pointerOf([key]),
      message: 'is deprecated and does not accept new values',
    })),
  ]
}

/** Returns the annotations of each key, or undefined if a pattern in the schema takes too long. */
export function annotationsWithinTime(
  schema: Schema,
  keys: readonly string[],
): readonly EntryAnnotations[] | undefined {
  return withinTime(CHECK_MS_MAX, () => keys.map(key => annotationsOf(schema, key)))
}

/** Errors are stored and shown to other users, so they must not reveal the contents of a value that will be sealed. */
function redactSealedPointer(schema: Schema, violation: Problem): Problem {
  const [, entry = '', ...inside] = violation.pointer.split('/')
  if (inside.length === 0 || !annotationsOf(schema, entryOf(violation.pointer)).isEncrypted) return violation
  return { pointer: `/${entry}`, message: 'part of this value does not match the schema' }
}

/** Returns the entry key that a pointer leads into, or an empty string for the root. */
export function entryOf(pointer: string): string {
  return stepsOf(pointer)[0] ?? ''
}

/** Returns whether the entries are valid, or why validation could not finish. */
function runValidator(validate: ValidateFunction, entries: Entries): boolean | string {
  try {
    const fits = withinTime(CHECK_MS_MAX, () => validate({ ...entries }) === true)
    return fits ?? TOO_SLOW
  } catch (thrown) {
    if ((thrown as Error).name !== 'RangeError') throw thrown
    return CIRCULAR_SCHEMA
  }
}

/** Finds schema keywords that would not be enforced, and suggests a replacement for each. */
function unenforcedKeywordProblems(schema: Schema, at: readonly Step[]): readonly Problem[] {
  const found = [...extensionProblemsIn(schema, at), ...misplacedChangeLimits(schema, at)]
  const isOne = isOneResource(schema)
  eachSchema(schema, at, (part, here) => {
    for (const [name, value] of Object.entries(part)) {
      const message =
        name === 'unevaluatedItems' && hasContains(schema, part)
          ? 'is not supported together with "contains"'
          : name === '$dynamicRef' && !isOne
            ? 'is not supported when subschemas have their own "$id": use "$ref"'
            : keywordProblem(name, value)
      if (message !== undefined) found.push({ pointer: pointerOf([...here, name]), message })
    }
  })
  return found
}

function keywordProblem(name: string, value: unknown): string | undefined {
  if (name === 'format' && typeof value === 'string' && !FORMAT_NAMES.has(value))
    return `unknown format; expected one of ${[...FORMAT_NAMES].sort().join(', ')}${didYouMean(value, FORMAT_NAMES)}`
  if (name === '$schema' && !/^https:\/\/json-schema\.org\/draft\/2020-12\/schema#?$/.test(String(value)))
    return 'expected https://json-schema.org/draft/2020-12/schema, or no "$schema"'
  if (Object.hasOwn(OBSOLETE_KEYWORDS, name) && value !== false)
    return `has no effect in JSON Schema 2020-12: use ${OBSOLETE_KEYWORDS[name]}`
  const meant = ASSERTION_KEYWORDS.includes(name)
    ? undefined
    : ASSERTION_KEYWORDS.find(one => isTypoOf(name, one))
  return meant === undefined ? undefined : `is not a JSON Schema keyword (did you mean "${meant}"?)`
}

/** A schema may contain keywords for other tools, so only the smallest typos count: `minlength`, `require`. */
function isTypoOf(name: string, word: string): boolean {
  return name.length >= 4 && Math.abs(name.length - word.length) <= 1 && editDistance(name, word) <= 1
}

/** Returns true if a `contains` applies to the same elements. The validator does not count its matches as evaluated. */
function hasContains(root: Schema, schema: Schema): boolean {
  const seen = new Set<unknown>()
  const visit = (part: unknown): boolean => {
    if (!isSchema(part) || seen.has(part)) return false
    seen.add(part)
    const { allOf, anyOf, oneOf, if: condition, then, else: otherwise } = part
    const inPlace = [allOf, anyOf, oneOf, condition, then, otherwise, referredBy(root, part)].flat()
    return 'contains' in part || inPlace.some(visit)
  }
  return visit(schema)
}

function extensionProblemsIn(schema: unknown, at: readonly Step[]): readonly Problem[] {
  if (Array.isArray(schema)) return schema.flatMap((one, index) => extensionProblemsIn(one, [...at, index]))
  if (typeof schema !== 'object' || schema === null) return []
  return Object.entries(schema).flatMap(([name, value]) => {
    const here = [...at, name]
    if (name.startsWith(PREFIX)) {
      const fault = Object.hasOwn(EXTENSION_KEYWORDS, name)
        ? EXTENSION_KEYWORDS[name]?.(value)
        : `unknown keyword; expected ${Object.keys(EXTENSION_KEYWORDS).join(', ')}`
      return fault === undefined ? [] : [{ pointer: pointerOf(here), message: fault }]
    }
    if (DATA.has(name)) return []
    if (name === 'pattern' && typeof value === 'string' && NESTED_QUANTIFIERS.test(value))
      return [
        {
          pointer: pointerOf(here),
          message: 'has nested quantifiers, which can cause catastrophic backtracking',
        },
      ]
    if (!NAMES.has(name)) return extensionProblemsIn(value, here)
    return Object.entries((value ?? {}) as object).flatMap(([key, one]) =>
      extensionProblemsIn(one, [...here, key]),
    )
  })
}

function expectBoolean(value: unknown): string | undefined {
  return typeof value === 'boolean' ? undefined : 'expected true or false'
}
