// Each scenario holds a response back until the user has acted, as a slow network or a busy central does.

import type { Page } from 'playwright-core'
import { manifests } from '../kit/central.test.kit.ts'
import { testWith } from '../kit/test-with.test.kit.ts'
import { inspect } from './inspect.test.kit.ts'
import { type Scenario, runScenarios } from './run-scenarios.test.kit.ts'

const testInBrowser = testWith('chromium')

const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true })

/** Holds the matching requests. Returns a function that releases them. */
async function holdRequests(page: Page, pattern: string): Promise<() => void> {
  const { promise, resolve } = Promise.withResolvers<void>()
  await page.route(pattern, route => promise.then(() => route.continue()))
  return resolve
}

const keepsATypedFilter: Scenario = async (t, { ben, person, page }) => {
  await ben('POST', 'apply', manifests('ConfigSet /shop { entries: { limit: 1 } }'))
  const release = await holdRequests(page, '**/api/v1/audit?*')
  await page.goto(`${person.url}/audit`)
  const filter = page.getByLabel('Resource')
  await filter.fill('/shop')
  release()
  await page.getByRole('table').waitFor()
  t.is(await filter.inputValue(), '/shop')
  await filter.press('Enter')
  t.is(new URL(page.url()).searchParams.get('resource'), '/shop')
}

const keepsAReview: Scenario = async (t, { person, page }) => {
  const release = await holdRequests(page, '**/api/v1/namespaces?*')
  await person.goTo('/begin/config')
  await page.getByLabel('Path').fill('/web')
  await page.getByLabel('Key 1', { exact: true }).fill('limit')
  await button(page, 'Review').click()
  await button(page, 'Apply').waitFor()
  release()
  // Once the form knows that no Schema applies, it shows the manifest without a review.
  const manifest = page.getByRole('region', { name: 'Manifest' }).getByText('kind: ConfigSet')
  await page.getByLabel('Key 1', { exact: true }).fill('other')
  await manifest.waitFor()
  await page.getByLabel('Key 1', { exact: true }).fill('limit')
  t.true(await button(page, 'Apply').isVisible())
}

const parsesOptionsAtOnce: Scenario = async (t, { person, page }) => {
  const waves = page.getByLabel('waves', { exact: true })
  // No script arrives after the form has appeared.
  await page.route('**/assets/*.js', async route => {
    if (!(await waves.isVisible())) await route.continue()
  })
  await person.goTo('/begin/policy')
  await page.getByLabel('Name', { exact: true }).fill('careful')
  await waves.fill('1, 50%, 100%')
  await button(page, 'Review').click()
  await button(page, 'Apply').or(page.getByText('Cannot continue')).waitFor()
  t.notRegex(await page.getByRole('main').innerText(), /Cannot continue/)
}

const WAIT = { prefer: 'wait=30' }

const sealing = (path: string): string =>
  manifests(
    `Schema ${path} { schema: { properties: { supplier: { x-confman-encrypted: true } } } }`,
    `Namespace ${path} { schema: ${path}, approvals: 0, roles: { admin: [everyone] } }`,
  )

const storesNoLateSecret: Scenario = async (t, { ben, person, page }) => {
  const set = { db: 'zq81Kd93xLm2Pw', copy: 'a', supplier: 'b', plain: 'c' }
  await ben('PATCH', 'config/late/web/', { set, seal: ['db'] }, WAIT)
  page.once('dialog', prompt => void prompt.accept())
  await person.goTo('/config/late/web')
  const type = async (key: string, text: string): Promise<void> => {
    await button(page, `Edit ${key}`).click()
    await page.getByLabel(`Value of ${key}`, { exact: true }).fill(text)
  }
  const isSealed = (key: string) => page.getByLabel(`Seal ${key}`).and(page.locator(':checked')).waitFor()
  await type('plain', 'zebra')
  await type('supplier', 'okapi')
  await type('copy', 'with zq81Kd93xLm2Pw')
  await isSealed('copy')
  const release = await holdRequests(page, '**/api/v1/schemas/late')
  await ben('POST', 'apply', sealing('/late'), WAIT)
  // Every value counts as a secret until the Schema has arrived.
  const maskOf = (key: string) => button(page, `Show the new value of ${key}`)
  await maskOf('plain').waitFor()
  release()
  await maskOf('plain').waitFor({ state: 'detached' })
  await maskOf('supplier').waitFor()
  await page.goto(`${person.url}/api/v1/session`)
  const stored = await page.evaluate<string>('JSON.stringify({ ...sessionStorage })')
  t.regex(stored, /zebra/)
  t.notRegex(stored, /zq81/)
  t.notRegex(stored, /okapi/)
  await page.evaluate('sessionStorage.clear()')
}

const storesNoUncheckedCopy: Scenario = async (t, { ben, person, page }) => {
  const set = { db: 'zq81Kd93xLm2Pw', copy: 'a', plain: 'b' }
  await ben('PATCH', 'config/early/', { set, seal: ['db'] }, WAIT)
  page.once('dialog', prompt => void prompt.accept())
  await person.goTo('/config/early')
  await button(page, 'Edit plain').click()
  await page.getByLabel('Value of plain', { exact: true }).fill('a zebra crossing')
  await person.waitForEditPreview()
  await holdRequests(page, '**/api/v1/requests/preview')
  await button(page, 'Edit copy').click()
  await page.getByLabel('Value of copy', { exact: true }).fill('with zq81Kd93xLm2Pw')
  await page.goto(`${person.url}/api/v1/session`)
  const stored = await page.evaluate<string>('JSON.stringify({ ...sessionStorage })')
  t.regex(stored, /zebra/)
  t.notRegex(stored, /zq81/)
  await page.evaluate('sessionStorage.clear()')
}

const explainsAWithdrawnReview: Scenario = async (t, { ben, person, page }) => {
  await ben('POST', 'apply', sealing('/pay'), WAIT)
  const release = await holdRequests(page, '**/api/v1/schemas/pay')
  await person.goTo('/begin/config')
  await page.getByLabel('Path').fill('/pay/web')
  await page.getByLabel('Key 1', { exact: true }).fill('supplier')
  await page.getByLabel('Value 1', { exact: true }).fill('okapi')
  await button(page, 'Review').click()
  await button(page, 'Apply').waitFor()
  release()
  await button(page, 'Apply').waitFor({ state: 'detached' })
  t.regex(await page.getByRole('main').innerText(), /out of date, because supplier will now be sealed/)
  await inspect(t, person, 'withdrawn-review')
}

const followsPermissions: Scenario = async (t, { ben, person, page }) => {
  await ben('PATCH', 'config/taken/', { set: { limit: 1 } }, WAIT)
  await person.goTo('/config/taken')
  await button(page, 'Remove limit').click()
  await person.waitForEditPreview()
  await ben(
    'POST',
    'apply',
    manifests('Namespace /taken { approvals: 0, roles: { viewer: [everyone] } }'),
    WAIT,
  )
  await t.notThrowsAsync(page.getByRole('button', { name: /^Request.*unavailable/ }).waitFor())
}

testInBrowser('a late response discards no input and no review', (t, chromium) =>
  runScenarios(t, chromium, { adminOf: ['/shop', '/web', '/late', '/early', '/taken'] }, [
    keepsATypedFilter,
    keepsAReview,
    storesNoLateSecret,
    storesNoUncheckedCopy,
    explainsAWithdrawnReview,
    followsPermissions,
  ]),
)

// The form creates a policy without an owner, which only an operator may do.
testInBrowser('the form for a new policy needs no late script', (t, chromium) =>
  runScenarios(t, chromium, 'operator', [parsesOptionsAtOnce]),
)
