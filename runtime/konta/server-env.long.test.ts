import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { docker, IMAGE, kontaServer, testWithDocker } from './server.test.kit.ts'

/** The exit codes that konta guarantees. */
const FINE = 0
const FAILED = 8

testWithDocker("the server's .env is in every release, and changes to it are applied", async t => {
  const { app, write, commit, konta, containers, data } = kontaServer(t)
  const name = app('web')
  write(name, { more: 'environment: { SECRET: "$SECRET" }' })
  const own = join(data, 'shared', name)
  mkdirSync(own, { recursive: true })
  const secret = (): string => docker('exec', containers(name), '/bin/busybox', 'sh', '-c', 'echo $SECRET')
  writeFileSync(join(own, '.env'), 'SECRET=first\n')
  commit()
  t.is((await konta('run')).code, FINE)
  t.is(secret(), 'first')
  writeFileSync(join(own, '.env'), 'SECRET=second\n')
  t.is((await konta('run')).code, FINE)
  t.is(secret(), 'second')
  const after = containers(name)
  t.is((await konta('run')).code, FINE)
  t.is(containers(name), after)

  // An invalid file keeps failing after the first attempt.
  writeFileSync(join(own, '.env'), 'SECRET="third\n')
  for (let time = 0; time < 2; time++) t.is((await konta('run')).code, FAILED)
  t.is(secret(), 'second')
  writeFileSync(join(own, '.env'), 'SECRET="third"\n')
  t.is((await konta('run')).code, FINE)
  t.is(secret(), 'third')
})

testWithDocker("a new version in the server's .env is deployed and keeps its image", async t => {
  const { app, write, commit, konta, containers, data } = kontaServer(t)
  const name = app('web')
  const compose = JSON.stringify({ services: { main: { image: `${name}:$TAG`, network_mode: 'none' } } })
  write(name, { files: { 'compose.yaml': compose } })
  mkdirSync(join(data, 'shared', name), { recursive: true })
  const version = (tag: string) => writeFileSync(join(data, 'shared', name, '.env'), `TAG=${tag}\n`)
  const image = () => docker('inspect', '--format', '{{.Image}}', containers(name))
  const idOf = (tag: string) => docker('image', 'inspect', '--format', '{{.Id}}', `${name}:${tag}`)
  docker('tag', IMAGE, `${name}:1`)
  let second = `${name}:2`
  t.teardown(() => {
    docker('rm', '-f', containers(name))
    docker('rmi', `${name}:1`, `${name}:2`, second)
  })
  version('1')
  commit()
  t.is((await konta('run')).code, FINE)
  docker('commit', containers(name), `${name}:2`)
  version('2')
  t.is((await konta('run')).code, FINE)
  t.is(image(), idOf('2'))

  second = idOf('2')
  docker('tag', IMAGE, `${name}:2`)
  docker('rm', '-f', containers(name))
  t.is((await konta('run')).code, FINE)
  t.is(image(), second)
})

testWithDocker("failing images from the server's .env are rolled back", async t => {
  const { app, write, commit, konta, containers, data, status } = kontaServer(t)
  const name = app('web')
  const main = { image: `${name}:$TAG`, network_mode: 'none', restart: 'always', stop_grace_period: '1s' }
  const content = (word: string) =>
    write(name, { site: word, files: { 'compose.yaml': JSON.stringify({ services: { main } }) } })
  const image = () => docker('inspect', '--format', '{{.Image}}', containers(name))
  const version = (tag: string) => writeFileSync(join(data, 'shared', name, '.env'), `TAG=${tag}\n`)
  mkdirSync(join(data, 'shared', name), { recursive: true })
  docker('tag', IMAGE, `${name}:1`)
  version('1')
  for (const word of ['one', 'two']) {
    content(word)
    commit()
    t.is((await konta('run')).code, FINE)
  }
  const first = image()
  const broken = docker('commit', '--change', 'CMD ["/bin/busybox", "false"]', containers(name), `${name}:2`)
  t.teardown(() => {
    docker('rm', '-f', containers(name))
    docker('rmi', `${name}:1`, `${name}:2`, broken)
  })
  version('2')
  for (let time = 0; time < 2; time++) {
    t.is((await konta('run')).code, FAILED)
    t.is(image(), first)
    t.like(await status(name), { state: 'failed' })
  }
  t.regex((await status(name)).reason, /^main is .* its \.env on this server/)
  t.is((await konta('rollback', name)).code, FINE)
  t.is(image(), first)
  // The same tag now has a working image.
  t.is((await konta('unpin', name)).code, FAILED)
  docker('commit', '--change', 'CMD ["/bin/busybox", "sleep", "100000"]', containers(name), `${name}:2`)
  t.is((await konta('retry', name)).code, FINE)
  t.not(image(), first)
})
