import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { tempDir } from '../kit/temp-dir.test.kit.ts'

/** Runs a shell command from a process that has loaded one of the tests' isolation modules. */
function runIsolated(module: string, command: string, env: NodeJS.ProcessEnv): string {
  const script = "require('child_process').execSync(process.argv[1], { stdio: 'inherit' })"
  return execFileSync(process.execPath, ['--import', `./.ci/${module}`, '--eval', script, command], {
    env: { PATH: process.env['PATH'], ...env },
    encoding: 'utf8',
  })
}

test("a test commits despite the user's signing, ignored files and hook variables", t => {
  const home = tempDir(t)
  mkdirSync(join(home, '.config/git'), { recursive: true })
  writeFileSync(join(home, '.config/git/ignore'), '*.env\n')
  writeFileSync(join(home, '.gitconfig'), '[commit]\ngpgSign = true\n[gpg]\nprogram = false\n')
  const commit = 'git -c user.name=t -c user.email=t@example.org commit -qm first'
  const command = `cd && git init -q work && cd work && touch a.env && git add -A && ${commit} && git ls-files`
  t.is(runIsolated('isolate-settings.mjs', command, { HOME: home, GIT_DIR: join(home, 'own') }), 'a.env\n')
  t.false(existsSync(join(home, 'own')))
})

test("the quick tier sees nothing of the user's home, Docker engine, proxy or credentials", t => {
  const names = ['HOME', 'XDG_CONFIG_HOME', 'DOCKER_HOST', 'DOCKER_CONTEXT', 'HTTPS_PROXY', 'VAULT_TOKEN']
  const seen = runIsolated(
    'isolate-home.mjs',
    'env',
    Object.fromEntries(names.map(name => [name, 'of-user'])),
  )
  t.notRegex(seen, /of-user/)
  t.regex(seen, /^DOCKER_HOST=unix:/m)
})
