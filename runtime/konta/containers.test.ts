import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import test from 'ava'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { runCommand } from '../lib/ports/node/run-command.ts'

test('if Docker is unreachable, nothing changes and the error names the requirement', async t => {
  const home = tempDir(t)
  const [repository, config, data] = ['repository', 'konta.yaml', 'data'].map(name => join(home, name)) as [
    string,
    string,
    string,
  ]
  mkdirSync(join(repository, 'apps/web'), { recursive: true })
  writeFileSync(join(repository, 'apps/web/compose.yaml'), 'services: { main: { image: "web:1" } }\n')
  writeFileSync(config, `repository: { url: ${repository} }\n`)
  const git = (...args: readonly string[]) =>
    execFileSync('git', ['-c', 'user.name=t', '-c', 'user.email=t@example.org', ...args], { cwd: repository })
  git('init', '--quiet', '-b', 'main')
  git('add', '-A')
  git('commit', '-qm', 'first')
  const { code, stderr } = await runCommand(
    process.execPath,
    ['build/runtime/cli/konta/main.js', 'run', '--config', config, '--data', data],
    { env: { DOCKER_HOST: `unix://${join(home, 'nobody')}` } },
  )
  t.is(code, 6)
  t.regex(stderr, /KONOR_APPS_ENGINE.*docker is not responding[^]*`docker compose version` work for the user/)
  t.false(existsSync(join(data, 'current')))
})
