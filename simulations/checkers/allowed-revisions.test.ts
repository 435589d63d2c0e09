import test from 'ava'
import type { Observation } from '../cluster/simulated-process.ts'
import type { GroupPlan } from '../cluster/topology.ts'
import { allowedRevisions } from './allowed-revisions.ts'
import { announcedRollbacks } from './announced-rollbacks.ts'
import { evidenceOf, journalOf, type Output, wireOf } from './evidence.test.kit.ts'

const seen = (revision: number, activation: number, values: object = { left: 1, right: 1 }, atMs = 9_000) =>
  ({
    atMs,
    node: 'n1',
    process: 'a',
    snapshot: { group: 'web', revision, activation, digest: `d${revision}`, stale: false, values },
  }) as unknown as Observation
const committed = (revision: number): Output => ['group.committed', { group: 'web', revision }]
const started = (revision: number): Output => ['rollout.started', { group: 'web', revision }]
const group = (uses: 'strong' | 'eventual'): GroupPlan => ({
  name: 'web',
  sets: [],
  policy: { uses, with: {} },
})
/** Guarantees 2 and 4 both apply to the revisions that processes see. */
const judge = (uses: 'strong' | 'eventual', outputs: Output[], observations: Observation[], more = {}) => {
  const topology = { groups: [group(uses)], nodes: [] }
  const evidence = evidenceOf({ topology, records: journalOf([[], outputs]), observations, ...more })
  return [...allowedRevisions(evidence), ...announcedRollbacks(evidence)].map(({ promise }) => promise)
}

const both = [committed(1), committed(2)]

test('accepts complete revisions in increasing order, and a fallback that the node reported', t => {
  t.deepEqual(judge('strong', both, [seen(1, 1), seen(2, 2)]), [])
  const fallbacks = [{ node: 'n1', group: 'web', activation: 3 }]
  t.deepEqual(judge('strong', both, [seen(2, 2), seen(1, 3)], { fallbacks }), [])
  t.deepEqual(judge('strong', both, [seen(2, 2), seen(1, 4)], { fallbacks }), [])
  const rebuilt = [{ node: 'n1', atMs: 8_000 }]
  t.deepEqual(judge('strong', both, [seen(2, 9, undefined, 7_000), seen(1, 1)], { rebuilt }), [])
})

test('detects a mixed snapshot, and a revision with two contents', t => {
  t.deepEqual(judge('strong', both, [seen(1, 1, { left: 1, right: 2 })]), [2])
  t.deepEqual(judge('strong', both, [seen(1, 1), seen(1, 1, { left: 3, right: 3 })]), [2])
})

test('detects an uncommitted revision under strong, and one with no rollout under eventual', t => {
  t.deepEqual(judge('strong', [started(1)], [seen(1, 1)]), [2])
  t.deepEqual(judge('eventual', [started(1)], [seen(1, 1)]), [])
  t.deepEqual(judge('eventual', [started(2)], [seen(1, 1)]), [2])
  t.deepEqual(judge('strong', [committed(1)], [seen(1, 1, undefined, 500)]), [2])
})

test('detects an unreported fallback, and an activation that decreases or changes its revision', t => {
  t.deepEqual(judge('strong', both, [seen(2, 2), seen(1, 3)]), [4])
  t.deepEqual(judge('strong', both, [seen(1, 2), seen(2, 1)]), [4])
  const fallbacks = [{ node: 'n1', group: 'web', activation: 2 }]
  t.deepEqual(judge('strong', both, [seen(2, 2), seen(1, 3)], { fallbacks }), [4])
  t.deepEqual(judge('strong', both, [seen(1, 2), seen(2, 2)]), [4])
})

test('allows a revision number that a restore discarded to be reused for other content', t => {
  const lost = journalOf([[], [committed(2)]])
  const restores = [{ atMs: 5_000, keptMs: 500, keptSeq: 0, lost }]
  const other = (revision: number, activation: number) => {
    const observation = seen(revision, activation, { left: 3, right: 3 })
    return {
      ...observation,
      snapshot: { ...observation.snapshot, digest: 'other' },
    } as unknown as Observation
  }
  t.deepEqual(judge('strong', both, [seen(2, 2), other(2, 3)], { restores }), [])
  t.deepEqual(judge('strong', [committed(1)], [seen(2, 2)], { restores }), [])
  t.deepEqual(judge('strong', both, [seen(1, 1), other(1, 2)], { restores }), [2])
  t.deepEqual(judge('strong', both, [seen(2, 2), seen(2, 3, { left: 3, right: 3 })], { restores }), [2])
  t.deepEqual(judge('strong', both, [seen(2, 2), seen(1, 3)], { restores }), [4])
  const left = (atMs: number) =>
    wireOf(atMs, 'got', ['central', 'n1'], { t: 'desire', desire: { group: 'web', removed: true } })
  const again = [seen(2, 2, undefined, 4_000), seen(1, 3, undefined, 9_000)]
  t.deepEqual(judge('strong', both, again, { restores, wire: [left(4_500)] }), [])
  t.deepEqual(judge('strong', both, again, { restores, wire: [left(3_500)] }), [4])
})

test('detects a rollout that starts during a freeze, but allows a rollback', t => {
  const frozen: Output = ['cluster.frozen', {}]
  t.deepEqual(judge('strong', [frozen, started(1)], []), [2])
  t.deepEqual(
    judge('strong', [frozen, ['rollout.started', { group: 'web', revision: 1, policy: '' }]], []),
    [],
  )
  t.deepEqual(judge('strong', [frozen, ['cluster.thawed', {}], started(1)], []), [])
})
