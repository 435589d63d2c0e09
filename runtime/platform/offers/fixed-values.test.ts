import test from 'ava'
import { manifest, startFakePlatform } from '../deployments/controllers/fake-platform.test.kit.ts'

test('a required field with a fixed value is not demanded, but its siblings are', async t => {
  const { apply, world } = await startFakePlatform(t)
  const db = { type: 'object', properties: { tier: {}, name: {} }, required: ['tier', 'name'] }
  const form = { properties: { region: {}, db }, required: ['region', 'db'] }
  const engines = [{ script: '/thing', runners: 'runners', values: { region: 'eu', db: { tier: 1 } } }]
  await apply(manifest('Offer', { name: 'fixed' }, { form, engines }))
  const deploy = (chosen: object) =>
    apply(manifest('Deployment', { path: '/db' }, { uses: 'fixed', with: chosen }))
  await t.throwsAsync(deploy({}), { message: /db/ })
  await deploy({ db: { name: 'shop' } })
  t.like(world.get('/db'), { region: 'eu', db: { tier: 1, name: 'shop' } })
})
