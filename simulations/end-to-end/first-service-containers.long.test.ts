// Runs the Dockerfile and the Compose file of the manual's first page, in containers that have no glibc.
import { execFile } from 'node:child_process'
import { cpSync, mkdirSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { promisify } from 'node:util'
import test from 'ava'
import type { DoctorView } from '../../runtime/core/contract/protection-views.ts'
import { ChildProgram } from '../kit/child-program.test.kit.ts'
import { startCluster } from '../kit/cluster.test.kit.ts'
import { busyboxImage } from '../kit/container-images.test.kit.ts'
import { missingPackages, packageFile } from '../kit/packages.test.kit.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { testWithout } from '../kit/test-with.test.kit.ts'

/** Central listens on Docker's bridge, so the engine must have a network namespace of its own. */
const missing = process.env['KONOR_DOCKER_HOME'] ? missingPackages : 'root, and `.ci/with-docker`'
const withEngine = missing === undefined ? test : testWithout(missing)
const BRIDGE = '172.17.0.1'
const NODES = ['staging', 'prod-1', 'prod-2', 'prod-3']
const WAIT = { timeoutMs: 3 * 60_000 }

const run = async (cwd: string, file: string, args: readonly string[], env = {}): Promise<string> =>
  (await promisify(execFile)(file, args, { cwd, env: { ...process.env, ...env } })).stdout

/** No image can be pulled. This stand-in has BusyBox, and a Node.js whose libraries are in a folder of its own. */
async function buildNodeImage(home: string): Promise<void> {
  const folder = join(home, 'node-image')
  mkdirSync(folder)
  const linked = await run(home, 'ldd', [process.execPath])
  for (const file of [process.execPath, ...(linked.match(/\/\S+/g) ?? [])])
    cpSync(file, join(folder, 'lib', basename(file)), { dereference: true })
  const start = '#!/bin/sh\nexec /opt/node/lib/ld-* --library-path /opt/node/lib /opt/node/lib/node "$@"\n'
  writeFileSync(join(folder, 'node'), start, { mode: 0o755 })
  const lines = [
    'FROM busybox:test',
    'COPY . /opt/node/',
    'RUN mkdir -p /usr/bin && ln -s /bin/env /usr/bin/env',
    'ENV PATH=/opt/node:/usr/bin:/bin',
  ]
  writeFileSync(join(folder, 'Dockerfile'), lines.join('\n'))
  await run(home, 'docker', ['load', '--input', busyboxImage(home, 'busybox:test')])
  await run(folder, 'docker', ['build', '--tag', 'node:26-alpine', '.'])
}

withEngine('a harmful value stays in staging, in containers without glibc', async t => {
  t.timeout(15 * 60_000)
  const { home, up, konor } = await startCluster(t)
  await run(home, 'docker', ['load', '--input', packageFile(/^konorkestra-agent.*\.image\.tar$/)])
  await buildNodeImage(home)
  cpSync('docs/examples/first-service', home, { recursive: true })
  await run(home, 'docker', ['build', '--tag', 'shop', '.'])
  writeFileSync(
    join(home, 'node.yaml'),
    'services: { shop: { image: shop, ports: !override ["${PORT}:3000"] } }',
  )

  const central = await up('central', [
    '--link',
    '0.0.0.0:7601',
    '--gossip',
    '0.0.0.0:7602',
    '--advertise',
    `${BRIDGE}:7601`,
  ])
  writeFileSync(join(home, 'shop.env'), 'LIMIT=100\n')
  const { out, err } = await konor(['init', 'shop', 'shop.env'])
  const [staging, prod] = [...out.matchAll(/^KONOR_TOKEN=(\S+)/gm)].map(([, token]) => token)
  t.truthy(prod, err)
  const compose = (node: string, ...args: string[]) =>
    run(home, 'docker', ['compose', '-p', node, '-f', 'compose.yaml', '-f', 'node.yaml', ...args], {
      KONOR_TOKEN: node === 'staging' ? staging : prod,
      PORT: 3001 + NODES.indexOf(node),
    })
  for (const node of NODES) await compose(node, 'up', '--detach', '--no-build')
  t.is(
    await compose('staging', 'exec', '-T', 'shop', 'sh', '-c', 'ls -d /lib* /usr/lib/*; true'),
    '/usr/lib/konor-lib\n',
  )

  const request = 'curl -s 127.0.0.1:{3001,3002,3003,3004} || true'
  const traffic = new ChildProgram(t, 'bash', ['-c', `while sleep 0.2; do ${request}; done >/dev/null`])
  const allServe = () =>
    pollUntil(
      'all serve the good value',
      async () => (await run(home, 'bash', ['-c', request])) === 'limit=100\n'.repeat(4),
      WAIT,
    )
  await allServe()
  await pollUntil(
    'a doctor without a fail',
    async () => {
      const { groups } = JSON.parse((await konor(['doctor', '-o', 'json'])).out) as DoctorView
      return groups.every(({ protection }) => protection.every(({ level }) => level === 'note'))
    },
    { ...WAIT, intervalMs: 2_000 },
  )

  t.like(await konor(['config', 'set', '/shop/base', 'LIMIT=0', '--wait']), { code: 8 })
  await allServe()
  for (const node of NODES)
    t.is((await compose(node, 'logs')).includes('GET / 500'), node === 'staging', node)

  // The volume has the last values.
  await central.stop()
  await compose('prod-1', 'up', '--detach', '--no-build', '--force-recreate')
  await allServe()
  await traffic.stop()
})
