import { createServer } from 'node:net'
import { join } from 'node:path'
import type { ExecutionContext } from 'ava'
import { CHECKED, FAILED, imageWith, oneApp, sh, SUCCESS } from './one-app.test.kit.ts'
import { writeFiles } from './repository.test.kit.ts'
import { docker, testWithDocker } from './server.test.kit.ts'

const mounting = (...volumes: string[]) => ({ ...CHECKED, volumes })

/** A server that had an application with a volume and a folder. Both still have data. */
async function afterRemoval(t: ExecutionContext) {
  const server = oneApp(t)
  const web = { ...CHECKED, image: imageWith(t, `${server.name}-wiki`, 'LABEL a=wiki') }
  const model = { services: { web, db: mounting('data:/data', './files:/files') }, volumes: { data: {} } }
  const add = (name: string, compose: object) => {
    server.write(name, { files: { 'compose.yaml': JSON.stringify(compose) } })
    server.commit()
  }
  add(server.app('other'), { services: { main: CHECKED } })
  await server.deploy(model)
  server.inside('db', 'echo orders > /data/table; echo scan > /files/scan')
  server.remove(server.name)
  server.commit()
  await server.run()
  return { ...server, model, add }
}

testWithDocker('an application that returns under another name waits for its data', async t => {
  const { name, app, model, add, run, konta, status, containers, data } = await afterRemoval(t)
  const [unrelated, renamed] = [app('shop'), app('docs')]
  const image = imageWith(t, `${name}-shop`, 'LABEL a=shop')
  add(unrelated, { services: { db: { ...mounting('orders:/data'), image } }, volumes: { orders: {} } })
  await run()
  add(renamed, model)
  t.regex(
    (await konta('run', '--dry-run')).stdout,
    new RegExp(`block, .*if db replaces db of .*${name}_data`),
  )
  await run(FAILED)
  t.is(containers(renamed), '')
  docker('volume', 'rm', `${name}_data`)
  await run(FAILED)
  t.true((await status(renamed)).reason.includes(`${data}/shared/${name}/files`))
  writeFiles(join(data, 'shared', renamed), { 'files/scan': 'scan' })
  await run()
})

testWithDocker('a confirmation covers one application, and later copies need none', async t => {
  const { app, model, add, run, konta, remove, commit, status } = await afterRemoval(t)
  const [first, second, copy] = [app('first'), app('second'), app('copy')]
  add(first, model)
  add(second, model)
  t.is((await konta('run', first, '--allow-empty')).code, SUCCESS)
  await run(FAILED)
  t.is((await konta('run', second, '--allow-empty')).code, SUCCESS)
  docker('exec', `${first}-db-1`, ...sh('echo orders > /data/table'))
  add(copy, model)
  await run()
  remove(first)
  commit()
  await run()
  t.like(await status(copy), { state: 'healthy' })
})

testWithDocker('a service that returns waits for its data, also if a backup kept mounting it', async t => {
  const { name, deploy, inside, konta, now } = oneApp(t)
  const release = (services: object) => ({
    services: { backup: mounting('old:/source:ro'), ...services },
    volumes: { old: {}, new: {} },
  })
  await deploy(release({ db: mounting('old:/data/v1') }))
  inside('db', 'echo orders > /data/v1/table')
  await deploy(release({}))
  await deploy(release({ postgres: mounting('new:/data') }), {}, FAILED)
  t.regex((await now()).reason, /if postgres replaces db of .* would start without its data.*_old/)
  await deploy(release({ db: mounting('./db:/data/v1') }), {}, FAILED)
  t.regex((await konta('run', '--dry-run')).stdout, /block, .*db would start without its data.*_old/)
  t.is((await konta('run', name, '--allow-empty')).code, SUCCESS)
  await deploy(release({ db: mounting('new:/data/v1') }))
})

testWithDocker('refuses to drop a mount that has data in a VOLUME, and no other mount', async t => {
  const { name, deploy, inside, konta, now, home } = oneApp(t)
  const socket = createServer().listen(join(home, 'app.sock'))
  t.teardown(() => void socket.close())
  writeFiles(home, { 'media/film': 'x' })
  const image = imageWith(t, `${name}-database`, 'VOLUME /data')
  const release = (...mounts: string[]) => ({
    services: { db: { ...mounting(...mounts), image }, sidecar: { ...CHECKED, volumes_from: ['db'] } },
    volumes: { data: {}, empty: {}, inner: {} },
  })
  const harmless = [`${home}/media:/media:ro`, `${home}/app.sock:/app.sock`, '/usr/share/doc:/doc']
  await deploy(release('data:/data', 'inner:/data/db', 'empty:/empty', './site:/site', ...harmless))
  inside('db', 'echo a > /data/x; echo orders > /data/db/table; /bin/busybox mkfifo /empty/pipe')
  await deploy(release('data:/data', 'inner:/data/db'))
  await deploy(release('data:/data'), {}, FAILED)
  t.regex((await now()).reason, /db would start without its data at \/data\/db.*_inner/)
  await deploy(release(), {}, FAILED)
  t.regex((await konta('run', '--dry-run')).stdout, /block, .*db would start without its data/)
  t.is(inside('db', 'cat /data/db/table'), 'orders')
  t.is((await konta('run', name, '--allow-empty')).code, SUCCESS)
  await deploy(release(), { README: '' })
})

testWithDocker('asks once before the VOLUME of an image replaces a mount', async t => {
  const { name, deploy, inside, konta, write, commit } = oneApp(t)
  const image = imageWith(t, `${name}-database`, 'VOLUME /data /more')
  const release = (more: object) => ({
    services: { db: { ...CHECKED, image, ...more } },
    volumes: { data: {} },
  })
  await deploy(release({ volumes: ['data:/data'] }))
  inside('db', 'echo orders > /data/table; echo kept > /more/x')
  await deploy(release({}), {}, FAILED)
  t.is((await konta('run', name, '--allow-empty')).code, SUCCESS)
  await deploy(release({ environment: { A: '1' } }))
  t.is(inside('db', 'ls /data; cat /more/x'), 'kept')
  write(name, { files: { 'compose.yaml': JSON.stringify(release({ image: `${image}:not-pulled` })) } })
  commit()
  t.regex((await konta('run', '--dry-run')).stdout, /deploy, it changed/)
})

testWithDocker('a folder at another target replaces a dropped one only in a new VOLUME', async t => {
  const { name, deploy, inside, now } = oneApp(t)
  await deploy({ services: { db: mounting('./db:/data', './log:/log') } })
  inside('db', 'echo orders > /data/table; echo started > /log/today')
  await deploy({ services: { db: mounting('./db:/data', './cache:/cache') } })
  const image = imageWith(t, `${name}:2`, 'VOLUME /pg')
  await deploy({ services: { db: { ...mounting('./pg:/pg', './cache:/cache'), image } } }, {}, FAILED)
  t.true((await now()).reason.includes('x-konta: { leave: [./db] }'))
})

testWithDocker('a service that borrows its VOLUME may drop an unrelated mount', async t => {
  const { name, deploy, inside } = oneApp(t)
  const image = imageWith(t, `${name}-database`, 'VOLUME /data')
  const release = (...mounts: string[]) => ({
    services: { db: mounting('data:/data'), backup: { ...mounting(...mounts), image, volumes_from: ['db'] } },
    volumes: { data: {} },
  })
  await deploy(release('./log:/log'))
  inside('backup', 'echo orders > /data/table; echo done > /log/backup')
  await deploy(release())
  t.is(inside('backup', 'cat /data/table'), 'orders')
})
