import test from 'ava'
import { DENIED, outcome, twoTeams } from './two-teams.test.kit.ts'

test('an unauthorized caller is denied a write that would change nothing', async t => {
  const { root, shop, bank } = await twoTeams(t, [
    'ConfigSet /shop/web { entries: {} }',
    'Group web { sets: [/shop/web], policy: eventual }',
  ])
  const token = `tokens/${(await shop.admin.ask('POST', 'tokens', { group: 'web' })).body.id}`
  for (const [owner, path] of [
    [shop.admin, token],
    [root, 'keys/nobody'],
  ] as const) {
    t.is(outcome(await owner.ask('DELETE', path)), 'ok')
    t.is(outcome(await owner.ask('DELETE', path)), 'ok')
    t.is(outcome(await bank.admin.ask('DELETE', path)), DENIED, path)
  }
})
