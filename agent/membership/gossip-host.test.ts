import type { NetworkInterfaceInfo } from 'node:os'
import test from 'ava'
import * as fc from 'fast-check'
import { createKeyring } from '../../runtime/network/gossip/wire/keyring.ts'
import { KEYS_MAX } from '../../runtime/network/gossip/wire/wire-limits.ts'
import { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import { syncKeyring, hostOf, bindCandidates } from './gossip-host.ts'

const bindings = (chosen: string | undefined, last: string | null, localHost: string | undefined) =>
  bindCandidates({ chosen, last, localHost }).map(({ bind, advertise }) =>
    advertise === undefined ? bind : `${bind} as ${advertise}`,
  )

test("by default it binds the link's local address on the previous port, the default port or any port", t => {
  t.deepEqual(bindings(undefined, null, undefined), [])
  t.deepEqual(bindings(undefined, null, '10.0.0.5'), ['10.0.0.5:7602', '10.0.0.5:0'])
  t.deepEqual(bindings(undefined, '10.0.0.5:4000', '10.0.0.5'), [
    '10.0.0.5:4000',
    '10.0.0.5:7602',
    '10.0.0.5:0',
  ])
  t.deepEqual(bindings(undefined, '10.0.0.5:7602', undefined), ['10.0.0.5:7602', '10.0.0.5:0'])
  t.deepEqual(bindings(undefined, 'fd00::5', 'fd00::7'), ['[fd00::7]:7602', '[fd00::7]:0'])
})

test('the previous port is ignored on a different network', t => {
  t.deepEqual(bindings(undefined, '10.0.0.5:4000', '10.1.0.5'), ['10.1.0.5:7602', '10.1.0.5:0'])
})

test("--gossip is the only bind address, and a wildcard advertises the link's local address", t => {
  t.deepEqual(bindings('10.0.0.9:5000', '10.0.0.5:4000', '10.0.0.5'), ['10.0.0.9:5000'])
  t.deepEqual(bindings('0.0.0.0:5000', null, '10.0.0.5'), ['0.0.0.0:5000 as 10.0.0.5:5000'])
  t.deepEqual(bindings('[::]:0', '[fd00::5]:4000', undefined), ['[::]:0 as [fd00::5]:0'])
  t.deepEqual(bindings('0.0.0.0:5000', null, undefined), [])
  t.throws(() => bindings('konor.example:7602', null, '10.0.0.5'), { code: 'KONOR_GOSSIP_ADDRESS' })
})

test('an IPv4-mapped IPv6 address is converted to IPv4', t => {
  t.is(hostOf('[::ffff:10.0.0.5]:7601'), '10.0.0.5')
  t.is(hostOf('[fd00::5]:7601'), 'fd00::5')
  t.is(hostOf('?:0'), undefined)
})

const KEYS = Array.from({ length: 2 * KEYS_MAX }, (_, n) => new SeededRandom(`key ${n}`).bytes(32))
const some = fc
  .shuffledSubarray(KEYS, { minLength: 1, maxLength: KEYS_MAX })
  .map(([first, ...rest]) => [first ?? KEYS[0], ...rest] as [Uint8Array, ...Uint8Array[]])

test('the keyring ends up with exactly the given keys, and the first is primary', async t => {
  await fc.assert(
    fc.property(some, some, (held, named) => {
      const keyring = createKeyring(held)
      syncKeyring(keyring, named)
      t.deepEqual(keyring.state, createKeyring(named).state)
      syncKeyring(keyring, named)
      t.deepEqual(keyring.state, createKeyring(named).state)
    }),
  )
})

test('an invalid key leaves the primary key unchanged', t => {
  const [first = new Uint8Array(32)] = KEYS
  const keyring = createKeyring([first])
  t.throws(() => syncKeyring(keyring, [new Uint8Array(3)]), { code: 'KONOR_GOSSIP_KEY_INVALID' })
  t.deepEqual(keyring.state, createKeyring([first]).state)
})

test('a node whose address changed while central is unreachable binds its new address', t => {
  const info = (cidr: string) =>
    ({
      address: cidr.split('/')[0],
      cidr,
      family: 'IPv4',
      internal: cidr.startsWith('127.'),
    }) as NetworkInterfaceInfo
  const others = { lo: [info('127.0.0.1/8')], docker0: [info('172.17.0.1/16')] }
  const defaultRoute = 'eth0\t00000000\t010200C0\t0003\t0\t0\t0\t00000000'
  const first = (last: string, eth0: readonly string[], routes = '', chosen?: string) => {
    const network = { interfaces: { ...others, eth0: eth0.map(info) }, routes }
    return bindCandidates({ chosen, last, localHost: undefined, network })[0]
  }
  t.deepEqual(first('10.0.0.5:4000', ['10.0.0.9/24']), { bind: '10.0.0.9:7602' })
  t.deepEqual(first('10.0.0.5:4000', ['192.0.2.5/24'], defaultRoute), { bind: '192.0.2.5:7602' })
  t.is(first('10.0.0.5:4000', ['10.0.0.9/24'], '', '0.0.0.0:4000')?.advertise, '10.0.0.9:4000')
  t.deepEqual(first('10.0.0.5:4000', ['10.0.0.9/24', '10.0.0.5/24']), { bind: '10.0.0.5:4000' })
  t.deepEqual(first('127.0.0.2:4000', ['10.0.0.9/24'], defaultRoute), { bind: '127.0.0.2:4000' })
  t.deepEqual(first('10.0.0.5:4000', []), { bind: '10.0.0.5:4000' }, 'it never moves to a container bridge')
})
