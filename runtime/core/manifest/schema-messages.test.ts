import { Ajv2020 } from 'ajv/dist/2020.js'
import test from 'ava'
import { budget, duration, waveSize } from '../../../policies/kit/option-schemas.ts'
import { problemsOf } from './schema-messages.ts'

const ajv = new Ajv2020({ allErrors: true, verbose: true })
const validate = ajv.compile({
  type: 'object',
  properties: { waves: { type: 'array', items: waveSize }, bake: duration, failureBudget: budget },
})

function messagesFor(value: unknown): string[] {
  validate(value)
  return problemsOf(validate.errors ?? []).map(({ pointer, message }) => `${pointer} ${message}`)
}

test('reports each mistake once, including in an anyOf', t => {
  t.deepEqual(messagesFor({ waves: [1, '10%', '1 %', true], bake: '2 s' }), [
    '/waves/2 expected text such as 10%',
    '/waves/3 expected an integer, a string or an object',
    '/bake expected a duration such as 10m, 1h30m or 0s',
  ])
})

test('reports the errors inside the closest anyOf branch', t => {
  t.deepEqual(messagesFor({ waves: [{ were: { zone: 'eu' } }, 0], failureBudget: -1 }), [
    '/waves/0 expected the field "where"',
    '/waves/0/were unknown field; expected one of where, count (did you mean "where"?)',
    '/waves/1 expected a value that must be >= 1',
    '/failureBudget expected a value that must be >= 0',
  ])
})
