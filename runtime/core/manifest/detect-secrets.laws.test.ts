import process from 'node:process'
import test from 'ava'
import * as fc from 'fast-check'
import { isEvidentSecret, isLikelySecret, redactLine, secretKeys } from './detect-secrets.ts'
import { sealedOf } from '../../lib/sealing/sealed-value.ts'

const numRuns = process.env['KONOR_TEST'] === 'full' ? 5_000 : 200

const NAMES = [
  ['password'],
  ['passwd'],
  ['secret'],
  ['token'],
  ['api', 'key'],
  ['private', 'key'],
  ['secret', 'access', 'key'],
  ['client', 'secret'],
  ['credentials'],
]
/** Suffixes for settings that only describe a secret. */
const ABOUT = [
  'min-length',
  'ttl',
  'name',
  'policy',
  'file',
  'url',
  'expires-at',
  'header',
  'type',
  'rotation-days',
]

const capital = (word: string): string => `${word.charAt(0).toUpperCase()}${word.slice(1)}`
const SPELLINGS: readonly ((words: readonly string[]) => string)[] = [
  words => words.join('-'),
  words => words.join('_').toUpperCase(),
  words => words.join('.'),
  words => words.map(capital).join(''),
  words => words.map((word, at) => (at === 0 ? word : capital(word))).join(''),
  words => words.map(capital).join(':'),
]
const spelling = fc.constantFrom(...SPELLINGS)
const before = fc.array(fc.constantFrom('db', 'stripe', 'shop', 'smtp', 'primary', 'oauth2'), {
  maxLength: 2,
})
const word = fc
  .stringMatching(/^[a-z][a-z0-9]{2,20}$/)
  .filter(text => !/^(true|false|null|none|yes|off|undefined|x+)$/.test(text))
/** Positions that a value may have inside an entry with a harmless key. */
const place = fc.constantFrom<(key: string, value: unknown) => readonly [string, unknown]>(
  (key, value) => [key, value],
  (key, value) => ['settings', { region: 'eu', [key]: value }],
  (key, value) => ['servers', [{ port: 1 }, { login: { [key]: value } }]],
  (key, value) => ['env', [{ name: key, value }]],
)

test('detects a secret name in every spelling and at any position', async t => {
  await fc.assert(
    fc.property(
      before,
      fc.constantFrom(...NAMES),
      spelling,
      word,
      place,
      (prefix, name, spell, value, put) => {
        const [key, entry] = put(spell([...prefix, ...name]), value)
        t.true(isLikelySecret(key, entry), JSON.stringify({ [key]: entry }))
      },
    ),
    { numRuns },
  )
})

test('ignores settings about a secret, placeholders and references', async t => {
  const none = fc.oneof(
    fc.constantFrom(
      '',
      ' ',
      null,
      'true',
      '$DB_PASSWORD',
      '********',
      '<your password>',
      '/run/secrets/db',
      'certs/db.pem',
    ),
    fc.boolean(),
    word.map(name => `\${${name}}`),
    word.map(name => `{{ .Values.${name} }}`),
    word.map(name => ({ $secret: `vault://kv/${name}` })),
    word.map(name => `vault://kv/${name}`),
    word.map(name => sealedOf({ keyId: 'k'.repeat(11), bytes: Buffer.from(name.repeat(10)) })),
  )
  await fc.assert(
    fc.property(
      fc.constantFrom(...NAMES),
      spelling,
      none,
      word,
      fc.constantFrom(...ABOUT),
      (name, spell, value, text, about) => {
        t.false(isLikelySecret(spell(name), value), `${spell(name)} ${JSON.stringify(value)}`)
        const key = spell([...name, ...about.split('-')])
        t.false(isLikelySecret(key, text), `${key} ${text}`)
      },
    ),
    { numRuns },
  )
})

test('detects a password in a URL, connection string or file under any key', async t => {
  const written = fc.constantFrom<(password: string) => string>(
    password => `postgres://app:${password}@db.example/app`,
    password => `redis://:${password}@db`,
    password => `app:${password}@tcp(db:3306)/app`,
    password => `jdbc:postgresql://db/app?user=app&password=${password}`,
    password => `Server=db;User Id=sa;Password=${password};`,
    password => `host=db user=app password=${password}`,
    password => `# settings\nport = 1\ndb.password = ${password}\n`,
    password => `port: 1\npassword: "${password}"\nhost: db\n`,
    password => JSON.stringify({ port: 1, dbPassword: password, host: 'db' }),
    password => `spec: { entries: { db-password: ${password}, port: 1 } }`,
    password => `logins:\n  - password: ${password}\n    name: app\n`,
  )
  await fc.assert(
    fc.property(word, written, place, (password, write, put) => {
      const [key, entry] = put('setting', write(password))
      t.true(isLikelySecret(key, entry), JSON.stringify(entry))
      const [, open] = put('setting', write('${DB_LOGIN}'))
      t.false(isLikelySecret(key, open), JSON.stringify(open))
    }),
    { numRuns },
  )
})

test('detects tokens and private keys by their prefix, and ignores other keys', t => {
  const tail = 'a1B2c3D4'.repeat(5)
  const known = ['sk_live_', 'ghp_', 'github_pat_', 'glpat-', 'xoxb-', 'AIza', 'npm_', 'konor_', 'hvs.']
  for (const prefix of known) t.true(isLikelySecret('note', `see ${prefix}${tail}`), prefix)
  t.true(isLikelySecret('id', `AKIA${'A1'.repeat(8)}`))
  t.true(isLikelySecret('tls', `-----BEGIN ${'EC '}PRIVATE KEY-----\n${tail}`))
  t.true(isLikelySecret('session', `eyJ${tail}.eyJ${tail}.${tail}`))
  t.true(isLikelySecret('DB_PASSWORD', 12_345_678), 'a .env file has digits alone as a number')
  const plain = {
    'rate-limit': 1_000,
    'max-tokens': 4_096,
    'api-version': '2024-01-01',
    'public-key': tail,
    primaryKey: 'id',
    'cache-key': 'shop',
    monkey: 'see',
    bypass: 'proxy',
    PWD: '/srv/app',
    existingSecret: 'shop-db',
    imagePullSecrets: [{ name: 'registry' }],
    certificate: `-----BEGIN CERTIFICATE-----\n${tail}`,
    database: 'postgres://app@db/app',
    image: `registry:5000/app@sha256:${tail}`,
    headers: 'proxy_set_header X-Token $http_token;',
  }
  for (const [key, value] of Object.entries(plain)) t.false(isLikelySecret(key, value), key)
})

test('scanning nested settings is not much slower than scanning flat ones', t => {
  const costOf = (setting: string): number => {
    const before = process.cpuUsage()
    isLikelySecret('template', `key ${setting.repeat(16_000)} x`)
    return process.cpuUsage(before).user + 10_000
  }
  t.true(costOf('{a:') < 50 * costOf('{a:1} '))
})

test('ignores a template that prints a password, but not a literal password in it', t => {
  for (const text of [
    'export DB_PASSWORD={{ values.db_password | shell }}\n',
    'password = "{{ values.db_password }}"',
    'port: 1\npassword: {{- values["db.password"] | yaml -}}\n',
    'postgres://app:{{values.db_password}}@db/app',
  ]) {
    t.false(isLikelySecret('page', text), text)
    t.true(isLikelySecret('page', `${text}\napi_token=hunter2`), text)
  }
  t.true(isLikelySecret('page', 'password={{ values.password | default: "hunter2" }}'))
})

const RANDOM = 'q8Zr2LxVb7Nw4KdT9pYcHs3m'
const HEX = '9f86d081884c7d659a2feaa0c55ad015a3bf4f1b'

test('detects secrets without a usual name, and does not call them evident', t => {
  const secrets = {
    MAILGUN_KEY: HEX,
    DB_PASSWORD_READONLY: 'Summer2024!',
    'db-pw': 'tiger',
    secrets: { mail: HEX },
    WEATHER: RANDOM,
    SENTRY_DSN: `https://${HEX}@sentry.example/4`,
    alerts: `https://chat.example/api/webhooks/12/${RANDOM}`,
    database: 'postgres://app:ab/cd@db/app',
    users: `ada:$2y$10$${RANDOM}\n`,
    '.pgpass': 'db:5432:shop:app:tiger\n',
    'userlist.txt': '"app" "tiger"\n',
    'haproxy.cfg': 'listen stats\n  stats auth admin:tiger\n',
    'nginx.conf': `proxy_set_header Authorization "Bearer ${RANDOM}";\n`,
    'redis.conf': 'port 6379\nrequirepass tiger\n',
    'wp-config.php': "define( 'DB_PASSWORD', 'tiger' );\n",
    'server.xml': '<db><password>tiger</password></db>\n',
    JAVA_OPTS: '-Xmx1g -Djavax.net.ssl.keyStorePassword=tiger',
    command: 'backup --db-password tiger --all',
    args: ['--password', 'tiger'],
    BASIC_AUTH: 'admin:tiger',
    api_secret: '12345678901234567890',
  }
  for (const [key, value] of Object.entries(secrets))
    t.deepEqual([isLikelySecret(key, value), isEvidentSecret(key, value)], [true, false], key)
})

test('seals no digest, commit ID, flag, boolean, short number or ordinary setting', t => {
  const entries = {
    release: HEX,
    versions: { auth: HEX },
    image: `registry/app@sha256:${HEX}`,
    integrity: `sha256-${RANDOM}`,
    'signing-key-sha': HEX,
    tenant: '3f2504e0-4f89-41d3-9a0c-0305e82c3301',
    CLIENT_ID: RANDOM,
    'new-login': { $flag: { variants: { on: { token: RANDOM } }, defaultVariant: 'on' } },
    password: true,
    'db-pw': 123,
    tokenExpirationMsec: 864_000_000,
    SORT_KEY: 'created_at',
    'feature-key': 'checkout-v2',
    'token-lifetime': '3600000ms',
    handler: 'com.example.OAuth2LoginSuccessHandler',
    label: 'password required',
    args: ['--token-file', 'token', '--ask-pass', '--password', '$PASSWORD', '--key=created_at'],
    AUTH: 'keycloak:8080',
    config: '[auth]\ntype = htpasswd\nhtpasswd_filename = /etc/users\n',
  }
  t.deepEqual(secretKeys(entries), [])
})

test('seals the copies of a secret, and those of a plain word only after expansion', t => {
  const entries = { db: { password: HEX }, alias: [`app/${HEX}`], TOKEN: 'postgres', HOST: 'postgres' }
  t.deepEqual(secretKeys(entries), ['db', 'alias', 'TOKEN'])
  t.deepEqual(secretKeys(entries, true), ['db', 'alias', 'TOKEN', 'HOST'])
})

test('a redacted line keeps its name, and no part of its secret', t => {
  const lines = [`  weather: ${RANDOM}`, `${RANDOM}=`, 'requirepass tiger=lily', 'port 6379']
  t.deepEqual(lines.map(redactLine), ['  weather:…', '…', '…', 'port 6379'])
})
