import test from 'ava'
import * as fc from 'fast-check'
import { manifests } from '../../../simulations/kit/central.test.kit.ts'
import { type Member, rolesOf, scriptOffer, twoTeams } from './two-teams.test.kit.ts'

const IS_FULL = process.env['KONOR_TEST'] === 'full'
const SEEDS = IS_FULL ? [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12] : [1, 2]
const COMMANDS = IS_FULL ? 1_000 : 400

/** Appears in every string that only the bank's members may read. */
const SECRET = 'known-to-the-bank'

/**
 * Both teams have the same resources, so a command that is allowed for one team's name is also tried with the other's.
 */
function resourcesOf(team: string, text: string): readonly string[] {
  return [
    `ConfigSet /${team}/app { entries: { note: ${text} } }`,
    `ConfigSet /${team}/runners { entries: {} }`,
    `Schema /${team}/schema { schema: { description: ${text}, required: [${text}] } }`,
    `Rule /${team}/rule { expression: "false", message: ${text} }`,
    `Check ${team}-check@/${team} { all: [{ prometheus: ${text}, max: 1 }] }`,
    `Policy ${team}-owned@/${team} { uses: gradual, with: { checks: [${team}-check] } }`,
    `Policy ${team}-unowned { uses: eventual }`,
    `Group ${team}-app { sets: [/${team}/app], policy: ${team}-unowned }`,
    `Group ${team}-owned@/${team} { sets: [/${team}/app], policy: eventual }`,
    `Group ${team}-runners { sets: [/${team}/runners], policy: eventual }`,
    `Source ${team}-git@/${team} { url: /nowhere/${text}, target: true }`,
    scriptOffer(
      `${team}-offer@/${team}`,
      `runners: ${team}-runners`,
      `about: ${text}, for: [${team}-editor]`,
    ),
  ]
}

const { constantFrom: oneOf, integer, oneof, record, tuple } = fc
const team = oneOf('shop', 'shop', 'bank')
const named = (...kinds: readonly string[]) => tuple(team, oneOf(...kinds)).map(parts => parts.join('-'))
const below = (...names: readonly string[]) =>
  tuple(team, oneOf(...names)).map(parts => `/${parts.join('/')}`)
const path = oneof({ weight: 4, arbitrary: below('app', 'runners', 'new') }, oneOf('/open'))
const group = oneof({ weight: 4, arbitrary: named('app', 'owned', 'runners') }, oneOf('spare'))
const policy = named('owned', 'unowned')
const owner = oneOf('', '@/shop', '@/shop', '@/bank')
const number = integer({ min: 1, max: 9 })

/** A template tag that fills its placeholders from arbitraries. */
function drawn(texts: TemplateStringsArray, ...holes: readonly fc.Arbitrary<string | number>[]) {
  return tuple(...holes).map(values => String.raw(texts, ...values))
}

const document = oneof(
  drawn`ConfigSet ${path} { entries: { n: ${number} } }`,
  drawn`Group ${group}${owner} { sets: [${path}], policy: ${oneof(policy, oneOf('eventual'))} }`,
  drawn`Group ${group}${owner} { sets: [/shop/app], policy: eventual, nodes: { a: b }, nodesOf: /${team} }`,
  drawn`Policy ${policy}${owner} { uses: gradual, with: { bake: ${number}s, checks: [${named('check')}] } }`,
  drawn`Policy ${policy}${owner} { uses: canary, with: { then: ${policy} } }`,
  drawn`Check ${named('check')}${owner} { all: [{ metric: errors, max: ${number} }] }`,
  drawn`Namespace ${below('new', 'app')} { rules: [${below('rule')}] }`,
  drawn`Namespace ${below('new', 'app')} { schema: ${below('schema')} }`,
  drawn`Rule ${below('rule')} { expression: "true", message: m${number} }`,
  drawn`Schema ${below('schema')} { schema: { maxProperties: ${number} } }`,
  drawn`Team ${named('admin')} { members: [shop-admin] }`,
  drawn`Source ${named('git')}${owner} { url: /nowhere/plain, target: true }`,
  drawn`Deployment ${below('new/db')} { uses: ${named('offer')}, for: [${group}] }`,
  tuple(named('offer'), owner, group).map(([name, at, runners]) =>
    scriptOffer(name + at, `runners: ${runners}`),
  ),
)
const documents = fc.array(document, { minLength: 1, maxLength: 2 }).map(lines => manifests(...lines))
const resource = oneof(
  drawn`config${path}/`,
  drawn`groups/${group}`,
  drawn`policies/${policy}`,
  drawn`checks/${named('check')}`,
  drawn`offers/${named('offer')}`,
  drawn`sources/${named('git')}`,
  oneof(
    drawn`rules/%2F${team}%2Frule`,
    drawn`schemas/%2F${team}%2Fschema`,
    drawn`namespaces/%2F${team}%2Fnew`,
  ),
)
const call = (
  method: string,
  route: fc.Arbitrary<string>,
  body: fc.Arbitrary<unknown> = fc.constant(undefined),
) => record({ method: fc.constant(method), route, body })

/** `{request}` is a placeholder for the newest change request. */
const command = oneof(
  { weight: 6, arbitrary: call('POST', oneOf('apply'), documents) },
  { weight: 2, arbitrary: call('POST', oneOf('diff', 'plan'), documents) },
  { weight: 2, arbitrary: call('POST', oneOf('requests'), record({ documents, submit: fc.boolean() })) },
  call('POST', drawn`requests/{request}/${oneOf('submit', 'approve', 'publish')}`, fc.constant({})),
  call('POST', oneOf('requests/{request}/publish'), fc.constant({ breakGlass: 'now' })),
  call('GET', oneOf('requests/{request}', 'requests/{request}/diff', 'requests/{request}/progress')),
  call('DELETE', drawn`${resource}?force=true`),
  call(
    'POST',
    drawn`groups/${group}/${oneOf('rollback', 'rollout/pause', 'rollout/retry', 'tokens')}`,
    fc.constant({}),
  ),
  call('POST', oneOf('admin/rollback'), record({ namespace: path })),
  call('POST', oneOf('freeze'), fc.constant({})),
  {
    weight: 2,
    arbitrary: call('GET', oneof(resource, drawn`groups/${group}/effective`, drawn`history${path}`)),
  },
  call(
    'GET',
    oneOf('jobs', 'audit', 'events?follow=false', 'catalog', 'checks', 'sources', 'requests', 'actors'),
  ),
)

/** Returns the bank's declarations and everything that references a bank resource. */
async function stateOfBank({ ask }: Member): Promise<unknown> {
  const lists = ['config', 'groups', 'policies', 'checks', 'offers', 'sources', 'rules', 'schemas']
  const found = await Promise.all(
    [...lists, 'namespaces', 'teams', 'tokens', 'deployments'].map(
      async list => (await ask('GET', list)).body.items,
    ),
  )
  const whole = await Promise.all(
    ['freeze', 'config/bank/app/', 'config/bank/runners/'].map(route => ask('GET', route)),
  )
  // Any team may use a policy that has no owner. An ID can contain the letters of "bank".
  const isOfBank = (item: unknown) =>
    /\bbank/.test(JSON.stringify(item).replace(/"(policy|then)":"bank-unowned"/g, ''))
  return [whole, found.flat().filter(isOfBank)]
}

for (const seed of SEEDS)
  test(`no commands of the shop change or reveal the state of the bank (seed ${seed})`, async t => {
    // In every second run, the bank requires no approvals and relies only on roles.
    const approvals = seed % 2
    const { root, shop, nobody, withNewKey } = await twoTeams(t, [
      ...resourcesOf('shop', 'plain'),
      ...resourcesOf('bank', SECRET),
    ])
    await root.apply(`Namespace /bank { approvals: ${approvals}, ${rolesOf('bank')} }`)
    const reader = await withNewKey({ name: 'reader', teams: ['shop-admin'], readOnly: true })
    const caller = oneOf(
      shop.admin.ask,
      shop.admin.ask,
      shop.publisher.ask,
      shop.editor.ask,
      nobody.ask,
      reader,
    )
    const before = await stateOfBank(root)
    let [request, accepted] = ['none', 0]
    for (const [ask, { method, route, body }] of await fc.sample(tuple(caller, command), {
      seed,
      numRuns: COMMANDS,
    })) {
      const answer = await ask(method, route.replace('{request}', request), body)
      const scenario = `${method} ${route} ${JSON.stringify(body)}: ${JSON.stringify(answer)}`
      t.true(answer.status < 500, scenario)
      t.false(JSON.stringify(answer.body).includes(SECRET), scenario)
      if (method === 'GET' || answer.status >= 300 || ['diff', 'plan'].includes(route)) continue
      accepted++
      if (route === 'requests') request = String(answer.body.id)
      t.deepEqual(await stateOfBank(root), before, scenario)
    }
    t.deepEqual(await stateOfBank(root), before)
    t.true(accepted > COMMANDS / 20, `only ${accepted} commands were accepted`)
  })
