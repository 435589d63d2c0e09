import test from 'ava'
import { requestAddress } from '../../../../actors/domain/addresses.ts'
import { digestOfBytes } from '../../../../actors/domain/canonical/digest.ts'
import { contextOf } from '../../kernel/actor-record.ts'
import type { Caller } from '../../contract/caller.ts'
import { ADMIN, declare, TestCore } from '../core.test.kit.ts'

const BO: Caller = { principal: 'key/bo', scopes: ['admin'] }

function wording(text: string) {
  const content = digestOfBytes(Buffer.from(text))
  return { content, base: { 'configset/app': 0 }, plan: content, problems: [] }
}

test('submitting a request for its author does not add an author, although values are resealed', async t => {
  const core = await TestCore.start()
  const spec = { approvals: 1, roles: { publisher: ['everyone'] } }
  const namespace = { apiVersion: 'konorkestra/v1', kind: 'Namespace', metadata: { path: '/app' }, spec }
  await core.apply(JSON.stringify(namespace))
  const request = () => contextOf(core.record(requestAddress('r')))
  await core.submit(ADMIN, 'propose', { step: 'create', id: 'r', title: '', wording: wording('old key') })
  await core.submit(BO, 'propose', { step: 'submit', id: 'r', wording: wording('new key') })
  t.deepEqual(request().authors, ['key/admin'])
  await core.submit(BO, 'propose', { step: 'approve', id: 'r' })
  t.is(core.stateOf(requestAddress('r')), 'approved')
  await core.submit(BO, 'propose', { step: 'edit', id: 'r', wording: wording('another value') })
  t.deepEqual(request().authors, ['key/admin', 'key/bo'])
  await core.stop()
})

test('a plan change report is ignored if the request is already stale or was resubmitted', async t => {
  const core = await TestCore.start()
  await core.apply(declare('one'))
  const propose = (step: string, more: object = {}) => core.submit(BO, 'propose', { step, id: 'r', ...more })
  const [first, second] = [wording('first'), wording('second')]
  await propose('create', { title: '', wording: first })
  const state = () => core.stateOf(requestAddress('r'))
  const reason = () => contextOf(core.record(requestAddress('r'))).reason
  await propose('submit', { wording: second })
  await propose('moved', { digest: first.plan, reason: 'of the first plan' })
  t.is(state(), 'approved')
  await propose('moved', { digest: second.plan, reason: 'another change' })
  await propose('moved', { digest: second.plan, reason: 'late' })
  t.deepEqual([state(), reason()], ['stale', 'another change'])
  await core.stop()
})
