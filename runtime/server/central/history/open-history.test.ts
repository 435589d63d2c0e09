import test, { type ExecutionContext } from 'ava'
import type { AccessMode } from '../../../../actors/cluster/statechart.ts'
import { accessOf } from '../../../core/governance/access.ts'
import { declare, ROOT, SYSTEM, TestCore } from '../../../core/leader/core.test.kit.ts'
import { recoveryModeMessage } from '../../../core/leader/own-history.ts'
import { silentLogger } from '../../../lib/ports/logger.ts'
import { SeededRandom } from '../../../lib/ports/seeded-random.ts'
import type { AgentHello } from '../../../network/links/protocol.ts'
import { KEYS } from '../centrals.test.kit.ts'
import { claimedAccess } from '../claimed-access.ts'
import { closeAll, type Closers, type ComposeOptions } from '../compose-options.ts'
import { openHistory } from './open-history.ts'

/** An upgraded cluster whose leader has `--strict-access` and `--operators`. Its only node is ahead of the journal. */
async function setup(t: ExecutionContext, hasTakenOver: boolean) {
  const core = await TestCore.start()
  const closers: Closers = [() => core.stop()]
  t.teardown(() => closeAll(closers))
  const { leader, clock } = core
  await core.apply(declare('one'))
  await core.join('web', 'n1')
  const key = { name: 'ana', serial: '1', digest: 'aa', readOnly: false, teams: [], expiresAtMs: null }
  await core.submit(ROOT, 'create-key', { ...key, idempotency: null })
  const flags: AccessMode = { strict: true, operators: 'ops' }
  const access = claimedAccess(leader, { access: flags })
  await core.submit(SYSTEM, 'claim', { access })
  const options = { keys: KEYS, clock, random: new SeededRandom('history'), logger: silentLogger }
  const { guard } = openHistory(
    options as unknown as ComposeOptions,
    { leader, clusterId: 'c1', member: undefined, boundMs: 0, hasTakenOver },
    closers,
  )
  const hello = { timeline: leader.position.timeline + 1, epoch: 7 } as AgentHello
  return { core, access, admit: async () => guard.admit(hello, 'n1') }
}

test('a leader keeps the access mode when it accepts a node from a later timeline', async t => {
  const { core, access, admit } = await setup(t, true)
  await admit()
  t.is(core.leader.position.epoch, 8)
  await t.throwsAsync(core.apply(declare('two'), {}, { principal: 'key/ana', scopes: ['admin'] }), {
    code: 'KONOR_ENGINE_DENIED',
  })
  t.deepEqual(accessOf(core.leader.view), access)
})

test('a cluster stays strict when its leader enters recovery mode', async t => {
  const { core, access, admit } = await setup(t, false)
  await t.throwsAsync(admit, { code: 'KONOR_LINK_OTHER_HISTORY' })
  await core.quiet()
  t.regex(recoveryModeMessage(core.leader.view) ?? '', /most nodes follow another central/)
  t.deepEqual(claimedAccess(core.leader, {}), { ...access, operators: null }, 'the next leader has no flags')
})
