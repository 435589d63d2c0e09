import { mkdirSync, renameSync } from 'node:fs'
import { join } from 'node:path'
import { check, CHECKED, FAILED, imageWith, oneApp, sh, SUCCESS } from './one-app.test.kit.ts'
import { docker, testWithDocker } from './server.test.kit.ts'

const release = (volumes: string[], more = {}) => ({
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

testWithDocker('a repair waits for a folder that has vanished', async t => {
  const { name, deploy, inside, now, run, home, konta, field } = oneApp(t)
  const disk = join(home, 'disk')
  await deploy(release([`${disk}:/data`], { healthcheck: check('test ! -e /sick') }))
  inside('db', 'echo orders > /data/table; echo > /sick')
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

testWithDocker('a removed replica waits, and names its anonymous volume', async t => {
  const { name, deploy, now, run, konta } = oneApp(t)
  await deploy(release(['/data'], { scale: 2 }))
  docker('exec', `${name}-db-2`, ...sh('echo orders > /data/table'))
  const volume = docker('inspect', '-f', '{{(index .Mounts 0).Name}}', `${name}-db-2`)
  docker('rm', '-f', `${name}-db-2`)
  await run(FAILED)
  t.regex((await now()).reason, new RegExp(`a replica of db would start .* volume ${volume}`))
  t.is((await konta('run', name, '--allow-empty')).code, SUCCESS)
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
  t.regex((await konta('run', '--dry-run')).stdout, /block, db would start without its data at \/pg,/)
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
  inside('db', 'echo orders > /data/table')
  docker('exec', `${other}-db-1`, ...sh('echo pages > /data/table'))
  write(other, files(release([])))
  write(name, files(release(['logs:/data', 'data:/logs'])))
  commit()
  const { stdout, stderr } = await konta('run', '--dry-run')
  t.regex(stdout, new RegExp(`${name}: deploy`))
  t.regex(stderr, new RegExp(`had at /data is now at /logs, in volume ${name}_data`))
})
