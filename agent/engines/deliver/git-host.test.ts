// The Git mirror against real servers that drop connections or deny access.
import { randomBytes } from 'node:crypto'
import { chmodSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import test, { type ExecutionContext } from 'ava'
import { BranchFolder } from '../../../runtime/lib/git/branch-folder.ts'
import { GitMirror, type Remote } from '../../../runtime/lib/git/git-mirror.ts'
import { isOutage } from '../../../runtime/lib/git/remote-failure.ts'
import {
  type FlakyHost,
  startGitDaemon,
  startHttpProxy,
  startSshd,
} from '../../../simulations/kit/git-host.test.kit.ts'
import { pollUntil } from '../../../simulations/kit/poll-until.test.kit.ts'
import { needSystemProgram } from '../../../simulations/kit/system-program.test.kit.ts'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import { testWithout } from '../../../simulations/kit/test-with.test.kit.ts'
import { serveRepository, teamRepository } from './repository.test.kit.ts'

type Repository = ReturnType<typeof teamRepository>
type Declare = (title: string, body: (t: ExecutionContext) => Promise<void>) => void

const AUTHOR = { name: 'Konorkestra', email: 'konorkestra@localhost' }
const TEXTS = new Map([['a.yaml', 'a']])
const { path: sshd = '', missing } = needSystemProgram('sshd')
/** These tests set `GIT_SSH_COMMAND` for the whole process. */
const withSshd: Declare = missing === undefined ? test.serial : testWithout(missing)
const withGit: Declare = test

async function overSsh(t: ExecutionContext, repository: Repository) {
  const server = await startSshd(t, sshd)
  process.env['GIT_SSH_COMMAND'] = `ssh -F ${server.config}`
  t.teardown(() => void delete process.env['GIT_SSH_COMMAND'])
  return { ...server, url: `ssh://127.0.0.1:${server.host.port}${repository.url}` }
}

async function overHttp(t: ExecutionContext, { home }: Repository) {
  const { host, origin } = await startHttpProxy(t, await serveRepository(t, home, 'x-access-token:hunter2'))
  return { host, url: `${origin}/team.git`, token: 'hunter2' }
}

const overGit = (t: ExecutionContext, { url }: Repository) => startGitDaemon(t, url)

function mirrorOf(t: ExecutionContext, remote: Omit<Remote, 'branch'>): GitMirror {
  return new GitMirror(join(tempDir(t), 'copy.git'), { ...remote, branch: 'main' })
}

function folderOf(t: ExecutionContext, url: string): BranchFolder {
  return new BranchFolder(join(tempDir(t), 'copy.git'), { url, branch: 'main' }, 'apps')
}

/** Lets the host apply the next push, and resets the connection before its response. */
async function loseResponse(repository: Repository, host: FlakyHost, meanwhile = (): unknown => undefined) {
  const applied = join(repository.home, 'applied')
  const wait = `for i in $(seq 300); do [ -e ${applied} ] && sleep 0.1; done`
  // Git reports a push's status before `post-receive`, so the hook must stop it earlier.
  repository.hook(
    'reference-transaction',
    `[ $1 = committed ] || exit 0; rm hooks/reference-transaction; touch ${applied}; ${wait}; true`,
  )
  await pollUntil('the host has applied the push', () => existsSync(applied))
  meanwhile()
  host.cut()
  rmSync(applied)
}

for (const [name, declare, serve] of [
  ['SSH', withSshd, overSsh],
  ['HTTP', withGit, overHttp],
  ['the Git protocol', withGit, overGit],
] as const)
  declare(`a read over ${name} survives a reset, a silent close and a cut download`, async t => {
    t.timeout(120_000)
    const repository = teamRepository(t)
    const commit = repository.edit({ large: randomBytes(300_000).toString('hex') })
    const { host, ...remote } = await serve(t, repository)
    host.drops = ['reset', 'close', null, 100_000]
    t.is(await mirrorOf(t, remote).mirror(), commit)
    t.is(host.connections, 5)
  })

for (const [name, declare, serve] of [
  ['SSH', withSshd, overSsh],
  ['the Git protocol', withGit, overGit],
] as const) {
  declare(`a push over ${name} is applied once, whether its request or its response is lost`, async t => {
    t.timeout(120_000)
    const repository = teamRepository(t)
    const { host, url } = await serve(t, repository)
    const folder = folderOf(t, url)
    const at = await folder.fetchHead()
    host.drops = ['reset']
    const [, commit] = await Promise.all([
      loseResponse(repository, host),
      folder.push(at, TEXTS, 'a', AUTHOR),
    ])
    t.is(repository.head(), commit)

    const next = await folder.fetchHead()
    await Promise.all([
      loseResponse(repository, host, () => repository.edit({ 'apps/a.yaml': 'a' })),
      folder.push(next, new Map([['a.yaml', 'reverted at once']]), 'b', AUTHOR),
    ])
    t.deepEqual(repository.authors(), ['Ana', 'Konorkestra', 'Konorkestra', 'Ana'])
  })

  declare(`a branch is replaced and deleted over ${name} although the responses are lost`, async t => {
    t.timeout(120_000)
    const repository = teamRepository(t)
    const { host, url } = await serve(t, repository)
    const folder = folderOf(t, url)
    const commit = await folder.commit(await folder.fetchHead(), TEXTS, 'a', AUTHOR)
    const review = () => repository.editOn('new', { notes: 'reviewed' })
    await Promise.all([loseResponse(repository, host, review), folder.replace('new', commit, undefined)])
    t.is(repository.git('rev-parse', 'new^'), commit)
    const tip = repository.git('rev-parse', 'new')
    await Promise.all([loseResponse(repository, host), folder.replace('new', null, tip)])
    t.deepEqual(repository.branches(), ['main'])
  })
}

test("a hook's rejection is no outage whatever it prints, even after a dropped connection", async t => {
  const repository = teamRepository(t)
  const { host, url } = await overGit(t, repository)
  const folder = folderOf(t, url)
  const at = await folder.fetchHead()
  repository.hook('pre-receive', 'echo run >>runs; echo "linter: Connection refused"; exit 1')
  host.drops = ['reset']
  const thrown = await t.throwsAsync(folder.push(at, TEXTS, 'a', AUTHOR), {
    message: /rejected the push: remote: linter: Connection refused; ! \[remote rejected\]/,
  })
  t.false(isOutage(thrown))
  t.is(readFileSync(join(repository.url, 'runs'), 'utf8'), 'run\n')
})

test('an outage ends after three retries, and a stop ends it sooner', async t => {
  t.timeout(120_000)
  const { host, url } = await overGit(t, teamRepository(t))
  host.isDown = true
  t.true(isOutage(await t.throwsAsync(mirrorOf(t, { url }).mirror())))
  t.is(host.connections, 4)
  const stalled = pollUntil('it has tried once', () => host.connections > 4).then(() => 'it was stopped')
  await t.throwsAsync(mirrorOf(t, { url, stalled }).mirror())
  t.true(host.connections < 8)
})

test('a wrong token fails at once, and the error does not contain it', async t => {
  const { host, url } = await overHttp(t, teamRepository(t))
  const thrown = await t.throwsAsync(mirrorOf(t, { url, token: 'hunter3' }).mirror(), {
    message: /^(?!.*hunter3).*The repository requires a valid token/,
  })
  t.deepEqual([isOutage(thrown), host.connections], [false, 1])
})

withSshd('an SSH error that cannot pass fails at once, with its cause and a hint', async t => {
  t.timeout(120_000)
  const { host, url, fileOf, publicKey } = await overSsh(t, teamRepository(t))
  const failsAtOnce = async (work: () => Promise<unknown>, message: RegExp): Promise<void> => {
    host.connections = 0
    const thrown = await t.throwsAsync(work, { message })
    t.notRegex(thrown.message, /token|\n/i)
    t.deepEqual([isOutage(thrown), host.connections], [false, 1])
  }
  const read = () => mirrorOf(t, { url }).mirror()
  const folder = folderOf(t, url)
  const at = await folder.fetchHead()
  await failsAtOnce(() => mirrorOf(t, { url: `${url}x` }).mirror(), /does not appear to be a git repository/)

  const refusal = "printf 'error:\\nerror: key 7 is not authorized to write here\\nerror:\\n' >&2; exit 1"
  writeFileSync(fileOf('authorized_keys'), `command="${refusal}" ${publicKey('user')}`)
  await failsAtOnce(
    () => folder.push(at, TEXTS, 'a', AUTHOR),
    /: error: key 7 is not authorized to write here\. A push needs an SSH key with write access$/,
  )
  writeFileSync(fileOf('authorized_keys'), publicKey('other'))
  await failsAtOnce(read, /Permission denied \(publickey\)\. The host accepts no SSH key/)
  writeFileSync(fileOf('authorized_keys'), publicKey('user'))
  chmodSync(fileOf('user'), 0o644)
  await failsAtOnce(read, /Permissions 0644 for '\S+user' are too open.*set its mode to 0600$/)
  writeFileSync(fileOf('known_hosts'), `host ${publicKey('other')}`)
  await failsAtOnce(read, /Offending ED25519 key in \S+known_hosts:1.*The host's SSH key has changed/)
  writeFileSync(fileOf('known_hosts'), '')
  await failsAtOnce(read, /The host's SSH key is unknown: add it to ~\/\.ssh\/known_hosts/)
})
