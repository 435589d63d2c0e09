import test from 'ava'
import { createKeyring } from '../wire/keyring.ts'
import { ParcelPackets } from '../wire/parcel-packets.ts'
import { PARCEL_BYTES_MAX, PARCEL_LABEL_BYTES } from '../wire/wire-limits.ts'
import { ParcelDesk } from './parcel-desk.ts'

const LABEL = Buffer.alloc(PARCEL_LABEL_BYTES, 1)
const PARCEL = Buffer.alloc(PARCEL_BYTES_MAX, 2)

test('a parcel goes to a whole question of the same cluster, within the share of its source, and is no longer', t => {
  const keyring = createKeyring([new Uint8Array(32)])
  const sent: Uint8Array[] = []
  const admits = (from: string): boolean => from !== 'limited:1'
  const desk = new ParcelDesk({ clusterId: 'c1', keyring, admits, send: datagram => sent.push(datagram) })
  desk.keeper = { find: () => PARCEL, onAnswer: () => {} }
  const packets = new ParcelPackets('c1')
  const ask = packets.ask(LABEL)
  for (let length = 0; length < ask.length; length++) t.false(desk.take(ask.subarray(0, length), 'a:1'))
  t.false(desk.take(new ParcelPackets('c2').ask(LABEL), 'a:1'))
  desk.take(ask, 'limited:1')
  t.is(sent.length, 0)
  desk.take(ask, 'a:1')
  const [answer = new Uint8Array()] = sent
  t.deepEqual(packets.read(answer), {
    kind: 'answer',
    label: LABEL,
    keyId: keyring.state.primary,
    bytes: PARCEL,
  })
  t.true(answer.length <= ask.length)
  desk.take(answer, 'a:1')
  t.is(sent.length, 1, 'an answer is never answered')
})
