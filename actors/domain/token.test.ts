import test from 'ava'
import * as fc from 'fast-check'
import { encodeCanonical } from './canonical/encode-canonical.ts'
import { isKonorError } from './errors/konor-error.ts'
import { type Token, decodeToken, encodeToken } from './token.ts'

/** Regular runs use a tenth of the inputs. `KONOR_TEST=full` uses all. */
const RUN_MULTIPLIER = process.env['KONOR_TEST'] === 'full' ? 10 : 1

const token: Token = {
  address: '127.0.0.1:7601',
  cluster: 'c1',
  key: new Uint8Array(32).fill(7),
  group: 'payments-prod',
  id: 'T1',
  secret: 'hush-hush-hush',
}

test('a token round-trips with and without a bundle key, and with surrounding white space', t => {
  t.deepEqual(decodeToken(encodeToken(token)), token)
  const full = { ...token, bundleKey: new Uint8Array(32).fill(9) }
  t.deepEqual(decodeToken(` ${encodeToken(full)}\n`), full)
  t.regex(encodeToken(full), /^konor1\.[A-Za-z0-9_-]+$/)
})

test('rejects a truncated, altered or forged token without quoting it', t => {
  const text = encodeToken(token)
  const refused = (candidate: string): void => {
    try {
      decodeToken(candidate)
    } catch (error) {
      if (!isKonorError(error, 'KONOR_AGENT_BAD_TOKEN')) throw error
      const errorText = `${error.message} ${String(error.cause)} ${JSON.stringify(error.details)}`
      t.false(errorText.includes(candidate.slice(7, 40)) && candidate.length > 20)
      t.false(errorText.includes('hush'))
      return
    }
    t.fail(`accepted ${candidate}`)
  }
  for (let length = 0; length < text.length; length++) refused(text.slice(0, length))
  for (const wrong of [`${text}A`, text.replace('konor1', 'konor2'), `${text} x`, 'x'.repeat(5000)])
    refused(wrong)
})

test('accepts a token that is quoted, follows a byte-order mark, or is wrapped by mail or a shell', async t => {
  const text = encodeToken(token)
  const quotes = fc.constantFrom(
    ['', ''],
    ['"', '"'],
    ["'", "'"],
    ['`', '`'],
    ['“', '”'],
    ['„', '“'],
    ['<', '>'],
  )
  const breaks = fc.constantFrom(
    '\n',
    '\r\n',
    '\r',
    ' ',
    '\r\n> ',
    '\n>> ',
    '=\r\n',
    '\\\n',
    '\u200b',
    '\u00ad\n',
  )
  await fc.assert(
    fc.property(quotes, breaks, fc.integer({ min: 1, max: 200 }), ([open, close], lineBreak, width) => {
      const lines = text.match(new RegExp(`.{1,${width}}`, 'g')) ?? []
      t.deepEqual(decodeToken(`\ufeff${open}${lines.join(lineBreak)}${close}\r\n`), token)
    }),
  )
})

test('the error names the specific problem with a token', t => {
  const text = encodeToken(token)
  const newer = `konor1.${Buffer.from(encodeCanonical({ ...token, v: 3 })).toString('base64url')}`
  for (let length = 1; length < text.length; length++)
    t.throws(() => decodeToken(text.slice(0, length)), { message: /^the token is truncated/ })
  const named: readonly (readonly [string, RegExp])[] = [
    ['""', /is empty/],
    [`${text.slice(0, 60)}…`, /is truncated/],
    [text.slice(20), /it may be truncated, or/],
    [text.replace('konor1', 'konor2'), /newer version/],
    [newer, /newer version/],
    ['konor_abc', /is an API key/],
    [`${text}\n${text}`, /several tokens/],
    [`KONOR_TOKEN=${text}`, /other text before/],
    [`${text}\nRegards`, /followed by other text/],
  ]
  for (const [wrong, message] of named) t.throws(() => decodeToken(wrong), { message })
})

test('rejects a well-formed map with invalid fields', t => {
  const base = { v: 1, ...token, bundleKey: new Uint8Array(32) }
  const wrongs = [
    { v: 3 },
    { key: new Uint8Array(31) },
    { key: 'text' },
    { bundleKey: 1 },
    { group: 'No Name' },
  ]
  for (const wrong of [
    ...wrongs,
    { secret: '' },
    { secret: 5 },
    { id: null },
    { address: 'x'.repeat(300) },
  ]) {
    const bytes = encodeCanonical({ ...base, ...wrong })
    const text = `konor1.${Buffer.from(bytes).toString('base64url')}`
    t.throws(() => decodeToken(text), { code: 'KONOR_AGENT_BAD_TOKEN' })
  }
})

test('random text and bytes always fail with KONOR_AGENT_BAD_TOKEN', async t => {
  const texts = fc.oneof(
    fc.string(),
    fc.base64String().map(text => `konor1.${text}`),
    fc.uint8Array({ maxLength: 300 }).map(bytes => `konor1.${Buffer.from(bytes).toString('base64url')}`),
  )
  await fc.assert(
    fc.property(texts, text => {
      const error = t.throws(() => decodeToken(text))
      t.true(isKonorError(error, 'KONOR_AGENT_BAD_TOKEN'))
    }),
    { numRuns: 200 * RUN_MULTIPLIER },
  )
})
