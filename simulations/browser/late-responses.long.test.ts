// Each scenario holds a response back until the user has acted, as a slow network or a busy central does.

import type { Page } from 'playwright-core'
import { manifests } from '../kit/central.test.kit.ts'
import { testWith } from '../kit/test-with.test.kit.ts'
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

testInBrowser('a late response discards no input and no review', (t, chromium) =>
  runScenarios(t, chromium, [keepsATypedFilter, keepsAReview, parsesOptionsAtOnce]),
)
