import { writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { processVariables } from '../../../agent/run/process-variables.ts'
import { renderFileSpec } from '../../../agent/run/run-command-options.ts'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import { entriesOf, fileArguments, readServiceFiles } from './service-files.ts'

/** Reads the files, and returns what `konor run` gives the program with the printed arguments. */
async function roundTrip(t: ExecutionContext, given: Readonly<Record<string, string | Buffer>>) {
  const dir = tempDir(t)
  for (const [name, content] of Object.entries(given)) writeFileSync(join(dir, name), content)
  const notes: string[] = []
  const paths = Object.keys(given).map(name => join(dir, name))
  const files = await readServiceFiles(paths, {}, note => notes.push(note))
  const [entries, specs] = [entriesOf(files), fileArguments(files).map(({ spec }) => spec)]
  return {
    keys: Object.keys(entries),
    secrets: files.flatMap(({ secrets }) => secrets),
    notes: notes.join('\n'),
    variables: processVariables(entries, specs, () => {}),
    written: Object.fromEntries(specs.map(spec => [basename(spec.path), renderFileSpec(spec, entries)])),
  }
}

test('each of several files comes back with only its own keys', async t => {
  const store = Buffer.from([0, 255, 1])
  const { keys, secrets, variables, written } = await roundTrip(t, {
    'app.ini': '; the server\n[server]\nport = 80\nname = "shop"\n',
    '.env': 'LIMIT=100\nVERSION=1.10\n',
    'app.toml': '[cache]\nsize = 5\n',
    'my site.conf': 'listen 80;\r\n',
    'trust.p12': store,
  })
  t.deepEqual(keys, ['LIMIT', 'VERSION', 'server', 'cache', 'my_site.conf', 'trust.p12'])
  t.deepEqual(secrets, ['trust.p12'])
  t.deepEqual(variables, { LIMIT: '100', VERSION: '1.10' })
  t.deepEqual(written, {
    'app.ini': '[server]\nport = 80\nname = shop\n',
    'app.toml': '[cache]\nsize = 5\n',
    'my site.conf': 'listen 80;\r\n',
    'trust.p12': store,
  })
})

for (const [name, text, reason] of [
  ['app.yaml', 'tls: yes\n', /would change its type/],
  ['app.toml', 'since = 2024-01-02\n', /would change its type/],
  ['app.json', '{ "id": 12345678901234567890 }', /would change its type/],
  ['app.json', '{ "a-b": 1, "a.b": 2 }', /both map to A_B/],
  ['app.ini', '[mail]\nto[] = a\nto[] = b\n', /to would be written differently/],
  ['app.ini', '[db]\ndsn = "host=a;port=1"\n', /dsn would be written differently/],
] as const)
  test(`${name} stays text, because its keys would not restore ${JSON.stringify(text)}`, async t => {
    const { keys, notes, written } = await roundTrip(t, { [name]: text })
    t.deepEqual([keys, written], [[name], { [name]: text }])
    t.regex(notes, reason)
  })

test('a key in two files is lost in neither', async t => {
  const { written } = await roundTrip(t, { 'a.yaml': 'port: 1\n', 'b.yaml': 'port: 2\n' })
  t.deepEqual(written, { 'a.yaml': 'port: 1\n', 'b.yaml': 'port: 2\n' })
  await t.throwsAsync(roundTrip(t, { '.env': 'A=1\n', '.env.local': 'A=2\n' }), { message: /both set A/ })
})

test('password hashes and copies from another file are secrets, and a mention of htpasswd is not', async t => {
  const { secrets } = await roundTrip(t, {
    '.env': 'TOKEN=Xk3v9QpL2mZ8\n',
    config: '[auth]\ntype = htpasswd\n',
    users: 'ada:$apr1$Xk3v9QpL$2mZ8q8Zr2LxVb7Nw4KdT9p\n',
    login: 'shop/Xk3v9QpL2mZ8\n',
  })
  t.deepEqual(secrets, ['TOKEN', 'users', 'login'])
})

test('a file of an unknown format is a secret if a setting names one', async t => {
  const { secrets } = await roundTrip(t, {
    'redis.conf': 'requirepass Xk3v9QpL2mZ8\n',
    'local.php': "<?php\n$conf['db']['pass'] = 'Xk3v9QpL2mZ8';\n",
    'nginx.conf': '# no password here\nserver_tokens off;\nproxy_pass http://shop;\n',
  })
  t.deepEqual(secrets, ['redis.conf', 'local.php'])
})
