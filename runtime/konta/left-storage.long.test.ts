import { readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { check, CHECKED, FAILED, imageWith, oneApp, sh } from './one-app.test.kit.ts'
import { docker, testWithDocker } from './server.test.kit.ts'

const release = (volumes: string[], more = {}) => ({
  services: { db: { ...CHECKED, volumes, ...more } },
  volumes: { data: {}, dtaa: {}, cache: {} },
})

testWithDocker(
  'a dropped mount and a tmpfs deploy, and the status and notification name their data',
  async t => {
    const { name, deploy, inside, now, run, hook, hooked, home } = oneApp(t)
    const image = imageWith(t, `${name}:1`, 'VOLUME /cache')
    const mounts = ['data:/data', './log:/data/log', 'cache:/cache']
    hook('success', `echo "$KONTA_MESSAGE" > ${home}/message`)
    await deploy(release(mounts, { image }))
    inside('db', 'echo a > /data/log/x; echo b > /cache/x')
    await deploy(release(['data:/data'], { image, tmpfs: ['/cache'] }))
    t.is(inside('db', 'ls /cache'), '')
    docker('stop', `${name}-db-1`)
    const message = hooked('message').join()
    await run()
    for (const text of [(await now()).reason, message]) {
      t.regex(text, /at \/data\/log stays in \S+\/log/)
      t.regex(text, /at \/cache stays in volume \S+_cache/)
    }
    await deploy(release(['data:/data', 'dtaa:/other']))
    t.like(await now(), { state: 'healthy', reason: '' })
    await deploy(release(['data:/data', 'dtaa:/cache']), {}, FAILED)
    await deploy(release(mounts))
    t.is(inside('db', 'cat /data/log/x /cache/x'), 'a\nb')
  },
)

testWithDocker('the printed line completes a change, and does not cover a mistyped volume', async t => {
  const { name, deploy, inside, now, confirm } = oneApp(t)
  const first = release(['data:/data', './lo$$g:/log', './site:/site'])
  await deploy(first)
  inside('db', 'echo orders > /data/table; echo started > /log/x; echo mine > /site/x')
  await deploy(release(['data:/data', './logs:/log', './site:/site']), { 'site/x': 'theirs' }, FAILED)
  const leave = await confirm()
  t.deepEqual(leave, ['./site/x', './lo$$g'])
  await deploy({ ...release(['dtaa:/data']), 'x-konta': { leave } }, {}, FAILED)
  t.is(inside('db', 'cat /data/table'), 'orders')
  t.deepEqual(await confirm(), [...leave, `${name}_data`])
  t.regex((await now()).reason, /stays in volume \S+_data/)
  await deploy({ ...first, 'x-konta': { leave: './log' } }, {}, FAILED)
  t.regex((await now()).reason, /^x-konta.leave must be a list/)
  await deploy(first)
  t.is(inside('db', 'cat /data/table /log/x'), 'orders\nstarted')
})

testWithDocker('a line for storage that stays in use does not cover its next loss', async t => {
  const { name, deploy, inside, run, confirm, home } = oneApp(t)
  const disk = join(home, 'disk')
  await deploy(release([`${disk}:/pg/data`], { image: imageWith(t, `${name}:17`, 'VOLUME /pg/data') }))
  inside('db', 'echo orders > /pg/data/table')
  await deploy(release([`${disk}:/pg/data`], { image: imageWith(t, `${name}:18`, 'VOLUME /pg') }), {}, FAILED)
  t.deepEqual(await confirm(), ['db:/pg'])
  for (const count of [2, 3]) {
    docker('rm', '-f', `${name}-db-1`)
    renameSync(disk, `${disk}.${count}`)
    await run(FAILED)
    t.is((await confirm()).length, count)
    inside('db', 'echo orders > /pg/data/table')
    await run()
  }
})

testWithDocker('another program is a guess in the same commit, and unrelated in a later one', async t => {
  const { name, deploy, inside, now } = oneApp(t)
  const image = imageWith(t, `${name}-sonarr`, 'LABEL a=sonarr')
  const services = { sonarr: { ...CHECKED, image, volumes: ['./sonarr:/config'] } }
  await deploy(release(['./db:/config']))
  inside('db', 'echo links > /config/x')
  await deploy({ services }, {}, FAILED)
  t.regex((await now()).reason, new RegExp(`leave: \\[./db].* if sonarr replaces db of ${name},`))
  await deploy({ services: { web: CHECKED } })
  await deploy({ services })
})

testWithDocker('the volume of an earlier image stays mounted until the application leaves it', async t => {
  const { name, deploy, inside, now, run, data } = oneApp(t)
  const file = join(data, 'storage', `${name}.json`)
  await deploy(release(['/listed'], { image: imageWith(t, `${name}:8`, 'VOLUME /data'), scale: 2 }))
  inside('db', 'echo keys > /data/x; echo old > /listed/x')
  docker('exec', `${name}-db-2`, ...sh('echo second > /data/x'))
  // Version 0.5.0 did not record the origin.
  writeFileSync(file, readFileSync(file, 'utf8').replaceAll(/,\s*"origin": "image"/g, ''))
  await deploy(release([], { image: imageWith(t, `${name}:moved`, 'VOLUME /other') }), {}, FAILED)
  await deploy(release([], { scale: 2 }))
  t.is(inside('db', 'test ! -e /listed && cat /data/x'), 'keys')
  t.is(docker('exec', `${name}-db-2`, ...sh('cat /data/x')), 'second')
  await deploy(release([]))
  await deploy(release([], { healthcheck: check('false') }), {}, FAILED)
  docker('rm', '-f', `${name}-db-1`)
  await run(FAILED)
  t.is(inside('db', 'cat /data/x'), 'keys')
  await deploy({ ...release([]), 'x-konta': { leave: ['db:/data'] } })
  t.is(inside('db', 'test -e /data || echo gone'), 'gone')
  t.regex((await now()).reason, /at \/data stays in volume/)
})
