import test from 'ava'
import { createKeyring } from '../wire/keyring.ts'
import { EnvelopePackets } from '../wire/envelope-packets.ts'
import { KEY_ENVELOPE_BYTES_MAX, KEY_ENVELOPE_LABEL_BYTES } from '../wire/wire-limits.ts'
import { EnvelopeExchange } from './envelope-exchange.ts'

const LABEL = Buffer.alloc(KEY_ENVELOPE_LABEL_BYTES, 1)
const ENVELOPE = Buffer.alloc(KEY_ENVELOPE_BYTES_MAX, 2)

test('serves an envelope only to a complete, rate-limited request of the same cluster, without amplification', t => {
  const keyring = createKeyring([new Uint8Array(32)])
  const sent: Uint8Array[] = []
  const admits = (from: string): boolean => from !== 'limited:1'
  const exchange = new EnvelopeExchange({
    clusterId: 'c1',
    keyring,
    admits,
    send: datagram => sent.push(datagram),
  })
  exchange.store = { find: () => ENVELOPE, onAnswer: () => {} }
  const packets = new EnvelopePackets('c1')
  const request = packets.request(LABEL)
  for (let length = 0; length < request.length; length++)
    t.false(exchange.take(request.subarray(0, length), 'a:1'))
  t.false(exchange.take(new EnvelopePackets('c2').request(LABEL), 'a:1'))
  exchange.take(request, 'limited:1')
  t.is(sent.length, 0)
  exchange.take(request, 'a:1')
  const [answer = new Uint8Array()] = sent
  t.deepEqual(packets.read(answer), {
    kind: 'answer',
    label: LABEL,
    keyId: keyring.state.primary,
    bytes: ENVELOPE,
  })
  t.true(answer.length <= request.length)
  exchange.take(answer, 'a:1')
  t.is(sent.length, 1, 'an answer is never answered')
})
