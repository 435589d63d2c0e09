import type { ExecutionContext } from 'ava'
import type { Locator, Page } from 'playwright-core'
import { joinNode, konorWithServer, manifests } from '../kit/central.test.kit.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { testWith } from '../kit/test-with.test.kit.ts'
import { InspectorUser, openBrowser } from './browse.ts'
import { findVisualDefects } from './visual-defects.ts'

const testInBrowser = testWith('chromium')

/** Starts the group `shop` with one node, whose process `app` has counted nothing. The user has a team's key. */
async function startShop(t: ExecutionContext, chromium: string, policy: string) {
  t.timeout(5 * 60_000)
  const { root, url, konor } = await konorWithServer(t)
  const apply = async (...lines: readonly string[]): Promise<string> => {
    const { body } = await root('POST', 'apply', manifests(...lines))
    await pollUntil('the job has succeeded', async () => {
      return (await root('GET', `jobs/${body.id}`)).body.state === 'succeeded'
    })
    return String(body.id)
  }
  await apply(
    ...['/shop', '/staging'].map(path => `Namespace ${path} { approvals: 0, roles: { admin: [shop] } }`),
    `Policy careful ${policy}`,
    'ConfigSet /shop { entries: { limit: 1 } }',
    'Group shop { sets: [/shop], policy: careful }',
  )
  const { token } = (await root('POST', 'groups/shop/tokens', {})).body
  // The SDK would otherwise count the requests of central, which runs in the same process.
  const app = await joinNode(t, root, 'shop', { name: 'n1', tokens: [token] }, { countRequests: false })
  const { key } = (await root('POST', 'keys', { name: 'ana', teams: ['shop'] })).body
  const browser = await openBrowser(t, chromium)
  const person = await InspectorUser.signIn(browser, { control: { url, apiKey: () => key } })
  return { root, konor, apply, app, person, page: person.page }
}

/** Waits until the findings, each as `LEVEL CODE`, are exactly these. */
async function waitForFindings(place: Page | Locator, expected: readonly string[]): Promise<void> {
  const items = place.getByRole('list', { name: 'Findings' }).getByRole('listitem')
  let shown = ''
  const isShown = async (): Promise<boolean> => {
    shown = (await items.allInnerTexts()).map(text => text.trim().split(/\s+/, 2).join(' ')).join()
    return shown === expected.join()
  }
  await pollUntil(`the findings are ${expected.join()}`, isShown, { onTimeout: () => shown })
}

testInBrowser('the overview leads to the findings of a group, which stay current', async (t, chromium) => {
  const { apply, app, person, page } = await startShop(t, chromium, '{ uses: guarded-strict }')
  const needs = page.getByRole('region', { name: 'Needs attention' })
  const risk = page.getByText(/would commit a bad change/)
  await needs.getByText('Nothing needs attention').waitFor()
  t.regex(await risk.innerText(), /^1 group /)
  t.is(await needs.locator('.good').count(), 0)

  await risk.getByRole('link', { name: 'shop' }).click()
  await waitForFindings(page, ['fail uncounted', 'warn unlisted-process', 'warn one-node'])
  await page.getByRole('link', { name: '1 failing finding' }).click()
  await person.context.grantPermissions(['clipboard-read', 'clipboard-write'])
  await page.getByRole('button', { name: /^Copy: processes/ }).click()
  await person.waitForText('Copied')
  const fix = await page.evaluate<string>('navigator.clipboard.readText()')
  await apply(`Group shop { sets: [/shop], policy: careful, acceptRisks: [one-node], ${fix}\n }`)
  await waitForFindings(page, ['fail uncounted', 'note one-node'])
  await page.setViewportSize({ width: 390, height: 800 })
  t.deepEqual([...(await findVisualDefects(page)), ...(await person.accessibilityViolations())], [])

  for (let count = 0; count < 10; count++) app.countRequest(true)
  app.countRequest(true, { route: '/cart' })
  await waitForFindings(page, ['note no-durations', 'note one-node'])
  await page
    .getByRole('list', { name: 'Evidence' })
    .getByText(/^app: its SDK acknowledges each change; \d+ requests a minute on 1 route$/)
    .waitFor()
  app.countRequest(true, { durationMs: 5 })
  await waitForFindings(page, ['note one-node'])
  await person.goTo('/')
  await needs.locator('.good').waitFor()
  t.is(await risk.count(), 0)

  // No event reports that a process has stopped.
  await apply(
    'Policy unwatched { uses: gradual, with: { watchRequests: false } }',
    'Group shop { sets: [/shop], policy: unwatched, acceptRisks: [one-node, requests-ignored] }',
  )
  await person.goTo('/groups/shop')
  await waitForFindings(page, ['warn unlisted-process', 'note requests-ignored', 'note one-node'])
  await app.close()
  await waitForFindings(page, ['fail no-process', 'note requests-ignored'])

  await apply(
    ...['a', 'b', 'c'].map(name => `Group ${name} { sets: [/shop], policy: eventual }`),
    'Group accepted { sets: [/shop], policy: guarded, acceptRisks: [no-process] }',
  )
  await person.goTo('/')
  t.regex(await risk.innerText(), /^4 groups /)
  await risk.getByRole('link').click()
  const links = page.getByRole('table', { name: 'Groups at risk' }).getByRole('link')
  await links.first().waitFor()
  t.deepEqual(await links.allInnerTexts(), ['a', 'b', 'c', 'shop'])
  t.deepEqual([...(await findVisualDefects(page)), ...(await person.accessibilityViolations())], [])
  t.deepEqual(person.pageErrors, [])
})

testInBrowser('each preview shows a fail once, in place of its warning', async (t, chromium) => {
  const { root, konor, apply, person, page } = await startShop(t, chromium, '{ uses: guarded-strict }')
  await apply(
    'ConfigSet /staging { entries: { limit: 5 } }',
    'Group staging { sets: [/staging], policy: eventual }',
    'Group shop { sets: [/shop], policy: careful, acceptRisks: [one-node] }',
  )
  const dialog = page.getByRole('dialog')
  const button = (name: string): Locator => page.getByRole('button', { name, exact: true })
  const showsUncounted = async (place: Page | Locator): Promise<void> => {
    await waitForFindings(place, ['fail uncounted'])
    t.is(await place.getByText(/counts no requests/).count(), 0, page.url())
  }
  await person.goTo('/groups/shop')
  await page.getByText('app has counted no request').waitFor()

  await person.goTo('/config/shop')
  await button('Edit limit').click()
  await page.getByLabel('Value of limit').fill('2')
  await showsUncounted(page)
  await button('Apply').click()
  await showsUncounted(dialog)
  await page.keyboard.press('Escape')
  await person.clickAndConfirm('Request')
  await page.waitForURL(/\/requests\//)
  await showsUncounted(page)

  await person.goTo('/groups/shop/edit')
  await page.getByLabel('Labels').fill('env=prod')
  await button('Review').click()
  await showsUncounted(page)
  await button('Apply').click()
  await pollUntil('the label is set', async () => (await root('GET', 'groups/shop')).body.labels.env)
  t.deepEqual((await root('GET', 'groups/shop')).body.acceptRisks, ['one-node'])

  await person.goTo('/environments?groups=staging,shop')
  await page.getByRole('checkbox', { name: 'limit' }).check()
  await button('Promote').click()
  await showsUncounted(dialog)
  // A promotion that needs a change request has the same findings.
  await apply('Namespace /shop { approvals: 1 }')
  const { err } = await konor(['config', 'promote', '/staging', '/shop', '--all', '--dry-run'])
  t.regex(err, /group shop fails the check uncounted.*would create a change request/s)
  t.notRegex(err, /counts no requests/)
  t.deepEqual(person.pageErrors, [])
})

for (const [subject, policy] of [
  ['a wave without requests', '{ uses: guarded, with: { waves: [1], bake: 1s } }'],
  [
    'a canary without checks',
    '{ uses: canary, with: { cohort: 1, bake: 1s, watchRequests: false, then: eventual } }',
  ],
] as const)
  testInBrowser(`${subject} does not report that checks passed`, async (t, chromium) => {
    const { apply, person, page } = await startShop(t, chromium, policy)
    await person.goTo(`/jobs/${await apply('ConfigSet /shop { entries: { limit: 2 } }')}`)
    const event = page.getByRole('listitem').filter({ hasText: 'The checks' })
    t.regex(await event.innerText(), /The checks had nothing to judge/)
    t.is(await event.locator('.good').count(), 0)
    t.notRegex(await page.getByRole('main').innerText(), /passed/)
  })
