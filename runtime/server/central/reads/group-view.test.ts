import test from 'ava'
import { subscriptionAddress } from '../../../../actors/domain/addresses.ts'
import { send } from '../../../../actors/domain/instruction.ts'
import { ADMIN, declare, TestCore } from '../../../core/leader/core.test.kit.ts'
import { readsOf, writesOf } from '../writes/writes.test.kit.ts'
import { TestCluster } from './cluster.test.kit.ts'
import { createReads } from './create-reads.ts'

async function clusterOf(nodes: readonly string[], policy = 'strong'): Promise<TestCluster> {
  const cluster = new TestCluster()
  await cluster.bootstrap()
  await cluster.declareSet('/a', { x: 1, shared: 'a' })
  await cluster.declareSet('/b', { y: 1, shared: 'b' })
  await cluster.declareGroup('g', ['/a', '/b'], policy)
  for (const node of nodes) await cluster.join(node, 'g')
  return cluster
}

async function applyFully(cluster: TestCluster, nodes: readonly string[]): Promise<number> {
  await cluster.apply('g')
  const revision = cluster.reads.group('g').candidate?.revision ?? 0
  for (const node of nodes)
    await cluster.report(node, 'g', revision, 'staged', revision === 1 ? null : revision - 1)
  for (const node of nodes) await cluster.report(node, 'g', revision, 'applied')
  return revision
}

test("a group's view progresses from declared to applied on every node", async t => {
  const cluster = await clusterOf(['n1', 'n2'])
  const { reads } = cluster
  t.like(reads.group('g'), {
    state: 'steady',
    committed: null,
    held: [],
    counts: { nodes: 2, live: 2, applied: 0 },
  })

  const job = await cluster.apply('g')
  const rolling = reads.group('g')
  t.like(rolling, { state: 'rolling', committed: null, candidate: { revision: 1, outcome: 'pending', job } })
  t.like(rolling.rollout, { revision: 1, state: 'rolling', policy: 'strong', phase: 'staging', job })
  t.is(rolling.candidate?.by, 'key/admin')

  await cluster.report('n1', 'g', 1, 'staged')
  t.is(reads.group('g').rollout?.counts['staged'], 1)
  await cluster.report('n2', 'g', 1, 'staged')
  t.like(reads.group('g'), { state: 'rolling', committed: { revision: 1 }, rollout: { phase: 'activating' } })
  t.is(reads.group('g').counts.applied, 0)
  t.false('candidate' in reads.group('g'))

  await cluster.report('n1', 'g', 1, 'activated')
  t.is(reads.group('g').counts.applied, 0, 'its processes still owe their acknowledgement')
  await cluster.report('n1', 'g', 1, 'applied')
  await cluster.report('n2', 'g', 1, 'applied')
  t.like(reads.group('g'), { state: 'steady', counts: { nodes: 2, live: 2, applied: 2 } })
  t.false('rollout' in reads.group('g'))
})

test('a node that stages the next candidate still runs the committed revision', async t => {
  const cluster = await clusterOf(['n1', 'n2'])
  await applyFully(cluster, ['n1', 'n2'])
  await cluster.declareSet('/a', { x: 2, shared: 'a' })
  await cluster.apply('g')
  await cluster.report('n1', 'g', 2, 'staged', 1)
  t.like(cluster.reads.group('g'), { candidate: { revision: 2 }, counts: { applied: 2 } })
})

test('a rollout reports an unreachable quorum at once, and absent nodes are listed', async t => {
  const cluster = await clusterOf(['n1', 'n2', 'n3', 'n4', 'n5', 'n6', 'n7'], 'eventual')
  const { reads } = cluster
  const gone = ['n3', 'n4', 'n5', 'n6', 'n7']
  for (const node of gone) await cluster.sendToNode(node, { type: 'LIVENESS', to: 'offline' })
  await cluster.apply('g')
  t.regex(
    reads.group('g').rollout?.waitsFor ?? '',
    /^the policy requires 3 nodes: 2 are live, 5 are offline\. Start .*job undo /,
  )
  await cluster.sendToNode('n3', { type: 'LIVENESS', to: 'alive' })
  await cluster.report('n1', 'g', 1, 'applied')
  t.regex(reads.group('g').rollout?.waitsFor ?? '', /^applied on 1 of 3 required nodes: node /)
  for (const node of gone.slice(1))
    await cluster.leader.do({ instructions: [send(subscriptionAddress('g', node), { type: 'ABSENT' })] })
  t.regex(reads.group('g').rollout?.waitsFor ?? '', /^applied on 1 of 2 required nodes: node /)
  await cluster.report('n2', 'g', 1, 'applied')
  t.like(reads.group('g'), { state: 'steady', committed: { revision: 1 } })
  t.deepEqual(reads.group('g').counts, { nodes: 7, live: 3, has: 2, applied: 2, programs: 2, absent: 4 })
  const nodes = reads.groupNodes('g', { limit: 10 }).items
  t.deepEqual(
    nodes.filter(({ absent }) => absent === true).map(({ node, liveness }) => `${node} ${liveness}`),
    ['n4 offline', 'n5 offline', 'n6 offline', 'n7 offline'],
  )
})

test('a pin behind its head is held until a rollout includes the head', async t => {
  const cluster = await clusterOf(['n1'])
  await applyFully(cluster, ['n1'])
  t.deepEqual(cluster.reads.group('g').held, [])
  await cluster.declareSet('/b', { y: 2, shared: 'b' })
  t.deepEqual(cluster.reads.group('g').held, [{ path: '/b', pinned: 1, head: 2 }])
  await cluster.apply('g')
  t.deepEqual(cluster.reads.group('g').held, [], 'the candidate brings it')
})

test('a rollout deadline is converted from the remaining journal time to wall clock time', async t => {
  const cluster = await clusterOf(['n1'])
  const { clock } = cluster.leader
  await cluster.apply('g')
  const startedMs = clock.wallMs()
  clock.advanceBy(60_000)
  clock.jumpWallBy(3_600_000)
  await cluster.join('elsewhere')
  const expected = new Date(startedMs + 3_600_000 + 10 * 60_000).toISOString()
  t.is(cluster.reads.group('g').rollout?.deadlineAt, expected)
})

test('paused, undone and rolled back states are reported', async t => {
  const cluster = await clusterOf(['n1'])
  const { leader, reads } = cluster
  await applyFully(cluster, ['n1'])
  await cluster.declareSet('/a', { x: 2, shared: 'a' })
  await cluster.apply('g')
  await leader.do({ instructions: [{ do: 'tell', to: 'policy-run/g/2' as never, event: { type: 'PAUSE' } }] })
  t.like(reads.group('g'), { state: 'paused', reason: 'paused by an admin', rollout: { state: 'paused' } })
  await leader.do({ instructions: [{ do: 'tell', to: 'policy-run/g/2' as never, event: { type: 'ABORT' } }] })
  t.like(reads.group('g'), { state: 'steady', committed: { revision: 1 } })
  t.is(reads.groupRevisions('g', { limit: 1 }).items[0]?.outcome, 'aborted')

  const revision = await (async () => {
    await cluster.apply('g')
    await cluster.report('n1', 'g', 3, 'staged', 1)
    await cluster.report('n1', 'g', 3, 'applied')
    return reads.group('g').committed?.revision
  })()
  t.is(revision, 3)
  await cluster.rollback('g')
  t.like(reads.group('g'), {
    state: 'rolling',
    committed: { revision: 4, kind: 'rollback' },
    previous: { revision: 3 },
  })
  t.like(reads.group('g').rollout, { revision: 4, state: 'restoring', phase: 'restoring' })
  t.deepEqual(reads.group('g').held, [{ path: '/a', pinned: 1, head: 2 }])
})

test('rejecting the committed revision degrades the group', async t => {
  const cluster = await clusterOf(['n1', 'n2', 'n3'], 'eventual')
  await cluster.apply('g')
  for (const node of ['n1', 'n2']) await cluster.report(node, 'g', 1, 'applied')
  t.is(cluster.reads.group('g').state, 'steady')
  await cluster.report('n3', 'g', 1, 'rejected')
  t.like(cluster.reads.group('g'), { state: 'degraded', counts: { nodes: 3, live: 3, applied: 2 } })
  const nodes = [{ node: 'n3', code: 'rejected' }]
  t.deepEqual(cluster.reads.group('g').cause, { code: 'committed-rejected', nodes })
  await cluster.report('n2', 'g', 1, 'rejected')
  t.is(
    cluster.reads.group('g').reason,
    '2 nodes rejected the committed revision: n2: bad value; n3: bad value',
  )
})

test("a group's nodes report their progress and staleness", async t => {
  const cluster = await clusterOf(['n1', 'n2'])
  await applyFully(cluster, ['n1', 'n2'])
  await cluster.declareSet('/a', { x: 2, shared: 'a' })
  await cluster.apply('g')
  await cluster.report('n1', 'g', 2, 'staged', 1)
  await cluster.sendToNode('n2', { type: 'LIVENESS', to: 'offline' })
  const { items } = cluster.reads.groupNodes('g', { limit: 10 })
  t.like(items[0], { node: 'n1', liveness: 'alive', staged: 2, active: 1, stale: false })
  t.deepEqual(items[0]?.progress, { revision: 2, phase: 'staged' })
  t.like(items[1], { node: 'n2', liveness: 'offline', staged: 1, active: 1, stale: true })
  t.like(cluster.reads.group('g').counts, { nodes: 2, live: 1, applied: 2 })
})

test("a node's view follows it as it joins, operates, goes offline and is removed", async t => {
  const cluster = await clusterOf(['n1'])
  const { reads } = cluster
  t.like(reads.node('n1'), { name: 'n1', lifecycle: 'syncing', liveness: 'alive', labels: { zone: 'a' } })
  t.like(reads.node('n1'), { version: '1', versionSkew: 'differs' })
  await applyFully(cluster, ['n1'])
  t.like(reads.node('n1'), { lifecycle: 'operating' })
  t.like(reads.node('n1').groups[0], { group: 'g', staged: 1, active: 1, stale: false })
  const since = reads.node('n1').since
  cluster.leader.clock.advanceBy(5_000)
  await cluster.sendToNode('n1', { type: 'LIVENESS', to: 'offline' })
  t.like(reads.node('n1'), { liveness: 'offline' })
  t.not(reads.node('n1').since, since)
  t.is(reads.nodes({ limit: 10 }).items.length, 1)
  await cluster.sendToNode('n1', { type: 'REMOVE' })
  t.like(reads.node('n1'), { lifecycle: 'left', liveness: 'left', groups: [] })
  t.deepEqual(reads.nodes({ limit: 10 }).items, [])
  t.deepEqual(reads.groupNodes('g', { limit: 10 }).items, [])
})

/** Starts a one-node group on its first revision, with an accessor for its rolled back change. */
async function startGroup(policy = 'eventual') {
  const core = await TestCore.start()
  const reads = createReads(readsOf(core))
  await core.apply(declare('one', policy))
  await core.join('web', 'n1')
  await core.staged('web', 1, 'n1')
  await core.applied('web', 1, 'n1')
  const writes = writesOf(core)
  return {
    core,
    writes,
    edit: async (set: Record<string, string>) =>
      (await writes.changeEntries({ path: '/a', set, remove: [] }, ADMIN)).id,
    stands: () => reads.group('web').rolledBack,
    groupView: () => reads.group('web'),
    jobOf: (id: string) => reads.job(id),
  }
}

test('a rolled back change is reported until another change commits', async t => {
  const { core, edit, jobOf, groupView, stands: rolledBack } = await startGroup()
  t.is(rolledBack(), undefined)
  const bad = await edit({ greeting: 'bad' })
  t.is(rolledBack(), undefined, 'it is under way')
  await core.rejected('web', 2, 'n1')
  await core.applied('web', 3, 'n1')
  t.like(rolledBack(), { job: bad, outcome: 'rolled-back', revision: 2, reason: 'rejected: n1: bad' })
  const cause = { code: 'rejected', nodes: [{ node: 'n1', code: 'rejected' }] }
  t.deepEqual(rolledBack()?.cause, cause)
  t.deepEqual(groupView().wentBack, rolledBack(), 'konor 0.9.0 reads this field')
  t.deepEqual(jobOf(bad).groups[0]?.cause, cause)
  // A pipeline that reapplies its manifests changes nothing.
  await core.apply(declare('bad'))
  t.like(rolledBack(), { job: bad })
  await edit({ color: 'blue' })
  await core.applied('web', 4, 'n1')
  t.is(rolledBack(), undefined)
  await core.stop()
})

test('an undo is not reported as a failed change, even before any node starts, but an abort is', async t => {
  const { core, writes, edit, stands: rolledBack } = await startGroup('strong')
  await edit({ greeting: 'two' })
  await writes.rollback('web', undefined, ADMIN)
  t.is(core.group('web').candidate, null)
  t.is(rolledBack(), undefined)
  const given = await edit({ greeting: 'three' })
  await writes.rollout('web', 'abort', ADMIN)
  t.like(rolledBack(), { job: given, outcome: 'aborted' })
  await core.stop()
})

test('a change cancelled while queued is reported as aborted', async t => {
  const { core, writes, edit, stands: rolledBack } = await startGroup()
  await edit({ greeting: 'two' })
  const waiting = await edit({ other: 'three' })
  await writes.cancelJob(waiting, 'stop-after-current', ADMIN)
  await core.applied('web', 2, 'n1')
  t.deepEqual(rolledBack(), { job: waiting, outcome: 'aborted' })
  await core.stop()
})
