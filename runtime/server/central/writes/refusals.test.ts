import test from 'ava'
import { policyAddress } from '../../../../actors/vocabulary/addresses.ts'
import { TestEngine } from '../../../core/leader/engine.test.kit.ts'
import { refuseUsed } from './refusals.ts'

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

test('a policy that another hands over to is not deleted under it', async t => {
  const engine = await TestEngine.start()
  await engine.apply(POLICIES)
  const remove = (name: string) => () => refuseUsed(engine.leader.view, policyAddress(name), [], 'system')
  t.throws(remove('rest'), { code: 'KONOR_ENGINE_IN_USE', message: /policy\/rest is used by policy\/hours/ })
  t.notThrows(remove('hours'))
  await engine.stop()
})
