import test from 'ava'
import { digestOfBytes } from '../../actors/domain/canonical/digest.ts'
import type { GroupView, RevisionView } from '../core/contract/views.ts'
import { conditionOf } from './condition.ts'

const at = (revision: number, restores?: number): RevisionView => ({
  revision,
  digest: digestOfBytes(Buffer.from('values')),
  at: '2026-01-01T12:00:00.000Z',
  pins: {},
  ...(restores === undefined ? {} : { restores }),
})

const settled: GroupView = {
  name: 'web',
  sets: ['/a'],
  policy: 'eventual',
  labels: {},
  state: 'steady',
  committed: at(1),
  held: [],
  counts: { nodes: 2, live: 2, has: 2, applied: 2, programs: 2 },
}

test("a group's earlier revision does not satisfy a wait for its newest change", t => {
  const held = { path: '/a', pinned: 1, head: 2 }
  const groups: Readonly<Record<string, GroupView>> = {
    settled,
    rolling: { ...settled, state: 'rolling', candidate: at(2) },
    next: { ...settled, held: [{ ...held, job: 'j2' }] },
    back: {
      ...settled,
      committed: at(3, 1),
      held: [held],
      rolledBack: { job: 'j2', outcome: 'rolled-back', revision: 2 },
    },
  }
  const statesFor = (wanted: string) => {
    const condition = conditionOf('group', wanted)
    return Object.values(groups).map(group => condition(group))
  }
  t.deepEqual(statesFor('applied'), ['holds', 'not-yet', 'not-yet', 'never'])
  t.deepEqual(statesFor('committed'), ['holds', 'not-yet', 'not-yet', 'never'])
  t.deepEqual(statesFor('revision=2'), ['not-yet', 'not-yet', 'not-yet', 'never'])
  t.deepEqual(statesFor('revision=1'), ['holds', 'holds', 'holds', 'holds'])
  t.deepEqual(statesFor('steady'), ['holds', 'not-yet', 'not-yet', 'holds'])
})

test('an upgrade state is accepted under its displayed name and its API value', t => {
  for (const wanted of ['rolled-back', 'undone'])
    t.is(conditionOf('offer', wanted)({ state: 'undone' }), 'holds')
})
