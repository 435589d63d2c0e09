import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { konorWithServer, manifests } from '../../../simulations/kit/central.test.kit.ts'

const PASSWORD = 'Xk3v9QpL2mZ8wR4t'

async function setup(t: ExecutionContext) {
  const central = await konorWithServer(t)
  const { home, root } = central
  writeFileSync(join(home, '.env'), `LIMIT=100\nDB_PASSWORD=${PASSWORD}\n`)
  const apply = async (...lines: string[]) =>
    t.is((await root('POST', 'apply', manifests(...lines), { prefer: 'wait=20' })).status, 200)
  /** Expects the same error with and without `--dry-run`, and no new file, job or token. */
  const refuses = async (args: readonly string[], error: RegExp, env: Record<string, string> = {}) => {
    const state = async () => ({
      files: readdirSync(home, { recursive: true }),
      jobs: (await root('GET', 'jobs')).body.items,
      tokens: (await root('GET', 'tokens')).body.items,
    })
    const before = await state()
    for (const flags of [[], ['--dry-run']]) {
      const { code, out, err } = await central.konor(['init', ...args, ...flags], { env })
      t.regex(err, error)
      t.not(code, 0)
      t.is(out, '')
      t.false(err.includes(PASSWORD))
    }
    t.deepEqual(await state(), before)
  }
  return { ...central, apply, refuses }
}

test('writes and applies the manifests, and prints a command for each environment', async t => {
  const { home, konor, root } = await setup(t)
  const preview = await konor(['init', 'shop', '.env', '--dry-run'])
  t.regex(preview.out, /LIMIT: 100\n {4}DB_PASSWORD:\n {6}\$sealed: /)
  t.false(existsSync(join(home, 'config')))

  const { code, out, err } = await konor(['init', 'shop', '.env', '--environments', 'dev,staging,prod'])
  t.is(code, 0, err)
  const command = String.raw`the token expires at \d{4}-\S+\nKONOR_TOKEN=\S+ konor run --join -- \./shop\n`
  t.regex(out, new RegExp(`^# shop-dev: ${command}# shop-staging: ${command}# shop-prod: ${command}$`))
  t.regex(err, /sealed DB_PASSWORD/)
  t.regex(err, /add --port PORT/)
  t.regex(err, /tokens.* work only on this machine.*--advertise/)
  const written = readdirSync(join(home, 'config')).map(name => readFileSync(join(home, 'config', name)))
  t.is(written.length, 4)
  t.false([...written, preview.out, preview.err, out, err].join('').includes(PASSWORD))
  t.notRegex(written.join(''), /konor1\./)
  t.like(JSON.parse((await konor(['get', 'group', 'shop-prod', '-o', 'json'])).out), { state: 'steady' })
  t.regex(
    written.join(''),
    /sets: \[\/shop\/base, \/shop\/prod\]\n.*strict.*\n.*\[shop\].*\n.*\[shop-staging\]/,
  )
  t.like((await root('GET', 'tokens')).body.items, [
    { ephemeral: true },
    { ephemeral: true },
    { ephemeral: true },
  ])
  t.is((await konor(['config', 'get', '/shop/base/DB_PASSWORD', '--reveal'])).out, `${PASSWORD}\n`)

  // A second service shares the directory. YAML would read its name as a number.
  writeFileSync(join(home, 'site.conf'), '  indented\n\n\nlast\n\n')
  const second = await konor(['init', '2048', 'site.conf', '--port', '[::1]:80:8080'])
  t.regex(second.out, /--join --port '\[::1\]:80:8080' --file 'site.conf=site.conf' -- \.\/2048\n/)
  t.notRegex(second.err, /add --port/)
  t.regex(second.err, /konor run overwrites site.conf/)
  t.is(
    (await konor(['config', 'get', '/2048/base/site.conf', '-o', 'json'])).out.includes(
      '"  indented\\n\\n\\nlast\\n\\n"',
    ),
    true,
  )
  t.like(await konor(['diff', '-f', 'config/']), { code: 0, out: 'no changes\n' })
  t.like(await konor(['validate', '-f', 'config/', '--strict']), { code: 0 })
})

test('an environment overrides one setting of a section, and keeps the others', async t => {
  const { home, konor } = await setup(t)
  writeFileSync(join(home, 'app.ini'), `[db]\nhost = shared\npassword = ${PASSWORD}\n`)
  t.like(await konor(['init', 'shop', 'app.ini']), { code: 0 })
  const { code, out, err } = await konor([
    'config',
    'set',
    '/shop/staging',
    'db={"host":"test"}',
    '--dry-run',
  ])
  t.is(code, 0, err)
  t.notRegex(out + err, /replaces the whole map/)
})

test('the doctor suggests config set only if that can change a single setting', async t => {
  const { konor, apply } = await setup(t)
  await apply(
    'ConfigSet /flat { entries: { limit: 1 } }',
    'ConfigSet /nested { entries: { web: { limit: 1 } } }',
    'Group flat { sets: [/flat], policy: guarded-strict, acceptRisks: [no-process] }',
    'Group nested { sets: [/nested], policy: guarded-strict, acceptRisks: [no-process] }',
  )
  t.regex((await konor(['doctor', 'flat'])).err, /^next: konor config set \/flat KEY=VALUE --wait$/m)
  t.regex(
    (await konor(['doctor', 'nested'])).err,
    /^next: edit .* of \/nested, and run: konor apply -f FILE/m,
  )
})

test('overwrites no resource and no file', async t => {
  const { home, apply, refuses } = await setup(t)
  await apply(
    'ConfigSet /shop/prod { entries: {} }',
    'Group web-prod { sets: [/shop/prod], policy: eventual }',
  )
  await refuses(['shop', '.env'], /the ConfigSet \/shop\/prod already exists/)
  await refuses(['web'], /the group web-prod already exists/)
  mkdirSync(join(home, 'config'))
  writeFileSync(join(home, 'config/blog-prod.yaml'), `password: ${PASSWORD}\n`)
  await refuses(['blog'], /config\/blog-prod.yaml already exists/)
  // The directory has the program's own YAML, as in Rails.
  await refuses(['news'], /apply -f config would fail: config\/blog-prod.yaml[^]*--dir/)
  await refuses(['news', '--dir', '.env/config'], /cannot write to .env\/config: it is not a directory/)
})

test('rejects bad names and files', async t => {
  const { home, refuses } = await setup(t)
  await refuses(['news', '--port', '80:80'], /--port 80:80: konor run listens on 80 itself/)
  await refuses(['.env'], /not a valid service name[^]*konor init shop .env/)
  await refuses(['shop', '--environments', 'prod,base'], /base is reserved/)
  await refuses(['shop', '--environments', 'prod,prod'], /only once/)
  await refuses(['shop', '.env', 'missing.conf'], /cannot read missing.conf: no such file/)
  writeFileSync(join(home, 'app.json'), `{ "password": "${PASSWORD}"\n "a": 1 }`)
  await refuses(['shop', 'app.json'], /app.json as json: line 2[^]*Nothing was written/)
})

test("needs the right to create groups without an approval, and gives them to the service's Namespace", async t => {
  const { home, konor, root, apply, refuses } = await setup(t)
  await apply(
    'Namespace /bank { approvals: 1, roles: { admin: [team] } }',
    'Namespace /blog { approvals: 0, roles: { editor: [team] } }',
    'Namespace /shop { approvals: 0, roles: { publisher: [team] } }',
  )
  const env = { KONOR_API_KEY: (await root('POST', 'keys', { name: 'ana', teams: ['team'] })).body.key }
  await refuses(['bank', '.env'], /changes below \/bank need an approval/, env)
  await refuses(['blog', '.env'], /requires publisher/, env)
  t.like(await konor(['init', 'shop', '.env'], { env }), { code: 0 })
  t.regex(readFileSync(join(home, 'config/shop-prod.yaml'), 'utf8'), /namespace: \/shop/)
})
