// Runs the commands of the nginx tutorial on two real servers. Each has its own folder and port, and a signal replaces
// systemd. `daemon-recipes.long.test.ts` runs the same service under systemd.
import { once } from 'node:events'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { ChildProgram } from '../kit/child-program.test.kit.ts'
import { startCluster } from '../kit/cluster.test.kit.ts'
import { freePort } from '../kit/free-port.test.kit.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { spawnKonor } from '../kit/spawn-konor.test.kit.ts'
import { needSystemProgram } from '../kit/system-program.test.kit.ts'
import { testWithout } from '../kit/test-with.test.kit.ts'
import { stepsOfPage, TutorialShell } from '../kit/tutorial-shell.test.kit.ts'

const [ADOPT, CONNECT, ...STEPS] = stepsOfPage('docs/tutorials/existing-programs.md')
const TEMPORARY = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(one => `${one}_temp_path ${one};`)
const CONFIG = `daemon off; pid nginx.pid; error_log error.log; events {}
http { access_log access.log; ${TEMPORARY.join(' ')} include sites-enabled/*; }\n`

const nginx = needSystemProgram('nginx')
const missing = nginx.missing ?? needSystemProgram('curl').missing
const withNginx = missing === undefined ? test : testWithout(missing)

async function startServer(t: ExecutionContext, home: string, name: string, takenPort: number) {
  const [root, port] = [join(home, `${name}-nginx`), await freePort()]
  mkdirSync(root)
  writeFileSync(join(root, 'nginx.conf'), CONFIG)
  writeFileSync(join(root, 'listen-8080'), `listen 127.0.0.1:${port};`)
  writeFileSync(join(root, 'listen-7602'), `listen 127.0.0.1:${takenPort};`)
  const flags = ['-p', `${root}/`, '-e', 'stderr', '-c', 'nginx.conf']
  const { pid } = new ChildProgram(t, nginx.path ?? 'nginx', flags)
  const services = (CONNECT?.commands.split(/END'?\n/)[1] ?? '')
    .replaceAll(/\/etc\/nginx|\/var\/log\/nginx|\/run/g, root)
    .replace('nginx -t', `${nginx.path} ${flags.join(' ')} -t`)
    .replace('systemctl reload-or-restart nginx', `kill -HUP ${pid}`)
  writeFileSync(join(home, `${name}.yaml`), services)
  return { name, root, port }
}

withNginx('a site that passes nginx -t and answers 502 stops at one server', async (t: ExecutionContext) => {
  t.timeout(10 * 60_000)
  const { home, url, key, up, agent, konor } = await startCluster(t)
  await up()
  const takenPort = await freePort()
  const taken = createServer(socket => socket.destroy()).listen(takenPort, '127.0.0.1')
  t.teardown(() => void taken.close())
  await once(taken, 'listening')
  const [web1, web2] = [
    await startServer(t, home, 'web1', takenPort),
    await startServer(t, home, 'web2', takenPort),
  ]
  const shell = new TutorialShell(t, home, {
    KONOR_URL: url,
    KONOR_API_KEY: key(),
    no_proxy: '*',
  })
  const run = (commands = ''): Promise<string> =>
    shell.run(
      commands
        .replace('listen 8080;', 'include listen-8080;')
        .replace('127.0.0.1:9;', `127.0.0.1:${takenPort};`)
        .replace('web1:8080', `127.0.0.1:${web1.port}`)
        .replace('web2:8080', `127.0.0.1:${web2.port}`)
        .replace('git commit', 'git -c user.name=Ada -c user.email=ada@example.com commit')
        .replace('/etc/nginx', web1.root)
        .replace('~/token', join(home, 'token')),
    )
  await run(ADOPT?.commands)
  for (const { name } of [web1, web2]) {
    await agent(name, readFileSync(join(home, 'token'), 'utf8').trim())
    spawnKonor(t, ['run', '--services', join(home, `${name}.yaml`), '--socket', join(home, `${name}.sock`)])
  }
  await pollUntil(
    'both servers have applied the files',
    async () => /"applied": *2/.test((await konor(['get', 'groups', 'nginx', '-o', 'json'])).out),
    { timeoutMs: 120_000 },
  )
  for (const { commands, output } of STEPS) t.true((await run(commands)).endsWith(output), commands)

  t.regex(
    await run('konor doctor nginx'),
    /nginx: passes its --verify command after each change; \d+ requests/,
  )
  t.regex(shell.stderr, /Address already in use[^]*access log/)
  const hit = [web1, web2].filter(({ root }) =>
    readFileSync(join(root, 'access.log'), 'utf8').includes('" 502 '),
  )
  t.is(hit.length, 1)
  t.is(await run('curl -sS http://web1:8080 http://web2:8080').then(text => text.trim()), 'shop\nshop')
  await run(`sed -i 's/, with: { bake: 10s }//' nginx.yaml; konor apply -f . --wait`)
  t.regex(await run('konor doctor nginx --strict || true'), /^1 group checked: 1 ok$/m)
})
