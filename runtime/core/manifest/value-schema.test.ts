import test from 'ava'
import * as fc from 'fast-check'
import { isMultiple, validatorOf } from './value-validator.ts'
import { checkValueSchema } from './value-schema.ts'

/** Skips the time limit of a real check, which a busy machine could reach. */
function fits(schema: object, value: unknown): boolean {
  return validatorOf({ properties: { value: schema } })({ value })
}

const refused = (schema: object): readonly string[] =>
  checkValueSchema({ properties: { value: schema } }, []).map(({ message }) => message)

test('multipleOf is exact for decimal fractions such as 0.01', t => {
  for (const value of [19.99, 4.35, 0.07, 1e21, -0.01, 0])
    t.true(fits({ multipleOf: 0.01 }, value), `${value}`)
  for (const value of [0.011, 0.010_000_1, 19.990_000_000_000_002]) t.false(fits({ multipleOf: 0.01 }, value))
  t.true(fits({ multipleOf: 0.1 }, 0.3))
  t.true(fits({ multipleOf: 1e-7 }, 3e-7))
  t.true(fits({ multipleOf: 0.5 }, 1e308))
})

test('n times a step is a multiple of the step, and one more in the last digit is not', async t => {
  const step = fc.record({
    digits: fc.integer({ min: 2, max: 9_999 }),
    places: fc.integer({ min: 0, max: 9 }),
  })
  const count = fc.integer({ min: -99_999, max: 99_999 })
  const law = fc.property(step, count, ({ digits, places }, steps) => {
    const written = (units: number): number => Number(`${units}e-${places}`)
    const of = written(digits)
    return isMultiple(written(digits * steps), of) && !isMultiple(written(digits * steps + 1), of)
  })
  await t.notThrowsAsync(fc.assert(law))
})

test('validates known formats and rejects a schema with an unknown one', t => {
  for (const [format, right, wrong] of [
    ['email', 'ana@example.com', 'ana@'],
    ['idn-email', '실례@실례.테스트', '2962'],
    ['hostname', 'a-1.example', 'a_1.example'],
    ['idn-hostname', 'bücher.example', 'bücher..example'],
    ['uri', 'https://example.com:8443/a?b#c', 'https://example.com:port/'],
    ['uri-reference', '../a?b', '1:b'],
    ['iri', 'https://ƒøø.ßår/?∂éœ=πîx', '/abc'],
    ['iri-reference', '#ƒrägmênt', String.raw`\\WINDOWS\filëßåré`],
    ['duration', 'PT15M30S', 'PT1H30S'],
    ['date-time', '2026-02-28T23:59:59.999999999999999Z', '2026-02-29T10:00:00Z'],
    ['uuid', '2eb8aa08-aa98-11ea-b4aa-73b441d16380', 'urn:uuid:2eb8aa08-aa98-11ea-b4aa-73b441d16380'],
  ] as const) {
    t.deepEqual(refused({ format }), [])
    t.true(fits({ format }, right), `${format}: ${right}`)
    t.false(fits({ format }, wrong), `${format}: ${wrong}`)
  }
  t.regex(refused({ format: 'e-mail' }).join(), /unknown format; .* \(did you mean "email"\?\)/)
  // A schema that was declared before formats were checked behaves as before.
  t.true(fits({ format: 'e-mail' }, 'anything'))
})

test('rejects a schema that would accept invalid values, and suggests a fix', t => {
  for (const [schema, why] of [
    [{ type: 'string', nullable: true }, /"type": \["string", "null"\]/],
    [{ minlength: 3 }, /did you mean "minLength"/],
    [{ items: { require: ['a'] } }, /did you mean "required"/],
    [{ $schema: 'http://json-schema.org/draft-07/schema#' }, /2020-12\/schema/],
    [{ contains: { const: 1 }, unevaluatedItems: false }, /together with "contains"/],
  ] as const)
    t.regex(refused(schema).join(), why)
  // User-defined names, data and other tools' keywords are not flagged.
  const innocent = {
    properties: { nullable: { const: { format: 'x' } } },
    'x-form': { format: 'x' },
    example: 1,
  }
  t.deepEqual(refused(innocent), [])
})

test('properties and items in a condition count as evaluated only if the condition holds', t => {
  const named = { properties: { kind: { const: 'a' } }, required: ['kind'] }
  const schema = { if: named, else: { properties: { size: true } }, unevaluatedProperties: false }
  t.true(fits(schema, { kind: 'a' }))
  t.false(fits(schema, { kind: 'b', size: 1 }))
  t.true(fits(schema, { size: 1 }))
  const list = { anyOf: [{ prefixItems: [{ const: 'a' }] }, true], unevaluatedItems: false }
  t.true(fits(list, ['a']))
  t.false(fits(list, ['b']))
})
