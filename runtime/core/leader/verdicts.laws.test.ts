import test from 'ava'
import fc from 'fast-check'
import { groupAddress, rolloutAddress } from '../../../actors/vocabulary/addresses.ts'
import { contextOf } from '../kernel/actor-record.ts'
import { checkRecord, memoryOf } from './check-record.ts'
import { ADMIN } from './engine.test.kit.ts'
import { NODES, PolicyStory } from './policies.test.kit.ts'

const RUNS = process.env['KONOR_TEST'] === 'full' ? 2_000 : 20

/** What becomes of a node while a revision goes out, and after that: it may think better of it. */
const deed = fc.record({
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
type Deed = typeof deed extends fc.Arbitrary<infer One> ? One : never

async function carryOut({ engine }: PolicyStory, { node, does }: Deed): Promise<void> {
  const { candidate, committed } = engine.group('web')
  const revision = (candidate ?? committed)?.revision ?? 0
  if (does === 'staged' || does === 'applied' || does === 'rejected')
    await engine[does]('web', revision, node)
  else if (does === 'offline' || does === 'alive') await engine.liveness(does, node)
  // A node that is drained already is not drained again.
  else await engine.submit(ADMIN, `${does}-node`, { node }).catch(() => undefined)
  await engine.quiet()
}

test('one node that says no is heard: before the commit by its policy, after it by whoever looks at the group', async t => {
  const seen = { steady: 0, degraded: 0 }
  await fc.assert(
    fc.asyncProperty(
      fc.constantFrom('eventual', 'strong'),
      fc.boolean(),
      fc.array(deed, { minLength: 10, maxLength: 40 }),
      async (policy, isRolling, deeds) => {
        const story = await PolicyStory.begin(`{ uses: ${policy} }`)
        if (isRolling) {
          await story.publish('two')
          // Half of a group and one against it: the next node decides for `eventual`, and none has to for `strong`.
          await story.engine.applied('web', 2, ...NODES.slice(0, NODES.length / 2))
          await story.engine.rejected('web', 2, ...NODES.slice(-1))
        }
        for (const one of deeds) {
          await carryOut(story, one)
          const { state } = story.engine.kernel
          checkRecord(state, [], [], { ...memoryOf(state), unheard: new Set() })
          const now = story.engine.stateOf(groupAddress('web'))
          if (now === 'steady' || now === 'degraded') seen[now]++
          const { candidate } = story.engine.group('web')
          if (candidate === null || policy === 'eventual') continue
          const rollout = story.engine.record(rolloutAddress('web', candidate.revision))
          t.is(contextOf(rollout).counts.rejected, 0, 'a node said no, and strong goes on')
        }
        await story.engine.stop()
      },
    ),
    { numRuns: RUNS, seed: 1, includeErrorInReport: true },
  )
  t.true(seen.steady > RUNS && seen.degraded > RUNS, `hardly ever was it: ${JSON.stringify(seen)}`)
})
