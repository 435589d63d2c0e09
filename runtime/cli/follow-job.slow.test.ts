import { join } from 'node:path'
import test from 'ava'
import { connect } from '../../agent/sdk/index.ts'
import { startCluster } from '../../simulations/kit/cluster.test.kit.ts'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'

test('a kill switch that one node rejects arrives after the printed drain', async t => {
  const { up, agent, konor, home, untilProcesses } = await startCluster(t)
  const run = (command: string) => konor(command.split(' '))
  await up()
  await run('apply -f payments.yaml --wait')
  const token = (await run('token create payments --uses 2')).out.trim()
  const start = async (node: string) => {
    await agent(node, token)
    const options = { group: 'payments', process: 'app', socket: join(home, `${node}.sock`) }
    const program = await pollUntil('the node has values', () => connect(options))
    t.teardown(() => program.close())
    await untilProcesses('payments', [node])
    return program
  }
  const [current, older] = await Promise.all([start('n1'), start('n2')])
  older.onChange(() => {
    if (older.get('rate-limit', 1) === 0) throw new Error('unknown region')
  })
  const killSwitch = 'config set /teams/payments rate-limit=0 --urgent --message outage --wait'
  t.regex((await run(killSwitch)).err, /konor\s+node\s+drain\s+n2/)
  await run('node drain n2')
  t.like(await run(killSwitch), { code: 0 })
  t.is(current.get('rate-limit', 1), 0)
})
