import { execFileSync } from 'node:child_process'
import test from 'ava'
import * as fc from 'fast-check'
import { parse as parseToml } from 'smol-toml'
import { parse as parseYaml } from 'yaml'
import { QUOTING_FILTERS } from './quoting-filters.ts'

const { json, yaml, toml, shell, url } = QUOTING_FILTERS
const SEEDED = { seed: 1, numRuns: 200 }

const special = fc.constantFrom(
  ...`"'\\$\`#:{}[],&*!|>%@ \t\r\n\0\u007f\u0085\u2028\ufeff`.split(''),
  'no',
  '<<',
)
const text = fc.string({ unit: fc.oneof(special, fc.string({ unit: 'binary', maxLength: 1 })) })
const number = fc.double({ noNaN: true, noDefaultInfinity: true }).filter(one => !Object.is(one, -0))
const { value } = fc.letrec(tie => ({
  value: fc.oneof(
    { maxDepth: 3 },
    fc.oneof(text, number, fc.integer(), fc.boolean()),
    fc.array(tie('value'), { maxLength: 3 }),
    fc.dictionary(text, tie('value'), { maxKeys: 3 }),
  ),
}))

const READERS: Readonly<Record<string, (one: unknown) => unknown>> = {
  JSON: one => JSON.parse(`{ "v": ${json(one)} }`) as unknown,
  'YAML 1.1': one => parseYaml(`v: ${yaml(one)}\n`, { version: '1.1' }) as unknown,
  'YAML 1.2': one => parseYaml(`v: ${yaml(one)}\n`) as unknown,
  TOML: one => parseToml(`v = ${toml(one)}\n`),
}

for (const [format, read] of Object.entries(READERS))
  test(`a ${format} parser reads a quoted value back`, async t => {
    const law = fc.property(value, v => JSON.stringify(read(v)) === JSON.stringify({ v }))
    await t.notThrowsAsync(fc.assert(law, SEEDED))
  })

test('a URL parser reads an encoded password back', async t => {
  for (const password of (await fc.sample(text, SEEDED)).map(word => word.replaceAll('\0', ''))) {
    const parsed = new URL(`postgres://app:${url(password)}@db/shop?password=${url(password)}`)
    t.deepEqual(
      [decodeURIComponent(parsed.password), parsed.searchParams.get('password')],
      [password, password],
    )
  }
})

test('a shell reads a quoted value as one word', async t => {
  const words = (await fc.sample(text, SEEDED)).map(word => word.replaceAll('\0', ''))
  const input = `printf '%s\\0' ${words.map(shell).join(' ')}`
  t.deepEqual(execFileSync('/bin/sh', { input, encoding: 'utf8' }).split('\0').slice(0, -1), words)
})
