import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import { startNats } from '../kit/nats-servers.test.kit.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { spawnKonor } from '../kit/spawn-konor.test.kit.ts'
import { testWith } from '../kit/test-with.test.kit.ts'
import { type Central, CentralsCluster } from './centrals-cluster.ts'

const LONG = { timeoutMs: 120_000 }
/** Without deltas, this many versions of 200 kB would need twice the storage limit. */
const VERSIONS = 60
const STORAGE = { jetstream: 'max_file_store: 6MB' }
const LARGE = `v${Buffer.from(new SeededRandom('drill').bytes(100_000)).toString('hex')}`
const MANIFEST = `
apiVersion: konorkestra/v1
kind: ConfigSet
metadata: { path: /web }
spec: { entries: { count: 0, large: ${LARGE} } }
---
apiVersion: konorkestra/v1
kind: Group
metadata: { name: web }
spec: { sets: [/web], policy: eventual }
`

function untilAgentsFollow({ control }: Central, aboveRevision = 0): Promise<number> {
  return pollUntil(
    'both agents run the committed revision',
    async () => {
      const revision = (await control.group('web')).committed?.revision ?? 0
      const following = (await control.groupNodes('web')).filter(({ active }) => active === revision)
      return revision > aboveRevision && following.length === 2 && revision
    },
    LONG,
  )
}

const testWithNats = testWith('nats-server')

testWithNats('a backup under writes restores a cluster that lost all NATS data', async (t, program) => {
  t.timeout(10 * 60_000)
  const konor = async (...args: readonly string[]): Promise<void> => {
    const command = spawnKonor(t, args)
    t.is((await command.exited).code, 0, command.stdout + command.stderr)
  }
  const flags: string[] = []
  const nats = await startNats(t, program, 3, STORAGE)
  const cluster = await CentralsCluster.on(t, nats, { flags })
  const central = await cluster.leader()
  const { control } = central
  t.is(
    (await control.send('POST', '/api/v1/apply', MANIFEST, { 'Content-Type': 'application/yaml' })).status,
    202,
  )
  for (const name of ['n1', 'n2']) await cluster.addAgent(name, central, 'web')
  await untilAgentsFollow(central)
  let count = 0
  const write = async (): Promise<void> => {
    const writer = cluster.centrals[++count % cluster.centrals.length]
    t.is((await writer?.control.put('web/count', count))?.state, 'succeeded')
  }
  for (let version = 0; version < VERSIONS; version++) await write()

  const copy = join(cluster.directory, 'copy')
  const copied = new AbortController()
  const copying = konor('journal', 'copy', nats.url, copy).finally(() => copied.abort())
  while (!copied.signal.aborted && count < 4 * VERSIONS) await write()
  await copying
  await konor('journal', 'verify', '--data', copy)
  await write()
  const lostRevision = await untilAgentsFollow(central)

  for (const { child } of nats.servers) await child.kill()
  for (const { member } of cluster.centrals) await member.kill()
  for (const server of nats.servers) {
    rmSync(server.storeDir, { recursive: true })
    server.start()
  }
  await pollUntil(
    'NATS has a leader',
    () => nats.servers.some(({ child }) => /new metadata leader/.test(child.stderr)),
    LONG,
  )
  await konor('journal', 'copy', copy, nats.url)
  for (const other of cluster.centrals) if (other !== central) await cluster.restart(other)
  flags.push('--take-over', '--no-frozen')
  await cluster.restart(central)
  // A takeover first commits the content that the nodes run, under a new number.
  await untilAgentsFollow(central, lostRevision)
  const isRestored = async () => (await control.effective('web'))['count'] !== count
  await pollUntil('the restored content replaces the adopted content', isRestored, LONG)
  await untilAgentsFollow(central, lostRevision)
  const restored = await control.effective('web')
  t.true(restored['large'] === LARGE)
  const kept = Number(restored['count'])
  t.true(kept >= VERSIONS && kept < count, `the restored count is ${kept}, after ${count} writes`)

  for (const _ of cluster.centrals) await write()
  await untilAgentsFollow(central, lostRevision)
  t.is((await control.effective('web'))['count'], count)
})
