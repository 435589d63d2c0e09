import { execFile } from 'node:child_process'
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import test, { type ExecutionContext } from 'ava'
import { konorWithServer, manifests } from '../../../simulations/kit/central.test.kit.ts'

const PASSWORD = 'Xk3v9QpL2mZ8wR4t'

async function setup(t: ExecutionContext, closesAccess = true) {
  const central = await konorWithServer(t, { closesAccess })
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
  t.like(await konor(['init', 'shop', 'app.ini', '--split', '--shared']), { code: 0 })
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
  await refuses(['shop', 'app.json', '--split'], /app.json as json: line 2[^]*Nothing was written/)
  await refuses(['shop', 'app.json', '--split', '--whole'], /cannot be combined/)
  writeFileSync(join(home, 'db.env'), `DATABASE_URL=postgres://shop:${PASSWORD}@db/shop\n`)
  await refuses(
    ['shop', 'db.env'],
    /DATABASE_URL in db.env[^]*staging=FILE[^]*--environments prod[^]*--shared/,
  )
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

test("an operator's command creates the Namespace, whose team gets that service alone", async t => {
  const { home, konor, root, apply } = await setup(t)
  const { err: notes } = await konor(['init', 'shop', '.env'])
  t.regex(notes, /konor key create NAME --team shop/)
  t.notRegex(notes, /warning: Namespace/)
  t.like(await konor(['init', 'blog', '.env', '--dir', 'blog']), { code: 0 })
  const env = { KONOR_API_KEY: (await root('POST', 'keys', { name: 'ana', teams: ['shop'] })).body.key }
  for (const args of [
    'config set /shop/base LIMIT=5',
    'diff -f config',
    'apply -f config',
    'token create shop-prod',
  ]) {
    const { code, err } = await konor(args.split(' '), { env })
    t.is(code, 0, err)
  }
  t.not((await konor(['config', 'get', '/blog/base/LIMIT'], { env })).code, 0)

  const removal = await konor(['delete', '-f', 'blog'])
  t.is(removal.code, 0, removal.err)

  // This Namespace would inherit the role.
  await apply('Namespace /news/billing { approvals: 1 }')
  t.like(await konor(['init', 'news', '.env']), { code: 0 })
  t.notRegex(readFileSync(join(home, 'config/news-base.yaml'), 'utf8'), /Namespace/)
})

test('an upgraded cluster without strict access gets no Namespace', async t => {
  const { home, konor } = await setup(t, false)
  t.like(await konor(['init', 'shop', '.env']), { code: 0 })
  t.notRegex(readFileSync(join(home, 'config/shop-base.yaml'), 'utf8'), /Namespace/)
})

test('the printed commands and konor dev give the program its file and its variables', async t => {
  const { home, konor } = await setup(t)
  const yaml = (password: string): string => `# {{ name }}\r\ntls: 1.0\r\npassword: ${password}\r\n`
  writeFileSync(join(home, 'app.yaml'), yaml(PASSWORD))
  writeFileSync(join(home, '.env'), 'app.url=x://u:${PIN}@h\n')
  for (const name of ['staging', 'production']) writeFileSync(join(home, `.env.${name}`), `PIN=${name}-1\n`)
  const init = await konor([
    'init',
    'shop',
    'app.yaml',
    '.env',
    '.env.staging',
    '.env.production',
    '-o',
    'json',
  ])
  t.is(init.code, 0, init.err)
  const manifests = readdirSync(join(home, 'config')).map(name => readFileSync(join(home, 'config', name)))
  t.notRegex(manifests.join(''), new RegExp(`${PASSWORD}|staging-1|production-1`))
  t.like(await konor(['validate', '-f', 'config/', '--strict']), { code: 0 })

  const program = `const variables = Object.entries(process.env).filter(([name]) => /^app|^pin/i.test(name))
    console.log(JSON.stringify([fs.readFileSync('app.yaml', 'utf8'), Object.fromEntries(variables)]))`
  const run = async (command: string, more: Record<string, string> = {}): Promise<unknown> => {
    const line = command.replaceAll('konor ', '"$NODE" "$MAIN" ').replace('./shop', '"$NODE" -e "$PROGRAM"')
    const paths = { NODE: process.execPath, MAIN: join(import.meta.dirname, '../main.js'), HOME: home }
    const env = {
      ...paths,
      PATH: process.env.PATH,
      KONOR_URL: 'http://127.0.0.1:1',
      PROGRAM: program,
      ...more,
    }
    return JSON.parse((await promisify(execFile)('sh', ['-c', line], { cwd: home, env })).stdout)
  }
  const [staging, prod] = JSON.parse(init.out).groups as [{ command: string }, { command: string }]
  const variables = (PIN: string): object => ({ PIN, 'app.url': `x://u:${PIN}@h` })
  t.like(await konor(['config', 'set', '/shop/base', `app.yaml:password="it's: #1`, '--wait']), { code: 0 })
  t.notRegex((await konor(['config', 'get', '/shop/base/app.yaml:password'])).out, /it's/)
  t.deepEqual(await run(staging.command), [yaml(String.raw`"\"it's: #1"`), variables('staging-1')])
  t.deepEqual(await run(prod.command), [yaml(String.raw`"\"it's: #1"`), variables('production-1')])

  const dev = prod.command
    .replace(/^.*--join/, 'konor dev -f config --group shop-prod -- konor run --once --group shop-prod')
    .replace('--interpolate', '--interpolate=PIN')
  t.like(await run(dev, { PIN: 'a' }), [yaml('sealed')])
  t.like(await run(dev, { PIN: 'a', APP_YAML_PASSWORD: 'mine' }), [yaml('mine'), variables('a')])
})
