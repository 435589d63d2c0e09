import test from 'ava'
import { auditedChanges } from './audited-changes.ts'
import { evidenceOf, journalOf, type Input, type Output } from './evidence.test.kit.ts'

const asked: Input = ['declare', { idempotency: { key: 'k', digest: 'd' } }, 'key/a']
const audit: Output = ['audit', { actor: 'key/a', outcome: 'accepted' }]
const refused: Output = ['audit', { actor: 'key/a', outcome: 'refused' }]
const change: Output = ['configset.declared', {}]

test('one entry for each thing asked, none for a repetition, and again one for what was refused before', t => {
  const once = journalOf([[asked], [audit, change]], [[asked], []], [[['report', {}]], []])
  t.deepEqual(auditedChanges(evidenceOf({ records: once })), [])
  const again = journalOf([[asked], [refused]], [[asked], [audit, change]])
  t.deepEqual(auditedChanges(evidenceOf({ records: again })), [])
})

test('a change without an entry, with two, with a refused one, or in the name of who asked nothing is found', t => {
  const wrong = [
    journalOf([[asked], [change]]),
    journalOf([[asked], [audit, audit, change]]),
    journalOf([[asked], [refused, change]]),
    journalOf([[asked], [audit, change]], [[asked], [audit, change]]),
    journalOf([[], [audit]]),
  ]
  for (const records of wrong)
    t.true(auditedChanges(evidenceOf({ records })).every(({ promise }) => promise === 11))
  for (const records of wrong) t.true(auditedChanges(evidenceOf({ records })).length > 0)
})

test('a token lets in as many keys as it has uses, each of them again, and nobody once it was revoked', t => {
  const created = [[['create-token', { id: 't', uses: 1 }]], [['token.created', { token: 't' }]]] as const
  const revoked = [[['revoke-token', { id: 't' }]], [['token.revoked', { token: 't' }]]] as const
  const letIn = (key: string) =>
    [
      [['redeem', { token: 't', key }, `node/${key}`]],
      [['audit', { actor: `node/${key}`, action: 'token.redeem', outcome: 'accepted', resource: 'token/t' }]],
    ] as const
  const told = (...records: (readonly [readonly Input[], readonly Output[]])[]) =>
    auditedChanges(evidenceOf({ records: journalOf(...records) })).filter(({ what }) =>
      what.includes('used up'),
    ).length
  t.is(told(created, letIn('a'), letIn('a')), 0)
  t.is(told(created, letIn('a'), letIn('b')), 1)
  t.is(told(created, revoked, letIn('a')), 1)
})
