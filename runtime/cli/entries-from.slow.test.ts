import { mkdirSync, rmdirSync, symlinkSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { manifests } from '../../simulations/kit/central.test.kit.ts'
import { parseManifests } from '../core/manifest/parse-manifests.ts'
import { KINDS } from '../kinds.ts'
import { readManifests } from './manifest-files.ts'
import { directoryWith } from './repository.test.kit.ts'
import { runKonor } from '../../simulations/kit/spawn-konor.test.kit.ts'

const reading = (item: string): string => manifests(`ConfigSet /edge { entriesFrom: [${item}] }`)

test('entriesFrom reads files relative to the manifest, and they are not manifests themselves', async t => {
  const items = '{ import: a.yaml }, { import: ../b.env }, { file: chart.yaml }, { file: n.conf, key: proxy }'
  const text = 'a\u0085\u2028\u007f\t"\\ # b\r\n---\n'
  const root = directoryWith(t, {
    'edge/edge.yaml': manifests(
      `ConfigSet /edge { entries: { own: 3 }, entriesFrom: [${items}] }`,
      'Group edge { sets: [/edge], policy: eventual }',
    ),
    'edge/a.yaml': 'own: 1\nlater: 1\ntiny: 1e-7\n',
    'b.env': 'own=2\nlater=2\n',
    'edge/chart.yaml': '{{ entriesFrom: [',
    'edge/n.conf': text,
  })
  const [set, group, ...others] = parseManifests(await readManifests([root]), KINDS)
  t.like(set, { entries: { own: 3, later: 2, tiny: 1e-7, 'chart.yaml': '{{ entriesFrom: [', proxy: text } })
  t.like(group, { name: 'edge', origin: { line: 6 } })
  t.deepEqual(others, [])
})

test('entriesFrom has the options of an import, and its messages name them', async t => {
  const items =
    '{ import: a.yaml, nested: dots }, { import: b.env, expand: true }, { import: c.ini, comments: inline }'
  const files = { 'a.yaml': 'a: { b: 1 }', 'b.env': 'A=x\nB=${A}y', 'c.ini': 'c = z ; note' }
  const read = (text: string) => readManifests([directoryWith(t, { ...files, 'edge.yaml': reading(text) })])
  t.like(parseManifests(await read(items), KINDS)[0], { entries: { 'a.b': 1, B: 'xy', c: 'z' } })
  await t.throwsAsync(read('{ import: a.yaml, expand: true }'), { message: /"expand: true" applies only/ })
})

test('entriesFrom rejects every path that leaves the applied directory, and other faults', async t => {
  const root = directoryWith(t, {
    private: 'x',
    'config/.git/config': 'x',
    'config/huge': '',
    'config/a': 'x',
  })
  symlinkSync('../private', join(root, 'config/link'))
  symlinkSync('..', join(root, 'config/.up'))
  truncateSync(join(root, 'config/huge'), 21 * 2 ** 20)
  const outside = ['../private', '../missing', join(root, 'private'), 'link', '.up/private', '.git/config']
  const cases: readonly (readonly [string, RegExp])[] = [
    ...outside.map(
      path => [`{ file: ${path} }`, /edge.yaml:4 .* is outside the applied directories/] as const,
    ),
    ['{ import: link, as: env }', /is outside/],
    ['{ file: missing }', /edge.yaml:4 .*cannot read .*missing/],
    ['{ file: . }', /not a regular file/],
    ['{ file: huge }', /exceed 20 MiB/],
    ['{ file: a, key: __proto__ }', /reserved/],
    ['{ file: a, import: a }', /either the field "file" or/],
    ['{ import: a, key: b }', /applies only together with "file"/],
    ['{ file: [a] }', /expected a string/],
  ]
  for (const [item, message] of cases) {
    writeFileSync(join(root, 'config/edge.yaml'), reading(item))
    await t.throwsAsync(readManifests([join(root, 'config/edge.yaml')]), { message }, item)
  }
})

test('the argument of -f cannot be a link that leads out of the repository', async t => {
  const root = directoryWith(t, {
    private: 'x',
    'repo/.git/HEAD': '',
    'edge.yaml': reading('{ file: private }'),
  })
  symlinkSync('..', join(root, 'repo/config'))
  const validate = (path: string) => runKonor(root, ['validate', '-f', path], { cwd: join(root, 'repo') })
  t.regex((await validate('config')).err, /edge.yaml links to a place outside the Git repository/)
  t.regex((await validate('config/edge.yaml')).err, /private is outside the applied directories/)
})

test('a folder yields its files and inner links, names what it skips, and contains no manifests', async t => {
  const nested = reading('{ file: missing }')
  const root = directoryWith(t, {
    'outside.yaml': 'x',
    'config/edge.yaml': reading('{ folder: web/ }, { folder: web/sites, prefix: etc/sites }'),
    'config/web/sites/my shop': '\uFEFFa\r\n',
    'config/web/rules.yaml': nested,
    'config/web/empty.json': '',
    'config/web/.swap': 'x',
    'config/web/site~': 'x',
  })
  mkdirSync(join(root, 'config/web/conf.d'))
  const links = { inner: 'sites/my shop', 'out.yaml': '../../outside.yaml', 'broken.yml': 'x', all: 'sites' }
  for (const [name, target] of Object.entries(links)) symlinkSync(target, join(root, 'config/web', name))
  const notes: string[] = []
  const sources = await readManifests([join(root, 'config')], {
    isPruning: true,
    note: text => notes.push(text),
  })
  t.deepEqual(
    parseManifests(sources, KINDS).map(one => one.kind === 'ConfigSet' && { ...one.entries }),
    [
      {
        'web/empty.json': '',
        'web/inner': 'a\r\n',
        'web/rules.yaml': nested,
        'web/sites/my shop': 'a\r\n',
        'etc/sites/my shop': 'a\r\n',
      },
    ],
  )
  t.deepEqual(
    notes.map(note => /web\/(.*), because/.exec(note)?.[1]),
    ['.swap', 'all', 'broken.yml', 'out.yaml', 'site~'],
  )
})

test('a folder is refused for a binary file, a private key or a wrong path', async t => {
  const root = directoryWith(t, {
    'binary/a': 'ELF\0',
    'tls/a': `x\r\n-----BEGIN ${'EC'} PRIVATE KEY-----\r\nabc`,
    'none/.a': '',
  })
  for (const [folder, message] of Object.entries({
    binary: /binary\/a is not text/,
    tls: /tls\/a contains a private key/,
    none: /has no file/,
    missing: /cannot read/,
    'tls/a': /is not a folder/,
    '..': /is outside/,
    '.': /contains this manifest/,
    'tls, prefix: /etc': /expected a prefix/,
  })) {
    writeFileSync(join(root, 'edge.yaml'), reading(`{ folder: ${folder} }`))
    await t.throwsAsync(readManifests([root]), { message }, folder)
  }
})

test('central rejects entriesFrom', t => {
  const sources = [{ file: 'a.yaml', text: reading('{ file: a }') }]
  t.throws(() => parseManifests(sources, KINDS), { message: /a.yaml:4 .*central cannot read files/ })
})

test('pruning rejects an empty file, an empty subdirectory and a broken link', async t => {
  const root = directoryWith(t, { 'a.yaml': manifests('ConfigSet /a { entries: {} }') })
  await t.throwsAsync(readManifests([directoryWith(t, { 'b.yaml': '\n' }), root], { isPruning: true }), {
    message: /b.yaml is empty/,
  })
  mkdirSync(join(root, 'submodule'))
  await t.throwsAsync(readManifests([root], { isPruning: true }), { message: /submodule is empty/ })
  rmdirSync(join(root, 'submodule'))
  symlinkSync('nowhere', join(root, 'shared'))
  await t.throwsAsync(readManifests([root], { isPruning: true }), { code: 'KONOR_CLI_FILE_UNREADABLE' })
  t.is((await readManifests([root])).length, 1)
})
