import test, { type ExecutionContext } from 'ava'
import type { CborValue } from '../../../../actors/domain/canonical/cbor-value.ts'
import { manifests, startTestCentral } from '../../../../simulations/kit/central.test.kit.ts'
import { ADMIN } from '../../../core/leader/core.test.kit.ts'
import { Pipeline } from '../../../core/leader/pipeline.test.kit.ts'
import type { ApplyOptions } from '../../../core/contract/writes.ts'
import type { SealingLeader } from '../../../core/leader/leader.ts'
import { documentAt } from '../../../core/leader/prepare/versions/edited-set.ts'
import { type Evaluator, INLINE_EVALUATOR } from '../../../core/manifest/evaluation.ts'
import { implausibleWarnings } from './implausible-changes.ts'

type Values = Record<string, CborValue>

const lines = (count: number): string => 'host\r\n'.repeat(count)
const list = (count: number): number[] => Array.from({ length: count }, (_, at) => at)
const keys = (count: number, value: CborValue = 1, suffix = ''): Values =>
  Object.fromEntries(list(count).map(at => [`k${at}${suffix}`, value]))
/** It allows every jump, so that the write returns its warnings. */
const edit = (set: Values, remove: string[] = []) => ({
  path: '/dev',
  set,
  remove,
  allowJump: Object.keys(set),
})

function found({ warnings = [] }: { readonly warnings?: readonly string[] }): readonly string[] {
  return warnings.filter(text => /shrinks|grows|no longer parse|not checked|are shown/.test(text))
}

async function startWith(t: ExecutionContext, values: Values, seal: string[] = []): Promise<Pipeline> {
  const pipeline = await Pipeline.start(t)
  t.deepEqual(found(await pipeline.writes.changeEntries({ ...edit(values), seal }, ADMIN)), [])
  await pipeline.accept('dev')
  return pipeline
}

test('every preview and write names both sizes and the line, once', async t => {
  const good = { blocklist: lines(4_120), 'app.json': '{}' }
  const bad = { blocklist: '', 'app.json': '{\n"a": hunter2}' }
  const sources = [
    { file: 'dev.yaml', text: manifests(`ConfigSet /dev { entries: ${JSON.stringify(bad)} }`) },
  ]
  const allowJump = Object.keys(bad)
  const content = { changes: [edit(bad)], sources: [], allowJump }
  const promotion = { from: '/staging', to: '/dev', keys: allowJump, allowJump }
  const ways: Record<string, (writes: Pipeline['writes']) => Promise<Parameters<typeof found>[0]>> = {
    diff: async writes => (await writes.dryRun(sources, { allowJump }, ADMIN)).diff,
    apply: writes => writes.apply(sources, { allowJump }, ADMIN),
    previewEntries: writes => writes.previewEntries(edit(bad), ADMIN),
    set: writes => writes.changeEntries(edit(bad), ADMIN),
    urgent: writes => writes.changeEntries({ ...edit(bad), urgent: true }, { ...ADMIN, message: 'why' }),
    import: writes => writes.importEntries([edit(bad)], ADMIN, { allowJump }),
    previewPromotion: writes => writes.previewPromotion(promotion, ADMIN),
    promote: async writes => Object.values(await writes.promote(promotion, ADMIN))[0] ?? {},
    previewRequest: writes => writes.previewRequest(content, ADMIN),
    createRequest: writes => writes.createRequest(content, ADMIN),
    review: async writes =>
      writes.requestDiff(
        (await writes.createRequest({ changes: [], sources, allowJump }, ADMIN)).id,
        ADMIN.principal,
      ),
  }
  for (const [name, way] of Object.entries(ways)) {
    const pipeline = await startWith(t, good)
    await pipeline.set('/staging', bad)
    await pipeline.accept('staging')
    t.deepEqual(
      found(await way(pipeline.writes)),
      [
        '/dev: blocklist shrinks from 4,120 lines to 0',
        '/dev: app.json no longer parses as JSON, because of an error in line 2',
      ],
      name,
    )
  }
})

test('a value of at least 20 lines, elements or keys warns when it halves or doubles', async t => {
  const { writes } = await startWith(t, { text: lines(20), small: lines(19), list: list(40), map: keys(20) })
  const preview = async (...change: Parameters<typeof edit>) =>
    found(await writes.previewEntries(edit(...change), ADMIN))
  t.deepEqual(await preview({ text: lines(11), small: '', list: list(79), map: keys(39) }), [])
  t.deepEqual(await preview({ text: lines(10), list: list(80), map: null }), [
    '/dev: map shrinks from 20 keys to 0',
    '/dev: text shrinks from 20 lines to 10',
    '/dev: list grows from 40 elements to 80',
  ])
  t.deepEqual(await preview({ text: '\n'.repeat(20), list: '[]' }), [
    '/dev: text shrinks from 20 lines to 0',
    '/dev: list shrinks from 40 elements to 1 line',
  ])
  t.deepEqual(await preview({}, ['text']), ['/dev: text shrinks from 20 lines to 0'])
})

test('a large value that becomes empty, and a text that stops parsing, need --allow-jump', async t => {
  const minified = JSON.stringify(list(5_000))
  const good = {
    text: lines(20),
    list: list(20),
    minified,
    small: lines(19),
    'a.yaml': 'a: 1',
    gone: list(20),
  }
  const { writes } = await startWith(t, good)
  const write = (set: Values, more = {}) =>
    writes.changeEntries({ ...edit(set), allowJump: [], ...more }, { ...ADMIN, message: 'why' })
  for (const [set, message] of [
    [{ text: '\n' }, /^text in \/dev shrinks from 20 lines to 0\. .* --allow-jump text$/],
    [{ list: null }, /20 elements to 0/],
    [{ minified: '[]\n' }, /5,000 elements to 0/],
    [{ 'a.yaml': 'a: [' }, /^a\.yaml in \/dev no longer parses as YAML/],
  ] as const)
    await t.throwsAsync(write(set), { code: 'KONOR_ENGINE_SIZE_JUMP', message })
  await write({ small: '', text: lines(1) }, { remove: ['gone'] })
  await write({ list: [] }, { urgent: true })
  await write({ minified: '[]' }, { allowJump: ['minified'] })
})

test('a ConfigSet warns when it halves, doubles or is deleted', async t => {
  const { writes } = await startWith(t, keys(19))
  t.deepEqual(found(await writes.previewEntries(edit({}, Object.keys(keys(9))), ADMIN)), [])
  t.deepEqual(found(await writes.previewEntries(edit({}, Object.keys(keys(10))), ADMIN)), [
    '/dev shrinks from 20 keys to 10',
  ])
  t.deepEqual(found(await writes.previewEntries(edit(keys(39)), ADMIN)), ['/dev grows from 20 keys to 40'])
  t.deepEqual(found(await writes.remove('configset', '/dev', undefined, ADMIN, { force: true })), [
    '/dev shrinks from 20 keys to 0',
  ])
})

test('a pruned ConfigSet warns in the preview and in the write', async t => {
  const { root } = await startTestCentral(t)
  const kept = ['ConfigSet /shop/a { entries: {} }', 'ConfigSet /shop/b { entries: {} }']
  await root(
    'POST',
    'apply',
    manifests(...kept, `ConfigSet /shop/c { entries: { hosts: [${list(30).join()}] } }`),
  )
  for (const route of ['diff', 'apply']) {
    const { body } = await root('POST', `${route}?prune=/shop`, manifests(...kept))
    t.deepEqual(found(body), ['/shop/c: hosts shrinks from 30 elements to 0'], route)
  }
})

test('an undo, a revert and the edit after a rollback do not warn', async t => {
  const undos: ((pipeline: Pipeline, job: string) => Promise<Parameters<typeof found>[0]>)[] = [
    ({ writes }, job) => writes.undoJob(job, ADMIN),
    ({ writes }) => writes.changeEntries({ ...edit({}), isRollback: true }, ADMIN),
    ({ writes }) => writes.changeEntries(edit({ list: lines(20) }), ADMIN),
    ({ writes }) => writes.previewRequest({ changes: [edit({ list: lines(20) })], sources: [] }, ADMIN),
    async pipeline => {
      await pipeline.reject('dev')
      return pipeline.writes.changeEntries(edit({ other: 1 }), ADMIN)
    },
  ]
  for (const [index, undo] of undos.entries()) {
    const pipeline = await startWith(t, { list: lines(20) })
    t.deepEqual(found(await undo(pipeline, await pipeline.set('/dev', { list: lines(90) }))), [], `${index}`)
  }
})

test('after a rollback, a change is compared with the values that the groups run', async t => {
  const pipeline = await startWith(t, { list: lines(100), 'app.json': '{}' })
  const { writes } = pipeline
  await writes.changeEntries(edit({ list: '', 'app.json': '{' }), ADMIN)
  await pipeline.core.quiet()
  await pipeline.reject('dev')
  await pipeline.accept('dev')
  t.deepEqual(found(await writes.previewEntries(edit({ list: lines(3), 'app.json': '[' }), ADMIN)), [
    '/dev: list shrinks from 100 lines to 3',
    '/dev: app.json no longer parses as JSON, because of an error in line 1',
  ])
  t.deepEqual(found(await writes.previewEntries(edit({ list: '' }), ADMIN)), [
    '/dev: list shrinks from 100 lines to 0',
  ])
  await pipeline.set('/dev', { list: lines(900) })
  await pipeline.reject('dev')
  await pipeline.accept('dev')
  t.deepEqual(found(await writes.changeEntries(edit({ list: lines(101) }), ADMIN)), [])
})

test("a pipeline's rejected value warns only if the apply offers it again", async t => {
  const pipeline = await Pipeline.start(t)
  const files = (entries: Values) => [
    { file: 'dev.yaml', text: manifests(`ConfigSet /dev ${JSON.stringify({ entries })}`) },
  ]
  await pipeline.writes.apply(files({ list: list(100) }), {}, ADMIN)
  await pipeline.accept('dev')
  await pipeline.writes.apply(files({ list: [] }), { allowJump: ['list'] }, ADMIN)
  await pipeline.reject('dev')
  await pipeline.accept('dev')
  const preview = async (entries: Values, options: ApplyOptions) =>
    found((await pipeline.writes.dryRun(files(entries), options, ADMIN)).diff)
  const skipping = { keepEdits: true, skipRejected: true }
  t.deepEqual(await preview({ list: [] }, skipping), [])
  t.deepEqual(await preview({ list: [], other: 1 }, skipping), [])
  t.deepEqual(await preview({ list: [1] }, skipping), ['/dev: list shrinks from 100 elements to 1'])
  t.deepEqual(await preview({ list: [] }, { allowJump: ['list'] }), [
    '/dev: list shrinks from 100 elements to 0',
  ])
})

test("a parse does not take the caller's turn in the sandbox", async t => {
  const { core } = await startWith(t, { 'app.json': '{}' })
  const owners: string[] = []
  const evaluator: Evaluator = {
    forRequest(owner) {
      owners.push(owner)
      return INLINE_EVALUATOR.forRequest(owner)
    },
  }
  const { view, seals } = core.leader
  const leader = { view, seals, evaluator, getBlob: core.leader.getBlob.bind(core.leader) }
  const declared = [documentAt('/dev', {}, { 'app.json': '{' })]
  t.is((await implausibleWarnings(view, ADMIN.principal, { declared })(leader as SealingLeader)).length, 1)
  t.is(owners.length, 1)
  t.not(owners[0], ADMIN.principal)
})

test('a sealed value is not compared', async t => {
  const values = { 'sealed.json': `[${'1,\n'.repeat(30)}1]`, 'plain.json': `[${'1,\n'.repeat(30)}1]` }
  const { writes } = await startWith(t, values, ['sealed.json'])
  const change = { ...edit({ 'sealed.json': '[', 'plain.json': '[' }), seal: ['plain.json'] }
  t.deepEqual(found(await writes.previewRequest({ changes: [change], sources: [] }, ADMIN)), [])
  t.deepEqual(found(await writes.changeEntries(change, ADMIN)), [])
})

test('a text that never parsed does not warn', async t => {
  const { writes } = await startWith(t, { 'a.json': '// why\n{}', 'b.yaml': '{% if a %}\nb: 1' })
  const change = edit({ 'a.json': '// how\n{}', 'b.yaml': '{% if b %}\nb: 1', 'new.toml': '=' })
  t.deepEqual(found(await writes.changeEntries(change, ADMIN)), [])
})

test('many warnings are counted, and a text that is too long is named as not checked', async t => {
  const large = `# ${'x'.repeat(1_100_000)}\n`
  const { writes } = await startWith(t, { ...keys(12, `[${'1,\n'.repeat(30)}1]`, '.json'), 'a.yaml': '' })
  const warnings = found(
    await writes.changeEntries(edit({ ...keys(12, '[', '.json'), 'a.yaml': large }), ADMIN),
  )
  t.is(warnings.length, 23)
  t.is(warnings[10], 'this change has 12 jumps in size. Only 10 are shown')
  t.deepEqual(warnings.slice(21), [
    'this change has 12 texts that no longer parse. Only 10 are shown',
    "the syntax of a.yaml in /dev was not checked within central's limits",
  ])
  t.deepEqual(found(await writes.changeEntries(edit({ other: 1 }), ADMIN)), [])
})
