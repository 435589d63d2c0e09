import test from 'ava'
import { manifests } from '../../../../../simulations/kit/central.test.kit.ts'
import { evaluateInline } from '../../../manifest/evaluation.ts'
import { ADMIN, ROOT } from '../../core.test.kit.ts'
import { Pipeline } from '../../pipeline.test.kit.ts'
import { prepareUndo } from '../undo/prepare-undo.ts'

test('an undo evaluates no Schema before it is recorded, and its preview and response still warn', async t => {
  const pipeline = await Pipeline.start(t)
  const { core, writes } = pipeline
  const undoes = await pipeline.set('/base', { pool: 9 })
  await pipeline.finish()
  const rules = manifests(
    'Schema /prod/schema { schema: { properties: { pool: { minimum: 5 } } } }',
    'Namespace /prod { approvals: 0, schema: /prod/schema, roles: { admin: [everyone] } }',
  )
  await core.apply(rules, {}, ROOT)
  const evaluated: string[] = []
  await core.leader.dryRun(preparation => {
    const evaluate: typeof evaluateInline = task => (evaluated.push(task.kind), evaluateInline(task))
    return prepareUndo({ ...preparation, evaluate }, { ...core.request('job.undo'), undoes })
  })
  t.false(evaluated.includes('schema'))
  const preview = await writes.previewUndo(undoes, ADMIN)
  const { warnings = [] } = await writes.undoJob(undoes, ADMIN)
  t.regex(warnings.join('\n'), /prod.*\/prod\/schema.*pool/)
  t.deepEqual(preview.warnings?.toSorted(), warnings.toSorted())
})
