import test from 'ava'
import { renderEntries } from '../../../agent/run/render-entries.ts'
import {
  FILE_FORMATS,
  type FileFormat,
  formatOf,
  keysWithReferences,
  type ReadingOptions,
  readValues,
} from './read-values.ts'
import { keysLostInRoundTrip, treesAsText, flattenToDottedKeys } from './round-trip.ts'

const read = (text: string, file: string, options: ReadingOptions = {}) =>
  readValues(text, formatOf(file, undefined), file, options)

test('reads each format as its native parsers do', async t => {
  t.deepEqual(
    await read(
      'export PORT=8080\nVERSION=1.10\nPIN=0042\nON=true\nM="a\nb==\nc"\nJ={"a": 1}\n',
      '.env.local',
    ),
    {
      PORT: 8080,
      VERSION: '1.10',
      PIN: '0042',
      ON: true,
      M: 'a\nb==\nc',
      J: '{"a": 1}',
    },
  )
  t.deepEqual(await read('PORT=8080', 'a.env', { asText: true }), { PORT: '8080' })
  t.deepEqual(
    await read('{ // why\n "Id": 12345678901234567890, "a": { "b": [1.5,] }, }', 'appsettings.json'),
    {
      Id: '12345678901234567890',
      a: { b: [1.5] },
    },
  )
  t.deepEqual(await read('a: &x { b: yes }\nc: { <<: *x, d: 1 }\n404: 9007199254740993', 'values.YAML'), {
    a: { b: 'yes' },
    c: { b: 'yes', d: 1 },
    404: '9007199254740993',
  })
  t.deepEqual(await read('day = 2024-01-01\n[a]\nb = 1', 'c.toml'), {
    day: '2024-01-01',
    a: { b: 1 },
  })
  t.deepEqual(await read('a.b : x\\u00e9\nc = C:\\\\d\n', 'c.properties'), { 'a.b': 'xé', c: 'C:\\d' })
  t.deepEqual(await read('[a]\nport=1\nname="x y"\n', 'c.ini'), { a: { port: 1, name: 'x y' } })
})

test('reports unreadable input with its line and never skips it silently', async t => {
  for (const [text, file, words] of [
    ['A=1\nmy/key=2\n', '.env', /line 2: my\/key/],
    ['A=1 # one\nPASSWORD=abc#def\n', '.env', /line 2: some parsers cut the value of PASSWORD/],
    ['{"a": 1,\n "a": 2}', 'a.json', /line 2: duplicate key a/],
    ['{\n"a": }', 'a.json', /line 2/],
    ['a: [1', 'a.yaml', /line 1/],
    ['[1]', 'a.json', /no keys/],
    ['', '.env', /is empty/],
  ] as const)
    await t.throwsAsync(read(text, file), { code: 'KONOR_CLI_FILE_UNREADABLE', message: words })
  t.throws(() => formatOf('settings.txt', undefined), { message: /--as env/ })
})

test('flattens a tree to dotted keys, and round-trips values in every format', async t => {
  const tree = { a: { b: { c: 1 }, list: [1] }, s: { $secret: 'vault://x' }, empty: {} }
  t.deepEqual(flattenToDottedKeys(tree), {
    'a.b.c': 1,
    'a.list': [1],
    s: { $secret: 'vault://x' },
    empty: {},
  })
  t.deepEqual(treesAsText({ a: { b: 1 }, list: [1] }), { a: '{"b":1}', list: [1] })
  t.throws(() => flattenToDottedKeys({ a: { b: 1 }, 'a.b': 2 }), { code: 'KONOR_CLI_USAGE' })
  const values = { text: '1.10', port: 8080, on: true, odd: 'a=b, "c" é' }
  for (const format of FILE_FORMATS.filter(one => one !== 'env'))
    t.deepEqual(await readValues(renderEntries(values, format), format, format), values, format)
})

test('an .ini export keeps a dotted key apart from the same name in a section', async t => {
  const values = { a: { b: 1 }, 'a.b': 2 }
  t.deepEqual(await keysLostInRoundTrip(values, renderEntries(values, 'ini'), 'ini'), [])
})

test('rejects excessive nesting and names the limit, in every nested format', async t => {
  const [open, close] = ['['.repeat(20_000), ']'.repeat(20_000)]
  for (const [name, text] of [
    ['a.json', `{"a":${open}${close}}`],
    ['a.yaml', `a: ${open}${close}\n`],
    ['a.toml', `a${'.a'.repeat(20_000)} = 1\n`],
  ] as const)
    await t.throwsAsync(read(text, name, {}), { code: 'KONOR_CLI_FILE_UNREADABLE', message: /256|nesting/ })
})

test('two spellings of a variable are one key unless their values differ', async t => {
  t.deepEqual(await read('http_proxy=a\nHTTP_PROXY=a\nPORT=1\n', '.env', {}), { http_proxy: 'a', PORT: 1 })
  t.deepEqual(await read('http_proxy=a\nHTTP_PROXY=b\n', '.env', {}), { http_proxy: 'a', HTTP_PROXY: 'b' })
})

test('expands references between .env variables as load_dotenv does', async t => {
  const text =
    'PORT=${BASE}\nBASE=80\nURL="http://${HOST:-web}:${PORT}/${HOME}"\nME=a${ME}\nNONE=\nX=[${NONE}]\n'
  const values = await read(text, '.env', { isExpanded: true })
  t.deepEqual(values, {
    PORT: 80,
    BASE: 80,
    URL: 'http://web:80/${HOME}',
    ME: 'a${ME}',
    NONE: '',
    X: '[]',
  })
  t.deepEqual(keysWithReferences(values), ['URL', 'ME'])
  const doubling = Array.from({ length: 40 }, (_, n) => `A${n}=\${A${n + 1}}\${A${n + 1}}\n`).join('')
  await t.throwsAsync(read(doubling, '.env', { isExpanded: true }), { code: 'KONOR_CLI_FILE_UNREADABLE' })
})

test('detects on export which values a text-only format cannot represent', async t => {
  const values = {
    port: 8080,
    zip: '10115',
    hosts: ['a'],
    none: null,
    tree: { a: '1', b: 1 },
    version: '1.10',
  }
  const back = async (format: FileFormat) =>
    keysLostInRoundTrip(values, renderEntries(values, format), format)
  t.deepEqual(await back('ini'), ['zip', 'none', 'tree.a'])
  t.deepEqual(await back('properties'), ['zip', 'hosts', 'none', 'tree.a'])
  t.deepEqual(await back('env'), ['zip', 'hosts', 'none', 'tree.a', 'tree.b'])
  for (const format of ['json', 'yaml'] as const) t.deepEqual(await back(format), [])
})
