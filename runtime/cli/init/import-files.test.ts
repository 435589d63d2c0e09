import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import { importFiles, type ImportOptions } from './import-files.ts'
import { serviceNamed } from './service-manifests.ts'

const SECRET = 'Xk3v9QpL2mZ8'

/** A name such as `prod=app.ini` is the argument. */
async function imported(
  t: ExecutionContext,
  given: Readonly<Record<string, string | Buffer>>,
  options: ImportOptions = {},
) {
  const dir = tempDir(t)
  const args = Object.entries(given).map(([argument, content]) => {
    const at = argument.indexOf('=') + 1
    const path = join(dir, argument.slice(at))
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, content)
    return argument.slice(0, at) + path
  })
  const notes: string[] = []
  const { sets, secrets, flags } = await importFiles(
    serviceNamed('shop', 'staging,prod'),
    args,
    options,
    note => notes.push(note),
  )
  const [base, staging, prod] = sets.values()
  const command = flags.get('shop-prod')?.join(' ').replaceAll(`${dir}/`, '').replaceAll("'", '')
  return { base, staging, prod, secrets, command, notes: notes.join('\n') }
}

test('a file is one entry with its bytes, also if it does not parse', async t => {
  const [ini, yaml] = ['[b]\nx = "none" ; note\n[a]\n', 'tls: 1.0\r\n404: [{{ x\r\n']
  const { base, secrets, command } = await imported(t, {
    'app.ini': ini,
    '.env': 'LIMIT=100\nVERSION=1.10\n',
    'my app.yaml': yaml,
    'trust.p12': Buffer.from([0, 255, 1]),
  })
  t.deepEqual(base, { LIMIT: 100, VERSION: '1.10', 'app.ini': ini, 'my_app.yaml': yaml, 'trust.p12': 'AP8B' })
  t.deepEqual(secrets, ['trust.p12'])
  t.is(command, '--file app.ini=app.ini --file my_app.yaml=my app.yaml --file base64:trust.p12=trust.p12')
})

test('the secret of a file becomes a key, unless --whole is passed or it spans lines', async t => {
  const ini = `[db]\npassword = ${SECRET}\n`
  t.like(await imported(t, { 'app.ini': ini }), {
    base: { 'app.ini:db.password': SECRET },
    secrets: ['app.ini:db.password'],
    command: '--template key:app.ini=app.ini',
  })
  t.like(await imported(t, { 'app.ini': ini }, { whole: true }), {
    base: { 'app.ini': ini },
    secrets: ['app.ini'],
  })
  const block = await imported(t, { 'app.yaml': `password: |\n  ${SECRET}\n` })
  t.deepEqual(block.secrets, ['app.yaml'])
  t.regex(block.notes, /sealed as a whole/)
})

test('password hashes and copies from another file are secrets, and a mention of htpasswd is not', async t => {
  const { secrets } = await imported(t, {
    '.env': `TOKEN=${SECRET}\n`,
    config: '[auth]\ntype = htpasswd\n',
    users: 'ada:$apr1$Xk3v9QpL$2mZ8q8Zr2LxVb7Nw4KdT9p\n',
    login: `as shop/${SECRET}\n`,
    'db-password': 'hunter2\n',
    'nginx.conf': '# no password here\nserver_tokens off;\nproxy_pass http://shop;\n',
  })
  t.deepEqual(secrets, ['TOKEN', 'users:secret', 'login:as', 'db-password'])
})

test('a doubtful value is sealed', async t => {
  const { secrets } = await imported(t, {
    '.env': 'DB_PASSWORD_READONLY=hunter2\nPASSWORD_HASHER=argon2\nSORT_KEY=created_at\n',
    'wp.php': "<?php define('NONCE_KEY', 'a long phrase with many words');",
    'secrets.yml': 'db: hunter\n',
    'turn.conf': 'user=ana:hunter\nuser=www-data:www-data\n',
  })
  t.deepEqual(secrets, ['DB_PASSWORD_READONLY', 'wp.php:NONCE_KEY', 'secrets.yml', 'turn.conf:user'])
})

test('each environment gets its own values, and the base gets the equal ones', async t => {
  const { base, staging, prod } = await imported(t, {
    '.env': 'LIMIT=1\nLEVEL=info\n',
    '.env.staging': 'LEVEL=debug\nREGION=eu\n',
    '.env.production': 'REGION=eu\n',
    'staging=a/app.ini': 'password = hunter2\n',
    'prod=b/app.ini': `password = ${SECRET}\n`,
  })
  const template = 'password = {{ values["app.ini:password"] | literal: "word" }}\n'
  t.deepEqual(base, { LIMIT: 1, REGION: 'eu', 'app.ini': template })
  t.deepEqual(staging, { LEVEL: 'debug', 'app.ini:password': 'hunter2' })
  t.deepEqual(prod, { LEVEL: 'info', 'app.ini:password': SECRET })
  t.deepEqual((await imported(t, { '.env.example': 'A=1\n', '.env.local': 'B=2\n' })).base, { A: 1, B: 2 })
})

test('a reference stays a reference, and literal text is escaped', async t => {
  const env =
    'PIN=hunter2\nURL="x://u:${PIN}@h"\nA=\'${PIN}\'\nB="\\${PIN} $PIN"\nC=${OTHER}\nD=${PORT:-80}\n'
  const { base, secrets, command, notes } = await imported(t, { '.env': env })
  t.deepEqual(base, {
    PIN: 'hunter2',
    URL: 'x://u:${PIN}@h',
    A: '$${PIN}',
    B: '$${PIN} ${PIN}',
    C: '$${OTHER}',
    D: '${PORT:-80}',
  })
  t.deepEqual([secrets, command], [['PIN'], '--interpolate=PORT'])
  t.regex(notes, /C keeps a \$ as literal text/)
  t.like(await imported(t, { '.env': "A=1\nB='${A}'\n" }), { base: { B: '${A}' }, command: '' })
  t.like(await imported(t, { '.env': 'A=x\nB=${A}\n' }, { expand: true }), { base: { B: 'x' }, command: '' })
})

test('variables keep their own names', async t => {
  t.like(await imported(t, { '.env': 'app.baseURL=/\nuser=ana\npath=/x\n' }), {
    command: '--exact-names',
    notes: '',
  })
})

for (const [files, message] of [
  [{ '.env': 'A=1\n', '.env.local': 'A=2\n' }, /both set A/],
  [{ '.env.staging': 'A=1\n', '.env.prod': 'A=2\n', '.env.live': 'B=2\n' }, /which environment .*live/],
  [{ '.env': 'A=${B}\nB=${A}\n' }, /cycle: A → B → A/],
  [{ '.env': 'A=1\nB=${A:+x}\n' }, /B has a reference other than/],
  [{ '.env': 'A=1\nB="\\$${A}"\n' }, /would not get the variable B/],
  [{ '.env.production': 'A=1\n' }, /staging has no file/],
  [{ '.env.test': 'A=1\n' }, /environment test, which is not among staging, prod/],
  [{ 'live=app.ini': '' }, /environment live/],
] as const)
  test(`refuses ${JSON.stringify(files)}`, async t => {
    await t.throwsAsync(imported(t, files), { message })
  })

for (const [name, text] of [
  ['.env', 'DATABASE_URL=postgres://db/shop\n'],
  ['.env', 'H=mq.internal\nJOBS=amqp://${H}\n'],
  ['.env', 'REDIS_HOST=10.0.0.7\n'],
  ['database.yml', 'production:\n  host: pg1\n'],
  ['app.ini', '[database]\nHOST = db:3306\n'],
  ['app.properties', 'url=jdbc:mysql://db/shop\n'],
  ['app.json', '{ "main": "Server=sql1;Database=shop" }'],
] as const)
  test(`two environments share the store in ${JSON.stringify(text)} only with --shared`, async t => {
    await t.throwsAsync(imported(t, { [name]: text }), {
      message: /staging and prod would use the same database/,
    })
    await t.notThrowsAsync(imported(t, { [name]: text }, { shared: true }))
  })

test('loopback, memory, files, comments and overridden values are no shared store', async t => {
  const { notes } = await imported(t, {
    '.env':
      'DB_HOST=127.0.0.1\nREDIS_URL=redis://localhost:6379\nDB_URL=sqlite:///a.db\nPGHOST=/run/pg\nQUEUE_URL=amqp://mq\n',
    '.env.staging': 'QUEUE_URL=amqp://test-mq\n',
    'app.properties': 'datasource.url=jdbc:h2:mem:dev\n# db.host=db\ncache.host=${CACHE}\n',
  })
  t.is(notes, '')
})

test('--split makes an entry of each key', async t => {
  t.like(await imported(t, { 'app.toml': 'port = 1\n[cache]\nsize = 5\n' }, { split: true }), {
    base: { port: 1, cache: { size: 5 } },
    command: '--file-keys port,cache=app.toml',
  })
})

for (const [name, text, message] of [
  ['app.yaml', 'tls: yes\n', /type/],
  ['app.yaml', 'tls: 1.0\n', /type/],
  ['app.yaml', 'pages: { 404: x }\n', /type/],
  ['app.yaml', 'pin: "${PIN}"\n', /template/],
  ['app.toml', 'version = 3.0\n', /type/],
  ['app.json', '{ "version": 3.0 }', /type/],
  ['app.json', '{ "/api": 1, "/": 2 }', /sorted/],
  ['app.ini', '[no-guests]\nuser = guest\n[everyone]\nuser = .+\n', /sorted/],
  ['app.ini', '[mail]\nto[] = a\nto[] = b\n', /written differently/],
  ['app.ini', '[php]\ncache = "none"\n', /quotes/],
] as const)
  test(`--split refuses ${name} with ${JSON.stringify(text)}`, async t => {
    await t.throwsAsync(imported(t, { [name]: text }, { split: true }), { message })
  })
