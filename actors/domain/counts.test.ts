import test from 'ava'
import type { Digest } from './canonical/digest.ts'
import { NO_COUNTS, recount, type CountedNode } from './counts.ts'
import type { Revision } from './revision.ts'

test('ignores reports for another revision, or for the same number with different content', t => {
  const [one, two] = [1 as Revision, 2 as Revision]
  const [its, other] = ['a' as Digest, 'b' as Digest]
  const applied = { revision: one, phase: 'applied' } as CountedNode['progress']
  const node: CountedNode = { offline: false, active: one, digest: its, progress: applied }
  const countedFor = (revision: Revision, digest: Digest): number =>
    recount(NO_COUNTS, { revision, digest }, null, node).applied
  t.is(countedFor(one, its), 1)
  t.is(countedFor(two, its), 0)
  t.is(countedFor(one, other), 0)
})
