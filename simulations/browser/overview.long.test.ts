import type { NeedsView } from '../../runtime/core/contract/overview-views.ts'
import { manifests, startTestCentral } from '../kit/central.test.kit.ts'
import { CrashCluster, manifest } from '../crash/crash-cluster.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { testWith } from '../kit/test-with.test.kit.ts'
import { openBrowser, InspectorUser } from './browse.ts'

const GROUPS = [
  { name: 'web', uses: 'gradual', with: { waves: [1, '100%'], bake: '1s', promote: 'manual' } },
  { name: 'pay', uses: 'strong' },
] as const

const testInBrowser = testWith('chromium')

testInBrowser('the overview lists each cause once, and its buttons resolve it', async (t, chromium) => {
  t.timeout(5 * 60_000)
  const cluster = await CrashCluster.start(t, { groups: GROUPS, nodes: 2, processesPerNode: 1 })
  const { control } = cluster
  const person = await InspectorUser.signIn(await openBrowser(t, chromium), cluster)
  const { page } = person
  const needs = page.getByRole('region', { name: 'Needs attention' })
  await person.waitForText('Nothing needs attention')
  await person.waitForText('2 groups are steady. 2 nodes are alive.')

  // A rejection and a waiting wave also raise alerts. The alerts must not appear as extra items.
  await control.put('pay/behave', 'reject n2-a')
  const waiting = control.put('web/limit', 250)
  await pollUntil('both alerts are raised', async () => {
    const { items } = await control.get<{ items: unknown[] }>('/api/v1/alerts?state=raised')
    return items.length === 2
  })
  const { items } = await control.get<NeedsView>('/api/v1/needs')
  t.deepEqual(
    items.map(({ kind }) => kind),
    ['rollout-waits', 'went-back'],
  )
  await person.waitForText('2 items need attention')
  await needs.getByText(/n2: .*n2-a is configured to reject/).waitFor()
  await needs.getByRole('link', { name: 'n2', exact: true }).waitFor()
  await needs.getByText(/added\s*limit\s*250/).waitFor()
  for (const colorScheme of ['dark', 'light'] as const) {
    await page.emulateMedia({ colorScheme })
    t.deepEqual(await person.accessibilityViolations(), [])
  }

  // The URL holds the list's filter, and the filtered row also has the action button.
  await person.goTo('/jobs')
  await page.getByRole('link', { name: 'needs action 1' }).click()
  await page.waitForURL(/\?state=waits\+for\+a\+person$/)
  const [request] = await Promise.all([
    page.waitForRequest('**/rollout/promote'),
    person.clickAndConfirm('Promote'),
  ])
  t.is(request.headers()['if-match'], `"${items[0]?.cases[0]?.revision}"`)
  t.is((await waiting)?.state, 'succeeded')
  await person.waitForText('No rows in state “needs action”.')

  // Search works with only the keyboard.
  await page.keyboard.press('/')
  await page.keyboard.type('no-such-thing')
  await person.waitForText('No results for “no-such-thing”')
  await page.keyboard.press('Escape')
  await page.keyboard.type('limit 250')
  await page.keyboard.press('Enter')
  await page.getByRole('heading', { name: '/web' }).waitFor()

  // A 1440x900 window at 200% zoom, and a phone.
  for (const size of [
    { width: 720, height: 450 },
    { width: 375, height: 667 },
  ]) {
    await page.setViewportSize(size)
    await person.goTo('/')
    const head = await page.getByRole('navigation', { name: 'Main' }).boundingBox()
    t.true((head?.height ?? Infinity) < size.height / 6)
    t.is(await page.evaluate('document.documentElement.scrollWidth'), size.width)
  }
  await page.getByRole('button', { name: 'Menu' }).click()
  await page.getByRole('button', { name: 'Sign out' }).waitFor()
  t.deepEqual(person.pageErrors, [])
})

testInBrowser(
  'an empty cluster links to Get started, and one change appears as one item',
  async (t, chromium) => {
    t.timeout(5 * 60_000)
    const browser = await openBrowser(t, chromium)
    const { root, url } = await startTestCentral(t)
    const { body } = await root('POST', 'keys', { name: 'ana', operator: true })
    const newcomer = await InspectorUser.signIn(browser, { control: { url, apiKey: () => body.key } })
    await newcomer.page.getByRole('main').getByRole('link', { name: 'Get started' }).click()
    await newcomer.page.waitForURL('**/begin')

    const groups = Array.from({ length: 6 }, (_, at) => ({ ...GROUPS[0], name: `g${at}` }))
    const cluster = await CrashCluster.start(t, { groups, nodes: 2, processesPerNode: 0 })
    const sets = groups.map(({ name }) => manifest('ConfigSet', { path: `/${name}` }, { entries: { a: 1 } }))
    await cluster.control.submit({ method: 'POST', path: '/api/v1/apply', body: sets.join('') })
    const person = await InspectorUser.signIn(browser, cluster)
    await person.waitForText('6 rollouts are waiting for a decision')
    await person.waitForText('1 item needs attention')
    t.deepEqual(await person.accessibilityViolations(), [])
    await person.page.getByRole('link', { name: '6 rollouts are waiting for a decision' }).click()
    await person.page.getByRole('link', { name: 'g5', exact: true }).waitFor()
  },
)

testInBrowser('on a busy day, the overview has one card for each job', async (t, chromium) => {
  t.timeout(5 * 60_000)
  const cluster = await CrashCluster.start(t, { groups: [GROUPS[0]], nodes: 2, processesPerNode: 0 })
  const { control } = cluster
  const downstream = (name: string, set: string, upstream = `${set}-staging`): string =>
    `Group ${name} { sets: [/${set}], policy: eventual, after: { groups: [${upstream}], soak: 1h } }`
  const body = manifests(
    ...['shop', 'shared'].flatMap(name => [
      `ConfigSet /${name} { entries: { pool: 1 } }`,
      `Group ${name}-staging { sets: [/${name}], policy: eventual }`,
    ]),
    downstream('shop-prod', 'shop'),
    downstream('web-prod', 'web', 'web'),
    ...Array.from({ length: 59 }, (_, at) => downstream(`service-${at}-prod`, 'shared')),
  )
  await control.run({ method: 'POST', path: '/api/v1/apply', body })
  for (const key of [
    ...Array.from({ length: 12 }, (_, at) => `shop/limit-${at}`),
    'shared/pool',
    'web/limit',
  ])
    await control.send('PUT', `/api/v1/config/${key}`, { value: 2 })
  await pollUntil('web is paused', async () => (await cluster.konor('rollout', 'pause', 'web')).code === 0)
  const person = await InspectorUser.signIn(await openBrowser(t, chromium), cluster)
  const { page } = person
  await person.waitForText('1 item needs attention')
  const cards = page.getByRole('article')
  await cards
    .first()
    .filter({ hasText: /\/web.*paused/s })
    .waitFor()
  await cards.filter({ hasText: /\/shared.*soaking.*1 of 60 groups done.*57 more groups/s }).waitFor()
  await cards
    .filter({ hasText: /limit-\d.*shop-prod.*The soak ends at.*Undo/s })
    .nth(3)
    .waitFor()
  t.is(await cards.count(), 6)
  t.deepEqual(await person.accessibilityViolations(), [])
  await page.setViewportSize({ width: 375, height: 667 })
  t.is(await page.evaluate('document.documentElement.scrollWidth'), 375)
  await page.getByRole('link', { name: 'and 8 more jobs' }).click()
  await page.getByRole('link', { name: 'in progress 14' }).waitFor()
  t.deepEqual(person.pageErrors, [])
})

testInBrowser("nothing covers the environment's label, on a desktop or a phone", async (t, chromium) => {
  t.timeout(5 * 60_000)
  const environment = { label: 'production', colour: 'crimson' }
  const { url, rootKey } = await startTestCentral(t, { environment })
  const control = { url, apiKey: () => rootKey }
  const { page } = await InspectorUser.signIn(await openBrowser(t, chromium), { control })
  for (const width of [1440, 375]) {
    await page.setViewportSize({ width, height: 667 })
    t.is(await page.evaluate(`document.elementFromPoint(${width / 2}, 10).textContent`), 'production')
  }
})
