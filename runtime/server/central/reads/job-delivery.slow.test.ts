import test, { type ExecutionContext } from 'ava'
import { digestOf } from '../../../../actors/domain/canonical/digest.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { ProcessReport } from '../../../../actors/domain/report.ts'
import type { ValueReader } from '../../../core/contract/reads.ts'
import { ADMIN, NODE } from '../../../core/leader/core.test.kit.ts'
import { Pipeline } from '../../../core/leader/pipeline.test.kit.ts'
import { readsOf } from '../writes/writes.test.kit.ts'
import { createReads } from './create-reads.ts'
import { DecodedBlobs } from './decoded-blobs.ts'
import { withDelivery } from './job-delivery.ts'

const ALL = 'dev: 2 of 2 nodes have the values'

/** The group `dev` has a kill switch as revision 2, on the node `dev` and on `others`. */
async function setup(t: ExecutionContext, others = ['n1']) {
  const pipeline = await Pipeline.start(t)
  const { core } = pipeline
  for (const node of others) await core.join('dev', node)
  const reads = createReads(readsOf(core))
  const report = async (node: string, revision: number, fields: Partial<ProcessReport> = {}) => {
    core.programs.set(node, [
      { process: 'web', instance: '1', revision, sinceMs: 0, state: 'running', ...fields },
    ])
    await core.applied('dev', revision, node)
    await core.quiet()
  }
  const accept = async () => {
    await core.quiet()
    for (const node of ['dev', ...others]) await report(node, core.group('dev').lastRevision)
  }
  const set = async (entries: Record<string, string>, urgent = true) => {
    const id = await pipeline.set('/dev', entries, { urgent })
    await accept()
    return id
  }
  const result = (id: string, reader?: ValueReader) => reads.withDelivery(reads.job(id), reader)
  await accept()
  return { pipeline, core, reads, report, accept, set, result, job: await set({ checkout: 'off' }) }
}

test('a result counts the nodes with the values, and names the others and the broken ones', async t => {
  const { core, report, result, job } = await setup(t, ['n1', 'n2', 'n3', 'n4', 'n5', 'n6', 'n7'])
  await report('n1', 2, { unhealthy: true, restartRequired: ['pool'] })
  await report('n2', 2, { revision: 1, hung: true })
  await report('n3', 2, { revision: 1, state: 'gone' })
  await report('n4', 2, { restartRequired: ['checkout'] })
  await report('n5', 1)
  await core.submit(ADMIN, 'drain-node', { node: 'n5' })
  await core.liveness('offline', 'n6')
  await report('n7', 2, { revision: 1, state: 'gone', unlisted: true })
  t.deepEqual((await result(job)).note?.split('; '), [
    'dev: 3 of 8 nodes have the values',
    'without the values: n2, n5',
    'a process gets them at its next start: n3, n4',
    'still broken: n1 (web is unhealthy), n2 (web does not answer), n3 (web is missing)',
    'offline: n6',
    'drained: n5',
  ])
})

test('a result still names a silent pod after its removal, but not one that left', async t => {
  const { core, set, result } = await setup(t)
  const nodes = ['cut-off', 'stopped']
  const secretDigest = digestOf('pods')
  const expiresAtMs = core.clock.wallMs() + 60_000
  await core.submit(ADMIN, 'create-token', {
    id: 'pods',
    group: 'dev',
    uses: 2,
    ephemeral: true,
    expiresAtMs,
    secretDigest,
    idempotency: null,
  })
  for (const name of nodes)
    await core.submit(NODE, 'redeem', { token: 'pods', secretDigest, key: digestOf(name), name })
  await core.liveness('offline', 'cut-off')
  await core.liveness('left', 'stopped')
  const job = await set({ search: 'off' })
  for (const node of nodes) await core.submit(ADMIN, 'remove-node', { node })
  t.is((await result(job)).note, 'dev: 2 of 3 nodes have the values; offline: cut-off')
  t.is((await result(await set({ uploads: 'off' }))).note, ALL)
})

test('a result names ten nodes, and counts the rest', async t => {
  const nodes = Array.from({ length: 12 }, (_, index) => `n${index}`)
  const { core, result, job } = await setup(t, nodes)
  await core.liveness('offline', ...nodes)
  const { note = '', groups } = await result(job)
  t.regex(note, /offline: (n\d+, ){9}n\d+ and 2 more$/)
  t.like(groups[0]?.delivery, { nodes: 13, withValues: 1, offline: { total: 12 } })
})

test('a result outlasts a change of other keys, and ends with its values', async t => {
  const { pipeline, set, accept, result, job } = await setup(t)
  const second = await set({ search: 'off' })
  t.is((await result(job)).note, ALL)
  const undo = await pipeline.undo(second)
  await accept()
  t.is((await result(second)).note, 'dev: revision 4 no longer has all values of this job')
  const ordinary = await set({ checkout: 'on' }, false)
  t.is((await result(ordinary)).note, undefined)
  t.is((await result(job)).groups[0]?.delivery, undefined)
  t.is((await result(undo)).note, ALL)
})

test('a rollback has a result until its restored keys change', async t => {
  const { core, set, accept, result } = await setup(t)
  const rollback = await core.rollback('dev', null)
  await accept()
  await set({ search: 'off' })
  t.is((await result(rollback)).note, ALL)
  await set({ checkout: 'on' })
  t.regex((await result(rollback)).note ?? '', /no longer has/)
})

test('a rejected undo names the node, and a rolled-back urgent change has no result', async t => {
  const { pipeline, core, report, accept, result, job } = await setup(t)
  const typo = await pipeline.set('/dev', { search: 'of' }, { urgent: true })
  await core.rejected('dev', 3, 'dev', 'n1')
  await accept()
  t.like(await result(typo), { state: 'failed', note: undefined })
  const undo = await pipeline.undo(job)
  await report('n1', core.group('dev').lastRevision)
  await pipeline.reject('dev')
  t.like(await result(undo), {
    state: 'failed',
    note: 'dev: 1 of 2 nodes have the values; without the values: dev',
  })
})

test('a result compares no values that the reader may not see, or that the journal cannot provide', async t => {
  const { core, reads, set, result, job } = await setup(t)
  const lister = { may: () => false, mayReadText: () => false, mayList: () => true }
  t.is((await result(job, lister)).note, ALL)
  t.deepEqual(await result(job, { ...lister, mayList: () => false }), reads.job(job))
  await set({ search: 'off' })
  const note = 'dev: revision 3 may no longer have all values of this job'
  t.like(await result(job, lister), { note })
  const blobs = new DecodedBlobs(() => Promise.reject(new KonorError('KONOR_JOURNAL_CORRUPT', 'no blob')))
  t.like(await withDelivery({ view: core.leader.view, blobs, seals: undefined }, reads.job(job)), { note })
})

test('a steady group names an online node until it has the committed revision', async t => {
  const { pipeline, core, reads, report } = await setup(t, ['n1', 'n2'])
  await report('n1', 1, { looping: true })
  await report('n2', 1)
  await core.liveness('offline', 'n2')
  const items = [{ node: 'n1', faults: [{ cause: 'crashing', process: 'web' }] }]
  t.like(reads.group('dev'), { state: 'steady', lagging: { total: 1, items } })
  await report('n1', 2)
  await pipeline.set('/dev', { search: 'off' })
  await report('dev', 3)
  t.like(reads.group('dev'), { state: 'rolling', lagging: undefined })
})

test('a process that crashes at each start, or a stalled workload, gets the values at its next start', async t => {
  const { report, result, job } = await setup(t, ['n1', 'n2'])
  await report('n1', 2, { revision: null, looping: true })
  await report('n2', 2, { slow: true, unhealthy: true })
  t.regex(
    (await result(job)).note ?? '',
    /1 of 3 nodes have the values; a process gets them at its next start: n1, n2;/,
  )
})

test('a result distinguishes a process that runs after its crashes from one that is down', async t => {
  const { report, result, job } = await setup(t)
  await report('n1', 2, { state: 'gone', looping: true })
  t.regex((await result(job)).note ?? '', /still broken: n1 \(web keeps crashing\)/)
  await report('n1', 2, { looping: true })
  t.regex((await result(job)).note ?? '', /not yet stable: n1 \(web is running after repeated crashes\)/)
})
