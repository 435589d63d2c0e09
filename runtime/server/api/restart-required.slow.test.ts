import test from 'ava'
import { joinNode, manifests, startTestCentral } from '../../../simulations/kit/central.test.kit.ts'

test('the job and the node list a key that needs a restart, only for readers of the group', async t => {
  const { root, person } = await startTestCentral(t)
  const apply = (...lines: string[]) => root('POST', 'apply', manifests(...lines), { prefer: 'wait=60' })
  await apply('ConfigSet /shop { entries: { db-url: a } }', 'Group shop { sets: [/shop], policy: eventual }')
  await apply('Team leads { members: [ana] }', 'Namespace /shop { approvals: 0, roles: { viewer: [leads] } }')
  const { token } = (await root('POST', 'groups/shop/tokens', {})).body
  const client = await joinNode(t, root, 'shop', { name: 'n1', tokens: [token] })
  client.onChange(change => change.requireRestart('db-url'))
  const { body: job } = await apply('ConfigSet /shop { entries: { db-url: b, pool: 2 } }')
  t.deepEqual(job.groups[0].restartRequired, ['db-url'])
  const outsider = await person('mia')
  for (const route of ['jobs', `jobs/${job.id}`, 'nodes/n1', 'groups/shop/nodes']) {
    t.regex(JSON.stringify((await root('GET', route)).body), /"restartRequired":\["db-url"]/, route)
    t.notRegex(JSON.stringify((await outsider('GET', route)).body), /db-url/, route)
  }
})
