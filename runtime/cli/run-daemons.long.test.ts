// Tests `konor run` with a real central, a real agent, and Debian's nginx, PostgreSQL and Redis.
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, chownSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { ChildProgram } from '../../simulations/kit/child-program.test.kit.ts'
import { freePort } from '../../simulations/kit/free-port.test.kit.ts'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import { spawnKonor } from '../../simulations/kit/spawn-konor.test.kit.ts'
import { testWith } from '../../simulations/kit/test-with.test.kit.ts'
import { startCluster } from '../../simulations/kit/cluster.test.kit.ts'

const testWithNginx = testWith('nginx')
const testWithRedis = testWith('redis-server')
const testWithPostgres = testWith('pg_createcluster')

/** Starts one node in the group `payments`. */
async function startNode(t: ExecutionContext) {
  const { home, up, agent, konor } = await startCluster(t)
  await up()
  await konor(['apply', '-f', 'payments.yaml', '--wait'])
  await agent('n1', (await konor(['token', 'create', 'payments'])).out.trim())
  const set = (entry: string, wait = ['--wait', '--timeout', '60s']) =>
    konor(['config', 'set', '/teams/payments', entry, ...wait])
  const run = (...args: string[]): ChildProgram =>
    spawnKonor(t, ['run', '--group', 'payments', '--socket', join(home, 'n1.sock'), ...args], { cwd: home })
  const nodes = async (): Promise<string> => (await konor(['describe', 'node', 'n1', '-o', 'json'])).out
  return { home, konor, set, run, nodes }
}

const output = (program: string, ...args: string[]): string =>
  execFileSync(program, args, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'] }).trim()

async function startNginxNode(t: ExecutionContext, nginx: string) {
  const node = await startNode(t)
  const [file, pidFile, port] = [
    join(node.home, 'nginx.conf'),
    join(node.home, 'nginx.pid'),
    await freePort(),
  ]
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
    one => `${one}_temp_path ${one};`,
  )
  const conf = (text: string, more = ''): string => `pid ${pidFile}; error_log error.log; events {}
    http { access_log off; ${temporary.join(' ')} server { listen 127.0.0.1:${port}; ${more} return 200 ${text}; } }`
  await node.set(`conf=${conf('one')}`)
  const url = `http://127.0.0.1:${port}`
  const served = async (): Promise<string> => (await fetch(url, { headers: { connection: 'close' } })).text()
  const command = [nginx, '-p', node.home, '-e', 'error.log', '-c', file]
  const verify = `grep -q "return 200 $(${process.execPath} -e 'fetch("${url}").then(r => r.text()).then(console.log)');" ${file}`
  const options = [
    '--file',
    `conf=${file}`,
    '--check',
    `${command.join(' ')} -t`,
    '--verify',
    verify,
    '--settle',
    '3s',
  ]
  return { ...node, file, pidFile, conf, served, command, options }
}

for (const mode of ['a signal', '--reload'])
  testWithNginx(
    `nginx with ${mode}: a syntax error and a port in use are both rolled back`,
    async (t, nginx) => {
      const { set, run, file, conf, served, command, options, nodes } = await startNginxNode(t, nginx)
      const foreground = ['-g', 'daemon off;']
      if (mode === 'a signal') run(...options, '--on-change', 'signal:HUP', '--', ...command, ...foreground)
      else {
        writeFileSync(file, conf('one'))
        const service = new ChildProgram(t, nginx, [...command.slice(1), ...foreground])
        await pollUntil('nginx serves', served, { onTimeout: () => service.describe() })
        run(...options, '--reload', `${command.join(' ')} -s reload`)
      }
      await pollUntil('konor run has registered', async () => (await nodes()).includes('"running"'))
      t.is((await set(`conf=${conf('two')}`)).code, 0)
      t.is(await served(), 'two')

      const typo = await set(`conf=${conf('three', 'lisen 1;')}`)
      t.is(typo.code, 8)
      t.regex(typo.err, /unknown directive "lisen"/)

      const taken = createServer().listen(0, '127.0.0.1')
      await once(taken, 'listening')
      t.teardown(() => void taken.close())
      const busy = await set(
        `conf=${conf('four', `listen 127.0.0.1:${(taken.address() as AddressInfo).port};`)}`,
      )
      t.is(busy.code, 8)
      t.regex(busy.err, /the --verify command exited 1/)
      t.deepEqual([await served(), readFileSync(file, 'utf8')], ['two', conf('two')])
    },
  )

testWithNginx('nginx without "daemon off" is reported', async (t, nginx) => {
  const { run, file, pidFile, command } = await startNginxNode(t, nginx)
  const running = run('--file', `conf=${file}`, '--', ...command)
  await running.exited
  const pid = Number(readFileSync(pidFile, 'utf8'))
  process.kill(pid)
  t.regex(running.stderr, new RegExp(`nginx daemonized: .* process ${pid} `))
})

testWithRedis(
  'Redis applies changes through CONFIG SET and keeps its value when it rejects one',
  async (t, redis) => {
    const { home, set, run } = await startNode(t)
    const socket = join(home, 'redis.sock')
    const limit = (): string =>
      output('redis-cli', '-s', socket, 'config', 'get', 'maxmemory').split('\n')[1] ?? ''
    const reload = `redis-cli -e -s ${socket} config set maxmemory "$RATE_LIMIT"`
    const server = new ChildProgram(t, redis, ['--port', '0', '--unixsocket', socket, '--save', ''], {
      cwd: home,
    })
    await server.waitForOutput(/ready to accept/i)
    run('--reload', reload)
    await pollUntil('Redis has the first value', () => limit() === '1000')
    t.is((await set('rate-limit=8000000')).code, 0)
    const bad = await set('rate-limit=plenty')
    t.is(bad.code, 8)
    t.regex(bad.err, /the --reload command exited 1: ERR/)
    t.is(limit(), '8000000')
  },
)

testWithRedis(
  'a change to "daemonize yes" is rolled back, and Redis runs in the foreground',
  async (t, redis) => {
    const { home, set, run } = await startNode(t)
    const [file, socket] = [join(home, 'redis.conf'), join(home, 'redis.sock')]
    const conf = (daemonize: string): string =>
      `conf=port 0\nunixsocket ${socket}\nsave ""\npidfile ${home}/redis.pid\ndaemonize ${daemonize}\n`
    await set(conf('no'))
    await run('--file', `conf=${file}`, '--settle', '3s', '--', redis, file).waitForOutput(/ready to accept/i)
    const bad = await set(conf('yes'))
    t.is(bad.code, 8)
    t.regex(bad.err, /redis-server daemonized/)
    const daemonize = (): string => output('redis-cli', '-s', socket, 'config', 'get', 'daemonize')
    t.is(await pollUntil('Redis answers', daemonize), 'daemonize\nno')
  },
)

async function startPostgresNode(t: ExecutionContext) {
  const node = await startNode(t)
  const bin = join('/usr/lib/postgresql', readdirSync('/usr/lib/postgresql').at(-1) ?? '', 'bin')
  const folder = join(node.home, 'postgres')
  const [data, file] = [join(folder, 'data'), join(folder, 'konor.conf')]
  mkdirSync(folder)
  writeFileSync(file, '', { mode: 0o644 })
  // PostgreSQL refuses to run as root.
  const isRoot = process.getuid?.() === 0
  const asUser = isRoot ? ['setpriv', '--reuid=postgres', '--regid=postgres', '--clear-groups'] : []
  chmodSync(node.home, 0o755)
  if (isRoot) chownSync(folder, Number(output('id', '-u', 'postgres')), 0)
  output(
    'env',
    '-C',
    folder,
    ...asUser,
    join(bin, 'initdb'),
    '--no-sync',
    '-U',
    'postgres',
    '-A',
    'trust',
    data,
  )
  const settings = `listen_addresses = ''\nunix_socket_directories = '${folder}'\ninclude '${file}'\n`
  writeFileSync(join(data, 'postgresql.conf'), settings)
  await node.set('conf=max_connections = 20')
  const psql = ['-h', folder, '-U', 'postgres', '-At']
  const server = [...asUser, join(bin, 'postgres'), '-D', data]
  const query = (sql: string): string => output('psql', ...psql, '-c', sql)
  const start = async (...options: string[]): Promise<ChildProgram> => {
    const running = node.run('--file', `conf=${file}`, '--settle', '4s', ...options, '--', ...server)
    await pollUntil('PostgreSQL answers', () => query('select 1'), { onTimeout: () => running.describe() })
    return running
  }
  const connectIdleClient = async (): Promise<void> => {
    const client = new ChildProgram(t, 'psql', psql)
    client.write("select 'connected';\n")
    await client.waitForOutput(/connected/)
  }
  return { ...node, psql, server, query, start, connectIdleClient }
}

testWithPostgres('PostgreSQL: a setting that a reload cannot apply is rolled back', async t => {
  const { set, psql, server, query, start } = await startPostgresNode(t)
  const verify = `test "$(psql ${psql.join(' ')} -c 'select count(*) from pg_settings where pending_restart')" = 0`
  await start('--on-change', 'signal:HUP', '--check', `${server.join(' ')} -C work_mem`, '--verify', verify)
  t.is((await set('conf=max_connections = 20\nwork_mem = 8MB')).code, 0)
  t.regex((await set('conf=max_connections = 20\nwork_mem = lots')).err, /the check exited 1[^]*work_mem/)
  t.regex((await set('conf=max_connections = 50\nwork_mem = 16MB')).err, /the --verify command exited 1/)
  t.true(await pollUntil('the old setting is back', () => query('show work_mem') === '8MB'))
})

testWithPostgres('PostgreSQL with an idle client restarts cleanly with --stop-signal INT', async t => {
  const { set, query, start, connectIdleClient } = await startPostgresNode(t)
  const running = await start('--stop-signal', 'INT', '--grace', '30s')
  await connectIdleClient()
  t.is((await set('conf=max_connections = 50')).code, 0)
  t.is(await pollUntil('PostgreSQL answers', () => query('show max_connections')), '50')
  t.notRegex(running.stderr, /SIGKILL|automatic recovery/)
})

testWithPostgres(
  'PostgreSQL with an idle client is killed after SIGTERM, and the kill is reported',
  async t => {
    const { set, start, connectIdleClient, nodes } = await startPostgresNode(t)
    const running = await start('--grace', '1s')
    await connectIdleClient()
    await set('conf=max_connections = 50')
    t.regex(running.stderr, /did not stop within 1 s of SIGTERM and was killed/)
    await pollUntil('the node shows it', async () => (await nodes()).includes('did not stop within'))
  },
)

test('a mistyped konor run does not block a rollout, but a failed start during a bake counts as a crash', async t => {
  const { home, konor, set, run, nodes } = await startNode(t)
  const mistyped = [
    ['--', './missing'],
    ['--settle', '30s', '--', 'false'],
    ['--reload', 'relaod'],
  ]
  for (const args of mistyped) t.not((await run(...args).exited).code, 0)
  t.is((await set('rate-limit=1')).code, 0)
  t.notRegex(await nodes(), /"gone"|"refused"/)

  const policy = { uses: 'gradual', with: { waves: ['100%'], bake: '10m' } }
  const documents = [
    { kind: 'Policy', metadata: { name: 'slow' }, spec: policy },
    { kind: 'Group', metadata: { name: 'payments' }, spec: { sets: ['/teams/payments'], policy: 'slow' } },
  ].map(document => JSON.stringify({ apiVersion: 'konorkestra/v1', ...document }))
  writeFileSync(join(home, 'slow.yaml'), documents.join('\n---\n'))
  t.is((await konor(['apply', '-f', 'slow.yaml', '--wait'])).code, 0)
  await set('rate-limit=2', [])
  const read = ['read', 'payments', 'rate-limit', '--socket', join(home, 'n1.sock')]
  await pollUntil('the node serves the candidate', async () => (await konor(read)).out === '2\n')
  await run('--settle', '30s', '--', 'false').exited
  await pollUntil('the crash is reported', async () => /"gone"|"refused"/.test(await nodes()))
})
