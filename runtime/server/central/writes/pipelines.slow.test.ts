import test from 'ava'
import { manifests, startTestCentral } from '../../../../simulations/kit/central.test.kit.ts'
import type { ApplyOptions } from '../../../core/contract/writes.ts'
import { SEES_ALL } from '../../../core/governance/reader.ts'
import { ADMIN, ROOT, TestCore } from '../../../core/leader/core.test.kit.ts'
import { MINUTE, Pipeline } from '../../../core/leader/pipeline.test.kit.ts'
import { SEAL_ACTION } from '../../../core/leader/commands/declare-body.ts'
import { prepareApply } from '../../../core/leader/prepare/prepare-apply.ts'
import { documentAt } from '../../../core/leader/prepare/versions/edited-set.ts'
import { createReads } from '../reads/create-reads.ts'
import { readsOf } from './writes.test.kit.ts'

const FLAGS = { keepEdits: true, skipRejected: true }
const files = (base: string, more: readonly string[] = []) => [
  { file: 'git.yaml', text: manifests(`ConfigSet /base { entries: { ${base} } }`, ...more) },
]

async function merge(
  { writes, core }: Pipeline,
  base: string,
  more?: string[],
  options: ApplyOptions = FLAGS,
) {
  const { id } = await writes.apply(files(base, more), options, { ...ADMIN, message: base })
  await core.quiet()
  return id
}

const submission = ({ core }: Pipeline, job: string, reader = SEES_ALL) =>
  createReads(readsOf(core)).jobSubmission(job, reader)

async function rejected(pipeline: Pipeline, base: string, more?: string[]): Promise<string> {
  const job = await merge(pipeline, base, more)
  await pipeline.reject('dev')
  await pipeline.accept('dev')
  return job
}

test('an empty merge waits for a repeated removal, but not for a later merge', async t => {
  const pipeline = await Pipeline.start(t)
  const before = await merge(pipeline, 'pool: 1, color: red')
  const removal = await merge(pipeline, 'pool: 1')
  await pipeline.accept('dev', 'staging')
  const empty = await merge(pipeline, 'pool: 1')
  t.like(await submission(pipeline, empty), { state: 'pending', waitsFor: [removal] })
  t.is((await submission(pipeline, before)).state, 'committed')
  await pipeline.finish()
  t.is((await submission(pipeline, empty)).state, 'committed')
})

test('a repeated value of a ConfigSet with over 100 groups waits for the last of them', async t => {
  const pipeline = await Pipeline.start(t)
  const idle = Array.from({ length: 110 }, (_, at) => `Group a${at} { sets: [/base], policy: eventual }`)
  await pipeline.core.apply(manifests(...idle))
  const change = await merge(pipeline, 'pool: 2, color: red')
  await pipeline.accept('dev', 'staging')
  const empty = await merge(pipeline, 'pool: 2, color: red')
  t.like(await submission(pipeline, empty), { state: 'pending', waitsFor: [change] })
  await pipeline.finish()
  t.is((await submission(pipeline, empty)).state, 'committed')
})

test('an edit and a merge of the same version do not share their findings', async t => {
  const pipeline = await Pipeline.start(t)
  const change = await merge(pipeline, 'pool: 2, color: red')
  await pipeline.accept('dev', 'staging')
  // Neither job makes a version. The merge submits `pool`, and the edit does not.
  const empty = await merge(pipeline, 'pool: 2, color: red')
  const edit = await pipeline.set('/base', { color: 'red' })
  const waitsFor = { [empty]: [change], [edit]: [] }
  for (const jobs of [
    [empty, edit],
    [edit, empty],
  ]) {
    const reads = createReads(readsOf(pipeline.core))
    for (const job of jobs) t.deepEqual((await reads.jobSubmission(job, SEES_ALL)).waitsFor, waitsFor[job])
  }
})

test('a later merge skips a rejected value, names it, and blames its job', async t => {
  const pipeline = await Pipeline.start(t)
  const bad = await rejected(pipeline, 'pool: 9, color: red')
  const { diff } = await pipeline.writes.preview(files('pool: 9, color: blue'), ADMIN, FLAGS)
  t.deepEqual(diff.sets[0]?.skipped, ['pool'])
  const later = await merge(pipeline, 'pool: 9, color: blue')
  t.like(await pipeline.values('dev'), { pool: 1, color: 'blue' })
  const { note = '' } = await createReads(readsOf(pipeline.core)).withDelivery(pipeline.view(later))
  t.regex(note, /skipped .*pool in \/base/)
  t.like((await submission(pipeline, later)).stopped, [
    { cause: 'rejected', keys: ['pool'], message: 'pool: 9, color: red', command: `konor job retry ${bad}` },
  ])
  const hidden = await submission(pipeline, later, { ...SEES_ALL, may: () => false })
  t.is(hidden.state, 'stopped')
  t.notRegex(JSON.stringify(hidden), /pool|base/)
})

test('a retry delivers one job with its soak, and needs the right to control each group', async t => {
  const pipeline = await Pipeline.start(t)
  const { writes, core } = pipeline
  const first = await rejected(pipeline, 'pool: 9, color: red')
  await rejected(pipeline, 'pool: 9, color: bad')
  await writes.createApiKey({ name: 'dev', teams: ['devs'] }, ROOT)
  await core.apply(manifests('Namespace /prod { roles: { publisher: [ops], viewer: [devs] } }'), {}, ROOT)
  await t.throwsAsync(writes.retryJob(first, { ...ROOT, principal: 'key/dev' }), {
    code: 'KONOR_ENGINE_DENIED',
  })
  await writes.retryJob(first, ROOT)
  await pipeline.accept('dev', 'staging')
  await pipeline.wait(20 * MINUTE)
  t.deepEqual(await pipeline.valuesOf('pool'), [9, 9, 1])
  await pipeline.finish()
  t.like(await pipeline.committed('prod'), { pool: 9, color: 'red' })
  t.is((await submission(pipeline, first)).state, 'committed')
})

test('a rejected layer keeps the pipeline red until its job is retried', async t => {
  const pipeline = await Pipeline.start(t)
  const layer = [
    'ConfigSet /extra { entries: { x: 1 } }',
    'Group dev { sets: [/base, /dev, /extra], policy: eventual }',
  ]
  const bad = await rejected(pipeline, 'pool: 2, color: red', layer)
  const rerun = await merge(pipeline, 'pool: 2, color: red', layer)
  t.regex((await submission(pipeline, rerun)).stopped[0]?.text ?? '', /the layers is missing in dev/)
  await pipeline.writes.retryJob(bad, ADMIN)
  t.is((await submission(pipeline, rerun)).state, 'pending')
  await pipeline.finish()
  t.like(await pipeline.committed('dev'), { x: 1, pool: 2 })
  t.is((await submission(pipeline, rerun)).state, 'committed')
})

for (const skipRejected of [true, false])
  test(`the revert of an undone merge delivers the merge that it took over: skipRejected ${skipRejected}`, async t => {
    const pipeline = await Pipeline.start(t)
    const commit = (base: string) => merge(pipeline, base, [], { keepEdits: true, skipRejected })
    await commit('pool: 2, color: blue')
    await pipeline.undo(await commit('pool: 3, color: blue'))
    await commit('pool: 3, color: blue, log: 1')
    await pipeline.finish()
    t.like(await pipeline.committed('prod'), { pool: 1, color: 'red', log: 1 })
    await commit('pool: 2, color: blue, log: 1')
    await pipeline.finish()
    t.like(await pipeline.committed('prod'), { pool: 2, color: 'blue' })
  })

test('the API refuses half of an undone commit, and its advice keeps a hotfix', async t => {
  const { root } = await startTestCentral(t)
  const post = async (entries: string, route = 'apply?') =>
    (await root('POST', `${route}keepEdits=true`, files(entries)[0]?.text)).body
  await post('host: old, user: old')
  const { id } = await post('host: typo, user: new')
  await root('POST', `jobs/${id}/undo`)
  await root('PUT', 'config/base/checkout', { value: false })
  t.regex((await post('host: new, user: new', 'diff?')).detail, /change host .* undone value of user/)
  await post('host: old, user: new')
  t.regex((await post('host: new, user: new')).help, new RegExp(`Revert .* --redeliver ${id}`))
  await post('host: new, user: new', `apply?redeliver=${id}&`)
  const valueOf = async (key: string) => (await root('GET', `config/base/${key}`)).body.value
  t.deepEqual(await Promise.all(['host', 'user', 'checkout'].map(valueOf)), ['new', 'new', false])
})

const extra = (entries: string, sets = '/base, /dev, /extra') => [
  `ConfigSet /extra { entries: { ${entries} } }`,
  `Group dev { sets: [${sets}], policy: eventual }`,
]

for (const [pool, color] of [
  [2, 'bad'],
  [9, 'blue'],
] as const)
  test(`a correction to ${pool} and ${color} delivers a rejected commit with its new layer`, async t => {
    const pipeline = await Pipeline.start(t)
    await rejected(pipeline, 'pool: 9', extra('color: bad'))
    await merge(pipeline, `pool: ${pool}`, extra(`color: ${color}`))
    t.like(await pipeline.values('dev'), { pool, color })
  })

test('an undone layer stays out until Git reverts it, and can then be merged again', async t => {
  const pipeline = await Pipeline.start(t)
  const commit = async (sets?: string) => {
    const job = await merge(pipeline, 'pool: 1, color: red', extra('x: 1', sets))
    await pipeline.accept('dev')
    return { job, state: (await submission(pipeline, job)).state, values: await pipeline.values('dev') }
  }
  await commit('/base, /dev')
  await pipeline.undo((await commit()).job)
  t.like(await commit(), { state: 'stopped', values: { x: undefined } })
  t.like(await commit('/base, /dev'), { state: 'committed' })
  t.like(await commit(), { state: 'committed', values: { x: 1 } })
})

test('a new group starts without the rejected value, and gets it with the retry', async t => {
  const pipeline = await Pipeline.start(t)
  const bad = await rejected(pipeline, 'pool: 9, color: red')
  await merge(pipeline, 'pool: 9, color: blue', [
    'Group eu { sets: [/base], policy: eventual, after: { groups: [dev] } }',
  ])
  await pipeline.finish()
  t.deepEqual(await pipeline.committed('eu'), { pool: 1, color: 'blue' })
  await pipeline.writes.retryJob(bad, ADMIN)
  await pipeline.finish()
  t.like(await pipeline.committed('eu'), { pool: 9 })
})

test('the revert of an undone ConfigSet can prune it', async t => {
  const pipeline = await Pipeline.start(t)
  await pipeline.undo(await merge(pipeline, 'pool: 1, color: red', extra('x: 1')))
  await pipeline.finish()
  const options = { ...FLAGS, prune: { prefix: '/extra', isForced: true } }
  const revert = await merge(
    pipeline,
    'pool: 1, color: red',
    extra('', '/base, /dev').with(0, 'ConfigSet /extra/other { entries: {} }'),
    options,
  )
  t.is((await submission(pipeline, revert)).state, 'committed')
})

test('a group that is added beside a rejected value gets the open changes', async t => {
  const pipeline = await Pipeline.start(t)
  await rejected(pipeline, 'pool: 9, color: red')
  await merge(pipeline, 'pool: 9, color: blue')
  await merge(pipeline, 'pool: 9, color: blue', ['Group new { sets: [/base], policy: eventual }'])
  await pipeline.finish()
  t.deepEqual(await pipeline.committed('new'), { pool: 1, color: 'blue' })
})

test('a key rotation turns no rejected value into an edit', async t => {
  const pipeline = await Pipeline.start(t)
  const { core } = pipeline
  const bad = await rejected(pipeline, 'pool: 9, color: blue')
  const running = documentAt('/base', {}, { pool: 1, color: 'red' })
  await core.leader.submit(preparation => prepareApply(preparation, core.request(SEAL_ACTION), [running]))
  await pipeline.finish()
  t.is((await submission(pipeline, bad)).state, 'stopped')
  await merge(pipeline, 'pool: 2, color: blue')
  t.like(await pipeline.values('dev'), { pool: 2, color: 'blue' })
})

test('the revert of a rejected merge warns that it ends a hotfix', async t => {
  const pipeline = await Pipeline.start(t)
  await pipeline.set('/base', { pool: 7 }, { urgent: true })
  await pipeline.finish()
  await rejected(pipeline, 'pool: 9, color: red')
  const { diff } = await pipeline.writes.preview(files('pool: 1, color: red'), ADMIN, FLAGS)
  t.regex(String(diff.warnings), /replaces the edit of pool, which still runs/)
})

test('a stopped merge has its reason before the rollback ends, but only for readers of the group', async t => {
  const pipeline = await Pipeline.start(t)
  const bad = await merge(pipeline, 'pool: 9, color: red')
  const textOf = async (job: string, reader = SEES_ALL) =>
    (await submission(pipeline, job, reader)).stopped[0]?.text ?? ''
  await pipeline.reject('dev')
  const early = await textOf(bad)
  await pipeline.accept('dev')
  const reason = `rolled back in dev: ${pipeline.reason(bad, 'dev')}`
  t.true(early.includes(reason), early)
  t.true((await textOf(await merge(pipeline, 'pool: 9, color: red'))).includes(reason))
  t.regex(await textOf(bad, { ...SEES_ALL, mayReadText: () => false }), /rolled back \(see/)
})

for (const answer of ['accept', 'reject'] as const)
  test(`the result of a revert depends on the processes: ${answer}`, async t => {
    const pipeline = await Pipeline.start(t)
    await merge(pipeline, 'pool: 2, color: red')
    await pipeline.accept('dev', 'staging')
    const revert = await merge(pipeline, 'pool: 1, color: red')
    await pipeline.accept('dev', 'prod')
    await pipeline[answer]('staging')
    await pipeline.wait(10 * MINUTE)
    const { state, stopped } = await submission(pipeline, revert)
    t.is(state, answer === 'accept' ? 'committed' : 'stopped')
    if (answer === 'reject') t.regex(stopped[0]?.text ?? '', /failed in staging: .*reject/)
  })

for (const [rest, values] of [
  ['', {}],
  [', color: blue', { color: 'blue' }],
] as const)
  test(`the undo of a rejected merge does not stop the next one: pool: 9${rest}`, async t => {
    const pipeline = await Pipeline.start(t)
    const commit = (base: string) => merge(pipeline, base, [], { keepEdits: true })
    const bad = await rejected(pipeline, 'pool: 9, color: red')
    await commit(`pool: 9${rest}`)
    await pipeline.reject('dev')
    await pipeline.accept('dev')
    await pipeline.undo(bad)
    await pipeline.finish()
    const revert = await commit(`pool: 1${rest}`)
    await pipeline.finish()
    t.deepEqual(await pipeline.committed('prod'), { name: 'prod', pool: 1, ...values })
    t.is((await submission(pipeline, revert)).state, 'committed')
  })

test('an abort from before a key existed does not stop its removal', async t => {
  const pipeline = await Pipeline.start(t)
  await merge(pipeline, 'pool: 2, color: red')
  await pipeline.writes.rollout('dev', 'abort', ADMIN)
  await pipeline.finish()
  await merge(pipeline, 'pool: 1, color: red, x: 1')
  await pipeline.finish()
  await rejected(pipeline, 'pool: 1, color: red')
  await merge(pipeline, 'pool: 3, color: red', [], { keepEdits: true })
  await pipeline.finish()
  t.deepEqual(await pipeline.committed('prod'), { name: 'prod', pool: 3, color: 'red' })
})

test('a group that commits a new layer during the read still lacks its later value', async t => {
  let isCommittedDuringRead = true
  for (let commitAt = 0; isCommittedDuringRead; commitAt++) {
    const core = await TestCore.start()
    const group = (sets: string) => `Group web { sets: [${sets}], policy: eventual }`
    await core.apply(manifests('ConfigSet /web { entries: { a: 1 } }', group('/web')))
    await core.join('web', 'n1')
    await core.applied('web', 1, 'n1')
    await core.apply(manifests('ConfigSet /new { entries: { b: 1 } }', group('/web, /new')))
    await core.apply(manifests('ConfigSet /new { entries: { b: 1, c: 2 } }'))
    const empty = await core.apply(manifests('ConfigSet /new { entries: { b: 1, c: 2 } }'))
    let pauses = 0
    const { state } = await createReads(readsOf(core)).jobSubmission(empty, SEES_ALL, async () => {
      if (pauses++ === commitAt) await core.applied('web', 2, 'n1')
    })
    t.is(state, 'pending', `the layer commits in pause ${commitAt}`)
    isCommittedDuringRead = pauses > commitAt
    t.is(core.group('web').committed?.revision, isCommittedDuringRead ? 2 : 1)
    await core.stop()
  }
})
