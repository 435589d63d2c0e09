import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { runCommand } from '../lib/ports/node/run-command.ts'
import { check, CHECKED, FAILED, imageWith, oneApp, sh, SUCCESS } from './one-app.test.kit.ts'
import { docker, IMAGE, testWithDocker } from './server.test.kit.ts'

const DB = { ...CHECKED, volumes: ['data:/data'] }
const release = (services: object) => ({ services, volumes: { data: {} } })
const files = (services: object) => ({ files: { 'compose.yaml': JSON.stringify(release(services)) } })

testWithDocker('no rollback across an added mount needs a confirmation', async t => {
  const { name, deploy, inside, konta, now } = oneApp(t)
  await deploy(release({ db: CHECKED }))
  await deploy(release({ db: { ...DB, healthcheck: check('echo x > /data/x; false') } }), {}, FAILED)
  t.regex((await now()).reason, /rolled back to/)
  await deploy(release({ db: DB }))
  const { code, stderr } = await konta('rollback', name)
  t.is(code, SUCCESS, stderr)
  t.regex(stderr, new RegExp(`stays in volume ${name}_data`))
  await konta('unpin', name)
  await konta('run')
  t.is(inside('db', 'cat /data/x'), 'x')
})

testWithDocker('a renamed service may drop its mount, but not replace its anonymous volume', async t => {
  const { deploy, inside, confirm, now } = oneApp(t)
  await deploy(release({ db: { ...DB, volumes: ['data:/data', '/cache'] } }))
  inside('db', 'echo orders > /data/table; echo keys > /cache/x')
  await deploy(release({ store: { ...CHECKED, volumes: ['/cache'] } }), {}, FAILED)
  t.deepEqual(await confirm(), ['db:/cache'])
  t.regex((await now()).reason, /the data that db had at \/data stays/)
})

testWithDocker('names the data of a removed service', async t => {
  const { name, deploy, inside, konta, write, commit } = oneApp(t)
  await deploy(release({ main: CHECKED, db: DB }))
  inside('db', 'echo orders > /data/table')
  write(name, files({ main: CHECKED }))
  commit()
  const { code, stderr } = await konta('run')
  t.is(code, SUCCESS, stderr)
  t.regex(stderr, new RegExp(`stays in volume ${name}_data`))
})

testWithDocker(
  'a removed application may return with more services, another image or another tag',
  async t => {
    const { name, app, deploy, inside, konta, write, commit, remove } = oneApp(t)
    const [bumped, image] = [`${IMAGE}-${name}`, imageWith(t, `${name}-shop`, 'LABEL a=shop')]
    docker('tag', IMAGE, bumped)
    t.teardown(() => void docker('rmi', '-f', bumped))
    await deploy(release({ db: DB }))
    inside('db', 'echo orders > /data/table')
    remove(name)
    write(app('other'), files({ main: { ...CHECKED, image } }))
    commit()
    t.is((await konta('run')).code, SUCCESS)
    const renamed = app('new')
    for (const services of [
      { db: DB, web: { ...CHECKED, image } },
      { db: { ...DB, image } },
      { db: { ...DB, image: bumped } },
    ]) {
      write(renamed, files(services))
      commit()
      const { code, stderr } = await konta('run')
      t.is(code, FAILED, stderr)
      t.regex(stderr, new RegExp(`in volume ${name}_data`))
    }
  },
)

testWithDocker('restores a release without mounts after an interrupted one added a mount', async t => {
  const { name, deploy, write, commit, command } = oneApp(t, 'health_timeout: 60')
  await deploy(release({ db: CHECKED }))
  const healthcheck = check('echo x > /data/x; false', { start_period: '1m', start_interval: '1s' })
  write(name, files({ db: { ...DB, healthcheck } }))
  commit()
  const pass = spawn(...command('run'), { stdio: 'ignore' })
  const ended = once(pass, 'exit')
  const hasWritten = async () =>
    (await runCommand('docker', ['exec', `${name}-db-1`, ...sh('test -s /data/x')])).code === 0
  while (pass.exitCode === null && !(await hasWritten()));
  t.true(pass.kill('SIGKILL'))
  await ended
  await deploy(release({ db: CHECKED }))
})
