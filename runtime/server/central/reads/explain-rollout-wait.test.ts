import test, { type ExecutionContext } from 'ava'
import { NODE, SYSTEM } from '../../../core/leader/core.test.kit.ts'
import { NODES, PolicyScenario } from '../../../core/leader/scenarios/policies.test.kit.ts'
import { rolloutView } from './rollout-view.ts'

async function withWaves(t: ExecutionContext, waves: string) {
  const scenario = await PolicyScenario.start(`{ uses: gradual, with: { waves: ${waves}, bake: 1m } }`)
  const { core } = scenario
  t.teardown(() => core.stop())
  const waitsFor = () =>
    rolloutView(core.leader.view, core.group('web'), { timeMs: 0, wallMs: 0 }, 0)?.waitsFor ?? ''
  return { scenario, core, waitsFor }
}

test('an empty wave blames offline nodes, and not labels that it does not have', async t => {
  const { scenario, core, waitsFor } = await withWaves(t, '[1, 100%]')
  await core.liveness('offline', ...NODES)
  await scenario.publish('two')
  t.regex(waitsFor(), /^no node is available for this wave: 6 of 6 are offline/)
})

test('an empty wave with labels blames its labels', async t => {
  const { scenario, waitsFor } = await withWaves(t, '[{ where: { zone: none } }, 100%]')
  await scenario.publish('two')
  t.regex(waitsFor(), /^no node matched the labels.*run konor job undo \w+\)$/)
})

test('a canary that is cut off during its bake is not reported as a late start', async t => {
  const { scenario, core, waitsFor } = await withWaves(t, '[1, 100%]')
  await scenario.publish('two')
  const [node = ''] = scenario.offered()
  const programs = [
    { process: 'shop', instance: '1', state: 'running', revision: 2, sinceMs: 0, baking: true },
  ]
  const status = { active: 2, digest: null, activation: 2, fallback: null, processes: 1, programs }
  const groups = [{ group: 'web', progress: { revision: 2, phase: 'applied' }, ...status }]
  await core.submit(NODE, 'report', { node, seq: 1_000, groups })
  await scenario.wait(61_000)
  t.regex(waitsFor(), /shop on . has not reported a full bake \(.*konor describe node/)
  await core.submit(SYSTEM, 'link-faults', { changes: NODES.map(one => ({ node: one, fault: 'stalling' })) })
  t.deepEqual(
    waitsFor()
      .match(/node \w has a link .*?MTU/g)
      ?.map(text => text[5]),
    [node],
    'only the wave blocks',
  )
  t.notRegex(waitsFor(), /shop/)
})
