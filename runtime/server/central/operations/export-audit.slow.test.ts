import test from 'ava'
import { manifests, startTestCentral } from '../../../../simulations/kit/central.test.kit.ts'
import type { AuditLine } from '../../../lib/ports/audit-log.ts'

const SECRET = 'correct-horse'

test('the audit log has every audit entry, denial, preview and secret read, and no secret', async t => {
  const lines: AuditLine[] = []
  const { root, person, withKey } = await startTestCentral(t, {
    auditLog: { write: (_, line) => void lines.push(line) },
  })
  const set = `ConfigSet /bank/app { entries: { pin: ${SECRET} } }`
  const declared = manifests(
    'Schema /bank/schema { schema: { properties: { pin: { x-confman-encrypted: true } } } }',
    'Namespace /bank { approvals: 0, schema: /bank/schema, roles: { admin: [bank] } }',
    set,
  )
  await root('POST', 'apply', declared)
  const [ana, stranger] = [await person('ana', 'bank'), await person('stranger')]
  t.is((await ana('GET', 'config/bank/app/pin?reveal=true')).body.value, SECRET)
  for (const route of ['diff', 'apply?dryRun=true']) await ana('POST', route, manifests(set))
  await stranger('GET', 'config/bank/app/')
  await withKey(SECRET)('GET', `groups?search=${SECRET}`)

  const ofType = (type: string) => lines.filter(line => line.type === type)
  t.like(ofType('secret-read'), [
    { actor: 'key/ana', resource: 'configset/bank/app', detail: { keys: ['pin'] } },
  ])
  t.like(ofType('preview'), [{ actor: 'key/ana', path: '/api/v1/diff' }, { path: '/api/v1/apply' }])
  t.like(ofType('denied'), [
    { actor: 'key/stranger', status: 403, path: '/api/v1/config/bank/app/' },
    { actor: null, status: 401, path: '/api/v1/groups' },
  ])
  const { items } = (await root('GET', 'audit')).body as {
    readonly items: readonly { readonly id: string }[]
  }
  t.deepEqual(
    lines.flatMap(({ id }) => id ?? []),
    items.map(({ id }) => id).toReversed(),
  )
  t.false(JSON.stringify(lines).includes(SECRET))
})
