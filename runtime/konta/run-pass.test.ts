import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import process from 'node:process'
import test from 'ava'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import type { GroupProblem } from './look.ts'
import { runPass } from './run-pass.ts'
import { readState } from './state-file.ts'

const SETTINGS = {
  intervalMs: 1,
  healthTimeoutMs: 1,
  buildTimeoutMs: 1,
  heal: true,
  removeOrphans: true,
  logging: { level: 'info', format: 'text' },
  hooks: {},
} as const

test('a group whose commit does not run hears why, whatever ended the pass', async t => {
  const home = tempDir(t)
  const [url, dataDir, away] = [join(home, 'repository'), join(home, 'data'), join(home, 'away')]
  // A Docker that has no containers, and is not there while there is a file `away`.
  writeFileSync(join(home, 'docker'), `#!/bin/sh\ntest ! -e ${away}\n`, { mode: 0o755 })
  process.env['PATH'] = `${home}${delimiter}${process.env['PATH']}`
  for (const folder of ['apps/web', 'hooks']) mkdirSync(join(url, folder), { recursive: true })
  writeFileSync(join(url, 'apps/web/compose.yaml'), 'services: {}\n')
  writeFileSync(join(url, 'hooks/pre.sh'), 'echo it is Friday >&2; exit 1\n')
  const git = (...args: readonly string[]): string =>
    execFileSync('git', ['-C', url, '-c', 'user.name=t', '-c', 'user.email=t@example.org', ...args], {
      encoding: 'utf8',
    }).trim()
  git('init', '--quiet', '-b', 'main')
  git('add', '-A')
  git('commit', '-qm', 'first')
  let commit = git('rev-parse', 'HEAD')

  /** What the group of the commit hears of a pass that fails. */
  const heard = async (isPatient = true) => {
    const problems: (GroupProblem | undefined)[] = []
    const values = {
      read: async () => ({ values: { commit }, files: () => ({}) }),
      settled: (problemOf: (group: string) => GroupProblem | undefined) => problems.push(problemOf('edge')),
      close: async () => undefined,
    }
    const commitFrom = { group: 'edge', key: 'commit' }
    const settings = { repositories: [{ name: '', url, branch: 'main', path: '', commitFrom }], ...SETTINGS }
    const common = { settings, version: '1', dataDir, only: [], say: () => undefined }
    await t.throwsAsync(runPass({ ...common, values, isPatient }))
    return problems[0]
  }
  renameSync(url, `${url}.away`)
  const unread = await heard()
  t.regex(unread?.reason ?? '', /cannot access \S*repository: /)
  t.true(unread?.mayPass, 'a Git host that is away for a moment is no word against the commit')
  t.false((await heard(false))?.mayPass, 'where there is no next pass it is sure')
  renameSync(`${url}.away`, url)

  writeFileSync(away, '')
  t.like(await heard(), { mayPass: true, reason: 'docker is not responding: no error output' })
  rmSync(away)

  const refused = await heard()
  t.regex(refused?.reason ?? '', /pre hook failed.*it is Friday/)
  t.false(refused?.mayPass)
  const { troubles } = await readState(dataDir)
  t.regex(troubles?.['']?.reason ?? '', /it is Friday/)

  commit = 'f'.repeat(40)
  t.like(await heard(), { mayPass: false })
  t.false(existsSync(join(dataDir, 'releases')))
})
