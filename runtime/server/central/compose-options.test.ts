import test from 'ava'
import { closeAll } from './compose-options.ts'

test('closes everything once in reverse order, and throws the first error at the end', async t => {
  const closed: string[] = []
  const closers = ['journal', 'links', 'api'].map(name => () => {
    closed.push(name)
    if (name !== 'journal') throw new Error(name)
  })
  await t.throwsAsync(closeAll(closers), { message: 'api' })
  t.deepEqual(closed, ['api', 'links', 'journal'])
  await closeAll(closers)
  t.is(closed.length, 3)
})
