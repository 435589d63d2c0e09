import test from 'ava'
import { addressNamed } from '../../../../actors/domain/address.ts'
import { isInState } from '../../kernel/actor-record.ts'
import { ADMIN, declare, TestCore } from '../core.test.kit.ts'
import { plainJob } from '../prepare/plan/job-input.ts'
import { prepareDeleteDocument, prepareDeleteSet } from '../prepare/prepare-delete.ts'

test('deleting a resource that processes still use requires force', async t => {
  const core = await TestCore.start()
  await core.apply(declare('one', 'strong'))
  const nodes = Array.from({ length: 12 }, (_, index) => `n${String(index).padStart(2, '0')}`)
  await core.join('web', ...nodes)
  await core.applied('web', 1, ...nodes)

  const deleteSet = (force: boolean) => {
    const request = core.request('configset.delete')
    return core.leader.submit(preparation => prepareDeleteSet(preparation, request, '/a', 1, force))
  }
  const set = await t.throwsAsync(deleteSet(false), { code: 'KONOR_ENGINE_IN_USE' })
  t.regex(set?.message ?? '', /^\/a is listed by the group web, /)

  const deleteGroup = (guard: object) => {
    const job = plainJob(core.request('group.delete'), 'delete-group', ['web'], ['group/web'])
    return core.submit(ADMIN, 'delete-group', { job, group: 'web', ...guard })
  }
  const group = await t.throwsAsync(deleteGroup({ onlyUnused: true }), { code: 'KONOR_ENGINE_IN_USE' })
  t.regex(group?.message ?? '', /^group web has the nodes n00, n01, .* n09 and 2 more, /)

  await deleteGroup({})
  await core.quiet()
  // The group is gone, so nothing references the path.
  await t.notThrowsAsync(deleteSet(false))
  await core.stop()
})

test("deleting a ConfigSet's only Namespace requires force", async t => {
  const core = await TestCore.start()
  await core.apply(declare('one'))
  const spec = { approvals: 0, roles: { admin: ['everyone'] } }
  const namespace = { apiVersion: 'konorkestra/v1', kind: 'Namespace', metadata: { path: '/a' }, spec }
  await core.apply(JSON.stringify(namespace))
  const request = core.request('namespace.delete')
  const remove = core.leader.submit(preparation =>
    prepareDeleteDocument(preparation, request, { kind: 'namespace', name: '/a' }, 1, false),
  )
  await t.throwsAsync(remove, { code: 'KONOR_ENGINE_IN_USE' })
  t.false(isInState(core.record(addressNamed('namespace', '/a')), 'deleted'))
  await core.stop()
})
