import { _, Ajv2020, type CodeKeywordDefinition, Name, type ValidateFunction } from 'ajv/dist/2020.js'
import addFormats from 'ajv-formats'
import type { Schema } from './json-schema.ts'
import { ALLOWED } from './schema-notes.ts'
import { eachSchema, isOneResource, isSchema, mapParts } from './schema-parts.ts'
import { VALUE_FORMATS } from './value-formats.ts'

/** By the schema itself: a declared one is kept as it is until another takes its place. */
const compiled = new WeakMap<Schema, ValidateFunction>()

/** Holds schemas against the standard's own, which takes longer to compile than most of them. */
let judge: Ajv2020 | undefined

/** Holds values against a schema that somebody wrote. Throws where it is none. */
export function validatorOf(schema: Schema): ValidateFunction {
  const known = compiled.get(schema)
  if (known !== undefined) return known
  if (schema['$async'] !== undefined) throw new TypeError('"$async" is not supported')
  const read = asAjvReads(schema)
  judge ??= newAjv()
  if (judge.validateSchema(read) !== true) throw new Error(`schema is invalid: ${judge.errorsText()}`)
  // One for each schema: they may have the same `$id`, and none refers to another.
  const validate = newAjv().compile(read)
  compiled.set(schema, validate)
  return validate
}

function newAjv(): Ajv2020 {
  const ajv = new Ajv2020({
    allErrors: true,
    verbose: true,
    strict: false,
    ownProperties: true,
    logger: false,
    validateSchema: false,
  })
  ;(addFormats as unknown as (ajv: Ajv2020) => void)(ajv)
  for (const [name, format] of Object.entries(VALUE_FORMATS)) ajv.addFormat(name, format)
  ajv.removeKeyword('multipleOf')
  ajv.addKeyword({
    keyword: 'multipleOf',
    type: 'number',
    schemaType: 'number',
    validate: (of: number, value: number) => isMultiple(value, of),
    error: { message: ({ schema: of }) => `is a multiple of ${String(of)}` },
  })
  ajv.addKeyword({
    keyword: ALLOWED,
    schemaType: ['array', 'object'],
    macro: (allowed: unknown) => ({ enum: allowedIn(allowed) }),
  })
  countElements(ajv)
  return ajv
}

/**
 * What a condition or a choice has looked at is a number that ajv knows only when it runs. Before any of them held it
 * is no number, and where all was looked at it is `true`; `unevaluatedItems` would then let everything through.
 */
function countElements(ajv: Ajv2020): void {
  const keyword = 'unevaluatedItems'
  const known = ajv.getKeyword(keyword) as CodeKeywordDefinition
  ajv.removeKeyword(keyword)
  ajv.addKeyword({
    ...known,
    code(context) {
      const { gen, data, it } = context
      const { items } = it
      if (items instanceof Name)
        it.items = gen.const('counted', _`${items} === true ? ${data}.length : ${items} || 0`)
      known.code(context)
    },
  })
}

/** The keys of an object, each with its description, or elements, plain or as `{ value, description }`. */
function allowedIn(allowed: unknown): readonly unknown[] {
  if (!Array.isArray(allowed)) return Object.keys(allowed as object)
  return allowed.map((one: unknown) =>
    typeof one === 'object' && one !== null && 'value' in one ? one.value : one,
  )
}

/**
 * The same in words that ajv reads as the standard has them. In a schema without parts that have an `$id` of their own
 * `$dynamicRef` means what `$ref` means, which ajv follows to the right place. And what an `if` has looked at counts as
 * evaluated where it holds, and only there.
 */
function asAjvReads(schema: Schema): Schema {
  const words = new Set<string>()
  eachSchema(schema, [], part => Object.keys(part).forEach(word => words.add(word)))
  const isDynamic = words.has('$dynamicRef') && isOneResource(schema)
  // A reference that leads into a condition has to find it where it was.
  const isConditional =
    words.has('if') &&
    (words.has('unevaluatedProperties') || words.has('unevaluatedItems')) &&
    !JSON.stringify(schema).includes('/if')
  if (!isDynamic && !isConditional) return schema
  const changed = (part: unknown): unknown => {
    if (!isSchema(part)) return part
    const inner = mapParts(part, changed)
    const followed = isDynamic ? withPlainReferences(inner) : inner
    return isConditional ? withBothWays(followed) : followed
  }
  return changed(schema) as Schema
}

function withPlainReferences({ $dynamicRef, $dynamicAnchor, ...rest }: Schema): Schema {
  const named = $dynamicAnchor === undefined ? rest : { ...rest, $anchor: $dynamicAnchor }
  return $dynamicRef === undefined ? named : also(named, { $ref: $dynamicRef })
}

/** `then` and `else` stay where references may find them; without an `if` they say nothing. */
function withBothWays({ if: condition, ...rest }: Schema): Schema {
  if (condition === undefined) return rest
  const { then = true, else: otherwise = true } = rest
  return also(rest, { anyOf: [{ allOf: [condition, then] }, { allOf: [{ not: condition }, otherwise] }] })
}

function also(schema: Schema, more: Schema): Schema {
  return { ...schema, allOf: [...((schema['allOf'] as readonly unknown[] | undefined) ?? []), more] }
}

/**
 * Whether a number is a whole multiple of another, both as people wrote them: 19.99 is one of 0.01, although the
 * fractions that a machine keeps of the two are none. Digits are counted, never rounded.
 */
export function isMultiple(value: number, of: number): boolean {
  const [one, other] = [decimalOf(value), decimalOf(of)]
  if (other.digits === 0n) return false
  // Both in the smaller of their two units; no number has more than some 650 digits then.
  const unit = Math.min(one.exponent, other.exponent)
  const inUnits = ({ digits, exponent }: Decimal): bigint => digits * 10n ** BigInt(exponent - unit)
  return inUnits(one) % inUnits(other) === 0n
}

/** `digits` times ten to the power of `exponent`. */
interface Decimal {
  readonly digits: bigint
  readonly exponent: number
}

/** The shortest decimal that is read as this number: what its author wrote, but for zeros at its ends. */
function decimalOf(value: number): Decimal {
  const [mantissa = '0', power = '0'] = String(value).split('e')
  const [whole = '0', fraction = ''] = mantissa.split('.')
  return { digits: BigInt(whole + fraction), exponent: Number(power) - fraction.length }
}
