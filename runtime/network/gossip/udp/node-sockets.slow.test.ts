import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { readdirSync } from 'node:fs'
import { networkInterfaces } from 'node:os'
import test from 'ava'
import { testWithout } from '../../../../simulations/kit/test-with.test.kit.ts'
import { nodeSockets } from './node-sockets.ts'

const hasIPv6 = Object.values(networkInterfaces()).some(all => all?.some(({ family }) => family === 'IPv6'))
const testWithIPv6 = hasIPv6 ? test : testWithout('This machine has no IPv6.')

testWithIPv6('a socket on :: exchanges datagrams with IPv4 members under their plain addresses', async t => {
  const both = await nodeSockets.bindDatagrams({ host: '::', port: 0 })
  t.teardown(() => both.close())
  const member = createSocket('udp4').bind(0, '127.0.0.1')
  t.teardown(() => member.close())
  await once(member, 'listening')
  member.on('message', (datagram, { address, port }) => member.send(datagram, port, address))
  const to = { host: '127.0.0.1', port: member.address().port }
  const received = new Promise(resolve => both.onDatagram((_, from) => resolve(from)))
  const refused = await new Promise(resolve => both.send(Buffer.from('hello'), to, resolve))
  t.is(refused, null)
  t.deepEqual(await received, to)
})

test('repeatedly failing to bind a taken address leaks no descriptor', async t => {
  const holder = createSocket('udp4').bind(0, '127.0.0.1')
  t.teardown(() => holder.close())
  await once(holder, 'listening')
  const taken = { host: '127.0.0.1', port: holder.address().port }
  const descriptors = (): number => readdirSync('/dev/fd').length
  const before = descriptors()
  for (let tries = 0; tries < 100; tries++)
    await t.throwsAsync(nodeSockets.bindDatagrams(taken), { code: 'KONOR_GOSSIP_BIND' })
  // Other tests in this process may open some meanwhile.
  t.true(descriptors() - before < 50)
})
