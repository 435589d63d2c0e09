import test from 'ava'
import * as fc from 'fast-check'
import { parse as parseToml } from 'smol-toml'
import { parse as parseYaml } from 'yaml'
import { renderLiquid } from '../../../agent/run/templates/liquid-engine.ts'
import { templateText } from '../../../agent/run/templates/template-spec.ts'
import { isLikelySecret } from '../../core/manifest/detect-secrets.ts'
import { readValues } from '../formats/read-values.ts'
import { type LiftedFile, liftSecrets } from './lift-secrets.ts'

const SECRET = 'Xk3v9QpL2mZ8'

function lift(name: string, text: string): Promise<LiftedFile | undefined> {
  return liftSecrets(name, text.replaceAll('SECRET', SECRET), 'f', isLikelySecret)
}

/** `rotated` replaces every secret. */
function render(file: LiftedFile | undefined, rotated?: string | number): string {
  const secrets = Object.entries(file?.secrets ?? {}).map(([key, value]) => [key, rotated ?? value] as const)
  const values = { f: file?.template ?? '', ...Object.fromEntries(secrets) }
  const text = templateText({ template: 'f', key: 'f' }, values) ?? ''
  return renderLiquid({ name: 'f', text, isEntry: true }, { values })
}

for (const [name, text, key] of [
  ['a.yaml', 'db:\n  password: &pw SECRET # note\n  copy: *pw\n', 'db.password'],
  ['a.yaml', 'env:\n  - name: DB_PASSWORD\n    value: SECRET\n', 'env.DB_PASSWORD'],
  ['a.yaml', 'environment:\n  - DB_PASSWORD=SECRET\n', 'DB_PASSWORD'],
  ['a.yaml', 'a: 1\n# password: SECRET\n', 'password'],
  ['a.yaml', '<% x = 1 %>\na: [{{ b }}\npassword: "SECRET"\n', 'password'],
  ['a.json', '{\n  // note\n  "token": "SECRET"\n}', 'token'],
  ['a.ini', '\uFEFF[db]\r\npassword = SECRET ; note\r\n', 'db.password'],
  ['a.conf', 'a {{ b }} {% raw %} {{{\r\nrequirepass SECRET\n{\r', 'requirepass'],
  ['a.conf', 'proxy_set_header Authorization "Bearer SECRET1234";\n', 'Authorization'],
  ['a.php', "<?php\n$conf['db']['pass'] = 'SECRET';\n", 'pass'],
  ['a.php', "<?php\ndefine( 'DB_PASSWORD', 'SECRET' );\n", 'DB_PASSWORD'],
  ['a.xml', '<a>\n<add key="ApiToken" value="SECRET&amp;"/>\n</a>\n', 'ApiToken'],
  ['a.xml', '<name>db.password</name>\n<value>SECRET</value>\n', 'db.password'],
  ['a.conf', 'SetEnv DB_PASSWORD SECRET\nErrorDocument 401 "Enter your password here"\n', 'DB_PASSWORD'],
  ['a.conf', 'proxy_set_header X-Api-Key SECRET;\nproxy_set_header X-Token $http_token;\n', 'X-Api-Key'],
  ['a.conf', 'sentinel auth-pass $master SECRET\n', 'auth-pass'],
  ['a.conf', 'user app on >SECRET ~* +@all\n', 'password'],
  ['.netrc', 'machine a.example login ana password SECRET\n', 'password'],
  ['.pgpass', 'db:5432:shop:ana:SECRET\n', 'secret'],
  ['haproxy.cfg', 'listen stats\n  stats auth admin:SECRET\n', 'line'],
] as const)
  test(`lifts the secret of ${JSON.stringify(text)}, and renders the same bytes`, async t => {
    const file = await lift(name, text)
    t.deepEqual(Object.keys(file?.secrets ?? {}), [`f:${key}`])
    t.false(file?.template.includes(SECRET))
    t.false(isLikelySecret('f', file?.template))
    t.is(render(file), text.replaceAll('SECRET', SECRET))
  })

for (const [name, text] of [
  ['a.toml', 'password = """\nhunter2\n"""\n'],
  ['a.toml', 'tokens = [\n  "hunter2",\n]\n'],
  ['a.properties', 'password = hunter\\\n  two\n'],
  ['a.conf', '-----BEGIN PRIVATE KEY-----\nabcd\n-----END PRIVATE KEY-----\n'],
] as const)
  test(`gives up on the secret in ${JSON.stringify(text)}, which spans lines`, async t => {
    t.is(await lift(name, text), undefined)
  })

const yaml11 = (text: string): unknown => parseYaml(text, { version: '1.1' })
const unit = fc.constantFrom(...'"\'\\$#:{}[],&*!|>%@ \t\r\n-?.01enoy~é'.split(''))
const rotations = fc.oneof(
  fc.string({ unit, minLength: 1 }),
  fc.constantFrom('0123', 'null', '1e3', '0x1f', '2024-01-02', 123_456),
)

for (const [name, text, parse] of [
  ['a.yaml', 'password: SECRET\nnext: x\n', yaml11],
  ['a.yaml', "password: 'SECRET'\nnext: x\n", yaml11],
  ['a.yaml', 'password: "SECRET"\nnext: x\n', parseYaml],
  ['a.yaml', '{ password: SECRET, next: x }\n', parseYaml],
  ['a.json', '{"password":"SECRET","next":"x"}', JSON.parse],
  ['a.toml', 'password = "SECRET"\nnext = "x"\n', parseToml],
  ['a.toml', "password = 'SECRET'\r\nnext = 'x'\r\n", parseToml],
  [
    'a.properties',
    'password=SECRET\nnext=x\n',
    (text: string) => readValues(text, 'properties', '', { asText: true }),
  ],
] as const)
  test(`any rotated secret arrives in ${JSON.stringify(text)}`, async t => {
    const file = await lift(name, text)
    const law = fc.asyncProperty(rotations, async rotated => {
      const { password, next } = (await parse(render(file, rotated))) as Record<string, unknown>
      return password === String(rotated) && next === 'x'
    })
    await t.notThrowsAsync(fc.assert(law, { numRuns: 200 }))
  })

test('PHP and XML escape a quote, and a format with unknown escapes refuses it', async t => {
  t.is(render(await lift('a.php', "$pass = 'SECRET';"), "a'\\"), String.raw`$pass = 'a\'\\';`)
  t.is(render(await lift('a.xml', '<a password="SECRET"/>'), 'a"<'), '<a password="a&quot;&lt;"/>')
  for (const text of ['password = SECRET\n', 'password = "SECRET"\n']) {
    const file = await lift('a.ini', text)
    t.is(render(file, 'new-1'), text.replace('SECRET', 'new-1'))
    t.throws(() => render(file, 'a"b'), { message: /could change the file's meaning/ })
  }
})
