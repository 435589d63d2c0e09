import test from 'ava'
import { explainKind, kindOf } from './address.ts'
import { receiptAddress, requestAddress } from './addresses.ts'

test('shows the glossary term for kinds that are stored under another name', t => {
  t.is(explainKind(kindOf(requestAddress('r1'))), 'proposal (request)')
  t.is(explainKind(kindOf(receiptAddress('key/admin', 1, 'digest'))), 'request (receipt)')
  t.is(explainKind('request@2'), 'request@2 (receipt)')
  t.is(explainKind('group@1'), 'group@1')
})
