// Runs the files of the guide "Migrate from consul-template" on three nodes, with a real nginx, PostgreSQL and Vault.
// Each node has its own loopback address, so that all nodes can use the same ports.
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import type { ExecutionContext } from 'ava'
import { startCluster } from '../kit/cluster.test.kit.ts'
import { freePort } from '../kit/free-port.test.kit.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { spawnKonor } from '../kit/spawn-konor.test.kit.ts'
import { needSystemProgram } from '../kit/system-program.test.kit.ts'
import { testWith, testWithout } from '../kit/test-with.test.kit.ts'
import { startVault } from '../kit/vault.test.kit.ts'

const GUIDE = new URL('../../../docs/guides/develop/migrate-from-consul-template.md', import.meta.url)
const PASSWORD = `it's a "$ecret" \\ #1`
const AS_POSTGRES = ['--reuid=postgres', '--regid=postgres', '--init-groups']

const programs = (['nginx', 'pg_createcluster', 'curl'] as const).map(needSystemProgram)
const missing =
  process.getuid?.() === 0
    ? programs.find(one => one.missing)?.missing
    : 'Only root can switch to the user postgres.'
const testWithPrograms = missing === undefined ? testWith('vault') : testWithout(missing)

/** Returns the guide's code block whose first line names this file. */
function fromGuide(name: string): string {
  const block = readFileSync(GUIDE, 'utf8')
    .split(/^```.*\n/m)
    .find(text => text.startsWith(`# ${name}\n`))
  if (block === undefined) throw new Error(`the guide has no ${name}`)
  return block
}

function output(program: string, args: readonly string[], input = '', env = {}): string {
  return execFileSync(program, args, {
    input,
    cwd: '/',
    encoding: 'utf8',
    stdio: 'pipe',
    env: { ...process.env, ...env },
  }).trim()
}

async function serve(
  t: ExecutionContext,
  text: string,
  port: number,
  address = '127.0.0.1',
): Promise<string> {
  const server = createServer((_, response) => response.end(text)).listen(port, address)
  t.teardown(() => void server.close())
  await once(server, 'listening')
  return `${address}:${port}`
}

/** Creates a database with the role `app`, which has no password yet. Each node gets a copy. */
function createDatabase(data: string): void {
  output('install', ['-d', '-o', 'postgres', data])
  const flags = ['--no-sync', '--no-locale', '--auth-local=peer', '--auth-host=scram-sha-256']
  output('setpriv', [...AS_POSTGRES, join(postgresFolder(), 'initdb'), ...flags, data])
  const single = [join(postgresFolder(), 'postgres'), '--single', '-F', '-D', data]
  output('setpriv', [...AS_POSTGRES, ...single], 'CREATE ROLE app LOGIN\n')
  output('install', ['-d', '-o', 'postgres', join(data, 'conf.d')])
  writeFileSync(join(data, 'pg_hba.conf'), 'host all app 127.0.0.0/8 scram-sha-256\n', { flag: 'a' })
}

function postgresFolder(): string {
  return join('/usr/lib/postgresql', readdirSync('/usr/lib/postgresql').at(-1) ?? '', 'bin')
}

/** Creates what Debian's packages would install on a node, below `root`. Returns the guide's services for it. */
function prepareNode(root: string, database: string, databasePort: number): string {
  const data = join(root, 'postgresql')
  mkdirSync(join(root, 'nginx/conf.d'), { recursive: true })
  output('cp', ['-a', database, data])
  writeFileSync(
    join(data, 'postgresql.conf'),
    `port = ${databasePort}\nunix_socket_directories = '${data}'\nfsync = off\ninclude_dir = 'conf.d'\n`,
  )
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
    one => `${one}_temp_path ${one};`,
  )
  writeFileSync(
    join(root, 'nginx/nginx.conf'),
    `pid nginx.pid; error_log stderr; events {}
    http { access_log access.log; ${temporary.join(' ')} add_header Worker $pid; include conf.d/*.conf; }`,
  )
  for (const name of ['nginx.liquid', 'postgresql.liquid', 'login.liquid'])
    writeFileSync(join(root, name), fromGuide(name))
  const nginx = [programs[0]?.path, '-p', join(root, 'nginx'), '-e', 'stderr', '-c', 'nginx.conf']
  return fromGuide('services.yaml')
    .replace('nginx -t', `${nginx.join(' ')} -t`)
    .replace('[nginx,', `[${nginx.join(', ')},`)
    .replace('/var/log/nginx', join(root, 'nginx'))
    .replace('/usr/lib/postgresql/15/bin', postgresFolder())
    .replaceAll('/etc/postgresql/15/main', data)
    .replaceAll('/etc/', `${root}/`)
}

function observe(root: string, address: string, httpPort: number, databasePort: number) {
  const login = ['-XAtw', '-h', address, '-p', `${databasePort}`, '-U', 'app', 'postgres']
  const query = (sql: string, password = PASSWORD): string =>
    output('psql', login, sql, { PGPASSWORD: password })
  const request = (): Promise<Response> =>
    fetch(`http://${address}:${httpPort}`, { headers: { connection: 'close' } })
  const files = ['nginx/conf.d/shop.conf', 'postgresql/conf.d/shop.conf', 'shop/login.env'].map(file =>
    join(root, file),
  )
  return {
    query,
    serves: async (): Promise<string> => `${await (await request()).text()} ${query('SHOW work_mem')}`,
    texts: (): string[] => files.map(file => readFileSync(file, 'utf8')),
    /** Differs after any write to a file, and after any reload. */
    traces: async (): Promise<unknown[]> => [
      files.map(file => statSync(file).ctimeMs),
      (await request()).headers.get('worker'),
      query('SELECT pg_conf_load_time()'),
    ],
  }
}

async function startShop(t: ExecutionContext, vaultProgram: string) {
  const { home, up, agent, konor } = await startCluster(t)
  const [vault] = await Promise.all([startVault(t, vaultProgram), up()])
  await vault.put('shop/db', { password: PASSWORD })
  const [httpPort, databasePort] = [await freePort(), await freePort()]
  const manifest = fromGuide('shop.yaml')
    .replace('8080', `${httpPort}`)
    .replace('10.0.1.1:9000', await serve(t, 'blue', await freePort()))
    .replace('bake: 5m', 'bake: 1s')
  t.like(await konor(['apply', '-f', '-', '--wait'], { input: manifest }), { code: 0 })
  chmodSync(home, 0o755)
  createDatabase(join(home, 'database'))
  const VAULT_TOKEN = await vault.tokenFor('secret/data/shop/db')
  const startNode = async (number: number) => {
    const [name, address, root] = [`n${number}`, `127.0.0.1${number}`, join(home, `etc${number}`)]
    const labels = ['--label', `address=${address}`, '--label', `ring=${number === 1 ? 'first' : 'rest'}`]
    await agent(name, (await konor(['token', 'create', 'shop'])).out.trim(), labels)
    const file = join(root, 'services.yaml')
    writeFileSync(file, prepareNode(root, join(home, 'database'), databasePort))
    const database = { PGHOST: join(root, 'postgresql'), PGPORT: `${databasePort}` }
    const running = spawnKonor(t, ['run', '--services', file, '--socket', join(home, `${name}.sock`)], {
      env: { ...vault.env, VAULT_TOKEN, ...database, NODE_ADDRESS: address, no_proxy: '*' },
    })
    return { name, address, running, ...observe(root, address, httpPort, databasePort) }
  }
  const nodes = await Promise.all([startNode(1), startNode(2), startNode(3)])
  const set = (...entries: string[]) =>
    konor(['config', 'set', '/shop', ...entries, '--wait', '--timeout', '2m'])
  return { nodes, set, konor }
}

testWithPrograms(
  'a port that is taken on the first node is rolled back before the others see it',
  async (t, vault) => {
    const { nodes, set, konor } = await startShop(t, vault)
    const [first, ...others] = nodes
    const allServe = (expected: string) =>
      Promise.all(
        nodes.map(({ name, running, serves }) =>
          pollUntil(`${name} serves ${expected}`, async () => (await serves()) === expected, {
            timeoutMs: 120_000,
            onTimeout: () => running.describe(),
          }),
        ),
      )
    await allServe('blue 8MB')
    t.throws(() => first.query('SELECT 1', 'wrong'), { message: /password authentication failed/ })

    const green = await serve(t, 'green', await freePort())
    const good = await set(`upstreams=["${green}"]`, 'work_mem=16MB')
    t.is(good.code, 0, good.err)
    await allServe('green 16MB')
    const { out: findings } = await konor(['doctor', 'shop'])
    t.regex(findings, /^postgresql: passes its --verify command after each change/m)
    t.notRegex(findings, /^(warn|fail) +(unloaded|unverified-load|uncounted +shop: (postgresql|login))/m)

    const takenPort = await freePort()
    await serve(t, 'another program', takenPort, first.address)
    const [texts, traces] = [first.texts(), await Promise.all(others.map(node => node.traces()))]
    const bad = await set(`http_port=${takenPort}`, 'work_mem=32MB')
    t.is(bad.code, 8, bad.err)
    t.regex(bad.err, /n1[^]*the --verify command exited 1/)
    await first.running.waitForOutput(/Address already in use/)
    await allServe('green 16MB')
    await pollUntil('the first node has its previous files', () => isDeepStrictEqual(first.texts(), texts))
    t.deepEqual(await Promise.all(others.map(node => node.traces())), traces)

    for (const { running } of nodes) {
      running.signal('SIGTERM')
      t.like(await running.exited, { code: 0 })
      t.notRegex(running.stdout + running.stderr + good.err + bad.err, /\$ecret/)
    }
  },
)
