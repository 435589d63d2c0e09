import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import { CONFIG_MAPS, CONSUL_EXPORT } from './exports.test.kit.ts'
import { readImport } from './read-import.ts'

async function imported(
  t: ExecutionContext,
  as: string,
  content: string | Buffer,
  asText = false,
  nested?: 'dots',
) {
  const file = join(tempDir(t), 'export')
  writeFileSync(file, content)
  const notes: string[] = []
  const sets = await readImport(file, { as, asText, nested, note: text => notes.push(text) })
  return {
    sets: Object.fromEntries(sets.map(({ below, values }) => [below, values])),
    notes: notes.join('\n'),
  }
}

test('a Consul export becomes one ConfigSet per folder', async t => {
  const { sets, notes } = await imported(t, 'consul', CONSUL_EXPORT)
  t.deepEqual(sets, {
    '': { top: 1 },
    '/config': { 'App,dev/data': 'a: 1' },
    '/shop': {
      db: 'replica',
      empty: '',
      logo: 'iVBORw0KGgoA/w==',
      motd: 'grüß <dich>\nzwei',
      version: '1.10',
    },
    '/shop/db': { password: 'hunter2hunter2', port: 5432 },
  })
  t.regex(notes, /shop\/logo: binary.*\nshop\/motd: imported without its flags/)
  const fromPowerShell = Buffer.from(`\uFEFF${CONSUL_EXPORT.replaceAll('\n', '\r\n')}`, 'utf16le')
  t.deepEqual((await imported(t, 'consul', fromPowerShell)).sets, sets)
  t.deepEqual((await imported(t, 'consul', CONSUL_EXPORT, true)).sets[''], { top: '1' })
})

test('each ConfigMap becomes a ConfigSet, below its namespace if there are several', async t => {
  const { sets, notes } = await imported(t, 'configmap', CONFIG_MAPS)
  t.deepEqual(sets, {
    '/proxy': { DEBUG: 'no', PORT: 8080, 'n.conf': 'a {\n b;\n}\n', 'logo.png': 'iVBORwD/' },
    '/mail': { host: 'mx' },
  })
  t.regex(notes, /Secret keys: skipped/)
  const spread = await imported(t, 'configmap', CONFIG_MAPS.replace('namespace: web', 'namespace: edge'))
  t.deepEqual(Object.keys(spread.sets), ['/edge/proxy', '/web/mail'])
})

test('an empty ConfigMap becomes an empty ConfigSet', async t => {
  const { sets } = await imported(t, 'configmap', '{ kind: ConfigMap, metadata: { name: empty } }')
  t.deepEqual(sets, { '/empty': {} })
})

test('a faulty export is rejected with its line', async t => {
  const cases: readonly (readonly [string, string, RegExp])[] = [
    ['consul', '[]', /contains no keys/],
    ['consul', '{ "a": 1 }', /line 1: expected the output of `consul kv export`/],
    [
      'consul',
      CONSUL_EXPORT.replace('NTQzMg==', 'my secret'),
      /line 22: the value of shop\/db\/port is not base64$/,
    ],
    ['consul', CONSUL_EXPORT.replace('shop/empty', 'top'), /duplicate key top/],
    ['consul', CONSUL_EXPORT.slice(0, 200), /line \d+: expected YAML 1.2 or JSON/],
    ['configmap', CONFIG_MAPS.replace('\ndata:', '\nData:'), /line 4: a ConfigMap has no field Data/],
    ['configmap', 'kind: Secret', /line 1: expected an object with kind: ConfigMap/],
    ['configmap', CONFIG_MAPS.replace('"8080"', '8080'), /line 6: PORT is not a string/],
    ['configmap', CONFIG_MAPS.replace('logo.png', 'PORT'), /line 3: PORT is in both/],
    ['configmap', CONFIG_MAPS.replace('name: mail', 'name: proxy'), /line 21: duplicate ConfigMap proxy/],
  ]
  for (const [format, text, message] of cases) await t.throwsAsync(imported(t, format, text), { message })
})

const consul = (tree: Record<string, string>): string =>
  JSON.stringify(Object.entries(tree).map(([key, value]) => ({ key, value: btoa(value) })))

test('--nested dots gives every format one ConfigSet with full key names and whole lists', async t => {
  const flat = { 'EU.host': 'h', 'to[1].at[0][0]': '2', 'to[0]': 'a', 'paths[a.b]': 'c' }
  const lines = Object.entries(flat).map(([key, value]) => `shop.${key}=${value}\n`)
  const { 'EU.host': host, ...rest } = flat
  const sources = {
    yaml: 'shop: { EU: { host: h }, to: [a, { at: [[2]] }], paths: { "[a.b]": c } }',
    properties: lines.join(''),
    consul: consul({
      'shop/EU/host': host,
      ...Object.fromEntries(Object.entries(rest).map(([key, value]) => [`shop/${key}`, value])),
    }),
    configmap: JSON.stringify({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: 'shop' },
      data: flat,
    }),
  }
  const values = { 'shop.EU.host': 'h', 'shop.to': ['a', { at: [[2]] }], 'shop.paths[a.b]': 'c' }
  for (const [as, text] of Object.entries(sources))
    t.deepEqual(await imported(t, as, text, false, 'dots'), { sets: { '': values }, notes: '' }, as)
})

test('--nested dots loses no key', async t => {
  const { sets, notes } = await imported(
    t,
    'properties',
    'a[404]=1\nb=2\nb[0]=3\nc[0]=4\nc[0].d=5',
    false,
    'dots',
  )
  t.deepEqual(sets[''], { 'a[404]': 1, b: 2, 'b[0]': 3, 'c[0]': 4, 'c[0].d': 5 })
  t.regex(notes, /^a\[404\], b\[0\], .*separate keys/)
  await t.throwsAsync(imported(t, 'consul', consul({ 'a/b': '1', 'a.b': '2' }), false, 'dots'), {
    message: /a\.b twice/,
  })
})

test('an import warns where it changes the meaning of its source', async t => {
  const cases = [
    ['properties', 'brokers[0]=a', /^brokers\[0\]: .*--nested dots/],
    ['consul', consul({ 'db/host': 'a', 'redis/host': 'b' }), /^host: in several ConfigSets/],
    ['consul', consul({ 'shop/data': 'server:\n  port: 81' }), /^shop\/data: imported as one string/],
    ['yaml', 'db: { password: "{cipher}00ff" }', /^db.password: \{cipher\} values stay encrypted[^0]*$/],
    ['yaml', 'spring: { config.activate.on-profile: prod }', /on-profile: has no effect/],
  ] as const
  for (const [as, text, warning] of cases) t.regex((await imported(t, as, text)).notes, warning)
})
