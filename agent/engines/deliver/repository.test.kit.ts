import { execFileSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { TeardownContext } from '../../../simulations/kit/teardown-context.ts'
import { tempDir } from '../../../simulations/kit/temp-dir.ts'

const ANA = ['-c', 'user.name=Ana', '-c', 'user.email=ana@example.com', '-c', 'commit.gpgsign=false']

/** A team's repository with one commit on `main`, and the clone in which Ana works. */
export function teamRepository(t: TeardownContext) {
  const home = tempDir(t)
  const [url, clone] = [join(home, 'team.git'), join(home, 'ana')]
  const gitIn = (cwd: string, ...args: string[]): string =>
    execFileSync('git', [...ANA, ...args], { cwd, encoding: 'utf8', stdio: 'pipe' }).trim()
  const git = (...args: string[]): string => gitIn(url, ...args)
  gitIn(home, 'init', '--bare', '--initial-branch=main', url)
  gitIn(home, 'init', '--initial-branch=main', clone)
  const commit = (files: Readonly<Record<string, string>>, branch: string): string => {
    for (const [name, text] of Object.entries(files)) {
      mkdirSync(dirname(join(clone, name)), { recursive: true })
      writeFileSync(join(clone, name), text)
    }
    gitIn(clone, 'add', '--all')
    gitIn(clone, 'commit', '--message=by hand')
    gitIn(clone, 'push', url, `HEAD:refs/heads/${branch}`)
    return git('rev-parse', branch)
  }
  commit({ 'README.md': 'ours\n' }, 'main')
  const hook = (name: string, script: string): void => {
    mkdirSync(join(url, 'hooks'), { recursive: true })
    writeFileSync(join(url, 'hooks', name), `#!/bin/sh\n${script}\n`, { mode: 0o700 })
  }
  const edit = (files: Readonly<Record<string, string>>, branch = 'main'): string => {
    gitIn(clone, 'pull', '--ff-only', url, 'main')
    return commit(files, branch)
  }
  return {
    home,
    url,
    clone,
    git,
    hook,
    edit,
    head: (): string => git('rev-parse', 'main'),
    files: (): readonly string[] => git('ls-tree', '-r', '--name-only', 'main').split('\n'),
    /** Who made each commit, the oldest first. */
    authors: (): readonly string[] => git('log', '--reverse', '--format=%an', 'main').split('\n'),
    /** Ana's commit lands in the middle of the next push. */
    editInNextPush(files: Readonly<Record<string, string>>): string {
      const made = edit(files, 'coming')
      hook('pre-receive', `rm hooks/pre-receive; env -i PATH="$PATH" git update-ref refs/heads/main ${made}`)
      return made
    },
  }
}
