import { CrashCluster, manifest } from '../crash/crash-cluster.ts'
import { testWith } from '../kit/test-with.test.kit.ts'
import { InspectorUser, openBrowser } from './browse.ts'

const testInBrowser = testWith('chromium')

testInBrowser("a ConfigSet's page marks the keys that differ from its last manifest", async (t, chromium) => {
  t.timeout(5 * 60_000)
  const cluster = await CrashCluster.start(t, { groups: [], nodes: 0 })
  const { control } = cluster
  const apply = (entries: object) =>
    control.send('POST', '/api/v1/apply', manifest('ConfigSet', { path: '/shop' }, { entries }))
  await apply({ checkout: 'open', limit: 10, banner: 'sale' })
  await control.put('shop/checkout', 'closed')
  await control.send('DELETE', '/api/v1/config/shop/banner')
  const user = await InspectorUser.signIn(await openBrowser(t, chromium), cluster)
  await user.goTo('/config/shop')
  await user.waitForText('differs from its last manifest in 2 keys. Removed: banner.')
  const marked = user.page.locator('.entries li > :has(> .tag)')
  t.deepEqual(await marked.allInnerTexts(), ['checkout edited'])
  t.deepEqual(await user.accessibilityViolations(), [])
  await apply({ checkout: 'closed', limit: 10 })
  await marked.waitFor({ state: 'detached' })
  t.deepEqual(user.pageErrors, [])
})
