import test, { type ExecutionContext } from 'ava'
import { manifests } from '../../../../simulations/kit/central.test.kit.ts'
import type { CborValue } from '../../../../actors/domain/canonical/cbor-value.ts'
import type { Caller } from '../../../core/contract/caller.ts'
import type { ApplyOptions } from '../../../core/contract/writes.ts'
import { ADMIN, ROOT } from '../../../core/leader/core.test.kit.ts'
import { Pipeline } from '../../../core/leader/pipeline.test.kit.ts'
import { files, startReviews } from './reviews.test.kit.ts'

const KEEP = { keepEdits: true, skipRejected: true }
const ini = (auth: string, limit: number, log = 'info'): string =>
  `auth = ${auth}\nlimit = ${limit}\nlog = ${log}\n`
const sources = (app: CborValue) => [
  { file: 'git.yaml', text: manifests(`ConfigSet /dev ${JSON.stringify({ entries: { app } })}`) },
]

async function start(t: ExecutionContext, first: CborValue = ini('on', 1)) {
  const pipeline = await Pipeline.start(t)
  const merge = async (app: CborValue, options: ApplyOptions = {}, caller: Caller = ADMIN) => {
    const job = await pipeline.writes.apply(sources(app), { ...KEEP, ...options }, caller)
    await pipeline.core.quiet()
    return job
  }
  const commit = async (app: CborValue, options?: ApplyOptions, caller?: Caller) => {
    const job = await merge(app, options, caller)
    await pipeline.accept('dev', 'dev')
    return job
  }
  const edit = async (app: CborValue, more = {}) => {
    const id = await pipeline.set('/dev', {}, { set: { app }, urgent: true, ...more })
    await pipeline.accept('dev')
    return id
  }
  await commit(first)
  return { pipeline, merge, commit, edit, running: async () => (await pipeline.committed('dev'))['app'] }
}

test('a merge of another line does not bring an undone line back, until Git reverts it', async t => {
  const { pipeline, merge, commit, running } = await start(t)
  const undo = await pipeline.undo((await commit(ini('none', 1))).id)
  await commit(ini('none', 1))
  const message = `cannot apply the new value of app in /dev: it would revert the undo in job ${undo} at line 1`
  await t.throwsAsync(pipeline.writes.preview(sources(ini('none', 2)), ADMIN, KEEP), { message })
  await t.throwsAsync(merge(ini('none', 2)), { message })
  await t.throwsAsync(merge(ini('none', 2, 'debug')), { message })
  t.is(await running(), ini('on', 1))
  for (const text of [ini('on', 2, 'debug'), ini('on', 3, 'debug')]) {
    const { warnings = [] } = await commit(text)
    t.deepEqual([await running(), warnings], [text, []])
  }
})

test('half of an undone text needs the redelivery that the error names', async t => {
  const { pipeline, merge, commit, running } = await start(t)
  const { id } = await commit(ini('ldap', 99))
  await pipeline.undo(id)
  await pipeline.accept('dev')
  t.regex(Object(await t.throwsAsync(merge(ini('ldap', 9)))).help, new RegExp(`--redeliver ${id}`))
  await commit(ini('ldap', 9), { redeliver: id })
  t.is(await running(), ini('ldap', 9))
})

type Started = Awaited<ReturnType<typeof start>>
const ENDINGS: Record<string, (started: Started, text: string) => Promise<unknown>> = {
  'an edit to the file': ({ edit, commit }, text) => edit(text, { urgent: false }).then(() => commit(text)),
  '--no-keep-edits': ({ commit }, text) => commit(text, { keepEdits: false, skipRejected: false }),
}

for (const [name, end] of Object.entries(ENDINGS))
  test(`a kill switch in a file stays behind a later edit, until ${name}`, async t => {
    const started = await start(t)
    const id = await started.edit(ini('off', 1))
    await started.edit(ini('off', 1, 'debug'), { urgent: false })
    await t.throwsAsync(started.merge(ini('on', 2, 'debug')), {
      message: new RegExp(`urgent change in job ${id} at line 1$`),
    })
    await end(started, ini('on', 2))
    t.is(await started.running(), ini('on', 2))
  })

test('a merge overwrites a switch that it changes, an ordinary edit and a rejected switch', async t => {
  const { pipeline, commit, edit, running } = await start(t)
  await edit(ini('off', 1))
  await commit(ini('ldap', 2))
  await edit(ini('ldap', 2, 'debug'), { urgent: false })
  await commit(ini('ldap', 3))
  await pipeline.set('/dev', { app: ini('typo', 3) }, { urgent: true })
  await pipeline.reject('dev')
  await pipeline.accept('dev')
  await commit(ini('ldap', 4))
  t.is(await running(), ini('ldap', 4))
})

for (const [name, later] of [
  ['', undefined],
  [' and an edit of another key', { other: 1 }],
] as const)
  test(`a rolled-back line needs a correction after a rollout undo${name}`, async t => {
    const { pipeline, merge, commit, running } = await start(t)
    const { id } = await commit(ini('ldap', 99))
    await pipeline.writes.rollback('dev', undefined, ADMIN)
    await pipeline.accept('dev')
    if (later) await pipeline.set('/dev', later).then(() => pipeline.accept('dev'))
    await t.throwsAsync(merge(ini('ldap', 99, 'debug')), {
      message: new RegExp(`rollback of job ${id} at line 1, line 2$`),
    })
    await commit(ini('ldap', 9))
    t.is(await running(), ini('ldap', 9))
  })

test('a kill switch in a map stays', async t => {
  const { merge, commit, edit, running } = await start(t, { checkout: true, limit: 1 })
  await edit({ checkout: false, limit: 1 })
  await t.throwsAsync(merge({ checkout: true, limit: 2 }), { message: /urgent change .* at checkout$/ })
  await commit({ checkout: false, limit: 2 })
  t.like(await running(), { checkout: false, limit: 2 })
})

test('a kill switch in a list stays, until Git removes its item', async t => {
  const route = (name: string, enabled: boolean, limit = 1) => [{ name, enabled, limit }]
  const { merge, commit, edit, running } = await start(t, route('orders', true))
  await edit(route('orders', false))
  await t.throwsAsync(merge(route('orders', true, 2)), { message: /urgent change .* at \[0\]\.enabled$/ })
  const { warnings = [] } = await commit(route('billing', true))
  t.like(await running(), route('billing', true))
  t.is(warnings.length, 1)
})

test('a refused list that has the mitigation follows a merge of the mitigated value', async t => {
  const routes = (...paths: string[]) => paths.map(path => ({ path, backend: 'app' }))
  const { merge, commit, edit, running } = await start(t, routes('/a', '/pay'))
  await edit(routes('/a'))
  const { help } = Object(await t.throwsAsync(merge(routes('/a', '/new'))))
  t.regex(help, /merge exactly that value first.*`konor config set \/dev app=<JSON in single quotes>`/)
  await commit(routes('/a'))
  await commit(routes('/a', '/new'))
  t.like(await running(), routes('/a', '/new'))
})

test('a new indentation of a rolled-back line needs the redelivery that the error names', async t => {
  const { pipeline, merge, commit, running } = await start(t, 'pool:\n  min: 1\n')
  const { id } = await commit('pool:\n  min: 1\nmax: 9\n')
  await pipeline.writes.rollback('dev', undefined, ADMIN)
  await pipeline.accept('dev')
  const text = 'pool:\n  min: 1\n  max: 9\n'
  t.regex(Object(await t.throwsAsync(merge(text))).help, new RegExp(`--redeliver ${id}`))
  await commit(text, { redeliver: id })
  t.is(await running(), text)
})

test('only a publisher learns whether a guess has the lines of a sealed text', async t => {
  const { pipeline, merge, commit, edit } = await start(t)
  await edit(ini('off', 1), { seal: ['app'] })
  await pipeline.writes.createApiKey({ name: 'editor', teams: [] }, ROOT)
  await pipeline.core.apply(
    manifests('Namespace /dev { approvals: 0, roles: { editor: [everyone] } }'),
    {},
    ROOT,
  )
  const editor: Caller = { principal: 'key/editor', scopes: ['admin'] }
  for (const guess of [ini('on', 2), ini('off', 2)])
    await t.throwsAsync(pipeline.writes.preview(sources(guess), editor, KEEP), {
      message: /only a publisher/,
    })
  await t.throwsAsync(merge(ini('on', 2), {}, ROOT), { message: /urgent change in job \S+$/ })
  t.truthy(await commit(ini('off', 2), {}, ROOT))
})

test('a change request must have the kill switch too', async t => {
  const { pipeline, writes, write, approved, publish } = await startReviews(t)
  await write(files({ app: ini('on', 1) }, KEEP))
  await pipeline.finish()
  await writes.changeEntries(
    { path: '/base', set: { app: ini('off', 1) }, remove: [], urgent: true },
    { ...ROOT, message: 'incident' },
  )
  await pipeline.accept('dev', 'staging', 'prod')
  const { problems } = await writes.createRequest(files({ app: ini('on', 2) }, KEEP), ROOT)
  t.regex(problems[0]?.message ?? '', /would revert the urgent change/)
  await publish(await approved(files({ app: ini('off', 2) }, KEEP)))
  t.like(await pipeline.declared(), { app: ini('off', 2) })
})
