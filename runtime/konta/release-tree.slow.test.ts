import { execFileSync } from 'node:child_process'
import { existsSync, readdirSync, readFileSync, readlinkSync, rmSync, statSync, utimesSync } from 'node:fs'
import { basename, join } from 'node:path'
import test from 'ava'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { testWith } from '../../simulations/kit/test-with.test.kit.ts'
import { GitSource } from './git-source.ts'
import { persistentMounts } from './persistent-mounts.ts'
import { gitRepository, writeFiles } from './repository.test.kit.ts'

const [testWithLfs, testWithAge] = [testWith('git-lfs'), testWith('age')]
const EMPTY = 'services: {}\n'
const service = (main: object): string => JSON.stringify({ services: { main } })

test('symlinks within the repository resolve to their targets, and a changed target is a change', async t => {
  const { inspect, release, git } = gitRepository(t)
  const before = await inspect({
    'common/site/index': 'one',
    'common/site/more': '-> ../more',
    'common/more': 'more',
    'apps/web/compose.yaml': EMPTY,
    'apps/web/site': '-> ../../common/site',
    'apps/own/compose.yaml': EMPTY,
    'apps/own/inner': '-> compose.yaml',
    'apps/own/log': '-> /dev/stdout',
    'apps/twin': '-> own',
    'apps/README.md': '-> ../common/more',
  })
  const { read } = await release(before.get('web'))
  t.deepEqual([read('site/index'), read('site/more')], ['one', 'more'])
  for (const name of ['own', 'twin']) t.is(before.get(name)?.tree, git('rev-parse', 'HEAD:apps/own'))
  t.true(before.get('README.md')?.isPlain)
  const after = await inspect({ 'common/more': 'changed' })
  t.is((await release(after.get('web'))).read('site/more'), 'changed')
  t.deepEqual(after.get('own'), before.get('own'))
})

test('an unresolvable symlink blocks only its application, which does not count as removed', async t => {
  const cases = {
    above: ['x', '../../../x', /outside the repository/],
    around: ['x', '..', /contains the link itself/],
    circle: ['x', 'x', /forms a loop/],
    lost: ['x', '../../lost', /is not in Git/],
    server: ['.env', join(tempDir(t), 'env'), /on the server/],
    stepwise: ['x', 'here/../../../x', /outside the repository/],
  } as const
  const files = Object.entries(cases).flatMap(([app, [name, target]]) => [
    [`apps/${app}/compose.yaml`, EMPTY],
    [`apps/${app}/here`, '-> .'],
    [`apps/${app}/${name}`, `-> ${target}`],
  ])
  const others = { 'apps/well/compose.yaml': EMPTY, 'apps/moved': '-> ../nowhere' }
  const apps = await gitRepository(t).inspect({ ...Object.fromEntries(files), ...others })
  for (const [app, [, , reason]] of Object.entries(cases)) t.regex(apps.get(app)?.problem ?? '', reason)
  t.regex(apps.get('moved')?.problem ?? '', /link to \.\.\/nowhere/)
  t.is(apps.get('well')?.problem, undefined)
})

test('a mount through a symlink to a server disk uses that disk, never an empty folder', async t => {
  const { inspect, release, data } = gitRepository(t)
  const disk = tempDir(t)
  const apps = await inspect({
    'apps/db/compose.yaml': service({ volumes: ['./data:/data'] }),
    'apps/db/data': `-> ${disk}`,
    'apps/db/away': `-> ${disk}/away`,
    'apps/db/others': `-> ${data}/releases`,
  })
  const { folder } = await release(apps.get('db'))
  const mounted = (name: string) =>
    persistentMounts([{ type: 'bind', source: join(folder, name), target: '/data' }], {
      data,
      release: folder,
      shared: join(data, 'shared/db'),
    })
  t.like(await mounted('data/db'), [{ source: join(disk, 'db') }])
  await t.throwsAsync(mounted('away'), { message: /which does not exist/ })
  await t.throwsAsync(mounted('others'), { message: /reserved for konta/ })
})

test("applications that share a .env through a symlink never get each other's passwords", async t => {
  const { inspect, release, data } = gitRepository(t)
  const apps = await inspect({
    'common.env': 'LEVEL=prod\n',
    ...Object.fromEntries(['a', 'b'].map(app => [`apps/${app}/compose.yaml`, EMPTY])),
    ...Object.fromEntries(['a', 'b'].map(app => [`apps/${app}/.env`, '-> ../../common.env'])),
  })
  writeFiles(data, { 'shared/a/.env': 'PASSWORD=of-a\n' })
  t.is((await release(apps.get('a'))).read('.env'), 'PASSWORD=of-a\nLEVEL=prod\n')
  t.is((await release(apps.get('b'))).read('.env'), 'LEVEL=prod\n')
  rmSync(join(data, 'shared/a/.env'))
  t.is((await release(apps.get('a'))).read('.env'), 'LEVEL=prod\n')
})

test('fetches submodules, also as a whole application, and blocks on an unavailable one', async t => {
  const [theme, main] = [gitRepository(t), gitRepository(t)]
  theme.commit({ 'compose.yaml': EMPTY, index: 'theme' })
  main.commit({ 'apps/web/compose.yaml': EMPTY, 'apps/well/compose.yaml': EMPTY })
  main.git('submodule', 'add', `../${basename(theme.url)}`, 'apps/web/theme')
  main.git('submodule', 'add', theme.url, 'apps/whole')
  const apps = await main.inspect()
  t.is((await main.release(apps.get('web'))).read('theme/index'), 'theme')
  t.is((await main.release(apps.get('whole'))).read('index'), 'theme')
  main.git('-C', 'apps/whole', 'commit', '--allow-empty', '-m', 'never pushed')
  const later = await main.inspect()
  t.regex(later.get('whole')?.problem ?? '', /cannot fetch the submodule apps\/whole/)
  t.is(later.get('well')?.problem, undefined)
  t.false(later.get('whole')?.mayPass)
  rmSync(join(theme.url, '.git'), { recursive: true })
  t.true((await main.inspect()).get('whole')?.mayPass, 'a group waits for an unreachable host')
})

testWithLfs('fetches Git LFS files, and blocks on a dangling pointer', async t => {
  const { inspect, release, git, data } = gitRepository(t)
  git('lfs', 'install', '--local')
  const first = await inspect({
    '.gitattributes': '*.bin filter=lfs -text\n',
    'apps/web/compose.yaml': EMPTY,
    'apps/web/model.bin': 'the model',
  })
  t.regex(git('show', 'HEAD:apps/web/model.bin'), /^version /)
  t.is((await release(first.get('web'))).read('model.bin'), 'the model')
  const copy = join(data, 'repositories', readdirSync(join(data, 'repositories'))[0] ?? '')
  writeFiles(copy, { 'lfs/objects/unused': '' })
  utimesSync(join(copy, 'lfs/objects/unused'), 0, 0)
  const pointer = `version https://git-lfs.github.com/spec/v1\noid sha256:${'1'.repeat(64)}\nsize 5\n`
  const second = await inspect({ 'apps/web/lost.bin': pointer })
  t.regex(second.get('web')?.problem ?? '', /cannot fetch \S*lost\.bin from Git LFS/)
  t.false(existsSync(join(copy, 'lfs/objects/unused')))
})

test('attributes of parent folders apply, as in a clone', async t => {
  const { inspect, release, git } = gitRepository(t)
  const apps = await inspect({
    '.gitattributes': '*.bat text eol=crlf\n',
    'apps/web/compose.yaml': EMPTY,
    'apps/web/run.bat': 'a\n',
    'apps/other/compose.yaml': EMPTY,
  })
  t.is((await release(apps.get('web'))).read('run.bat'), 'a\r\n')
  t.is(apps.get('other')?.tree, git('rev-parse', 'HEAD:apps/other'))
})

test('a release contains only those other repository paths that its Compose files reference', async t => {
  const { inspect, release } = gitRepository(t)
  const named = ['base.env', 'part/site/index', 'part/.env', 'stages/prod.env', 'pw', 'lib/x', 'prod.env']
  const before = await inspect({
    ...Object.fromEntries([...named, 'unused'].map(name => [`common/${name}`, 'A=1'])),
    'common/base.yaml':
      'x: &x { env_file: base.env }\nservices: { base: { <<: *x }, b: { env_file: unused } }',
    'common/part/compose.yaml': service({ volumes: ['./site:/site:ro'], build: '../lib' }),
    'apps/web/.env': 'COMPOSE_FILE=main.yaml:prod.yaml',
    'apps/web/prod.yaml': 'services: { main: { env_file: !override [{ path: ../../common/prod.env }] } }',
    'apps/web/main.yaml': JSON.stringify({
      include: ['../../common/part/compose.yaml'],
      secrets: { pw: { file: '${PWD}/../../common/pw' } },
      services: {
        main: {
          extends: { file: '../../common/base.yaml', service: 'base' },
          env_file: '../../common/stages/${STAGE}.env',
        },
      },
    }),
  })
  const { folder, read } = await release(before.get('web'))
  for (const name of named) t.is(read(`../../common/${name}`), 'A=1', name)
  t.false(existsSync(join(folder, '../../common/unused')))
  t.deepEqual(await inspect({ 'common/unused': 'A=2' }), before)
  t.notDeepEqual(await inspect({ 'common/lib/x': 'A=2' }), before)
})

testWithAge(
  'a build context around an application decrypts no secrets of other applications',
  async (t, age) => {
    const { inspect, release, url } = gitRepository(t)
    const keyFile = join(tempDir(t), 'age.key')
    execFileSync(`${age}-keygen`, ['-o', keyFile], { stdio: 'ignore' })
    const main = { build: { context: '../..' }, env_file: '../../common.env' }
    writeFiles(url, { 'apps/web/compose.yaml': service(main), 'apps/db/pw': '-> ../../elsewhere' })
    for (const name of ['common.env', 'apps/db/pw'])
      execFileSync(age, ['-e', '-i', keyFile, '-o', join(url, `${name}.age`)], { input: 'A=secret' })
    const { folder, read } = await release((await inspect()).get('web'), keyFile)
    t.is(read('../../common.env'), 'A=secret')
    t.deepEqual(readdirSync(join(folder, '../db')), ['pw', 'pw.age'])
    t.is(readlinkSync(join(folder, '../db/pw')), '../../elsewhere')
  },
)

test('fetches, writes and diffs a SHA-256 repository', async t => {
  const { inspect, release, source } = gitRepository(t, 'sha256')
  const web = (await inspect({ 'apps/web/compose.yaml': EMPTY })).get('web')
  t.is((await release(web)).read('compose.yaml'), EMPTY)
  t.regex(await source.difference(undefined, web?.tree ?? ''), /^\+services/m)
})

test('leftovers of an interrupted fetch are removed and do not block later fetches', async t => {
  const { inspect, data } = gitRepository(t)
  await inspect({ 'apps/web/compose.yaml': EMPTY })
  const copy = join(data, 'repositories', readdirSync(join(data, 'repositories'))[0] ?? '')
  const left = ['shallow.lock', 'refs/konta/main.lock', 'objects/pack/tmp_pack_1']
  writeFiles(copy, Object.fromEntries(left.map(name => [name, ''])))
  t.true((await inspect({ 'apps/api/compose.yaml': EMPTY })).has('api'))
  for (const name of left) t.false(existsSync(join(copy, name)), name)
})

test("neither the umask nor the user's Git settings affect a release", async t => {
  const { inspect, url, data } = gitRepository(t)
  const { tree } =
    (await inspect({ 'apps/web/compose.yaml': EMPTY, 'apps/web/site/index': 'a\n' })).get('web') ?? {}
  const [home, folder] = [tempDir(t), tempDir(t)]
  writeFiles(home, { '.config/git/attributes': '* text eol=crlf\n' })
  const script = `process.umask(0o077)
    const { GitSource } = await import(${JSON.stringify(new URL('git-source.js', import.meta.url).href)})
    const [url, data, tree, folder] = process.argv.slice(1)
    await new GitSource({ url }, data).write(tree, folder)`
  execFileSync(process.execPath, ['--input-type=module', '-e', script, url, data, tree ?? '', folder], {
    env: { ...process.env, HOME: home, GIT_OBJECT_DIRECTORY: home },
  })
  t.is(readFileSync(join(folder, 'site/index'), 'utf8'), 'a\n')
  t.deepEqual(
    ['site', 'site/index'].map(name => statSync(join(folder, name)).mode & 0o777),
    [0o755, 0o644],
  )
})

test('only files in Git count as release files, and outside the folder they are read-only', async t => {
  const { inspect, release, data } = gitRepository(t)
  const apps = await inspect({
    'data/postgres/init.sql': '',
    'apps/db/compose.yaml': service({ volumes: ['../../data:/data', './own:/own'] }),
  })
  const { folder, read } = await release(apps.get('db'))
  const shared = join(data, 'shared/db')
  const mounted = (path: string, more = {}) =>
    persistentMounts([{ type: 'bind', source: join(folder, path), target: '/data', ...more }], {
      data,
      release: folder,
      shared,
    })
  await t.throwsAsync(mounted('../../data'), { message: /mount it with :ro/ })
  t.deepEqual(await mounted('../../data', { read_only: true }), [])
  writeFiles(folder, { 'own/rows': 'by hand' })
  await t.throwsAsync(mounted('own'), { message: /not from Git/ })
  writeFiles(shared, { 'own/rows': 'kept' })
  t.like(await mounted('own'), [{ source: join(shared, 'own') }])
  t.is(read('own/rows'), 'by hand')
})

test("a mount of konta's data directory never resolves to a path in Git", async t => {
  const { commit, git, url, data } = gitRepository(t)
  const app = (path: string, more = {}) => service({ volumes: [`${path}:/data:ro`], ...more })
  commit({
    'shared/x.env': '',
    'one/apps/plain/compose.yaml': app('../../..'),
    'one/apps/both/compose.yaml': app('../../../shared'),
    'one/apps/nested/compose.yaml': app('../../..', { env_file: '../../../shared/x.env' }),
  })
  const source = new GitSource({ name: '', url, branch: 'main', path: 'one' }, data)
  const [both, nested, plain] = (await source.inspect(await source.fetch())).apps
  t.regex(both?.problem ?? '', /both in Git and in konta's data directory/)
  t.regex(nested?.problem ?? '', /mount an absolute path/)
  t.deepEqual(plain, { name: 'plain', tree: git('rev-parse', 'HEAD:one/apps/plain') })
})

testWithAge('neither a mount nor a variable decrypts the secrets of other applications', async (t, age) => {
  const { inspect, release, url } = gitRepository(t)
  const keyFile = join(tempDir(t), 'age.key')
  execFileSync(`${age}-keygen`, ['-o', keyFile], { stdio: 'ignore' })
  const volumes = ['..:/a:ro', '../..:/b:ro', '../db:/c:ro']
  writeFiles(url, {
    'apps/web/compose.yaml': service({ volumes, env_file: '../../secrets/${NAME}.env' }),
    'apps/web/.env': 'NAME=web',
    'apps/db/pw.age': '',
    'secrets/web.env.age': '',
  })
  for (const name of ['secrets/web.env', 'secrets/db.env', 'apps/db/pw'])
    execFileSync(age, ['-e', '-i', keyFile, '-o', join(url, `${name}.age`)], { input: 'A=secret' })
  const { folder } = await release((await inspect()).get('web'), keyFile)
  t.deepEqual(readdirSync(join(folder, '../../secrets')), ['db.env', 'web.env'])
  t.throws(
    () => readFileSync(join(folder, '../../secrets/db.env')),
    { code: 'ELOOP' },
    'not taken for missing',
  )
  t.deepEqual(readdirSync(join(folder, '../db')), ['pw.age'])
})

test("a .env that the application wrote stays until the server's .env changes", async t => {
  const { inspect, release, data } = gitRepository(t)
  const web = (await inspect({ 'apps/web/compose.yaml': EMPTY, 'apps/web/.env': 'A=git\n' })).get('web')
  for (const text of ['B=1\n', 'B=2\n']) {
    writeFiles((await release(web)).folder, { '.env': 'KEY=own\n' })
    t.is((await release(web)).read('.env'), 'KEY=own\n')
    writeFiles(data, { 'shared/web/.env': text })
    t.is((await release(web)).read('.env'), `${text}A=git\n`)
  }
})
