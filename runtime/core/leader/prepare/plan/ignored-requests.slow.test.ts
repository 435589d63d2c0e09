import test, { type ExecutionContext } from 'ava'
import { rolloutAddress } from '../../../../../actors/domain/addresses.ts'
import { manifests } from '../../../../../simulations/kit/central.test.kit.ts'
import { contextOf } from '../../../kernel/actor-record.ts'
import { ADMIN } from '../../core.test.kit.ts'
import { ENVIRONMENTS, MINUTE, Pipeline } from '../../pipeline.test.kit.ts'

const MARK = { ignoreRequests: true }
const GUARDED = manifests(
  'ConfigSet /solo { entries: { a: 0, b: 0, c: 0 } }',
  "Policy watched { uses: guarded, with: { waves: ['100%'], bake: 1m } }",
  'Group solo { sets: [/solo], policy: watched }',
)

/** Adds the group `solo`. `commits` lists its later revisions, with a star on those whose requests are not judged. */
async function start(t: ExecutionContext) {
  const pipeline = await Pipeline.start(t)
  const { core } = pipeline
  await core.apply(GUARDED)
  await core.join('solo', 'solo')
  const seen = new Map<number, string>()
  const finish = async () => {
    for (let round = 0; round < 24; round++) {
      await core.quiet()
      const { candidate } = core.group('solo')
      if (candidate) {
        const { policy } = contextOf(core.record(rolloutAddress('solo', candidate.revision)))
        t.is(policy?.options.watchRequests !== true, candidate.ignoresRequests === true)
        const values = Object.values(await pipeline.values('solo')).join('')
        seen.set(candidate.revision, `${values}${candidate.ignoresRequests ? '*' : ''}`)
      }
      await pipeline.accept('solo')
      await pipeline.wait(MINUTE)
    }
    return [...seen.values()]
  }
  await finish()
  seen.clear()
  const apply = (text: string, options: object) =>
    pipeline.writes.apply([{ file: 'solo.yaml', text }], options, ADMIN)
  const set = (entries: Record<string, number>, options = {}) => pipeline.set('/solo', entries, options)
  return { pipeline, finish, set, apply }
}

test('a marked job joins no batch, and carries no other job', async t => {
  const { finish, set } = await start(t)
  await set({ a: 1 })
  await set({ b: 1 }, MARK)
  await set({ c: 1 })
  t.deepEqual(await finish(), ['100', '110*', '111'])
  await set({ a: 2 })
  await set({ b: 2 })
  await set({ c: 2 }, MARK)
  t.deepEqual((await finish()).slice(3), ['211', '221', '222*'])
})

for (const [first, second, commits] of [
  [{}, MARK, ['200*', '210']],
  [MARK, {}, ['200', '210*']],
] as const)
  test(`a correction takes over no keys across the mark: ${commits.join(' ')}`, async t => {
    const { pipeline, finish, set } = await start(t)
    const jobs = [await set({ a: 1, b: 1 }, first), await set({ a: 2 }, second)]
    t.deepEqual(await finish(), [...commits])
    t.deepEqual(
      jobs.map(id => pipeline.view(id).state),
      ['succeeded', 'succeeded'],
    )
  })

test('a write that replaces a marked job is judged', async t => {
  const { finish, set } = await start(t)
  await set({ a: 1 }, MARK)
  await set({ a: 2 })
  t.deepEqual(await finish(), ['200'])
})

test('a marked write queues behind a busy key, but takes over no other queued key', async t => {
  const { finish, set } = await start(t)
  for (const a of [1, 2, 3, 4]) await set({ a })
  await set({ a: 5 })
  await set({ a: 6 }, MARK)
  t.deepEqual(await finish(), ['400', '600*'])
  for (const a of [1, 2, 3, 4]) await set({ a })
  await set({ a: 5, b: 5 })
  await t.throwsAsync(set({ a: 7 }, MARK), { message: /would take over the other keys/ })
  t.deepEqual((await finish()).slice(2), ['400', '550'])
})

test('a marked apply accepts the digest of its unmarked plan, also after it has queued', async t => {
  const { pipeline, finish, set, apply } = await start(t)
  const text = GUARDED.replace('b: 0', 'b: 1')
  const { plan } = await pipeline.writes.dryRun([{ file: 'solo.yaml', text }], {}, ADMIN)
  await pipeline.core.submit(ADMIN, 'freeze', {})
  const job = await apply(text, { ...MARK, planDigest: plan.digest })
  await pipeline.wait(MINUTE)
  await pipeline.core.submit(ADMIN, 'thaw', {})
  t.deepEqual(await finish(), ['010*'])
  t.like(pipeline.view(job.id), { state: 'succeeded', ignoreRequests: true })
  await set({ b: 2 }, { ...MARK, urgent: true })
  t.like(pipeline.core.group('solo').candidate, { isUrgent: true, ignoresRequests: true })
})

test('a marked apply warns if it changes nothing, or repeats a stopped value', async t => {
  const { pipeline, finish, apply } = await start(t)
  const stopped = GUARDED.replace('a: 0', 'a: 1')
  await apply(stopped, {})
  await pipeline.core.quiet()
  await pipeline.reject('solo')
  await finish()
  t.regex((await apply(stopped, MARK)).warnings?.join() ?? '', /has no effect/)
  const { warnings = [] } = await apply(stopped.replace('b: 0', 'b: 1'), MARK)
  t.regex(warnings.join(), /also covers the stopped values that the manifest repeats: a$/)
})

test('a marked change keeps the order and the soak, and marks each group', async t => {
  const pipeline = await Pipeline.start(t)
  const text = ENVIRONMENTS.replace('pool: 1', 'pool: 2')
  await pipeline.writes.apply([{ file: 'all.yaml', text }], MARK, ADMIN)
  await pipeline.accept('dev', 'staging')
  t.deepEqual(await pipeline.valuesOf('pool'), [2, 2, 1])
  await pipeline.finish()
  t.like(pipeline.core.group('prod').committed, { revision: 2, ignoresRequests: true })
})

for (const [first, second] of [
  [{}, MARK],
  [MARK, {}],
])
  test(`a ${first === MARK ? 'marked' : 'plain'} soaking job and its correction both reach production`, async t => {
    const pipeline = await Pipeline.start(t)
    const text = ENVIRONMENTS.replace('pool: 1', 'pool: 2').replace(
      'entries: { name: prod',
      'entries: { name: live',
    )
    const { id } = await pipeline.writes.apply([{ file: 'all.yaml', text }], first ?? {}, ADMIN)
    await pipeline.accept('dev', 'staging')
    const fix = await pipeline.set('/base', { pool: 3 }, second)
    await pipeline.finish()
    t.like(await pipeline.values('prod'), { pool: 3, name: 'live' })
    t.deepEqual(
      [id, fix].map(job => pipeline.view(job).state),
      ['succeeded', 'succeeded'],
    )
  })
