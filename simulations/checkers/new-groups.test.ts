import test from 'ava'
import { findings } from './change-history.test.kit.ts'
import type { Output } from './evidence.test.kit.ts'
import { newGroups } from './new-groups.ts'
import { type Lifetime, pipelineOf } from './soak-history.test.kit.ts'

const group = 'prod-eu'
const CREATED: readonly Output[] = [
  ['group.declared', { group }],
  ['group.committed', { group, job: 'create', revision: 1 }],
]
const DELIVERED: Output = ['group.committed', { group, job: 'd1', revision: 2 }]
const ENDED: Output = ['job.ended', { job: 'd1', state: 'succeeded' }]
const FIRST: Lifetime = { group, revision: 1, hasValue: false, fromS: 16 }

function judge(lifetimes: readonly Lifetime[], ...last: readonly Output[]): string {
  return findings(newGroups(pipelineOf({ startS: 30, lifetimes, events: { 15: CREATED, 31: last } })))
}

test('accepts a new group that gets the change after the soak', t => {
  t.is(judge([FIRST, { group, revision: 2, hasValue: true, fromS: 31 }], DELIVERED, ENDED), '')
})

test('detects a new group that starts with the soaking change, or never gets it', t => {
  t.regex(judge([{ ...FIRST, hasValue: true }], ENDED), /saw d1 at 16.000 s, during its soak/)
  t.regex(judge([FIRST], ENDED), /the new group prod-eu lacks its limit/)
})
