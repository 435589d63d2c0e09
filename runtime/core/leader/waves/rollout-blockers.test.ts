import test, { type ExecutionContext } from 'ava'
import type { ProcessReport } from '../../../../actors/domain/report.ts'
import { rolloutView } from '../../../server/central/reads/rollout-view.ts'
import { MINUTE_MS, TestFleet, timedWith } from '../scenarios/lost-nodes.test.kit.ts'
import { parseCause } from '../parse-cause.ts'
import { PolicyScenario } from '../scenarios/policies.test.kit.ts'

/** Offers a change to one node, and returns the status and the reason after the timeout. The node appears as `N`. */
async function timeOut(
  t: ExecutionContext,
  phase: 'pending' | 'staging' | 'activated' | 'applied',
  fields: Partial<ProcessReport> = {},
  onTimeout = 'rollback',
) {
  const scenario = await PolicyScenario.start(
    `{ uses: gradual, with: { waves: [1, 100%], bake: 1m, progressTimeout: 2m, onTimeout: ${onTimeout} } }`,
  )
  const { core } = scenario
  t.teardown(() => core.stop())
  await scenario.publish('two')
  const job = core.group('web').candidate?.job ?? ''
  const [node = ''] = scenario.offered()
  const process = { process: 'shop', instance: '1', revision: 1, state: 'running', sinceMs: 0 } as const
  core.programs.set(node, [{ ...process, said: 'private output', ...fields }])
  if (phase !== 'pending') await core.report(node, 'web', { revision: 2, phase }, phase === 'staging' ? 1 : 2)
  await scenario.wait(61_000)
  const status = rolloutView(core.leader.view, core.group('web'), { timeMs: 0, wallMs: 0 }, 0)?.waitsFor
  for (let minutes = 0; minutes < 15; minutes++) await scenario.wait(61_000)
  const named = (text?: string | null) =>
    (text ?? '').replaceAll(new RegExp(`(?<=(?:node|on|drain|forget) )${node}\\b`, 'g'), 'N')
  return { status: named(status), reason: named(core.job(job).outcomes[0]?.reason) }
}

for (const [phase, fields, cause, command] of [
  ['pending', {}, 'node N has not responded to the change', 'konor node drain N'],
  ['staging', {}, 'node N is still staging the change', 'konor node drain N'],
  ['activated', {}, 'shop on N has not acknowledged the change', 'konor describe node N'],
  ['applied', { revision: 2, baking: true, restarts: 2 }, 'shop on N restarted 2 times', 'konor job undo'],
  [
    'applied',
    { state: 'gone', baking: true },
    'shop on N has been down since 1970-01-01 00:00 UTC',
    'spec.processes',
  ],
] as const)
  test(`the status and the timeout name the cause: ${cause}`, async t => {
    const { status, reason } = await timeOut(t, phase, fields)
    t.regex(status, new RegExp(`${cause} \\(.*${command}`))
    t.is(reason, `progress-timeout: still blocked: ${cause}`)
    t.deepEqual(parseCause(reason), { code: 'progress-timeout' })
  })

test('the timeout of a hung process keeps its code, and bounds its text', async t => {
  const { reason } = await timeOut(t, 'activated', { process: 'x'.repeat(900) }, 'rollback-if-refused')
  t.regex(reason, /the change; still blocked: x{100,400}…$/)
  t.deepEqual(parseCause(reason), { code: 'unacknowledged' })
})

test("a custom policy's own timeout names its first blockers", async t => {
  const fleet = await TestFleet.start(timedWith())
  t.teardown(() => fleet.core.stop())
  await fleet.write()
  await fleet.wait(20 * MINUTE_MS)
  t.regex(fleet.core.job('j2').outcomes[0]?.reason ?? '', /^too slow: still blocked: node old-1 .*, 1 more$/)
})

test("the loss gate's timeout names a replacement that did not respond", async t => {
  const fleet = await TestFleet.start(timedWith({ onTimeout: 'rollback', progressTimeout: '15m' }))
  t.teardown(() => fleet.core.stop())
  await fleet.leave(await fleet.write())
  await fleet.wait(40 * MINUTE_MS)
  t.regex(
    fleet.core.job('j2').outcomes[0]?.reason ?? '',
    /^progress-timeout: still blocked: node old-\d has not/,
  )
})
