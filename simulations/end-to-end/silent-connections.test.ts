import { once } from 'node:events'
import { connect, type NetConnectOpts } from 'node:net'
import { join } from 'node:path'
import test from 'ava'
import { startCluster } from '../kit/cluster.test.kit.ts'
import { freePort } from '../kit/free-port.test.kit.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'

test('central and an agent stop although a silent client holds each of their listeners', async t => {
  const { up, agent, konor, url, home } = await startCluster(t)
  const [link, gossip, agentGossip, metrics] = [
    await freePort(),
    await freePort(),
    await freePort(),
    await freePort(),
  ]
  const central = await up('central', ['--link', `127.0.0.1:${link}`, '--gossip', `127.0.0.1:${gossip}`])
  await konor(['apply', '-f', 'payments.yaml', '--wait'])
  const token = (await konor(['token', 'create', 'payments'])).out.trim()
  const node = await agent('n1', token, [
    '--gossip',
    `127.0.0.1:${agentGossip}`,
    '--metrics',
    `127.0.0.1:${metrics}`,
  ])
  const ports = [Number(new URL(url).port), link, gossip, agentGossip, metrics]
  const listeners: NetConnectOpts[] = [
    ...ports.map(port => ({ port, host: '127.0.0.1' })),
    { path: join(home, 'n1.sock') },
  ]
  for (const listener of listeners)
    await pollUntil(`${JSON.stringify(listener)} accepts a connection`, async () => {
      // A half-open client does not close its side when the server does.
      const socket = connect({ ...listener, allowHalfOpen: true }).on('error', () => {})
      t.teardown(() => void socket.destroy())
      return once(socket, 'connect')
    })
  for (const program of [node, central]) program.signal('SIGTERM')
  t.like(await Promise.all([node.exited, central.exited]), [{ code: 0 }, { code: 0 }])
})
