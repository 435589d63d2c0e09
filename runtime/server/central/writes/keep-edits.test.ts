import test from 'ava'
import { manifests } from '../../../../simulations/kit/central.test.kit.ts'
import type { ApplyOptions } from '../../../core/contract/writes.ts'
import { ADMIN } from '../../../core/leader/core.test.kit.ts'
import { declarationOf, inputOf } from '../../../core/leader/input-of.ts'
import { Pipeline } from '../../../core/leader/pipeline.test.kit.ts'
import { documentAt } from '../../../core/leader/prepare/versions/edited-set.ts'
import { prepareApply } from '../../../core/leader/prepare/prepare-apply.ts'

const KEEP = { keepEdits: true }
const files = (...lines: string[]) => [{ file: 'git.yaml', text: manifests(...lines) }]
const set = (path: string, entries: string) => `ConfigSet ${path} { entries: { ${entries} } }`
const dev = (entries: string) =>
  files(set('/dev', entries), 'Group dev { sets: [/base, /dev], policy: eventual }')

async function merge(
  { writes, core }: Pipeline,
  sources: ReturnType<typeof files>,
  options: ApplyOptions = KEEP,
) {
  const { id, warnings = [] } = await writes.apply(sources, options, { ...ADMIN, message: 'merge' })
  await core.quiet()
  return { id, warnings: warnings.filter(one => /edit|repeats|rollback/.test(one)).join('\n') }
}

for (const keepEdits of [true, false])
  test(`a manifest that is unchanged, adopts an edit or has another value, with keepEdits ${keepEdits}`, async t => {
    const pipeline = await Pipeline.start(t)
    await merge(pipeline, dev('same: 1, gone: 1, adopted: 1, other: 1'))
    const job = await pipeline.set('/dev', { same: 2, added: 2, adopted: 2 }, { remove: ['gone'] })
    const later = await pipeline.set('/dev', { other: 2 })
    await pipeline.finish()
    const { diff } = await pipeline.writes.preview(dev('same: 1, gone: 1, adopted: 2, other: 1'), ADMIN, {
      keepEdits,
    })
    t.is(diff.changed, !keepEdits)
    const next = dev('same: 1, gone: 1, adopted: 2, other: 3')
    const { plan } = await pipeline.writes.preview(next, ADMIN, { keepEdits })
    const { warnings } = await merge(pipeline, next, { keepEdits, planDigest: plan.digest })
    const edit = `the edit of added, gone, same (job ${job} by ${ADMIN.principal})`
    t.deepEqual(
      warnings.split('\n').sort(),
      [
        `/dev: the changed manifest overwrites the edit of other (job ${later} by ${ADMIN.principal})`,
        keepEdits
          ? `/dev: keeping ${edit}: added is 2, and absent in the manifest; gone is absent, and 1 in the manifest; same is 2, and 1 in the manifest. To end the edit, copy it into the manifest, or run the apply with --no-keep-edits, which ends every edit`
          : `/dev: the manifest reverts ${edit}`,
      ].sort(),
    )
    await pipeline.finish()
    const rest = keepEdits ? { same: 2, added: 2 } : { same: 1, gone: 1 }
    t.deepEqual(await pipeline.committed('dev'), { pool: 1, color: 'red', adopted: 2, other: 3, ...rest })
  })

test('an undo stays until Git reverts the change, which can then be merged again', async t => {
  const pipeline = await Pipeline.start(t)
  const base = (entries: string) => merge(pipeline, files(set('/base', entries)))
  const bad = await base('pool: 9, color: red')
  await pipeline.accept('dev', 'staging')
  const undo = await pipeline.undo(bad.id)
  t.regex(
    (await base('pool: 9, color: blue')).warnings,
    new RegExp(`^.* pool .job ${undo} .*undid job ${bad.id}.*$`),
  )
  await pipeline.finish()
  t.like(await pipeline.committed('prod'), { pool: 1, color: 'blue' })
  t.is((await base('pool: 1, color: blue')).warnings, '')
  t.regex((await base('pool: 9, color: blue')).warnings, /repeats an undone change of pool/)
  await pipeline.finish()
  t.deepEqual(await pipeline.valuesOf('pool'), [9, 9, 9])
})

test('a rolled-back edit stays undelivered, also in a request and an urgent repeat', async t => {
  const pipeline = await Pipeline.start(t)
  await pipeline.set('/dev', { name: 'bad' })
  await pipeline.reject('dev')
  await pipeline.accept('dev')
  await merge(pipeline, dev('name: dev'), { ...KEEP, urgent: true })
  t.like(await pipeline.values('dev'), { name: 'dev' })
  const { diff } = await pipeline.writes.preview(dev('name: dev'), ADMIN, KEEP)
  t.like(diff, { changed: false, sets: [{ kept: ['name'], restCommitted: true }] })
  const sources = dev('name: dev, log: 1')
  const { groups } = await pipeline.writes.previewRequest({ changes: [], sources, ...KEEP }, ADMIN)
  t.deepEqual(
    groups[0]?.changes.map(({ key }) => key),
    ['log'],
  )
  await merge(pipeline, sources)
  await pipeline.finish()
  t.like(await pipeline.committed('dev'), { name: 'dev', log: 1 })
})

for (const [end, name] of [
  ['abort', 'dev'],
  ['resume', 'edited'],
] as const)
  test(`a merge behind a paused edit does not deliver it: ${end}`, async t => {
    const pipeline = await Pipeline.start(t)
    await pipeline.set('/dev', { name: 'edited' })
    await pipeline.writes.rollout('dev', 'pause', ADMIN)
    await t.throwsAsync(merge(pipeline, dev('name: dev, log: 1'), { ...KEEP, supersede: true }), {
      message: /edit of name .* --supersede/,
    })
    await merge(pipeline, dev('name: dev, log: 1'))
    t.like(await pipeline.committed('dev'), { name: 'dev' })
    await pipeline.writes.rollout('dev', end, ADMIN)
    await pipeline.finish()
    t.like(await pipeline.committed('dev'), { name, log: 1 })
  })

const ROLLBACKS: Record<string, (pipeline: Pipeline) => Promise<unknown>> = {
  'a rollout undo': one => one.accept('dev').then(() => one.writes.rollback('dev', undefined, ADMIN)),
  'a rollout undo of the candidate': one => one.writes.rollback('dev', undefined, ADMIN),
  'an abort': one => one.writes.rollout('dev', 'abort', ADMIN),
}

for (const [name, rollBack] of Object.entries(ROLLBACKS))
  test(`${name} survives other merges, until a merge corrects the change`, async t => {
    const pipeline = await Pipeline.start(t)
    await merge(pipeline, dev('name: bad, port: 2'))
    await rollBack(pipeline)
    await pipeline.finish()
    t.regex(
      (await merge(pipeline, dev('name: bad, port: 2, log: 1'))).warnings,
      /^.* rollback of name, port in group dev.*$/,
    )
    await pipeline.finish()
    t.like(await pipeline.committed('dev'), { name: 'dev', port: undefined, log: 1 })
    await merge(pipeline, dev('name: good, port: 2, log: 1'))
    await pipeline.finish()
    t.like(await pipeline.committed('dev'), { name: 'good', port: 2 })
  })

test('beside a kept edit, a correction delivers the whole rejected merge, and a revert is immediate', async t => {
  const pipeline = await Pipeline.start(t)
  const base = (entries: string) => merge(pipeline, files(set('/base', `color: red, ${entries}`)))
  await pipeline.set('/base', { color: 'off' }, { urgent: true })
  await pipeline.finish()
  await base('pool: 99, port: 2')
  await pipeline.reject('dev')
  await pipeline.accept('dev')
  await base('pool: 2, port: 2')
  await pipeline.finish()
  t.like(await pipeline.committed('prod'), { color: 'off', pool: 2, port: 2 })
  await base('pool: 3, port: 2')
  await pipeline.accept('dev', 'staging')
  t.is(pipeline.core.job((await base('pool: 2, port: 2')).id).immediate, 'undo')
})

test('concurrent pipelines and an edit lose nothing', async t => {
  const pipeline = await Pipeline.start(t)
  await Promise.all([
    merge(pipeline, dev('name: dev, a: 1')),
    pipeline.set('/dev', { name: 'edited' }),
    merge(pipeline, dev('name: dev, a: 1, b: 1')),
  ])
  await pipeline.finish()
  t.like(await pipeline.committed('dev'), { name: 'edited', a: 1, b: 1 })
})

test('prune refuses an edited, a restored and an imported ConfigSet, and warns without the flag', async t => {
  const pipeline = await Pipeline.start(t)
  const prune = (keepEdits: boolean) =>
    merge(pipeline, files(set('/x/a', 'k: 1')), { keepEdits, prune: { prefix: '/x', isForced: true } })
  await merge(pipeline, files(set('/x/b', 'k: 1')))
  await pipeline.set('/x/b', { fix: 1 })
  await t.throwsAsync(prune(true), { message: /^cannot prune edited ConfigSets: \/x\/b \(fix\)/ })
  const pruned = await prune(false)
  t.regex(pruned.warnings, /^\/x\/b: the manifest reverts the edit of fix/)
  await pipeline.undo(pruned.id)
  await pipeline.writes.importEntries([{ path: '/x/c', set: { z: 1 } }], ADMIN)
  await t.throwsAsync(prune(true), { message: /: \/x\/b \(fix, k\), \/x\/c \(z\)\./ })
  t.regex((await prune(false)).warnings, new RegExp(`which undid job ${pruned.id}`))
})

test('a deleted ConfigSet stays deleted, until its file was pruned and returns', async t => {
  const pipeline = await Pipeline.start(t)
  const both = files(
    set('/x/a', 'k: 1'),
    set('/x/b', 'k: 1'),
    'Group x { sets: [/x/a, /x/b], policy: eventual }',
  )
  await merge(pipeline, both)
  const { id } = await pipeline.writes.remove('configset', '/x/b', undefined, ADMIN, { force: true })
  t.regex((await merge(pipeline, both)).warnings, new RegExp(`keeping the edit of k .job ${id}`))
  await t.throwsAsync(pipeline.declared('/x/b'), { code: 'KONOR_ENGINE_NOT_FOUND' })
  await merge(pipeline, files(set('/x/a', 'k: 1')), { ...KEEP, prune: { prefix: '/x', isForced: false } })
  await merge(pipeline, both)
  t.deepEqual(await pipeline.declared('/x/b'), { k: 1 })
})

test('an apply creates an unused ConfigSet again after its deletion', async t => {
  const pipeline = await Pipeline.start(t)
  const file = files(set('/x/a', 'k: 1'))
  await merge(pipeline, file)
  await pipeline.writes.remove('configset', '/x/a', undefined, ADMIN)
  t.is((await merge(pipeline, file)).warnings, '')
  t.deepEqual(await pipeline.declared('/x/a'), { k: 1 })
})

test('a ConfigSet from release 0.5.0 has no record, so the manifest sets its keys', async t => {
  const pipeline = await Pipeline.start(t)
  await pipeline.core.leader.submit(preparation => {
    const made = prepareApply(preparation, pipeline.core.request('apply'), [
      documentAt('/old', {}, { a: 1, b: 1 }),
    ])
    const { manifests: _, ...body } = declarationOf(made.input)
    return { ...made, input: inputOf(ADMIN, 'declare', body) }
  })
  await merge(pipeline, files(set('/old', 'a: 3, b: 1')))
  t.deepEqual(await pipeline.declared('/old'), { a: 3, b: 1 })
  await pipeline.set('/old', { b: 5 })
  await merge(pipeline, files(set('/old', 'a: 2, b: 1')))
  t.deepEqual(await pipeline.declared('/old'), { a: 2, b: 5 })
})

const STOPS: Record<string, (pipeline: Pipeline) => Promise<unknown>> = {
  ...ROLLBACKS,
  'a rejection': one => one.reject('dev'),
}

for (const [name, stop] of Object.entries(STOPS))
  test(`after ${name} and an edit of another key, a correction delivers the whole merge`, async t => {
    const pipeline = await Pipeline.start(t)
    await merge(pipeline, dev('name: bad, port: 2'))
    await stop(pipeline)
    await pipeline.accept('dev')
    await pipeline.set('/dev', { off: 1 }, { urgent: true })
    await pipeline.accept('dev')
    const { diff } = await pipeline.writes.preview(dev('name: bad, port: 2'), ADMIN, KEEP)
    t.deepEqual(diff.sets[0]?.kept, name in ROLLBACKS ? ['name', 'off', 'port'] : ['off'])
    t.notRegex((await merge(pipeline, dev('name: good, port: 2'))).warnings, /overwrites/)
    t.like(await pipeline.values('dev'), { name: 'good', port: 2, off: 1 })
  })

for (const verb of ['undoes', 'edits'])
  test(`the dropped values of a rejected merge stay out if a user ${verb} it`, async t => {
    const pipeline = await Pipeline.start(t)
    const { id } = await merge(pipeline, dev('name: bad, port: 2'))
    await pipeline.reject('dev')
    await pipeline.accept('dev')
    await (verb === 'undoes' ? pipeline.undo(id) : pipeline.set('/dev', { name: 'fixed' }))
    await pipeline.set('/dev', { off: 1 })
    await merge(pipeline, dev('name: bad, port: 2, log: 1'))
    t.like(await pipeline.declared('/dev'), { port: undefined, log: 1 })
  })

for (const verb of ['abort', 'cancel'])
  test(`a merge does not deliver a change after its ${verb} during the soak`, async t => {
    const pipeline = await Pipeline.start(t)
    const { writes } = pipeline
    const { id } = await merge(pipeline, files(set('/base', 'pool: 9, color: red')))
    await pipeline.accept('dev', 'staging')
    await (verb === 'abort'
      ? writes.rollout('prod', verb, ADMIN)
      : writes.cancelJob(id, 'stop-after-current', ADMIN))
    const { warnings } = await merge(pipeline, files(set('/base', 'pool: 9, color: blue')))
    t.regex(warnings, /rollback of pool in group prod/)
    await pipeline.finish()
    t.like(await pipeline.committed('prod'), { pool: 1, color: 'blue' })
  })

/** The candidate has a merge of a and b, and a merge of c. */
async function batchOfMerges(pipeline: Pipeline): Promise<void> {
  for (const entries of ['z: 1', 'z: 1, a: 1, b: 1', 'z: 1, a: 1, b: 1, c: 1'])
    await merge(pipeline, dev(entries))
  await pipeline.accept('dev')
}

test('a correction of one merge of an aborted batch does not deliver the others', async t => {
  const pipeline = await Pipeline.start(t)
  await batchOfMerges(pipeline)
  await pipeline.writes.rollout('dev', 'abort', ADMIN)
  await pipeline.accept('dev')
  await merge(pipeline, dev('z: 1, a: 2, b: 1, c: 1'))
  t.like(await pipeline.values('dev'), { a: 2, b: 1, c: undefined })
})

test('no warning blames the merges of a rejected batch before they have run alone', async t => {
  const pipeline = await Pipeline.start(t)
  await batchOfMerges(pipeline)
  await pipeline.reject('dev')
  await pipeline.accept('dev')
  t.is((await merge(pipeline, dev('z: 1, a: 1, b: 1, c: 1, d: 1'))).warnings, '')
})

for (const when of ['before', 'after'])
  test(`a correction delivers both files, although a merge from ${when} the rejection is open`, async t => {
    const pipeline = await Pipeline.start(t)
    const both = (entries: string) => merge(pipeline, files(set('/base', entries), set('/prod', 'name: new')))
    await both('pool: 99, port: 2')
    if (when === 'before') await both('pool: 99, port: 2, log: 1')
    await pipeline.reject('dev')
    await pipeline.accept('dev')
    if (when === 'after') await both('pool: 99, port: 2, log: 1')
    await both('pool: 2, port: 2, log: 1')
    await pipeline.finish()
    t.deepEqual(await pipeline.committed('prod'), { name: 'new', pool: 2, port: 2, log: 1 })
  })
