import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { ExecutionContext } from 'ava'
import type { CentralView } from '../../runtime/core/contract/fleet-views.ts'
import type { JobView } from '../../runtime/core/contract/views.ts'
import { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import { findNonLinearizable } from '../checkers/linearizable.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { spawnKonor } from '../kit/spawn-konor.test.kit.ts'
import { testWith } from '../kit/test-with.test.kit.ts'
import { type Central, CentralsCluster, injectRandomFault } from './centrals-cluster.ts'
import { EventReader } from './event-reader.ts'
import { requestAny, SwappingClient } from './swapping-client.ts'

const IS_FULL = process.env['KONOR_TEST'] === 'full'
/** Duration of random faults after the first kill of the leader. */
const TROUBLE_MINUTES = Number(process.env['KONOR_TROUBLE_MINUTES'] ?? (IS_FULL ? 1 : 0))
const SEED = process.env['KONOR_SEED'] ?? '17'
const KEYS = ['/web/one', '/web/two']
const INITIAL = 'first'
/** Central retains only the latest 2,000 jobs. The key histories cover the older ones. */
const JOBS_CHECKED_MAX = 1_500
const MANIFEST = `
apiVersion: konorkestra/v1
kind: ConfigSet
metadata: { path: /web }
spec: { entries: { one: ${INITIAL}, two: ${INITIAL}, other: 0 } }
---
apiVersion: konorkestra/v1
kind: Group
metadata: { name: web }
spec: { sets: [/web], policy: eventual }
`

/** Kills the leader and checks that the other centrals accept writes. Every run includes this fault. */
async function killLeader(cluster: CentralsCluster): Promise<void> {
  const leader = await cluster.leader()
  await leader.member.kill()
  const survivors = cluster.centrals.filter(central => central !== leader)
  const request = { method: 'PUT', path: '/api/v1/config/web/other', body: { value: 1 } }
  await requestAny(survivors, 0, { ...request, headers: { 'Idempotency-Key': 'after-the-leader' } })
  await cluster.restart(leader)
}

/**
 * Kills two of three log servers. Reads must continue, writes must fail with a clear error, and the cluster must
 * recover.
 */
async function loseMajority(t: ExecutionContext, { servers, centrals }: CentralsCluster): Promise<void> {
  const lost = servers.slice(0, 2)
  for (const { child } of lost) await child.kill()
  // These writes are in flight when the log fails. Their outcome is unknown, so central must not report that they
  // failed.
  const early = { method: 'PUT', path: '/api/v1/config/web/early', body: { value: 1 } }
  await Promise.all(
    centrals.map(async ({ control }, at) => {
      const key = { 'Idempotency-Key': `early-${at}` }
      const { status, body } = await control.send(early.method, early.path, early.body, key)
      t.is(status, 503)
      t.like(body, { code: 'KONOR_ENGINE_UNDECIDED', retryable: true })
    }),
  )
  for (const { control } of centrals) {
    t.is((await control.send('GET', `/api/v1/config${KEYS[0]}`)).status, 200)
    await pollUntil('it reports that the log is lost', async () => {
      const { status, body } = await control.send('GET', '/health/ready')
      return status === 503 && /"log","ok":false/.test(JSON.stringify(body))
    })
    const refused = await control.send('PUT', '/api/v1/config/web/other', { value: 2 })
    t.is(refused.status, 503, JSON.stringify(refused.body))
    t.like(refused.body, { retryable: true })
  }
  for (const server of lost) server.start()
  for (const at of centrals.keys()) {
    const again = await requestAny(centrals, 0, { ...early, headers: { 'Idempotency-Key': `early-${at}` } })
    t.is(again.status, 202, JSON.stringify(again.body))
  }
  await requestAny(centrals, 0, { method: 'PUT', path: '/api/v1/config/web/other', body: { value: 3 } })
}

/** Checks that a backup taken during writes is a valid prefix of the journal. */
async function copyMeanwhile(t: ExecutionContext, { directory, journalUrl }: CentralsCluster): Promise<void> {
  const copy = join(directory, 'copy')
  const copied = spawnKonor(t, ['journal', 'copy', journalUrl, copy])
  t.is((await copied.exited).code, 0, copied.stderr)
  t.regex(copied.stderr, /has an active leader/)
  const verified = spawnKonor(t, ['journal', 'verify', '--data', copy])
  t.is((await verified.exited).code, 0, verified.stdout)
}

async function checkCalm(t: ExecutionContext, centrals: readonly Central[], jobs: readonly string[]) {
  for (const { control } of centrals) {
    for (const job of jobs.toSorted().slice(-JOBS_CHECKED_MAX))
      t.is((await control.settled(job)).state, 'succeeded')
    await pollUntil('one leads and two follow', async () => {
      const { items } = await control.get<{ items: readonly CentralView[] }>('/api/v1/centrals')
      return (
        items
          .map(({ role }) => role)
          .toSorted()
          .join() === 'following,following,leading'
      )
    })
  }
  await pollUntil('the agents run what was committed', async () => {
    const [central] = centrals
    const group = await central?.control.group('web')
    const nodes = (await central?.control.groupNodes('web')) ?? []
    return nodes.length === 2 && nodes.every(({ active }) => active === group?.committed?.revision)
  })
}

/** Rereads all events from one central and compares them with the events received during the test. */
async function checkEvents(t: ExecutionContext, central: Central, events: EventReader): Promise<void> {
  await sleep(500)
  const seen = await events.stop()
  t.deepEqual(events.resets, [])
  const again = new EventReader([central])
  t.teardown(() => again.stop())
  await pollUntil('all events are read again', () => again.ids.length >= seen.length)
  t.deepEqual((await again.stop()).slice(0, seen.length), seen, 'none is missed or doubled')
}

const testWithNats = testWith('nats-server')

testWithNats(
  'keys stay linearizable and accepted jobs survive the loss of any central or log server',
  async (t, program) => {
    t.timeout((TROUBLE_MINUTES + 8) * 60_000)
    const cluster = await CentralsCluster.start(t, program)
    const { centrals } = cluster
    const [one, two, three] = centrals
    if (one === undefined || two === undefined || three === undefined) return t.fail()
    const type = { 'Content-Type': 'application/yaml' }
    const applied = await one.control.send<JobView>('POST', '/api/v1/apply', MANIFEST, type)
    t.is(applied.status, 202, JSON.stringify(applied.body))
    await cluster.addAgent('n1', two, 'web')
    await cluster.addAgent('n2', three, 'web')
    const events = new EventReader(centrals)
    t.teardown(() => events.stop())

    const random = new SeededRandom(SEED)
    const clients = centrals.map(
      (_, at) => new SwappingClient(centrals, at, KEYS, random.fork(`client ${at}`)),
    )
    const stopping = new AbortController()
    t.teardown(() => stopping.abort())
    const swapping = Promise.all(clients.map(client => client.swapUntil(stopping.signal)))
    const endMs = performance.now() + TROUBLE_MINUTES * 60_000
    await killLeader(cluster)
    swapping.catch(() => stopping.abort())
    while (performance.now() < endMs && !stopping.signal.aborted)
      t.log(`seed ${SEED}: ${await injectRandomFault(cluster, random)}`)
    await cluster.leader()
    if (IS_FULL) await copyMeanwhile(t, cluster)
    await pollUntil(
      'the clients have written enough',
      () => stopping.signal.aborted || clients.flatMap(client => client.jobs).length > 10,
    )
    stopping.abort()
    await swapping

    for (const key of KEYS) {
      const history = clients.flatMap(({ histories }) => histories.get(key) ?? [])
      t.is(findNonLinearizable(history, INITIAL), undefined, `${key} has no single history; seed ${SEED}`)
    }
    const jobs = clients.flatMap(client => client.jobs)
    t.true(jobs.length > 10, `only ${jobs.length} writes were accepted`)
    t.log(`${jobs.length} writes were accepted`)
    if (TROUBLE_MINUTES > 0) await loseMajority(t, cluster)
    await checkCalm(t, centrals, jobs)
    await checkEvents(t, two, events)
  },
)
