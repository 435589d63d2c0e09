import { ok } from 'node:assert'
import test from 'ava'
import * as fc from 'fast-check'
import { forecastWaves } from '../../../../policies/forecast-waves.ts'
import { TestFleet } from '../scenarios/lost-nodes.test.kit.ts'
import { countedNodesOf, waveOutlook } from './wave-outlook.ts'

const replica = { role: 'replica' }
const LABELS = [{ zone: 'a', ...replica }, { zone: 'b', ...replica }, { zone: 'b' }, replica, {}]
const REPEATING = [{ step: 1 }, { step: 2 }, { where: replica, step: 1 }, { each: 'zone' }]

const stage = fc.oneof(
  fc.record({ to: fc.constantFrom(...REPEATING), then: fc.constantFrom('next', 'loop') }),
  fc.record({
    to: fc.constantFrom(1, 2, '50%', '100%', { where: replica }),
    then: fc.constantFrom('next', 'skip'),
  }),
)

/** After its offer, a stage repeats while nodes remain, commits if none remain, or always goes on. */
function policyOf(stages: readonly { to: unknown; then: string }[]) {
  const undo = { target: 'undone', actions: { type: 'rollback', params: { reason: 'failed' } } }
  const commit = { target: 'done', actions: 'commit' }
  const states = [...stages, { to: '100%', then: 'next' }].flatMap(({ to, then }, index) => {
    const next = index === stages.length ? commit : { target: `offer${index + 1}` }
    const always = {
      next: [next],
      loop: [{ guard: 'nodes-remain', target: `offer${index}` }, next],
      skip: [{ guard: 'nodes-remain', ...next }, commit],
    }[then]
    const offer = {
      entry: [{ type: 'offer', params: { to } }, 'activate'],
      always: { guard: 'any-rejected', ...undo },
      on: { ABORT: undo },
      after: { '1m': `passed${index}` },
    }
    return [
      [`offer${index}`, offer],
      [`passed${index}`, { always }],
    ]
  })
  const ends = { done: { type: 'final', entry: 'finish' }, undone: { type: 'final' } }
  return {
    machine: { initial: 'offer0', states: { ...Object.fromEntries(states), ...ends } },
    unverified: 'test',
  }
}

function addedNodes(lines: readonly string[]): readonly number[] {
  return lines.flatMap(line => {
    const [, from, to = from, adds] = /^waves? (\d+)(?: to (\d+))?.*adds (\d+)/.exec(line) ?? []
    return Array.from({ length: Number(to) - Number(from) + 1 }, () => Number(adds))
  })
}

test('the forecast and the status of a custom policy have the waves that it then runs', async t => {
  let longest = 0
  await fc.assert(
    fc.property(fc.array(stage, { minLength: 1, maxLength: 3 }), async stages => {
      const fleet = await TestFleet.start(policyOf(stages), 0)
      try {
        for (const [index, labels] of LABELS.entries()) await fleet.join(`n${index}`, {}, labels)
        await fleet.write()
        const { view } = fleet.core.leader
        const { policy } = fleet.rollout
        ok(policy)
        const forecast = forecastWaves(policy, countedNodesOf(view, 'fleet'), 'fleet')
        const [added, totals] = [[] as number[], new Set<number>()]
        for (let before = 0; fleet.outcome === 'pending' && added.length < 20; await fleet.bake()) {
          const { rollout } = fleet
          ok(rollout.cohort)
          totals.add(waveOutlook(view, rollout, rollout.cohort).of)
          added.push(fleet.offered.length - before)
          before = fleet.offered.length
        }
        if (JSON.stringify([addedNodes(forecast), [...totals]]) !== JSON.stringify([added, [added.length]]))
          throw new Error(
            `waves ${added.join()}, totals ${[...totals].join()}, forecast ${forecast.join('; ')}`,
          )
        longest = Math.max(longest, added.length)
      } finally {
        await fleet.core.stop()
      }
    }),
    { numRuns: 30 },
  )
  t.true(longest >= 5)
})
