import test from 'ava'
import { requestAddress } from '../../../actors/vocabulary/addresses.ts'
import { digestOfBytes } from '../../../actors/vocabulary/canonical/digest.ts'
import { contextOf } from '../kernel/actor-record.ts'
import type { Caller } from '../contract/caller.ts'
import { ADMIN, declare, TestEngine } from './engine.test.kit.ts'

const BO: Caller = { principal: 'key/bo', scopes: ['admin'] }

function wording(text: string) {
  const content = digestOfBytes(Buffer.from(text))
  return { content, base: { 'configset/app': 0 }, plan: content, problems: [] }
}

test('who submits a request for its author has written nothing of it, though its values are sealed anew', async t => {
  const engine = await TestEngine.start()
  const spec = { approvals: 1, roles: { publisher: ['everyone'] } }
  const namespace = { apiVersion: 'konorkestra/v1', kind: 'Namespace', metadata: { path: '/app' }, spec }
  await engine.apply(JSON.stringify(namespace))
  const request = () => contextOf(engine.record(requestAddress('r')))
  await engine.submit(ADMIN, 'propose', { step: 'create', id: 'r', title: '', wording: wording('old key') })
  await engine.submit(BO, 'propose', { step: 'submit', id: 'r', wording: wording('new key') })
  t.deepEqual(request().authors, ['key/admin'])
  await engine.submit(BO, 'propose', { step: 'approve', id: 'r' })
  t.is(engine.stateOf(requestAddress('r')), 'approved')
  await engine.submit(BO, 'propose', { step: 'edit', id: 'r', wording: wording('another value') })
  t.deepEqual(request().authors, ['key/admin', 'key/bo'])
  await engine.stop()
})

test('that a plan has moved is late news for a request that is stale already, or was submitted anew', async t => {
  const engine = await TestEngine.start()
  await engine.apply(declare('one'))
  const propose = (step: string, more: object = {}) =>
    engine.submit(BO, 'propose', { step, id: 'r', ...more })
  const [first, second] = [wording('first'), wording('second')]
  await propose('create', { title: '', wording: first })
  const state = () => engine.stateOf(requestAddress('r'))
  const reason = () => contextOf(engine.record(requestAddress('r'))).reason
  await propose('submit', { wording: second })
  await propose('moved', { digest: first.plan, reason: 'of the first plan' })
  t.is(state(), 'approved')
  await propose('moved', { digest: second.plan, reason: 'another change' })
  await propose('moved', { digest: second.plan, reason: 'late' })
  t.deepEqual([state(), reason()], ['stale', 'another change'])
  await engine.stop()
})
