import test from 'ava'
import * as fc from 'fast-check'
import { SINCE } from '../../../../actors/domain/fold-version.ts'
import { judgedFields } from '../../../../policies/vocabulary/request-record.ts'
import { foldedAs } from '../../../core/leader/folded-as.test.kit.ts'
import { openKernel } from '../../../core/leader/open-kernel.ts'
import { TestFleet } from '../../../core/leader/scenarios/lost-nodes.test.kit.ts'
import { REGISTRY } from '../../../modules.ts'
import { evidenceOf } from './rollout-evidence.ts'

const RUNS = process.env['KONOR_TEST'] === 'full' ? 300 : 15
const NODES = ['old-1', 'old-2']

const loads = fc.constantFrom('never', 'unverified', 'restart')
const laterEvent = fc.record({
  node: fc.constantFrom(...NODES),
  does: fc.constantFrom('running', 'running', 'gone', 'gone', 'none', 'offline', 'alive', 'rejected'),
  loads,
})
type LaterEvent = typeof laterEvent extends fc.Arbitrary<infer One> ? One : never

/** Commits a change whose requests pass. */
async function commit(process: object): Promise<TestFleet> {
  const fleet = await TestFleet.start({ uses: 'guarded', with: { bake: '1m' } }, NODES.length)
  const latest = { changed: { total: 50, failed: 0 }, unchanged: { total: 50, failed: 0 } }
  fleet.core.checkFields = {
    requests: { finding: '', isUnjudged: false, ...judgedFields('passed', { latest }) },
  }
  await fleet.write()
  for (let wave = 0; wave < 5 && fleet.outcome === 'pending'; wave++) {
    const { offered, revision } = fleet
    for (const node of offered) await fleet.report(node, revision, { ...process, baking: true })
    await fleet.wait(60_000)
    for (const node of offered) await fleet.report(node, revision, process)
  }
  return fleet
}

async function perform(fleet: TestFleet, { node, does, loads: how }: LaterEvent): Promise<void> {
  const { core, revision } = fleet
  if (does === 'offline' || does === 'alive') await core.liveness(does, node)
  else if (does === 'rejected') await core.rejected('fleet', revision, node)
  else await fleet.report(node, revision, does === 'none' ? null : { wrapper: true, loads: how, state: does })
}

test('after the end of a rollout, reports, liveness and a restart can only turn its verdict into harmed', async t => {
  const seen = new Set<string>()
  await fc.assert(
    fc.asyncProperty(loads, fc.array(laterEvent, { minLength: 4, maxLength: 12 }), async (how, events) => {
      const fleet = await commit({ wrapper: true, loads: how })
      const { core, revision } = fleet
      let before = evidenceOf(core.leader.view, 'fleet', revision)
      t.is(before?.result, how === 'restart' ? 'tested' : 'untested')
      for (const one of events) {
        await perform(fleet, one)
        const after = evidenceOf(core.leader.view, 'fleet', revision)
        if (before?.result === 'harmed' || after?.result !== 'harmed') t.deepEqual(after, before)
        seen.add(after?.result ?? '')
        before = after
      }
      await core.stop()
      const { kernel } = await openKernel(REGISTRY, core.journal)
      t.deepEqual(evidenceOf(kernel.state, 'fleet', revision), before)
      const old = await foldedAs(SINCE.verdictsAreStored - 1, core)
      t.regex(evidenceOf(old.state, 'fleet', revision)?.result ?? '', /^(?:untested|harmed)$/)
    }),
    { numRuns: RUNS, seed: 1 },
  )
  t.deepEqual([...seen].sort(), ['harmed', 'tested', 'untested'])
})
