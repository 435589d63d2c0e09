import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { manifests, startTestCentral } from '../../../../simulations/kit/central.test.kit.ts'
import { runKonor } from '../../../../simulations/kit/spawn-konor.test.kit.ts'
import { PROPOSALS_PER_PERSON_MAX } from '../../../core/leader/commands/request-limits.ts'
import { tempDir } from '../../../../simulations/kit/temp-dir.test.kit.ts'

const FLAGS = 'keepEdits=true&skipRejected=true&prune=/shop'
const SCHEMA = 'Schema /shop/schema { schema: { type: object } }'

/** Starts a strict cluster in which the pipeline's two keys have this role. A publication soaks for an hour. */
async function startShop(t: ExecutionContext, role = 'publisher') {
  const central = await startTestCentral(t, {
    access: { strict: true, operators: 'ops' },
    rehearser: { run: async () => {} },
  })
  const { root, person, withKey } = central
  const roles = role === 'admin' ? 'admin: [ci, leads]' : `${role}: [ci], admin: [leads]`
  const namespace = (approvals: number): string =>
    `Namespace /shop { approvals: ${approvals}, roles: { ${roles} } }`
  const files = (entries: object, soak = '1h', approvals = 1): string[] => [
    namespace(approvals),
    `ConfigSet /shop/app ${JSON.stringify({ entries: { limit: 1, ...entries } })}`,
    'Group staging { sets: [/shop/app], policy: eventual }',
    `Group prod { sets: [/shop/app], policy: eventual, after: { groups: [staging], soak: ${soak} } }`,
    'ConfigSet /shop/spare { entries: { a: 1 } }',
  ]
  for (const approvals of [0, 1])
    t.is((await root('POST', 'apply', manifests(...files({}, '1h', approvals)))).status, 202)
  const [ci, lead] = [await person('ci-apply', 'ci'), await person('lead', 'leads')]
  const readKey = String(
    (await root('POST', 'keys', { name: 'ci-diff', teams: ['ci'], readOnly: true })).body.key,
  )
  const apply = async (lines: readonly string[], headers = {}) =>
    (
      await ci('POST', `apply?request=true&${FLAGS}`, manifests(...lines), {
        'konor-message': 'abc Ana: Raise',
        ...headers,
      })
    ).body
  const publish = async (id: string): Promise<string> => {
    await lead('POST', `requests/${id}/approve`, {})
    const { body } = await lead('POST', `requests/${id}/publish`, {})
    t.is(body.state, 'published', body.detail)
    return body.job
  }
  const home = tempDir(t)
  const konorWith = (key: string, ...words: string[]) =>
    runKonor(home, words, { env: { KONOR_URL: central.url, KONOR_API_KEY: key } })
  const konor = (...words: string[]) => konorWith(readKey, ...words)
  /** Returns the notes that the CLI prints to a new key of a team. */
  const notesFor = async (name: string, team: string) => {
    const key = String((await root('POST', 'keys', { name, teams: [team] })).body.key)
    return async (...words: string[]): Promise<string> =>
      (await runKonor(home, words, { env: { KONOR_URL: central.url, KONOR_API_KEY: key } })).err
  }
  const wait = (id: string, timeout = '60s') =>
    konor('wait', `request/${id}`, '--for=committed', '--timeout', timeout)
  const hotfix = async (set: object): Promise<void> => {
    const { body } = await lead('POST', 'requests', { changes: [{ path: '/shop/app', set }] })
    const route = `requests/${body.id}/publish?urgent=true`
    t.is((await lead('POST', route, { breakGlass: 'outage' }, { 'konor-message': 'outage' })).status, 200)
  }
  const merge = (entries: object) => apply(files(entries))
  return {
    ...central,
    ci,
    lead,
    reader: withKey(readKey),
    files,
    apply,
    merge,
    publish,
    wait,
    konor,
    konorWith,
    hotfix,
    notesFor,
  }
}

test.serial('a read-only key follows a replaced request to the job that has the message', async t => {
  const { merge, publish, wait, lead, reader, person } = await startShop(t)
  const [typo, tip] = [await merge({ limit: 4 }), await merge({ limit: 400 })]
  t.like(tip, { state: 'pending-review', title: 'abc Ana: Raise', documents: undefined })
  t.like((await lead('GET', `requests/${typo.id}`)).body, {
    state: 'withdrawn',
    successor: `request/${tip.id}`,
  })
  t.is((await wait(typo.id, '1s')).code, 7)
  t.is((await reader('GET', `requests/${tip.id}`)).status, 403)
  t.is((await (await person('other', 'bank'))('GET', `requests/${tip.id}/progress`)).status, 403)
  t.is((await lead('GET', `jobs/${await publish(tip.id)}`)).body.message, 'abc Ana: Raise')
  t.is((await merge({ limit: 400 })).kind, 'apply')
  await lead('POST', 'groups/prod/rollout/skip-wait')
  t.is((await wait(typo.id)).code, 0)
})

test.serial("an empty job withdraws only its caller's pipeline requests", async t => {
  const { merge, ci, lead, files } = await startShop(t)
  const documents = manifests(...files({ limit: 3 }).slice(1))
  const others = [
    await ci('POST', 'requests', { documents, submit: true }),
    await lead('POST', 'apply?request=true', documents),
  ]
  const [request, revert] = [await merge({ limit: 5 }), await merge({})]
  t.is((await ci('GET', `requests/${request.id}`)).body.successor, `job/${revert.id}`)
  for (const { body } of others) t.is((await lead('GET', `requests/${body.id}`)).body.state, 'pending-review')
})

test.serial('the same changes keep an approval and a rejection', async t => {
  const { merge, lead, wait } = await startShop(t)
  const { id } = await merge({ limit: 2 })
  await lead('POST', `requests/${id}/approve`, {})
  t.like(await merge({ limit: 2 }), { id, state: 'approved' })
  await lead('POST', `requests/${id}/reject`, { reason: 'too high' })
  t.like(await merge({ limit: 2 }), { id, state: 'rejected' })
  const { code, err } = await wait(id)
  t.is(code, 1)
  t.regex(err, /rejected: too high.*konor request submit/)
  const more = await merge({ limit: 2, pool: 1 })
  t.is(new Set([id, more.id, (await merge({ limit: 2 })).id]).size, 3)
})

test.serial('a repeated call returns its request, which no user can edit', async t => {
  const { apply, files, merge, lead } = await startShop(t)
  const send = () => apply(files({ limit: 2 }), { 'idempotency-key': 'one' })
  const [{ id }, tip] = [await send(), await merge({ limit: 3 })]
  t.like(await send(), { id, state: 'withdrawn' })
  const edited = await lead('PUT', `requests/${tip.id}`, {
    changes: [{ path: '/shop/app', set: { limit: 9 } }],
  })
  t.regex(edited.body.detail, /change its files/)
})

test.serial('the replacement of a stale request names the edit that it overwrites', async t => {
  const { merge, lead } = await startShop(t)
  const { id } = await merge({ limit: 2 })
  const fix = await lead('POST', 'requests', { changes: [{ path: '/shop/app', set: { limit: 0 } }] })
  await lead('POST', `requests/${fix.body.id}/publish`, { breakGlass: 'outage' })
  const next = await merge({ limit: 2 })
  t.not(next.id, id)
  t.regex(
    String((await lead('GET', `requests/${next.id}/diff`)).body.warnings),
    /overwrites the edit of limit/,
  )
})

test.serial('a revert of an unfinished job is an undo, unless it has another change', async t => {
  const { merge, apply, files, publish, lead } = await startShop(t)
  await publish((await merge({ limit: 2 })).id)
  const spare = 'ConfigSet /shop/spare { entries: { a: 2 } }'
  for (const lines of [files({ pool: 1 }), files({}, '1s'), [...files({}).slice(0, -1), spare]])
    t.is((await apply(lines)).state, 'pending-review')
  t.is((await merge({})).kind, 'apply')
  t.deepEqual((await lead('GET', 'requests?state=pending-review')).body.items, [])
  t.false((await lead('POST', 'diff', manifests(...files({})))).body.changed)
})

test.serial("an editor's revert is a request that names job undo", async t => {
  const { merge, publish } = await startShop(t, 'editor')
  const job = await publish((await merge({ limit: 2 })).id)
  const { id, warnings } = await merge({})
  t.regex(String(warnings), new RegExp(`konor job undo ${job}`))
  await publish(id)
})

test.serial('diff announces a request to both keys, and fails like the apply', async t => {
  const { ci, reader, files } = await startShop(t)
  const lines = files({ limit: 2 })
  for (const key of [ci, reader])
    t.regex(
      String((await key('POST', `diff?${FLAGS}`, manifests(...lines))).body.warnings),
      /needs a change request/,
    )
  for (const [key, route] of [
    [ci, 'diff?'],
    [reader, 'diff?'],
    [ci, 'apply?request=true&'],
  ] as const) {
    const errorOf = async (...all: string[]): Promise<string> =>
      (await key('POST', route + FLAGS, manifests(...all))).body.detail
    t.regex(await errorOf(...lines, SCHEMA), /schema \/shop\/schema.*konor apply -f/)
    t.regex(await errorOf(...lines.slice(0, -1)), /konor delete configset \/shop\/spare --wait/)
  }
  t.is((await ci('POST', 'apply', manifests(...lines))).body.code, 'KONOR_REQUEST_NEEDED')
  t.is((await reader('POST', 'apply?request=true', manifests(...lines))).status, 403)
  t.deepEqual((await ci('GET', 'requests')).body.items, [])
})

test.serial('a request carries a sealed value beside an unchanged Schema', async t => {
  const { root, apply, files, publish, lead, ci } = await startShop(t)
  const schema = 'Schema /shop/schema { schema: { properties: { token: { x-confman-encrypted: true } } } }'
  const namespace = 'Namespace /shop/app { schema: /shop/schema }'
  t.is((await root('POST', 'apply', manifests(schema, namespace))).status, 202)
  const merge = (token: string) => apply([...files({ token }), schema, namespace])
  const { id } = await merge('first-secret')
  t.is((await merge('first-secret')).id, id)
  const next = await merge('second-secret')
  t.not(next.id, id)
  t.notRegex(JSON.stringify(await lead('GET', `requests/${next.id}/diff`)), /second-secret/)
  await publish(next.id)
  t.false((await ci('POST', 'diff', manifests(...files({ token: 'second-secret' })))).body.changed)
})

test.serial('the revert of a layer is an undo, and that of a new ConfigSet names one', async t => {
  const { apply, files, merge, publish, lead } = await startShop(t, 'admin')
  const layered = (path: string) => files({}).map(line => line.replace('[/shop/app]', `[/shop/app, ${path}]`))
  await publish((await apply(layered('/shop/spare'))).id)
  t.is((await merge({})).kind, 'apply')
  const job = await publish(
    (await apply([...layered('/shop/new'), 'ConfigSet /shop/new { entries: { pool: 1 } }'])).id,
  )
  t.regex((await merge({})).detail, new RegExp(`konor job undo ${job}`))
  await lead('POST', `jobs/${job}/undo`, {}, { prefer: 'wait=20' })
  const revert = await merge({})
  t.is(revert.kind, 'apply', revert.detail)
})

test.serial('an undone value returns through a request with redeliver', async t => {
  const { ci, lead, files, merge, publish, person } = await startShop(t)
  const job = await publish((await merge({ limit: 2 })).id)
  await lead('POST', `jobs/${job}/undo`, {}, { prefer: 'wait=20' })
  const { body } = await (
    await person('ana', 'ci')
  )('POST', `apply?request=true&${FLAGS}&redeliver=${job}`, manifests(...files({ limit: 2 })))
  t.is((await merge({ limit: 2 })).kind, 'apply')
  await publish(body.id)
  t.false((await ci('POST', 'diff', manifests(...files({ limit: 2 })))).body.changed)
})

for (const isPublished of [true, false])
  test.serial(
    `Git adopts a hotfix beside a request, and ends it ${isPublished ? 'after' : 'before'} the publication`,
    async t => {
      const { merge, hotfix, publish, lead, files } = await startShop(t)
      await merge({ pool: 2 })
      await hotfix({ limit: 0 })
      const { id } = await merge({ pool: 2, limit: 0 })
      t.is((await merge({ pool: 2, limit: 0 })).id, id)
      if (isPublished) await publish(id)
      await publish((await merge({ pool: 2, limit: 1 })).id)
      t.false((await lead('POST', 'diff', manifests(...files({ pool: 2, limit: 1 })))).body.changed)
    },
  )

test.serial('a kept request adopts a hotfix that has its value', async t => {
  const { merge, hotfix, publish, lead, files } = await startShop(t)
  const { id } = await merge({ pool: 2, limit: 0 })
  await hotfix({ limit: 0 })
  for (const run of ['adopts', 'repeats']) t.is((await merge({ pool: 2, limit: 0 })).id, id, run)
  await publish((await merge({ pool: 2 })).id)
  t.false((await lead('POST', 'diff', manifests(...files({ pool: 2 })))).body.changed)
})

test.serial('the wait fails if the next job or request omits a changed path', async t => {
  const { merge, ci, wait } = await startShop(t)
  for (const a of [1, 2]) {
    const { id } = await merge({ limit: 2 })
    await ci('POST', 'apply?request=true', manifests(`ConfigSet /shop/spare { entries: { a: ${a} } }`))
    const { code, err } = await wait(id, '10s')
    t.is(code, 1)
    t.regex(err, /which omits \/shop\/app\./)
  }
})

test.serial('a rehearsal and a read-only plan accept a new key with its Schema', async t => {
  const { lead, files, konor } = await startShop(t)
  const [file, text] = [join(tempDir(t), 'shop.yaml'), manifests(...files({ pool: 1 }), SCHEMA)]
  // This check follows the preview.
  t.regex((await lead('POST', 'rehearsals', { manifests: [{ file, text }] })).body.detail, /node/)
  writeFileSync(file, text)
  const { code, err } = await konor('plan', '-f', file)
  t.is(code, 0, err)
  t.regex(err, /A request cannot change schema/)
})

const OBSTACLES: Readonly<Record<string, readonly [(lines: string[]) => string[], RegExp]>> = {
  'a prune': [lines => lines.slice(0, -1), /konor delete configset \/shop\/spare --wait/],
  'a Schema': [lines => [...lines, SCHEMA], /cannot change schema \/shop\/schema.*konor apply -f/],
  'a Namespace': [
    lines => lines.map(line => line.replace('approvals: 1', 'approvals: 2')),
    /cannot change namespace \/shop.*konor apply -f/,
  ],
}

for (const [name, [withObstacle, advice]] of Object.entries(OBSTACLES))
  test.serial(`diff prints its changes beside ${name}, names the way out and exits with 4`, async t => {
    const { root, files, konorWith, withKey } = await startShop(t)
    const [file, text] = [join(tempDir(t), 'shop.yaml'), manifests(...withObstacle(files({ limit: 4711 })))]
    writeFileSync(file, text)
    const flags = ['-f', file, '--keep-edits', '--prune', '/shop']
    for (const readOnly of [true, false]) {
      const key = String(
        (await root('POST', 'keys', { name: `k-${readOnly}`, teams: ['ci'], readOnly })).body.key,
      )
      const diff = await konorWith(key, 'diff', ...flags)
      t.is(diff.code, 4, diff.err)
      t.regex(diff.out, /4711/)
      t.regex(diff.err, advice)
      t.notRegex(diff.err, /To submit one/)

      // A client that does not know `diff` still sees the error.
      const { status, body } = await withKey(key)('POST', `diff?${FLAGS}`, text)
      t.is(status, 409)
      t.like(body, { code: 'KONOR_ENGINE_NOT_POSSIBLE', diff: { changed: true } })
      const json = await konorWith(key, 'diff', ...flags, '-o', 'json')
      t.is(json.code, 4)
      t.deepEqual(JSON.parse(json.out).sets, body.diff.sets)

      const plan = await konorWith(key, 'plan', ...flags)
      t.is(plan.code, readOnly ? 0 : 4, plan.err)
      t.regex(plan.err, advice)
    }
  })

test.serial('a diff also survives the limit of open requests', async t => {
  const { ci, files } = await startShop(t)
  for (let n = 0; n < PROPOSALS_PER_PERSON_MAX; n++)
    await ci('POST', 'requests', { changes: [{ path: '/shop/spare', set: { n } }] })
  const { body } = await ci('POST', `diff?${FLAGS}`, manifests(...files({ limit: 4711 })))
  t.like(body, { code: 'KONOR_ENGINE_QUEUE_FULL', diff: { changed: true } })
})

test.serial('an obstacle comes with no diff that its caller may not view', async t => {
  const { ci, reader, person, files } = await startShop(t)
  const outsider = await person('other', 'bank')
  const denied = await outsider('POST', `diff?${FLAGS}`, manifests(...files({ limit: 2 }), SCHEMA))
  t.like(denied, { status: 403, body: { diff: undefined } })
  const notify = 'approvals: 1, notify: [{ url: "https://hooks.example/a" }]'
  const text = manifests(...files({ limit: 2 }).map(line => line.replace('approvals: 1', notify)))
  for (const key of [ci, reader])
    t.like((await key('POST', `diff?${FLAGS}`, text)).body, {
      code: 'KONOR_ENGINE_NOT_POSSIBLE',
      diff: undefined,
    })
})

test.serial("the pipeline's redelivery lasts while the files have its values", async t => {
  const { ci, lead, files, merge, publish } = await startShop(t)
  const job = await publish((await merge({ limit: 2, pool: 2 })).id)
  await lead('POST', `jobs/${job}/undo`, {}, { prefer: 'wait=20' })
  const redeliver = async (pool: number): Promise<string> =>
    (
      await ci(
        'POST',
        `apply?request=true&${FLAGS}&redeliver=${job}`,
        manifests(...files({ limit: 2, pool })),
      )
    ).body.id
  await redeliver(3)
  t.is((await merge({ limit: 2, pool: 2 })).kind, 'apply')
  for (const pool of [2, 3]) t.is(await redeliver(pool), (await merge({ limit: 2, pool })).id)
  const tip = { limit: 2, pool: 3, color: 'red' }
  t.is((await ci('POST', `diff?${FLAGS}`, manifests(...files(tip)))).status, 200)
  await publish((await merge(tip)).id)
  t.false((await ci('POST', 'diff', manifests(...files(tip)))).body.changed)
})

test.serial('the advice for a denied apply keeps its flags', async t => {
  const { ci, files } = await startShop(t)
  const { body } = await ci('POST', `apply?${FLAGS}`, manifests(...files({ limit: 2 })))
  t.regex(body.detail, /konor apply --request with the same files and flags/)
})

test.serial('the advice for a direct change names its role', async t => {
  const { apply, files } = await startShop(t)
  t.regex((await apply([...files({ limit: 2 }), SCHEMA])).detail, /As an admin/)
  for (const lines of [files({ limit: 2 }, '1h', 0), [...files({ limit: 2 }), 'Team qa { members: [ana] }']])
    t.regex((await apply(lines)).detail, /As an operator/)
})

test.serial('the advice for a revert works if an undo needs approval', async t => {
  const { root, ci, apply, files, merge, publish } = await startShop(t)
  const job = await publish((await merge({ limit: 2 })).id)
  const lines = files({}).map(line => line.replace('approvals: 1', 'approvals: 1, rollback: approval'))
  await root('POST', 'apply', manifests(...lines.slice(0, 1)))
  const { id, warnings } = await apply(lines)
  t.regex(String(warnings), new RegExp(`runs: konor job cancel ${job}`))
  t.true((await ci('POST', `jobs/${job}/cancel`, {})).status < 300)
  await publish(id)
})

test.serial('the advice for a refused publication names the next command', async t => {
  const { root, lead, files, merge } = await startShop(t)
  const { id } = await merge({ limit: 2 })
  const help = async (): Promise<string> => (await lead('POST', `requests/${id}/publish`, {})).body.help
  t.regex(await help(), new RegExp(`konor request show ${id}`))
  await lead('POST', `requests/${id}/approve`, {})
  await root('POST', 'apply', manifests(...files({}, '1h', 2).slice(0, 1)))
  t.regex(await help(), new RegExp(`konor request show ${id}`))
  await lead('POST', `requests/${id}/reject`, { reason: 'too high' })
  t.regex(await help(), new RegExp(`konor request submit ${id}`))
})

test.serial('only readers of a request see why it is stale', async t => {
  const { merge, hotfix, lead, reader } = await startShop(t)
  const { id } = await merge({ limit: 2 })
  await hotfix({ limit: 0 })
  await lead('POST', `requests/${id}/approve`, {})
  t.regex((await lead('GET', `requests/${id}/progress`)).body.reason, /another job/)
  t.deepEqual((await reader('GET', `requests/${id}/progress`)).body, { id, state: 'stale' })
})

test.serial('a successor names a rejection while it has the rejected value', async t => {
  const { merge, lead } = await startShop(t)
  const { id } = await merge({ limit: 300 })
  await lead('POST', `requests/${id}/reject`, { reason: 'too high' })
  const review = async (entries: object): Promise<string> =>
    String((await lead('GET', `requests/${(await merge(entries)).id}/diff`)).body.warnings)
  for (const pool of [1, 2])
    t.regex(await review({ limit: 300, pool }), new RegExp(`limit in /shop/app.*${id}.*rejected: "too high"`))
  t.notRegex(await review({ limit: 30, pool: 2 }), /rejected/)
})

test.serial('a successor that fails names the commits whose changes it has', async t => {
  const { apply, files, publish, lead, wait } = await startShop(t)
  const commit = (title: string, entries: object) => apply(files(entries), { 'konor-message': title })
  await commit('Raise', { limit: 2 })
  await commit('Typo', { limit: 2, pool: 99 })
  const { id } = await commit('Pool', { limit: 2, pool: 9 })
  await lead('POST', `jobs/${await publish(id)}/cancel`, {})
  t.regex((await wait(id)).err, /\("Pool", "Raise"\)/)
})

test.serial('a successor that reverts a request is what committed', async t => {
  const { merge, wait } = await startShop(t)
  const [request, revert] = [await merge({ limit: 2 }), await merge({})]
  t.like(await wait(request.id), { code: 0, out: `job/${revert.id} committed\n` })
})

test.serial('the CLI reports a kept rejection', async t => {
  const { files, lead, notesFor } = await startShop(t)
  const [notes, file] = [await notesFor('ana', 'ci'), join(tempDir(t), 'shop.yaml')]
  writeFileSync(file, manifests(...files({ limit: 2 })))
  await notes('apply', '--request', '-f', file)
  const [{ id }] = (await lead('GET', 'requests')).body.items
  await lead('POST', `requests/${id}/reject`, { reason: 'too high' })
  t.regex(await notes('apply', '--request', '-f', file), /was rejected: too high/)
})

test.serial('the CLI offers no approval for a request without a plan', async t => {
  const { root, merge, notesFor } = await startShop(t)
  const { id } = await merge({ limit: 300 })
  const schema = 'Schema /shop/schema { schema: { properties: { limit: { type: integer, maximum: 9 } } } }'
  await root('POST', 'apply', manifests(schema, 'Namespace /shop/app { schema: /shop/schema }'))
  const notes = await (await notesFor('bo', 'leads'))('request', 'show', id)
  t.regex(notes, /cannot be published now.*rerun the pipeline/s)
  t.notRegex(notes, /request approve/)
})

test("under strict access, a read-only key previews a new Group or Policy of its team's Namespace only", async t => {
  const { root, withNewKey } = await startTestCentral(t, { access: { strict: true, operators: 'ops' } })
  const teams = ['shop', 'bank'].flatMap(name => [
    `Namespace /${name} { roles: { admin: [${name}] } }`,
    `ConfigSet /${name}/app { entries: { pin: ${name}-value } }`,
    `Group ${name}@/${name} { sets: [/${name}/app], policy: eventual }`,
  ])
  t.is((await root('POST', 'apply', manifests(...teams))).status, 202)
  const reader = await withNewKey({ name: 'ci-diff', teams: ['shop'], readOnly: true })
  const diff = (line: string) => reader('POST', 'diff', manifests(line))
  t.is((await diff('Group new@/shop { sets: [/shop/app], policy: eventual }')).status, 200)
  t.is((await diff('Policy new@/shop { uses: guarded }')).status, 200)
  t.is((await diff('Group new { sets: [/shop/app], policy: eventual }')).status, 200)
  t.is((await diff('Group new { sets: [/shop/app, /bank/app], policy: eventual }')).status, 403)
  t.is((await diff('Group bank { sets: [/shop/app], policy: eventual }')).status, 403)
  t.is((await diff('Policy new { uses: guarded }')).status, 403)
  t.is((await diff('Group new@/bank { sets: [/shop/app], policy: eventual }')).status, 403)
  t.is((await diff('Group bank@/shop { sets: [/shop/app], policy: eventual }')).status, 403)
  for (const path of ['/bank/app', '/bank/none'])
    t.is((await diff(`Group new@/shop { sets: [${path}], policy: eventual }`)).status, 403)
})

test('a change request cannot store the mark that ignores requests', async t => {
  const { ci, files } = await startShop(t)
  const { body } = await ci(
    'POST',
    'apply?request=true&ignoreRequests=true',
    manifests(...files({ limit: 2 })),
  )
  t.regex(body.detail, /cannot store --ignore-requests/)
})

test.serial('a pipeline and its reviewer see a jump in size', async t => {
  const { merge, lead, publish } = await startShop(t)
  await publish((await merge({ hosts: 'host\n'.repeat(30) })).id)
  const { id, warnings } = await merge({ hosts: 'host\n' })
  for (const found of [warnings, (await lead('GET', `requests/${id}/diff`)).body.warnings])
    t.regex(String(found), /hosts shrinks from 30 lines to 1/)
})
