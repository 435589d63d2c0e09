import test, { type ExecutionContext } from 'ava'
import { manifests, startTestCentral } from '../../../../../simulations/kit/central.test.kit.ts'
import { pollUntil } from '../../../../../simulations/kit/poll-until.test.kit.ts'

const JUMP = 'KONOR_ENGINE_SIZE_JUMP'
const LIMIT = { 'x-confman-max-change': '25%' }
const WAIT = { prefer: 'wait=30' }

const list = (length: number): number[] => Array.from({ length }, (_, at) => at)
const schemaOf = (schema: object): string => `Schema /schemas/edge ${JSON.stringify({ schema })}`
const setOf = (entries: object, path = '/edge/app'): string =>
  `ConfigSet ${path} ${JSON.stringify({ entries })}`
const namespace = (approvals: number): string =>
  `Namespace /edge { schema: /schemas/edge, approvals: ${approvals}, roles: { admin: [leads] } }`

async function start(t: ExecutionContext, entries: object, schema: object = { properties: { ips: LIMIT } }) {
  const central = await startTestCentral(t)
  const { root } = central
  const apply = async (lines: readonly string[], query = '') =>
    (await root('POST', `apply?${query}`, manifests(...lines), WAIT)).body
  const edit = async (body: object, query = '', path = '/edge/app') =>
    (await root('PATCH', `config${path}/?${query}`, body, { ...WAIT, 'konor-message': 'why' })).body
  const group = 'Group prod { sets: [/edge/app], policy: eventual }'
  t.like(await apply([schemaOf(schema), namespace(0), setOf(entries), group]), OK)
  return { ...central, apply, edit, set: (set: object, query?: string) => edit({ set }, query) }
}

const OK = { state: 'succeeded' }

test('the limit is inclusive, and counts from the newest version', async t => {
  const { set, edit, root } = await start(t, { ips: list(100), other: list(100) })
  for (const ips of [list(74), list(126), null, 7, ' \n']) t.is((await set({ ips })).code, JUMP)
  t.like(await edit({ remove: ['ips'] }), {
    detail:
      'ips in /edge/app shrinks from 100 elements to 0, but schema /schemas/edge has x-confman-max-change: 25%. If this is intended, add --allow-jump ips',
    details: { allowJump: ['ips'] },
  })
  t.is((await root('GET', 'config/edge/app/')).body.version, 1)
  for (const length of [75, 57]) t.like(await set({ ips: list(length), other: [1] }), OK)
  const imported = { changes: [{ path: '/edge/app', set: { ips: [1] } }] }
  t.is((await root('POST', 'import', imported)).body.code, JUMP)
  t.is((await root('POST', 'import?allowJump=ips', imported)).status, 202)
  t.is((await root('DELETE', 'config/edge/app/ips')).body.code, JUMP)
  t.is((await root('DELETE', 'config/edge/app/ips?allowJump=ips')).status, 202)
})

test('first values, mitigations and returns to a committed value are exempt', async t => {
  const { set, root } = await start(t, {})
  t.like(await set({ ips: list(100) }), OK)
  const urgent = await set({ ips: list(10) }, 'urgent=true')
  t.like(urgent, OK)
  t.like((await root('POST', `jobs/${urgent.id}/undo`, {}, WAIT)).body, OK)
  t.like(await set({ ips: list(500) }, 'allowJump=ips'), OK)
  t.like(await set({ other: 1 }), OK)
  t.is((await set({ ips: list(101) })).code, JUMP)
  t.like(await set({ ips: list(100) }), OK)
})

test('a return counts for the last ten committed versions', async t => {
  const { set } = await start(t, { ips: list(500) })
  for (let length = 100; length < 110; length++) await set({ ips: list(length) }, 'allowJump=ips')
  t.is((await set({ ips: list(500) })).code, JUMP)
  await set({ ips: [1] }, 'allowJump=ips')
  t.like(await set({ ips: list(101) }), OK)
})

test('a value that an undo removed excuses nothing', async t => {
  const { set, root } = await start(t, { ips: list(100) })
  const { id } = await set({ ips: list(10) }, 'allowJump=ips')
  t.like(await set({ other: 1 }), OK)
  t.like((await root('POST', `jobs/${id}/undo`, {}, WAIT)).body, OK)
  t.is((await set({ ips: list(10) })).code, JUMP)
  t.like(await set({ ips: list(500) }, 'allowJump=ips'), OK)
  t.like((await root('POST', 'admin/rollback', { namespace: '/edge/app' }, WAIT)).body, OK)
  t.is((await set({ ips: list(500) })).code, JUMP)
})

test('a value that was rolled back is not the reference', async t => {
  const { apply, set, root } = await start(t, { ips: list(100) })
  t.like(await set({ ips: list(500) }, 'allowJump=ips'), OK)
  await root('POST', 'groups/prod/rollback', {}, WAIT)
  t.regex((await apply([setOf({ ips: list(501) })])).detail, /grows from 100 elements to 501/)
  t.like(await apply([setOf({ ips: list(101) })]), OK)
})

test('a long text on one line counts its characters', async t => {
  const { set } = await start(t, { ips: JSON.stringify(list(100)) })
  t.regex((await set({ ips: '[]\n' })).detail, /shrinks from 291 characters to 3,/)
  t.is((await set({ ips: JSON.stringify(list(200)) })).code, JUMP)
  t.like(await set({ ips: JSON.stringify(list(110)) }), OK)
  t.like(await set({ ips: 'eu' }, 'allowJump=ips'), OK)
  t.like(await set({ ips: 'us-east' }), OK)
})

test('an empty value cannot grow, and an earlier empty value excuses nothing', async t => {
  const { set } = await start(t, { ips: [] })
  t.regex((await set({ ips: [1] })).detail, /grows from 0 elements to 1/)
  t.like(await set({ ips: list(100) }, 'allowJump=ips'), OK)
  t.is((await set({ ips: [] })).code, JUMP)
})

test('an allowed jump that was rolled back can be retried, and blocks no other edit', async t => {
  const { apply, set, root } = await start(t, { ips: list(100) })
  const files = [setOf({ ips: list(10) })]
  const job = await apply(files, 'keepEdits=true&allowJump=ips')
  t.like(job, OK)
  await root('POST', 'groups/prod/rollback', {}, WAIT)
  t.like((await root('POST', 'groups/prod/rollout/retry', {}, WAIT)).body, OK)
  await root('POST', 'groups/prod/rollback', {}, WAIT)
  t.like(await set({ other: 1 }), OK)
  t.like(await apply(files, 'keepEdits=true&skipRejected=true'), OK)
  t.like(await apply(files, `keepEdits=true&redeliver=${job.id}`), OK)
  t.deepEqual((await root('GET', 'config/edge/app/ips')).body.value, list(10))
})

test('a merge delivers an allowed jump again that no group has committed', async t => {
  const { apply, root } = await start(t, {})
  const files = (length: number): string[] => [setOf({ ips: list(length) }, '/edge/spare')]
  await apply(files(100), 'keepEdits=true')
  const { id } = await apply(files(10), 'keepEdits=true&allowJump=ips')
  t.like((await root('POST', `jobs/${id}/undo`, {}, WAIT)).body, OK)
  t.like(await apply(files(10), `keepEdits=true&redeliver=${id}`), OK)
  t.deepEqual((await root('GET', 'config/edge/spare/ips')).body.value, list(10))
})

test('a queued job and an approved request never fail on the limit', async t => {
  const { apply, root, person } = await start(t, { ips: list(100) }, {})
  await apply(['Group late { sets: [/edge/app], policy: eventual, after: { groups: [prod], soak: 1h } }'])
  const { body: job } = await root('PATCH', 'config/edge/app/', { set: { ips: list(10) } })
  await apply([namespace(1)])
  const [ana, ben] = [await person('ana', 'leads'), await person('ben', 'leads')]
  const changes = [{ path: '/edge/app', set: { ips: [1] } }]
  const { id } = (await ana('POST', 'requests', { changes, submit: true })).body
  await apply([schemaOf({ properties: { ips: LIMIT } })])
  t.regex((await ana('POST', 'requests', { changes })).body.problems[0].message, /add --allow-jump ips$/)
  await root('POST', 'groups/late/rollout/skip-wait', {}, WAIT)
  await pollUntil(
    'the queued job succeeds',
    async () => (await root('GET', `jobs/${job.id}`)).body.state === 'succeeded',
  )
  await ben('POST', `requests/${id}/approve`, {})
  t.like((await ben('POST', `requests/${id}/publish`, {})).body, { state: 'published' })
})

test('the keyword limits a nested property, and on the root the number of keys', async t => {
  const schema = {
    ...LIMIT,
    properties: { acl: { $ref: '#/$defs/acl' } },
    $defs: { acl: { properties: { deny: LIMIT } } },
  }
  const { set, edit } = await start(t, { acl: { deny: list(8), allow: list(8) }, a: 1, b: 1, c: 1 }, schema)
  t.like(await set({ acl: { deny: list(8) } }), OK)
  t.regex((await set({ acl: {} })).detail, /^acl\.deny in .* add --allow-jump acl$/)
  t.regex(
    (await edit({ remove: ['a', 'b'] })).detail,
    /^\/edge\/app shrinks from 4 keys to 2, .* --allow-jump \/edge\/app$/,
  )
  t.like(await edit({ remove: ['a', 'b'], set: { acl: {} } }, 'allowJump=acl&allowJump=/edge/app'), OK)
})

test('a sealed value has no limit', async t => {
  const { set, edit } = await start(t, { ips: list(100) })
  t.like(await edit({ set: { ips: [1] }, seal: ['ips'] }), OK)
  t.like(await set({ ips: list(50) }), OK)
  t.like(await edit({ remove: ['ips'] }), OK)
})

test("an apply follows its own Schema, and compares neither a group's merged values nor a pruned ConfigSet", async t => {
  const { apply, edit } = await start(t, { ips: list(100) }, {})
  const [limited, app] = [schemaOf({ properties: { ips: LIMIT } }), setOf({ ips: list(100) })]
  t.is((await apply([limited, setOf({ ips: [1] })])).code, JUMP)
  const layered = 'Group prod { sets: [/edge/app, /edge/eu], policy: eventual }'
  t.like(
    await apply([limited, setOf({ ips: [1] }, '/edge/eu'), setOf({ ips: list(9) }, '/edge/old'), layered]),
    OK,
  )
  t.like(await apply([app, setOf({ ips: [1] }, '/edge/eu')], 'prune=/edge'), OK)
  t.like(await edit({ set: { ips: [1] } }, '', '/edge/old'), OK)
  t.like(await apply([schemaOf({}), setOf({ ips: [1] })]), OK)
})

test('a misspelled key allows nothing, and is named', async t => {
  const { set } = await start(t, { ips: list(100) })
  t.regex(
    (await set({ ips: [] }, 'allowJump=isp')).detail,
    /--allow-jump isp names no key .* add --allow-jump ips$/,
  )
  t.deepEqual((await set({ ips: list(99) }, 'allowJump=isp')).warnings, [
    '--allow-jump isp names no key of this change',
  ])
})
