import test from 'ava'
import type { RequestNotification } from '../../../actors/request-notification/statechart.ts'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { digestOf } from '../../../actors/domain/canonical/digest.ts'
import { ADMIN, TestCore } from '../../core/leader/core.test.kit.ts'
import { plainJob } from '../../core/leader/prepare/plan/job-input.ts'
import { webhookId, findWebhook } from '../../core/governance/webhooks.ts'
import type { Effect } from '../../core/kernel/kernel-state.ts'
import { nodeClock } from '../../lib/ports/node/node-clock.ts'
import { silentLogger } from '../../lib/ports/logger.ts'
import { derivedRing } from '../../lib/sealing/key-ring.ts'
import { sealedForms } from '../../lib/sealing/sealed-address.ts'
import { Seals } from '../../lib/sealing/seals.ts'
import { createRequestNotificationStep, KEY_POLL_MS } from './request-notification-step.ts'

test('a URL stored before sealing existed still works, including for pending deliveries', async t => {
  const core = await TestCore.start()
  const notify = [{ url: 'https://hooks.example/of-theirs' }]
  const spec = { roles: { admin: ['everyone'] }, notify }
  const declare = { digest: digestOf({ labels: {}, spec }), labels: {}, spec }
  await core.submit(ADMIN, 'declare', {
    job: plainJob(core.request('apply'), 'apply', [], []),
    sets: [],
    groups: [],
    policies: [],
    retry: [],
    idempotency: null,
    action: 'apply',
    documents: [{ kind: 'namespace', name: '/app', base: 0, declare }],
  })
  const { view, seals } = core.leader
  const posted: string[] = []
  const step = createRequestNotificationStep({
    view,
    seals,
    logger: silentLogger,
    secrets: () => ['a secret of sixteen or more'],
    clock: nodeClock,
    cluster: () => 'c1',
    post: async ({ url }) => {
      posted.push(url.href)
      return { status: 204 }
    },
  })
  const notice = { namespace: '/app', target: webhookId({ url: 'https://hooks.example/of-theirs' }) }
  const data = {
    ...notice,
    event: 'rejected',
    request: 'r',
    changes: [],
    atMs: 0,
  } as Partial<RequestNotification>
  const owed = { key: 'notice/1', kind: 'notice', data: data as CborValue } as Effect
  await step.perform(owed)
  const manifest = { apiVersion: 'konorkestra/v1', kind: 'Namespace', metadata: { path: '/app' }, spec }
  await core.apply(JSON.stringify(manifest))
  t.is(
    findWebhook(view, notice.namespace, notice.target, url => [url]),
    undefined,
    'it is sealed now',
  )
  await step.perform(owed)
  t.deepEqual(posted, ['https://hooks.example/of-theirs', 'https://hooks.example/of-theirs'])
  await core.stop()
})

test("after a restore, change request notifications wait until the webhook's key is restored", async t => {
  const core = await TestCore.start()
  const { clock, leader } = core
  const address = 'https://hooks.example/of-theirs'
  const spec = { roles: { admin: ['everyone'] }, notify: [{ url: address }] }
  const manifest = { apiVersion: 'konorkestra/v1', kind: 'Namespace', metadata: { path: '/app' }, spec }
  await core.apply(JSON.stringify(manifest))
  const [sealed = ''] = sealedForms(leader.seals, address)
  let secrets = derivedRing(new Uint8Array(32).fill(1)).secrets()
  const ring = { file: 'data/values.keys', secrets: () => secrets, refresh: () => false }
  const posted: string[] = []
  const warnings: string[] = []
  const step = createRequestNotificationStep({
    view: leader.view,
    seals: new Seals(ring),
    logger: { ...silentLogger, warn: (_, message) => warnings.push(message) },
    secrets: () => ['a secret of sixteen or more'],
    clock,
    cluster: () => 'c1',
    post: async ({ url }) => {
      posted.push(url.href)
      return { status: 204 }
    },
  })
  const notice = { namespace: '/app', target: webhookId({ url: sealed }), event: 'rejected', request: 'r' }
  const data = { ...notice, changes: [], atMs: 0 } as unknown as CborValue
  const owed = ['notice/1', 'notice/2'].map(key => step.perform({ key, kind: 'notice', data } as Effect))
  clock.advanceBy(KEY_POLL_MS)
  await core.quiet()
  t.deepEqual(posted, [])
  t.deepEqual(warnings, [
    "change request notifications are on hold because a webhook's key is missing: restore their keys to data/values.keys",
  ])
  secrets = leader.seals.ring.secrets()
  clock.advanceBy(KEY_POLL_MS)
  await Promise.all(owed)
  t.deepEqual(posted, [address, address])
  await core.stop()
})
