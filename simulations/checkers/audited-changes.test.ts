import test from 'ava'
import { auditedChanges } from './audited-changes.ts'
import { evidenceOf, journalOf, type Input, type Output } from './evidence.test.kit.ts'

const request: Input = ['declare', { idempotency: { key: 'k', digest: 'd' } }, 'key/a']
const audit: Output = ['audit', { actor: 'key/a', outcome: 'accepted' }]
const refused: Output = ['audit', { actor: 'key/a', outcome: 'refused' }]
const change: Output = ['configset.declared', {}]

test('accepts one entry per request, none for a retry, and a new one after a rejection', t => {
  const once = journalOf([[request], [audit, change]], [[request], []], [[['report', {}]], []])
  t.deepEqual(auditedChanges(evidenceOf({ records: once })), [])
  const again = journalOf([[request], [refused]], [[request], [audit, change]])
  t.deepEqual(auditedChanges(evidenceOf({ records: again })), [])
})

test('detects a missing, duplicate, rejected or unrequested audit entry', t => {
  const wrong = [
    journalOf([[request], [change]]),
    journalOf([[request], [audit, audit, change]]),
    journalOf([[request], [refused, change]]),
    journalOf([[request], [audit, change]], [[request], [audit, change]]),
    journalOf([[], [audit]]),
  ]
  for (const records of wrong)
    t.true(auditedChanges(evidenceOf({ records })).every(({ promise }) => promise === 11))
  for (const records of wrong) t.true(auditedChanges(evidenceOf({ records })).length > 0)
})

test('a token admits as many distinct keys as it has uses, and none after revocation', t => {
  const created = [[['create-token', { id: 't', uses: 1 }]], [['token.created', { token: 't' }]]] as const
  const revoked = [[['revoke-token', { id: 't' }]], [['token.revoked', { token: 't' }]]] as const
  const admit = (key: string) =>
    [
      [['redeem', { token: 't', key }, `node/${key}`]],
      [['audit', { actor: `node/${key}`, action: 'token.redeem', outcome: 'accepted', resource: 'token/t' }]],
    ] as const
  const violations = (...records: (readonly [readonly Input[], readonly Output[]])[]) =>
    auditedChanges(evidenceOf({ records: journalOf(...records) })).filter(({ what }) =>
      what.includes('used up'),
    ).length
  t.is(violations(created, admit('a'), admit('a')), 0)
  t.is(violations(created, admit('a'), admit('b')), 1)
  t.is(violations(created, revoked, admit('a')), 1)
})
