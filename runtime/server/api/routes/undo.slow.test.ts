import test, { type ExecutionContext } from 'ava'
import { type ApiCall, manifests, startTestCentral } from '../../../../simulations/kit/central.test.kit.ts'

const WAIT = { prefer: 'wait=20' }
const REASON = { ...WAIT, 'konor-message': 'incident' }

/** Two teams layer `/base`. The shop's user may change it, and cannot read the bank's own ConfigSet. */
async function startShop(t: ExecutionContext) {
  const central = await startTestCentral(t)
  const declared = manifests(
    'Namespace /base { approvals: 0, roles: { publisher: [shop] } }',
    'Namespace /shop { approvals: 0, roles: { admin: [shop] } }',
    'Namespace /bank { approvals: 0 }',
    'ConfigSet /base { entries: { pool: 10, region: eu } }',
    'ConfigSet /bank/app { entries: { rate: 1 } }',
    'Group shop@/shop { sets: [/base], policy: eventual }',
    'Group bank@/bank { sets: [/base, /bank/app], policy: eventual }',
  )
  const applied = await central.root('POST', 'apply', declared, WAIT)
  t.is(applied.status, 200, JSON.stringify(applied.body))
  return central
}

async function set(call: ApiCall, entries: object, more: object = {}): Promise<string> {
  return (await call('PATCH', 'config/base/', { set: entries, ...more }, WAIT)).body.id
}

async function valuesOf(call: ApiCall): Promise<unknown> {
  return (await call('GET', 'groups/shop/effective')).body.entries
}

test('an undo restores its own keys once, and a later change of the same key is a conflict', async t => {
  const { root } = await startShop(t)
  const bad = await set(root, { pool: 666 })
  const other = await set(root, { region: 'us' })
  const later = await set(root, { region: 'asia' })

  const undo = await root('POST', `jobs/${bad}/undo`, undefined, WAIT)
  t.like(undo, { status: 200, body: { state: 'succeeded', undoes: bad } })
  t.deepEqual(await valuesOf(root), { pool: 10, region: 'asia' })
  t.like(await root('POST', `jobs/${bad}/undo`), { status: 202, body: { id: undo.body.id } })
  for (const query of ['', '?dryRun=true'])
    t.like(await root('POST', `jobs/${other}/undo${query}`), {
      status: 409,
      body: { details: { job: later } },
    })
})

test('a dry run changes nothing, and shows neither sealed values nor hidden groups', async t => {
  const { root, person } = await startShop(t)
  const bad = await set(root, { pool: 666, token: 'old-secret' }, { seal: ['token'] })
  const shop = await person('sam', 'shop')
  const jobs = (await root('GET', 'jobs')).body.items.length
  const writes = [
    ['POST', `jobs/${bad}/undo?dryRun=true`, undefined],
    ['POST', 'admin/rollback?dryRun=true', { namespace: '/base', version: 1 }],
    ['PATCH', 'config/base/?dryRun=true', { set: { pool: 10, token: 'new-secret' } }],
  ] as const
  for (const [method, path, body] of writes)
    for (const [call, groups] of [
      [root, ['bank', 'shop']],
      [shop, ['shop']],
    ] as const) {
      const { status, body: preview } = await call(method, path, body)
      t.is(status, 200, `${path}: ${JSON.stringify(preview)}`)
      t.deepEqual(preview.diff.groups.map(({ group }: { group: string }) => group).sort(), groups, path)
      t.like(preview.diff.groups[0].changes[0], { key: 'pool', before: 666, after: 10 }, path)
      t.notRegex(JSON.stringify(preview), /-secret/, path)
    }
  t.is((await root('GET', 'jobs')).body.items.length, jobs)
})

test('a user who cannot read every group of a replaced job still gets its note', async t => {
  const { root, person } = await startShop(t)
  const shop = await person('sam', 'shop')
  // Without an owner, the group is listed for the shop through `/base`. Its other layer stays hidden.
  await root('POST', 'apply', manifests('Group bank { sets: [/base, /bank/app], policy: eventual }'), WAIT)
  await root('POST', 'freeze')
  const { id } = (await shop('PUT', 'config/base/pool', { value: 666 })).body
  const later = (await shop('PUT', 'config/base/pool', { value: 12 })).body.id
  t.regex((await shop('GET', `jobs/${id}`)).body.note, new RegExp(`^job ${later} replaced a value`))
})

test('a restore with If-Match does not discard a version that the caller has not seen', async t => {
  const { root } = await startShop(t)
  await set(root, { pool: 666 })
  await set(root, { region: 'us' })
  const restore = (seen: number) =>
    root('POST', 'admin/rollback', { namespace: '/base', version: 1 }, { ...WAIT, 'if-match': `"${seen}"` })
  t.is((await restore(2)).status, 412)
  t.is((await restore(3)).status, 200)
})

test('every urgent write needs a message, and passes a freeze', async t => {
  const { root } = await startShop(t)
  await root('POST', 'freeze')
  const writes = [
    ['PUT', 'config/base/pool?urgent=true', { value: 11 }],
    ['PATCH', 'config/base/?urgent=true', { set: { pool: 12 } }],
    ['DELETE', 'config/base/region?urgent=true', undefined],
    ['POST', 'apply?urgent=true', manifests('ConfigSet /base { entries: { pool: 13 } }')],
    ['DELETE', 'config/bank/app/?force=true&urgent=true', undefined],
  ] as const
  for (const [method, path, body] of writes) {
    t.is((await root(method, path, body)).body.code, 'KONOR_ENGINE_INVALID', path)
    t.like(await root(method, path, body, REASON), { status: 200, body: { urgent: true } }, path)
  }
  const changes = [{ path: '/base', set: { pool: 14 } }]
  const { id } = (await root('POST', 'requests', { changes, submit: true })).body
  const published = await root('POST', `requests/${id}/publish?urgent=true`, undefined, REASON)
  t.like((await root('GET', `jobs/${published.body.job}`)).body, { urgent: true })
})
