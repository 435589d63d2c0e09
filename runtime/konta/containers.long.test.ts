import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import { docker, IMAGE, kontaServer, testWithDocker } from './server.test.kit.ts'

/** The exit codes that konta guarantees. */
const FINE = 0
const TO_DO = 1
const FAILED = 8
const BUSY = 4

testWithDocker('a commit is deployed, an unchanged one is skipped, and a bad one is rolled back', async t => {
  const { app, write, commit, konta, containers, served, status } = kontaServer(t)
  const [good, bad] = [app('good'), app('bad')]
  for (const name of [good, bad]) write(name)
  commit()
  t.is((await konta('run')).code, FINE)
  const before = containers(good)
  t.is((await konta('run')).code, FINE)
  t.is(containers(good), before)

  write(bad, { site: 'ill' })
  commit()
  t.is((await konta('run')).code, FAILED)
  t.is(containers(good), before)
  t.is(served(bad), 'ok')
  t.is((await status(bad)).state, 'failed')
})

testWithDocker('touches only what changed, and a second sync does nothing', async t => {
  const { app, write, commit, konta, containers, served, status, hook, hooked } = kontaServer(t)
  const [one, two] = [app('one'), app('two')]
  for (const name of [one, two]) write(name, { files: { 'app.env': 'A=1' }, more: 'env_file: app.env' })
  hook('success')
  const first = commit()
  const planned = await konta('run', '--dry-run')
  t.is(planned.code, TO_DO)
  t.regex(planned.stdout, new RegExp(`${one}: deploy, it is new`))
  t.is(containers(one), '')
  t.is((await konta('run')).code, FINE)
  t.like(await status(one), { state: 'healthy', wanted: first, applied: first })

  const before = containers(one)
  const older = containers(two)
  t.is((await konta('run')).code, FINE)
  t.is((await konta('run', '--dry-run')).code, FINE)
  t.deepEqual([containers(one), containers(two)], [before, older])
  t.is(hooked('success').length, 1)

  write(two, { site: 'ok again', files: { 'app.env': 'A=1' }, more: 'env_file: app.env' })
  commit()
  t.is((await konta('run')).code, FINE)
  t.is(containers(one), before)
  t.is(served(two), 'ok again')
  const between = containers(two)
  write(two, { site: 'ok again', files: { 'app.env': 'A=2' }, more: 'env_file: app.env' })
  commit()
  t.is((await konta('run')).code, FINE)
  t.not(containers(two), between)
})

testWithDocker('an unhealthy release is rolled back once and not retried until it changes', async t => {
  const { app, write, commit, konta, served, status, hook, hooked } = kontaServer(t)
  const [good, bad, broken] = [app('good'), app('bad'), app('broken')]
  for (const name of [good, bad, broken]) write(name)
  commit()
  t.is((await konta('run')).code, FINE)

  write(good, { site: 'ok 2' })
  write(bad, { site: 'ill' })
  write(broken, { more: 'image: [not, an, image]' })
  hook('failure')
  commit()
  t.is((await konta('run')).code, FAILED)
  t.is(served(good), 'ok 2')
  t.is(served(bad), 'ok')
  t.is(served(broken), 'ok')
  t.is((await status(bad)).state, 'failed')
  t.regex((await status(bad)).reason, /main is unhealthy; rolled back to [0-9a-f]{12}/)
  t.is((await konta('run')).code, FAILED)
  t.is(hooked('failure').length, 1)

  write(bad, { site: 'ok 3' })
  write(broken)
  commit()
  t.is((await konta('run')).code, FINE)
  t.is(served(bad), 'ok 3')
})

testWithDocker(
  'a failed release names its unset variables, and its output stays in a private file',
  async t => {
    const { app, write, commit, konta, status, data } = kontaServer(t)
    const name = app('web')
    const release = (script: string, more = {}) => {
      const command = ['/bin/busybox', 'sh', '-c', script]
      const environment = { TOKEN: '${TOKEN}', MODE: '${MODE:-}', PASSWORD: '${PASSWORD}' }
      const main = { image: IMAGE, network_mode: 'none', stop_grace_period: '1s', command, environment }
      const files = {
        'compose.yaml': JSON.stringify({ services: { main: { ...main, ...more } } }),
        '.env': 'PASSWORD=pa$SWORD42\n',
      }
      write(name, { files })
      commit()
    }
    const printed = async (code: number, ...args: string[]) => {
      const result = await konta('run', ...args)
      t.is(result.code, code, result.stderr)
      return result.stdout + result.stderr
    }
    release('sleep 9999')
    for (const text of [await printed(TO_DO, '--dry-run'), await printed(FINE)]) {
      t.is(text.match(/the variable TOKEN is not set/g)?.length, 1, text)
      t.regex(text, /an env file .* uses a variable that is not set/)
      t.notRegex(text, /MODE|SWORD42/)
    }
    t.notRegex(await printed(FINE), /not set/)

    release('echo unknown option $$((4700 + 11)) >&2; exit 1')
    const file = join(data, 'failures', `${name}.log`)
    const text = await printed(FAILED)
    t.true(text.includes(file), text)
    t.regex(readFileSync(file, 'utf8'), /^main \| \S+ unknown option 4711\n$/)
    t.is(statSync(file).mode & 0o077, 0)
    t.notRegex(text + (await status(name)).reason, /option 4711/)

    const check = ['CMD', '/bin/busybox', 'sh', '-c', 'echo no table $$((4700 + 12)); exit 1']
    release('sleep 9999', { healthcheck: { test: check, interval: '200ms', retries: 2 } })
    t.notRegex((await printed(FAILED)) + (await status(name)).reason, /table 4712/)
    t.regex(readFileSync(file, 'utf8'), /^(main \| health check exited with 1: no table 4712\n){2,5}$/)
  },
)

testWithDocker('a service without a health check must stay up for a while', async t => {
  const { app, write, commit, konta, status } = kontaServer(t)
  const name = app('web')
  const main = { image: IMAGE, network_mode: 'none', restart: 'always' }
  const crashing = { ...main, command: ['/bin/busybox', 'sh', '-c', 'sleep 1; exit 1'] }
  write(name, { files: { 'compose.yaml': JSON.stringify({ services: { main: crashing } }) } })
  commit()
  t.is((await konta('run')).code, FAILED)
  t.regex((await status(name)).reason, /^main is (re)?starting.* after 8 s/)
  write(name, { files: { 'compose.yaml': JSON.stringify({ services: { main } }) } })
  commit()
  t.is((await konta('run')).code, FINE)
})

testWithDocker('removes only its own containers, and never volumes', async t => {
  const { app, write, remove, commit, konta, containers, status } = kontaServer(t)
  const names = [app('one'), app('two'), app('three')]
  const [one = '', two = '', three = ''] = names
  for (const name of names) write(name)
  commit()
  t.is((await konta('run')).code, FINE)
  docker('stop', '-t', '1', `${one}-main-1`)
  remove(one)
  commit()
  t.is((await konta('run')).code, FINE)
  t.is(containers(one), '')
  t.is(docker('volume', 'ls', '-q', '--filter', `name=${one}_data`), `${one}_data`)

  remove(two)
  remove(three)
  const last = app('last')
  write(last)
  const before = [containers(two), containers(three)]
  commit()
  t.is((await konta('run')).code, FAILED)
  t.deepEqual([containers(two), containers(three)], before)
  t.regex((await status(two)).reason, /konta run --prune/)
  t.is((await konta('run', '--prune')).code, FINE)
  t.is(containers(two), '')

  // Another konta on this machine, with an application of the same name.
  const otherKonta = kontaServer(t)
  otherKonta.write(last)
  otherKonta.commit()
  const own = containers(last)
  t.is((await otherKonta.konta('run')).code, FAILED)
  t.is(containers(last), own)
  t.regex((await otherKonta.status(last)).reason, /konta did not create/)
  // An application that it never owned is forgotten once it leaves the repository.
  otherKonta.remove(last)
  otherKonta.write(otherKonta.app('more'))
  otherKonta.commit()
  t.is((await otherKonta.konta('run', '--prune')).code, FINE)
  t.is(containers(last), own)
  await t.throwsAsync(otherKonta.status(last), { message: /does not name/ })
})

testWithDocker('renames the only application despite a conflicting container name', async t => {
  const { app, write, remove, commit, konta, containers, status, hook, hooked } = kontaServer(t)
  // The new application deploys first and fails, because its container name is taken by the old one.
  const [after, before] = [app('a'), app('b')]
  const more = `container_name: ${before}-fixed`
  write(before, { more })
  hook('failure')
  commit()
  t.is((await konta('run')).code, FINE)
  remove(before)
  write(after, { more })
  commit()
  const { code, stderr } = await konta('run')
  t.is(code, FINE, stderr)
  t.regex(stderr, new RegExp(`${after}: retrying because other applications have changed`))
  t.is(containers(before), '')
  t.is((await status(after)).state, 'healthy')
  t.deepEqual(hooked('failure'), [])
})

testWithDocker('files that an application writes next to its Compose file outlive its releases', async t => {
  const { app, write, remove, commit, konta, containers, data, home, status } = kontaServer(t)
  const name = app('web')
  const main = (...args: readonly string[]): string =>
    docker('exec', containers(name), '/bin/busybox', ...args)
  const mounts = ['./site:/site', './da$$ta:/own', './kept:/kept']
  write(name, { mounts })
  mkdirSync(join(home, 'repository/apps', name, 'kept'))
  writeFileSync(join(home, 'repository/apps', name, 'kept/.gitkeep'), '')
  commit()
  t.is((await konta('run')).code, FINE)
  for (const path of ['/own/db', '/kept/db', '/site/log']) main('sh', '-c', `echo mine > ${path}`)
  write(name, { site: 'ok 2', mounts })
  commit()
  t.is((await konta('run')).code, FINE)
  t.is(main('cat', '/own/db', '/kept/db', '/site/log', '/site/index'), 'mine\nmine\nmine\nok 2')

  write(name, { mounts: ['../other:/other'] })
  commit()
  t.is((await konta('run')).code, FAILED)
  t.regex((await status(name)).reason, /\.\.\/other is outside the application's folder/)

  remove(name)
  const other = app('other')
  write(other)
  commit()
  t.is((await konta('run', '--prune')).code, FINE)
  t.is(readFileSync(join(data, 'shared', name, 'da$ta/db'), 'utf8'), 'mine\n')
  const left = readdirSync(join(data, 'releases', name)).filter(one => !one.endsWith('.json'))
  t.deepEqual(
    left.map(one => readFileSync(join(data, 'releases', name, one, 'site/log'), 'utf8')),
    ['mine\n'],
  )
})

testWithDocker('drift is repaired, or only reported', async t => {
  const { app, write, commit, konta, containers, config, repository, status } = kontaServer(t)
  const name = app('web')
  write(name)
  commit()
  t.is((await konta('run')).code, FINE)
  docker('rm', '-f', `${name}-main-1`)
  t.is((await konta('run')).code, FINE)
  t.not(containers(name), '')
  // Another service stays untouched, and a disabled one does not count as missing.
  const service = { image: IMAGE, network_mode: 'none', stop_grace_period: '1s' }
  // Nothing listens on this address.
  const off = { ...service, image: '127.0.0.1:9/off:1', deploy: { replicas: 0 } }
  write(name, {
    files: { 'compose.yaml': JSON.stringify({ services: { main: service, db: service, off } }) },
  })
  commit()
  t.is((await konta('run')).code, FINE)
  const db = docker('ps', '-q', '--filter', `name=${name}-db-1`)
  docker('rm', '-f', `${name}-main-1`)
  t.is((await konta('run')).code, FINE)
  t.is(docker('ps', '-q', '--filter', `name=${name}-db-1`), db)
  t.is(containers(name).split('\n').length, 2)

  writeFileSync(
    config,
    `repository: { url: ${repository} }\ndeploy: { heal: false, remove_orphans: false }\n`,
  )
  docker('rm', '-f', `${name}-main-1`)
  t.is((await konta('run')).code, FINE)
  t.is(containers(name), db)
  t.like(await status(name), { state: 'drifted', reason: 'main is missing' })
  write(name, { files: { 'compose.yaml': JSON.stringify({ services: { main: service } }) } })
  commit()
  t.is((await konta('run')).code, FINE)
  t.true(containers(name).split('\n').includes(db))
  docker('rm', '-f', db)
  t.is((await status(name)).state, 'healthy')
})

testWithDocker('a manual rollback pins the release with its original images', async t => {
  const { app, write, commit, konta, served, status } = kontaServer(t)
  const name = app('web')
  write(name, { site: 'ok 1' })
  const first = commit()
  t.is((await konta('run')).code, FINE)
  write(name, { site: 'ok 2' })
  commit()
  t.is((await konta('run')).code, FINE)
  t.is((await konta('rollback', name)).code, FINE)
  t.is(served(name), 'ok 1')
  t.regex((await konta('history', name)).stdout, new RegExp(`${first.slice(0, 12)} +healthy +rollback`))
  write(name, { site: 'ok 3' })
  commit()
  t.is((await konta('run')).code, FINE)
  t.like(await status(name), { state: 'pinned', applied: first })
  t.is((await konta('unpin', name)).code, FINE)
  t.is(served(name), 'ok 3')
  t.is((await konta('rollback', name, '--to', first.slice(0, 8))).code, FINE)
  t.is(served(name), 'ok 1')
})

testWithDocker('on SIGTERM, konta exits after the current step, and the next sync does the rest', async t => {
  const { app, write, commit, command, konta, containers } = kontaServer(t)
  const [one, two] = [app('a'), app('b')]
  write(one, { site: 'ill' })
  write(two)
  commit()
  const watching = spawn(...command('watch'), { stdio: ['ignore', 'ignore', 'pipe'] })
  const ended = once(watching, 'exit')
  await once(watching.stderr, 'data')
  watching.kill('SIGTERM')
  t.deepEqual(await ended, [FINE, null])
  t.is(containers(two), '')
  t.is((await konta('run')).code, FAILED)
  t.not(containers(two), '')
})

testWithDocker('a failing pre hook leaves everything unchanged', async t => {
  const { app, write, commit, konta, containers, hook, hooked } = kontaServer(t)
  const name = app('web')
  write(name)
  hook('pre', 'echo the disk is full; exit 1')
  commit()
  const { code, stderr } = await konta('run')
  t.is(code, FAILED)
  t.regex(stderr, /the pre hook failed, so nothing was changed: the disk is full/)
  t.is(containers(name), '')
  t.deepEqual(hooked('pre'), [`commit ${name}`])
})

testWithDocker(
  'after a kill at any point, the next sync finishes the work, and current is never missing',
  async t => {
    const { app, write, commit, konta, command, data, served, status } = kontaServer(t)
    const name = app('web')
    write(name)
    commit()
    t.is((await konta('run')).code, FINE)
    let missing = 0
    const polling = setInterval(() => {
      if (!existsSync(join(data, 'current'))) missing++
    }, 1)
    t.teardown(() => clearInterval(polling))
    // The kills span from the first fetch to the last state write.
    for (let round = 1; round <= 10; round++) {
      write(name, { site: `ok ${round}` })
      commit()
      const pass = spawn(...command('run'), { stdio: 'ignore' })
      const ended = once(pass, 'exit')
      await once(pass, 'exit', { signal: AbortSignal.timeout(round * 350) }).catch(() => undefined)
      pass.kill('SIGKILL')
      await ended
      if (round % 2 === 0) continue
      t.is((await konta('run')).code, FINE)
      t.is(served(name), `ok ${round}`)
      t.is((await status(name)).state, 'healthy')
    }
    t.is(missing, 0)
  },
)

testWithDocker(
  'one of two concurrent runs reports that it is busy, and a rewritten history is followed',
  async t => {
    const { app, write, commit, konta, git, served, hook, hooked, home } = kontaServer(t)
    const name = app('web')
    write(name)
    const go = join(home, 'go')
    hook('pre', `while [ ! -e ${go} ]; do sleep 0.1; done`)
    commit()
    const one = konta('run')
    await pollUntil('it works', () => hooked('pre').length > 0)
    t.is((await konta('run')).code, BUSY)
    writeFileSync(go, '')
    t.is((await one).code, FINE)
    write(name, { site: 'ok forced' })
    git('add', '-A')
    git('commit', '-q', '--amend', '-m', 'rewritten')
    t.is((await konta('run')).code, FINE)
    t.is(served(name), 'ok forced')
  },
)

testWithDocker('without the repository, applications keep running and the reason is reported', async t => {
  const { app, write, commit, konta, repository, containers, home } = kontaServer(t)
  const name = app('web')
  write(name)
  commit()
  t.is((await konta('run')).code, FINE)
  const before = containers(name)
  rmSync(join(repository, '.git'), { recursive: true })
  const { code, stderr } = await konta('run')
  t.is(code, 6)
  t.regex(stderr, new RegExp(`cannot access ${home}/repository: `))
  t.is(containers(name), before)
})
