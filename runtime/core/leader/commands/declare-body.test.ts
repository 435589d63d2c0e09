import test from 'ava'
import { digestOf } from '../../../../actors/domain/canonical/digest.ts'
import { WIDE_PLAN_GROUPS } from '../../../../actors/job/context.ts'
import { resolvePolicy } from '../../../../policies/resolve-policy.ts'
import { urgentPolicy } from '../prepare/plan/immediate-jobs.ts'
import { packPlan, unpackPlan } from './declare-body.ts'

test("a packed urgent plan keeps each group's quorum", t => {
  const guarded = resolvePolicy({ name: 'guarded', uses: 'guarded', with: {} }) ?? t.fail()
  const digest = digestOf('content')
  const content = { base: 1, digest, sizeBytes: 1, sets: [], pins: {} }
  const groups = Array.from({ length: WIDE_PLAN_GROUPS }, (_, index) => ({
    ...content,
    group: `web-${index}`,
    policy: urgentPolicy(guarded, index === 0 ? 25 : 0),
  }))
  const recorded = packPlan({ digest, blob: digest, groups })
  t.is(recorded.packed?.policies.length, 2)
  t.deepEqual(unpackPlan(recorded).groups, groups)
})
