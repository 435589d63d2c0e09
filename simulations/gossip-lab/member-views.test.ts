import test from 'ava'
import { MemberViews } from './member-views.ts'

function pair(): MemberViews {
  const observations = new MemberViews()
  for (const name of ['a', 'b']) observations.recordStart(name, 0)
  observations.add({ by: 'a', sight: 'up', of: 'b', atMs: 1 })
  observations.add({ by: 'b', sight: 'up', of: 'a', atMs: 2 })
  return observations
}

test('members agree when each sees exactly the other live members', t => {
  const observations = pair()
  t.true(observations.agreed)
  observations.recordStart('c', 3)
  t.false(observations.agreed)
  for (const by of ['a', 'b']) observations.add({ by, sight: 'up', of: 'c', atMs: 4 })
  t.true(observations.isSeenByAll('c'))
  t.false(observations.agreed, 'c sees no member yet')
  t.true(observations.agree(['a'], ['a', 'b', 'c']))
})

test('the death of a killed member is expected, and that of a live member is false', t => {
  const observations = pair()
  observations.expectExit('b')
  observations.add({ by: 'a', sight: 'down', of: 'b', atMs: 5 })
  t.deepEqual(observations.deathTimesMs('b'), [5])
  t.true(observations.isSeenByNone('b'))
  t.deepEqual(observations.falseDeaths, [])
  const other = pair()
  const death = { by: 'a', sight: 'down', of: 'b', atMs: 6 } as const
  other.add(death)
  t.deepEqual(other.falseDeaths, [death])
  t.false(other.agreed)
})
