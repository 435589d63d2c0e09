import test from 'ava'
import { ADMIN } from './engine.test.kit.ts'
import { groupNames, groupText, setLevel, setText, SHARED, startFleet } from './growth.test.kit.ts'
import { plainJob } from './prepare-apply.ts'
import { SET_GROUPS_MAX } from './job-limits.ts'

test('the group past the bound is refused, and a set that is past it already stays changeable', async t => {
  t.timeout(600_000)
  const engine = await startFleet(SET_GROUPS_MAX)
  await t.throwsAsync(engine.apply(groupText('last')), {
    code: 'KONOR_PLAN_TOO_WIDE',
    message: /^with group last, a change of \/shared would concern 10001 groups, and the limit is 10000:/,
  })
  // As a program of before took them: past the place where the bound is asked.
  const groups = groupNames(2_000).map(name => ({
    name: `old-${name}`,
    sets: [SHARED],
    policy: 'eventual',
    labels: {},
  }))
  const job = plainJob(engine.request('apply'), 'apply', [], [])
  await engine.submit(ADMIN, 'declare', {
    job,
    sets: [],
    groups,
    policies: [],
    retry: [],
    idempotency: null,
    action: 'apply',
  })
  const { state, outcomes } = engine.job(await setLevel(engine, SHARED, 'second'))
  t.is(state, 'succeeded')
  t.is(outcomes.length, SET_GROUPS_MAX + groups.length)
  await t.notThrowsAsync(
    engine.apply(groupText('g1', [SHARED], 'strong')),
    'a group that is there may change',
  )
  await t.notThrowsAsync(engine.apply(setText('/other') + groupText('g2', ['/other'])), 'and leave')
  await engine.stop()
})
