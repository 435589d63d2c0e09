import test from 'ava'
import { MemoryJournal } from '../../runtime/journal/memory-journal.ts'
import { Cluster } from '../cluster/cluster.ts'
import { adminCaller } from '../cluster/simulated-central.ts'
import type { GroupPlan, Topology } from '../cluster/topology.ts'
import { jobOutcomeOf } from '../commands/simulate/continue-journal.ts'
import { World } from '../world/world.ts'
import { continueFrom, openJobs, originAt } from './continue-from.ts'

function webOf(policy: GroupPlan['policy']): Topology {
  return {
    groups: [{ name: 'web', sets: ['/web'], policy }],
    nodes: ['n1', 'n2', 'n3'].map(name => {
      return { name, groups: ['web'], processes: [{ name: 'app', group: 'web' }] }
    }),
  }
}

const STRONG: GroupPlan['policy'] = { uses: 'strong', with: { applyTimeout: '10s', stageTimeout: '5m' } }
const EVENTUAL: GroupPlan['policy'] = { uses: 'eventual', with: { applyTimeout: '10s' } }

interface Past {
  readonly cluster: Cluster
  /** The running job. */
  readonly job: string
  readonly journal: MemoryJournal
}

/** Creates a cluster in the middle of a rollout that waits for the slow disk of n3. */
async function past(policy: GroupPlan['policy'], before?: (cluster: Cluster) => void): Promise<Past> {
  const cluster = new Cluster(new World('past'), webOf(policy))
  const { world, central } = cluster
  let begun = false
  const beginning = cluster.bootstrap().then(() => (begun = true))
  await world.run(60_000, () => begun)
  await beginning
  const files = cluster.machines.get('n3')?.files
  await world.run(30_000)
  before?.(cluster)
  await world.run(30_000)
  if (files !== undefined) files.conditions.syncMs = 30_000
  const change = { path: '/web', set: { limit: 7 }, remove: [] }
  const accepted = cluster.requestWithRetry(control => control.changeEntries(change, adminCaller('admin')))
  await world.run(200)
  const { id } = await accepted
  return { cluster, job: id, journal: new MemoryJournal({ disk: central.store.disk }) }
}

test.serial(
  'a rollout continues from a journal on a new timeline and leaves the journal unchanged',
  async t => {
    const { journal, job } = await past(STRONG)
    const { disk } = journal
    const before = { records: [...disk.records], head: disk.head(), blobs: disk.blobs.size }
    const origin = await originAt(journal, disk.records.length)
    t.deepEqual(openJobs(origin), [job])
    const { open, violations, records, faultPhaseAtMs, traceLines } = await continueFrom(origin, 1, 'none')
    t.deepEqual(violations, [])
    t.like(open, [{ id: job, state: 'succeeded', groups: [{ group: 'web', outcome: 'committed' }] }])
    t.true(records > before.records.length)
    const lines = traceLines().map(({ who, what }) => `${who} ${what}`)
    t.true(lines.some(line => /^central became the leader at (?!1-)\d+-/.test(line)))
    t.true(lines.includes('web committed revision 2: staged by 3 of 3 nodes'))
    t.false(
      lines.some(line => line.includes('committed revision 1')),
      'past events were emitted again',
    )
    t.true(faultPhaseAtMs > 0)
    t.deepEqual({ records: disk.records, head: disk.head(), blobs: disk.blobs.size }, before)
  },
)

test.serial('an offline node stays offline, so `strong` rolls back after its stage timeout', async t => {
  const { journal, job } = await past(STRONG, cluster => cluster.losePower('n3'))
  const origin = await originAt(journal, journal.disk.records.length)
  const { open, violations, virtualMs } = await continueFrom(origin, 1, 'none')
  t.deepEqual(violations, [])
  t.like(open, [{ id: job, state: 'failed', groups: [{ group: 'web', outcome: 'rolled-back' }] }])
  t.true(virtualMs > 290_000)
})

test.serial('a fork of a frozen cluster is thawed, also under strict access', async t => {
  const { journal, job } = await past(EVENTUAL, cluster => {
    void cluster.requestWithRetry(control => control.freeze(adminCaller('admin')))
  })
  const origin = await originAt(journal, journal.disk.records.length)
  const { open, violations } = await continueFrom(origin, 1, 'none')
  t.deepEqual(violations, [])
  t.like(open, [{ id: job, state: 'succeeded' }])
})

test.serial('a job that waits for a promotion is not lost, and neither is the job behind it', async t => {
  const waves = { waves: [1, '100%'], bake: '5s', promote: 'manual' as const }
  const { journal, cluster, job } = await past({ uses: 'gradual', with: waves })
  const change = { path: '/web', set: { color: 'red' }, remove: [] }
  const queued = cluster.requestWithRetry(control => control.changeEntries(change, adminCaller('admin')))
  await cluster.world.run(20_000)
  const { id } = await queued
  const origin = await originAt(journal, journal.disk.records.length)
  const { open, violations, virtualMs } = await continueFrom(origin, 1, 'none')
  t.deepEqual(violations, [])
  const outcomes = new Map(open.map(one => [one.id, jobOutcomeOf(one)]))
  t.regex(outcomes.get(job) ?? '', /^waits for a promotion: web pending/)
  t.regex(outcomes.get(id) ?? '', new RegExp(`^waits for job ${job}, which needs a user`))
  t.true(virtualMs < 120_000)
})

for (const [name, policy] of [
  ['strong', STRONG],
  ['eventual', EVENTUAL],
] as const)
  test.serial(
    `a fork at any record of a rollout under \`${name}\` meets all guarantees, even with faults`,
    async t => {
      const { journal, cluster } = await past(policy)
      await cluster.world.run(120_000)
      const { length } = journal.disk.records
      for (let seq = length - 12; seq <= length; seq += 2) {
        const origin = await originAt(journal, seq)
        for (const faults of ['none', 'light'] as const) {
          const { violations, open } = await continueFrom(origin, seq, faults)
          t.deepEqual(violations, [], `from ${seq}, faults ${faults}`)
          t.true(open.every(({ state }) => ['succeeded', 'failed', 'paused'].includes(state)))
        }
      }
    },
  )

test.serial(
  'the same journal, seed and fault level give the same run, and another seed does not',
  async t => {
    const { journal } = await past(EVENTUAL)
    const origin = await originAt(journal, journal.disk.records.length)
    const [one, again, other] = [
      await continueFrom(origin, 3, 'swarm'),
      await continueFrom(origin, 3, 'swarm'),
      await continueFrom(origin, 4, 'swarm'),
    ]
    t.is(again.traceHash, one.traceHash)
    t.not(other.traceHash, one.traceHash)
  },
)

test.serial('rejects a fork before any node has joined, or beyond the head', async t => {
  const { journal } = await past(EVENTUAL)
  await t.throwsAsync(originAt(journal, 2), { message: /no node had joined/ })
  await t.throwsAsync(originAt(journal, 9_999), { message: /cannot continue from record 9999/ })
})
