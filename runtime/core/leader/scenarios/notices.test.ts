import test from 'ava'
import type { CborValue } from '../../../../actors/domain/canonical/cbor-value.ts'
import { digestOfBytes } from '../../../../actors/domain/canonical/digest.ts'
import { ADMIN, TestCore } from '../core.test.kit.ts'
import { NOTIFICATIONS_WAITING_MAX } from '../commands/requests.ts'

test('unreachable webhooks do not fill the outbox, and dropped notifications are reported', async t => {
  const core = await TestCore.start()
  const eventTypes: string[] = []
  core.leader.onFolded(({ outputs }) => eventTypes.push(...outputs.map(({ type }) => type)))
  const notify = Array.from({ length: 8 }, (_, at) => ({ url: `https://hooks.example/${at}` }))
  const spec = { approvals: 1, roles: { publisher: ['everyone'] }, notify }
  const namespace = { apiVersion: 'konorkestra/v1', kind: 'Namespace', metadata: { path: '/app' }, spec }
  await core.apply(JSON.stringify(namespace))
  const plan = digestOfBytes(Buffer.from('plan'))
  const wording = { content: plan, base: { 'configset/app': 0 }, plan, problems: [] } as unknown as CborValue
  await core.submit(ADMIN, 'propose', { step: 'create', id: 'r', title: '', wording })
  // All of these inputs are folded before the first delivery finishes.
  const steps = Array.from({ length: NOTIFICATIONS_WAITING_MAX / notify.length + 1 }, () => [
    core.submit(ADMIN, 'propose', { step: 'submit', id: 'r', wording }),
    core.submit(ADMIN, 'propose', { step: 'reject', id: 'r' }),
  ])
  await Promise.all(steps.flat())
  t.true(eventTypes.includes('request.undelivered'))
  await core.quiet()
  t.is(core.leader.view.count('notice'), 0)
  await core.stop()
})
