import { execFileSync } from 'node:child_process'
import {
  chmod,
  link,
  lstat,
  mkdir,
  mkdtemp,
  readdir,
  readFile,
  rm,
  stat,
  symlink,
  writeFile,
} from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { parse } from 'yaml'
import { formatOfFile, parseFileSpec, renderFileSpec } from './run-command-options.ts'
import { envText, isPortableEnvValue, renderEntries, variablesOfEnvFile } from './render-entries.ts'
import { writeFiles } from './write-files.ts'

const writeEntriesFile = (path: string, text: string): Promise<boolean> => writeFiles([{ path, text }])

const entries = { b: 'two words', a: 1, quote: 'it\'s $HOME `x` "y" \\', lines: 'one\ntwo', o: { k: [true] } }

async function folder(t: ExecutionContext): Promise<string> {
  const made = await mkdtemp(join(tmpdir(), 'konor-file-'))
  t.teardown(() => rm(made, { recursive: true, force: true }))
  return made
}

test('JSON and YAML contain the entries with sorted keys', t => {
  t.deepEqual(JSON.parse(renderEntries(entries, 'json')), entries)
  t.deepEqual(parse(renderEntries(entries, 'yaml')), entries)
  t.deepEqual(Object.keys(parse(renderEntries(entries, 'yaml')) as object), ['a', 'b', 'lines', 'o', 'quote'])
})

test('null is empty in a format that has no null', t => {
  t.is(renderEntries({ A: null }, 'env'), "A=''\n")
  t.is(renderEntries({ db: { host: null } }, 'ini'), '[db]\nhost = \n')
  t.deepEqual(
    ['a=a.conf', 'a=a.json'].map(spec => renderFileSpec(parseFileSpec(spec), { a: null })),
    ['', 'null'],
  )
})

test('a shell reads the original values from .env', async t => {
  const path = join(await folder(t), 'x.env')
  await writeEntriesFile(path, renderEntries(entries, 'env'))
  const script = `set -a; . ${path}; exec ${process.execPath} -p 'JSON.stringify([process.env.A, process.env.B, process.env.QUOTE, process.env.LINES, process.env.O])'`
  const read: unknown = JSON.parse(execFileSync('sh', ['-c', script], { encoding: 'utf8' }))
  t.deepEqual(read, ['1', entries.b, entries.quote, entries.lines, '{"k":[true]}'])
})

test('a file is replaced atomically with owner-only access, and no temporary file remains', async t => {
  const place = await folder(t)
  const path = join(place, 'x.json')
  await writeEntriesFile(path, 'old')
  await writeEntriesFile(path, 'new')
  t.is(await readFile(path, 'utf8'), 'new')
  t.is((await stat(path)).mode & 0o777, 0o600)
  t.deepEqual(await readdir(place), ['x.json'])
  await t.throwsAsync(writeEntriesFile(join(path, 'x.json'), ''), { code: 'KONOR_RUN_FILE_FAILED' })
})

test('a rewritten file retains its mode, symlinks and hard links', async t => {
  const place = await folder(t)
  const at = (name: string): string => join(place, name)
  await mkdir(at('real'))
  await symlink('real/x.json', at('link.json'))
  t.true(await writeEntriesFile(at('link.json'), 'first'))
  await chmod(at('real/x.json'), 0o640)
  t.true(await writeEntriesFile(at('link.json'), 'second'))
  t.false(await writeEntriesFile(at('link.json'), 'second'))
  t.true((await lstat(at('link.json'))).isSymbolicLink())
  t.is((await stat(at('real/x.json'))).mode & 0o777, 0o640)
  await link(at('real/x.json'), at('other.json'))
  await writeEntriesFile(at('link.json'), '3rd')
  t.is(await readFile(at('other.json'), 'utf8'), '3rd')
})

test('nested values become tables, dotted keys or sections', t => {
  const tree = { port: 1, nothing: null, db: { host: 'h', pool: { 'a b': 2.5 } }, big: 1e20 }
  t.is(
    renderEntries(tree, 'toml'),
    'big = 100000000000000000000.0\nport = 1\n\n[db]\nhost = "h"\n\n[db.pool]\n"a b" = 2.5\n',
  )
  t.throws(() => renderEntries({ hosts: ['a', null] }, 'toml'), { message: /the list hosts/ })
  const properties = 'db.host=h\ndb.pool.a\\ b=2.5\nlist[0]=1\ntext=\\ \\u00e9\\n\n'
  t.is(renderEntries({ db: tree.db, list: [1], text: ' é\n' }, 'properties'), properties)
  t.is(
    renderEntries({ port: 1, db: tree.db }, 'ini'),
    '[DEFAULT]\nport = 1\n\n[db]\nhost = h\npool.a b = 2.5\n',
  )
})

test('.properties has lists and empty values as Spring Boot binds them', t => {
  const entries = {
    hosts: ['a,b', 'c'],
    routes: [{ id: 1, tags: [['x']] }],
    empty: { list: [], map: {}, none: null, text: '' },
    paths: { '[/a/b]': 1 },
  }
  t.deepEqual(renderEntries(entries, 'properties').trimEnd().split('\n'), [
    'empty.list=',
    'empty.none=',
    'empty.text=',
    'hosts[0]=a,b',
    'hosts[1]=c',
    'paths[/a/b]=1',
    'routes[0].id=1',
    'routes[0].tags[0][0]=x',
  ])
  t.throws(() => renderEntries({ a: [1], 'a[0]': 2 }, 'properties'), { message: /two entries map to a\[0\]/ })
})

test('a single entry is written verbatim, and a map retains its key order', t => {
  const routes = { z: 1, a: 2 }
  const given = (text: string): string =>
    String(renderFileSpec(parseFileSpec(text), { 'nginx.conf': 'a;', routes }))
  t.is(given('nginx.conf=/etc/nginx/nginx.conf'), 'a;')
  t.is(given('routes=routes.yaml'), 'z: 1\na: 2\n')
  t.throws(() => given('other=/x'), { code: 'KONOR_SOCKET_KEY_UNKNOWN' })
  for (const path of ['/etc/up.yml', 'rules/up.yml'])
    t.deepEqual(parseFileSpec(`rules/up.yml=${path}`), { key: 'rules/up.yml', path })
  for (const path of ['/data/a=b/x.json', 'data/a=b/x.json'])
    t.deepEqual(parseFileSpec(path), { path, format: 'json' })
})

test('the extension chooses the format', t => {
  t.deepEqual(['a.json', 'a.yaml', 'a.yml', 'a.env', '/x/.env'].map(formatOfFile), [
    'json',
    'yaml',
    'yaml',
    'env',
    'env',
  ])
  t.throws(() => formatOfFile('a.txt'), { code: 'KONOR_RUN_USAGE' })
})

const ALIKE = [
  'plain',
  '',
  'two words',
  '  around  ',
  "it's",
  'a # b',
  '"new"',
  'C:\\data',
  'one\ntwo\n',
  'é😀',
  '$HOME `x`',
]
const NOT_ALIKE = [`it's "new"`, "it's $5", 'C:\\data\\', 'a\\\\b', 'Hello ${name}', 'a\rb']

test('a shell and Node read the original text, or the value is flagged as ambiguous', async t => {
  const folder = await mkdtemp(join(tmpdir(), 'konor-env-'))
  t.teardown(() => rm(folder, { recursive: true, force: true }))
  const path = join(folder, 'x.env')
  const text = ALIKE.map((value, at) => `V${at}=${envText(value)}\n`).join('')
  await writeFile(path, text)
  const show = 'process.stdout.write(JSON.stringify(process.env))'
  const shell = ['-c', 'set -a; . "$1"; exec "$2" -e "$3"', 'sh', path, process.execPath, show]
  const read = [
    execFileSync(process.execPath, [`--env-file=${path}`, '-e', show], { encoding: 'utf8', env: {} }),
    execFileSync('/bin/sh', shell, { encoding: 'utf8', env: {} }),
  ].map(json => JSON.parse(json) as Record<string, string>)
  for (const variables of [...read, variablesOfEnvFile(text)])
    t.deepEqual(
      ALIKE.map((_, at) => variables[`V${at}`]),
      ALIKE,
    )
  t.true(ALIKE.every(isPortableEnvValue))
  t.false(NOT_ALIKE.some(isPortableEnvValue))
})

test('values quoted for a shell round-trip', t => {
  const text = NOT_ALIKE.map((value, at) => `V${at}=${envText(value)}\n`).join('')
  t.deepEqual(Object.values(variablesOfEnvFile(text)), NOT_ALIKE)
})
