import test from 'ava'
import * as fc from 'fast-check'
import { deploymentStateAddress } from '../../../actors/domain/addresses.ts'
import { contextOf, isDone, isInState } from '../../core/kernel/actor-record.ts'
import { TestCore } from '../../core/leader/core.test.kit.ts'
import { STACK_ACTIONS, STACK_PATH, stackScenario } from '../../core/leader/stack-scenario.test.kit.ts'
import type { StateName } from '../../core/kernel/state-names.ts'
import { declaredDocument } from '../../core/leader/state-queries.ts'

const RUNS = process.env['KONOR_TEST'] === 'full' ? 200 : 8

test('no sequence of actions destroys or repeats work without promotion, or loses a job', async t => {
  const scenarios = fc.array(fc.constantFrom(...STACK_ACTIONS), { minLength: 80, maxLength: 120 })
  const property = fc.property(scenarios, async actions => {
    const core = await TestCore.start()
    const act = await stackScenario(core)
    const { view } = core.leader
    const inspect = () => {
      const record = view.get(deploymentStateAddress(STACK_PATH))
      return (
        record && {
          ...contextOf(record),
          isIn: (...states: StateName<'stack'>[]) => states.some(state => isInState(record, state)),
        }
      )
    }
    for (const deed of actions) {
      const before = inspect()
      await act(deed)
      const now = inspect()
      const waiting = [...(now?.order?.jobs ?? []), ...(now?.next?.jobs ?? [])]
      const open = view.list('job').filter(job => !isDone(job) && contextOf(job).stacks !== undefined)
      holds(
        'exactly the open jobs wait at the stack',
        open
          .map(job => contextOf(job).id)
          .sort()
          .join() === waiting.sort().join(),
      )
      holds(
        'document and stack end together',
        (declaredDocument(view, 'deployment', STACK_PATH) === undefined) === (now === undefined),
      )
      if (before?.touched && now === undefined)
        holds('it is deleted only when an engine confirms it', deed === 'done')
      const wasUnknown = before?.isIn('unknown') === true
      if (wasUnknown && deed !== 'promote')
        holds('only a promotion ends unknown', now?.isIn('unknown') === true)
      if (now === undefined) continue
      const { task, plan, order, next, doubts, trouble, applied, touched } = now
      if (task?.do === 'apply' && plan !== null && plan.counts.replace + plan.counts.destroy > 0)
        holds('a loss was promoted', plan.approvals.length > 0)
      if (before?.task?.do === 'apply' && task?.id === before.task.id)
        holds('an apply stays on the runner of its plan', now.runner?.node === before.runner?.node)
      if (now.isIn('idle') && trouble === null)
        holds('ready is what was applied', applied !== null && touched?.inputs === applied.inputs)
      holds('task', (task !== null) === now.isIn('planning', 'applying'))
      holds('order', now.isIn('unknown') || (order === null) === now.isIn('idle'))
      holds('next', next === null || now.isIn('applying'))
      holds('doubts', doubts.length > 0 === now.isIn('unknown'))
    }
    await core.stop()
  })
  await t.notThrowsAsync(fc.assert(property, { numRuns: RUNS }))
})

function holds(law: string, isTrue: boolean): void {
  if (!isTrue) throw new Error(`broken: ${law}`)
}
