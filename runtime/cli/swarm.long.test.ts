import { join } from 'node:path'
import test from 'ava'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { startLoopbackDht } from '../network/links/swarm/loopback-dht.test.kit.ts'
import { startCluster } from '../../simulations/kit/cluster.test.kit.ts'
import { runKonor } from '../../simulations/kit/spawn-konor.test.kit.ts'

test('an agent without an address for central finds it through a swarm, also after a restart', async t => {
  const dht = await startLoopbackDht()
  t.teardown(() => dht.close())
  const swarm = ['--swarm', ...dht.bootstrap.flatMap(node => ['--swarm-bootstrap', node])]
  const { home, up, agent, konor } = await startCluster(t)
  // Nothing listens on the token's address.
  const hidden = [...swarm, '--advertise', '127.0.0.1:1']
  const central = await up('central', hidden)
  t.is((await konor(['apply', '-f', 'payments.yaml', '--wait'])).code, 0)
  const { out: token } = await konor(['token', 'create', 'payments'])
  await agent('n1', token.trim(), swarm)
  t.is((await konor(['wait', 'node/n1', '--for=operating', '--timeout', '60s'])).code, 0)

  await central.stop()
  await up('central', hidden)
  t.is((await konor(['config', 'set', '/teams/payments', 'rate-limit=7', '--wait'])).code, 0)
  const read = () => konor(['read', 'payments', 'rate-limit', '--socket', join(home, 'n1.sock')])
  await pollUntil('the agent has what changed since', async () => (await read()).out === '7\n')
})

test('--swarm-bootstrap requires --swarm and a valid address', async t => {
  const home = tempDir(t)
  const missing = await runKonor(home, ['up', '--data', 'x', '--swarm-bootstrap', '127.0.0.1:1'])
  t.is(missing.code, 2)
  t.regex(missing.err, /requires --swarm/)
  t.is((await runKonor(home, ['up', '--data', 'x', '--swarm', '--swarm-bootstrap', 'nowhere'])).code, 2)
})
