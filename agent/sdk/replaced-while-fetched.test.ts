import test from 'ava'
import { serveGroups } from '../socket/serve-groups.test.kit.ts'
import { connectClient } from './connect.ts'

test('a client starts with the values that superseded those in the hello response', async t => {
  const { path, groups } = await serveGroups(t)
  // Too large to be inlined in the `hello` response.
  groups.activate('g', { text: 'x'.repeat(300_000) })
  const connecting = connectClient({ group: 'g', process: 'p', socket: path, connectTimeoutMs: 60_000 })
  await groups.until(() => groups.count('registered') === 1)
  groups.activate('g', { a: 2 })
  groups.activate('g', { a: 3 })
  const konor = await connecting
  t.teardown(() => konor.close())
  t.true(konor.get('a', 0) >= 2)
})
