import test from 'ava'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { changedValues } from '../../server/api/routes/admin.ts'
import { manifests, startTestCentral } from '../../../simulations/kit/central.test.kit.ts'

async function shop(t: Parameters<typeof startTestCentral>[0], rollback: string) {
  const { root, person } = await startTestCentral(t)
  const [ana, bo] = [await person('ana', 'devs'), await person('bo', 'leads')]
  await root('POST', 'apply', manifests('ConfigSet /shop/web { entries: { limit: 1, old: true } }'))
  await root('PATCH', 'config/shop/web/', { set: { limit: 2 } })
  await root('PATCH', 'config/shop/web/', { set: { limit: 3, new: 1 }, remove: ['old'] })
  await root(
    'POST',
    'apply',
    manifests(
      `Namespace /shop { approvals: 1, rollback: ${rollback}, roles: { editor: [devs], publisher: [leads] } }`,
    ),
  )
  return { root, ana, bo }
}

test('publishers roll back without approvals unless the Namespace requires them', async t => {
  const { root, ana, bo } = await shop(t, 'instant')
  const back = { namespace: '/shop/web' }
  t.is((await ana('POST', 'admin/rollback', back)).status, 403)
  t.is((await bo('POST', 'admin/rollback', back)).status, 202)
  t.deepEqual((await bo('GET', 'config/shop/web/limit')).body['value'], 2)
  t.is((await bo('POST', 'admin/rollback', { ...back, version: 1 })).status, 202)
  t.deepEqual((await bo('GET', 'config/shop/web/limit')).body['value'], 1)
  t.is((await bo('POST', 'admin/rollback', { ...back, version: 99 })).status, 404)
  t.is(
    (await bo('PATCH', 'config/shop/web/', { set: { limit: 2 } })).status,
    403,
    'an edit is not a rollback',
  )
  await root('DELETE', 'config/shop/web/')
  t.is((await bo('POST', 'admin/rollback', back)).status, 202)
  t.deepEqual((await bo('GET', 'config/shop/web/limit')).body['value'], 1, 'also from a deletion')

  const strict = await shop(t, 'approval')
  t.like(await strict.bo('POST', 'admin/rollback', back), {
    status: 403,
    body: { code: 'KONOR_REQUEST_NEEDED' },
  })
})

test('the audit log of a Namespace shows old and new values, the caller and the IP address', async t => {
  const { root, ana } = await shop(t, 'instant')
  await ana('PUT', 'config/shop/web/limit', { value: 'not-published' })
  const { items } = (await ana('GET', 'admin/audit/shop')).body
  const [refused, namespace, several, one, created] = items
  t.like(refused, { outcome: 'refused', actor: { type: 'key', id: 'ana', ip: '127.0.0.1' } })
  t.false(JSON.stringify(items).includes('not-published'))
  t.like(namespace, { resource: { namespace: '/shop' } })
  t.like(several, {
    action: 'config.updated',
    change: { previousValue: { limit: 2, old: true }, newValue: { limit: 3, new: 1 } },
  })
  t.like(one, {
    raftTerm: 1,
    action: 'config.updated',
    resource: { namespace: '/shop/web', key: 'limit' },
    change: { previousValue: 1, newValue: 2, previousVersion: 1, newVersion: 2 },
  })
  t.like(created, { action: 'config.created', change: { previousVersion: 0, newVersion: 1 } })
  t.true(several.raftIndex > one.raftIndex)
  t.is((await ana('GET', 'admin/audit/shop/elsewhere')).body['items'].length, 0)
  t.is((await ana('GET', 'admin/audit/elsewhere')).status, 403)

  const status = (await root('GET', 'admin/status')).body
  t.like(status, { status: 'healthy', leader: { role: 'leading' }, raftTerm: 1, frozen: false })
})

test('the audit log has no values for compacted versions', async t => {
  const path = (): never => {
    throw new KonorError('KONOR_ENGINE_COMPACTED', 'version 1 is not kept any more')
  }
  t.deepEqual(await changedValues({ path }, { path: '/app', before: 1, after: 2, digest: 'aa' }), {})
})

test('deleting the only Namespace that protects a path from exempt keys requires force', async t => {
  const { root } = await startTestCentral(t, { closesAccess: false })
  const declared = await root(
    'POST',
    'apply',
    manifests(
      'ConfigSet /app/one { entries: { a: 1 } }',
      'ConfigSet /app/team/two { entries: { a: 1 } }',
      'Namespace /app { approvals: 1 }',
      'Namespace /app/team { approvals: 1 }',
    ),
  )
  t.is(declared.status, 202)
  const remove = (name: string) => root('DELETE', `namespaces/${encodeURIComponent(name)}`)
  t.is((await remove('/app/team')).status, 202, "the parent's rule also applies there")
  const refused = await remove('/app')
  t.like(refused, { status: 409, body: { code: 'KONOR_ENGINE_IN_USE' } })
  t.regex(
    refused.body.detail,
    /every API key could read and change the ConfigSets \/app\/one, \/app\/team\/two/,
  )
  for (const path of ['app/one', 'app/team/two']) t.is((await root('DELETE', `config/${path}/`)).status, 202)
  t.is((await remove('/app')).status, 409, 'what they held is in their history')
  t.is((await root('DELETE', `namespaces/${encodeURIComponent('/app')}?force=true`)).status, 202)
})
