import test from 'ava'
import { decide, digestsOf, isOutdated, type Observation, type Release } from './release-record.ts'

function release(A: string, B: string): Release {
  return { edition: A + B, digests: digestsOf({ A, B }) }
}

const RELEASED = release('a1', 'b1')

test('a change that replaces an edit releases no template and no Secret', t => {
  const seen: Observation = {
    present: release('a2', 'b1'),
    values: release('other', 'b1').digests,
    isCommitted: true,
    result: 'replaced',
    deploys: [],
    isQuiet: true,
  }
  const deploys = ['Deployment/web']
  const present = { ...seen.present, secret: { edition: '2', id: '2' } }
  t.true(decide(RELEASED, { ...seen, deploys }).isPending)
  t.true(decide(RELEASED, { ...seen, present }).isPending)
  t.false(decide(RELEASED, seen).isPending)
  // Another layer hides the key of a committed edit.
  t.false(decide(RELEASED, { ...seen, deploys, result: 'committed' }).isPending)
})

test('a mitigation with the values of a rejected edit does not release its template', t => {
  const present = release('a2', 'b1')
  const deploys = ['Deployment/web']
  const seen = { present, values: present.digests, deploys, isQuiet: true }
  t.true(decide(RELEASED, { ...seen, result: 'failed', isCommitted: false, isMitigation: true }).isPending)
  t.true(decide(RELEASED, { ...seen, result: 'replaced', isCommitted: true }).isPending)
  // The canary of a retry has run that template.
  t.false(decide(RELEASED, { ...seen, result: 'failed', isCommitted: false }).isPending)
})

test('the hold outlasts the first writes of a rollback', t => {
  const present = { ...RELEASED, edition: 'restored' }
  const seen = { present, values: present.digests, deploys: ['Deployment/web'], isCommitted: true }
  t.true(decide(RELEASED, { ...seen, result: 'pending', isQuiet: false }).isPending)
  t.false(decide(RELEASED, { ...seen, result: 'pending', isQuiet: true }).isPending)
})

test('an unreleased edit is outdated once the original has other data', t => {
  const first = release('a2', 'b2')
  const { digests } = first
  for (const present of [release('a2', 'b3'), release('a2', 'b1'), release('a3', 'b3'), RELEASED])
    t.true(isOutdated(digests, digests, RELEASED, present), present.edition)
  const second = release('a3', 'b2')
  t.false(isOutdated(digests, digests, RELEASED, first))
  t.false(isOutdated(digests, digests, first, second))
  t.false(isOutdated(RELEASED.digests, digests, RELEASED, second))
})
