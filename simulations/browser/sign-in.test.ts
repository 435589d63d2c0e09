import { manifests, startTestCentral } from '../kit/central.test.kit.ts'
import { OidcProvider } from '../../runtime/core/identity/oidc-provider.ts'
import { nodeClock } from '../../runtime/lib/ports/node/node-clock.ts'
import { CLIENT, TestOidcProvider } from '../kit/oidc-provider.test.kit.ts'
import { testWith } from '../kit/test-with.test.kit.ts'
import { openBrowser } from './browse.ts'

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
