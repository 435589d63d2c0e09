import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { ExecutionContext } from 'ava'
import { runCommand } from '../lib/ports/node/run-command.ts'
import { check, CHECKED, FAILED, oneApp, SERVICE, sh, SUCCESS } from './one-app.test.kit.ts'
import { pushVersion, startRegistry, testWithRegistry } from './registry.test.kit.ts'
import { docker, IMAGE, testWithDocker } from './server.test.kit.ts'

testWithDocker('restarts a service that exited with 0, but not a completed job', async t => {
  const { name, deploy, run, now, field } = oneApp(t)
  const job = { ...SERVICE, command: sh('until [ -e /go ]; do sleep 0.1; done') }
  await deploy({ services: { db: SERVICE, job } })
  docker('exec', `${name}-job-1`, ...sh(': > /go'))
  docker('wait', `${name}-job-1`)
  await run()
  t.is(field('job', '.State.Status'), 'exited')
  docker('stop', `${name}-db-1`)
  t.like(await now(), { state: 'drifted', reason: 'db was stopped' })
  await run()
  t.is(field('db', '.State.Status'), 'running')
  await deploy({ services: { db: { ...SERVICE, command: sh('true') } } }, {}, FAILED)
  t.regex((await now()).reason, /^db exited but should keep running.* rolled back to \w+$/)
})

testWithDocker('applies changed configs and secrets without recreating other services', async t => {
  const { name, deploy, run, inside, field, data } = oneApp(t)
  const model = (content: string) => ({
    services: {
      inline: { ...CHECKED, configs: ['c'] },
      file: { ...CHECKED, secrets: ['f'] },
      variable: { ...CHECKED, secrets: ['v'] },
    },
    configs: { c: { content } },
    secrets: { f: { file: './f.txt' }, v: { environment: 'WORD' } },
  })
  mkdirSync(join(data, 'shared', name), { recursive: true })
  const word = (text: string) => writeFileSync(join(data, 'shared', name, '.env'), `WORD=${text}\n`)
  word('one')
  await deploy(model('one'), { 'f.txt': 'one' })
  const variable = field('variable', '.Id')
  await deploy(model('two'), { 'f.txt': 'two' })
  t.deepEqual([inside('inline', 'cat /c'), inside('file', 'cat /run/secrets/f')], ['two', 'two'])
  t.is(field('variable', '.Id'), variable)
  word('hush-hush')
  await run()
  t.is(inside('variable', 'cat /run/secrets/v'), 'hush-hush')
  t.notRegex(field('variable', 'json .Config'), /hush-hush/)
})

testWithDocker(
  'stops the services of a disabled profile and detects a missing or paused replica',
  async t => {
    const { name, deploy, run, now, containers } = oneApp(t)
    const services = { main: { ...CHECKED, scale: 2 }, extra: { ...CHECKED, profiles: ['extra'] } }
    const count = () => containers(name).split('\n').length
    await deploy({ services }, { '.env': 'COMPOSE_PROFILES=extra\n' })
    t.is(count(), 3)
    await deploy({ services }, { '.env': '' })
    t.is(count(), 2)
    docker('rm', '-f', `${name}-main-2`)
    t.like(await now(), { state: 'drifted', reason: 'main has 1 of 2 containers' })
    docker('pause', `${name}-main-1`)
    t.like(await now(), { state: 'drifted', reason: 'main is paused' })
    await run()
    t.is(count(), 2)
  },
)

testWithDocker(
  'rolls back an unhealthy release immediately and stays failed after healing the old one',
  async t => {
    const { name, deploy, run, now, field } = oneApp(t, 'health_timeout: 1h')
    await deploy({ services: { main: CHECKED } })
    await deploy({ services: { main: { ...SERVICE, healthcheck: check('false') } } }, {}, FAILED)
    docker('rm', '-f', `${name}-main-1`)
    t.regex((await now()).reason, /rolled back to \w+; now main is missing$/)
    await run(FAILED)
    t.is(field('main', '.State.Health.Status'), 'healthy')
    t.like(await now(), { state: 'failed' })
    t.regex((await now()).reason, /^main is unhealthy; rolled back to \w+$/)
  },
)

testWithDocker("a service rejoins another service's network after that service restarts", async t => {
  const { name, deploy, run, now, inside } = oneApp(t)
  await deploy({ services: { vpn: CHECKED, main: { ...CHECKED, network_mode: 'service:vpn' } } })
  for (const harm of [['restart'], ['rm', '-f']]) {
    docker(...harm, `${name}-vpn-1`)
    t.like(await now(), { state: 'drifted' })
    await run()
    t.is(inside('main', 'readlink /proc/1/ns/net'), inside('vpn', 'readlink /proc/1/ns/net'))
  }
})

testWithDocker('ignores the container of a failed hook', async t => {
  const { name, deploy, run, now, containers, data } = oneApp(t)
  await deploy({ services: { main: CHECKED } })
  const instance = readFileSync(join(data, 'instance'), 'utf8').trim()
  const labels = Object.entries({ project: name, service: 'main', hook: 'pre_start' }).map(
    ([key, value]) => `--label=com.docker.compose.${key}=${value}`,
  )
  // Compose 5.6 and later adds the service's labels to hook containers. Earlier versions do not.
  for (const own of [[], [`--label=konta.instance=${instance}`]])
    await runCommand('docker', ['run', '--network=none', ...labels, ...own, IMAGE, ...sh('false')])
  t.like(await now(), { state: 'healthy' })
  await run()
  await deploy({ services: { main: { ...CHECKED, environment: { NEW: '1' } } } })
  t.is(containers(name).split('\n').length, 1)
})

testWithDocker('a migration may run while it prints output, and a service gets its start_period', async t => {
  const { deploy, now } = oneApp(t, 'health_timeout: 4, job_timeout: 4')
  const model = (script: string, healthcheck = check('true')) => ({
    services: {
      migrate: { ...SERVICE, stop_grace_period: '1s', command: sh(script) },
      main: {
        ...SERVICE,
        healthcheck,
        depends_on: { migrate: { condition: 'service_completed_successfully' } },
      },
    },
  })
  const slow = check('echo >> /tries; [ $$(wc -l < /tries) -gt 6 ]', { start_period: '5m' })
  await deploy(model('for n in $$(seq 8); do echo $$n; sleep 1; done', slow))
  await deploy(model('sleep 100000'), {}, FAILED)
  t.regex(
    (await now()).reason,
    /^migrate printed nothing for 4 s: see deploy.job_timeout; rolled back to \w+/,
  )
})

testWithDocker(
  "adopts containers started by hand in the app's folder, and suggests a command for others",
  async t => {
    const { name, deploy, run, now, data, repository, field } = oneApp(t)
    const byHand = async (cwd: string, ...args: readonly string[]) =>
      t.is((await runCommand('docker', ['compose', '-p', name, ...args], { cwd })).code, 0)
    await deploy({ services: { main: CHECKED } })
    await byHand(join(data, 'current', name), 'up', '-d')
    await byHand(join(data, 'current', name), 'run', 'main', ...sh('true'))
    t.like(await now(), { state: 'drifted', reason: 'main is made by hand' })
    await run()
    t.is(field('main', 'index .Config.Labels "konta.app"'), name)

    await byHand(join(repository, 'apps', name), 'up', '-d')
    await run(FAILED)
    t.regex((await now()).reason, new RegExp(`\`docker compose -p ${name} down\` to remove them`))
    await byHand(data, 'down')
    await run()
  },
)

testWithRegistry(
  'rolls a newer image with the same tag out and back like a commit',
  async (t: ExecutionContext) => {
    const { name, deploy, run, now, inside, konta, config, repository } = oneApp(t)
    const image = `${(await startRegistry(t)).address}/${name}:1`
    const push = (version: string): void => pushVersion(image, version)
    const service = { ...SERVICE, image, healthcheck: check('[ $$VERSION != bad ]') }
    const versions = () => ['always', 'plain'].map(one => inside(one, 'echo $VERSION')).join(' ')
    push('one')
    await deploy({ services: { always: { ...service, pull_policy: 'always' }, plain: service } })
    push('two')
    await run()
    t.is(versions(), 'two one')
    writeFileSync(config, `repository: { url: ${repository} }\ndeploy: { follow_tags: true }\n`)
    await run()
    t.is(versions(), 'two two')
    push('bad')
    await run(FAILED)
    t.notRegex((await konta('run')).stderr, /deploying/)
    t.is(versions(), 'two two')
    t.regex((await now()).reason, /^with a newer image, \w+ is unhealthy/)
    push('three')
    await run()
    t.is(versions(), 'three three')
    t.is((await konta('rollback', name)).code, SUCCESS)
    await run()
    t.is(versions(), 'two two')
  },
)
