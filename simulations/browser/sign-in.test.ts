import { manifests, startTestCentral } from '../kit/central.test.kit.ts'
import { OidcProvider } from '../../runtime/core/identity/oidc-provider.ts'
import { SESSION_MS } from '../../runtime/server/api/sessions/sessions.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import { nodeClock } from '../../runtime/lib/ports/node/node-clock.ts'
import { CLIENT, TestOidcProvider } from '../kit/oidc-provider.test.kit.ts'
import { testWith } from '../kit/test-with.test.kit.ts'
import { InspectorUser, openBrowser } from './browse.ts'

const testInBrowser = testWith('chromium')

testInBrowser(
  'a user signs in at the identity provider and returns to the original page',
  async (t, chromium) => {
    const provider = await TestOidcProvider.start(t)
    const settings = { ...CLIENT, nameClaim: 'email', scopes: ['openid'], audiences: [CLIENT.clientId] }
    const identity = new OidcProvider({ ...settings, issuer: new URL(provider.issuer) }, nodeClock)
    const { root, url } = await startTestCentral(t, { identity })
    await root('POST', 'apply', manifests('Team devs { claims: [{ groups: devs }] }'))
    const browser = await openBrowser(t, chromium)
    const page = await browser.newPage()

    provider.as = { sub: '1', email: 'eve@example.com' }
    await page.goto(`${url}/audit`)
    const button = page.getByRole('button', { name: /^Sign in with 127/ })
    await button.click()
    await page.getByText(/eve@example.com is not in any team/).waitFor()

    provider.as = { sub: '2', email: 'ana@example.com', groups: ['devs'] }
    await button.click()
    await page.getByRole('heading', { name: 'Audit' }).waitFor()
    await page.getByText('ana@example.com', { exact: true }).waitFor()
    t.is(page.url(), `${url}/audit`)
  },
)

testInBrowser('a session expires in central, and an edit outlives the next sign-in', async (t, chromium) => {
  let aheadMs = 0
  const clock: Clock = {
    monotonicMs: () => nodeClock.monotonicMs(),
    wallMs: () => nodeClock.wallMs() + aheadMs,
    startTimer: (delayMs, fire) => nodeClock.startTimer(delayMs, fire),
  }
  const { root, rootKey, url } = await startTestCentral(t, { clock })
  await root('PATCH', 'config/web/', { set: { limit: 1 } }, { prefer: 'wait=30' })
  const person = await InspectorUser.signIn(await openBrowser(t, chromium), {
    control: { url, apiKey: () => rootKey },
  })
  const { page } = person
  await person.goTo('/config/web')
  await page.getByRole('button', { name: 'Edit limit' }).click()
  await page.getByLabel('Value of limit').fill('2')
  await person.waitForEditPreview()

  aheadMs = SESSION_MS
  await person.waitForText('Your session has expired.')
  const other = await person.context.newPage()
  await other.goto(url)
  await other.getByLabel('API key').fill(rootKey)
  await other.getByRole('button', { name: 'Sign in' }).click()
  await page.getByText('Your session has expired.').waitFor({ state: 'detached' })
  await person.clickAndConfirm('Apply')
  t.is((await root('GET', 'config/web/limit')).body.value, 2)
})
