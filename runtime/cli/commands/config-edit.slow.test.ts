import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { manifests, startTestCentral } from '../../../simulations/kit/central.test.kit.ts'
import { runKonor } from '../../../simulations/kit/spawn-konor.test.kit.ts'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'

async function start(t: ExecutionContext) {
  const { root, url, rootKey } = await startTestCentral(t)
  const home = tempDir(t)
  const scratch = join(home, 'scratch')
  mkdirSync(scratch)
  const entries = { 'etc/app.ini': '\uFEFF[a]\r\nlimit = 1\r\nmode = x\r\n', db: { pool: 1 }, port: '80' }
  const set = `ConfigSet /shop ${JSON.stringify({ entries })}`
  await root('POST', 'apply', manifests(set), { prefer: 'wait=60' })
  const env = { KONOR_URL: url, KONOR_API_KEY: rootKey, XDG_RUNTIME_DIR: scratch, VISUAL: '' }
  return {
    root,
    konor: (line: string) => runKonor(home, line.split(' '), { env }),
    left: () => readdirSync(scratch),
    valueOf: async (key: string) =>
      (await root('GET', `config/shop/${encodeURIComponent(key)}?reveal=true`)).body.value,
    edit(script: string, ...args: string[]) {
      writeFileSync(join(home, 'editor'), script)
      return runKonor(home, ['config', 'edit', '/shop', ...args, '--wait'], {
        env: { ...env, EDITOR: `sh ${join(home, 'editor')}` },
      })
    },
    /** A shell command that sets a key, as another user would meanwhile. */
    setting: (key: string) =>
      `curl -s -o /dev/null -X PUT -H 'x-api-key: ${rootKey}' -H 'prefer: wait=60' --json '{"value":"9"}' ${url}/api/v1/config/shop/${key}`,
  }
}

test('an edit changes only what the user changed, keeps its type, and prints the diff', async t => {
  const { edit, valueOf, left } = await start(t)
  const { code, err } = await edit(`sed -i 's/= 1/= 2/' "$1"`, 'etc/app.ini')
  t.is(code, 0, err)
  t.regex(err, /-limit = 1[^]*\+limit = 2/)
  t.is(await valueOf('etc/app.ini'), '\uFEFF[a]\r\nlimit = 2\r\nmode = x\r\n')
  await edit(`echo 81 > "$1"`, 'port')
  await edit(`sed -i 's/1/2/' "$1"`, 'db')
  t.deepEqual([await valueOf('port'), await valueOf('db')], ['81', { pool: 2 }])
  t.regex((await edit('echo >> "$1"', 'port')).err, /port unchanged/)
  t.like(await edit('exit 1', 'port'), { code: 2 })
  t.deepEqual([await valueOf('port'), left()], ['81', []])
})

test('a sealed value opens as plain text, stays sealed, and is printed only with --reveal', async t => {
  const { root, edit, valueOf, left } = await start(t)
  await root('PATCH', 'config/shop/', { set: { pin: 'tiger-1' }, seal: ['pin'] }, { prefer: 'wait=60' })
  const { out, err } = await edit(`sed -i 's/1/2/' "$1"`, 'pin')
  t.notRegex(out + err, /tiger/)
  t.regex((await edit(`sed -i 's/2/3/' "$1"`, 'pin', '--reveal')).err, /tiger-2.*tiger-3/)
  t.notRegex(JSON.stringify((await root('GET', 'config/shop/pin')).body), /tiger/)
  t.deepEqual([await valueOf('pin'), left()], ['tiger-3', []])
})

test('a text that gains a copy of a sealed value is sealed, and the copy is not printed', async t => {
  const { root, edit, valueOf } = await start(t)
  await root(
    'PATCH',
    'config/shop/',
    { set: { pin: 'zq81Kd93xLm2Pw' }, seal: ['pin'] },
    { prefer: 'wait=60' },
  )
  const { code, out, err } = await edit('echo "; with zq81Kd93xLm2Pw" >> "$1"', 'etc/app.ini')
  t.is(code, 0, err)
  t.regex(await valueOf('etc/app.ini'), /zq81/)
  const reads = await Promise.all(
    ['config/shop/', 'history/shop?changes=true', 'jobs', 'audit'].map(route => root('GET', route)),
  )
  t.deepEqual(
    reads.map(({ status }) => status),
    [200, 200, 200, 200],
  )
  t.notRegex(out + err + JSON.stringify(reads.map(({ body }) => body)), /zq81/)
})

test('a conflict or invalid JSON writes nothing, and keeps the file', async t => {
  const { edit, valueOf, setting } = await start(t)
  const keptIn = (err: string) => readFileSync(/your edit is in (.*)/.exec(err)?.[1] ?? '', 'utf8')
  t.like(await edit(`echo 81 > "$1"; ${setting('other')}`, 'port'), { code: 0 })
  const conflict = await edit(`echo 82 > "$1"; ${setting('port')}`, 'port')
  t.regex(conflict.err, /key\/admin has changed port meanwhile/)
  t.deepEqual([conflict.code, await valueOf('port'), keptIn(conflict.err)], [4, '9', '82\n'])
  t.is(keptIn((await edit('echo 83 > "$1"; exit 1', 'port')).err), '83\n')
  const leak = await edit('echo "password = tiger" >> "$1"', 'etc/app.ini')
  t.regex(leak.err, /adds a likely secret/)
  t.notRegex(await valueOf('etc/app.ini'), /tiger/)
  const invalid = await edit(`echo '{ pool: 2 }' > "$1"`, 'db')
  t.deepEqual([invalid.code, await valueOf('db'), keptIn(invalid.err)], [2, { pool: 1 }, '{ pool: 2 }\n'])
})

test('a path that needs an approval is refused before the editor opens', async t => {
  const { root, edit, left } = await start(t)
  await root('POST', 'apply', manifests('Namespace /shop { approvals: 1 }'), { prefer: 'wait=60' })
  t.regex((await edit('echo 81 > "$1"', 'port')).err, /KONOR_REQUEST_NEEDED/)
  t.deepEqual(left(), [])
})

test('config set warns about the newline after a password in a file', async t => {
  const file = join(tempDir(t), 'password')
  writeFileSync(file, 'tiger\n')
  t.regex((await (await start(t)).konor(`config set /shop pin=@${file}`)).err, /pin ends with the newline/)
})

test('config set names the file that a new key does not reach', async t => {
  const { root, konor } = await start(t)
  const service = manifests(
    'ConfigSet /web/base { entries: { app.ini: "pw = {{ values.pin }}\\nlimit = 1\\n" } }',
    'ConfigSet /web/prod { entries: {} }',
    'Group web { sets: [/web/base, /web/prod], policy: eventual }',
  )
  await root('POST', 'apply', service, { prefer: 'wait=60' })
  const { err } = await konor('config set /web/prod limit=2 pin=7 --wait')
  t.regex(err, /does not get limit\. .*konor config edit \/web\/base app\.ini/)
  t.notRegex((await konor('config set /web/prod more=2 --wait')).err, /config edit/)
})

test('the diff of a key names the effective values that refer to it', async t => {
  const { root, konor } = await start(t)
  const entries = { 'db-host': 'a', url: 'pg://${DB_HOST}/x', old: '${DB_HOST}', literal: '$${DB_HOST}' }
  const service = manifests(
    `ConfigSet /web/base ${JSON.stringify({ entries })}`,
    'ConfigSet /web/prod { entries: { old: x, replica: "${DB_HOST:-b}" } }',
    'Group web { sets: [/web/base, /web/prod], policy: eventual }',
  )
  await root('POST', 'apply', service, { prefer: 'wait=60' })
  t.regex(
    (await konor('config set /web/base db-host=b --dry-run')).out,
    /db-host is referenced by url, replica\n/,
  )
})
