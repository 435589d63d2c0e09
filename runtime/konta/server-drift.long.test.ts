import { cpSync, mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { CHECKED, FAILED, oneApp, sh, SUCCESS } from './one-app.test.kit.ts'
import { docker, testWithDocker } from './server.test.kit.ts'

const ON_EDGE = { ...CHECKED, network_mode: undefined, networks: ['edge'] }
const subnet = (text: string) => ({ ipam: { config: [{ subnet: text }] } })

testWithDocker('repairs the running release while a rollback is refused', async t => {
  const { name, data, deploy, konta, run, inside, now } = oneApp(t)
  const [first, second] = [join(data, 'shared', name, 'one'), join(data, 'shared', name, 'two')]
  await deploy({ services: { db: { ...CHECKED, volumes: ['./one:/data'] } } })
  await deploy({ services: { db: { ...CHECKED, volumes: ['./two:/data'] } } })
  inside('db', 'echo orders > /data/table')
  const refused = await konta('rollback', name)
  t.is(refused.code, FAILED)
  docker('stop', `${name}-db-1`)
  const preview = await konta('run', '--dry-run')
  await run(FAILED)
  t.is(inside('db', 'cat /data/table'), 'orders')
  t.regex(preview.stdout, /block, db would start without its data/)
  t.regex(refused.stderr, /keeps its release .* db would start without its data/)
  renameSync(join(second, 'table'), join(first, 'table'))
  await run()
  t.like(await now(), { state: 'pinned' })
  t.is(inside('db', 'cat /data/table'), 'orders')
})

testWithDocker("a renamed application waits for the server's files of its old name", async t => {
  const { name, app, data, deploy, git, commit, konta, inside } = oneApp(t)
  const renamed = app('store')
  const shared = join(data, 'shared', name)
  mkdirSync(shared, { recursive: true })
  writeFileSync(join(shared, '.env'), 'PW=secret\n')
  writeFileSync(join(shared, 'app.env'), 'KEY=k\n')
  const db = { ...CHECKED, environment: { PW: '${PW:-}' }, env_file: [{ path: 'app.env', required: false }] }
  await deploy({ name, services: { db } })
  git('mv', `apps/${name}`, `apps/${renamed}`)
  commit()
  t.regex((await konta('run', '--dry-run')).stdout, /block, it would start without \.env, app\.env from/)
  t.is((await konta('run')).code, FAILED)
  t.is(inside('db', 'echo $PW $KEY'), 'secret k')
  cpSync(shared, join(data, 'shared', renamed), { recursive: true })
  const { code, stderr } = await konta('run')
  t.is(code, SUCCESS)
  t.notRegex(stderr, /failed|another name/)
  t.is(inside('db', 'echo $PW $KEY'), 'secret k')
})

testWithDocker('reports an existing network that differs from the Compose file', async t => {
  const { name, deploy, run, now, containers } = oneApp(t)
  docker('network', 'create', '--subnet=172.29.7.0/24', name)
  t.teardown(() => {
    docker('rm', '-f', containers(name))
    docker('network', 'rm', name)
  })
  const withEdge = (edge: object) =>
    deploy({ services: { web: ON_EDGE }, networks: { edge: { name, ...edge } } })
  await withEdge({ internal: true })
  t.regex((await now()).reason, /exists without `internal: true`/)
  await withEdge(subnet('172.29.8.0/24'))
  const before = containers(name)
  await run()
  t.is(containers(name), before)
  t.like(await now(), { state: 'drifted' })
  t.regex((await now()).reason, /exists without `subnet: 172.29.8.0\/24`/)
  await withEdge(subnet('172.29.7.0/24'))
  t.like(await now(), { state: 'healthy' })
})

testWithDocker('refuses to change a network until the other application leaves it', async t => {
  const { name, app, write, deploy, konta, field, now } = oneApp(t)
  const other = app('z')
  const setOther = (model: object) => write(other, { files: { 'compose.yaml': JSON.stringify(model) } })
  const proxy = (text: string) => ({
    services: { proxy: ON_EDGE },
    networks: { edge: { name, ...subnet(text) } },
  })
  setOther({ services: { web: ON_EDGE }, networks: { edge: { name, external: true } } })
  await deploy(proxy('172.29.9.0/24'))
  const started = field('proxy', '.State.StartedAt')
  await deploy(proxy('172.29.10.0/24'), {}, FAILED)
  t.is(field('proxy', '.State.StartedAt'), started)
  t.regex(
    (await konta('run', '--dry-run')).stdout,
    new RegExp(`block, network .* while ${other}-web-1 uses it`),
  )
  setOther({ services: { web: CHECKED } })
  await deploy(proxy('172.29.10.0/24'))
  t.like(await now(), { state: 'healthy' })
  t.regex(docker('exec', `${name}-proxy-1`, ...sh('cat /etc/hosts')), /172\.29\.10\./)
})

testWithDocker('reports a shared folder that was replaced under its container', async t => {
  const { name, data, deploy, run, now } = oneApp(t)
  await deploy({ services: { db: { ...CHECKED, healthcheck: undefined, volumes: ['./data:/data'] } } })
  t.like(await now(), { state: 'healthy' })
  const folder = join(data, 'shared', name, 'data')
  rmSync(folder, { recursive: true })
  mkdirSync(folder)
  await run()
  t.like(await now(), { state: 'drifted' })
  t.regex((await now()).reason, /data was replaced, and db still has the earlier folder/)
  docker('restart', `${name}-db-1`)
  await run()
  t.like(await now(), { state: 'healthy' })
})

testWithDocker('applies a change to an absolute env_file, and only to its service', async t => {
  const { home, deploy, run, inside, field } = oneApp(t)
  const file = join(home, 'web.env')
  writeFileSync(file, 'KEY=first\n')
  await deploy({ services: { web: { ...CHECKED, env_file: [file] }, db: CHECKED } })
  const started = field('db', '.State.StartedAt')
  writeFileSync(file, 'KEY=second\n')
  await run()
  t.is(inside('web', 'echo $KEY'), 'second')
  t.is(field('db', '.State.StartedAt'), started)
})
