import { readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { check, CHECKED, FAILED, imageWith, oneApp, sh, SUCCESS } from './one-app.test.kit.ts'
import { writeFiles } from './repository.test.kit.ts'
import { docker, testWithDocker } from './server.test.kit.ts'

const withVolume = (key: string, definition = {}) => ({
  services: { db: { ...CHECKED, volumes: [`${key}:/data/`] } },
  volumes: { [key]: definition },
})

testWithDocker(
  'refuses a renamed or redefined volume, also in a dry run, until the user decides',
  async t => {
    const { name, deploy, inside, konta, now } = oneApp(t)
    await deploy(withVolume('old'))
    inside('db', 'echo orders > /data/table')
    await deploy(withVolume('old', { driver_opts: { type: 'tmpfs', device: 'tmpfs' } }), {}, FAILED)
    t.regex((await now()).reason, /_old exists with another driver/)
    await deploy({ name: `${name}-later`, ...withVolume('new', { name: `${name}_old` }) })
    t.is(inside('db', 'cat /data/table'), 'orders')
    await deploy(withVolume('new'), {}, FAILED)
    t.regex((await konta('run', '--dry-run')).stdout, /block, .*db would start without its data.*_old/)
    t.is((await konta('run', name, '--allow-empty')).code, SUCCESS)
    t.is(inside('db', 'ls /data'), '')
    t.is((await konta('rollback', name)).code, SUCCESS)
    t.is(inside('db', 'cat /data/table'), 'orders')
  },
)

testWithDocker('a renamed application waits until it names the project that has its data', async t => {
  const { name, app, deploy, inside, git, commit, run, status, write, containers } = oneApp(t)
  const model = { services: { db: { ...CHECKED, volumes: ['data:/data', '/more'] } }, volumes: { data: {} } }
  await deploy(model)
  inside('db', 'echo a > /data/x; echo b > /more/x')
  const renamed = app('shop')
  git('mv', `apps/${name}`, `apps/${renamed}`)
  commit()
  await run(FAILED)
  t.regex((await status(renamed)).reason, new RegExp(`volume ${name}_data`))
  t.is(containers(renamed), '')
  const files = { 'compose.yaml': JSON.stringify(model), '.env': `COMPOSE_PROJECT_NAME=${name}\n` }
  write(renamed, { files })
  commit()
  await run()
  t.is(inside('db', 'cat /data/x /more/x'), 'a\nb')
  t.like(await status(renamed), { state: 'healthy' })
  const [copy, before] = [app('copy'), containers(name)]
  write(copy, { files })
  commit()
  await run(FAILED)
  git('rm', '-r', `apps/${copy}`)
  commit()
  await run()
  t.is(containers(name), before)
})

testWithDocker('an anonymous volume outlives its container', async t => {
  const { name, deploy, inside, run, field } = oneApp(t)
  const model = { services: { db: { ...CHECKED, volumes: ['/data'] } } }
  await deploy(model)
  inside('db', 'echo orders > /data/table')
  const image = imageWith(t, `${name}-site`, 'LABEL a=site')
  await deploy({ services: { web: { ...CHECKED, image, healthcheck: check('false') } } }, {}, FAILED)
  t.is(inside('db', 'cat /data/table'), 'orders')
  docker('rm', '-f', `${name}-db-1`)
  await run(FAILED)
  const id = field('db', '.Id')
  await deploy(model, { README: '' })
  t.deepEqual([field('db', '.Id'), inside('db', 'cat /data/table')], [id, 'orders'])
})

testWithDocker('written files follow a changed folder, and other services keep running', async t => {
  const { deploy, inside, field } = oneApp(t)
  const services = {
    web: { ...CHECKED, volumes: ['./site:/site'], healthcheck: check('grep -q ok /site/index') },
    db: { ...CHECKED, volumes: ['./init.sql:/init.sql:ro', '/data'], env_file: 'db.env' },
  }
  await deploy({ services }, { 'init.sql': '1', 'db.env': 'A=1' })
  const id = field('db', '.State.StartedAt')
  inside('web', 'echo mine > /site/db')
  await deploy({ services }, { 'site/index': 'ok 2' })
  t.is(inside('web', 'cat /site/db /site/index'), 'mine\nok 2')
  await deploy({ services }, { 'site/index': 'bad' }, FAILED)
  t.is(inside('web', 'cat /site/db /site/index'), 'mine\nok 2')
  t.is(field('db', '.State.StartedAt'), id)
})

testWithDocker('stops a writer before its files move, also if it mounts them through a symlink', async t => {
  const { name, commit, run, inside, repository, write } = oneApp(t)
  const command = sh('trap "echo saved > /site/db; exit 0" TERM; sleep 100000 & wait')
  const services = { web: { ...CHECKED, command, volumes: ['./link:/site'] } }
  const link = join(repository, 'apps', name, 'link')
  for (const site of ['ok 1', 'ok 2']) {
    write(name, { site, files: { 'compose.yaml': JSON.stringify({ services }) } })
    rmSync(link, { force: true })
    symlinkSync('site', link)
    commit()
    await run()
  }
  t.is(inside('web', 'cat /site/db /site/index'), 'saved\nok 2')
})

testWithDocker(
  'takes an env_file and a secret from the shared folder, and follows their changes',
  async t => {
    const { name, deploy, inside, run, now, data, konta } = oneApp(t)
    const shared = join(data, 'shared', name)
    const main = { ...CHECKED, env_file: 'app.env', secrets: ['key'], volumes: ['./app.env:/app.env:ro'] }
    await deploy({ services: { main }, secrets: { key: { file: 'keys/key' } } }, {}, FAILED)
    t.true((await now()).reason.includes(`create ${shared}/app.env`))
    writeFiles(shared, { 'app.env': 'A=1' })
    t.true((await konta('run', '--dry-run')).stdout.includes(`create ${shared}/keys/key`))
    writeFiles(shared, { 'keys/key': 'k' })
    await run()
    writeFiles(shared, { 'app.env': 'A=22' })
    t.regex((await konta('run', '--dry-run')).stdout, /heal/)
    await run()
    t.is(inside('main', 'echo $A; cat /run/secrets/key'), '22\nk')
    t.is((await konta('run', '--dry-run')).code, SUCCESS)
  },
)

testWithDocker('repairs a lost network, also of a release that an older konta started', async t => {
  const { name, deploy, run, now, data, containers } = oneApp(t)
  await deploy({ services: { web: { ...CHECKED, network_mode: undefined } } })
  const [file, network, container] = [join(data, 'state.json'), `${name}_default`, `${name}-web-1`]
  const state: unknown = JSON.parse(readFileSync(file, 'utf8'))
  writeFileSync(
    file,
    JSON.stringify(state, (key, value: unknown) => (key === 'attached' ? undefined : value)),
  )
  rmSync(join(data, 'storage'), { recursive: true })
  const before = containers(name)
  docker('network', 'connect', 'bridge', container)
  await run()
  t.is(containers(name), before)
  t.regex((await now()).reason, /also on network bridge/)
  docker('network', 'disconnect', network, container)
  t.like(await now(), { state: 'drifted', reason: `web is not reachable on network ${network}` })
  await run()
  docker('stop', container)
  docker('network', 'rm', network)
  await run()
  t.regex(docker('exec', container, ...sh('ip link')), /eth0/)
})
