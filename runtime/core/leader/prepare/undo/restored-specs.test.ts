import test from 'ava'
import { manifests, startTestCentral } from '../../../../../simulations/kit/central.test.kit.ts'
import { ADMIN } from '../../core.test.kit.ts'
import { Pipeline } from '../../pipeline.test.kit.ts'
import { declaredPolicy } from '../../state-queries.ts'

const policy = (quorum: string) => `Policy own { uses: eventual, with: { quorum: ${quorum} } }`
const dev = (fields: string, sets = '/base, /dev') => `Group dev { sets: [${sets}], ${fields} }`
const BAD = 'ConfigSet /dev { entries: { name: bad } }'

test('an undo restores the policy and selector of a rolled-back job, once', async t => {
  const pipeline = await Pipeline.start(t)
  const { core } = pipeline
  await core.apply(manifests(policy('100%')))
  const job = await core.apply(manifests(BAD, policy('1'), dev('policy: own, nodes: { zone: a }')))
  await pipeline.reject('dev')
  await pipeline.accept('dev')
  const undo = await pipeline.undo(job)
  t.like(core.group('dev'), { policy: 'eventual', selector: undefined })
  t.is(declaredPolicy(core.leader.view, 'own')?.with['quorum'], '100%')
  t.is(await pipeline.undo(job), undo)
})

test('a later change of a selector is a conflict until it is undone, and other fields stay', async t => {
  const pipeline = await Pipeline.start(t)
  const apply = (fields: string) => pipeline.core.apply(manifests(dev(fields)))
  const first = await apply('policy: eventual, nodes: { zone: a }')
  const second = await apply('policy: eventual, nodes: { zone: b }')
  await apply('policy: strong, nodes: { zone: b }')
  await t.throwsAsync(pipeline.undo(first), {
    code: 'KONOR_ENGINE_UNDO_CONFLICT',
    message: new RegExp(second),
  })
  await pipeline.undo(second)
  await pipeline.undo(first)
  t.like(pipeline.core.group('dev'), { policy: 'strong', selector: undefined })
})

test("an undo of a selector does not commit another job's layers", async t => {
  const pipeline = await Pipeline.start(t)
  const fields = 'policy: eventual, nodes: { zone: a }'
  const job = await pipeline.core.apply(manifests(BAD, dev(fields)))
  await pipeline.accept('dev')
  await pipeline.core.apply(manifests(dev(fields, '/base')))
  await pipeline.reject('dev')
  await pipeline.accept('dev')
  await pipeline.undo(job)
  t.deepEqual(pipeline.core.group('dev').committed?.sets, ['/base', '/dev'])
  t.like(await pipeline.committed('dev'), { name: 'dev' })
})

test('an undo restores a selector together with the layers', async t => {
  const pipeline = await Pipeline.start(t)
  await pipeline.core.apply(manifests(dev('policy: eventual, nodes: { zone: a }')))
  const job = await pipeline.core.apply(
    manifests(dev('policy: eventual, nodes: { zone: b }', '/base, /dev, /prod')),
  )
  await pipeline.accept('dev')
  await pipeline.undo(job)
  t.like(pipeline.core.group('dev'), { selector: { labels: { zone: 'a' } } })
  t.like(await pipeline.committed('dev'), { name: 'dev' })
})

test('an undo restores the values although the earlier policy was deleted', async t => {
  const pipeline = await Pipeline.start(t)
  await pipeline.core.apply(manifests(policy('1'), dev('policy: own')))
  const job = await pipeline.core.apply(manifests(BAD, dev('policy: eventual')))
  await pipeline.accept('dev')
  await pipeline.writes.remove('policy', 'own', undefined, ADMIN)
  t.regex(String((await pipeline.writes.undoJob(job, ADMIN)).warnings), /policy\/own no longer exists/)
  t.like(await pipeline.committed('dev'), { name: 'dev' })
})

test('an undo changes a policy only with the roles and approvals of a direct change', async t => {
  const { root, person } = await startTestCentral(t)
  const [editor, publisher] = [await person('ana', 'devs'), await person('bo', 'leads')]
  const apply = async (...documents: string[]) =>
    (await root('POST', 'apply', manifests(...documents))).body.id
  const set = (value: number) => `ConfigSet /shop/app { entries: { a: ${value} } }`
  const shop = (name: string) => `Group shop { sets: [/shop/app], policy: ${name} }`
  const owned = (quorum: string) => policy(quorum).replace('own', 'own@/shop')
  const namespace = (approvals: number) =>
    `Namespace /shop { roles: { editor: [devs], publisher: [leads] }, approvals: ${approvals} }`
  await apply(namespace(0), set(1), owned('1'), shop('eventual'))
  const both = await apply(set(2), shop('own'))
  const alone = await apply(owned('100%'))
  await apply(namespace(1))
  t.is((await editor('POST', `jobs/${alone}/undo`)).body.code, 'KONOR_ENGINE_DENIED')
  t.is((await publisher('POST', `jobs/${alone}/undo`)).body.code, 'KONOR_REQUEST_NEEDED')
  t.like((await root('POST', `jobs/${alone}/undo?dryRun=true`)).body.diff, {
    documents: [{ address: 'policy/own' }],
  })
  t.regex(String((await publisher('POST', `jobs/${both}/undo`)).body.warnings), /not restored.*an approval/)
  t.is((await root('GET', 'config/shop/app/a')).body.value, 1)
  t.is((await root('GET', 'groups/shop')).body.policy, 'own')
})
