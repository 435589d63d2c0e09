import test, { type ExecutionContext } from 'ava'
import { deploymentStateAddress } from '../../../actors/domain/addresses.ts'
import { sealedInUse } from '../../server/central/reads/sealed-in-use.ts'
import { deploymentToRetry } from './writes/deployment-writes.ts'
import { contextAt } from '../../core/kernel/actor-record.ts'
import { parseManifests } from '../../core/manifest/parse-manifests.ts'
import { ringSecret } from '../../lib/sealing/key-ring.ts'
import { Seals } from '../../lib/sealing/seals.ts'
import { declare, TestCore } from '../../core/leader/core.test.kit.ts'
import { prepareApply } from '../../core/leader/prepare/prepare-apply.ts'
import { STACK_PATH, type StackAction, stackScenario } from '../../core/leader/stack-scenario.test.kit.ts'
import { KINDS } from '../../kinds.ts'

const MAKE: readonly StackAction[] = ['assign', 'add', 'assign', 'done']

async function start(t: ExecutionContext) {
  const core = await TestCore.start()
  t.teardown(() => core.stop())
  const act = await stackScenario(core)
  return {
    core,
    stack: () => contextAt(core.leader.view, deploymentStateAddress(STACK_PATH)),
    apply: (kind: string, metadata: object, spec: object) =>
      core.apply(JSON.stringify({ apiVersion: 'konorkestra/v1', kind, metadata, spec })),
    async play(...actions: readonly StackAction[]) {
      for (const action of actions) await act(action)
    },
  }
}

test('outputs do not overwrite entries that users wrote', async t => {
  const { apply, play, stack } = await start(t)
  await play('order 1')
  await apply('ConfigSet', { path: STACK_PATH }, { entries: { size: 9 } })
  await play(...MAKE)
  t.regex(stack()?.trouble?.reason ?? '', /already has the key size/)
})

test("a group's manifest keeps deployment outputs when it is combined with a key edit", async t => {
  const { core, play } = await start(t)
  await play('order 1', ...MAKE)
  const documents = parseManifests(
    [{ file: 'a', text: declare('w', 'eventual', '/stacks/base', 'users') }],
    KINDS,
  )
  const request = core.request('apply')
  await core.leader.submit(preparation =>
    prepareApply(preparation, request, documents, [{ path: '/stacks/base' }]),
  )
  t.deepEqual(core.group('users').sets, [STACK_PATH, '/stacks/base'])
})

test('a label change cannot move the engine state to other runners', async t => {
  const { apply, play } = await start(t)
  await apply('Group', { name: 'others' }, { sets: ['/stacks/base'] })
  await apply(
    'Offer',
    { name: 'db' },
    {
      engines: [
        { where: { env: 'dev' }, script: '/db', runners: 'others' },
        { script: '/db', runners: 'users' },
      ],
    },
  )
  await apply('Deployment', { path: STACK_PATH }, { uses: 'db' })
  await play(...MAKE)
  const relabelled = apply('Deployment', { path: STACK_PATH, labels: { env: 'dev' } }, { uses: 'db' })
  await t.throwsAsync(relabelled, { message: /would move the state of .* to other runners/ })
})

test('a job can be retried only if the retry repeats the same operation', async t => {
  const { core, play, stack } = await start(t)
  const retry = (job = stack()?.job ?? '') => deploymentToRetry(core.leader.view, job)
  await play('order 1', 'assign', 'add', 'assign', 'fail')
  const failed = stack()?.job
  t.is(retry(), STACK_PATH)
  await play('delete', 'assign', 'add', 'abort')
  t.throws(() => retry(), { code: 'KONOR_ENGINE_NOT_POSSIBLE' })
  t.throws(() => retry(failed), { code: 'KONOR_ENGINE_NOT_POSSIBLE' })
})

test('a value key is in use while a runner may be sealing with it', async t => {
  const { core, play } = await start(t)
  const secrets = [1, 2].map(byte => ringSecret('', new Uint8Array(32).fill(byte)))
  const seals = new Seals({ secrets: () => secrets, refresh: () => false })
  const isOldUsed = async () => (await sealedInUse(core.leader, seals)).byKey.has(secrets[0]?.id ?? '')
  await play('order 1')
  t.false(await isOldUsed())
  await play('assign')
  t.true(await isOldUsed())
})
