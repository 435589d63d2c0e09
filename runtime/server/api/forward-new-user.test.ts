import test from 'ava'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { Control } from '../../core/contract/control.ts'
import type { IdentityProvider } from '../../core/identity/identity-provider.ts'
import { nodeClock } from '../../lib/ports/node/node-clock.ts'
import { createMemoryControl } from './memory-control.test.kit.ts'
import { fakeCentrals, startTestApi } from './start-test-api.test.kit.ts'

const TOKEN = 'eyJhbGciOiJub25lIn0.e30.c2ln'

const identity: IdentityProvider = {
  name: 'login.example',
  verify: async () => ({
    name: 'ana@example.com',
    claims: {},
    issuedAtMs: 0,
    expiresAtMs: nodeClock.wallMs() + 60_000,
  }),
  begin: () => Promise.reject(new Error('nobody signs in here')),
  finish: () => Promise.reject(new Error('nobody signs in here')),
}

test("a follower forwards a new user's request to the leader, even a read", async t => {
  const ana = { principal: 'person/ana@example.com', scopes: ['admin'] }
  const withMeet = (meet: Control['meet']): Control => ({ ...createMemoryControl().control, meet })
  const leader = await startTestApi(t, { identity }, nodeClock, { control: withMeet(async () => ana) })
  const refusing = withMeet(() => Promise.reject(new KonorError('KONOR_ENGINE_NO_LEADER', 'it follows')))
  const centrals = fakeCentrals(leader.url)
  const follower = await startTestApi(t, { identity }, nodeClock, { control: refusing, centrals })
  const read = await fetch(`${follower.url}/api/v1/groups`, { headers: { authorization: `Bearer ${TOKEN}` } })
  t.is(read.status, 200)
  t.is((await fetch(`${follower.url}/api/v1/groups`)).status, 401)
})
