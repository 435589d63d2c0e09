import test from 'ava'
import * as fc from 'fast-check'
import { groupAddress, rolloutAddress } from '../../../../actors/domain/addresses.ts'
import { contextOf } from '../../kernel/actor-record.ts'
import { checkRecord, invariantHistoryOf } from '../check-invariants.ts'
import { ADMIN } from '../core.test.kit.ts'
import { NODES, PolicyScenario } from './policies.test.kit.ts'

const RUNS = process.env['KONOR_TEST'] === 'full' ? 2_000 : 20

/** An event on one node during or after a rollout. A node may change its verdict. */
const operation = fc.record({
  node: fc.constantFrom(...NODES),
  does: fc.constantFrom(
    'applied',
    'applied',
    'rejected',
    'rejected',
    'staged',
    'offline',
    'alive',
    'drain',
    'undrain',
  ),
})
type Operation = typeof operation extends fc.Arbitrary<infer One> ? One : never

async function perform({ core }: PolicyScenario, { node, does }: Operation): Promise<void> {
  const { candidate, committed } = core.group('web')
  const revision = (candidate ?? committed)?.revision ?? 0
  if (does === 'staged' || does === 'applied' || does === 'rejected') await core[does]('web', revision, node)
  else if (does === 'offline' || does === 'alive') await core.liveness(does, node)
  // Draining a node that is already drained fails.
  else await core.submit(ADMIN, `${does}-node`, { node }).catch(() => undefined)
  await core.quiet()
}

test('a single rejection reaches the policy before the commit and degrades the group after it', async t => {
  const seen = { steady: 0, degraded: 0 }
  await fc.assert(
    fc.property(
      fc.constantFrom('eventual', 'strong'),
      fc.boolean(),
      fc.array(operation, { minLength: 10, maxLength: 40 }),
      async (policy, isRolling, operations) => {
        const scenario = await PolicyScenario.start(`{ uses: ${policy} }`)
        if (isRolling) {
          await scenario.publish('two')
          // Half of the nodes apply and one rejects. The next node decides the outcome for `eventual`. For `strong` it
          // is already decided.
          await scenario.core.applied('web', 2, ...NODES.slice(0, NODES.length / 2))
          await scenario.core.rejected('web', 2, ...NODES.slice(-1))
        }
        for (const one of operations) {
          await perform(scenario, one)
          const { state } = scenario.core.kernel
          checkRecord(state, [], [], { ...invariantHistoryOf(state), legacySteady: new Set() })
          const now = scenario.core.stateOf(groupAddress('web'))
          if (now === 'steady' || now === 'degraded') seen[now]++
          const { candidate } = scenario.core.group('web')
          if (candidate === null || policy === 'eventual') continue
          const rollout = scenario.core.record(rolloutAddress('web', candidate.revision))
          t.is(contextOf(rollout).counts.rejected, 0, 'a node rejected it, but the strong policy continues')
        }
        await scenario.core.stop()
      },
    ),
    { numRuns: RUNS, seed: 1 },
  )
  t.true(seen.steady > RUNS && seen.degraded > RUNS, `too few cases of an outcome: ${JSON.stringify(seen)}`)
})
