import test from 'ava'
import type { Notice } from '../../../actors/notice/chart.ts'
import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import { digestOf } from '../../../actors/vocabulary/canonical/digest.ts'
import { ADMIN, TestEngine } from '../../core/leader/engine.test.kit.ts'
import { plainJob } from '../../core/leader/prepare-apply.ts'
import { notifyId, notifyNamed } from '../../core/governance/notify.ts'
import type { Effect } from '../../core/kernel/kernel-state.ts'
import { nodeClock } from '../../lib/ports/node/node-clock.ts'
import { silentLogger } from '../../lib/ports/logger.ts'
import { derivedRing } from '../../lib/sealing/key-ring.ts'
import { sealings } from '../../lib/sealing/sealed-address.ts'
import { Seals } from '../../lib/sealing/seals.ts'
import { createNoticeStep, KEY_LOOK_MS } from './notice-step.ts'

test('an address from before addresses were sealed serves on, also for what was owed to it', async t => {
  const engine = await TestEngine.start()
  const notify = [{ url: 'https://hooks.example/of-theirs' }]
  const spec = { roles: { admin: ['everyone'] }, notify }
  const declare = { digest: digestOf({ labels: {}, spec }), labels: {}, spec }
  await engine.submit(ADMIN, 'declare', {
    job: plainJob(engine.request('apply'), 'apply', [], []),
    sets: [],
    groups: [],
    policies: [],
    retry: [],
    idempotency: null,
    action: 'apply',
    documents: [{ kind: 'namespace', name: '/app', base: 0, declare }],
  })
  const { view, seals } = engine.leader
  const told: string[] = []
  const step = createNoticeStep({
    view,
    seals,
    logger: silentLogger,
    secrets: () => ['a secret of sixteen or more'],
    clock: nodeClock,
    cluster: () => 'c1',
    post: async ({ url }) => {
      told.push(url.href)
      return { status: 204 }
    },
  })
  const notice = { namespace: '/app', target: notifyId({ url: 'https://hooks.example/of-theirs' }) }
  const data = { ...notice, event: 'rejected', request: 'r', changes: [], atMs: 0 } as Partial<Notice>
  const owed = { key: 'notice/1', kind: 'notice', data: data as CborValue } as Effect
  await step.perform(owed)
  const manifest = { apiVersion: 'konorkestra/v1', kind: 'Namespace', metadata: { path: '/app' }, spec }
  await engine.apply(JSON.stringify(manifest))
  t.is(
    notifyNamed(view, notice.namespace, notice.target, url => [url]),
    undefined,
    'it is sealed now',
  )
  await step.perform(owed)
  t.deepEqual(told, ['https://hooks.example/of-theirs', 'https://hooks.example/of-theirs'])
  await engine.stop()
})

test('after a restore word of requests waits until the key of its webhook is back', async t => {
  const engine = await TestEngine.start()
  const { clock, leader } = engine
  const address = 'https://hooks.example/of-theirs'
  const spec = { roles: { admin: ['everyone'] }, notify: [{ url: address }] }
  const manifest = { apiVersion: 'konorkestra/v1', kind: 'Namespace', metadata: { path: '/app' }, spec }
  await engine.apply(JSON.stringify(manifest))
  const [sealed = ''] = sealings(leader.seals, address)
  let secrets = derivedRing(new Uint8Array(32).fill(1)).secrets()
  const ring = { file: 'data/values.keys', secrets: () => secrets, refresh: () => false }
  const told: string[] = []
  const warnings: string[] = []
  const step = createNoticeStep({
    view: leader.view,
    seals: new Seals(ring),
    logger: { ...silentLogger, warn: (_, message) => warnings.push(message) },
    secrets: () => ['a secret of sixteen or more'],
    clock,
    cluster: () => 'c1',
    post: async ({ url }) => {
      told.push(url.href)
      return { status: 204 }
    },
  })
  const notice = { namespace: '/app', target: notifyId({ url: sealed }), event: 'rejected', request: 'r' }
  const data = { ...notice, changes: [], atMs: 0 } as unknown as CborValue
  const owed = ['notice/1', 'notice/2'].map(key => step.perform({ key, kind: 'notice', data } as Effect))
  clock.advanceBy(KEY_LOOK_MS)
  await engine.quiet()
  t.deepEqual(told, [])
  t.deepEqual(warnings, [
    "change request notifications are on hold because a webhook's key is missing: restore their keys to data/values.keys",
  ])
  secrets = leader.seals.ring.secrets()
  clock.advanceBy(KEY_LOOK_MS)
  await Promise.all(owed)
  t.deepEqual(told, [address, address])
  await engine.stop()
})
