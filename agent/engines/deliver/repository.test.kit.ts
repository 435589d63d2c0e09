import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { dirname, join } from 'node:path'
import process from 'node:process'
import { buffer } from 'node:stream/consumers'
import type { TeardownContext } from '../../../simulations/kit/teardown-context.test.kit.ts'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'

const ANA = ['-c', 'user.name=Ana', '-c', 'user.email=ana@example.com', '-c', 'commit.gpgsign=false']

/** Creates a team repository with one commit on `main`, and Ana's clone of it. */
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
    gitIn(clone, 'commit', '--message=chore(ana): by hand')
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
    /** Returns the author of each commit, oldest first. */
    authors: (): readonly string[] => git('log', '--reverse', '--format=%an', 'main').split('\n'),
    /** Rejects every push to `main`, and every commit whose subject does not start with `chore(SCOPE): `. */
    protect(): void {
      hook(
        'pre-receive',
        `while read old new ref; do
  [ $ref = refs/heads/main ] && { echo 'main is protected'; exit 1; }
  case $new in 0000000*) continue ;; esac
  git log --format=%s $new --not --all | grep -v '^chore(.*): ' && { echo 'wrong format'; exit 1; }
done; true`,
      )
    },
    /** Merges as a Git host does, on the server. */
    merge(branch: string, how: 'squash' | 'commit' = 'squash'): string {
      const tree = git('merge-tree', '--write-tree', 'main', branch)
      const parents = ['-p', 'main', ...(how === 'commit' ? ['-p', branch] : [])]
      git('update-ref', 'refs/heads/main', git('commit-tree', tree, ...parents, '-m', `merge ${branch}`))
      return git('rev-parse', 'main')
    },
    /** Adds a commit by Ana to an existing branch. */
    editOn(branch: string, files: Readonly<Record<string, string>>): string {
      gitIn(clone, 'fetch', url, branch)
      gitIn(clone, 'reset', '--hard', 'FETCH_HEAD')
      return commit(files, branch)
    },
    branches: (): readonly string[] => git('for-each-ref', '--format=%(refname:short)').split('\n'),
    /** Makes a commit by Ana land during the next push. */
    editInNextPush(files: Readonly<Record<string, string>>): string {
      const made = edit(files, 'coming')
      hook('pre-receive', `rm hooks/pre-receive; env -i PATH="$PATH" git update-ref refs/heads/main ${made}`)
      return made
    },
  }
}

/** Serves a folder's repositories on loopback with `git http-backend`, for one `USER:TOKEN`. Returns the origin. */
export async function serveRepository(t: TeardownContext, folder: string, login: string): Promise<string> {
  const server = createServer((request, response) => {
    if (request.headers.authorization !== `Basic ${Buffer.from(login).toString('base64')}`)
      return void response.writeHead(401, { 'www-authenticate': 'Basic realm="git"' }).end()
    const [PATH_INFO, QUERY_STRING = ''] = (request.url ?? '').split('?')
    const env = {
      PATH: process.env['PATH'],
      GIT_PROJECT_ROOT: folder,
      GIT_HTTP_EXPORT_ALL: '1',
      REMOTE_USER: 'runner',
      REQUEST_METHOD: request.method,
      CONTENT_TYPE: request.headers['content-type'],
      PATH_INFO,
      QUERY_STRING,
    }
    void buffer(request).then(input => {
      const output = execFileSync('git', ['http-backend'], { env, input })
      const end = output.indexOf('\r\n\r\n')
      const type = /^Content-Type: (.*)/im.exec(output.subarray(0, end).toString())?.[1] ?? ''
      response.writeHead(200, { 'content-type': type }).end(output.subarray(end + 4))
    })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => void server.close())
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}
