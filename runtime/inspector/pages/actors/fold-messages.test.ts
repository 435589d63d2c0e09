import test from 'ava'
import * as fc from 'fast-check'
import { UNFOLDED_MAX, foldMessages } from './fold-messages.ts'

const address = fc.tuple(fc.constantFrom('sub', 'node', 'group'), fc.nat(8)).map(parts => parts.join('/'))
const message = fc.record({ from: address, to: address, event: fc.constantFrom('WISH', 'REPORT') })

test("folding loses no message, leaves few parties per kind, and keeps the page's actor separate", async t => {
  await fc.assert(
    fc.property(fc.array(message, { maxLength: 40 }), address, (messages, own) => {
      const { participants, steps } = foldMessages(messages, own)
      t.is(
        steps.reduce((sum, { count }) => sum + count, 0),
        messages.length,
      )
      for (const { from, to, event } of messages)
        t.true(
          steps.some(
            one => one.event === event && one.from.addresses.includes(from) && one.to.addresses.includes(to),
          ),
        )
      for (const { from, to, event } of steps)
        t.true(
          steps.filter(one => one.from === from && one.to === to && one.event === event).length <=
            UNFOLDED_MAX,
        )
      for (const { kind, addresses } of participants) {
        t.true(participants.filter(one => one.kind === kind && one.id !== own).length <= UNFOLDED_MAX)
        t.true(addresses.length === 1 || !addresses.includes(own))
      }
    }),
  )
})
