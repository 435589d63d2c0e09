import test, { type ExecutionContext } from 'ava'
import { stackAddress } from '../../../actors/vocabulary/addresses.ts'
import { sealedInUse } from '../../server/central/reads/sealed-in-use.ts'
import { deploymentToRetry } from './writes/deployment-writes.ts'
import { contextAt } from '../../core/kernel/actor-record.ts'
import { parseManifests } from '../../core/manifest/parse-manifests.ts'
import { ringSecret } from '../../lib/sealing/key-ring.ts'
import { Seals } from '../../lib/sealing/seals.ts'
import { declare, TestEngine } from '../../core/leader/engine.test.kit.ts'
import { prepareApply } from '../../core/leader/prepare-apply.ts'
import { STACK_PATH, type StackDeed, stackStory } from '../../core/leader/stack-story.test.kit.ts'
import { KINDS } from '../../kinds.ts'

const MAKE: readonly StackDeed[] = ['assign', 'add', 'assign', 'done']

async function start(t: ExecutionContext) {
  const engine = await TestEngine.start()
  t.teardown(() => engine.stop())
  const act = await stackStory(engine)
  return {
    engine,
    stack: () => contextAt(engine.leader.view, stackAddress(STACK_PATH)),
    apply: (kind: string, metadata: object, spec: object) =>
      engine.apply(JSON.stringify({ apiVersion: 'konorkestra/v1', kind, metadata, spec })),
    async tell(...deeds: readonly StackDeed[]) {
      for (const deed of deeds) await act(deed)
    },
  }
}

test('outputs overwrite no entry that people wrote', async t => {
  const { apply, tell, stack } = await start(t)
  await apply('ConfigSet', { path: STACK_PATH }, { entries: { size: 9 } })
  await tell('order 1', ...MAKE)
  t.regex(stack()?.trouble?.reason ?? '', /already has the key size/)
})

test("a group's manifest keeps the outputs also beside an edit of keys, as in a request", async t => {
  const { engine, tell } = await start(t)
  await tell('order 1', ...MAKE)
  const documents = parseManifests(
    [{ file: 'a', text: declare('w', 'eventual', '/stacks/base', 'users') }],
    KINDS,
  )
  const request = engine.request('apply')
  await engine.leader.submit(preparation =>
    prepareApply(preparation, request, documents, [{ path: '/stacks/base' }]),
  )
  t.deepEqual(engine.group('users').sets, [STACK_PATH, '/stacks/base'])
})

test('a label moves no state to other runners', async t => {
  const { apply, tell } = await start(t)
  await apply(
    'Offer',
    { name: 'db' },
    { engines: [{ where: { env: 'dev' }, script: '/db', runners: 'users' }, { script: '/db' }] },
  )
  await apply('Deployment', { path: STACK_PATH }, { uses: 'db' })
  await tell(...MAKE)
  const relabelled = apply('Deployment', { path: STACK_PATH, labels: { env: 'dev' } }, { uses: 'db' })
  await t.throwsAsync(relabelled, { message: /would move the state of .* to other runners/ })
})

test('a job is tried again only where that orders what the job did', async t => {
  const { engine, tell, stack } = await start(t)
  const retry = (job = stack()?.job ?? '') => deploymentToRetry(engine.leader.view, job)
  await tell('order 1', 'assign', 'add', 'assign', 'fail')
  const failed = stack()?.job
  t.is(retry(), STACK_PATH)
  await tell('delete', 'assign', 'add', 'abort')
  t.throws(() => retry(), { code: 'KONOR_ENGINE_NOT_POSSIBLE' })
  t.throws(() => retry(failed), { code: 'KONOR_ENGINE_NOT_POSSIBLE' })
})

test('a key is in use while a runner may be sealing with it', async t => {
  const { engine, tell } = await start(t)
  const secrets = [1, 2].map(byte => ringSecret('', new Uint8Array(32).fill(byte)))
  const seals = new Seals({ secrets: () => secrets, refresh: () => false })
  const isOldUsed = async () => (await sealedInUse(engine.leader, seals)).byKey.has(secrets[0]?.id ?? '')
  await tell('order 1')
  t.false(await isOldUsed())
  await tell('assign')
  t.true(await isOldUsed())
})
