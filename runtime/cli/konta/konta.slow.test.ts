import { execFileSync } from 'node:child_process'
import { createHmac } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { type AddressInfo, connect } from 'node:net'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { serveGroups } from '../../../agent/socket/serve-groups.test.kit.ts'
import { ChildProgram } from '../../../simulations/kit/child-program.test.kit.ts'
import { freePort } from '../../../simulations/kit/free-port.test.kit.ts'
import { pollUntil } from '../../../simulations/kit/poll-until.test.kit.ts'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import { type CommandResult, runCommand } from '../../lib/ports/node/run-command.ts'
import { signedHeaders } from '../../lib/webhook/delivery.ts'

/** Docker is always unreachable here. Tests that need containers are in `runtime/konta/containers.long.test.ts`. */
const NO_DOCKER = { DOCKER_HOST: 'unix:///nowhere/docker.sock' }

function konta(t: ExecutionContext, settings: string, env: Readonly<Record<string, string>> = {}) {
  const home = tempDir(t)
  const config = join(home, 'konta.yaml')
  writeFileSync(config, settings)
  const own = ['--config', config, '--data', join(home, 'data')]
  const command = (...args: readonly string[]): string[] => [
    'build/runtime/cli/konta/main.js',
    ...args,
    ...own,
  ]
  return {
    home,
    command,
    run: (...args: readonly string[]): Promise<CommandResult> =>
      runCommand(process.execPath, command(...args), {
        env: { ...NO_DOCKER, KONTA_TOKEN: 'very-secret', ...env },
      }),
  }
}

test('a signed webhook for the branch triggers a sync, and SIGHUP reloads the secret', async t => {
  const repository = tempDir(t)
  execFileSync('git', ['init', '--quiet', '-b', 'main', repository])
  const secret = join(tempDir(t), 'secret')
  writeFileSync(secret, 'hush\n')
  const port = await freePort()
  const { command } = konta(
    t,
    `repository: { url: ${repository}, interval: 3600 }\nwebhook: { secret_file: ${secret} }\n`,
  )
  const watch = command('watch', '--listen', `127.0.0.1:${port}`)
  const watching = new ChildProgram(t, process.execPath, watch, { env: NO_DOCKER })
  const url = `http://127.0.0.1:${port}`
  const passes = async (): Promise<string | undefined> =>
    /konta_passes_total (\d+)/.exec(await (await fetch(`${url}/metrics`)).text())?.[1]
  await pollUntil('the first poll has finished', async () => (await passes()) === '1', {
    onTimeout: () => watching.stderr,
  })
  const post = async (ref: string, delivery: string, key = 'hush'): Promise<number> => {
    const body = JSON.stringify({ ref: `refs/heads/${ref}` })
    const signature = `sha256=${createHmac('sha256', key).update(body).digest('hex')}`
    const headers = { 'x-hub-signature-256': signature, 'x-github-delivery': delivery }
    return (await fetch(`${url}/hooks/git`, { method: 'POST', body, headers })).status
  }
  const rude = connect(port, '127.0.0.1')
  rude.end('POST /hooks/git HTTP/1.1\r\nhost: x\r\ncontent-length: 9\r\n\r\n{')
  await once(rude.resume(), 'close')
  t.is(await post('main', 'a', 'another'), 401)
  t.is(await post('other', 'b'), 200)
  t.is(await passes(), '1')
  t.is(await post('main', 'c'), 202)
  await pollUntil('it polled again', async () => (await passes()) === '2')
  t.is(await post('main', 'c'), 202, 'a user requested a redelivery')
  // Uses GitLab's signature scheme and a body that exceeds the retained size.
  const body = JSON.stringify({ ref: 'refs/heads/main', commits: 'x'.repeat(3_000_000) })
  const postSigned = async (key: string): Promise<number> => {
    const headers = signedHeaders([key], 'id', body, Date.now())
    return (await fetch(`${url}/hooks/git`, { method: 'POST', body, headers })).status
  }
  t.deepEqual([await postSigned('another'), await postSigned('hush')], [401, 202])

  rmSync(secret)
  watching.signal('SIGHUP')
  await watching.waitForOutput(/cannot reload .*secret: no such file or directory/)
  t.is(await post('main', 'd'), 202)
  writeFileSync(secret, 'renewed\n')
  watching.signal('SIGHUP')
  await watching.waitForOutput(/updated the application settings/)
  t.deepEqual([await post('main', 'e'), await post('main', 'f', 'renewed')], [401, 202])
})

test('the token is sent only to its host and appears in no error or file', async t => {
  const asked: (string | undefined)[] = []
  const server = createServer((request, response) => {
    asked.push(request.headers.authorization)
    response.writeHead(403).end()
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.teardown(() => server.close())
  const { port } = server.address() as AddressInfo
  const { run, home } = konta(t, `repository: { url: "http://127.0.0.1:${port}/infra.git" }\n`)
  const { code, stdout, stderr } = await run('run')
  t.is(code, 6)
  const basic = Buffer.from('x-access-token:very-secret').toString('base64')
  t.is(asked[0], `Basic ${basic}`)
  t.regex(stderr, /cannot access \S*127\.0\.0\.1:\d+\/infra\.git: /)
  const files = readdirSync(home, { recursive: true, withFileTypes: true }).filter(entry => entry.isFile())
  const texts = files.map(entry => readFileSync(join(entry.parentPath, entry.name), 'latin1'))
  t.true(files.length > 2)
  for (const text of [stdout, stderr, ...texts]) t.false(text.includes('very-secret') || text.includes(basic))
})

test('install fails if secrets are set only in the current shell', async t => {
  const secret = join(tempDir(t), 'secret')
  writeFileSync(secret, 'hush')
  const install = (settings: string, env = {}) => konta(t, settings, env).run('install', '--unit', '-')
  const lost = await install('repository: { url: /repository }\n', { KONTA_WEBHOOK_SECRET: 'hush' })
  t.is(lost.code, 2)
  t.is(lost.stdout, '')
  t.regex(lost.stderr, /KONTA_TOKEN is set only in this shell.*repository\.token_file/)
  t.regex(lost.stderr, /webhook\.secret_file/)
  const kept = await install(`repository: { url: /repository, token_file: ${secret} }\n`)
  t.regex(kept.stdout, /^ExecStart=.* watch /m, kept.stderr)
})

test('status reports an unreachable repository', async t => {
  const { run } = konta(t, 'repository: { url: /nowhere }\n')
  t.is((await run('run')).code, 6)
  const { code, stderr } = await run('status')
  t.is(code, 0)
  t.regex(stderr, /repository not followed since \d.*: cannot access \/nowhere: /)
})

test('diff compares against the commit that a group pins', async t => {
  const repository = tempDir(t)
  const git = (...args: readonly string[]): string =>
    execFileSync('git', ['-C', repository, '-c', 'user.name=t', '-c', 'user.email=t@example.org', ...args], {
      encoding: 'utf8',
    }).trim()
  git('init', '--quiet', '-b', 'main')
  mkdirSync(join(repository, 'apps/web'), { recursive: true })
  for (const text of ['# allowed', '# newest']) {
    writeFileSync(join(repository, 'apps/web/compose.yaml'), `${text}\n`)
    git('add', '-A')
    git('commit', '-qm', text)
  }
  const { path, groups } = await serveGroups(t)
  groups.activate('g', { commit: git('rev-parse', 'HEAD~1') })
  const settings = `repository: { url: ${repository}, commit_from: { group: g } }\n`
  const { code, stdout, stderr } = await konta(t, settings, { KONOR_SOCKET: path }).run('diff', 'web')
  t.regex(stdout, /\+# allowed/, stderr)
  t.is(code, 1, 'there is a difference')
})

test('reports all problems in the settings at once', async t => {
  const { run } = konta(
    t,
    `repository: { branch: "..", intervall: 5 }
deploy: { health_timeout: soon, atomic: false }
logging: { level: loud }
`,
  )
  const { code, stderr } = await run('run')
  t.is(code, 2)
  for (const part of [
    'repository.url',
    'repository.branch',
    'repository.intervall',
    'deploy.health_timeout',
    'deploy.atomic',
    'logging.level',
  ])
    t.true(stderr.includes(part), `${part} in ${stderr}`)
})

test('a configured webhook is notified once about an unreadable repository', async t => {
  const received: string[] = []
  const server = createServer((request, response) => {
    request.on('data', (body: Buffer) => received.push(body.toString())).on('end', () => response.end())
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.teardown(() => server.close())
  const { port } = server.address() as AddressInfo
  const repository = `repository: { url: ${tempDir(t)} }\n`
  const { run } = konta(t, `${repository}notify: [{ url: "http://127.0.0.1:${port}/", form: slack }]\n`)
  for (let time = 0; time < 2; time++) t.is((await run('run')).code, 6)
  t.is(received.length, 1)
  t.regex(received[0] ?? '', /"text":".*cannot access/)
  const { stderr } = await konta(t, `${repository}notify: [{ url: nowhere }]\n`).run('run')
  t.regex(stderr, /notify\[0\]\.url: expected https/)
})

test('watch outlives the reader of its log, and counts the dropped lines', async t => {
  const port = await freePort()
  const { command } = konta(t, `repository: { url: ${join(tempDir(t), 'none')}, interval: 3600 }\n`)
  const watch = command('watch', '--listen', `127.0.0.1:${port}`)
  const args = ['-c', '"$@" 2>&1 | true', 'sh', process.execPath, ...watch]
  const watching = new ChildProgram(t, 'sh', args, { env: NO_DOCKER })
  await watching.waitUntil('a dropped line is counted', async () => {
    const response = await fetch(`http://127.0.0.1:${port}/metrics`).catch(() => undefined)
    return /^konta_log_lines_dropped_total [1-9]/m.test((await response?.text()) ?? '')
  })
  t.true(watching.running)
})
