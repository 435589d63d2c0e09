import test from 'ava'
import { VERSIONS_KEPT_MAX } from '../../../../actors/configset/statechart.ts'
import { manifests } from '../../../../simulations/kit/central.test.kit.ts'
import { SEES_ALL } from '../../../core/governance/reader.ts'
import { contextOf } from '../../../core/kernel/actor-record.ts'
import { ROOT } from '../../../core/leader/core.test.kit.ts'
import { MINUTE } from '../../../core/leader/pipeline.test.kit.ts'
import { requestNamed } from './request-content.ts'
import { edit, files, REVIEWER, startReviews } from './reviews.test.kit.ts'
import { watchReviews } from './writes.test.kit.ts'

const STALE = { code: 'KONOR_REQUEST_STALE' }
const BASE = { pool: 1, color: 'red' }
const KEEP = { keepEdits: true }
const MODES = [{}, KEEP, { ...KEEP, skipRejected: true }]

test('ten approved requests for different keys publish during a soak without a second approval', async t => {
  const { pipeline, core, reads, approved, publish, write } = await startReviews(t)
  watchReviews(core)
  const changes = Array.from({ length: 10 }, (_, index) => ({ [`key${index}`]: { z: index, a: 0 } }))
  const ids: string[] = []
  for (const [index, set] of changes.entries())
    ids.push(await approved(index % 2 === 0 ? edit(set) : files({ ...BASE, ...set }, MODES[index % 3])))
  await write(edit({ pool: 2 }))
  const jobs: string[] = []
  for (const id of ids) {
    await pipeline.accept('dev', 'staging')
    await pipeline.wait(2 * MINUTE)
    t.like(await reads.request(id), { state: 'approved', needed: 1 })
    jobs.push(await publish(id))
  }
  const states = () => Promise.all(jobs.map(async job => (await reads.jobSubmission(job, SEES_ALL)).state))
  t.deepEqual(await pipeline.valuesOf('pool'), [2, 2, 1])
  t.deepEqual(new Set(await states()), new Set(['pending']))
  await pipeline.finish()
  t.like(await pipeline.committed('prod'), Object.assign({ pool: 2 }, ...changes))
  t.deepEqual(new Set(await states()), new Set(['committed']))
})

for (const options of MODES) {
  const mode = JSON.stringify(options)

  test(`a publication changes only its reviewed keys, also in the record: ${mode}`, async t => {
    const { pipeline, writes, approved, publish, write } = await startReviews(t)
    const id = await approved(files({ ...BASE, size: 1 }, options))
    await write(files({ ...BASE, pool: 2 }))
    await write(edit({ color: 'blue' }))
    const { sets } = await writes.requestDiff(id, REVIEWER.principal)
    t.deepEqual(
      sets.flatMap(one => one.changes.map(({ key }) => key)),
      ['size'],
    )
    await publish(id)
    t.deepEqual(await pipeline.declared(), { pool: 2, color: 'blue', size: 1 })
    await write(files(BASE, KEEP))
    t.deepEqual(await pipeline.declared(), { pool: 1, color: 'blue' })
  })

  for (const when of ['before', 'after'])
    test(`a publication leaves out a value that is rejected ${when} it: ${mode}`, async t => {
      const { pipeline, approved, publish, write } = await startReviews(t)
      const id = await approved(files({ ...BASE, size: 1 }, options))
      await write(files({ ...BASE, pool: 9 }))
      if (when === 'after') await publish(id)
      await pipeline.reject('dev')
      await pipeline.accept('dev')
      if (when === 'before') await publish(id)
      await pipeline.finish()
      t.like(await pipeline.committed('prod'), { pool: 1, size: 1 })
    })

  test(`a correction resumes a stopped job's keys only if the review showed them: ${mode}`, async t => {
    const { pipeline, core, writes, reads, approved, publish, write } = await startReviews(t)
    watchReviews(core)
    const other = 'ConfigSet /dev { entries: { name: new } }'
    await write(files({ pool: 9, color: 'blue' }, options, other))
    const id = await approved(files({ pool: 2, color: 'blue' }, options, other))
    await pipeline.reject('dev')
    await pipeline.accept('dev')
    t.regex((await reads.request(id)).reason ?? '', /the review did not show/)
    await writes.stepRequest(id, 'submit', {}, ROOT)
    const { groups } = await writes.requestDiff(id, REVIEWER.principal)
    t.deepEqual(
      groups
        .find(({ group }) => group === 'dev')
        ?.changes.map(({ key }) => key)
        .sort(),
      ['color', 'name', 'pool'],
    )
    await writes.stepRequest(id, 'approve', {}, REVIEWER)
    await publish(id)
    await pipeline.finish()
    t.deepEqual(await pipeline.committed('dev'), { pool: 2, color: 'blue', name: 'new' })
  })
}

test('a sealed key counts by its plaintext, which no review stores', async t => {
  const { core, reads, approved, publish, write } = await startReviews(t)
  watchReviews(core)
  const same = await approved(edit({ color: 'secret-1' }, ['color']))
  const other = await approved(edit({ color: 'secret-2' }, ['color']))
  await write(edit({}, ['color']))
  t.is((await reads.request(other)).state, 'approved')
  await write(edit({ color: 'secret-1' }))
  t.like(await reads.request(other), { state: 'stale', approvals: [] })
  const { review } = contextOf(requestNamed(core.leader, same))
  const stored = Buffer.from((review && (await core.journal.getBlob(review))) ?? []).toString()
  t.regex(stored, /\$sealed/)
  t.notRegex(stored, /secret-/)
  await publish(same)
})

test('a review outlasts the version that has its old values', async t => {
  const { approved, publish, write } = await startReviews(t)
  const [valid, outdated] = [
    await approved(edit({ pool: 2, size: 1 })),
    await approved(edit({ color: 'blue' })),
  ]
  for (let count = 0; count <= VERSIONS_KEPT_MAX; count++) await write(edit({ color: count }))
  await t.throwsAsync(publish(outdated), STALE)
  await publish(valid)
})

test('a request cannot change one path twice', async t => {
  const { approved } = await startReviews(t)
  await t.throwsAsync(approved({ ...files(BASE), changes: edit({ size: 1 }).changes }), {
    message: /changes \/base twice/,
  })
})

const CONFLICTS = {
  'a new group': 'Group extra { sets: [/base], policy: eventual }',
  'a selector': 'Group side { sets: [/base], policy: slow, nodes: { zone: a } }',
  'a policy': 'Policy slow { uses: eventual }',
  'a value in an added layer': 'ConfigSet /more { entries: { a: 1, b: 2 } }',
}

for (const [what, line] of Object.entries(CONFLICTS))
  test(`${what} makes a request stale at its publication, and after a restart`, async t => {
    const { core, reads, approved, publish, write } = await startReviews(t)
    await write(
      files(
        BASE,
        {},
        'ConfigSet /more { entries: { a: 1 } }',
        'Policy slow { uses: strong }',
        'Group side { sets: [/base], policy: slow }',
      ),
    )
    const content = files(
      { ...BASE, pool: 2 },
      {},
      'Group dev { sets: [/base, /dev, /more], policy: eventual }',
    )
    const [first, second] = [await approved(content), await approved(content)]
    await core.apply(manifests(line), {}, ROOT)
    await t.throwsAsync(publish(first), STALE)
    await watchReviews(core).settled()
    t.is((await reads.request(second)).state, 'stale')
  })

const ASSIGNMENTS = {
  'a new group': 'Group extra { sets: [/base], policy: slow }',
  'an existing group': 'Group dev { sets: [/base, /dev], policy: slow }',
}

for (const [what, line] of Object.entries(ASSIGNMENTS))
  test(`a request is stale after a change of the policy that it assigns to ${what}`, async t => {
    const { approved, publish, write } = await startReviews(t)
    await write(files(BASE, {}, 'Policy slow { uses: strong }'))
    const id = await approved(files({ ...BASE, pool: 2 }, {}, line))
    await write(files(BASE, {}, 'Policy slow { uses: eventual }'))
    await t.throwsAsync(publish(id), { ...STALE, message: /a policy that it assigns/ })
  })

test('a diff names a requested key that another job has already set', async t => {
  const { writes, approved, write } = await startReviews(t)
  const id = await approved(files({ ...BASE, pool: 2, size: 1 }))
  const warnings = async () => String((await writes.requestDiff(id, REVIEWER.principal)).warnings)
  await write(edit({ color: 'blue' }))
  t.notRegex(await warnings(), /also changes/)
  await write(edit({ pool: 2 }))
  t.regex(await warnings(), /also changes pool in \/base/)
})

test('a publication does not revert a document that it only repeats', async t => {
  const { core, approved, publish, write } = await startReviews(t)
  const side = (policy: string): string => `Group side { sets: [/dev], policy: ${policy} }`
  await write(files(BASE, {}, side('eventual')))
  const id = await approved(files({ ...BASE, pool: 2 }, {}, side('eventual')))
  await write(files(BASE, {}, side('strong')))
  await publish(id)
  t.is(core.group('side').policy, 'strong')
})

test("a correction resumes a stopped job's layers only if the review showed them", async t => {
  const { pipeline, approved, publish, write } = await startReviews(t)
  const more = [
    'ConfigSet /more { entries: { a: 1 } }',
    'Group dev { sets: [/base, /dev, /more], policy: eventual }',
  ]
  await write(files({ ...BASE, pool: 9 }, KEEP, ...more))
  const content = files({ ...BASE, pool: 2 }, KEEP, ...more)
  const early = await approved(content)
  await pipeline.reject('dev')
  await pipeline.accept('dev')
  await t.throwsAsync(publish(early), STALE)
  await publish(await approved(content))
  t.like(await pipeline.values('dev'), { pool: 2, a: 1 })
})

test('half of an undone commit is a problem of the draft, and a request can redeliver all of it', async t => {
  const { pipeline, writes, reads, approved, publish } = await startReviews(t)
  const job = await publish(await approved(files({ pool: 9, color: 'blue' }, KEEP)))
  await pipeline.finish()
  await writes.undoJob(job, ROOT)
  await pipeline.finish()
  t.is((await reads.jobSubmission(job, SEES_ALL)).state, 'stopped')
  const content = files({ pool: 2, color: 'blue' }, KEEP)
  const { id, problems } = await writes.createRequest(content, ROOT)
  t.regex(problems[0]?.message ?? '', /half of the undone job/)
  t.is((await writes.requestDiff(id, REVIEWER.principal)).sets[0]?.changes.length, 2)
  await publish(await approved({ ...content, redeliver: job }))
  await pipeline.finish()
  t.like(await pipeline.committed('prod'), { pool: 2, color: 'blue' })
})

test("an approval without a review still covers exactly its plan's digest", async t => {
  const { core, writes, publish, write } = await startReviews(t)
  const stored = async (): Promise<string> => {
    const { id } = await writes.createRequest(edit({ pool: 2 }), ROOT)
    const { content, base, plan, affects } = contextOf(requestNamed(core.leader, id))
    await core.submit(ROOT, 'propose', {
      step: 'submit',
      id,
      wording: { content, base, plan, affects, problems: [] },
    })
    await writes.stepRequest(id, 'approve', {}, REVIEWER)
    return id
  }
  const outdated = await stored()
  await write(files(BASE, {}, 'ConfigSet /dev { entries: { name: new } }'))
  await t.throwsAsync(publish(outdated), STALE)
  await publish(await stored())
})

test('a request that was edited after its submission needs the digest of a review', async t => {
  const { writes } = await startReviews(t)
  const { id } = await writes.createRequest(edit({ limit: 1 }), ROOT)
  await writes.editRequest(id, edit({ limit: 2 }), ROOT)
  await writes.stepRequest(id, 'submit', {}, ROOT)
  t.like(await writes.stepRequest(id, 'approve', {}, REVIEWER), { state: 'approved' })
  const { review } = await writes.editRequest(id, edit({ limit: 9999 }), ROOT)
  await t.throwsAsync(writes.stepRequest(id, 'approve', {}, REVIEWER), {
    message: /edited after its submission/,
  })
  t.like(await writes.stepRequest(id, 'approve', { ...(review && { review }) }, REVIEWER), {
    state: 'approved',
  })
})
