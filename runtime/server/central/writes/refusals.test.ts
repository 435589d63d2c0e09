import test from 'ava'
import { policyAddress } from '../../../../actors/domain/addresses.ts'
import { TestCore } from '../../../core/leader/core.test.kit.ts'
import { refuseInUse } from './refusals.ts'

const POLICIES = `
apiVersion: konorkestra/v1
kind: Policy
metadata: { name: rest }
spec: { uses: eventual }
---
apiVersion: konorkestra/v1
kind: Policy
metadata: { name: hours }
spec: { uses: constrained, with: { then: rest } }
`

test('a policy that another policy hands over to cannot be deleted', async t => {
  const core = await TestCore.start()
  await core.apply(POLICIES)
  const remove = (name: string) => () => refuseInUse(core.leader.view, policyAddress(name), [], 'system')
  t.throws(remove('rest'), { code: 'KONOR_ENGINE_IN_USE', message: /policy\/rest is used by policy\/hours/ })
  t.notThrows(remove('hours'))
  await core.stop()
})
