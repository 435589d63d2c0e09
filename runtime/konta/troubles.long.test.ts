import { cpSync, existsSync, mkdirSync, realpathSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import { docker, IMAGE, kontaServer, testWithDocker } from './server.test.kit.ts'

/** The exit codes that konta guarantees. */
const FINE = 0
const FAILED = 8
const SERVICE = { image: IMAGE, network_mode: 'none', stop_grace_period: '1s' }

testWithDocker('a built application is rebuilt when its sources change, and can roll back', async t => {
  const { app, write, remove, commit, konta, containers } = kontaServer(t)
  const name = app('built')
  const { image: _, ...service } = SERVICE
  const compose = JSON.stringify({ services: { main: { ...service, build: '.' } } })
  const commitWord = (text: string) => {
    const dockerfile = `FROM ${IMAGE}\nCOPY word /word\n`
    write(name, { files: { 'compose.yaml': compose, Dockerfile: dockerfile, word: `${text} ${name}` } })
    return commit()
  }
  const word = () => docker('exec', containers(name), '/bin/busybox', 'cat', '/word')
  const image = () => docker('inspect', '--format', '{{.Image}}', containers(name))
  commitWord('one')
  t.is((await konta('run')).code, FINE)
  commitWord('two')
  t.is((await konta('run')).code, FINE)
  t.is(word(), `two ${name}`)
  const second = image()
  t.is((await konta('rollback', name)).code, FINE)
  t.is(word(), `one ${name}`)

  // Built images are removed with the last release that needs them. Other images stay.
  const built = [image(), second]
  const left = () => docker('images', '--all', '--quiet', '--no-trunc').split('\n')
  t.true(built.every(id => left().includes(id)))
  t.is((await konta('unpin', name)).code, FINE)
  remove(name)
  write(app('other'))
  commit()
  t.is((await konta('run', '--prune')).code, FINE)
  t.false(built.some(id => left().includes(id)))
  t.not(docker('images', '--quiet', IMAGE), '')
})

testWithDocker('an image with several names is removed unless a user has also tagged it', async t => {
  const { app, write, remove, commit, konta } = kontaServer(t)
  const [one, two, named] = [app('one'), app('two'), app('named')]
  const { image: _, ...service } = SERVICE
  const compose = JSON.stringify({ services: { main: { ...service, build: '.' } } })
  const Dockerfile = `FROM ${IMAGE}\nCOPY word /word\n`
  for (const name of [one, two, named])
    write(name, { files: { 'compose.yaml': compose, Dockerfile, word: name === named ? named : one } })
  commit()
  t.is((await konta('run')).code, FINE)
  const idOf = (name: string) => docker('image', 'inspect', '--format', '{{.Id}}', name)
  const shared = idOf(`${one}-main`)
  t.is(idOf(`${two}-main`), shared)
  const other = idOf(`${named}-main`)
  docker('tag', other, `${named}:mine`)
  t.teardown(() => docker('rmi', `${named}:mine`))
  for (const name of [one, two, named]) remove(name)
  write(app('last'))
  commit()
  t.is((await konta('run', '--prune')).code, FINE)
  t.false(docker('images', '--all', '--quiet', '--no-trunc').split('\n').includes(shared))
  t.is(docker('image', 'inspect', '--format', '{{join .RepoTags " "}}', other), `${named}:mine`)
})

testWithDocker('a silent build times out as configured, and running containers are not touched', async t => {
  const { app, write, commit, konta, config, repository, containers, status } = kontaServer(t)
  const name = app('slow')
  write(name)
  commit()
  t.is((await konta('run')).code, FINE)
  const before = containers(name)
  const { image: _, ...service } = SERVICE
  const compose = JSON.stringify({ services: { main: { ...service, build: '.' } } })
  const dockerfile = `FROM ${IMAGE}\nRUN ["/bin/busybox", "sleep", "60"]\n`
  write(name, { files: { 'compose.yaml': compose, Dockerfile: dockerfile } })
  commit()
  writeFileSync(config, `repository: { url: ${repository} }\ndeploy: { build_timeout: 2 }\n`)
  t.is((await konta('run')).code, FAILED)
  t.regex(
    (await status(name)).reason,
    /no progress for 2 s while pulling or building images: see deploy.build_timeout/,
  )
  t.is(containers(name), before)
})

testWithDocker(
  'an application that cannot be removed is reported once, and removed when possible',
  async t => {
    const { app, write, remove, commit, konta, containers, hook, hooked, data } = kontaServer(t)
    const [web, other] = [app('web'), app('other')]
    for (const name of [web, other]) write(name)
    hook('failure')
    commit()
    t.is((await konta('run')).code, FINE)
    const foreign = docker('create', '--label', `com.docker.compose.project=${web}`, IMAGE)
    const site = realpathSync(join(data, 'current', web, 'site'))
    const byHand = docker('create', '--volume', `${site}:/site:ro`, IMAGE)
    t.teardown(() => docker('rm', byHand))
    remove(web)
    commit()
    for (let time = 0; time < 2; time++) t.is((await konta('run')).code, FAILED)
    t.is(containers(web).split('\n').length, 2)
    t.deepEqual(hooked('failure'), [`commit ${web}`])
    docker('rm', foreign)
    t.is((await konta('run')).code, FINE)
    t.is(containers(web), '')
    t.true(existsSync(site), 'a container still uses its files')
  },
)

testWithDocker('rollback and drift repair work while the repository is unreachable', async t => {
  const { app, write, commit, konta, repository, served, status, containers } = kontaServer(t)
  const [web, api] = [app('web'), app('api')]
  for (const name of [web, api]) write(name, { site: 'ok 1' })
  const first = commit()
  t.is((await konta('run')).code, FINE)
  write(web, { site: 'ok 2' })
  commit()
  t.is((await konta('run')).code, FINE)
  renameSync(repository, `${repository}.away`)
  t.is((await konta('rollback', web)).code, FINE)
  t.is(served(web), 'ok 1')
  t.like(await status(web), { state: 'pinned', applied: first })
  docker('rm', '-f', containers(api))
  t.is((await konta('run')).code, 6)
  t.is(served(api), 'ok 1')

  // A failing fix rolls back to the release that ran before it.
  renameSync(`${repository}.away`, repository)
  write(web, { site: 'ill' })
  commit()
  t.is((await konta('unpin', web)).code, FAILED)
  t.is(served(web), 'ok 1')
})

testWithDocker('an unavailable image is retried, and running containers are not touched', async t => {
  const { app, write, commit, konta, containers, status, hook, hooked } = kontaServer(t)
  const name = app('web')
  write(name)
  hook('failure')
  commit()
  t.is((await konta('run')).code, FINE)
  const before = containers(name)
  // Nothing listens on this address.
  const image = `127.0.0.1:9/${name}:1`
  write(name, { files: { 'compose.yaml': JSON.stringify({ services: { main: { ...SERVICE, image } } }) } })
  commit()
  for (let time = 0; time < 2; time++) t.is((await konta('run')).code, FAILED)
  t.is(containers(name), before)
  t.like(await status(name), { state: 'failed' })
  t.is(hooked('failure').length, 1)
  docker('tag', IMAGE, image)
  t.teardown(() => docker('rmi', image))
  t.is((await konta('run')).code, FINE)
  t.not(containers(name), before)
})

testWithDocker('an application stays while its replacement does not run', async t => {
  const { app, write, remove, commit, konta, containers, status, config, repository } = kontaServer(t)
  const [web, site] = [app('web'), app('site')]
  write(web)
  commit()
  t.is((await konta('run')).code, FINE)
  const before = containers(web)
  remove(web)
  // Nothing listens on this address.
  const image = `127.0.0.1:9/${site}:1`
  write(site, { files: { 'compose.yaml': JSON.stringify({ services: { main: { ...SERVICE, image } } }) } })
  commit()
  for (let time = 0; time < 2; time++) t.is((await konta('run')).code, FAILED)
  t.is(containers(web), before)
  t.regex((await status(web)).reason, new RegExp(`is kept until the new application ${site} runs`))
  docker('tag', IMAGE, image)
  t.teardown(() => docker('rmi', image))
  t.is((await konta('run')).code, FINE)
  t.is(containers(web), '')

  // Another server's folder.
  mkdirSync(join(repository, 'vps1'))
  cpSync(join(repository, 'apps'), join(repository, 'vps1/apps'), { recursive: true })
  renameSync(join(repository, 'vps1/apps', site), join(repository, 'vps1/apps', app('other')))
  commit()
  writeFileSync(config, `repository: { url: ${repository}, path: vps1 }\ndeploy: { health_timeout: 8 }\n`)
  for (let time = 0; time < 2; time++) t.is((await konta('run')).code, FAILED)
  t.not(containers(site), '')
})

testWithDocker('an unhealthy dependency fails the release on the first attempt', async t => {
  const { app, write, commit, konta, status } = kontaServer(t)
  const name = app('web')
  const ill = { test: ['CMD', '/bin/busybox', 'false'], interval: '1s', retries: 1 }
  const waiting = { ...SERVICE, depends_on: { db: { condition: 'service_healthy' } } }
  const compose = JSON.stringify({ services: { db: { ...SERVICE, healthcheck: ill }, main: waiting } })
  write(name, { files: { 'compose.yaml': compose } })
  commit()
  t.is((await konta('run')).code, FAILED)
  t.regex((await status(name)).reason, /^dependency failed to start: .*; no earlier release to roll back to/)
  t.regex((await konta('run', '--dry-run')).stdout, /konta retry to try again/)
})

testWithDocker('a stopped container is started again, and an unhealthy one is restarted', async t => {
  const { app, write, commit, konta, containers, status } = kontaServer(t)
  const [stopped, ill] = [app('stopped'), app('ill')]
  const command = ['/bin/busybox', 'sh', '-c', 'trap "exit 0" TERM; rm -f /ill; sleep 100000 & wait']
  const healthcheck = { test: ['CMD', '/bin/busybox', 'test', '!', '-e', '/ill'], interval: '1s', retries: 1 }
  const once = { ...SERVICE, command: ['/bin/busybox', 'true'] }
  const main = { ...SERVICE, restart: 'always', command, healthcheck }
  const compose = JSON.stringify({ services: { main, once } })
  for (const name of [stopped, ill]) write(name, { files: { 'compose.yaml': compose } })
  commit()
  t.is((await konta('run')).code, FINE)
  docker('stop', `${stopped}-main-1`)
  docker('exec', `${ill}-main-1`, '/bin/busybox', 'touch', '/ill')
  for (const name of [stopped, ill])
    await pollUntil('it is seen', async () => (await status(name)).state === 'drifted')
  t.is((await konta('run')).code, FINE)
  t.deepEqual([(await status(stopped)).state, (await status(ill)).state], ['healthy', 'healthy'])
  const after = containers(stopped)
  t.is((await konta('run')).code, FINE)
  t.is(containers(stopped), after)
})

testWithDocker(
  'a mounted file that an application writes is a regular file and outlives its releases',
  async t => {
    const { app, write, commit, konta, containers, data } = kontaServer(t)
    const name = app('proxy')
    const mounts = ['./site:/site:ro', './acme.json:/acme.json']
    write(name, { mounts })
    commit()
    t.is((await konta('run')).code, FINE)
    const main = (...args: readonly string[]) => docker('exec', containers(name), '/bin/busybox', ...args)
    main('sh', '-c', 'echo mine > /acme.json')
    write(name, { site: 'ok 2', mounts })
    commit()
    t.is((await konta('run')).code, FINE)
    t.is(main('cat', '/acme.json'), 'mine')
    writeFileSync(join(data, 'shared', name, 'acme.json'), 'put there\n')
    t.is(main('cat', '/acme.json'), 'put there')
  },
)

testWithDocker('an application paused for maintenance stays stopped until it is resumed', async t => {
  const { app, write, commit, konta, containers, served } = kontaServer(t)
  const [name, other] = [app('db'), app('web')]
  for (const one of [name, other]) write(one)
  commit()
  t.is((await konta('run')).code, FINE)
  t.is((await konta('pause', name)).code, FINE)
  docker('stop', '-t', '1', `${name}-main-1`)
  const before = containers(name)
  for (const one of [name, other]) write(one, { site: 'ok 2' })
  commit()
  const { code, stdout } = await konta('run')
  t.is(code, FINE)
  t.regex(stdout, /2 of 2 applications/)
  t.is(served(other), 'ok 2')
  t.is(docker('inspect', '-f', '{{.State.Status}}', before), 'exited')
  t.regex((await konta('unpin', name)).stdout, /is paused/)
  t.is((await konta('resume', name)).code, FINE)
  t.is(served(name), 'ok 2')
})
