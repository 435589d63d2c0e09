import test from 'ava'
import { contextOf } from '../../kernel/actor-record.ts'
import { parseManifests } from '../../manifest/parse-manifests.ts'
import { ADMIN, declare, TestCore } from '../core.test.kit.ts'
import { prepareApply } from '../prepare/prepare-apply.ts'
import { KINDS } from '../../../kinds.ts'

test('a version stores its own --message, and the next version does not inherit it', async t => {
  const core = await TestCore.start()
  const request = core.request('apply', {}, { ...ADMIN, message: 'for the sale' })
  const documents = parseManifests([{ file: 'test.yaml', text: declare('one') }], KINDS)
  await core.leader.submit(preparation => prepareApply(preparation, request, documents))
  await core.apply(declare('two'))
  const versions = core.leader.view.list('configset').flatMap(record => contextOf(record).versions)
  t.deepEqual(
    versions.map(({ message }) => message),
    [undefined, 'for the sale'],
  )
  await core.stop()
})
