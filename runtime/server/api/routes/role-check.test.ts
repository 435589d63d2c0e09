import test from 'ava'
import { twoTeams } from '../../../core/governance/two-teams.test.kit.ts'

test('a repeated query parameter gets 400, or 403 if the caller lacks the role', async t => {
  const { root, nobody } = await twoTeams(t, [])
  for (const [route, body] of [
    ['nodes/n1/forget', { process: 'shop' }],
    ['deployments/shop/db/state/push', { state: '' }],
  ] as const) {
    const url = `${route}?index=1&index=2`
    t.is((await root.ask('POST', url, body)).status, 400, route)
  }
  t.is((await nobody.ask('POST', 'deployments/shop/db/state/push?index=1&index=2', {})).status, 403)
})
