import test from 'ava'
import type { StateView } from '../../runtime/core/kernel/kernel-state.ts'
import { CLOSED_CALENDARS } from '../cluster/topology.ts'
import { simulate } from '../run/simulate.ts'
import { optionsOfSeed } from '../run/simulation-options.ts'
import { operation, planOf, webCluster } from '../scenarios/scenario.ts'
import { impossibleStates } from './actor-states.ts'
import { completeRollbacks } from './complete-rollbacks.ts'
import { consistentViews } from './consistent-views.ts'
import { deliveredOptions } from './delivered-options.ts'
import type { Evidence } from './evidence.ts'
import { accurateGroups } from './accurate-groups.ts'
import { accurateJobs } from './accurate-jobs.ts'
import { followedPlans } from './followed-plans.ts'
import { needlessStops } from './needless-stops.ts'
import { orderedEvents } from './ordered-events.ts'
import { policyLimits } from './policy-limits.ts'
import { policyProgress } from './policy-progress.ts'
import { releasedValues } from './released-values.ts'
import { rolloutControls } from './rollout-controls.ts'
import { deterministicFold } from './deterministic-fold.ts'
import { accurateReasons } from './accurate-reasons.ts'

// Each test takes the evidence of one correct run, and changes the policy or what was observed.

const OPTIONS = { waves: [2, '100%'], bake: '4s', failureBudget: 1, progressTimeout: '20s' }

function set(atS: number, key: string, value: string) {
  return operation(atS, 'alice', { kind: 'release', path: '/web', key, value, how: 'set' })
}

const plan = planOf({
  name: 'releases',
  shows: '',
  about: '',
  topology: webCluster(4, { uses: 'gradual', with: OPTIONS }),
  events: [
    set(2, 'limit', 'd1!reject@n1'),
    set(14, 'limit', 'd2!reject@n1+n2+n3+n4'),
    set(32, 'limit', 'd3'),
    operation(33, 'bob', { kind: 'control', group: 'web', action: 'pause' }),
    operation(36, 'bob', { kind: 'control', group: 'web', action: 'resume' }),
  ],
  lastsS: 50,
})
let result: Awaited<ReturnType<typeof simulate>>
let run: Evidence

test.before(async () => {
  result = await simulate(optionsOfSeed(1, { features: [] }), { ...plan, hasOnCall: true })
  run = result.evidence as Evidence
})

function under(options: object): Evidence {
  return { ...run, topology: webCluster(4, { uses: 'gradual', with: { ...OPTIONS, ...options } }) }
}

function withOutputs(change: (outputs: Evidence['records'][number]['outputs']) => typeof outputs): Evidence {
  return { ...run, records: run.records.map(read => ({ ...read, outputs: change(read.outputs) })) }
}

function withFields(type: string, fields: object): Evidence {
  return withOutputs(outputs =>
    outputs.map(one => (one.type === type ? { ...one, data: { ...one.data, ...fields } } : one)),
  )
}

function textOf(violations: readonly { readonly what: string }[]): string {
  return violations.map(({ what }) => what).join('\n')
}

test('the unchanged run commits twice, rolls back once and violates nothing', t => {
  t.deepEqual(result.violations, [])
  t.deepEqual(result.jobs.map(({ state }) => state).toSorted(), [
    'failed',
    'succeeded',
    'succeeded',
    'succeeded',
  ])
})

test('a rollout must keep to the limits of its policy', t => {
  t.regex(textOf(policyLimits(under({ waves: [1, '100%'] }))), /ran on 2 nodes .* may reach only 1/)
  t.regex(textOf(policyLimits(under({ failureBudget: 0 }))), /1 failed nodes and tolerates 0/)
  t.regex(textOf(policyLimits(under({ promote: 'manual' }))), /without a promotion/)
  t.regex(textOf(policyLimits(under({ ...CLOSED_CALENDARS[0] }))), /while its calendar was closed/)
})

test('a rollout must advance when its policy allows it', t => {
  t.regex(textOf(policyProgress(under({ bake: '1s', watchRequests: false }))), /nothing was left to wait for/)
  const evidence = under({})
  const reactions = evidence.reactions.map(one => ({ ...one, behaviour: 'accept' as const }))
  t.regex(textOf(policyProgress({ ...evidence, reactions })), /rolled back .* without a cause/)
})

test('a wait must not be stopped while nothing has failed', t => {
  const stop = {
    type: 'rollout.stopped',
    address: 'wait/web',
    data: { group: 'web', job: 'none', reason: 'none' },
  }
  const evidence = withOutputs(outputs =>
    outputs.some(({ type }) => type === 'rollout.wave') ? [...outputs, stop] : outputs,
  )
  t.regex(textOf(needlessStops(evidence)), /although nothing had failed/)
})

test('an accepted control must have its effect', t => {
  const evidence = withOutputs(outputs => outputs.filter(({ type }) => type !== 'rollout.paused'))
  t.regex(textOf(rolloutControls(evidence)), /accepted rollout.pause .* no effect/)
})

test('a rollback must restore the earlier values', t => {
  const evidence = withOutputs(outputs => outputs.filter(({ data }) => data['kind'] !== 'restore'))
  t.regex(textOf(completeRollbacks(evidence)), /no revision restored the earlier values/)
})

test('processes must run a value that succeeded, and none that was rolled back', t => {
  const observations = run.observations.map(one =>
    one.snapshot.values['limit'] === 'd3'
      ? {
          ...one,
          snapshot: { ...one.snapshot, values: { ...one.snapshot.values, limit: 'd2!reject@n1+n2+n3+n4' } },
        }
      : one,
  )
  const text = textOf(releasedValues({ ...run, observations }))
  t.regex(text, /d3 succeeded, but/)
  t.regex(text, /d2 was rolled-back in web, but/)
})

test('a canceled job must start no rollout', t => {
  const last = result.jobs[0]?.id
  const data = { action: 'job.cancel', outcome: 'accepted', resource: `job/${last}`, detail: {} }
  const evidence = withOutputs(outputs =>
    outputs.some(({ type }) => type === 'rollout.undone')
      ? [...outputs, { type: 'audit', address: '', data }]
      : outputs,
  )
  t.regex(textOf(rolloutControls(evidence)), /was canceled .* but rolled out in web/)
})

test('the journal must not store the plaintext of a sealed value', t => {
  const answers = run.answers.map(one =>
    one.operation.kind === 'release'
      ? { ...one, operation: { ...one.operation, how: 'seal' as const } }
      : one,
  )
  t.regex(textOf(releasedValues({ ...run, answers })), /plaintext of the sealed value of d1/)
})

test('events must be complete and in order', t => {
  t.regex(textOf(orderedEvents(withFields('rollout.wave', { wave: 2 }))), /has the next wave number/)
  t.regex(textOf(orderedEvents(under({ waves: [2, 3, '100%'] }))), /follows the last wave/)
})

test('a reason must describe what happened', t => {
  const withReason = (reason: string): string =>
    textOf(accurateReasons(withFields('rollout.undone', { reason })))
  t.regex(withReason('aborted'), /follows a request/)
  t.regex(withReason('rejected'), /quotes the first rejections/)
  t.regex(withReason('check-failed: undefined'), /is complete/)
})

test('plans and views must have the digest that commits', t => {
  const evidence = withFields('group.committed', { digest: 'other' })
  t.regex(textOf(followedPlans(evidence)), /has the digest that commits/)
  t.regex(textOf(consistentViews(evidence)), /shows its last commit/)
})

test('agents must get the options of the policy', t => {
  t.regex(textOf(deliveredOptions(under({ applyTimeout: '1s' }))), /the policy's timeouts/)
  t.regex(textOf(deliveredOptions(under({ maxRestarts: 0 }))), /crash limit/)
})

test('actors must agree with each other', t => {
  const problems: string[] = []
  deterministicFold(run, state => {
    const withoutNodes = {
      get: state.get.bind(state),
      list: state.list.bind(state),
      effects: () => state.effects(),
      listBelow: (prefix: string) => (prefix.startsWith('sub/') ? [] : state.listBelow(prefix)),
    }
    problems.push(...impossibleStates(withoutNodes as StateView))
  })
  t.regex(problems.join(), /rollout.web.2 counts all nodes/)
})

test('the API must show a pause in the group and in the job', t => {
  const views = run.views.map(sample => ({
    ...sample,
    groups: sample.groups.map(one => (one.state === 'paused' ? { ...one, state: 'rolling' as const } : one)),
    jobs: sample.jobs.map(one => (one.state === 'paused' ? { ...one, state: 'running' as const } : one)),
  }))
  t.regex(textOf(accurateGroups({ ...run, views })), /web showed/)
  t.regex(textOf(accurateJobs({ ...run, views })), /did not show the pause/)
})
