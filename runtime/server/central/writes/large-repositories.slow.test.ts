import test, { type ExecutionContext } from 'ava'
import { manifests, startTestCentral } from '../../../../simulations/kit/central.test.kit.ts'
import { SOURCES_MEDIA_TYPE } from '../../../core/contract/rest-terms.ts'
import { DOCUMENTS_MAX } from '../../../core/manifest/manifest-bounds.ts'

const APPLY = 'apply?keepEdits=true&skipRejected=true'
const sets = (from: number, to: number, value = 1): string[] =>
  Array.from(
    { length: to - from },
    (_, index) => `ConfigSet /co/s${from + index} { entries: { n: ${value} } }`,
  )
const schema = (maximum: number): string =>
  `Schema /shop/schema { schema: { properties: { limit: { maximum: ${maximum} } } } }`
const shop = (approvals = 0): string[] => [
  schema(10),
  `Namespace /shop { approvals: ${approvals}, schema: /shop/schema, roles: { admin: [shop] } }`,
  'ConfigSet /shop/app { entries: { limit: 5 } }',
  'Group app@/shop { sets: [/shop/app], policy: eventual }',
]

async function start(t: ExecutionContext, ...jobs: string[][]) {
  const central = await startTestCentral(t)
  for (const lines of jobs) t.is((await central.root('POST', 'apply', manifests(...lines))).status, 202)
  return central
}

test('unchanged documents count toward no limit, and the diff still lists them in order', async t => {
  const count = DOCUMENTS_MAX + 1
  const { root } = await start(t, sets(0, 600), sets(600, count))
  const merge = manifests(...sets(0, 7), ...sets(7, 8, 2), ...sets(8, count))
  const { body: preview } = await root('POST', `${APPLY}&dryRun=true`, merge)
  t.deepEqual(
    preview.diff.sets.map(({ path, changes }: { path: string; changes: [] }) => [path, changes.length]),
    Array.from({ length: count }, (_, index) => [`/co/s${index}`, Number(index === 7)]),
  )
  const { body: job } = await root('POST', APPLY, merge)
  t.like((await root('GET', `jobs/${job.id}`)).body, { summary: '/co/s7: set n' })
  const { body } = await root('POST', APPLY, manifests(...sets(0, count, 3)))
  t.like(body, { code: 'KONOR_MANIFEST_TOO_LARGE' })
  t.regex(body.detail, /more than 1000 new or changed documents/)
})

test('an unchanged ConfigSet needs the viewer role, and a stricter Schema still checks it', async t => {
  const { person } = await start(t, shop())
  const [team, stranger] = [await person('ci', 'shop'), await person('other', 'search')]
  t.is((await stranger('POST', APPLY, manifests(...shop()))).status, 403)
  const { body } = await team('POST', APPLY, manifests(schema(3), ...shop().slice(1)))
  t.regex(body.warnings.join('\n'), /do not match schema \/shop\/schema: \/shop\/app \(limit\)/)
})

test('the wait for a merge covers the values of its unchanged documents', async t => {
  const { root } = await start(t, shop())
  const { body: job } = await root('POST', APPLY, manifests(...shop()))
  const submission = async () => (await root('GET', `jobs/${job.id}/submission`)).body
  t.like(await submission(), { state: 'committed', kept: { length: 0 } })
  await root('PUT', 'config/shop/app/limit', { value: 6 })
  t.regex(JSON.stringify(await submission()), /\/shop\/app.*limit/)
})

test('a request stores only the files that change something', async t => {
  const lines = [...shop(1), 'ConfigSet /shop/other { entries: { limit: 1 } }']
  const search = 'Namespace /co { approvals: 0, roles: { editor: [search] } }'
  const { person } = await start(t, lines.with(1, shop()[1] ?? ''), [...shop(1), search])
  const team = await person('ci', 'shop')
  const changed = lines.with(2, 'ConfigSet /shop/app { entries: { limit: 6 } }')
  const { body } = await team('POST', 'requests', { documents: manifests(...changed) })
  t.deepEqual(body.problems, [])
  t.notRegex(body.documents, /Schema|Namespace/)
  const stricter = await team('POST', 'requests', { documents: manifests(...changed.with(0, schema(9))) })
  t.regex(stricter.body.problems[0].message, /apply other kinds directly/)
  const stranger = await person('other', 'search')
  const guess = await stranger('POST', 'requests', { documents: manifests(schema(10), ...sets(0, 1)) })
  t.regex(
    JSON.stringify(guess.body),
    /apply other kinds directly/,
    'a correct guess of a hidden Schema looks like a wrong one',
  )
})

test('an apply does not end a kill switch that overtakes it', async t => {
  const { control, root } = await start(t, shop(), sets(0, 200))
  const sources = [{ file: 'all.yaml', text: manifests(...shop(), ...sets(0, 200, 2)) }]
  const caller = { principal: 'admin', scopes: ['admin'], message: 'incident' }
  const plain = control.apply(sources, {}, caller)
  const killed = control.changeEntries(
    { path: '/shop/app', set: { limit: 0 }, remove: [], urgent: true },
    caller,
  )
  await t.throwsAsync(plain, { message: /changed limit in \/shop\/app after this write began/ })
  await killed
  t.like((await root('GET', 'config/shop/app/limit')).body, { value: 0 })
  await control.apply(sources, {}, caller)
  t.like((await root('GET', 'config/shop/app/limit')).body, { value: 5 })
})

test('a Policy may continue with one that a large submission declares much later', async t => {
  const first = 'Policy a { uses: canary, with: { then: b } }'
  const { root } = await start(t, [first, 'Policy b { uses: gradual }'])
  const chain = [first, 'Policy b { uses: canary, with: { then: c } }']
  const all = manifests(...chain, ...sets(0, 60), 'Policy c { uses: gradual }')
  t.is((await root('POST', 'apply', all)).status, 202)
})

test('a large body of files is applied once for its idempotency key, and another body is refused', async t => {
  const { root, url, rootKey } = await start(t)
  const padding = { file: 'notes.yaml', text: `#${' '.repeat(999)}\n`.repeat(1_100) }
  const merge = async (value: number, key: string) => {
    const sources = [padding, { file: 'sets.yaml', text: manifests(...sets(0, 1, value)) }]
    const headers = { 'content-type': SOURCES_MEDIA_TYPE, 'idempotency-key': key, 'x-api-key': rootKey }
    const body = JSON.stringify({ sources })
    return (await fetch(`${url}/api/v1/${APPLY}`, { method: 'POST', headers, body })).json()
  }
  const { id } = (await merge(1, 'one')) as { id: string }
  t.like(await merge(1, 'one'), { id, kind: 'apply' })
  t.like(await merge(2, 'one'), { code: 'KONOR_ENGINE_IDEMPOTENCY_REUSED' })
  await merge(2, 'two')
  t.like((await root('GET', 'config/co/s0/n')).body, { value: 2 })
})
