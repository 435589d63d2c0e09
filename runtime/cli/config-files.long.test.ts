import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { startCluster } from '../../simulations/kit/cluster.test.kit.ts'

test('a file can be imported and exported, and the output of get can be applied again', async t => {
  const { home, up, konor } = await startCluster(t)
  await up()
  writeFileSync(join(home, '.env'), 'DB_HOST=db\nPORT=8080\nVERSION=1.10\n')
  const preview = await konor(['config', 'import', '/shop', '.env', '--dry-run'])
  t.regex(preview.out, /VERSION +text +1\.10/)
  const imported = await konor(['config', 'import', '/shop', '.env', '--wait'])
  t.is(imported.code, 0)
  t.regex(imported.err, /^new key DB_HOST\nnew key PORT\n/, 'the values may be secrets')
  t.is(
    (await konor(['config', 'export', '/shop', '--as', 'env'])).out,
    'DB_HOST=db\nPORT=8080\nVERSION=1.10\n',
  )
  t.is((await konor(['apply', '-f', 'payments.yaml', '--wait'])).code, 0)
  for (const args of [
    ['get', 'configsets', '-o', 'yaml'],
    ['get', 'configsets', '/shop', '-o', 'json'],
    ['get', 'groups', '-o', 'yaml'],
    ['config', 'export', '/', '--as', 'manifest'],
  ]) {
    writeFileSync(join(home, 'printed.yaml'), (await konor(args)).out)
    const diff = await konor(['diff', '-f', 'printed.yaml'])
    t.is(diff.code, 0, `${args.join(' ')}: ${diff.out}${diff.err}`)
  }
})

test('every imported key can be read, set and removed, by command and by URL', async t => {
  const { home, up, konor, call } = await startCluster(t)
  await up()
  const text = 'one\ntwo\n'
  const entries = { DB_HOST: text, 'conf/app.ini': text, '50% of?#': text, 'a=b': text, '..a': text, Ü: text }
  writeFileSync(join(home, 'odd.json'), JSON.stringify(entries))
  t.is((await konor(['config', 'import', '/shop', 'odd.json'])).code, 0)
  for (const key of Object.keys(entries)) {
    const found = await call(`/api/v1/config/shop/${encodeURIComponent(key)}`, {
      headers: { accept: 'text/plain' },
    })
    t.is(await found.text(), text, key)
  }
  for (const key of ['DB_HOST', 'conf/app.ini', '50% of?#'])
    t.is((await konor(['config', 'get', `/shop/${key}`])).out, text, 'no second line end')
  t.is((await konor(['config', 'set', '/shop', 'a\\=b=c=d', 'conf/app.ini=1'])).code, 0)
  t.is((await konor(['config', 'rm', '/shop', 'DB_HOST', '50% of?#', '..a', 'Ü'])).code, 0)
  const { out } = await konor(['config', 'get', '/shop', '-o', 'json'])
  t.deepEqual(JSON.parse(out), { 'a=b': 'c=d', 'conf/app.ini': 1 })
})

test('a string that YAML 1.1 would parse as false is declared with a warning', async t => {
  const { home, up, konor } = await startCluster(t)
  await up()
  const head = 'apiVersion: konorkestra/v1\nkind: ConfigSet\nmetadata: { path: /a }\n'
  writeFileSync(join(home, 'a.yaml'), `${head}spec: { entries: { debug: no, day: 2024-01-01 } }\n`)
  const { code, err } = await konor(['apply', '-f', 'a.yaml'])
  t.is(code, 0)
  t.regex(err, /^warning: a\.yaml:4 \/spec\/entries\/debug is a string here, .* true or false/m)
  t.notRegex(err, /day/)
})

test('a likely secret is named but never shown, and is sealed unless the user declines', async t => {
  const { home, up, konor } = await startCluster(t)
  await up()
  const secrets = ['hunter2', 'sk_live_hunter2', '20021991']
  const lines = [
    `DB_PASSWORD=${secrets[0]}`,
    `NOTE=${secrets[1]}`,
    `PIN_PASSWORD=${secrets[2]}`,
    'TOKEN_TTL=5m',
  ]
  writeFileSync(join(home, '.env'), lines.join('\n'))
  const output: string[] = []
  const run = async (...args: readonly string[]) => {
    const ran = await konor(['config', ...args])
    output.push(ran.out, ran.err)
    return ran
  }
  t.regex(
    (await run('import', '/shop', '.env', '--dry-run')).err,
    /^would seal .*: DB_PASSWORD, NOTE, PIN_PASSWORD\n/,
  )
  t.regex((await run('import', '/shop', '.env', '--dry-run', '-o', 'json')).out, /"secret": true/)
  t.regex(
    (await run('import', '/open', '.env', '--no-seal')).err,
    /DB_PASSWORD, NOTE, PIN_PASSWORD in \/open look like secrets but are not sealed/,
  )
  t.regex((await run('import', '/shop', '.env', '--seal')).err, /^sealing DB_PASSWORD, NOTE, PIN_PASSWORD\n/)
  t.regex(
    (await run('get', '/shop')).out,
    /DB_PASSWORD +sealed\nNOTE +sealed\nPIN_PASSWORD +sealed\nTOKEN_TTL +"5m"/,
  )
  t.regex(
    (await run('set', '/open', 'NOTE', 'TOKEN_TTL=6m', '--seal')).err,
    /NOTE changed \(text became a sealed value\)/,
  )
  t.regex((await run('rm', '/open', 'DB_PASSWORD')).err, /^DB_PASSWORD removed\n/)
  for (const secret of secrets) t.false(output.join('').includes(secret), secret)
  t.is((await konor(['config', 'get', '/open/PIN_PASSWORD'])).out, `${secrets[2]}\n`, 'a script gets it')
  t.is((await konor(['config', 'get', '/shop/NOTE', '--reveal'])).out, `${secrets[1]}\n`)
})
