import test from 'ava'
import { ADMIN } from './core.test.kit.ts'
import { groupNames, groupText, setLevel, setText, SHARED, startFleet } from './growth.test.kit.ts'
import { plainJob } from './prepare/plan/job-input.ts'
import { SET_GROUPS_MAX } from './prepare/checks/job-limits.ts'

test('rejects a group above the limit, but a ConfigSet already above it can still change', async t => {
  t.timeout(600_000)
  const core = await startFleet(SET_GROUPS_MAX)
  await t.throwsAsync(core.apply(groupText('last')), {
    code: 'KONOR_PLAN_TOO_WIDE',
    message: /^with group last, a change of \/shared would concern 10001 groups, and the limit is 10000:/,
  })
  // Bypass the limit check, as an older release did.
  const groups = groupNames(2_000).map(name => ({
    name: `old-${name}`,
    sets: [SHARED],
    policy: 'eventual',
    labels: {},
  }))
  const job = plainJob(core.request('apply'), 'apply', [], [])
  await core.submit(ADMIN, 'declare', {
    job,
    sets: [],
    groups,
    policies: [],
    retry: [],
    idempotency: null,
    action: 'apply',
  })
  const { state, outcomes } = core.job(await setLevel(core, SHARED, 'second'))
  t.is(state, 'succeeded')
  t.is(outcomes.length, SET_GROUPS_MAX + groups.length)
  await t.notThrowsAsync(core.apply(groupText('g1', [SHARED], 'strong')), 'a group that is there may change')
  await t.notThrowsAsync(core.apply(setText('/other') + groupText('g2', ['/other'])), 'and leave')
  await core.stop()
})
