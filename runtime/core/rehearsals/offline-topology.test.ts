import test from 'ava'
import type { ManifestDocument } from '../manifest/manifest-document.ts'
import { offlineTopology } from './offline-topology.ts'

const origin = { file: 'change.yaml', line: 1 }
const set: ManifestDocument = { kind: 'ConfigSet', path: '/a', labels: {}, entries: { x: 1 }, origin }
const policy = (name: string, more: object = {}): ManifestDocument => ({
  kind: 'Policy',
  name,
  labels: {},
  uses: 'eventual',
  with: {},
  origin,
  ...more,
})

test('a change without a group uses the policy that is supplied with it', t => {
  const chosen = (...documents: readonly ManifestDocument[]) =>
    offlineTopology([set, ...documents], { nodes: 3, processes: 1 }).topology.groups.map(
      group => group.policy,
    )
  t.deepEqual(chosen(), ['eventual'])
  t.deepEqual(chosen(policy('mine')), ['mine'])
  t.deepEqual(chosen(policy('rest'), policy('hours', { uses: 'constrained', with: { then: 'rest' } })), [
    'hours',
  ])
})

test('synthetic nodes have the labels that the policies select by', t => {
  const waves = [{ where: { zone: 'a' } }, { where: { zone: 'b' } }, '100%']
  const given = policy('zones', { uses: 'canary', with: { then: { uses: 'gradual', with: { waves } } } })
  const labelsOf = (...documents: readonly ManifestDocument[]) =>
    offlineTopology(documents, { nodes: 3, processes: 1 }).topology.nodes.map(({ labels }) => labels)
  t.deepEqual(labelsOf(set, given), [{ zone: 'a' }, { zone: 'b' }, {}])
  const spread = policy('spread', { uses: 'gradual', with: { waves: [{ perLabel: 'rack', count: 1 }] } })
  t.deepEqual(labelsOf(set, spread), [{ rack: 'rack-1' }, { rack: 'rack-2' }, { rack: 'rack-3' }])
  t.deepEqual(labelsOf(set), [undefined, undefined, undefined])
})

test('a custom statechart is passed to the rehearsal unchanged', t => {
  const machine = { initial: 'one', states: { one: {} } }
  const documents = [set, policy('mine', { uses: 'machine', machine })]
  const { topology } = offlineTopology(documents, { nodes: 3, processes: 1 })
  t.deepEqual(topology.policies, [{ name: 'mine', uses: 'machine', with: {}, machine }])
})
