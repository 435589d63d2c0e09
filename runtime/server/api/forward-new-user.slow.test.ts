import test from 'ava'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { Control } from '../../core/contract/control.ts'
import type { IdentityProvider } from '../../core/identity/identity-provider.ts'
import { nodeClock } from '../../lib/ports/node/node-clock.ts'
import {
  fakeCentrals,
  manifests,
  serveApi,
  startTestCentral,
} from '../../../simulations/kit/central.test.kit.ts'

const TOKEN = 'eyJhbGciOiJub25lIn0.e30.c2ln'

const identity: IdentityProvider = {
  name: 'login.example',
  verify: async () => ({
    name: 'ana@example.com',
    claims: { groups: ['developers'] },
    issuedAtMs: nodeClock.wallMs(),
    expiresAtMs: nodeClock.wallMs() + 60_000,
  }),
  begin: () => Promise.reject(new Error('nobody signs in here')),
  finish: () => Promise.reject(new Error('nobody signs in here')),
}

test("a follower forwards a new user's request to the leader, even a read", async t => {
  const leader = await startTestCentral(t, { identity })
  await leader.root('POST', 'apply', manifests('Team devs { claims: [{ groups: developers }] }'))
  const authenticateUser: Control['authenticateUser'] = () =>
    Promise.reject(new KonorError('KONOR_ENGINE_NO_LEADER', 'it follows'))
  const follower = await serveApi(t, leader, {
    options: { identity },
    control: { ...leader.control, authenticateUser },
    centrals: fakeCentrals(leader.url),
  })
  const read = await fetch(`${follower.url}/api/v1/groups`, { headers: { authorization: `Bearer ${TOKEN}` } })
  t.is(read.status, 200)
  t.is((await fetch(`${follower.url}/api/v1/groups`)).status, 401)
})
