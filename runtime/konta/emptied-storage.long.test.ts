import { cpSync, existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { check, CHECKED, FAILED, imageWith, oneApp, sh, SUCCESS } from './one-app.test.kit.ts'
import { docker, testWithDocker } from './server.test.kit.ts'

const release = (volumes: unknown[], more = {}) => ({
  services: { db: { ...CHECKED, volumes, ...more } },
  volumes: { data: {}, logs: {} },
})
const files = (model: object) => ({ files: { 'compose.yaml': JSON.stringify(model) } })
const CRASH = { command: sh('echo x > /data/lock; exit 1') }

testWithDocker('an automatic rollback waits for data that the user has moved', async t => {
  const { name, deploy, inside, now, run, data } = oneApp(t)
  const folder = (last: string) => join(data, 'shared', name, last)
  await deploy(release(['./data:/data']))
  await deploy(release(['./junk:/data'], CRASH), {}, FAILED)
  await deploy(release(['./junk:/data'], CRASH), { README: '' }, FAILED)
  t.regex((await now()).reason, /rolled back to/)
  inside('db', 'echo orders > /data/table')
  await deploy(release(['./db:/data'], CRASH), {}, FAILED)
  renameSync(folder('data/table'), folder('db/table'))
  await run(FAILED)
  t.regex((await now()).reason, new RegExp(`rollback to .* failed: db would start .* in ${folder('db')}:`))
  await run(FAILED)
  t.is(docker('ps', '-q', '--filter', `name=${name}-db-1`), '')
  renameSync(folder('db/table'), folder('data/table'))
  await deploy(release(['./data:/data']))
  t.is(inside('db', 'cat /data/table'), 'orders')
})

testWithDocker(
  'an automatic rollback waits for data that the user has moved out of a Git folder',
  async t => {
    const { name, deploy, inside, now, run, data, field } = oneApp(t)
    const folder = join(data, 'shared', name, 'db')
    await deploy(release(['./site:/data']))
    const site = field('db', '(index .Mounts 0).Source')
    inside('db', 'echo orders > /data/table')
    await deploy(release(['./db:/data'], CRASH), {}, FAILED)
    cpSync(join(site, 'table'), join(folder, 'table'))
    await run(FAILED)
    t.regex((await now()).reason, /rolled back to/)
    rmSync(join(site, 'table'))
    await deploy(release(['./db:/data'], CRASH), { README: '' }, FAILED)
    t.regex((await now()).reason, new RegExp(`rollback to .* failed: db would start .* in ${folder}:`))
    renameSync(join(folder, 'table'), join(site, 'table'))
    await deploy(release(['./site:/data']))
    t.is(inside('db', 'cat /data/table'), 'orders')
  },
)

testWithDocker('a changed subpath is a change of storage, on an engine that mounts it', async t => {
  const { name, deploy, inside, now, run, field } = oneApp(t)
  const at = (subpath: string) =>
    release([{ type: 'volume', source: 'data', target: '/data', volume: { subpath } }])
  await deploy(release(['data:/data']))
  inside('db', '/bin/busybox mkdir /data/a /data/b; echo orders > /data/a/table')
  await deploy(at('./a/'))
  if (Number.parseInt(docker('version', '-f', '{{.Server.Version}}')) < 26) {
    await deploy(at('b'))
    return t.is(inside('db', 'cat /data/a/table'), 'orders')
  }
  const id = field('db', '.Id')
  await run()
  t.like(await now(), { state: 'healthy' })
  for (const model of [at('b'), release(['data:/data'])]) {
    await deploy(model, {}, FAILED)
    t.regex((await now()).reason, new RegExp(`\`name: ${name}_data\` and \`subpath: a\` there`))
  }
  t.is(field('db', '.Id'), id)
  const root = docker('volume', 'inspect', '-f', '{{.Mountpoint}}', `${name}_data`)
  renameSync(join(root, 'a/table'), join(root, 'b/table'))
  await deploy(at('b'))
  return t.is(inside('db', 'cat /data/table'), 'orders')
})

testWithDocker('a service may borrow a subpath, and a failed change to one is rolled back', async t => {
  const { deploy, inside, now } = oneApp(t)
  const narrow = [{ type: 'volume', source: 'data', target: '/data', volume: { subpath: 'a' } }]
  await deploy(release(['data:/data']))
  inside('db', '/bin/busybox mkdir /data/a; echo orders > /data/a/table')
  await deploy(release(narrow, { command: sh('exit 1') }), {}, FAILED)
  t.regex((await now()).reason, /rolled back to/)
  for (const environment of [{ A: '1' }, { A: '2' }]) {
    const { services, volumes } = release(narrow, { environment })
    await deploy({ volumes, services: { ...services, backup: { ...CHECKED, volumes_from: ['db'] } } })
  }
})

testWithDocker('data may swap targets with other data, but not with empty storage', async t => {
  const { deploy, inside, now, run } = oneApp(t)
  await deploy(release(['data:/data', 'logs:/logs']))
  inside('db', 'echo orders > /data/table')
  await deploy(release(['logs:/data', 'data:/logs']), {}, FAILED)
  t.regex(
    (await now()).reason,
    /without its data at \/data, .* mount it at \/data, unless the program reads \/logs/,
  )
  inside('db', 'echo orders > /logs/table')
  await run()
  t.like(await now(), { state: 'healthy' })
})

testWithDocker('a repair waits for a folder that has vanished', async t => {
  const { name, deploy, inside, now, run, home, konta, field } = oneApp(t)
  const disk = join(home, 'disk')
  await deploy(release([`${disk}:/data`], { healthcheck: check('test ! -e /sick') }))
  inside('db', 'echo orders > /data/table')
  await run()
  inside('db', 'echo > /sick')
  const started = field('db', '.State.StartedAt')
  renameSync(disk, `${disk}.away`)
  while (!(await now()).reason.includes('unhealthy'));
  await run(FAILED)
  t.regex((await now()).reason, new RegExp(`${disk} is missing`))
  t.is(field('db', '.State.StartedAt'), started)
  docker('rm', '-f', `${name}-db-1`)
  mkdirSync(disk)
  await run(FAILED)
  t.is((await konta('run', name, '--allow-empty')).code, SUCCESS)
  docker('stop', `${name}-db-1`)
  await run()
})

testWithDocker('folders: reports a start without the disk, also after a restart', async t => {
  const { name, deploy, inside, now, run, home } = oneApp(t)
  const disk = join(home, 'disk')
  await deploy(release([`${disk}:/data`], { healthcheck: undefined }))
  inside('db', 'echo orders > /data/table')
  await run()
  docker('stop', `${name}-db-1`)
  renameSync(disk, `${disk}.away`)
  docker('start', `${name}-db-1`)
  inside('db', 'echo new > /data/table')
  docker('restart', `${name}-db-1`)
  await run()
  t.regex((await now()).reason, /disk is missing or is a new folder without the data of db/)
})

testWithDocker('folders: a repair waits for the folder that a volume binds', async t => {
  const { name, deploy, inside, now, run, home } = oneApp(t)
  const disk = join(home, 'disk')
  mkdirSync(disk)
  const volumes = { data: { driver_opts: { type: 'none', o: 'bind', device: disk } } }
  await deploy({ ...release(['data:/data']), volumes })
  inside('db', 'echo orders > /data/table')
  await run()
  docker('rm', '-f', `${name}-db-1`)
  renameSync(disk, `${disk}.away`)
  mkdirSync(disk)
  await run(FAILED)
  t.regex((await now()).reason, new RegExp(`${disk} is missing`))
  renameSync(`${disk}.away`, disk)
  await run()
  t.is(inside('db', 'cat /data/table'), 'orders')
})

testWithDocker('folders: empty, read-only and temporary ones may vanish', async t => {
  const { name, deploy, run, home, now } = oneApp(t)
  const temporary = mkdtempSync('/var/tmp/konta-')
  t.teardown(() => rmSync(temporary, { recursive: true }))
  const [empty, read, cache] = [join(home, 'empty'), join(home, 'read'), join(temporary, 'cache')]
  for (const folder of [empty, read, cache]) mkdirSync(folder)
  for (const folder of [read, cache]) writeFileSync(join(folder, 'file'), 'text')
  await deploy(release([`${empty}:/empty`, `${read}:/read:ro`, `${cache}:/cache`]))
  docker('rm', '-f', `${name}-db-1`)
  for (const folder of [empty, read, cache]) renameSync(folder, `${folder}.away`)
  await run()
  t.like(await now(), { state: 'healthy' })
})

testWithDocker('folders: --allow-empty restarts a paused container', async t => {
  const { name, deploy, run, home, konta, field } = oneApp(t)
  const disk = join(home, 'disk')
  mkdirSync(disk)
  writeFileSync(join(disk, 'table'), 'orders')
  await deploy(release([`${disk}:/data`]))
  docker('pause', `${name}-db-1`)
  renameSync(disk, `${disk}.away`)
  await run(FAILED)
  t.is((await konta('run', name, '--allow-empty')).code, SUCCESS)
  t.is(field('db', '.State.Status'), 'running')
})

testWithDocker('folders: a deleted ./data waits for a confirmation', async t => {
  const { name, deploy, inside, now, run, data, konta } = oneApp(t)
  const folder = join(data, 'shared', name, 'data')
  await deploy(release(['./data:/data']))
  inside('db', 'echo orders > /data/table')
  await run()
  rmSync(folder, { recursive: true })
  t.regex((await now()).reason, /data is missing .* restore the folder, or run .*--allow-empty/)
  docker('rm', '-f', `${name}-db-1`)
  await run(FAILED)
  t.false(existsSync(folder))
  t.is((await konta('run', name, '--allow-empty')).code, SUCCESS)
  t.like(await now(), { state: 'healthy' })
})

testWithDocker('folders: reports a start without the disk, but not a migration', async t => {
  const { name, deploy, now, run, home, konta } = oneApp(t)
  const disk = join(home, 'disk')
  const restartAfter = (change: () => void): void => {
    docker('stop', `${name}-db-1`)
    change()
    docker('start', `${name}-db-1`)
  }
  const command = sh('test -e /data/table || echo new > /data/table; trap "exit 0" TERM; sleep 100000 & wait')
  await deploy(release([`${disk}:/data`], { command, healthcheck: undefined }))
  restartAfter(() => {
    renameSync(disk, `${disk}.old`)
    cpSync(`${disk}.old`, disk, { recursive: true })
  })
  await run()
  t.like(await now(), { state: 'healthy' })
  restartAfter(() => renameSync(disk, `${disk}.away`))
  await run()
  docker('restart', `${name}-db-1`)
  t.regex((await now()).reason, /disk is missing or is a new folder without the data of db/)
  renameSync(disk, `${disk}.bare`)
  renameSync(`${disk}.away`, disk)
  await run()
  t.regex((await now()).reason, /disk was replaced, .* restart its container/)
  restartAfter(() => renameSync(disk, `${disk}.away`))
  await run()
  t.like(await now(), { state: 'drifted' })
  t.is((await konta('run', name, '--allow-empty')).code, SUCCESS)
  t.like(await now(), { state: 'healthy' })
})

testWithDocker('folders: the newer release waits for data that was moved for a rollback', async t => {
  const { name, deploy, inside, now, run, data, konta } = oneApp(t)
  const table = (folder: string) => join(data, 'shared', name, folder, 'table')
  const command = sh('test -e /data/table && exit 1; trap "exit 0" TERM; sleep 100000 & wait')
  await deploy(release(['./one:/data'], { command }))
  await deploy(release(['./two:/data']))
  inside('db', 'echo orders > /data/table')
  t.is((await konta('rollback', name)).code, FAILED)
  docker('stop', `${name}-db-1`)
  renameSync(table('two'), table('one'))
  await run(FAILED)
  await konta('unpin', name)
  await run(FAILED)
  t.regex((await now()).reason, /db would start without its data .* in .*one:/)
  renameSync(table('one'), table('two'))
  await run()
  t.is(inside('db', 'cat /data/table'), 'orders')
})

testWithDocker('folders: a wider VOLUME is refused, also with a new file from Git', async t => {
  const { name, deploy, inside, now } = oneApp(t)
  const image = imageWith(t, `${name}:17`, 'VOLUME /pg/data')
  const wider = imageWith(t, `${name}:18`, 'VOLUME /pg')
  await deploy(release(['data:/pg/data'], { image }))
  inside('db', 'echo orders > /pg/data/table')
  await deploy(release(['data:/pg/data', './a.sql:/a.sql:ro'], { image: wider }), { 'a.sql': 'x' }, FAILED)
  t.regex((await now()).reason, /mount it at \/pg, unless the program reads \/pg\/data/)
  await deploy(release(['data:/pg/data', 'logs:/pg'], { image: wider }))
  t.is(inside('db', 'cat /pg/data/table'), 'orders')
})

testWithDocker('a removed replica waits, and names its anonymous volume', async t => {
  const { name, deploy, now, run, confirm } = oneApp(t)
  await deploy(release(['/data'], { scale: 2 }))
  docker('exec', `${name}-db-2`, ...sh('echo orders > /data/table'))
  const volume = docker('inspect', '-f', '{{(index .Mounts 0).Name}}', `${name}-db-2`)
  docker('rm', '-f', `${name}-db-2`)
  await run(FAILED)
  t.regex((await now()).reason, new RegExp(`a replica of db would start .* volume ${volume}`))
  t.deepEqual(await confirm(), [volume])
  docker('rm', '-f', `${name}-db-2`)
  await run()
})

testWithDocker('refuses a target or an image that moves the VOLUME off the data', async t => {
  const { name, deploy, inside, now, konta, write, commit } = oneApp(t)
  const image = imageWith(t, `${name}:17`, 'VOLUME /pg/data')
  const moved = imageWith(t, `${name}:18`, 'VOLUME /pg')
  const cached = imageWith(t, `${name}:cache`, 'VOLUME /pg/data /cache')
  await deploy(release(['data:/pg/data'], { image }))
  inside('db', 'echo orders > /pg/data/table')
  await deploy(release(['data:/pg/date'], { image }), {}, FAILED)
  t.regex((await now()).reason, /at \/pg\/data, which is in volume .*_data: mount it at \/pg\/data/)
  await deploy(release(['data:/pg/data'], { image: moved }), {}, FAILED)
  t.regex((await konta('run', '--dry-run')).stdout, /block, .*db would start without its data at \/pg,/)
  await deploy(release(['data:/pg/data'], { image: cached }))
  write(name, files(release(['data:/srv'], { image, environment: { PGDATA: '/srv' } })))
  commit()
  const { code, stderr } = await konta('run')
  t.is(code, SUCCESS, stderr)
  t.regex(stderr, /the data that db had at \/pg\/data is now at \/srv/)
})

testWithDocker('swapped volumes cause a warning, and need no data of another application', async t => {
  const { name, app, deploy, inside, konta, write, commit } = oneApp(t)
  const other = app('other')
  write(other, files(release(['data:/data'])))
  await deploy(release(['data:/data', 'logs:/logs']))
  inside('db', 'echo orders > /data/table; echo started > /logs/log')
  docker('exec', `${other}-db-1`, ...sh('echo pages > /data/table'))
  write(other, files(release([])))
  write(name, files(release(['logs:/data', 'data:/logs'])))
  commit()
  const { stdout, stderr } = await konta('run', '--dry-run')
  t.regex(stdout, new RegExp(`${name}: deploy`))
  t.regex(stderr, new RegExp(`had at /data is now at /logs, in volume ${name}_data`))
})
