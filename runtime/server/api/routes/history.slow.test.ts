import test, { type ExecutionContext } from 'ava'
import type { AuditView, JobView } from '../../../core/contract/views.ts'
import { type ApiCall, manifests, startTestCentral } from '../../../../simulations/kit/central.test.kit.ts'

const WAIT = { prefer: 'wait=20' }

async function startTeams(t: ExecutionContext) {
  const { root, person } = await startTestCentral(t)
  const [ana, bo] = [await person('ana', 'shop'), await person('bo', 'shop')]
  const apply = async (...lines: string[]): Promise<JobView> =>
    (await root('POST', 'apply', manifests(...lines), WAIT)).body
  const set = async (path: string, entries: object): Promise<JobView> =>
    (await root('PATCH', `config${path}/`, { set: entries }, WAIT)).body
  const created = await apply(
    'ConfigSet /shop/base { entries: { pool: 10 } }',
    'ConfigSet /shopping { entries: { rate: 1 } }',
    'Group shop { sets: [/shop/base], policy: eventual }',
    'Group other { sets: [/shopping], policy: eventual }',
  )
  return { root, ana, bo, apply, set, created }
}

async function jobIds(by: ApiCall, query: string): Promise<readonly string[]> {
  return (await by('GET', `jobs?${query}`)).body.items.map(({ id }: JobView) => id)
}

test('jobs and audit entries are found by the group and the path that they changed', async t => {
  const { root, set, created } = await startTeams(t)
  const own = await set('/shop/base', { pool: 25 })
  const other = await set('/shopping', { rate: 2 })
  const diff = { sets: [{ path: '/shop/base', changes: [{ key: 'pool', before: 10, after: 25 }] }] }
  for (const query of ['group=shop&since=1h', 'path=/shop', 'path=/shop/base/']) {
    t.deepEqual(await jobIds(root, query), [own.id, created.id], query)
    const { items } = (await root('GET', `jobs?${query}&diff=true`)).body
    t.like(items[0], { diff })
    t.is(items[1].diff.sets.length, 1)
  }
  const audited = async (resource: string): Promise<AuditView[]> =>
    (await root('GET', `audit?resource=${resource}&diff=true`)).body.items
  t.like(await audited('group/shop'), [{ diff }, { detail: { job: created.id } }])
  t.deepEqual(
    (await audited('configset/shopping')).map(({ detail }) => detail['job']),
    [other.id],
  )

  await root('POST', 'freeze')
  const { body: open } = await root('PUT', 'config/shopping/rate', { value: 3 })
  t.deepEqual(await jobIds(root, 'since=2999-01-01T00:00:00Z'), [open.id])
  t.regex((await root('GET', `actors/job/${open.id}`)).body.waitsFor, /^frozen since/)
  t.regex((await root('GET', 'jobs?since=1')).body.detail, /since: expected a duration/)
  t.regex((await root('GET', 'jobs?path=shop')).body.detail, /path: expected a path/)
})

test('the diff of a job counts the ConfigSets and keys that exceed its limits', async t => {
  const { root, apply, set } = await startTeams(t)
  const diffOf = async ({ id }: JobView) => (await root('GET', `jobs/${id}?diff=true`)).body.diff
  const many = Array.from({ length: 12 }, (_, at) => `ConfigSet /many/s${at} { entries: { a: 1 } }`)
  t.like(await diffOf(await apply(...many)), { moreSets: 2 })
  const large = await set('/shopping', { large: 'x'.repeat(200_000), rate: 2 })
  t.like(await diffOf(large), { sets: [{ changes: [{ key: 'rate' }], moreKeys: 1 }] })
})

test("filters, diffs and requests reveal nothing of another team's part of a job", async t => {
  const { root, ana, apply, created } = await startTeams(t)
  const changes = ['/shop/base', '/shopping'].map(path => ({ path, set: { both: 1 } }))
  const { id } = (await root('POST', 'requests', { title: 'private', changes, submit: true })).body
  const { job } = (await root('POST', `requests/${id}/publish`)).body
  await apply(
    'Namespace /shop { roles: { viewer: [shop] } }',
    'Namespace /shopping { roles: { viewer: [others] } }',
  )
  t.deepEqual(await jobIds(ana, 'path=/shop'), [job, created.id])
  t.deepEqual(await jobIds(ana, 'path=/shopping'), [])
  for (const route of ['jobs?diff=true', `jobs/${job}?diff=true`, 'audit?diff=true', 'history/shop/base']) {
    const hidden = /shopping|"rate"|private/
    const { status, body } = await ana('GET', route)
    t.is(status, 200)
    t.notRegex(JSON.stringify(body), hidden, route)
    t.regex(JSON.stringify((await root('GET', route)).body), hidden, route)
  }
  t.is((await ana('GET', 'records/3?actor=group/shop')).status, 403)
})

test('the job and the version of a published request name its author and its approver', async t => {
  const { root, ana, bo, apply } = await startTeams(t)
  await apply('Namespace /shop { approvals: 1, roles: { publisher: [shop] } }')
  const changes = [{ path: '/shop/base', set: { pool: 25 } }]
  const { id } = (await ana('POST', 'requests', { title: 'More', changes, submit: true })).body
  await bo('POST', `requests/${id}/approve`)
  const { job } = (await bo('POST', `requests/${id}/publish`)).body
  const expected = {
    by: 'key/bo',
    request: { id, title: 'More', authors: ['key/ana'], approvers: ['key/bo'] },
  }
  t.like((await ana('GET', `jobs/${job}`)).body, expected)
  t.like((await ana('GET', 'history/shop/base?key=pool')).body.items[0], expected)

  const stepsAt = async (seq: number) => (await root('GET', `records/${seq}?actor=proposal/${id}`)).body.actor
  const last = await stepsAt((await root('GET', `actors/proposal/${id}`)).body.changedSeq)
  t.like(last.steps, [
    { cause: 'request.publish by key/bo', received: ['PUBLISH'], from: 'approved', to: 'published' },
  ])
  t.like((await stepsAt(last.previousSeq)).steps, [{ from: 'pending-review', events: ['request.approved'] }])
})

test('an edit after a rollback is compared with the values that its group ran', async t => {
  const { root, ana, apply, set } = await startTeams(t)
  const diffOf = async ({ id }: JobView, by = root) => (await by('GET', `jobs/${id}?diff=true`)).body.diff
  const layered = await apply(
    'ConfigSet /top { entries: { pool: 40 } }',
    'Group shop { sets: [/shop/base, /top], policy: eventual }',
  )
  await set('/shop/base', { timeout: 3, pool: 11 })
  const { body: rollback } = await root('POST', 'groups/shop/rollback', {}, WAIT)
  const edit = await set('/shop/base', { pool: 25 })
  const overridden = [{ group: 'shop', by: ['/top'] }]
  const changes = [{ key: 'pool', op: 'changed', before: 10, after: 25 }]
  t.deepEqual((await diffOf(edit)).sets, [{ path: '/shop/base', changes, moreKeys: 0, overridden }])
  t.like((await root('GET', 'history/shop/base?changes=true')).body.items[0], { overridden })
  t.like(await diffOf(rollback), {
    groups: [{ group: 'shop', changes: [{ key: 'timeout', op: 'removed' }] }],
  })
  t.like(await diffOf(layered), { groups: [{ changes: [{ before: 10, after: 40 }] }] })

  const unlayered = await apply('Group shop { sets: [/shop/base], policy: eventual }')
  await apply(
    'Namespace /shop { roles: { viewer: [shop] } }',
    'Namespace /top { roles: { viewer: [others] } }',
  )
  for (const job of [layered, edit, unlayered]) t.notRegex(JSON.stringify(await diffOf(job, ana)), /top|40/)
})

test('the audit log of a group omits changes that reached only a group with a longer name', async t => {
  const { root, apply, set } = await startTeams(t)
  await apply('Group shop-eu { sets: [/shopping], policy: eventual }')
  const { id } = await set('/shopping', { rate: 2 })
  t.false(JSON.stringify((await root('GET', 'audit?resource=group/shop')).body).includes(id))
})

test('diffs and checks for "no effect" report that they reached their byte limits', async t => {
  const { root, apply, set } = await startTeams(t)
  await set('/large', Object.fromEntries([1, 2, 3, 4].map(at => [`k${at}`, 'x '.repeat(110_000)])))
  for (let count = 0; count < 11; count++) await set('/large', { count })
  const { items } = (await root('GET', 'jobs?path=/large&diff=true')).body
  t.like(items[0].diff, { sets: [{ changes: [{ after: 10 }] }], incomplete: undefined })
  t.deepEqual(items.at(-1).diff, { sets: [], moreSets: 1, incomplete: true })

  await apply(...[1, 2, 3, 4].map(at => `Group g${at} { sets: [/shop/base, /large], policy: eventual }`))
  await set('/shop/base', { count: 0 })
  t.like((await root('GET', 'history/shop/base?changes=true')).body.items[0], { unchecked: ['g4'] })
})
