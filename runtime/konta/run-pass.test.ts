import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import process from 'node:process'
import test from 'ava'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import type { GroupProblem } from './fetch-repositories.ts'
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

test('a group whose commit does not run gets the reason, however the sync failed', async t => {
  const home = tempDir(t)
  const [url, dataDir, downFile] = [join(home, 'repository'), join(home, 'data'), join(home, 'away')]
  // A fake Docker without containers. It is unreachable while the file `away` exists.
  writeFileSync(join(home, 'docker'), `#!/bin/sh\ntest ! -e ${downFile}\n`, { mode: 0o755 })
  process.env['PATH'] = `${home}${delimiter}${process.env['PATH']}`
  for (const folder of ['apps/web', 'hooks']) mkdirSync(join(url, folder), { recursive: true })
  writeFileSync(join(url, 'apps/web/compose.yaml'), 'services: {}\n')
  writeFileSync(join(url, 'hooks/pre.sh'), 'echo it is Friday >&2; exit 1\n')
  writeFileSync(join(url, 'konta.yaml'), 'hooks: { pre: other.sh }\n')
  const warnings: string[] = []
  const log = (text: string, level?: string): void => void (level === 'warn' && warnings.push(text))
  const git = (...args: readonly string[]): string =>
    execFileSync('git', ['-C', url, '-c', 'user.name=t', '-c', 'user.email=t@example.org', ...args], {
      encoding: 'utf8',
    }).trim()
  git('init', '--quiet', '-b', 'main')
  git('add', '-A')
  git('commit', '-qm', 'first')
  let commit = git('rev-parse', 'HEAD')

  /** Returns what a failing sync reports to the commit's group. */
  const reportedProblem = async (willRetry = true) => {
    const problems: (GroupProblem | undefined)[] = []
    const values = {
      read: async () => ({ values: { commit }, files: () => ({}) }),
      settled: (problemOf: (group: string) => GroupProblem | undefined) => problems.push(problemOf('edge')),
      close: async () => undefined,
    }
    const commitFrom = { group: 'edge', key: 'commit' }
    const settings = { repositories: [{ name: '', url, branch: 'main', path: '', commitFrom }], ...SETTINGS }
    const common = { settings, version: '1', dataDir, only: [], log }
    await t.throwsAsync(runPass({ ...common, values, willRetry }))
    return problems[0]
  }
  renameSync(url, `${url}.away`)
  const unread = await reportedProblem()
  t.regex(unread?.reason ?? '', /cannot access \S*repository: /)
  t.true(unread?.mayPass, 'a briefly unreachable Git host does not count against the commit')
  t.false((await reportedProblem(false))?.mayPass, 'without a next pass, the failure is final')
  renameSync(`${url}.away`, url)

  writeFileSync(downFile, '')
  t.like(await reportedProblem(), { mayPass: true, reason: 'docker is not responding: no error output' })
  rmSync(downFile)

  const refused = await reportedProblem()
  t.regex(refused?.reason ?? '', /pre hook failed.*it is Friday/)
  t.false(refused?.mayPass)
  t.regex(warnings.join('\n'), /^konta\.yaml in the repository is ignored, including its hooks/)
  const { troubles } = await readState(dataDir)
  t.regex(troubles?.['']?.reason ?? '', /it is Friday/)

  commit = 'f'.repeat(40)
  t.like(await reportedProblem(), { mayPass: false })
  t.false(existsSync(join(dataDir, 'releases')))
})
