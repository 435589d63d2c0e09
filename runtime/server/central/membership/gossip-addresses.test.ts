import type { NetworkInterfaceInfo } from 'node:os'
import test from 'ava'
import { ownAddresses } from '../../../network/gossip/udp/own-addresses.ts'
import { gossipAddresses } from './gossip-addresses.ts'

test('only a wildcard address, in any notation, is advertised as the --advertise host', async t => {
  t.deepEqual(await gossipAddresses('10.0.0.1:7602', 'konor.example:7601'), { bind: '10.0.0.1:7602' })
  for (const bind of ['0.0.0.0:7602', '[::]:7602', '[::0]:7602', '[0:0:0:0:0:0:0:0]:7602'])
    t.deepEqual(await gossipAddresses(bind, '10.0.0.1:7601'), { bind, advertise: '10.0.0.1:7602' })
  t.deepEqual(await gossipAddresses('[::]:7602', '[fd00::1]:7601'), {
    bind: '[::]:7602',
    advertise: '[fd00::1]:7602',
  })
  await t.throwsAsync(gossipAddresses('[::0]:7602', undefined), { code: 'KONOR_GOSSIP_ADDRESS' })
})

test('an address that is not bound is not advertised', async t => {
  const refusal = { code: 'KONOR_GOSSIP_ADDRESS', message: /0\.0\.0\.0:7602 is not reachable at fd00::1/ }
  await t.throwsAsync(gossipAddresses('0.0.0.0:7602', '[fd00::1]:7601'), refusal)
  t.deepEqual(await gossipAddresses('0.0.0.0:7602', 'localhost:7601'), {
    bind: '0.0.0.0:7602',
    advertise: '127.0.0.1:7602',
  })
})

test('a hostname that resolves to loopback is advertised as an external address', async t => {
  const machine = (...addresses: string[]) => ({
    resolve: async () => '127.0.1.1',
    addresses: () => addresses,
  })
  const advertised = async (bind: string, ...addresses: string[]) =>
    (await gossipAddresses(bind, 'konor-1:7601', machine(...addresses))).advertise
  t.is(await advertised('0.0.0.0:7602', '192.0.2.5'), '192.0.2.5:7602')
  t.is(await advertised('0.0.0.0:7602', '192.0.2.5', 'fd00::5'), '192.0.2.5:7602')
  t.is(await advertised('[::]:7602', 'fd00::5'), '[fd00::5]:7602')
  t.is(await advertised('0.0.0.0:7602'), '127.0.1.1:7602')
  t.is(
    await advertised('0.0.0.0:7602', '192.0.2.5', '10.0.0.5'),
    '192.0.2.5:7602',
    'a start is not refused for it',
  )
  const local = await gossipAddresses('0.0.0.0:7602', 'localhost:7601', machine('192.0.2.5'))
  t.is(local.advertise, '127.0.1.1:7602')
})

const info = (address: string, internal = false) =>
  ({ address, family: address.includes(':') ? 'IPv6' : 'IPv4', internal }) as NetworkInterfaceInfo

const interfaces = {
  lo: [info('127.0.0.1', true), info('::1', true)],
  docker0: [info('172.17.0.1')],
  wlan0: [info('10.9.0.7')],
  eth0: [info('fe80::1'), info('fd00::5'), info('192.0.2.5')],
}

const TITLE = 'Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT\n'
const route = (name: string, to: string, mask: string, metric = 0, flags = '0003') =>
  `${name}\t${to}\t010200C0\t${flags}\t0\t0\t${metric}\t${mask}\t0\t0\t0\n`

test('a machine advertises the interface of its default route', t => {
  const routes =
    TITLE +
    route('docker0', '000011AC', '0000FFFF') +
    route('wlan0', '00000000', '00000000', 600) +
    route('eth0', '00000000', '00000000', 100) +
    route('docker0', '00000000', '00000000', 0, '0000')
  t.deepEqual(ownAddresses({ interfaces, routes }), ['192.0.2.5'])
})

test('without a default route, each interface yields an address that is not loopback or link-local', t => {
  t.deepEqual(ownAddresses({ interfaces, routes: TITLE }), ['172.17.0.1', '10.9.0.7', '192.0.2.5'])
  t.deepEqual(ownAddresses({ interfaces: { lo: interfaces.lo }, routes: '' }), [])
})
