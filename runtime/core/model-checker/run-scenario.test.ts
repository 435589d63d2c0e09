import test from 'ava'
import type { ResolvedPolicy } from '../../../actors/domain/group-plan.ts'
import { resolvePolicy, withoutDefaultWatch } from '../../../policies/resolve-policy.ts'
import { runScenario, type ScenarioResult } from './run-scenario.ts'
import { modelCheckPolicy } from './model-check-policy.ts'

const ABORT = 'undone'
const undone = { type: 'final', entry: { type: 'rollback', params: { reason: 'aborted' } } }

function policyOf(states: Readonly<Record<string, object>>): ResolvedPolicy {
  const document = { name: 'mine', uses: 'machine', with: {}, machine: { initial: 'a', states } }
  const policy = resolvePolicy(document as never, () => undefined)
  if (policy === undefined) throw new TypeError('the policy does not resolve')
  return policy
}

function endOf<Result>(steps: Generator<void, Result, void>): Result {
  let step = steps.next()
  while (step.done !== true) step = steps.next()
  return step.value
}

function played(states: Readonly<Record<string, object>>, eventsMax?: number): ScenarioResult {
  const scenario = { name: 'long', given: 3, steps: [{ when: '9999d pass' }] }
  return endOf(runScenario(policyOf(states), scenario, eventsMax))
}

test('a scenario with an event every millisecond for years stops at the event limit', t => {
  const states = {
    a: { after: { '1ms': 'b' }, on: { ABORT } },
    b: { after: { '1ms': 'a' }, on: { ABORT } },
    undone,
  }
  const { passed, problem } = played(states, 50)
  t.false(passed)
  t.regex(problem ?? '', /^step 1, "9999d pass": the scenario exceeds 50 events/)
})

test('a statechart that sends a new offer on every FACTS event is refuted', t => {
  const offer = (to: number) => ({ type: 'offer', params: { to } })
  const states = {
    a: { entry: offer(1), on: { FACTS: 'b', ABORT } },
    b: { entry: offer(2), on: { FACTS: 'a', ABORT } },
    undone,
  }
  t.throws(() => played(states), { code: 'KONOR_POLICY_REFUTED' })
  t.is(endOf(modelCheckPolicy(policyOf(states))).verdict, 'refuted')
})

test('a statechart offers to one node per zone and rolls back after ten minutes without progress', t => {
  const policy = policyOf({
    a: {
      entry: [{ type: 'offer', params: { to: { perLabel: 'zone', count: 1 } } }, 'activate'],
      always: 'b',
    },
    b: {
      entry: 'mark-progress',
      always: { guard: 'made-progress', target: 'b', reenter: true },
      after: { '10m': 'undone' },
      on: { ABORT },
    },
    undone,
  })
  const steps = [
    { then: '1 node for each zone is offered it' },
    { when: ['9m pass', '1 node applies it', '9m pass'], then: 'it continues' },
    { when: ['1 node goes offline', '1 node comes online', '1m pass'], then: 'it rolls back' },
  ]
  const given = [{ zone: 'a' }, { zone: 'a' }, { zone: 'b' }, { zone: 'b' }]
  t.like(endOf(runScenario(policy, { name: 'silence', given, steps })), { passed: true })
})

const MANUAL = {
  a: { on: { PROMOTE: 'next', ABORT } },
  next: { type: 'final', entry: 'proceed' },
  undone,
}

function problemOf(step: { when?: string | string[]; then?: string }): string | undefined {
  return endOf(runScenario(policyOf(MANUAL), { name: 'phrases', given: 2, steps: [step] })).problem
}

test('scenarios accept phrases for users, nodes and outcomes', t => {
  const proceeds = 'it proceeds to the next policy'
  t.is(problemOf({ then: 'no node is offered it' }), undefined)
  t.is(problemOf({ when: ['n1 goes offline', 'n1 comes online'], then: 'it continues' }), undefined)
  t.is(problemOf({ when: 'a user aborts it', then: 'it rolls back' }), undefined)
  t.is(problemOf({ when: 'a user promotes', then: proceeds }), undefined)
  t.is(problemOf({ then: 'it rolls back' }), 'step 1, "it rolls back": the rollout is in state a')
  t.regex(problemOf({ then: proceeds }) ?? '', /the rollout is in state a$/)
  t.regex(problemOf({ when: 'a user aborts', then: 'it continues' }) ?? '', /has rolled back$/)
})

test('the error for an unknown phrase lists the valid phrases', t => {
  const listed = `${problemOf({ when: 'it rains' })} ${problemOf({ then: 'it rains' })}`
  for (const phrase of ['3 nodes come online', 'a user promotes', 'no node is offered it', 'it rolls back'])
    t.true(listed.includes(phrase), phrase)
  t.notRegex(listed, /[(|?]/)
  for (const kind of ['when', 'then'])
    for (const phrase of String(problemOf({ [kind]: 'it rains' }))
      .replace(/.*one of: /, '')
      .split(', '))
      t.notRegex(problemOf({ [kind]: phrase }) ?? '', /Use one of/)
})

test('an unhealthy process holds back the next wave until it has completed the bake', t => {
  const policy = resolvePolicy(
    withoutDefaultWatch({ name: 'mine', uses: 'gradual', with: { waves: [1, '100%'], bake: '1m' } }),
  )
  const steps = [
    { when: ['n1 applies it', 'n1 becomes unhealthy', '2m pass'], then: '1 node is offered it' },
    { when: 'n1 stays up for the bake', then: '3 nodes are offered it' },
  ]
  const result = endOf(runScenario(policy as ResolvedPolicy, { name: 'unhealthy', given: 3, steps }))
  t.is(result.problem, undefined)
})
