import test from 'ava'
import * as fc from 'fast-check'
import { pino } from 'pino'
import type { Logger } from '../logger.ts'
import { createPinoLogger } from './pino-logger.ts'

const RUNS = { numRuns: process.env['KONOR_TEST'] === 'full' ? 20_000 : 300, seed: 50 }
const NAMES = [
  ...'secret secretKey privateKey token password passphrase apiKey authorization cookie'.split(' '),
  ...'credentials values api-key x-api-key webhook-secret'.split(' '),
]

/** Text that resembles the syntax around a secret field. */
const text = fc
  .array(fc.constantFrom(...'"\\{}[],:\né', 'token', ',"token":', '{"secret":"'), { maxLength: 5 })
  .map(parts => parts.join(''))
const key = fc.oneof(fc.constantFrom(...NAMES), fc.constantFrom('a', 'b', 'tokenId', 'a"token'), text)

/** Records with fields at most `depth` levels below the top level. */
function records(depth: number): fc.Arbitrary<object> {
  return fc.dictionary(key, values(depth), { maxKeys: 4, noNullPrototype: true })
}

function values(depth: number): fc.Arbitrary<unknown> {
  const leaf = fc.oneof(text, fc.integer(), fc.constantFrom(true, null))
  return depth === 0
    ? leaf
    : fc.oneof(leaf, records(depth - 1), fc.array(values(depth - 1), { maxLength: 2 }))
}

let written = ''
const destination = { write: (line: string) => void (written = line) }
const ours = createPinoLogger({ level: 'info', pretty: false, name: 'test', destination })
const paths = NAMES.flatMap(name => ['', '*', '*.*', '*.*.*'].map(above => `${above}["${name}"]`))
const byPaths = pino({ name: 'test', redact: { paths, censor: '[redacted]' } }, destination)

function lineOf(logger: Logger, parent: object, fields: object, message: string): string {
  logger.child(parent).info(fields, message)
  return written.replace(/"time":\d+,/, '')
}

test("redaction gives the same line as pino's paths, which reach three levels deep", async t => {
  await t.notThrowsAsync(
    fc.assert(
      fc.property(records(3), records(3), text, (first, second, message) => {
        return lineOf(ours, first, second, message) === lineOf(byPaths, first, second, message)
      }),
      RUNS,
    ),
  )
})

test('a log line does not depend on the value of a secret field, at any depth', async t => {
  const above = fc.array(fc.tuple(key, records(1), fc.boolean()), { maxLength: 10 })
  await t.notThrowsAsync(
    fc.assert(
      fc.property(above, fc.constantFrom(...NAMES), values(3), (levels, name, secret) => {
        const lineWith = (value: unknown): string => {
          const fields = levels.reduce<object>(
            (inner, [field, siblings, isList]) => ({ ...siblings, [field]: isList ? [inner] : inner }),
            { [name]: value },
          )
          return lineOf(ours, fields, fields, 'message')
        }
        return lineWith(secret) === lineWith('other')
      }),
      RUNS,
    ),
  )
})

test('redaction covers errors, cycles and the result of toJSON, and leaves the fields unchanged', t => {
  const cycle: Record<string, unknown> = { password: 'S3CRET' }
  cycle['self'] = cycle
  const err = Object.assign(new Error('failed'), { request: { token: 'S3CRET' } })
  const line = lineOf(ours, {}, { err, cycle, custom: { toJSON: () => ({ cookie: 'S3CRET' }) } }, 'message')
  t.notRegex(line, /S3CRET/)
  t.like(JSON.parse(line), { err: { message: 'failed' }, cycle: { password: '[redacted]' }, msg: 'message' })
  t.is(cycle['password'], 'S3CRET')
})
