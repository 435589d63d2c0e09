import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { DB, startPlatform } from '../end-to-end/platform.test.kit.ts'
import { tempDir } from '../kit/temp-dir.test.kit.ts'
import { testWith } from '../kit/test-with.test.kit.ts'
import { openBrowser, InspectorUser } from './browse.ts'

const NETWORK = '/platform/network'
const HANG_MS = 120_000
const RULE = { expression: 'deployment.path != "/shop/forbidden"', message: 'Ask the room data first.' }

const testInBrowser = testWith('chromium')

testInBrowser(
  'a user deploys with a reference, sees rule and quota errors, and follows the graph',
  async (t, chromium) => {
    const platform = await startPlatform(t, 'script')
    const { world, url, key, apply } = platform
    const form = {
      properties: { world: { type: 'string', default: world.folder }, note: { type: 'string' } },
    }
    await apply('Offer', { name: 'postgres' }, { ...platform.offer, form })
    await apply('Rule', { path: '/rules/ask' }, RULE)
    await apply(
      'Namespace',
      { path: '/shop' },
      { approvals: 0, quota: { postgres: 1 }, rules: ['/rules/ask'] },
    )
    await platform.runner('r1', 'runners')
    await platform.ended(await apply('Deployment', { path: NETWORK }, { uses: 'postgres' }))
    const person = await InspectorUser.signIn(await openBrowser(t, chromium), {
      control: { url, apiKey: key },
    })
    const { page } = person
    page.setDefaultTimeout(HANG_MS)
    const field = (name: string) => page.getByLabel(name, { exact: true })
    const link = (name: string | RegExp) => page.getByRole('link', { name }).first()
    const loaded = () =>
      page.evaluate<string>('performance.getEntriesByType("resource").map(one => one.name).join()')
    t.notRegex(await loaded(), /platform-pages|elk-worker/)

    await person.goTo('/catalog/postgres')
    await field('Path').fill('/shop/forbidden')
    await person.waitForText('Quota for postgres in /shop: 0 of 1')
    await person.clickAndConfirm('Deploy')
    await page.getByRole('alert').getByText(RULE.message).waitFor()
    await field('Path').fill(DB)
    await field('Use a deployment output: note').click()
    await field('note').fill(`${NETWORK}#nothing`)
    await person.clickAndConfirm('Deploy')
    await person.waitForText('has no output nothing')
    await field('note').fill(`${NETWORK}#host`)
    await field('shop').check()
    await person.waitForText(`--from 'note=${NETWORK}#host'`)
    t.deepEqual(await person.accessibilityViolations(), [])
    await person.clickAndConfirm('Deploy')
    await platform.inState('ready')

    await link(`${NETWORK}#host`).click()
    await person.waitForText(`Used by: ${DB}`)
    await link('View change impact').click()
    await person.waitForText(`1 deployment may be planned again, in this order: ${DB}`)
    await person.waitForText('may receive new values: shop')
    const box = page.getByRole('group', { name: 'Dependency graph' }).getByRole('link', { name: DB })
    await box.getByText('ready').waitFor()
    t.deepEqual(await person.accessibilityViolations(), [])
    await box.click()
    await person.waitForText(`Depends on: ${NETWORK}`)

    await person.goTo('/catalog/postgres')
    await field('Path').fill('/shop/second')
    await person.waitForText('1 of 1 full')
    await person.clickAndConfirm('Deploy')
    await page.getByRole('alert').getByText('the quota of /shop has no room').waitFor()

    await person.goTo('/deployments')
    await person.waitForText('2 total')
    await field('Path prefix').fill('/platform')
    await person.waitForText('1 total')
    await field('Filter: Deployments').fill('orders')
    await person.waitForText('No deployments match')
    t.is(new URL(page.url()).search, '?below=%2Fplatform&find=orders')
    await person.goTo('/deployments?state=ready&below=/shop')
    t.deepEqual(await page.locator('tbody td:first-child').allInnerTexts(), [DB])
    t.deepEqual(await person.accessibilityViolations(), [])

    const folder = join(tempDir(t), 'catalog')
    mkdirSync(folder)
    writeFileSync(
      join(folder, 'bad.yaml'),
      'apiVersion: konorkestra/v1\nkind: Team\nmetadata: { name: NO }\nspec: {}\n',
    )
    await apply('Source', { name: 'platform' }, { url: folder, interval: '1h' })
    await person.goTo('/sources')
    await link('platform').click()
    await person.waitForText('bad.yaml:3')
    t.deepEqual(await person.accessibilityViolations(), [])
    const fixed = {
      apiVersion: 'konorkestra/v1',
      kind: 'Rule',
      metadata: { path: '/rules/more' },
      spec: RULE,
    }
    writeFileSync(join(folder, 'bad.yaml'), JSON.stringify(fixed))
    await person.clickAndConfirm('Sync')
    await person.waitForText('The sync added rule/rules/more')
    await page.getByRole('region', { name: 'Invalid files' }).waitFor({ state: 'detached' })
    t.deepEqual(person.pageErrors, [])
  },
)
