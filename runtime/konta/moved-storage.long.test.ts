import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { ExecutionContext } from 'ava'
import { CHECKED, FAILED, imageWith, oneApp, sh, SUCCESS } from './one-app.test.kit.ts'
import { docker, IMAGE, testWithDocker } from './server.test.kit.ts'

const DB = { ...CHECKED, volumes: ['data:/data'] }

/** A server whose application has data in `db`. */
async function withData(t: ExecutionContext, services: object = { main: CHECKED, db: DB }) {
  const server = oneApp(t)
  const set = (app: string, own: object, data = {}) => {
    server.write(app, { files: { 'compose.yaml': JSON.stringify({ services: own, volumes: { data } }) } })
    server.commit()
  }
  set(server.name, services)
  await server.run()
  const db = docker('ps', '-q', '--filter', `label=konta.app=${server.name}`, '--filter', 'volume=/data')
  docker('exec', db, ...sh('echo orders > /data/table'))
  /** Expects the dry run and the real run to name the data and both ways to proceed. */
  const refuses = async (app: string, volume = `${server.name}_data`) => {
    const reason = `without its data at /data.*\`name: ${volume}\`.*konta run ${app} --allow-empty`
    t.regex((await server.konta('run', '--dry-run')).stdout, new RegExp(`${app}.*block, .*${reason}`))
    await server.run(FAILED)
    t.regex((await server.status(app)).reason, new RegExp(reason))
  }
  return { ...server, set, refuses, kept: { name: `${server.name}_data` } }
}

testWithDocker('a service that moves in one commit waits for its data, in either order', async t => {
  const { name, app, set, run, refuses, kept, containers, inside, now } = await withData(t)
  const [earlier, later] = [app('a'), app('z')]
  set(earlier, { main: CHECKED })
  await run()
  set(name, { main: CHECKED })
  set(earlier, { main: CHECKED, db: DB })
  await refuses(earlier)
  t.is(inside('db', 'cat /data/table'), 'orders')
  t.like(await now(), { state: 'blocked' })
  t.regex((await now()).reason, new RegExp(`db is kept, because it may have moved to ${earlier}`))
  set(earlier, { main: CHECKED, db: DB }, kept)
  await run()
  t.is(docker('exec', `${earlier}-db-1`, ...sh('cat /data/table')), 'orders')
  set(earlier, { main: CHECKED })
  set(later, { postgres: DB })
  await refuses(later)
  t.is(containers(later), '')
  t.is(docker('exec', `${earlier}-db-1`, ...sh('cat /data/table')), 'orders')
})

testWithDocker('a refused move keeps and repairs the old service until the user decides', async t => {
  const { name, app, set, remove, run, konta, inside, containers } = await withData(t)
  const other = app('z')
  set(other, { front: CHECKED })
  await run()
  set(name, { main: CHECKED })
  set(other, { front: CHECKED, db: DB })
  docker('rm', '-f', `${name}-db-1`)
  await run(FAILED)
  t.is(inside('db', 'cat /data/table'), 'orders')
  remove(name)
  set(other, { front: CHECKED, db: DB })
  t.regex((await konta('run', '--dry-run')).stdout, new RegExp(`${name}: block, db is kept.*--prune`))
  await run(FAILED)
  t.is(inside('db', 'cat /data/table'), 'orders')
  t.is((await konta('run', other, '--allow-empty')).code, SUCCESS)
  await run()
  t.is(containers(name), '')
})

testWithDocker('a moved service does not share its volume with an old one that konta repairs', async t => {
  const { name, app, set, run, kept, inside, containers } = await withData(t)
  const other = app('a')
  set(name, { main: { ...CHECKED, misspelled: true } })
  set(other, { db: DB }, kept)
  docker('stop', `${name}-db-1`)
  await run(FAILED)
  t.is(inside('db', 'cat /data/table'), 'orders')
  t.is(containers(other), '')
  set(name, { main: CHECKED })
  await run()
  t.is(docker('exec', `${other}-db-1`, ...sh('cat /data/table')), 'orders')
})

testWithDocker('a rollback does not start a moved service on the volume that its successor uses', async t => {
  const { name, app, set, run, konta, kept, now } = await withData(t)
  const other = app('z')
  set(other, { front: CHECKED })
  await run()
  set(name, { main: CHECKED })
  set(other, { front: CHECKED, db: DB }, kept)
  await run()
  t.is((await konta('rollback', name)).code, FAILED)
  t.regex((await now()).reason, new RegExp(`db of ${other} still writes to ${kept.name}`))
  const writers = () => docker('ps', '--format={{.Names}}', '--filter', `volume=${kept.name}`)
  t.is(writers(), `${other}-db-1`)
  set(name, { main: CHECKED, db: DB })
  await konta('unpin', name)
  await run(FAILED)
  t.is(writers(), `${other}-db-1`)
  set(other, { front: CHECKED })
  await run()
  t.is(writers(), `${name}-db-1`)
})

testWithDocker('a copy that initializes itself and each later removal name the old data', async t => {
  const { name, app, set, remove, commit, konta, kept } = await withData(t)
  const copy = app('copy')
  const logs = async (text: string) => {
    const { code, stderr } = await konta('run')
    t.is(code, SUCCESS, stderr)
    t.true(stderr.includes(text), stderr)
  }
  set(copy, { db: DB })
  await logs(`without its data at /data, which is in volume ${name}_data: copy it`)
  docker('exec', `${copy}-db-1`, ...sh('echo new > /data/table'))
  set(name, { main: CHECKED })
  await logs(`stays in volume ${name}_data`)
  set(copy, { db: DB }, kept)
  await logs(`${copy}: deploying`)
  t.is(docker('exec', `${copy}-db-1`, ...sh('cat /data/table')), 'orders')
  remove(copy)
  commit()
  await logs(`${copy}: the data that db had at /data stays in volume ${name}_data`)
})

testWithDocker('an unreadable record stops only what may need its data, and is named', async t => {
  const { name, set, run, now, data, home, confirm } = await withData(t)
  const file = join(data, 'storage', 'gone.json')
  const db = { ...DB, volumes: [...DB.volumes, `${home}/repository:/full`] }
  writeFileSync(file, '{}')
  set(name, { main: CHECKED, db })
  await run()
  set(name, { main: { ...CHECKED, volumes: ['./new:/new'] }, db })
  await run(FAILED)
  t.regex((await now()).reason, new RegExp(`cannot read ${file}: restore it, or remove it.*--allow-empty`))
  t.deepEqual(await confirm(), ['main:/new'])
})

testWithDocker('a service that moves in two commits waits, and one confirmation is enough', async t => {
  const { name, app, set, run, konta, refuses } = await withData(t)
  const [other, unrelated, image] = [app('other'), app('unrelated'), imageWith(t, `${name}-b`, 'LABEL a=b')]
  set(name, { main: CHECKED })
  set(other, { main: CHECKED })
  set(unrelated, { store: { ...DB, image }, db: { ...CHECKED, image } })
  await run()
  set(other, { main: CHECKED, db: DB })
  await refuses(other)
  t.is((await konta('run', other, '--allow-empty')).code, SUCCESS)
  set(app('third'), { db: DB })
  await run()
})

testWithDocker('a copy starts beside a running service, and takes its data only after it stops', async t => {
  const { name, app, set, run, kept, konta } = await withData(t)
  const copy = app('copy')
  const saving = sh('trap "echo saved > /data/last; exit 0" TERM; sleep 100000 & wait')
  set(name, { main: CHECKED, db: { ...DB, command: saving } })
  set(copy, { db: DB })
  await run()
  set(name, { main: CHECKED })
  const loading = sh('cat /data/last > /data/seen; trap "exit 0" TERM; sleep 100000 & wait')
  set(copy, { db: { ...DB, command: loading } }, kept)
  t.regex((await konta('run', copy, '--dry-run')).stdout, /block, db of .* still writes to/)
  await run()
  t.is(docker('exec', `${copy}-db-1`, ...sh('cat /data/table /data/seen')), 'orders\nsaved')
})

testWithDocker('a renamed application waits although its image and service change', async t => {
  const { name, app, set, remove, refuses, konta, run, containers } = await withData(t, {
    db: { ...DB, container_name: `fixed-${process.pid}` },
  })
  const [renamed, image] = [app('shop'), imageWith(t, `${name}-fork`, 'LABEL a=fork')]
  remove(name)
  set(renamed, { store: { ...DB, image } })
  await refuses(renamed)
  // The old container holds the name, so the confirmation must outlast this run.
  set(renamed, { db: { ...DB, image, container_name: `fixed-${process.pid}` } })
  await konta('run', renamed, '--allow-empty')
  await run()
  t.is(containers(name), '')
})

testWithDocker('a dry run expects the VOLUME of an image that it has not pulled', async t => {
  const image = imageWith(t, `database-${process.pid}`, 'VOLUME /data')
  const { name, app, set, remove, konta, write, commit } = await withData(t, { db: { ...CHECKED, image } })
  const [renamed, db] = [app('shop'), { ...CHECKED, image: `${image}:not-pulled` }]
  remove(name)
  set(renamed, { db })
  const { stdout } = await konta('run', '--dry-run')
  t.regex(stdout, /block, .*if db replaces .* without its data at \/data/)
  t.regex(stdout, new RegExp(`${name}: block, .*kept until`))
  write(renamed, { files: { 'compose.yaml': JSON.stringify({ name, services: { db } }) } })
  commit()
  t.regex((await konta('run', '--dry-run')).stdout, /deploy, it is new/)
})

testWithDocker('a dry run judges a missing image by another tag, and reports the guess', async t => {
  const image = imageWith(t, `database-${process.pid}`, 'VOLUME /data')
  const { name, app, set, konta, write, refuses, run } = await withData(t, {
    main: CHECKED,
    db: { ...DB, image, volumes: [...DB.volumes, '/extra'] },
  })
  const next = { ...CHECKED, image: `${image}:2`, build: { context: '.', network: 'none' } }
  const files = { Dockerfile: `FROM ${IMAGE}\nVOLUME /data` }
  const other = app('other')
  t.teardown(() => void docker('rmi', '-f', next.image))
  docker('exec', `${name}-db-1`, ...sh('echo x > /extra/x'))
  set(name, { main: CHECKED, db: { ...DB, image: next.image } })
  const { stderr } = await konta('run', '--dry-run')
  t.regex(stderr, /the data that db had at \/extra stays/)
  t.regex(stderr, /:2 is not on this server yet/)
  set(name, { main: CHECKED })
  await run()
  write(other, { files })
  set(other, { store: next })
  await refuses(other)
})

testWithDocker('a commit lets a moved service start empty', async t => {
  const { name, app, set, run, confirm, kept, now } = await withData(t)
  const other = app('z')
  set(name, { main: CHECKED })
  set(other, { db: DB })
  await run(FAILED)
  t.deepEqual(await confirm(other), [kept.name])
  t.regex((await now()).reason, new RegExp(`stays in volume ${kept.name}`))
})

testWithDocker('a run that refuses a release repairs the current one', async t => {
  const { name, set, run, inside, now } = await withData(t)
  set(name, { main: CHECKED, db: DB }, { name: `${name}_typo` })
  docker('rm', '-f', `${name}-db-1`)
  await run(FAILED)
  t.like(await now(), { state: 'failed' })
  t.regex((await now()).reason, /Cause: db would start without its data(?!.*is missing)/)
  t.is(inside('db', 'cat /data/table'), 'orders')
})
