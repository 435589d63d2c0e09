import { _, Ajv2020, type CodeKeywordDefinition, Name, type ValidateFunction } from 'ajv/dist/2020.js'
import addFormats from 'ajv-formats'
import type { Schema } from './json-schema.ts'
import { ALLOWED } from './schema-annotations.ts'
import { eachSchema, isOneResource, isSchema, mapParts } from './schema-parts.ts'
import { VALUE_FORMATS } from './value-formats.ts'

/** Keyed by object identity. A declared schema is immutable until it is replaced. */
const compiled = new WeakMap<Schema, ValidateFunction>()

/** A shared instance for meta-schema validation. The meta-schema takes longer to compile than most user schemas. */
let metaValidator: Ajv2020 | undefined

/** Returns the validator for a user's schema. Throws if the schema is invalid. */
export function validatorOf(schema: Schema): ValidateFunction {
  const known = compiled.get(schema)
  if (known !== undefined) return known
  if (schema['$async'] !== undefined) throw new TypeError('"$async" is not supported')
  const read = rewriteForAjv(schema)
  metaValidator ??= newAjv()
  if (metaValidator.validateSchema(read) !== true)
    throw new Error(`schema is invalid: ${metaValidator.errorsText()}`)
  // Use one instance per schema, because schemas may share an `$id` and never reference each other.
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
 * Works around an ajv bug. After a condition or choice, ajv knows the count of evaluated items only at run time. It is
 * not a number if no branch matched, and is `true` if all items were evaluated. `unevaluatedItems` would then accept
 * everything.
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

/** Accepts an object that maps values to descriptions, or an array of values or `{ value, description }` items. */
function allowedIn(allowed: unknown): readonly unknown[] {
  if (!Array.isArray(allowed)) return Object.keys(allowed as object)
  return allowed.map((one: unknown) =>
    typeof one === 'object' && one !== null && 'value' in one ? one.value : one,
  )
}

/**
 * Rewrites a schema into an equivalent one that ajv evaluates according to the standard. Without a nested `$id`,
 * `$dynamicRef` equals `$ref`, which ajv resolves correctly. What an `if` examines counts as evaluated only if the
 * condition holds.
 */
function rewriteForAjv(schema: Schema): Schema {
  const keywords = new Set<string>()
  eachSchema(schema, [], part => Object.keys(part).forEach(keyword => keywords.add(keyword)))
  const isDynamic = keywords.has('$dynamicRef') && isOneResource(schema)
  // Do not move a condition that a reference points into.
  const isConditional =
    keywords.has('if') &&
    (keywords.has('unevaluatedProperties') || keywords.has('unevaluatedItems')) &&
    !JSON.stringify(schema).includes('/if')
  if (!isDynamic && !isConditional) return schema
  const changed = (part: unknown): unknown => {
    if (!isSchema(part)) return part
    const inner = mapParts(part, changed)
    const followed = isDynamic ? withPlainReferences(inner) : inner
    return isConditional ? withExpandedCondition(followed) : followed
  }
  return changed(schema) as Schema
}

function withPlainReferences({ $dynamicRef, $dynamicAnchor, ...rest }: Schema): Schema {
  const named = $dynamicAnchor === undefined ? rest : { ...rest, $anchor: $dynamicAnchor }
  return $dynamicRef === undefined ? named : withAllOf(named, { $ref: $dynamicRef })
}

/** `then` and `else` stay so that references to them resolve. They have no effect without `if`. */
function withExpandedCondition({ if: condition, ...rest }: Schema): Schema {
  if (condition === undefined) return rest
  const { then = true, else: otherwise = true } = rest
  return withAllOf(rest, {
    anyOf: [{ allOf: [condition, then] }, { allOf: [{ not: condition }, otherwise] }],
  })
}

function withAllOf(schema: Schema, more: Schema): Schema {
  return { ...schema, allOf: [...((schema['allOf'] as readonly unknown[] | undefined) ?? []), more] }
}

/**
 * Tests divisibility in exact decimal arithmetic. 19.99 is a multiple of 0.01, although their floating-point values
 * are not.
 */
export function isMultiple(value: number, of: number): boolean {
  const [one, other] = [decimalOf(value), decimalOf(of)]
  if (other.digits === 0n) return false
  // Scale both to the smaller exponent. The results have at most about 650 digits.
  const unit = Math.min(one.exponent, other.exponent)
  const inUnits = ({ digits, exponent }: Decimal): bigint => digits * 10n ** BigInt(exponent - unit)
  return inUnits(one) % inUnits(other) === 0n
}

/** `digits` times ten to the power of `exponent`. */
interface Decimal {
  readonly digits: bigint
  readonly exponent: number
}

/**
 * Returns the shortest decimal that parses to this number. That is what the author wrote, except for leading and
 * trailing zeros.
 */
function decimalOf(value: number): Decimal {
  const [mantissa = '0', power = '0'] = String(value).split('e')
  const [whole = '0', fraction = ''] = mantissa.split('.')
  return { digits: BigInt(whole + fraction), exponent: Number(power) - fraction.length }
}
