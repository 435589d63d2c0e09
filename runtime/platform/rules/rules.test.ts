import test, { type ExecutionContext } from 'ava'
import { stackAddress } from '../../../actors/vocabulary/addresses.ts'
import { countChanges, type ResourceChange } from '../../../actors/vocabulary/engine-plan.ts'
import { output, playedPlatform, thing } from '../deployments/controllers/played-platform.test.kit.ts'
import { prepareRepair } from '../deployments/writes/deployment-writes.ts'
import { TestEngine } from '../../core/leader/engine.test.kit.ts'
import { denialsOf } from './rules.ts'
import { STACK_PATH, type StackDeed, stackStory } from '../../core/leader/stack-story.test.kit.ts'
import { contextAt } from '../../core/kernel/actor-record.ts'
import { governed, manifests } from '../../core/governance/central.test.kit.ts'
import { evaluateInline } from '../../core/manifest/evaluation.ts'

const MAKE: readonly StackDeed[] = ['order 1', 'assign', 'add', 'assign', 'done']
const ruleAt = (path: string, expression: string) =>
  `Rule ${path} ${JSON.stringify({ expression, message: 'Not so.' })}`

async function start(t: ExecutionContext) {
  const engine = await TestEngine.start()
  t.teardown(() => engine.stop())
  const act = await stackStory(engine)
  const stack = () => contextAt(engine.leader.view, stackAddress(STACK_PATH))
  return {
    engine,
    stack,
    rule: (expression: string) =>
      engine.apply(
        manifests(
          ruleAt('/stacks/a', expression),
          'Namespace /stacks { approvals: 0, roles: { admin: [everyone] }, rules: [/stacks/a] }',
        ),
      ),
    async tell(...deeds: readonly StackDeed[]) {
      for (const deed of deeds) await act(deed)
    },
    /** The rules that deny the declared order with other values, or with a plan. */
    denials(values: object, changes?: readonly ResourceChange[], add = 0) {
      const { declared } = stack() ?? t.fail('nothing is ordered')
      const plan = changes && (() => ({ changes, counts: { ...countChanges(changes), add } }))
      return denialsOf(
        { view: engine.leader.view, evaluate: evaluateInline },
        { path: STACK_PATH, order: { ...declared, values: values as never } },
        plan,
      )
    },
  }
}

test('a rule refuses an order and its retry in its own words, and lets the deployment be deleted', async t => {
  const { engine, rule, tell, stack } = await start(t)
  await tell(...MAKE)
  await rule('deployment.with.size > 1')
  const refusal = { code: 'KONOR_ENGINE_RULE_DENIED', message: /denied by rule \/stacks\/a: Not so\./ }
  await t.throwsAsync(
    engine.apply(manifests('Deployment /stacks/new { uses: db, with: { size: 1 } }')),
    refusal,
  )
  await t.throwsAsync(engine.apply(manifests('Deployment /stacks/new { uses: db }')), {
    message: /denied because rule \S+ cannot be evaluated \(.*size\)/,
  })
  await t.throwsAsync(
    engine.leader.submit(preparation => prepareRepair(preparation, engine.request('retry'), STACK_PATH)),
    refusal,
  )
  await tell('delete', 'assign', 'add', 'promote', 'assign', 'done')
  t.is(stack(), undefined)
})

test('a rule that reads the plan fails the order at its plan, also that of a deletion', async t => {
  const { rule, tell, stack } = await start(t)
  await rule('plan.changes.all(c, c.action == "add")')
  await tell(...MAKE)
  const made = stack()?.applied
  t.truthy(made)
  for (const deed of ['order 2', 'delete'] as const) {
    await tell(deed, 'assign', 'replace', 'promote', 'assign', 'done')
    t.is(stack()?.trouble?.reason, 'denied by rule /stacks/a: Not so.')
    t.deepEqual(stack()?.touched, made)
  }
})

test('a rule waits for an output that it reads, and denies what it cannot see of a plan', async t => {
  const { rule, tell, denials } = await start(t)
  await tell('order 1')
  const reference = { $output: '/net#id' }
  await rule('deployment.with.size == 1')
  t.is(denials({ size: reference }).length, 0)
  t.is(denials({ size: 2, net: reference }).length, 1)
  t.is(denials({ size: 2 }, []).length, 1)
  await rule('deployment.with.size != 2')
  t.regex(denials({ size: reference }, [])[0]?.fault ?? '', /sensitive output/)
  await rule('plan.add < 5000')
  t.is(denials({}, [], 2_000).length, 0)
  await rule('plan.changes.all(c, c.address != "iam")')
  t.regex(denials({}, [], 2_000)[0]?.fault ?? '', /2000 changes/)
})

test('no promotion gets past a rule that was declared at the gate, and a rule sees resolved outputs', async t => {
  const { apply, steer, applied, condition } = await playedPlatform(t)
  await apply(thing('/shop/db', { size: 1 }))
  await apply(thing('/shop/db', { size: 2 }))
  t.is(condition('/shop/db')?.state, 'paused')
  const rule = ruleAt('/rules/a', 'plan.replace == 0 && deployment.with.?of.orValue(0) != 1')
  await apply(manifests(rule, 'Namespace /shop { approvals: 0, rules: [/rules/a] }'))
  await apply(thing('/shop/net', { id: 1 }) + thing('/shop/app', { of: output('/shop/net#id') }))
  await steer('promote', '/shop/db')
  for (const path of ['/shop/db', '/shop/app'])
    t.regex(condition(path)?.waitsFor ?? '', /denied by rule \/rules\/a/)
  t.deepEqual(applied, ['apply /shop/db', 'apply /shop/net'])
})

test('namespaces below only add rules, and their admins cannot weaken one that is named above', async t => {
  const { first, person, withNewKey } = await governed(t)
  const own = 'Namespace /shop/dev { inherit: false, roles: { admin: [devs] }, rules: [] }'
  const setUp = manifests(
    'Offer db { engines: [{ script: /db }] }',
    ruleAt('/shop/dev/leads', '"leads" in by.teams'),
    'Namespace /shop { roles: { admin: [platform] }, rules: [/shop/dev/leads] }',
    own,
  )
  t.true((await first('POST', 'apply', setUp)).status < 300)
  const [dev, lead] = [await person('ana', 'devs'), await person('ben', 'devs', 'leads')]
  const reader = await withNewKey({ name: 'ci', teams: ['devs', 'leads'], readOnly: true })
  const order = 'Deployment /shop/dev/db { uses: db }'
  for (const route of ['apply', 'apply?dryRun=true', 'diff'])
    t.is((await dev('POST', route, manifests(own, order))).body.code, 'KONOR_ENGINE_RULE_DENIED', route)
  t.is((await dev('POST', 'apply', manifests(ruleAt('/shop/dev/leads', 'true'), order))).status, 403)
  for (const ask of [dev, first])
    t.is((await ask('DELETE', 'rules/%2Fshop%2Fdev%2Fleads?force=true')).body.code, 'KONOR_ENGINE_IN_USE')
  t.true((await dev('POST', 'apply', manifests(ruleAt('/shop/dev/mine', 'true')))).status < 300)
  t.is((await reader('POST', 'diff', manifests(order))).status, 200)
  t.true((await lead('POST', 'apply', manifests(order))).status < 300)
})
