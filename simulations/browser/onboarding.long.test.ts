import type { Page } from 'playwright-core'
import { manifests } from '../kit/central.test.kit.ts'
import { paste } from '../kit/paste-line.test.kit.ts'
import { testWith } from '../kit/test-with.test.kit.ts'
import { InspectorUser } from './browse.ts'
import { type Scenario, runScenarios } from './run-scenarios.test.kit.ts'

const testInBrowser = testWith('chromium')

/** A page reads the user's permissions only once, so a Namespace must exist before it opens. */
const WAIT = { prefer: 'wait=60' }

const press = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).click()

async function reviewAndApply(page: Page, heading: string): Promise<void> {
  await press(page, 'Review')
  await press(page, 'Apply')
  await page.getByRole('heading', { name: heading, exact: true, level: 1 }).waitFor()
}

const createsFirstResources: Scenario = async (t, { ben, person, page }) => {
  await person.goTo('/begin')
  t.deepEqual(await person.accessibilityViolations(), [])
  await page.getByRole('link', { name: 'New ConfigSet' }).click()
  await page.getByLabel('Path').fill('/shop')
  await page.getByLabel('Key 1', { exact: true }).fill('greeting')
  await page.getByLabel('Value 1', { exact: true }).fill('yes')
  await page.getByText('greeting: "yes"').waitFor()
  t.deepEqual(await person.accessibilityViolations(), [])
  await reviewAndApply(page, '/shop')

  await person.goTo('/begin/policy')
  await page.getByLabel('Name', { exact: true }).fill('careful')
  await page.getByLabel('waves', { exact: true }).fill('1, 50%, 100%')
  await page.getByLabel('bake', { exact: true }).fill('soon')
  await press(page, 'Review')
  t.regex(await page.getByRole('alert').innerText(), /bake/)
  t.deepEqual(await person.accessibilityViolations(), [])
  await page.getByLabel('bake', { exact: true }).fill('1s')
  await reviewAndApply(page, 'careful')
  t.like((await ben('GET', 'policies/careful')).body, {
    uses: 'guarded-strict',
    with: { waves: [1, '50%', '100%'], bake: '1s' },
  })

  await person.goTo('/begin/group')
  await page.getByLabel('Name', { exact: true }).fill('shop')
  await page.getByLabel('ConfigSets', { exact: true }).selectOption('/shop')
  t.is(await page.getByLabel('Policy', { exact: true }).inputValue(), 'guarded-strict')
  await page.getByLabel('Policy', { exact: true }).selectOption('careful')
  await reviewAndApply(page, 'shop')

  await person.goTo('/begin/config')
  await page.getByLabel('Path').fill('/shop')
  await press(page, 'Review')
  await person.waitForText('/shop already exists')
}

const findsHiddenSections: Scenario = async (t, { ben, person, page }) => {
  const sidebar = page.locator('.sections')
  const heading = (name: string) => page.getByRole('heading', { name, level: 1 }).waitFor()
  await person.goTo('/begin')
  t.notRegex(await sidebar.innerText(), /Apps|Platform|Catalog|Deployments|Dependencies|Sources/i)
  await page.getByRole('main').getByRole('link', { name: 'Catalog' }).click()
  await heading('Catalog')
  t.is(await sidebar.locator('[aria-current]').innerText(), 'Catalog')
  await page.locator('#search').fill('sources')
  await page.locator('#search').press('Enter')
  await heading('Sources')
  t.notRegex(await sidebar.innerText(), /Catalog/)

  const offer = await ben(
    'POST',
    'apply',
    manifests('Offer note { engines: [{ script: /note, runners: shop }] }'),
  )
  t.is(offer.status, 202, offer.body.detail)
  await sidebar.getByRole('link', { name: 'Audit' }).click()
  await sidebar.getByRole('link', { name: 'Catalog' }).waitFor()
  await page.getByLabel('Resource').fill('/shop ')
  await page.getByLabel('Resource').press('Enter')
  await page.getByRole('link', { name: 'offer/note' }).waitFor({ state: 'detached' })
  await page.getByRole('link', { name: 'configset/shop' }).waitFor()
}

const addsAMachine: Scenario = async (t, { person, page }) => {
  await person.goTo('/groups/shop')
  await page.getByRole('link', { name: 'Add a node' }).click()
  await page.getByLabel('Name', { exact: true }).fill('n7')
  await page.getByLabel('Labels').fill('zone=eu-1')
  await press(page, 'Create join command')
  await person.waitForText('works only on central’s own host')
  t.notRegex(await page.content(), /konor\d+\.[\w-]{40}/)
  t.deepEqual(await person.accessibilityViolations(), [])
  await press(page, 'Show the command')
  paste(t, await page.locator('.secret-text code').innerText())
  await page.getByText('n7 joined and received revision').waitFor({ timeout: 90_000 })
  await person.waitForText('This token is used up')
  t.regex(page.url(), /\/begin\/machine\?group=shop$/)

  await person.goTo('/begin/machine?group=*')
  await page.getByLabel('Name', { exact: true }).fill('n8')
  await page.getByLabel('Labels', { exact: true }).fill('role=web')
  await press(page, 'Create join command')
  await press(page, 'Show the command')
  paste(t, await page.locator('.secret-text code').innerText())
  await page.getByRole('link', { name: 'n8' }).click({ timeout: 90_000 })
  await person.waitForText('Token labels: role=web')
}

const makesAndRevokesKeys: Scenario = async (t, { person, page }) => {
  await person.goTo('/keys')
  await page.getByLabel('Name', { exact: true }).fill('board')
  await page.getByLabel('Access', { exact: true }).selectOption('read-all')
  await press(page, 'Create key')
  await press(page, 'Show the key')
  const key = await page.locator('.secret-text code').innerText()
  t.deepEqual(await person.accessibilityViolations(), [])
  await press(page, 'Done')
  t.false((await page.content()).includes(key))

  const browser = person.context.browser()
  if (browser === null) return t.fail()
  const reader = await InspectorUser.signIn(browser, { control: { url: person.url, apiKey: () => key } })
  for (const path of ['/keys', '/begin/config', '/begin/machine']) {
    await reader.goTo(path)
    await reader.waitForText('Cannot continue: your API key is read-only.')
  }
  await reader.context.close()

  const row = page.getByRole('row', { name: /^board/ })
  await row.getByRole('button', { name: 'Revoke' }).click()
  await press(page, 'Revoke the key board')
  await row.getByText('revoked').waitFor()
}

const cannotCreateKeys: Scenario = async (_, { ben, person, page }) => {
  await ben(
    'POST',
    'apply',
    manifests('Team devs { members: [ana] }', 'Namespace /pay { owner: devs }'),
    WAIT,
  )
  await person.goTo('/keys')
  await page.getByRole('status').getByText('it affects the whole cluster').waitFor()
}

const submitsChangeRequest: Scenario = async (_, { ben, person, page }) => {
  await ben('POST', 'apply', manifests('Namespace /agreed { roles: { editor: [devs] }, approvals: 1 }'), WAIT)
  await person.goTo('/begin/config')
  await page.getByLabel('Path').fill('/agreed/web')
  await page.getByLabel('Key 1', { exact: true }).fill('limit')
  await press(page, 'Review')
  await press(page, 'Submit request')
  await page.waitForURL('**/requests/*')
  await person.waitForText('pending-review')
}

testInBrowser('a user sets up an empty central, adds a machine and creates keys for others', (t, chromium) =>
  runScenarios(t, chromium, 'operator', [
    createsFirstResources,
    findsHiddenSections,
    addsAMachine,
    makesAndRevokesKeys,
  ]),
)

testInBrowser("a team's user cannot create keys, and requests a new ConfigSet", (t, chromium) =>
  runScenarios(t, chromium, { adminOf: ['/shop'] }, [cannotCreateKeys, submitsChangeRequest]),
)
