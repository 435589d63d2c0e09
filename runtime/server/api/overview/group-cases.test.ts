import test from 'ava'
import type { StateReads } from '../../../core/contract/reads.ts'
import type { GroupNodeView, GroupView } from '../../../core/contract/views.ts'
import { groupCase } from './group-cases.ts'

function caseOf(group: object, ...nodes: readonly Partial<GroupNodeView>[]) {
  const counts = { nodes: 3, live: 3, has: 2, applied: 2, programs: 3 }
  const steady = { name: 'web', state: 'steady', committed: { revision: 4 }, held: [], counts }
  const odd = nodes.map((one, at) => ({ node: `n${at}`, liveness: 'alive', active: 3, ...one }))
  return groupCase(
    { divergedNodes: () => odd } as unknown as StateReads,
    { ...steady, ...group } as unknown as GroupView,
  )
}

test('a live node that stays on another revision has diverged', t => {
  const coming = { progress: { revision: 4, phase: 'staged' } }
  t.is(caseOf({}, coming, { liveness: 'offline' }, { draining: true }), undefined)
  t.like(caseOf({}, coming, { fallback: { from: 4, reason: 'billing died' } }), {
    kind: 'group-drifted',
    view: { reason: 'n1: serves revision 3 instead of 4 (billing died)' },
  })
})

test('a rejection outranks a waiting rollout, and a freeze is not reported per group', t => {
  const rollout = {
    revision: 5,
    job: 'j',
    needsPerson: true,
    counts: { rejected: 1, has: 2, applied: 2, programs: 3 },
  }
  const statuses = [{ subject: 'rollout', needsPerson: true, actions: ['promote', 'pause', 'abort'] }]
  const waiting = { statuses, state: 'rolling', candidate: { revision: 5 }, rollout }
  t.like(caseOf(waiting, { progress: { revision: 5, phase: 'rejected', reason: 'billing: too much' } }), {
    kind: 'rollout-refused',
    view: { reason: 'n0: billing: too much', verbs: ['abort', 'promote'] },
  })
  t.is(caseOf(waiting)?.kind, 'rollout-waits')
  t.is(caseOf({ ...waiting, statuses: [{ subject: 'rollout', phase: 'frozen', actions: [] }] }), undefined)
})
