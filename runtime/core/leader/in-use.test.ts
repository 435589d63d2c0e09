import test from 'ava'
import { addressNamed } from '../../../actors/vocabulary/address.ts'
import { isIn } from '../kernel/actor-record.ts'
import { ADMIN, declare, TestEngine } from './engine.test.kit.ts'
import { foldedAs } from './folded-as.test.kit.ts'
import { plainJob, prepareDeleteDocument, prepareDeleteSet } from './prepare-apply.ts'

test('what processes still need is deleted only when somebody insists', async t => {
  const engine = await TestEngine.start()
  await engine.apply(declare('one', 'strong'))
  const nodes = Array.from({ length: 12 }, (_, index) => `n${String(index).padStart(2, '0')}`)
  await engine.join('web', ...nodes)
  await engine.applied('web', 1, ...nodes)

  const deleteSet = (force: boolean) => {
    const request = engine.request('configset.delete')
    return engine.leader.submit(preparation => prepareDeleteSet(preparation, request, '/a', 1, force))
  }
  const set = await t.throwsAsync(deleteSet(false), { code: 'KONOR_ENGINE_IN_USE' })
  t.regex(set?.message ?? '', /^\/a is listed by the group web, /)

  const deleteGroup = (guard: object) => {
    const job = plainJob(engine.request('group.delete'), 'delete-group', ['web'], ['group/web'])
    return engine.submit(ADMIN, 'delete-group', { job, group: 'web', ...guard })
  }
  const group = await t.throwsAsync(deleteGroup({ onlyUnused: true }), { code: 'KONOR_ENGINE_IN_USE' })
  t.regex(group?.message ?? '', /^group web has the nodes n00, n01, .* n09 and 2 more, /)

  await deleteGroup({})
  await engine.quiet()
  // The group is gone, so nothing lists the path any more.
  await t.notThrowsAsync(deleteSet(false))
  await engine.stop()
})

test('journals in which the only namespace of a ConfigSet was deleted fold to what they did', async t => {
  const engine = await TestEngine.start()
  await engine.apply(declare('one'))
  const spec = { approvals: 0, roles: { admin: ['everyone'] } }
  const namespace = { apiVersion: 'konorkestra/v1', kind: 'Namespace', metadata: { path: '/a' }, spec }
  await engine.apply(JSON.stringify(namespace))
  const request = engine.request('namespace.delete')
  const remove = engine.leader.submit(preparation =>
    prepareDeleteDocument(preparation, request, { kind: 'namespace', name: '/a' }, 1, false),
  )
  await t.throwsAsync(remove, { code: 'KONOR_ENGINE_IN_USE' })
  const isDeleted = async (foldVersion: number) => {
    const record = (await foldedAs(foldVersion, engine)).state.get(addressNamed('namespace', '/a'))
    return record !== undefined && isIn(record, 'deleted')
  }
  t.deepEqual([await isDeleted(4), await isDeleted(5)], [true, false])
  await engine.stop()
})
