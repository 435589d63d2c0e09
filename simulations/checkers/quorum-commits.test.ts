import test from 'ava'
import type { GroupPlan } from '../cluster/topology.ts'
import { evidenceOf, journalOf, type Input, type Output } from './evidence.test.kit.ts'
import { quorumCommits } from './quorum-commits.ts'

const joined = (node: string): Output => ['subscription.joined', { group: 'web', node }]
const report = (node: string, phase: string, revision = 2): Input => [
  'report',
  { node, groups: [{ group: 'web', progress: { revision, phase } }] },
]
const commit = (kind = 'apply'): Output => ['group.committed', { group: 'web', revision: 2, kind }]
const judge = (uses: 'strong' | 'eventual', inputs: readonly Input[], ...outputs: Output[]) => {
  const group: GroupPlan = { name: 'web', sets: [], policy: { uses, with: {} } }
  const records = journalOf([[], [joined('n1'), joined('n2'), joined('n3')]], [inputs, outputs])
  return quorumCommits(evidenceOf({ topology: { groups: [group], nodes: [] }, records })).length
}

test('strong commits only after every node has staged the revision', t => {
  const two = [report('n1', 'staged'), report('n2', 'applied')]
  t.is(judge('strong', [...two, report('n3', 'staged')], commit()), 0)
  t.is(judge('strong', two, commit()), 1)
  t.is(judge('strong', [...two, report('n3', 'staging')], commit()), 1)
  t.is(judge('strong', [...two, report('n3', 'staged', 1)], commit()), 1)
  t.is(judge('strong', two, ['subscription.left', { group: 'web', node: 'n3' }], commit()), 0)
})

test('eventual commits after a third of the nodes apply, and a rollback needs no acknowledgements', t => {
  t.is(judge('eventual', [report('n1', 'applied')], commit()), 0)
  t.is(judge('eventual', [report('n1', 'staged')], commit()), 1)
  t.is(judge('eventual', [], commit('rollback')), 0)
})
