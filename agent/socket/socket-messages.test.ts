import test from 'ava'
import { encodeCanonical } from '../../actors/domain/canonical/encode-canonical.ts'
import { parseRequest } from './socket-messages.ts'

test('request counts may have refusals, up to the requests that did not fail', t => {
  const answer = (more: { refused?: number }) => ({
    op: 'requests',
    id: 1,
    group: 'g',
    counts: [{ revision: 1, total: 3, failed: 1, ...more }],
  })
  for (const sent of [answer({}), { ...answer({ refused: 2 }), deferred: true }])
    t.deepEqual<unknown, unknown>(parseRequest(encodeCanonical(sent)), sent)
  for (const refused of [3, -1, 0.5])
    t.throws(() => parseRequest(encodeCanonical(answer({ refused }))), { message: /refused"/ })
})
