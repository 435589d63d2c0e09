import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import anyTest, { type ExecutionContext } from 'ava'
import { subscriptionAddress } from '../../../actors/domain/addresses.ts'
import type { ChildProgram } from '../../../simulations/kit/child-program.test.kit.ts'
import { MANIFEST, startCluster } from '../../../simulations/kit/cluster.test.kit.ts'
import { pollUntil } from '../../../simulations/kit/poll-until.test.kit.ts'
import { spawnKonor } from '../../../simulations/kit/spawn-konor.test.kit.ts'
import type { NewToken } from '../../core/contract/views.ts'

const test = anyTest.serial
const SDK = new URL('../../../agent/sdk/index.js', import.meta.url).href
const SERVICE = [
  '--spread',
  '0s',
  '--settle',
  '0s',
  '--',
  'sh',
  '-c',
  'echo limit $RATE_LIMIT; exec sleep 600',
]

/** Starts a central with the group `payments`, which lists the process `shop`. */
async function startPayments(t: ExecutionContext) {
  const cluster = await startCluster(t)
  const { home, konor } = cluster
  const central = await cluster.up()
  const succeed = async (...args: string[]): Promise<string> => {
    const { code, out, err } = await konor(args)
    t.is(code, 0, out + err)
    return out.trim()
  }
  writeFileSync(
    join(home, 'payments.yaml'),
    MANIFEST.replace('policy: eventual', 'policy: strong, processes: [shop]'),
  )
  await succeed('apply', '-f', 'payments.yaml')
  const token = await succeed('token', 'create', 'payments', '--ephemeral')
  const data = join(home, 'data')
  const joining = (args: readonly string[], env = {}): ChildProgram =>
    spawnKonor(t, ['run', '--join', ...args], {
      cwd: home,
      env: { KONOR_TOKEN: token, KONOR_DATA: data, ...env },
    })
  const nodes = (): Promise<string> => succeed('get', 'nodes', '-o', 'name')
  return { ...cluster, central, succeed, token, data, joining, nodes }
}

async function nodeOf(running: ChildProgram): Promise<string | undefined> {
  await running.waitForOutput(/^limit /m)
  return /node (\S+) in group payments/.exec(running.stderr)?.[1]
}

test('two equal commands are two nodes, get a change, and keep their names only with their data', async t => {
  const { joining, succeed, data, home, nodes, central, up } = await startPayments(t)
  const image = { KONOR_SOCKET: join(home, 'host.sock') }
  const both = [joining(SERVICE, image), joining(SERVICE, image)]
  const names = await Promise.all(both.map(nodeOf))
  t.not(names[0], names[1])
  t.false(existsSync(image.KONOR_SOCKET))
  await succeed('config', 'set', '/teams/payments', 'rate-limit=5', '--wait')
  t.regex(await succeed('describe', 'node', names[0] ?? ''), /shop/)
  for (const one of both) {
    t.like(await one.stop(), { code: 143 })
    t.is(one.stdout, 'limit 1000\nlimit 5\n')
    // On a busy machine, the agent also warns that it was not scheduled, or that a peer suspected it.
    const messages = one.stderr.replaceAll(/^.*"msg":"(this process stalled;|refuted a suspicion).*\n/gm, '')
    t.regex(messages, /^konor run: node .*\nnext: konor doctor\n$/)
  }
  await pollUntil('both nodes have left', async () => (await nodes()) === '')

  const renewed = { KONOR_TOKEN: await succeed('token', 'create', 'payments', '--ephemeral') }
  const again = joining(SERVICE, renewed)
  const kept = await nodeOf(again)
  t.true(names.includes(kept))
  await central.stop()
  await again.stop()
  const offline = joining(SERVICE, { KONOR_TOKEN: undefined })
  t.is(await nodeOf(offline), kept)
  t.is(offline.stdout, 'limit 5\n')
  t.regex(offline.stderr, /central is unreachable: starting with the stored values/)
  await up()
  await pollUntil('central sees the listed process', async () =>
    /shop.*running/.test(await succeed('describe', 'node', kept ?? '')),
  )
  await offline.kill()

  rmSync(data, { recursive: true })
  t.false(names.includes(await nodeOf(joining(SERVICE))))
})

test('the program and its hooks get the socket but no token, and the exit code is that of the program', async t => {
  const { joining, token } = await startPayments(t)
  const script = 'test -S "$KONOR_SOCKET" && env'
  for (const flags of [['--once'], ['--clean-env'], ['--clean-env', '--once'], []]) {
    const running = joining([
      ...flags,
      '--check',
      `${script} > check.env && ! grep konor1 check.env`,
      '--',
      'sh',
      '-c',
      `${script}; exit 7`,
    ])
    t.like(await running.exited, { code: 7 }, running.describe())
    t.regex(running.stdout, /^RATE_LIMIT=1000$/m)
    t.false((running.stdout + running.stderr).includes(token))
  }
  t.like(await joining(['--', 'true']).exited, { code: 0 })
  const missing = joining(['--', './missing'])
  await missing.exited
  t.regex(missing.stderr, /KONOR_RUN_START_FAILED/)
})

test('with --on-change none, the program gets no variables, and its SDK rejects a change', async t => {
  const { joining, home, konor, succeed } = await startPayments(t)
  writeFileSync(
    join(home, 'server.mjs'),
    `import { connect } from '${SDK}'
    const konor = await connect({ group: 'payments' })
    konor.onChange(({ next }) => {
      if (next.values['rate-limit'] === 0) throw new Error('no limit')
      console.log('changed to', next.values['rate-limit'])
    })
    process.on('SIGHUP', () => console.log('hangup'))
    setInterval(() => {}, 1000)
    console.log('limit', konor.snapshot.values['rate-limit'], process.env.RATE_LIMIT)`,
  )
  const running = joining(['--on-change', 'none', '--', process.execPath, 'server.mjs'])
  await nodeOf(running)
  // These keys would collide as variables.
  await succeed('config', 'set', '/teams/payments', 'rate-limit=5', 'rate_limit=6', '--wait')
  const rejected = await konor(['config', 'set', '/teams/payments', 'rate-limit=0', '--wait'])
  t.not(rejected.code, 0)
  t.regex(rejected.out + rejected.err, /no limit/)
  running.signal('SIGHUP')
  await running.waitForOutput(/^hangup$/m)
  t.regex(running.stdout, /^limit 1000 undefined\nchanged to 5\n/)
  t.notRegex(running.stderr, /variables|old value/)
  const doctor = await konor(['doctor', 'payments'])
  t.regex(doctor.out, /^shop: .*SDK/m)
  t.notRegex(doctor.out, /unloaded|undetected-hang/)
})

test('a failed start reaches central with its output, also without mkfifo and a temporary folder', async t => {
  const { joining, succeed, home } = await startPayments(t)
  const KONOR_TOKEN = await succeed('token', 'create', 'payments')
  const bare = { KONOR_TOKEN, PATH: home, TMPDIR: join(home, 'missing') }
  const script = 'test -f "$KONOR_REPORT" && echo no database >&2; exit 3'
  const running = joining(
    ['--name', 'n1', '--report', '--access-log', '-', '--', '/bin/sh', '-c', script],
    bare,
  )
  t.like(await running.exited, { code: 3 })
  t.regex(running.stderr, /^no database$/m)
  t.notRegex(running.stderr, /mkfifo/)
  t.regex(
    await succeed('describe', 'node', 'n1', '-o', 'json'),
    /"state": "gone",\s+"message": "exited 3: no database"/,
  )
})

test('a usage error comes before the node joins, and a rejected token names its cause', async t => {
  const { joining, succeed, nodes, konor, data, home } = await startPayments(t)
  for (const [args, message] of [
    [['--file', 'a.xyz', '--', 'true'], /the name must end with/],
    [['--stop-signal', 'NOPE', '--', 'true'], /expected a signal/],
    [['--allow-secret', 'vault://a', '--', 'true'], /needs --resolve/],
    [['--group', 'other', '--', 'true'], /--group other: the token is for payments/],
    [['--services', 's.yaml'], /--join cannot be combined with --services/],
    [[], /specify a command/],
  ] as const) {
    const running = joining(args)
    t.like(await running.exited, { code: 2 })
    t.regex(running.stderr, message)
  }
  t.false(existsSync(data))
  t.is(await nodes(), '')
  t.regex((await konor(['run', '--group', 'g', '--name', 'n', '--', 'true'])).err, /--name needs --join/)
  t.regex((await konor(['run', '--join', '--', 'true'], { env: { KONOR_DATA: data } })).err, /no join token/)

  writeFileSync(join(home, 'token'), await succeed('token', 'create', 'payments', '--uses', '1'))
  const once = (name: string): ChildProgram =>
    joining(['--token-file', 'token', '--name', name, '--data', name, '--', 'true'], {
      KONOR_TOKEN: undefined,
    })
  t.like(await once('first').exited, { code: 0 })
  t.is(await nodes(), 'node/first')
  const second = once('second')
  t.like(await second.exited, { code: 2 })
  t.regex(second.stderr, /error KONOR_AGENT_BAD_TOKEN: central rejected token .*use/)
})

test("an error of konor run reaches central as the node's reason", async t => {
  const { joining, succeed } = await startPayments(t)
  const KONOR_TOKEN = await succeed('token', 'create', 'payments')
  t.like(await joining(['--name', 'n1', '--', './missing'], { KONOR_TOKEN }).exited, { code: 20 })
  t.regex(await succeed('describe', 'node', 'n1', '-o', 'json'), /"message": "cannot start \.\/missing/)
})

test('central learns of a stop request while the program runs, so a later kill is no crash', async t => {
  const { joining, succeed, call } = await startPayments(t)
  const KONOR_TOKEN = await succeed('token', 'create', 'payments')
  const script = 'trap "" TERM; echo limit $RATE_LIMIT; exec sleep 600'
  const running = joining(['--name', 'n1', '--grace', '10m', '--', 'sh', '-c', script], { KONOR_TOKEN })
  const record = async (): Promise<string> =>
    (await call(`/api/v1/actors/${subscriptionAddress('payments', 'n1')}`)).text()
  await running.waitUntil('central sees the program', async () =>
    (await record()).includes('"state":"running"'),
  )
  t.notRegex(await record(), /"stopping"/)
  running.signal('SIGTERM')
  await running.waitUntil('central sees the request', async () =>
    (await record()).includes('"stopping":true'),
  )
  t.like(await running.kill(), { signal: 'SIGKILL' })
  const last = await record()
  t.regex(last, /"stopping":true/)
  t.notRegex(last, /"crashes":[1-9]/)
})

test('the program keeps running if central rejects the token after the start', async t => {
  const { joining, succeed } = await startPayments(t)
  const created = await succeed('token', 'create', 'payments', '--ephemeral', '-o', 'json')
  const { id, token } = JSON.parse(created) as NewToken
  const script = 'trap "echo hangup" HUP; echo limit $RATE_LIMIT; while :; do sleep 0.05; done'
  const running = joining(['--name', 'n1', '--', 'sh', '-c', script], { KONOR_TOKEN: token })
  await nodeOf(running)
  await succeed('token', 'revoke', id)
  await succeed('node', 'remove', 'n1')
  await running.waitForOutput(/KONOR_AGENT_BAD_TOKEN.*revoked[^]*the program keeps its values/)
  running.signal('SIGHUP')
  await running.waitForOutput(/^hangup$/m)
  t.like(await running.stop(), { code: 143 })
  t.is(running.stdout, 'limit 1000\nhangup\n')
  t.false(running.stderr.includes(token))
})

test('stored values start the program although central rejects the token', async t => {
  const { joining, succeed, nodes } = await startPayments(t)
  const created = await succeed('token', 'create', 'payments', '--ephemeral', '-o', 'json')
  const { id, token } = JSON.parse(created) as NewToken
  const first = joining(SERVICE, { KONOR_TOKEN: token })
  await nodeOf(first)
  await first.stop()
  await pollUntil('central has removed the node', async () => (await nodes()) === '')
  await succeed('token', 'revoke', id)
  // The first restart learns of its removal. The second redeems the token at once.
  for (let restart = 0; restart < 2; restart++) {
    const running = joining(SERVICE, { KONOR_TOKEN: token })
    await nodeOf(running)
    await running.waitForOutput(/starting with the stored values[^]*KONOR_AGENT_BAD_TOKEN.*revoked/)
    t.like(await running.stop(), { code: 143 })
    t.is(running.stdout, 'limit 1000\n')
  }
})

test('the doctor names a program whose hang nothing detects', async t => {
  const { joining, konor } = await startPayments(t)
  for (const flags of [[], ['--health', 'true']]) {
    const running = joining([...flags, ...SERVICE])
    let findings = ''
    await running.waitUntil('the doctor sees the program', async () => {
      findings = (await konor(['doctor', 'payments'])).out
      return /^shop: /m.test(findings)
    })
    t.is(/undetected-hang +payments: nothing detects a hang of shop/.test(findings), flags.length === 0)
    await running.stop()
  }
})

test('the token file may be a pipe', async t => {
  const { joining, home, token } = await startPayments(t)
  execFileSync('mkfifo', ['token'], { cwd: home })
  const running = joining(['--token-file', 'token', ...SERVICE], { KONOR_TOKEN: undefined })
  await writeFile(join(home, 'token'), token)
  t.truthy(await nodeOf(running))
})

test('on a terminal, konor token create prints a command without the token in its arguments', async t => {
  const { konor } = await startPayments(t)
  const asTerminal = 'process.stdout.isTTY=process.stderr.isTTY=true'
  const { out, err } = await konor(['token', 'create', 'payments', '--ephemeral'], {
    env: { NODE_OPTIONS: `--import=data:text/javascript,${asTerminal}` },
  })
  t.true(err.includes(`  KONOR_TOKEN=${out.trim()} konor run --join -- COMMAND\n`), err)
})

test('without stored values it waits for central, prints why, and a signal ends the wait', async t => {
  const { joining, central, up } = await startPayments(t)
  await central.stop()
  const [waiting, stopped, impatient] = [
    joining(SERVICE),
    joining(SERVICE),
    joining(['--timeout', '1s', ...SERVICE]),
  ]
  t.like(await impatient.exited, { code: 6 })
  t.regex(impatient.stderr, /KONOR_RUN_NOT_JOINED: gave up after 1 s .*127\.0\.0\.1/)
  await stopped.waitForOutput(/waiting up to 60 s for central: .*127\.0\.0\.1/)
  t.like(await stopped.stop(), { code: 143 })
  await up()
  t.truthy(await nodeOf(waiting))
})

test('a token with only labels finds its group, and files are written without a command', async t => {
  const { joining, succeed, home } = await startPayments(t)
  const selecting = MANIFEST.replace('name: payments', 'name: web').replace(
    'policy: eventual',
    'policy: eventual, nodes: { role: web }',
  )
  writeFileSync(join(home, 'web.yaml'), selecting)
  await succeed('apply', '-f', 'web.yaml')
  const KONOR_TOKEN = await succeed('token', 'create', '--label', 'role=web')
  // The socket does not fit in this directory.
  const KONOR_DATA = join(home, 'd'.repeat(100))
  mkdirSync(KONOR_DATA)
  const running = joining(['--file', 'out.json'], { KONOR_TOKEN, KONOR_DATA, XDG_RUNTIME_DIR: home })
  await running.waitUntil('the file is written', () => existsSync(join(home, 'out.json')))
  t.regex(running.stderr, /in group web/)
  t.like(await running.stop(), { code: 0 })
  t.deepEqual(
    readdirSync(home).filter(name => name.endsWith('.sock')),
    [],
  )
})
