import test from 'ava'
import fc from 'fast-check'
import { APART_MAX, foldMessages } from './fold-messages.ts'

const address = fc.tuple(fc.constantFrom('sub', 'node', 'group'), fc.nat(8)).map(parts => parts.join('/'))
const message = fc.record({ from: address, to: address, event: fc.constantFrom('WISH', 'REPORT') })

test('folded messages lose none, leave few parties of a kind, and keep the actor of the page apart', t => {
  fc.assert(
    fc.property(fc.array(message, { maxLength: 40 }), address, (messages, own) => {
      const { parties, tellings } = foldMessages(messages, own)
      t.is(
        tellings.reduce((sum, { count }) => sum + count, 0),
        messages.length,
      )
      for (const { from, to, event } of messages)
        t.true(
          tellings.some(
            one => one.event === event && one.from.addresses.includes(from) && one.to.addresses.includes(to),
          ),
        )
      for (const { from, to, event } of tellings)
        t.true(
          tellings.filter(one => one.from === from && one.to === to && one.event === event).length <=
            APART_MAX,
        )
      for (const { kind, addresses } of parties) {
        t.true(parties.filter(one => one.kind === kind && one.id !== own).length <= APART_MAX)
        t.true(addresses.length === 1 || !addresses.includes(own))
      }
    }),
  )
})
