import { readFileSync, realpathSync, writeFileSync } from 'node:fs'
import { userInfo } from 'node:os'
import { join } from 'node:path'
import process from 'node:process'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { writeFiles } from './repository.test.kit.ts'
import { runCommand } from '../lib/ports/node/run-command.ts'
import { docker, IMAGE, kontaServer, testWithDocker } from './server.test.kit.ts'

testWithDocker("an application runs as it would in a clone, regardless of konta's environment", async t => {
  const { app, commit, command, konta, containers, repository, data } = kontaServer(t)
  const name = app('web')
  const environment = { SEEN: '${A:-none} ${B:-none} ${C:-none} ${HOME}' }
  const base = { network_mode: 'none', stop_grace_period: '1s', environment, volumes: ['./site:/site:ro'] }
  const main = {
    extends: { file: '../../../common/base.yaml', service: 'base' },
    build: { context: '../../..', dockerfile: 'common/Dockerfile' },
    profiles: ['web'],
  }
  writeFiles(repository, {
    'common/base.yaml': JSON.stringify({ services: { base } }),
    'common/site/index': 'shared',
    'common/Dockerfile': `FROM ${IMAGE}\nCOPY lib /lib\n`,
    'lib/x': 'built',
    [`apps/${name}/.env`]: 'COMPOSE_FILE=docker/a.yaml:docker/b.yaml\nCOMPOSE_PROFILES=web\nA=git\nB=git\n',
    [`apps/${name}/docker/a.yaml`]: JSON.stringify({ services: { main } }),
    [`apps/${name}/docker/b.yaml`]: 'services: { main: { volumes: ["../data:/data"] } }',
  })
  writeFiles(data, { [`shared/${name}/.env`]: 'B=server\n' })
  commit()
  t.teardown(() => {
    docker('rm', '-f', containers(name))
    docker('rmi', `${name}-main`)
  })
  const env = { A: 'shell', B: 'shell', C: 'shell', COMPOSE_PROFILES: 'other', COMPOSE_FILE: 'other' }
  const { code, stdout, stderr } = await runCommand(...command('run'), { env })
  t.is(code, 0, stdout + stderr)
  const first = containers(name)
  t.is(
    docker(
      'exec',
      first,
      '/bin/busybox',
      'sh',
      '-c',
      'echo $SEEN >/data/x; /bin/busybox cat /data/x /site/index /lib/x',
    ),
    `git server none ${userInfo().homedir}\nsharedbuilt`,
  )
  t.truthy(realpathSync(join(data, 'shared', name, 'data/x')))
  t.truthy(realpathSync(join(data, 'current', name, 'docker/a.yaml')))
  t.is((await konta('run')).code, 0)
  t.is(containers(name), first)
})

testWithDocker('reports a missing Compose plugin instead of blaming the Compose file', async t => {
  const { app, commit, command, repository } = kontaServer(t)
  writeFiles(repository, { [`apps/${app('web')}/compose.yaml`]: `services: { web: { image: "${IMAGE}" } }` })
  commit()
  const tools = tempDir(t)
  const script = '#!/bin/sh\n[ "$1" != compose ] || exit 125\nPATH=${PATH#*:} exec docker "$@"\n'
  writeFileSync(join(tools, 'docker'), script, { mode: 0o755 })
  const env = { PATH: `${tools}:${process.env['PATH']}` }
  const { stdout, stderr } = await runCommand(...command('run'), { env })
  t.regex(stdout + stderr, /install the Compose plugin/)
  t.notRegex(stdout + stderr, /invalid Compose file/)
})

testWithDocker("Docker's helpers get the shell variables that no application reads", async t => {
  const { app, commit, command, containers, repository } = kontaServer(t)
  const name = app('web')
  const environment = ['PASSED', 'SEEN=${FIRST:+${SECOND}}']
  const main = { image: IMAGE, network_mode: 'none', stop_grace_period: '1s', environment }
  writeFiles(repository, { [`apps/${name}/compose.yaml`]: JSON.stringify({ services: { main } }) })
  commit()
  const tools = tempDir(t)
  const script = `#!/bin/sh -u
case " $* " in *" up "*) echo "\${AWS_PROFILE-}" >${tools}/profile ;; esac
PATH=$REAL_PATH exec docker "$@"
`
  writeFileSync(join(tools, 'docker'), script, { mode: 0o755 })
  const path = process.env['PATH'] ?? ''
  const shell = { AWS_PROFILE: 'prod', PASSED: 'shell', FIRST: 'shell', SECOND: 'shell' }
  const env = { ...shell, PATH: `${tools}:${path}`, REAL_PATH: path }
  const { code, stdout, stderr } = await runCommand(...command('run'), { env })
  t.is(code, 0, stdout + stderr)
  t.is(readFileSync(join(tools, 'profile'), 'utf8'), 'prod\n')
  t.notRegex(docker('inspect', '--format', '{{.Config.Env}}', containers(name)), /shell/)
})
