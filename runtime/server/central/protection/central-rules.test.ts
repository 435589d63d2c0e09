import test from 'ava'
import { declare, TestCore } from '../../../core/leader/core.test.kit.ts'
import { CENTRAL_RULES, type CentralFacts } from './central-rules.ts'

test('no-receiver names the groups that no receiver matches, and a receiver that matches none', async t => {
  const core = await TestCore.start()
  t.teardown(() => core.stop())
  for (const name of ['shop-prod', 'shop-staging']) await core.apply(declare('one', 'eventual', '/a', name))
  const judge = (hasWebhook: boolean, ...filters: readonly (readonly string[] | undefined)[]) => {
    const receivers = filters.map((groups, index) => ({ name: `r${index}`, groups }))
    const facts: Partial<CentralFacts> = { view: core.leader.view, hasWebhook, receivers }
    const verdict = CENTRAL_RULES['no-receiver'](facts as CentralFacts)
    return verdict ? `${verdict.level}: ${verdict.text}` : undefined
  }
  t.is(judge(false, ['*-prod']), 'warn: alerts about shop-staging have no receiver')
  t.is(
    judge(false, undefined, ['*-prod', 'prd']),
    'note: entry 2 in the groups of the receiver r1 matches no group',
  )
  t.deepEqual([judge(false, ['*-prod'], undefined, []), judge(true, ['*-prod'])], [undefined, undefined])
})
