import type { Browser, Page } from 'playwright-core'

/** Long enough for a central that other pages keep busy. */
const TIMEOUT_MS = 180_000

/** Opens the overview in a browser context of its own, and signs in with an API key. */
export async function openSignedInPage(browser: Browser, url: string, apiKey: string): Promise<Page> {
  const page = await browser.newPage()
  page.setDefaultTimeout(TIMEOUT_MS)
  await page.goto(url)
  await page.getByLabel('API key').fill(apiKey)
  await page.getByRole('button', { name: 'Sign in' }).click()
  await page.getByRole('heading', { name: 'Overview' }).waitFor()
  return page
}
