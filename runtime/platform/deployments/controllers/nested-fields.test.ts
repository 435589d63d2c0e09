import test from 'ava'
import { manifest, output, startFakePlatform, deploymentAt } from './fake-platform.test.kit.ts'

test('an unknown nested field never reaches an engine, from either an input or an output', async t => {
  const { apply, condition, world } = await startFakePlatform(t)
  const form = { properties: { server: { properties: { size: {} } } } }
  await apply(manifest('Offer', { name: 'db' }, { form, engines: [{ script: '/db', runners: 'runners' }] }))
  await t.throwsAsync(apply(deploymentAt('/a', { server: { sise: 1 } }, { uses: 'db' })), {
    message: /\/spec\/with\/server\/sise unknown field/,
  })
  await apply(deploymentAt('/source', { server: { size: 1, image: 'x' } }))
  await apply(deploymentAt('/a', { server: output('/source#server') }, { uses: 'db' }))
  t.regex(condition('/a')?.waitsFor ?? '', /server\/image unknown field/)
  t.false(world.has('/a'))
})
