import test from 'ava'
import { type TestResponse, manifests, startTestCentral } from '../../../simulations/kit/central.test.kit.ts'

const STRICT = 'Schema /rules { schema: { properties: { limit: { type: integer, minimum: 1 } } } }'
/** Commits before any node has the value. */
const EARLY_COMMIT_POLICY = `{ initial: first, states: { first: { entry: [commit], type: final } } }`

/** The caller, the case, the expected error code and the manifests. */
const REFUSED: readonly (readonly [who: string, what: string, code: string, ...lines: string[]])[] = [
  ['root', 'a value against its schema', 'KONOR_ENGINE_INVALID', 'ConfigSet /open { entries: { limit: 0 } }'],
  [
    'root',
    'a value against a schema that comes with it',
    'KONOR_ENGINE_INVALID',
    'Schema /rules { schema: { required: [owner] } }',
    'ConfigSet /open { entries: { limit: 7 } }',
  ],
  ['root', 'a schema that is not there', 'KONOR_ENGINE_INVALID', 'Namespace /new { schema: /none }'],
  [
    'root',
    'a policy that is not there',
    'KONOR_PLAN_POLICY_UNKNOWN',
    'Group new { sets: [/open], policy: none }',
  ],
  [
    'root',
    'a ConfigSet that is not there',
    'KONOR_PLAN_SET_UNKNOWN',
    'Group new { sets: [/none], policy: eventual }',
  ],
  [
    'root',
    'a policy that breaks a promise',
    'KONOR_POLICY_REFUTED',
    `Policy hasty { machine: ${EARLY_COMMIT_POLICY} }`,
  ],
  [
    'root',
    'a spec that no kind has',
    'KONOR_MANIFEST_INVALID',
    'Group new { sets: [/open], polcy: eventual }',
  ],
  [
    'root',
    'an address that nobody knows in full',
    'KONOR_ENGINE_INVALID',
    "Namespace /new { notify: [{ url: 'https://hooks.example/…' }] }",
  ],
  [
    'vic',
    'a path that they may only read',
    'KONOR_ENGINE_DENIED',
    'ConfigSet /open { entries: { limit: 7 } }',
  ],
  [
    'ana',
    'a path that is kept from them',
    'KONOR_ENGINE_DENIED',
    'ConfigSet /closed { entries: { pin: 1 } }',
  ],
  ['ana', 'a Check', 'KONOR_ENGINE_DENIED', 'Check healthy { all: [{ url: smoke }] }'],
  ['ana', 'a team', 'KONOR_ENGINE_DENIED', 'Team leads { members: [ana] }'],
  [
    'ana',
    'a policy that a group of others uses',
    'KONOR_ENGINE_DENIED',
    'Policy late@/open { uses: eventual, with: { floor: 2 } }',
  ],
  [
    'ana',
    'a value that others have to agree to',
    'KONOR_REQUEST_NEEDED',
    'ConfigSet /agreed { entries: { limit: 7 } }',
  ],
]

/** A change request can make these changes, so `diff` and `plan` show them. */
const REQUESTED = ['a policy that a group of others uses', 'a value that others have to agree to']

test('dry run, diff and plan fail with the same error as the apply', async t => {
  const { root, person, withNewKey } = await startTestCentral(t)
  const people = { root, ana: await person('ana', 'devs'), vic: await person('vic') }
  const reader = await withNewKey({ name: 'eye', readOnly: true })
  const declared = await root(
    'POST',
    'apply',
    manifests(
      STRICT,
      'ConfigSet /open { entries: { limit: 5 } }',
      'ConfigSet /agreed { entries: { limit: 5 } }',
      'ConfigSet /closed { entries: { pin: 7 } }',
      'Namespace /open { approvals: 0, schema: /rules, roles: { viewer: [everyone], editor: [devs] } }',
      'Namespace /agreed { approvals: 1, roles: { editor: [devs] } }',
      'Namespace /closed { roles: { viewer: [leads] } }',
      'Policy late@/open { uses: eventual, with: { floor: 1 } }',
      'Group web { sets: [/open, /closed], policy: late }',
    ),
    { prefer: 'wait=5' },
  )
  t.like(declared, { status: 200, body: { state: 'succeeded' } })
  const said = ({ status, body }: TestResponse) => {
    const { traceId: _, instance: __, ...rest } = body
    return { status, ...rest }
  }
  for (const [who, what, code, ...lines] of REFUSED) {
    const ask = people[who as keyof typeof people]
    const text = manifests(...lines)
    const dry = [await ask('POST', 'diff', text), await ask('POST', 'plan', text)]
    const real = said(await ask('POST', 'apply', text))
    t.is(real.code, code, `${what}: ${JSON.stringify(real)}`)
    t.deepEqual(said(await ask('POST', 'apply?dryRun=true', text)), real, what)
    const requested = said(await ask('POST', 'apply?request=true', text))
    if (REQUESTED.includes(what))
      t.deepEqual(
        [requested, ...dry].map(one => one.status),
        [201, 200, 200],
        what,
      )
    else for (const one of [requested, ...dry.map(said)]) t.deepEqual(one, real, what)
  }
  const fine = manifests('ConfigSet /open { entries: { limit: 7 } }')
  const other = `plan=${'0'.repeat(64)}`
  const moved = said(await root('POST', `apply?dryRun=true&${other}`, fine))
  t.deepEqual(moved, said(await root('POST', `apply?${other}`, fine)))
  t.is(moved.code, 'KONOR_ENGINE_PLAN_MOVED')
  t.like(await reader('POST', 'apply?dryRun=true', fine), {
    status: 403,
    body: { code: 'KONOR_ENGINE_DENIED' },
  })
  t.like(
    await reader('POST', 'diff', fine),
    { status: 200, body: { changed: true } },
    'a viewer may request a dry run',
  )
})
