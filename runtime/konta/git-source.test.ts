import { execFileSync } from 'node:child_process'
import { chmodSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { GitSource } from './git-source.ts'

test('an unreadable clone is an error and never looks like a removed application', async t => {
  const [repository, dataDir] = [tempDir(t), tempDir(t)]
  const git = (...args: readonly string[]): string =>
    execFileSync('git', ['-C', repository, '-c', 'user.name=t', '-c', 'user.email=t@example.org', ...args], {
      encoding: 'utf8',
    }).trim()
  const web = join(repository, 'fleet/vps0/apps/web')
  mkdirSync(web, { recursive: true })
  writeFileSync(join(web, 'compose.yaml'), 'services: {}\n')
  writeFileSync(join(web, '../README.md'), 'no application\n')
  git('init', '--quiet', '-b', 'main')
  git('add', '-A')
  git('commit', '-qm', 'first')
  const settings = { name: '', url: repository, branch: 'main', path: 'fleet/vps0' }
  const source = new GitSource(settings, dataDir)
  const commit = await source.fetch()
  const tree = git('rev-parse', `${commit}:fleet/vps0/apps/web`)
  t.deepEqual((await source.inspect(commit)).apps, [{ name: 'web', tree }])
  await t.throwsAsync(new GitSource({ ...settings, path: 'fleet/vps1' }, dataDir).inspect(commit), {
    message: /folder fleet\/vps1\/apps not found/,
  })

  const [copy = ''] = readdirSync(join(dataDir, 'repositories'))
  rmSync(join(dataDir, 'repositories', copy, 'objects/pack'), { recursive: true })
  await t.throwsAsync(source.inspect(commit), {
    code: 'KONOR_APPS_SOURCE',
    message: /cannot read the local clone/,
  })
  t.deepEqual(
    (await source.inspect(await source.fetch())).apps,
    [{ name: 'web', tree }],
    'the next pass fixes it',
  )
})

test('reports the SSH error for a repository that is inaccessible over SSH', async t => {
  const ssh = join(tempDir(t), 'ssh')
  writeFileSync(ssh, '#!/bin/sh\necho "git@localhost: Permission denied (publickey)." >&2\nexit 255\n')
  chmodSync(ssh, 0o700)
  process.env['GIT_SSH_COMMAND'] = ssh
  t.teardown(() => delete process.env['GIT_SSH_COMMAND'])
  const settings = { name: '', url: 'git@localhost:infra.git', branch: 'main', path: '' }
  await t.throwsAsync(new GitSource(settings, tempDir(t)).fetch(), {
    message:
      /^cannot access git@localhost:infra.git: git@localhost: Permission denied \(publickey\)\. .*SSH key/,
  })
})

test('names the line of a no-break space in a Compose file', async t => {
  const url = tempDir(t)
  mkdirSync(join(url, 'apps/web'), { recursive: true })
  writeFileSync(join(url, 'apps/web/compose.yaml'), 'services:\n  web:\n    image:\u00A0nginx\n')
  for (const command of [
    'init -qb main',
    'add -A',
    '-c user.name=t -c user.email=t@example.org commit -qm a',
  ])
    execFileSync('git', ['-C', url, ...command.split(' ')])
  const source = new GitSource({ name: '', url, branch: 'main', path: '' }, tempDir(t))
  const { apps } = await source.inspect(await source.fetch())
  t.regex(apps[0]?.problem ?? '', /^apps\/web\/compose.yaml:3: column 11 has a no-break space/)
})
