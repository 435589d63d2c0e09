import test from 'ava'
import { manifests } from '../../../simulations/kit/central.test.kit.ts'
import { startCluster } from '../../../simulations/kit/cluster.test.kit.ts'
import { pollUntil } from '../../../simulations/kit/poll-until.test.kit.ts'
import type { GroupNodeView } from '../../core/contract/views.ts'

// The removal of a dead canary did not mention the rollout that still waited for it.
test('node remove names the command that continues a rollout without its canary', async t => {
  const { up, agent, konor, call } = await startCluster(t)
  await up()
  const input = manifests(
    'ConfigSet /web { entries: { limit: 1 } }',
    'Policy careful { uses: gradual, with: { waves: [1, 100%], bake: 10m } }',
    'Group web { sets: [/web], policy: careful }',
  )
  await konor(['apply', '-f', '-', '--wait'], { input })
  const token = (await konor(['token', 'create', 'web', '--uses', '3'])).out.trim()
  const agents = new Map(
    await Promise.all(['n1', 'n2', 'n3'].map(async name => [name, await agent(name, token)] as const)),
  )
  const nodesOn = async (revision: number): Promise<readonly string[]> => {
    const { items } = (await (await call('/api/v1/groups/web/nodes')).json()) as { items: GroupNodeView[] }
    return items.filter(one => one.active === revision).map(one => one.node)
  }
  await pollUntil('the nodes have joined', async () => (await nodesOn(1)).length === 3)
  await konor(['config', 'set', '/web', 'limit=2'])
  const canary = await pollUntil('a canary runs the change', async () => (await nodesOn(2))[0])
  const [other = '', last = ''] = await nodesOn(1)
  t.notRegex((await konor(['node', 'remove', other])).err, /rollout/)

  await agents.get(canary)?.kill()
  await pollUntil('the canary is lost', async () =>
    (await (await call('/api/v1/groups/web')).text()).includes('was lost'),
  )
  const removal = await konor(['node', 'remove', canary])
  t.is(removal.code, 0)
  t.regex(removal.err, /konor job undo .*konor rollout resume web/)
  await konor(['rollout', 'resume', 'web'])
  await pollUntil('another node runs the change', async () => (await nodesOn(2)).includes(last))
})
