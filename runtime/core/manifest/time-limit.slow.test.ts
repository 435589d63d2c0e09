import test from 'ava'
import { isKonorError } from '../../../actors/domain/errors/konor-error.ts'
import { withinTime } from './time-limit.ts'
import { schemaViolationsOf } from './value-schema.ts'

/** Blocks until a timeout interrupts it, and uses no CPU time. */
function starve(): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)
}

/** Validates a name. The first attempt is starved. */
function messagesFor(name: string): readonly string[] {
  let reads = 0
  const entries = {
    get name() {
      if (reads++ === 0) starve()
      return name
    },
  }
  const schema = { properties: { name: { pattern: '^(a|a)*$' } } }
  return schemaViolationsOf(schema, entries, {}).map(({ message }) => message)
}

test('work that stays starved fails with a retryable error', t => {
  const thrown = t.throws(() => withinTime(500, starve, 500), { message: /too busy/ })
  t.true(isKonorError(thrown) && thrown.spec.retryable)
})

test('a valid value is accepted after a starved attempt', t => {
  t.deepEqual(messagesFor('aaa'), [])
})

test('a slow pattern is reported after a starved attempt', t => {
  t.regex(messagesFor(`${'a'.repeat(60)}!`).join(), /slow pattern/)
})
