import test from 'ava'
import * as fc from 'fast-check'
import { createKeyring } from '../../runtime/network/gossip/wire/keyring.ts'
import { KEYS_MAX } from '../../runtime/network/gossip/wire/wire-limits.ts'
import { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import { followKeys, hostOf, whereToBind } from './gossip-host.ts'

const places = (chosen: string | undefined, last: string | null, localHost: string | undefined) =>
  whereToBind({ chosen, last, localHost }).map(({ bind, advertise }) =>
    advertise === undefined ? bind : `${bind} as ${advertise}`,
  )

test('by itself it is where central reaches this machine: at the former port, the usual one, or any', t => {
  t.deepEqual(places(undefined, null, undefined), [])
  t.deepEqual(places(undefined, null, '10.0.0.5'), ['10.0.0.5:7602', '10.0.0.5:0'])
  t.deepEqual(places(undefined, '10.0.0.5:4000', '10.0.0.5'), [
    '10.0.0.5:4000',
    '10.0.0.5:7602',
    '10.0.0.5:0',
  ])
  t.deepEqual(places(undefined, '10.0.0.5:7602', undefined), ['10.0.0.5:7602', '10.0.0.5:0'])
  t.deepEqual(places(undefined, 'fd00::5', 'fd00::7'), ['[fd00::7]:7602', '[fd00::7]:0'])
})

test('on another network the former port means nothing', t => {
  t.deepEqual(places(undefined, '10.0.0.5:4000', '10.1.0.5'), ['10.1.0.5:7602', '10.1.0.5:0'])
})

test('what the operator chose is the only place; a wildcard is told as the address that leads to central', t => {
  t.deepEqual(places('10.0.0.9:5000', '10.0.0.5:4000', '10.0.0.5'), ['10.0.0.9:5000'])
  t.deepEqual(places('0.0.0.0:5000', null, '10.0.0.5'), ['0.0.0.0:5000 as 10.0.0.5:5000'])
  t.deepEqual(places('[::]:0', '[fd00::5]:4000', undefined), ['[::]:0 as [fd00::5]:0'])
  t.deepEqual(places('0.0.0.0:5000', null, undefined), [])
  t.throws(() => places('konor.example:7602', null, '10.0.0.5'), { code: 'KONOR_GOSSIP_ADDRESS' })
})

test('an IPv4 address comes out of its IPv6 clothes', t => {
  t.is(hostOf('[::ffff:10.0.0.5]:7601'), '10.0.0.5')
  t.is(hostOf('[fd00::5]:7601'), 'fd00::5')
  t.is(hostOf('?:0'), undefined)
})

const KEYS = Array.from({ length: 2 * KEYS_MAX }, (_, n) => new SeededRandom(`key ${n}`).bytes(32))
const some = fc
  .shuffledSubarray(KEYS, { minLength: 1, maxLength: KEYS_MAX })
  .map(([first, ...rest]) => [first ?? KEYS[0], ...rest] as [Uint8Array, ...Uint8Array[]])

test('whatever it held, the keyring becomes what was named, sealing with the first', t => {
  fc.assert(
    fc.property(some, some, (held, named) => {
      const keyring = createKeyring(held)
      followKeys(keyring, named)
      t.deepEqual(keyring.state, createKeyring(named).state)
      followKeys(keyring, named)
      t.deepEqual(keyring.state, createKeyring(named).state)
    }),
  )
})

test('what is no key changes nothing of the key in use', t => {
  const [first = new Uint8Array(32)] = KEYS
  const keyring = createKeyring([first])
  t.throws(() => followKeys(keyring, [new Uint8Array(3)]), { code: 'KONOR_GOSSIP_KEY_INVALID' })
  t.deepEqual(keyring.state, createKeyring([first]).state)
})
