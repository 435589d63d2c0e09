import test from 'ava'
import { manifests, startTestCentral } from '../../../../simulations/kit/central.test.kit.ts'
import { ADMIN } from '../../../core/leader/core.test.kit.ts'
import { Pipeline } from '../../../core/leader/pipeline.test.kit.ts'

const file = (entries: string) => [
  { file: 'dev.yaml', text: manifests(`ConfigSet /dev { entries: { ${entries} } }`) },
]

function returning({ warnings = [] }: { readonly warnings?: readonly string[] }): string {
  return warnings.filter(text => text.includes(' repeats ')).join('\n')
}

async function previewed({ writes }: Pipeline, entries: string): Promise<string> {
  return returning((await writes.dryRun(file(entries), {}, ADMIN)).diff)
}

const STOPS: Record<string, (pipeline: Pipeline, job: string) => Promise<unknown>> = {
  'an undo of the running job': (one, job) => one.undo(job),
  'an undo of the finished job': (one, job) => one.accept('dev').then(() => one.undo(job)),
  'a config undo': one => one.accept('dev').then(() => one.set('/dev', {}, { isRollback: true })),
  'a rollout undo': one => one.accept('dev').then(() => one.writes.rollback('dev', undefined, ADMIN)),
  'a rollout undo of the candidate': one => one.writes.rollback('dev', undefined, ADMIN),
  'an abort': one => one.writes.rollout('dev', 'abort', ADMIN),
  'a rejection': one => one.reject('dev'),
  'a rejection and keep': async one => {
    await one.reject('dev')
    await one.accept('dev')
    await one.writes.keepRunning('dev', ADMIN)
  },
}

for (const [name, stop] of Object.entries(STOPS))
  test(`after ${name}, the same change warns until it has been committed again`, async t => {
    const pipeline = await Pipeline.start(t)
    const { writes } = pipeline
    const bad = await pipeline.set('/dev', { pool: 5000 }, { remove: ['name'] })
    await stop(pipeline, bad)
    await pipeline.accept('dev', 'dev')
    const expected = new RegExp(
      `^/dev repeats [^:]* of (pool, name .removed.|name .removed., pool): job ${bad} made.*$`,
    )
    t.regex(await previewed(pipeline, 'pool: 5000'), expected)
    t.is(await previewed(pipeline, 'name: dev, pool: 50'), '')
    t.is(returning(await writes.changeEntries({ path: '/dev', set: { log: 1 }, remove: [] }, ADMIN)), '')
    await pipeline.accept('dev')
    const edit = { path: '/dev', set: { pool: 5000 }, remove: ['name'] }
    t.regex(returning(await writes.previewEntries(edit, ADMIN)), expected)
    t.regex(returning(await writes.previewRequest({ changes: [edit], sources: [] }, ADMIN)), expected)
    t.regex(returning(await writes.apply(file('pool: 5000, log: 2'), {}, ADMIN)), expected)
    await pipeline.accept('dev')
    t.is(await previewed(pipeline, 'pool: 5000, log: 3'), '')
    await pipeline.set('/dev', { pool: 7 })
    await pipeline.accept('dev')
    t.is(await previewed(pipeline, 'pool: 5000'), '')
  })

test('a value that was only replaced or interrupted does not warn, and an undone queued one does', async t => {
  const pipeline = await Pipeline.start(t)
  await pipeline.set('/dev', { pool: 2 })
  await pipeline.set('/dev', { pool: 3 })
  const queued = await pipeline.set('/dev', { limit: 9 })
  await pipeline.undo(queued)
  await pipeline.set('/dev', { on: 0 }, { urgent: true })
  for (const pool of [2, 3]) t.is(await previewed(pipeline, `name: dev, pool: ${pool}`), '')
  t.regex(await previewed(pipeline, 'name: dev, limit: 9'), new RegExp(`of limit: job ${queued} made`))
})

test('a value that one group rejected warns although another runs it, until a retry succeeds', async t => {
  const pipeline = await Pipeline.start(t)
  const bad = await pipeline.set('/base', { pool: 2 })
  await pipeline.accept('dev')
  await pipeline.reject('staging')
  await pipeline.accept('staging')
  const edit = { path: '/base', set: { color: 'blue' }, remove: [], from: 2 }
  const expected = new RegExp(`of pool: job ${bad} made that change, and group staging rolled it back`)
  t.regex(returning(await pipeline.writes.previewEntries(edit, ADMIN)), expected)
  t.regex(returning(await pipeline.writes.rollout('staging', 'retry', ADMIN)), expected)
  await pipeline.accept('staging')
  t.is(returning(await pipeline.writes.previewEntries(edit, ADMIN)), '')
})

test("a warning shows no secret and no other team's path, and confirms no guess of a viewer", async t => {
  const { root, person } = await startTestCentral(t)
  const [editor, viewer] = [await person('ana', 'devs'), await person('bo', 'guests')]
  const shop = (pin: string) => `ConfigSet /shop/app { entries: { pin: ${pin} } }`
  const bank = (rate: number) => `ConfigSet /bank/app { entries: { rate: ${rate} } }`
  const teams = [
    'Namespace /shop { roles: { publisher: [devs], viewer: [guests] }, approvals: 0 }',
    'Namespace /bank { roles: { viewer: [bankers] }, approvals: 0 }',
  ]
  await root('POST', 'apply', manifests(...teams, bank(1)))
  await root('PUT', 'config/shop/app/pin', { value: 'hunter1', seal: true })
  const { id } = (await root('POST', 'apply', manifests(shop('hunter2'), bank(2)))).body
  await root('POST', `jobs/${id}/undo`)
  await root('POST', 'apply', manifests(shop('hunter1')))
  t.is(returning((await editor('POST', 'diff', manifests(shop('hunter3')))).body), '')
  t.is(returning((await viewer('POST', 'diff', manifests(shop('hunter2')))).body), '')
  const warning = returning((await editor('POST', 'apply', manifests(shop('hunter2')))).body)
  t.regex(warning, new RegExp(`^/shop/app repeats an undone change of pin: job ${id} made`))
  t.notRegex(warning, /hunter|bank/)
})

test('a rollout undo and its preview warn only if they restore an undone value', async t => {
  const pipeline = await Pipeline.start(t)
  const preview = async () => returning(await pipeline.writes.undoTarget('dev', ADMIN.principal))
  const bad = await pipeline.set('/dev', { pool: 90 })
  await pipeline.accept('dev')
  t.is(await preview(), '')
  await pipeline.undo(bad)
  await pipeline.accept('dev')
  const expected = new RegExp(`repeats an undone change of pool: job ${bad} made`)
  t.regex(await preview(), expected)
  t.regex(returning(await pipeline.writes.rollback('dev', undefined, ADMIN)), expected)
})
