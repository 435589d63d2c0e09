import test from 'ava'
import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import { digestOfBytes } from '../../../actors/vocabulary/canonical/digest.ts'
import { ADMIN, TestEngine } from './engine.test.kit.ts'
import { NOTICES_WAITING_MAX } from './commands/requests.ts'

test('receivers that are away for long do not fill the outbox: what they miss is said', async t => {
  const engine = await TestEngine.start()
  const told: string[] = []
  engine.leader.onFolded(({ outputs }) => told.push(...outputs.map(({ type }) => type)))
  const notify = Array.from({ length: 8 }, (_, at) => ({ url: `https://hooks.example/${at}` }))
  const spec = { approvals: 1, roles: { publisher: ['everyone'] }, notify }
  const namespace = { apiVersion: 'konorkestra/v1', kind: 'Namespace', metadata: { path: '/app' }, spec }
  await engine.apply(JSON.stringify(namespace))
  const plan = digestOfBytes(Buffer.from('plan'))
  const wording = { content: plan, base: { 'configset/app': 0 }, plan, problems: [] } as unknown as CborValue
  await engine.submit(ADMIN, 'propose', { step: 'create', id: 'r', title: '', wording })
  // Nobody takes anything: all of this is folded before the first delivery has ended.
  const steps = Array.from({ length: NOTICES_WAITING_MAX / notify.length + 1 }, () => [
    engine.submit(ADMIN, 'propose', { step: 'submit', id: 'r', wording }),
    engine.submit(ADMIN, 'propose', { step: 'reject', id: 'r' }),
  ])
  await Promise.all(steps.flat())
  t.true(told.includes('request.undelivered'))
  await engine.quiet()
  t.is(engine.leader.view.count('notice'), 0)
  await engine.stop()
})
