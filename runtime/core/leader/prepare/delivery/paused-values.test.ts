import test, { type ExecutionContext } from 'ava'
import { manifests } from '../../../../../simulations/kit/central.test.kit.ts'
import { desiredStateOf } from '../../../../server/central/link-host/desired-state.ts'
import { ADMIN, TestCore } from '../../core.test.kit.ts'
import { MINUTE, Pipeline } from '../../pipeline.test.kit.ts'

async function control({ core }: Pipeline, action: string, group = 'dev'): Promise<void> {
  await core.submit(ADMIN, 'control', { group, action })
  await core.quiet()
}

/** Whether the group has a candidate that its node must not even stage. */
function isHeld({ core }: Pipeline, group = 'dev'): boolean {
  const { view, position } = core.leader
  const { candidate, reason } = core.group(group)
  return (
    candidate !== null && reason !== null && desiredStateOf(view, position, group, group).candidate === null
  )
}

async function paused(t: ExecutionContext): Promise<Pipeline> {
  const fleet = await Pipeline.start(t)
  await fleet.set('/dev', { fee: 99, log: 1 })
  await control(fleet, 'pause')
  return fleet
}

const POLICIES = {
  eventual: '{ uses: eventual }',
  strong: '{ uses: strong }',
  gradual: '{ uses: gradual, with: { waves: [100%], bake: 1s } }',
  constrained: '{ uses: constrained, with: { then: strong } }',
  custom: `{ machine: { initial: go, states: { go: { entry: [stage, activate], always: { guard: every-live-node-applied, target: done, actions: commit } }, done: { type: final, entry: finish } } } }`,
}

for (const [name, policy] of Object.entries(POLICIES))
  test(`a takeover that switches to the ${name} policy keeps a pause until the resume`, async t => {
    const fleet = await paused(t)
    await fleet.core.apply(
      manifests(
        'ConfigSet /dev { entries: { name: dev, fee: 99, log: 2 } }',
        `Policy next ${policy}`,
        'Group dev { sets: [/base, /dev], policy: next }',
      ),
    )
    await fleet.wait(20 * MINUTE)
    await t.throwsAsync(control(fleet, 'promote'), { message: /konor rollout resume dev/ })
    t.true(isHeld(fleet))
    await control(fleet, 'resume')
    await fleet.finish()
    t.like(await fleet.committed('dev'), { fee: 99, log: 2 })
  })

test('a pause survives many takeovers and a restart, and ends when its last value is replaced', async t => {
  const fleet = await paused(t)
  const { warnings } = await fleet.writes.changeEntries({ path: '/dev', set: { log: 2 }, remove: [] }, ADMIN)
  t.regex(String(warnings), /konor rollout resume dev/)
  for (let log = 3; log < 22; log++) await fleet.set('/dev', { log })
  await fleet.core.stop()
  fleet.core = await TestCore.start(fleet.core.journal)
  // The first job ID is in use.
  fleet.core.request('apply')
  await fleet.core.set({ log: 0 }, '/dev')
  await fleet.core.quiet()
  t.true(isHeld(fleet))
  await fleet.core.set({ fee: 2 }, '/dev')
  await fleet.finish()
  t.like(await fleet.committed('dev'), { fee: 2, log: 0 })
})

test('a second pause also holds the values of the takeover', async t => {
  const fleet = await paused(t)
  await fleet.set('/dev', { log: 2 })
  await fleet.writes.rollout('dev', 'pause', ADMIN)
  await fleet.set('/dev', { fee: 2 })
  t.true(isHeld(fleet))
})

test('a retry after an abort proceeds', async t => {
  const fleet = await paused(t)
  await fleet.set('/dev', { log: 2 })
  await control(fleet, 'abort')
  await fleet.core.retry('dev')
  await fleet.finish()
  t.like(await fleet.committed('dev'), { fee: 99, log: 2 })
})

test('an automatic pause does not hold a correction, even after an interruption', async t => {
  const fleet = await Pipeline.start(t)
  await fleet.core.apply(
    manifests(
      'Policy slow { uses: eventual, with: { onTimeout: pause } }',
      'Group dev { sets: [/base, /dev], policy: slow }',
    ),
  )
  await fleet.set('/dev', { fee: 99, log: 1 })
  await fleet.wait(11 * MINUTE)
  await fleet.set('/dev', { off: 1 }, { urgent: true })
  await fleet.accept('dev')
  t.true(isHeld(fleet))
  await fleet.set('/dev', { log: 2 })
  await fleet.finish()
  t.like(await fleet.committed('dev'), { fee: 99, log: 2, off: 1 })
})

test('a pause survives the soak of a takeover, while other changes pass', async t => {
  const fleet = await Pipeline.start(t)
  await fleet.set('/base', { pool: 2, color: 'blue' })
  await fleet.accept('dev', 'staging')
  await fleet.wait(31 * MINUTE)
  await control(fleet, 'pause', 'prod')
  await fleet.set('/base', { color: 'green' })
  await fleet.set('/prod', { other: 1 })
  await fleet.accept('dev', 'staging', 'prod')
  await fleet.wait(31 * MINUTE)
  t.true(isHeld(fleet, 'prod'))
  t.like(await fleet.committed('prod'), { pool: 1, other: 1 })
})

test('a carried value stays paused after the undo of its carrier', async t => {
  const fleet = await Pipeline.start(t)
  await fleet.set('/dev', { busy: 1 })
  const carrier = await fleet.set('/dev', { log: 1 })
  await fleet.set('/dev', { fee: 99 })
  await fleet.accept('dev')
  await control(fleet, 'pause')
  const undo = await fleet.undo(carrier)
  await fleet.accept('dev')
  t.is(fleet.core.job(undo).state, 'succeeded')
  t.true(isHeld(fleet))
  t.like(await fleet.values('dev'), { fee: 99, log: undefined })
})

test('a takeover keeps a paused change of layers', async t => {
  const fleet = await Pipeline.start(t)
  await fleet.core.apply(
    manifests('ConfigSet /dev { entries: { log: 1 } }', 'Group dev { sets: [/dev], policy: eventual }'),
  )
  await control(fleet, 'pause')
  await fleet.set('/dev', { log: 2, name: 'other' })
  t.true(isHeld(fleet))
})

test('a waiting plan is compiled again if the pauses of its group have changed', async t => {
  const fleet = await Pipeline.start(t)
  await fleet.core.apply(
    manifests('Group prod { sets: [/base, /prod], policy: strong, after: { groups: [staging], soak: 30m } }'),
  )
  await fleet.set('/prod', { fee: 99, log: 1 })
  await control(fleet, 'pause', 'prod')
  const job = await fleet.soaking()
  await control(fleet, 'abort', 'prod')
  await fleet.finish()
  t.like(fleet.core.job(job), { state: 'succeeded', staleCount: 1 })
})

test('the previews of a change request warn that it would start paused', async t => {
  const { writes } = await paused(t)
  const content = { changes: [{ path: '/dev', set: { log: 2 }, remove: [] }], sources: [] }
  t.regex(String((await writes.previewRequest(content, ADMIN)).warnings), /konor rollout resume dev/)
  const { id } = await writes.createRequest({ title: 'log', ...content }, ADMIN)
  t.regex(String((await writes.requestDiff(id, ADMIN.principal)).warnings), /konor rollout resume dev/)
})
