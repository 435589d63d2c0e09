import test from 'ava'
import { manifests, startTestCentral } from '../../../../simulations/kit/central.test.kit.ts'

test('an apply warns about an option that needs watchRequests', async t => {
  const { root } = await startTestCentral(t)
  const { body } = await root(
    'POST',
    'apply',
    manifests(
      'Policy plain { uses: gradual, with: { watchRequests: false, onBrokenRoute: rollback } }',
      'Policy chain { uses: canary, with: { then: { uses: guarded, with: { watchRequests: false, onRefusals: rollback } } } }',
      'Policy fine { uses: guarded, with: { onBrokenRoute: rollback, onRefusals: rollback } }',
    ),
  )
  t.deepEqual(body.warnings.map((text: string) => text.split(' has no effect')[0]).sort(), [
    'policy chain: onRefusals',
    'policy plain: onBrokenRoute',
  ])
})
