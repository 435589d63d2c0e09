import test, { type ExecutionContext } from 'ava'
import { deploymentStateAddress } from '../../../actors/domain/addresses.ts'
import { countChanges, type ResourceChange } from '../../../actors/domain/engine-plan.ts'
import { output, startFakePlatform, deploymentAt } from '../deployments/controllers/fake-platform.test.kit.ts'
import { prepareRepair } from '../deployments/writes/deployment-writes.ts'
import { TestCore } from '../../core/leader/core.test.kit.ts'
import { denialsOf } from './rules.ts'
import { STACK_PATH, type StackAction, stackScenario } from '../../core/leader/stack-scenario.test.kit.ts'
import { contextAt } from '../../core/kernel/actor-record.ts'
import { manifests, RUNNERS, startTestCentral } from '../../../simulations/kit/central.test.kit.ts'
import { evaluateInline } from '../../core/manifest/evaluation.ts'

const CREATE_STEPS: readonly StackAction[] = ['order 1', 'assign', 'add', 'assign', 'done']
const ruleAt = (path: string, expression: string) =>
  `Rule ${path} ${JSON.stringify({ expression, message: 'Not so.' })}`

async function start(t: ExecutionContext) {
  const core = await TestCore.start()
  t.teardown(() => core.stop())
  const act = await stackScenario(core)
  const stack = () => contextAt(core.leader.view, deploymentStateAddress(STACK_PATH))
  return {
    core,
    stack,
    rule: (expression: string) =>
      core.apply(
        manifests(
          ruleAt('/stacks/a', expression),
          'Namespace /stacks { approvals: 0, roles: { admin: [everyone] }, rules: [/stacks/a] }',
        ),
      ),
    async run(...operations: readonly StackAction[]) {
      for (const operation of operations) await act(operation)
    },
    /** Returns the rules that deny the declared operation, given other values or a plan. */
    denials(values: object, changes?: readonly ResourceChange[], add = 0) {
      const { declared } = stack() ?? t.fail('no operation is requested')
      const plan = changes && (() => ({ changes, counts: { ...countChanges(changes), add } }))
      return denialsOf(
        { view: core.leader.view, evaluate: evaluateInline },
        { path: STACK_PATH, order: { ...declared, values: values as never } },
        plan,
      )
    },
  }
}

test('a rule denies an operation and its retry with its own message, but allows deletion', async t => {
  const { core, rule, run, stack } = await start(t)
  await run(...CREATE_STEPS)
  await rule('deployment.with.size > 1')
  const refusal = { code: 'KONOR_ENGINE_RULE_DENIED', message: /denied by rule \/stacks\/a: Not so\./ }
  await t.throwsAsync(
    core.apply(manifests('Deployment /stacks/new { uses: db, with: { size: 1 } }')),
    refusal,
  )
  await t.throwsAsync(core.apply(manifests('Deployment /stacks/new { uses: db }')), {
    message: /denied because rule \S+ cannot be evaluated \(.*size\)/,
  })
  await t.throwsAsync(
    core.leader.submit(preparation => prepareRepair(preparation, core.request('retry'), STACK_PATH)),
    refusal,
  )
  await run('delete', 'assign', 'add', 'promote', 'assign', 'done')
  t.is(stack(), undefined)
})

test('a rule that reads the plan fails the operation after planning, also for a deletion', async t => {
  const { rule, run, stack } = await start(t)
  await rule('plan.changes.all(c, c.action == "add")')
  await run(...CREATE_STEPS)
  const made = stack()?.applied
  t.truthy(made)
  for (const operation of ['order 2', 'delete'] as const) {
    await run(operation, 'assign', 'replace', 'promote', 'assign', 'done')
    t.is(stack()?.trouble?.reason, 'denied by rule /stacks/a: Not so.')
    t.deepEqual(stack()?.touched, made)
  }
})

test('a rule waits for the outputs that it reads, and denies a plan that it cannot fully see', async t => {
  const { rule, run, denials } = await start(t)
  await run('order 1')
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

test('a promotion cannot bypass a rule declared during approval, and rules see resolved outputs', async t => {
  const { apply, control, applied, condition } = await startFakePlatform(t)
  await apply(deploymentAt('/shop/db', { size: 1 }))
  await apply(deploymentAt('/shop/db', { size: 2 }))
  t.is(condition('/shop/db')?.state, 'paused')
  const rule = ruleAt('/rules/a', 'plan.replace == 0 && deployment.with.?of.orValue(0) != 1')
  await apply(manifests(rule, 'Namespace /shop { approvals: 0, rules: [/rules/a] }'))
  await apply(
    deploymentAt('/shop/net', { id: 1 }) + deploymentAt('/shop/app', { of: output('/shop/net#id') }),
  )
  await control('promote', '/shop/db')
  for (const path of ['/shop/db', '/shop/app'])
    t.regex(condition(path)?.waitsFor ?? '', /denied by rule \/rules\/a/)
  t.deepEqual(applied, ['apply /shop/db', 'apply /shop/net'])
})

test("child Namespaces can only add rules, and their admins cannot weaken a parent's rule", async t => {
  const { root, person, withNewKey } = await startTestCentral(t)
  const own = 'Namespace /shop/dev { inherit: false, roles: { admin: [devs] }, rules: [] }'
  const setUp = manifests(
    ...RUNNERS,
    'Offer db { engines: [{ script: /db, runners: runners }] }',
    ruleAt('/shop/dev/leads', '"leads" in by.teams'),
    'Namespace /shop { roles: { admin: [platform] }, rules: [/shop/dev/leads] }',
    own,
  )
  t.true((await root('POST', 'apply', setUp)).status < 300)
  const [dev, lead] = [await person('ana', 'devs'), await person('ben', 'devs', 'leads')]
  const reader = await withNewKey({ name: 'ci', teams: ['devs', 'leads'], readOnly: true })
  const order = 'Deployment /shop/dev/db { uses: db }'
  for (const route of ['apply', 'apply?dryRun=true', 'diff'])
    t.is((await dev('POST', route, manifests(own, order))).body.code, 'KONOR_ENGINE_RULE_DENIED', route)
  t.is((await dev('POST', 'apply', manifests(ruleAt('/shop/dev/leads', 'true'), order))).status, 403)
  for (const ask of [dev, root])
    t.is((await ask('DELETE', 'rules/%2Fshop%2Fdev%2Fleads?force=true')).body.code, 'KONOR_ENGINE_IN_USE')
  t.true((await dev('POST', 'apply', manifests(ruleAt('/shop/dev/mine', 'true')))).status < 300)
  t.is((await reader('POST', 'diff', manifests(order))).status, 200)
  t.true((await lead('POST', 'apply', manifests(order))).status < 300)
})
