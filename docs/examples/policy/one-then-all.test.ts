import test from 'ava'
import { checkPolicy, testPolicy } from '../../../runtime/authoring/index.ts'
import { oneThenAll } from './one-then-all.ts'

test('the sample policy passes the policy check', async t => {
  t.like(await checkPolicy(oneThenAll), { verdict: 'proved' })
})

test('the sample policy waits for a promotion after the first node', async t => {
  const played = testPolicy(oneThenAll, {
    name: 'a good value',
    given: 3,
    steps: [
      { when: '1 node applies it', then: '1 node is offered it' },
      { when: 'a user promotes', then: '3 nodes are offered it' },
      { when: 'all nodes apply it', then: 'it commits' },
    ],
  })
  await t.notThrowsAsync(played)
})
