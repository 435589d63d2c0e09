import { execFile } from 'node:child_process'
import { statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import { promisify } from 'node:util'
import test from 'ava'
import { ChildProgram } from '../../../simulations/kit/child-program.test.kit.ts'
import { pollUntil } from '../../../simulations/kit/poll-until.test.kit.ts'
import { PACKAGES_FOLDER, missingPackages } from '../../../simulations/kit/packages.test.kit.ts'
import { testWithout } from '../../../simulations/kit/test-with.test.kit.ts'
import { startCluster } from '../../../simulations/kit/cluster.test.kit.ts'

const DOWNLOAD_BYTES_MAX = 60_000_000

const run = promisify(execFile)
const withPackages = missingPackages === undefined ? test : testWithout(missingPackages)

withPackages('the single file joins and serves without Node', async t => {
  const { home, up, konor } = await startCluster(t)
  const [download, single] = [join(PACKAGES_FOLDER, `konor-linux-${process.arch}`), join(home, 'konor')]
  t.true(statSync(download).size < DOWNLOAD_BYTES_MAX)
  const env = { PATH: home, XDG_CACHE_HOME: home, KONOR_SOCKET: join(home, 'n1.sock') }
  const outputOf = async (file: string, ...args: string[]) =>
    (await run(file, args, { env, cwd: home })).stdout
  await outputOf(download, 'agent', 'copy', single)

  await up()
  await konor(['apply', '-f', 'payments.yaml', '--wait'])
  const token = (await konor(['token', 'create', 'payments'])).out.trim()
  const flags = ['--data', 'n1', '--gossip', '127.0.0.1:0', '--metrics', '127.0.0.1:0', '--token', token]
  const agent = new ChildProgram(t, single, ['agent', ...flags], { env, cwd: home })
  const read = () => outputOf(single, 'read', 'payments', 'region')
  t.is(await pollUntil('the group to be served', read, { onTimeout: () => agent.describe() }), 'eu\n')
  t.is(
    await outputOf(single, 'run', '--group', 'payments', '--', '/bin/sh', '-c', 'echo $RATE_LIMIT'),
    '1000\n',
  )
  const own = [
    '--data',
    'n3',
    '--gossip',
    '127.0.0.1:0',
    '--token',
    (await konor(['token', 'create', 'payments'])).out.trim(),
  ]
  t.is(await outputOf(single, 'run', '--join', ...own, '--', '/bin/sh', '-c', 'echo $REGION'), 'eu\n')
  writeFileSync(join(home, 'page.liquid'), '{{ values.region | json }}')
  t.is(await outputOf(single, 'render', '--group', 'payments', '--template', 'page.liquid'), '"eu"')
  t.regex(await outputOf(single, 'agent', 'install', '--help'), /--dry-run/)
  await t.throwsAsync(outputOf(single, 'agent', '--data', 'n2', '--engine', 'helm'), {
    message: /the single-file binary does not include this engine/,
  })
})
