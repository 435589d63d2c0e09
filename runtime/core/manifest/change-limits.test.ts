import test from 'ava'
import { changeLimitOf } from './change-limits.ts'
import type { Schema } from './json-schema.ts'
import { checkValueSchema } from './value-schema.ts'

const limit = (value: unknown) => ({ 'x-confman-max-change': value })
const problems = (schema: Schema): string =>
  checkValueSchema(schema, [])
    .map(one => `${one.pointer} ${one.message}`)
    .join()

test('a limit must be a percentage', t => {
  for (const value of ['0%', '2.5%', '300%']) t.is(problems(limit(value)), '')
  for (const value of [25, 0.25, '25', '-5%', '25 %', '%', null])
    t.is(problems(limit(value)), '/x-confman-max-change expected a percentage, such as 25%')
})

test('a limit that central could not enforce is rejected', t => {
  const $defs = { row: { $anchor: 'row', ...limit('5%') } }
  t.regex(
    problems({ $defs, properties: { a: { items: { $ref: '#/$defs/row' } } } }),
    /^\/properties\/a\/items cannot contain/,
  )
  t.regex(problems({ $defs, properties: { a: { $ref: '#row' } } }), /must start with "#\/"/)
})

test('the lowest limit of all branches counts, and a stored value that is no percentage has no effect', t => {
  const schema = { anyOf: [limit('50%'), limit('10%'), limit(1)] }
  t.is(changeLimitOf(schema, [schema]), 10)
  t.is(changeLimitOf({}, [limit('much')]), undefined)
})
