import test from 'ava'
import type { KonorError } from '../../actors/domain/errors/konor-error.ts'
import type { Client } from './client/client.ts'
import { followOutputs } from './follow-job.ts'
import type { Session } from './session.ts'

test('the help for rejected urgent outputs names the upstream group and an urgent deploy', async t => {
  const groups = ['production', 'staging'].map(group => ({ group, revision: 2, outcome: 'rolled-back' }))
  const job = { id: 'j', kind: 'apply', state: 'failed', deliversOutputs: true, groups, plan: { steps: [] } }
  const client = {
    get: async (route: string) => (route.includes('/jobs/') ? job : { heldIn: ['staging', 'production'] }),
  } as Client
  const error = await t.throwsAsync<KonorError>(
    followOutputs(
      { io: { progress() {}, frame() {} } } as unknown as Session,
      client,
      { path: '/db', rollout: 'j' },
      () => true,
    ),
  )
  t.regex(error.help ?? '', /--urgent --message .* konor rollout retry staging,/)
})
