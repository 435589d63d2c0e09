import test from 'ava'
import { contextOf } from '../kernel/actor-record.ts'
import { parseManifests } from '../manifest/parse-manifests.ts'
import { ADMIN, declare, TestEngine } from './engine.test.kit.ts'
import { prepareApply } from './prepare-apply.ts'
import { KINDS } from '../../kinds.ts'

test('a version keeps its --message itself, since it outlives its job; the next one does not inherit it', async t => {
  const engine = await TestEngine.start()
  const request = engine.request('apply', {}, { ...ADMIN, message: 'for the sale' })
  const documents = parseManifests([{ file: 'test.yaml', text: declare('one') }], KINDS)
  await engine.leader.submit(preparation => prepareApply(preparation, request, documents))
  await engine.apply(declare('two'))
  const versions = engine.leader.view.list('configset').flatMap(record => contextOf(record).versions)
  t.deepEqual(
    versions.map(({ message }) => message),
    [undefined, 'for the sale'],
  )
  await engine.stop()
})
