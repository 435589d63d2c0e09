import test from 'ava'
import { unknownNestedFields } from '../../core/manifest/form-fields.ts'
import type { Schema } from '../../core/manifest/json-schema.ts'
import type { Entries } from '../../core/manifest/manifest-document.ts'
import { schemaViolationsOf } from '../../core/manifest/value-schema.ts'
import type { Evaluate } from '../../core/manifest/evaluation.ts'
import type { DeploymentContext } from '../../../actors/deployment/context.ts'
import { digestOf } from '../../../actors/domain/canonical/digest.ts'
import { acceptedValues, rejectInvalidValues } from './form-values.ts'

const SERVER = { properties: { size: {} } }

function unknownIn(server: Schema, value: unknown): readonly string[] {
  const form = { properties: { server }, $defs: { server: SERVER } }
  return unknownNestedFields(form, { server: value }).map(({ at }) => at.join('.'))
}

test('a nested object with listed fields rejects other fields', t => {
  const value = { size: 1, typo: 2 }
  for (const schema of [SERVER, { $ref: '#/$defs/server' }, { anyOf: [{ type: 'null' }, SERVER] }])
    t.deepEqual(unknownIn(schema, value), ['server.typo'])
  t.deepEqual(unknownIn({ items: SERVER }, [value]), ['server.0.typo'])
  t.deepEqual(unknownIn({ prefixItems: [{}, SERVER] }, [value, value]), ['server.1.typo'])
  t.deepEqual(unknownIn({ additionalProperties: SERVER }, { a: value }), ['server.a.typo'])
  t.deepEqual(unknownIn({ patternProperties: { '^a': SERVER } }, { a: value, b: value }), ['server.a.typo'])
})

test('a nested object accepts other fields if its schema allows them', t => {
  const allowing = [
    { type: 'object' },
    { properties: {} },
    { ...SERVER, additionalProperties: true },
    { ...SERVER, unevaluatedProperties: { type: 'number' } },
    { ...SERVER, patternProperties: { '^m': {} } },
    { ...SERVER, required: ['more'] },
    { ...SERVER, default: { more: 1 } },
    { allOf: [SERVER, { properties: { more: {} } }] },
  ]
  for (const schema of allowing)
    t.deepEqual(unknownIn(schema, { size: 1, more: 2 }), [], JSON.stringify(schema))
  t.deepEqual(unknownIn(SERVER, { $output: '/a#b' }), [])
})

test('an unknown nested field is accepted until its value or the offer version changes', t => {
  const evaluate = (({ input }: { readonly input: { readonly schema: Schema; readonly entries: Entries } }) =>
    schemaViolationsOf(input.schema, input.entries, {})) as Evaluate
  const pinOf = (version: number) => ({ version, digest: digestOf(version) })
  const stack = {
    declared: { offer: pinOf(1), values: { server: { size: 1, old: 2 } } },
  } as unknown as DeploymentContext
  const order = (version: number, server: Entries) => (): void => {
    const accepted = acceptedValues(stack, pinOf(version))
    rejectInvalidValues(evaluate, 'thing', { properties: { server: SERVER } }, { server }, { accepted })
  }
  t.notThrows(order(1, { size: 5, old: 2 }))
  t.throws(order(1, { old: 3 }), { message: /\/spec\/with\/server\/old unknown field; expected one of size/ })
  t.throws(order(1, { other: null }), { message: /server\/other unknown field/ })
  t.throws(order(2, { old: 2 }), { message: /server\/old unknown field/ })
})
