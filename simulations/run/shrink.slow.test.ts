import test from 'ava'
import { shrink, SHRINK_MS_MAX } from './shrink.ts'
import { simulate, type SimulationResult } from './simulate.ts'
import { optionsOfSeed } from './simulation-options.ts'

test('shrinking finds the events that jointly violate a guarantee, within its run limit', async t => {
  const whole = await simulate(optionsOfSeed(11, { nodes: 3, processes: 1, deedCount: 30, faultCount: 20 }))
  const [first, , third] = whole.faults
  const last = whole.operations.at(-1)
  const required = [first?.id, third?.id, last?.id]
  // A bug that needs three specific events.
  const run = async (options: typeof whole.options): Promise<SimulationResult> => {
    const isIn = ({ id }: { readonly id: string }): boolean => options.only?.includes(id) !== false
    const faults = whole.faults.filter(isIn)
    const operations = whole.operations.filter(isIn)
    const ids = [...faults, ...operations].map(({ id }) => id)
    const breaks = required.every(id => id !== undefined && ids.includes(id))
    return {
      ...whole,
      options,
      faults,
      operations,
      violations: breaks ? [{ promise: 4, what: 'as planted' }] : [],
    }
  }
  const phases = new Set<string>()
  const { result, runs, reachedLimit, simpler } = await shrink(await run(whole.options), {
    run,
    onRun: phase => phases.add(phase),
  })
  t.deepEqual(result.options.only, [first?.id, third?.id, last?.id])
  t.true(runs < 150)
  t.false(reachedLimit)
  // The planted bug depends on no option.
  t.like(simpler, { nodes: 1, groups: 1, processes: 0 })
  t.deepEqual([...phases], ['kinds', 'the tail', 'faults', 'operations', 'nodes and options'])
})

test('shrinking stops at its time limit and returns the best result so far', async t => {
  const whole = await simulate(optionsOfSeed(11, { deedCount: 6, faultCount: 6 }))
  const violations = [{ promise: 4, what: 'as planted' }]
  let nowMs = 0
  const { runs, reachedLimit } = await shrink(
    { ...whole, violations },
    {
      nowMs: () => nowMs,
      run: async options => {
        nowMs += SHRINK_MS_MAX / 2 + 1
        return { ...whole, options, violations: [] }
      },
    },
  )
  t.is(runs, 2)
  t.true(reachedLimit)
})
