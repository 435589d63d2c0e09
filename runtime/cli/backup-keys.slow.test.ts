import { readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { startCluster } from '../../simulations/kit/cluster.test.kit.ts'
import { startNats } from '../../simulations/kit/nats-servers.test.kit.ts'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import { runKonor } from '../../simulations/kit/spawn-konor.test.kit.ts'
import { testWith } from '../../simulations/kit/test-with.test.kit.ts'
import { nodeRandom } from '../lib/ports/node/node-random.ts'
import { newClusterKey } from '../server/central/keys/cluster-keys.ts'

const SQLITE = ['--journal', 'sqlite:']
const OUTSIDE = ['--value-keys', 'shared/values.keys']

/** Starts a central with one sealed value. */
async function withSecret(t: ExecutionContext, flags: readonly string[]) {
  const cluster = await startCluster(t)
  const { home, up, konor } = cluster
  writeFileSync(join(home, 'outside.key'), newClusterKey(nodeRandom), { mode: 0o600 })
  const central = await up('central', flags)
  const succeed = async (command: string): Promise<string> => {
    const { code, out, err } = await konor(command.split(' '))
    t.is(code, 0, out + err)
    return out
  }
  await succeed('config set /app password=correct-horse --seal --wait')
  const restoreAndReveal = async (backup: string, restoredFlags: readonly string[]): Promise<void> => {
    await central.kill()
    for (const lost of ['shared', 'outside.key']) rmSync(join(home, lost), { recursive: true, force: true })
    await succeed(`restore ${backup} --data restored --take-over`)
    await up('restored', restoredFlags)
    t.is(await succeed('config get /app/password --reveal'), 'correct-horse\n')
    await pollUntil('a cluster without nodes thaws', async () => {
      const { frozen } = (await (await cluster.call('/api/v1/freeze')).json()) as { frozen: boolean }
      return !frozen
    })
  }
  return { ...cluster, succeed, restoreAndReveal }
}

test('a backup restores rotated value keys that were outside the data directory', async t => {
  const { home, succeed, restoreAndReveal } = await withSecret(t, [...SQLITE, ...OUTSIDE])
  await succeed('seal rotate --wait')
  t.regex(await succeed('backup monday --data central'), /^journal intact\n/)
  renameSync(join(home, 'shared'), join(home, 'unmounted'))
  const { code, err } = await runKonor(home, ['backup', 'tuesday', '--data', 'central'])
  t.not(code, 0)
  t.regex(err, /written without values\.keys/)
  await succeed('backup wednesday --data central --without-value-keys')
  await restoreAndReveal('monday', [...SQLITE, ...OUTSIDE])
})

for (const keys of ['a key file', 'a derived key'])
  testWith('nats-server')(
    `a backup of a central on NATS restores everything, with ${keys}`,
    async (t, program) => {
      const { url } = await startNats(t, program, 1)
      const flags = [
        '--journal',
        url,
        '--cluster-key',
        'outside.key',
        ...(keys === 'a key file' ? OUTSIDE : []),
      ]
      const { succeed, restoreAndReveal } = await withSecret(t, flags)
      const file = (await succeed('backup . --keep 1d --data central')).trim()
      t.regex(await succeed(`journal verify ${file}`), /^journal intact\n/)
      t.regex(await succeed('backup monday --data central'), /^journal intact\n/)
      await restoreAndReveal('monday', SQLITE)
    },
  )

testWith('nats-server')(
  'a backup takes the password of a NATS URL from KONOR_JOURNAL',
  async (t, program) => {
    const others = 'authorization { user: konor, password: battery-staple }'
    const url = (await startNats(t, program, 1, { others })).url.replace('//', '//konor:battery-staple@')
    const { home } = await withSecret(t, ['--journal', url, '--cluster-key', 'outside.key'])
    t.notRegex(readFileSync(join(home, 'central/locations.json'), 'utf8'), /battery-staple/)
    const args = ['backup', 'monday', '--data', 'central']
    t.regex((await runKonor(home, args)).err, /Set KONOR_JOURNAL to that URL/)
    t.regex((await runKonor(home, args, { env: { KONOR_JOURNAL: url } })).out, /^journal intact\n/)
  },
)
