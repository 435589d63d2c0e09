import test from 'ava'
import { traceIdOf } from '../../../actors/domain/trace-id.ts'
import { nodeRandom } from '../../lib/ports/node/node-random.ts'
import { continueTrace } from './rest-terms.ts'

const TRACE = '0af7651916cd43dd8448eb211c80319c'
const RECEIVED = `00-${TRACE}-b7ad6b7169203331-00`

test("continues the caller's trace with a new span", t => {
  const continued = continueTrace(RECEIVED, nodeRandom)
  t.is(traceIdOf(continued), TRACE)
  t.not(continued, RECEIVED)
  t.true(continued.endsWith('-00'))
})

test('a missing or malformed traceparent starts a new trace', t => {
  for (const bad of [
    undefined,
    '',
    'x',
    `00-${'0'.repeat(32)}-b7ad6b7169203331-01`,
    RECEIVED.toUpperCase(),
    `${RECEIVED}-more`,
    `ff${RECEIVED.slice(2)}`,
    `01${RECEIVED.slice(2)}more`,
  ]) {
    const traceId = traceIdOf(continueTrace(bad, nodeRandom))
    t.regex(traceId ?? '', /^[0-9a-f]{32}$/)
    t.not(traceId, TRACE)
  }
})

test('a higher traceparent version is parsed as version 00', t => {
  for (const [rest, flags] of [
    ['09', '01'],
    ['00-more-01', '00'],
  ])
    t.regex(
      continueTrace(`cc-${TRACE}-b7ad6b7169203331-${rest}`, nodeRandom),
      new RegExp(`^00-${TRACE}-\\w{16}-${flags}$`),
    )
})
