import { join } from 'node:path'
import test from 'ava'
import { VERSIONS_KEPT_MAX } from '../../../../actors/configset/statechart.ts'
import { configSetAddress } from '../../../../actors/domain/address.ts'
import { type ApiCall, manifests, startTestCentral } from '../../../../simulations/kit/central.test.kit.ts'
import { tempDir } from '../../../../simulations/kit/temp-dir.test.kit.ts'
import { contextAt } from '../../../core/kernel/actor-record.ts'
import { ADMIN, SYSTEM, TestCore } from '../../../core/leader/core.test.kit.ts'
import { Pipeline } from '../../../core/leader/pipeline.test.kit.ts'
import { DOCUMENTS_MAX } from '../../../core/manifest/manifest-bounds.ts'
import { referencedBlobs } from '../../../core/replay/referenced-blobs.ts'
import { backupJournal } from '../../../journal/backup.ts'
import { compactJournal } from '../../../journal/compact.ts'
import { LIVE_RECORDS_MIN } from '../../../journal/retention.ts'
import { SqliteJournal } from '../../../journal/sqlite-journal.ts'
import { REGISTRY } from '../../../modules.ts'
import { digestOfBytes } from '../../../../actors/domain/canonical/digest.ts'
import { encodeState } from '../../../core/kernel/state-codec.ts'

const shop = (entries: string) => manifests(`ConfigSet /shop/app { entries: { ${entries} } }`)
const merge = async (call: ApiCall, entries: string, route = 'apply') =>
  (await call('POST', `${route}?keepEdits=true`, shop(entries))).body
const valueOf = async (call: ApiCall, key: string) =>
  (await call('GET', `config/shop/app/${key}?reveal=true`)).body.value
const editsOf = async (call: ApiCall) => (await call('GET', 'config/shop/app/')).body.edited
const namespace = (approvals: number) =>
  manifests(`Namespace /shop { roles: { publisher: [devs], viewer: [guests] }, approvals: ${approvals} }`)

test('the record is sealed, compares by plaintext, and follows a key rotation', async t => {
  const { root, person } = await startTestCentral(t)
  await root('POST', 'apply', namespace(0))
  await merge(root, 'pin: hunter1')
  await root('PUT', 'config/shop/app/pin', { value: 'hunter1', seal: true })
  t.is(await editsOf(root), undefined)
  const [old] = (await root('GET', 'seal')).body.keys
  await root('POST', 'seal/keys')
  await root('PUT', 'config/shop/app/pin', { value: 'hunter2' })
  t.is((await root('DELETE', `seal/keys/${old.id}`)).body.code, 'KONOR_SEAL_KEY_IN_USE')
  await root('POST', 'seal/renewal')
  t.true((await root('DELETE', `seal/keys/${old.id}`)).status < 300)
  const { warnings } = await merge(root, 'pin: hunter1, log: 1')
  t.regex(warnings[0], /keeping the edit of pin/)
  t.notRegex(warnings.join(), /hunter/)
  t.is(await valueOf(root, 'pin'), 'hunter2')
  const viewer = await person('bo', 'guests')
  for (const guess of ['hunter1', 'hunter9'])
    t.regex((await merge(viewer, `pin: ${guess}, log: 1`, 'diff')).code, /DENIED/)
  const sealed = JSON.stringify((await root('GET', 'config/shop/app/pin')).body.value)
  await root('POST', 'seal/keys')
  await root('POST', 'seal/renewal')
  await merge(root, `pin: ${sealed}, log: 1`)
  t.is(await editsOf(root), undefined)
})

test('a request keeps edits, outlasts another one, and records its manifest when it is published', async t => {
  const { root, person } = await startTestCentral(t)
  const [ci, ana, viewer] = [
    await person('ci', 'devs'),
    await person('ana', 'devs'),
    await person('bo', 'guests'),
  ]
  await root('POST', 'apply', namespace(0))
  await merge(root, 'checkout: true, limit: 1, log: 1')
  await ana('PUT', 'config/shop/app/checkout', { value: false })
  await root('POST', 'apply', namespace(1))
  const create = async (content: object) =>
    (await ci('POST', 'requests?keepEdits=true', { ...content, submit: true })).body
  const publish = async ({ id }: { id: string }) => {
    await ana('POST', `requests/${id}/approve`, {})
    return (await ana('POST', `requests/${id}/publish`, {})).body.state
  }
  t.is((await merge(viewer, 'checkout: false, limit: 1, log: 1')).kind, 'apply')
  t.is((await merge(ci, 'checkout: true, limit: 2, log: 1')).code, 'KONOR_REQUEST_NEEDED')
  const request = await create({ documents: shop('checkout: true, limit: 2, log: 1') })
  t.regex(request.warnings[0], /keeping the edit of checkout \(job \w+ by \S*ana/)
  t.deepEqual(await editsOf(root), [{ key: 'checkout', op: 'changed' }])
  t.is(await publish(await create({ changes: [{ path: '/shop/app', remove: ['log'] }] })), 'published')
  t.like((await ci('GET', `requests/${request.id}`)).body, { state: 'pending-review', keepEdits: true })
  t.like((await ana('GET', `requests/${request.id}/diff`)).body.sets, [
    { kept: ['checkout', 'log'], changes: [{ key: 'limit' }] },
  ])
  t.is(await publish(request), 'published')
  t.deepEqual([await valueOf(root, 'checkout'), await valueOf(root, 'limit')], [false, 2])
  t.is(await publish(await create({ documents: shop('checkout: false, limit: 2, log: 1') })), 'published')
  t.deepEqual(await editsOf(root), [{ key: 'log', op: 'removed' }])
})

test('the record survives the eviction of versions, blob collection and a restart, and a backup checks it', async t => {
  const dir = tempDir(t)
  const journal = await SqliteJournal.open(join(dir, 'data'))
  t.teardown(() => journal.close())
  const core = await TestCore.start(journal)
  const pipeline = new Pipeline(core)
  const context = () => contextAt(core.leader.view, configSetAddress('/shop/app'))
  await core.apply(shop('checkout: yes, limit: 1'))
  await pipeline.set('/shop/app', { checkout: 'no' })
  for (let count = 0; count < VERSIONS_KEPT_MAX; count++) await pipeline.set('/shop/app', { count })
  await core.quiet()
  const { seq } = core.kernel.position
  const state = encodeState(core.kernel.state)
  const stateHash = digestOfBytes(state)
  await core.submit(SYSTEM, 'checkpoint', { seq, stateHash })
  await journal.putCheckpoint({ seq, stateHash, state })
  for (let count = 0; count <= LIVE_RECORDS_MIN; count++) await pipeline.set('/other', { count })
  await core.stop()
  t.is((await compactJournal(journal, { retainFromSeq: seq + 1 })).anchorSeq, seq)
  const checked = new Set<string | undefined>()
  await backupJournal(journal, join(dir, 'backup'), {
    async *references(copy, range) {
      for await (const one of referencedBlobs(REGISTRY, copy, range)) {
        checked.add(one.digest)
        yield one
      }
    },
  })
  t.true(checked.has(context()?.manifest))
  const restarted = new Pipeline(await TestCore.start(journal))
  t.teardown(() => restarted.core.stop())
  const sources = [{ file: 'git.yaml', text: shop('checkout: yes, limit: 2') }]
  const { warnings } = await restarted.writes.apply(sources, { keepEdits: true }, ADMIN)
  t.regex(warnings?.[0] ?? '', /keeping the edit of checkout \(the audit log/)
  t.like(await restarted.declared('/shop/app'), { checkout: 'no', limit: 2 })
})

test('the largest apply with the largest prune records its manifests', async t => {
  const core = await TestCore.start()
  t.teardown(() => core.stop())
  for (const folder of ['old', 'new']) {
    const sets = Array.from(
      { length: DOCUMENTS_MAX },
      (_, at) => `ConfigSet /${folder}/s${at} { entries: { a: ${at} } }`,
    )
    await core.apply(manifests(...sets), { keepEdits: true, prune: { prefix: '/', isForced: true } })
  }
  t.truthy(contextAt(core.leader.view, configSetAddress('/new/s999'))?.manifest)
})
