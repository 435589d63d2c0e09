import test from 'ava'
import { DENIED, outcome, twoTeams } from './two-teams.test.kit.ts'

test("an exempt key's role in the outermost Namespaces does not cover one that inherits nothing", async t => {
  const { root, key } = await twoTeams(
    t,
    [
      'Namespace /shop/cart { approvals: 0 }',
      'ConfigSet /shop/cart/app { entries: { a: 1 } }',
      'Group cart { sets: [/shop/cart/app], policy: eventual }',
    ],
    { closesAccess: false },
  )
  const both = await key('both', 'shop-publisher', 'bank-publisher')
  t.is(outcome(await both.ask('POST', 'freeze', {})), 'ok')
  t.is(outcome(await both.ask('POST', 'thaw', {})), 'ok')
  await root.apply('Namespace /shop/cart { approvals: 0, inherit: false }')
  t.is(outcome(await both.ask('POST', 'freeze', {})), DENIED)
})
