import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import type { HealthView } from '../../runtime/core/contract/fleet-views.ts'
import { onlyUser, permissionsOfGuide, withoutPermission } from '../kit/nats-permissions.test.kit.ts'
import { startNats } from '../kit/nats-servers.test.kit.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { spawnKonor } from '../kit/spawn-konor.test.kit.ts'
import { testWith } from '../kit/test-with.test.kit.ts'
import { type Central, CentralsCluster } from './centrals-cluster.ts'

const LONG = { timeoutMs: 120_000 }
const MISSING_PERMISSION = /lacks permission to subscribe to konor\.konor\.word/

async function health({ control }: Central): Promise<HealthView> {
  return (await control.send<HealthView>('GET', '/health/ready')).body
}

function untilHealthReports(central: Central, name: string, pattern: RegExp): Promise<HealthView> {
  const matches = ({ checks }: HealthView) =>
    checks.some(one => one.name === name && pattern.test(one.detail))
  return pollUntil(`${name} logs ${pattern}`, () => health(central).then(view => matches(view) && view), LONG)
}

const testWithNats = testWith('nats-server')

testWithNats(
  'centrals need only the NATS permissions in the guide, and report one that is revoked',
  async (t, program) => {
    t.timeout(6 * 60_000)
    const nats = await startNats(t, program, 3, { others: onlyUser(permissionsOfGuide()) })
    const cluster = await CentralsCluster.on(t, nats, { count: 2 })
    const leader = await cluster.leader()
    t.is((await leader.control.put('web/colour', 'red'))?.state, 'succeeded')
    t.is((await cluster.konor(leader, 'centrals', 'hand-over')).code, 0)
    const copy = spawnKonor(t, ['journal', 'copy', nats.url, join(cluster.directory, 'copy')])
    t.is((await copy.exited).code, 0, copy.stderr)
    for (const { child } of nats.servers) t.notRegex(child.stderr, /Violation/)

    const whole = nats.servers.map(server => {
      let before = ''
      server.reconfigure(all => withoutPermission((before = all), 'subscribe', 'konor.konor.word'))
      return before
    })
    for (const central of cluster.centrals) {
      t.false((await untilHealthReports(central, 'permissions', MISSING_PERMISSION)).ready)
      t.regex(central.member.log, MISSING_PERMISSION)
      t.regex((await cluster.konor(central, 'freeze')).stderr, MISSING_PERMISSION)
    }
    const { epoch } = await untilHealthReports(leader, 'leader', /no leader.*cannot/)
    const keyFile = join(cluster.directory, 'cluster.key')
    const flags = [
      '--journal',
      nats.url,
      '--cluster-key',
      keyFile,
      '--http',
      '127.0.0.1:0',
      '--link',
      '127.0.0.1:0',
    ]
    const late = spawnKonor(t, ['up', '--data', join(cluster.directory, 'late'), ...flags])
    t.is((await late.exited).code, 5)
    t.regex(late.stderr, MISSING_PERMISSION)
    // Centrals retry the permission every 3 s and the servers log each denial, so the denials serve as a clock.
    const refusals = (): number =>
      nats.servers.flatMap(({ child }) => child.stderr.match(/Violation/g) ?? []).length
    const begun = refusals()
    await pollUntil('several silence timeouts have passed', () => refusals() > begun + 60, LONG)
    t.is((await health(leader)).epoch, epoch, 'no central has claimed leadership meanwhile')

    for (const [at, server] of nats.servers.entries()) server.reconfigure(all => whole[at] ?? all)
    for (const central of cluster.centrals)
      await pollUntil('it is ready', async () => (await health(central)).ready, LONG)
    t.is((await leader.control.put('web/colour', 'blue'))?.state, 'succeeded')
  },
)

testWithNats(
  'central warns of low NATS storage, then reports exhaustion with a remedy',
  async (t, program) => {
    t.timeout(6 * 60_000)
    const nats = await startNats(t, program, 3, { jetstream: 'max_file_store: 4MB' })
    const cluster = await CentralsCluster.on(t, nats, { count: 1, flags: ['--nats-max-file-store', '4MB'] })
    const central = await cluster.leader()
    const { control } = central
    let sets = 0
    const write = () =>
      control.send('PUT', `/api/v1/config/set-${sets++}/key`, { value: randomBytes(50_000).toString('hex') })
    while (sets < 31) t.is((await write()).status, 202)
    t.true((await untilHealthReports(central, 'storage', /running low/)).ready)
    t.regex(central.member.log, /running low/)
    const alerts = async () => JSON.stringify(await control.get('/api/v1/alerts'))
    await pollUntil('it is an alert', async () => (await alerts()).includes('log-storage'), LONG)

    let answer = await write()
    while (answer.status === 202) answer = await write()
    t.like(answer, { status: 507, body: { code: 'KONOR_JOURNAL_FULL' } })
    t.regex(JSON.stringify(answer.body), /restart NATS/)
    t.false((await untilHealthReports(central, 'storage', /is full.*restart NATS/)).ready)

    for (const server of nats.servers) server.reconfigure(all => all.replace('4MB', '40MB'))
    await pollUntil('it is ready again', async () => (await health(central)).ready, LONG)
    t.is((await control.put('web/colour', 'red'))?.state, 'succeeded')
  },
)
