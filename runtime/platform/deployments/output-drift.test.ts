import test, { type ExecutionContext } from 'ava'
import type { DeploymentContext } from '../../../actors/deployment/context.ts'
import { countChanges, type EngineName, ENGINES } from '../../../actors/domain/engine-plan.ts'
import { manifest, output, startFakePlatform } from './controllers/fake-platform.test.kit.ts'
import { db, dbOffer } from './controllers/fake-upgrades.test.kit.ts'
import { recordDriftCheck } from './controllers/record-drift-check.ts'
import { isOutputDrift } from './output-drift.ts'
import { upgradeWrites } from './writes/upgrade-writes.ts'
import { ROOT } from '../../core/leader/core.test.kit.ts'

const changesOf = (...addresses: string[]) =>
  addresses.map(address => ({ address, action: 'change' }) as const)
/** More outputs than central stores of a plan. */
const TOKENS = changesOf(...Array.from({ length: 60 }, (_, index) => `output.token${index}`))
const TOKEN_DRIFT = { is: 'planned', counts: countChanges(TOKENS), changes: TOKENS, text: '' } as const

function offer(defaults: object): string {
  return dbOffer(defaults, {
    engines: [{ terraform: '/db', runners: 'runners' }],
    upgrade: { policy: 'all' },
  })
}

/** `/shop/app` uses the host of `/shop/db`, and is stored as drifted. Every drift check finds changed tokens. */
async function startWithTokens(t: ExecutionContext, input = 'host') {
  const platform = await startFakePlatform(t, undefined, ['terraform'])
  const { apply, runner, core, stack, settle, condition } = platform
  runner.amend = (task, result) =>
    task.do === 'preview' && result.is === 'planned' && result.changes.length === 0
      ? { result: TOKEN_DRIFT }
      : {}
  await apply(
    manifest('Policy', { name: 'all' }, { uses: 'gradual', with: { waves: ['100%'], bake: '1h' } }) +
      manifest('Team', { name: 'shop' }, { members: [] }) +
      manifest('Namespace', { path: '/shop' }, { roles: { publisher: ['shop'] }, approvals: 0 }) +
      offer({ release: 1 }),
  )
  const shop = await platform.member('s', 'shop')
  const setHost = (host: string) => apply(db('/shop/db', { host }), shop)
  const recordTokenDrift = async (): Promise<void> => {
    await recordDriftCheck(core.leader, stack('/shop/app') as DeploymentContext, TOKEN_DRIFT)
    await settle()
    t.is(condition('/shop/app')?.state, 'drifted')
  }
  await setHost('a')
  await apply(db('/shop/app', { [input]: output('/shop/db#host') }), shop)
  await recordTokenDrift()
  return { ...platform, setHost, recordTokenDrift }
}

test('a deployment with changed outputs follows each changed input exactly once', async t => {
  const { setHost, world, applied, recordTokenDrift } = await startWithTokens(t)
  for (const host of ['b', 'c']) {
    await setHost(host)
    t.like(world.get('/shop/app'), { host })
  }
  await recordTokenDrift()
  t.is(applied.length, 6)
})

test('after an aborted update, a deployment with changed outputs follows only the next change', async t => {
  const { setHost, control, condition } = await startWithTokens(t, 'size')
  await setHost('b')
  await control('abort', '/shop/app')
  t.is(condition('/shop/app')?.state, 'drifted')
  await setHost('c')
  t.is(condition('/shop/app')?.state, 'paused')
})

test('an offer upgrade and its rollback include a deployment with changed outputs', async t => {
  const { apply, world, core, settle, recordTokenDrift } = await startWithTokens(t)
  const releases = () => [...world.values()].map(values => values['release'])
  await apply(offer({ release: 2 }))
  t.deepEqual(releases(), [2, 2])
  await recordTokenDrift()
  await upgradeWrites({ leader: core.leader }).controlUpgrade('db', 'undo', ROOT)
  await settle()
  t.deepEqual(releases(), [1, 1])
})

for (const update of ['changed input', 'new offer version'])
  test(`a ${update} keeps a manual edit that was made after the outputs had drifted`, async t => {
    const { apply, setHost, world, stack } = await startWithTokens(t)
    world.set('/shop/app', { host: 'by hand' })
    await (update === 'changed input' ? setHost('b') : apply(offer({ release: 2 })))
    t.deepEqual(world.get('/shop/app'), { host: 'by hand' })
    t.is(stack('/shop/app')?.trouble?.reason, 'drift detected: change thing')
  })

test('a resource that is named like an output is not output drift', t => {
  const isFor = (engine: EngineName, ...addresses: string[]) =>
    isOutputDrift({ applied: { engine } } as DeploymentContext, changesOf(...addresses))
  t.deepEqual(
    ENGINES.filter(engine => isFor(engine, 'output.txt')),
    ['terraform', 'helm', 'kubernetes', 'crossplane'],
  )
  t.false(isFor('kubernetes', 'output.logging.example/main'))
  t.false(isFor('terraform', 'output.token', 'aws_instance.web'))
  t.false(isFor('terraform'))
})
