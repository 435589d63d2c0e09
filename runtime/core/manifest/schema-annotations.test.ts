import test from 'ava'
import type { Schema } from './json-schema.ts'
import { annotationsOf, sealsAnything } from './schema-annotations.ts'

const sealed = { 'x-confman-encrypted': true }
const inPin = { properties: { pin: sealed } }

test('an encryption annotation seals a value from any applicable subschema', t => {
  const schemas: Readonly<Record<string, Schema>> = {
    plainly: inPin,
    'inside of it': { properties: { pin: { items: { properties: { code: sealed } } } } },
    'by a pattern': { patternProperties: { '^p': sealed } },
    'as any other': { properties: { limit: {} }, additionalProperties: sealed },
    'in one branch': { anyOf: [{ properties: { pin: { type: 'string' } } }, inPin] },
    'under a condition': { if: { required: ['user'] }, then: inPin },
    'by a reference': { properties: { pin: { $ref: '#/$defs/a~1b' } }, $defs: { 'a/b': sealed } },
    'by an anchor': {
      properties: { pin: { $ref: '#secret' } },
      $defs: { any: { $anchor: 'secret', ...sealed } },
    },
    'in a schema that refers to itself': { allOf: [{ $ref: '#' }], ...inPin },
  }
  for (const [how, schema] of Object.entries(schemas)) t.true(annotationsOf(schema, 'pin').isEncrypted, how)
})

test('an annotation that does not apply to a value does not seal it', t => {
  const schemas: Readonly<Record<string, Schema>> = {
    'another entry': { properties: { password: sealed, pin: {} } },
    'declared as plain': { properties: { pin: { 'x-confman-encrypted': false } } },
    'data that looks like it': { properties: { pin: { default: sealed, examples: [sealed] } } },
    'named, so no other': { properties: { pin: {} }, additionalProperties: sealed },
    'only defined': { properties: { pin: {} }, $defs: { secret: sealed } },
  }
  for (const [how, schema] of Object.entries(schemas)) t.false(annotationsOf(schema, 'pin').isEncrypted, how)
  t.false(sealsAnything({ properties: { pin: { 'x-confman-rotation-days': 3 } } }))
})

test('the shortest rotation period wins', t => {
  const aged = (days: number) => ({ properties: { pin: { 'x-confman-rotation-days': days } } })
  t.is(annotationsOf({ allOf: [aged(90), aged(30)] }, 'pin').rotationDays, 30)
  t.is(annotationsOf(aged(90), 'limit').rotationDays, undefined)
})
