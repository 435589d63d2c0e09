import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import { CONFIG_MAPS, CONSUL_EXPORT } from './exports.test.kit.ts'
import { readImport } from './read-import.ts'

async function imported(t: ExecutionContext, as: string, content: string | Buffer, asText = false) {
  const file = join(tempDir(t), 'export')
  writeFileSync(file, content)
  const notes: string[] = []
  const sets = await readImport(file, { as, asText, note: text => notes.push(text) })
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
