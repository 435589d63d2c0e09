import test from 'ava'
import { joinNode } from '../../../simulations/kit/central.test.kit.ts'
import { pollUntil } from '../../../simulations/kit/poll-until.test.kit.ts'
import { redactEvent } from './redact.ts'
import { type Member, twoTeams } from '../../core/governance/two-teams.test.kit.ts'

const groupOf = (name: string, team: string, value: number) => [
  `ConfigSet /${team}/${name} { entries: { a: ${value} } }`,
  `Group ${name}@/${team} { sets: [/${team}/${name}], policy: eventual }`,
]

test("under strict access, a failing group names only the reader's nearby jobs", async t => {
  const access = { strict: true, operators: 'ops' }
  const { root, shop, control } = await twoTeams(
    t,
    ['Namespace /mill { approvals: 0 }', ...groupOf('web', 'shop', 1)],
    {
      access,
    },
  )
  const { token } = (await root.ask('POST', 'groups/web/tokens', {})).body
  const client = await joinNode(t, root.ask, 'web', { name: 'n1', tokens: [token] })
  const changes = [groupOf('web', 'shop', 2), groupOf('cart', 'shop', 1), groupOf('prices', 'mill', 1)]
  const ids: string[] = []
  for (const lines of changes) ids.push((await root.apply(...lines)).body.id)
  const [own, cart, prices = ''] = ids
  client.reportHealth(false, 'no price')
  const alertOf = async ({ ask }: Member) => (await ask('GET', 'alerts?kind=failing-group')).body.items[0]
  const { summary } = await pollUntil('the group is failing', () => alertOf(root), { timeoutMs: 120_000 })
  const rest = `job ${cart} in group cart, \\w+ ago; job ${own} in this group, \\w+ ago\\. If .* konor job undo ${own}$`
  t.regex(summary, RegExp(`newest first: job ${prices} in group prices, \\w+ ago; ${rest}`))

  t.regex((await alertOf(shop.editor)).summary, RegExp(`newest first: ${rest}`))
  t.like((await shop.editor.ask('GET', 'groups/web')).body.failure, { nearbyJobs: [{ job: cart }] })
  const [raised] = (await control.actorEvents('alert/failing-group/group/web', { limit: 1 })).items
  const event = raised && redactEvent(control.readerOf('key/shop-editor'), raised)
  t.regex(JSON.stringify(event), RegExp(`alert.raised.*${cart}`))
  const routes = ['alerts', 'analytics/anomalies', 'groups', 'groups/web', 'needs', 'overview', 'audit']
  const answers = await Promise.all(routes.map(route => shop.editor.ask('GET', route)))
  t.deepEqual(new Set(answers.map(({ status }) => status)), new Set([200]))
  t.notRegex(JSON.stringify([event, answers]), RegExp(`${prices}|prices`))
})
