import { CrashCluster } from '../crash/crash-cluster.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { testWith } from '../kit/test-with.test.kit.ts'
import { openBrowser, InspectorUser } from './browse.ts'

const GROUPS = [
  {
    name: 'web',
    uses: 'gradual',
    with: { waves: [1, '100%'], bake: '1s', promote: 'manual' },
  },
] as const
const PAGES = [
  '/',
  '/groups',
  '/groups/web',
  '/nodes',
  '/nodes/n1',
  '/config',
  '/config/web',
  '/jobs',
  '/requests',
  '/environments',
  '/catalog',
  '/deployments',
  '/dependencies',
  '/sources',
  '/policies',
  '/policies/gradual',
  '/actors',
  '/actors/group/web',
  '/audit',
]

/** Evaluates to how the browser renders the first text field: as plain text, or masked with discs. */
const TEXT_SECURITY = `getComputedStyle(document.querySelector('textarea')).getPropertyValue('-webkit-text-security')`

const SECRET_TOKEN = `
apiVersion: konorkestra/v1
kind: Schema
metadata: { path: /schemas/web }
spec: { schema: { properties: { token: { x-confman-encrypted: true } } } }
---
apiVersion: konorkestra/v1
kind: Namespace
metadata: { path: /web }
spec: { schema: /schemas/web, approvals: 0 }
`

function manyConfigSets(count: number): string {
  const documents = Array.from({ length: count }, (_, at) => {
    const spec = { entries: { at } }
    return { apiVersion: 'konorkestra/v1', kind: 'ConfigSet', metadata: { path: `/team/${at}` }, spec }
  })
  return documents.map(document => JSON.stringify(document)).join('\n---\n')
}

async function newestRecord({ control }: CrashCluster): Promise<number> {
  const { headers } = await control.send('GET', '/api/v1/groups/web')
  return Number(/^\d+-(\d+)/.exec(String(headers.get('konor-index')))?.[1])
}

const testInBrowser = testWith('chromium')

testInBrowser(
  'an admin controls a rollout, views past state, and loses nothing when central crashes',
  async (t, chromium) => {
    t.timeout(4 * 60_000)
    const cluster = await CrashCluster.start(t, { groups: GROUPS, processesPerNode: 1 })
    const { control, central } = cluster
    const browser = await openBrowser(t, chromium)
    const person = await InspectorUser.signIn(browser, cluster)
    const { page } = person

    // A change waits after its first node until a user promotes it.
    const first = control.put('web/limit', 1)
    await person.goTo('/groups/web')
    await person.waitForText(/to start the next wave, run konor rollout promote web/)
    t.regex(await person.clickAndConfirm('Promote'), /konor rollout promote web/)
    t.is((await first)?.state, 'succeeded')
    await person.waitForText('steady')
    const promoted = await control.group('web')

    // The next change is paused and then undone. Undo is the only button that removes it.
    const second = control.put('web/limit', 2)
    await person.waitForText(/ 1 of \d nodes\./)
    await person.clickAndConfirm('Pause')
    await person.waitForText('is paused')
    t.deepEqual(await page.locator('.rollout-now').getByRole('button').allInnerTexts(), ['Resume', 'Undo'])
    await person.clickAndConfirm('Undo')
    await second
    await page.locator('.heading').getByText('succeeded').waitFor()

    // If central rejects the undo, its dialog offers to cancel the job.
    const cancelled = control.put('web/limit', 2)
    const job = await pollUntil('it rolls out', async () => (await control.group('web')).rollout?.job)
    await person.goTo(`/jobs/${job}`)
    await page.route('**/undo?dryRun=true', route => route.fulfill({ status: 409, json: {} }), { times: 1 })
    for (const name of ['Undo', 'Cancel job', 'Cancel this job'])
      await page.getByRole('button', { name, exact: true }).click()
    await page.getByRole('dialog').waitFor({ state: 'detached' })
    t.is((await cancelled)?.state, 'failed')

    // The aborted change is no longer rolling out but is still shown. Navigation works with only the keyboard.
    for (const key of ['g', 'o']) await page.keyboard.press(key)
    await page.getByRole('heading', { name: 'Overview' }).waitFor()
    await person.waitForText(/Version \d+ of \/web was rolled back\. Nodes run version \d+/)
    await page.keyboard.press('/')
    await page.keyboard.type('web')
    await page.getByRole('listitem').filter({ hasText: 'group web' }).waitFor()
    await page.keyboard.press('Enter')
    await page.getByRole('button', { name: 'Retry', exact: true }).waitFor()

    // Another user was faster. An action on a revision other than the displayed one is rejected.
    await person.goTo('/groups/web?from=1')
    await page.getByRole('button', { name: 'Restore revision 1' }).click()
    const third = control.put('web/limit', 3)
    await pollUntil(
      'the next rollout has begun',
      async () => (await control.group('web')).candidate !== undefined,
    )
    await page
      .getByRole('dialog')
      .getByRole('button', { name: /^Restore / })
      .click()
    await person.waitForText(/is now at revision \d+, not \d+/)
    await page.getByRole('button', { name: 'Cancel' }).click()
    await person.clickAndConfirm('Promote')
    t.is((await third)?.state, 'succeeded')

    // The URL selects a past state.
    const seq = await newestRecord(cluster)
    await person.goTo(`/groups/web?at=${seq}`)
    await person.waitForText(`the state at journal record ${seq}`)
    await page
      .getByRole('button', { name: /unavailable, you are viewing a past state/ })
      .first()
      .waitFor()
    t.truthy(promoted.committed)

    // Two tabs share one event stream, and both continue after central restarts.
    await person.goTo('/groups/web')
    const other = await person.context.newPage()
    await other.goto(`${person.url}/`)
    await central.restart()
    const fourth = control.put('web/limit', 4)
    await person.waitForText(/ 1 of \d nodes\./)
    await person.clickAndConfirm('Promote')
    t.is((await fourth)?.state, 'succeeded')
    await other.bringToFront()
    await other.getByText('1 group is steady.').waitFor()
    // A page that loads while central is unreachable stays signed in and recovers.
    await other.route('**/api/v1/session', route => route.abort(), { times: 1 })
    await other.reload()
    await other.getByText('1 group is steady.').waitFor()
    // Signing out in one tab signs out the other when its stream ends, without reporting central as unreachable.
    await other.getByRole('button', { name: 'Sign out' }).click()
    await other.getByRole('heading', { name: 'Sign in' }).waitFor()
    const fifth = control.put('web/limit', 5)
    await page.bringToFront()
    await page.getByRole('heading', { name: 'Sign in' }).waitFor()
    await control.send('POST', '/api/v1/groups/web/rollout/abort')
    await fifth
    t.deepEqual(person.pageErrors, [])
  },
)

testInBrowser(
  'every page is accessible in the light and dark themes, and a viewer can change nothing',
  async (t, chromium) => {
    t.timeout(4 * 60_000)
    const cluster = await CrashCluster.start(t, { groups: GROUPS, nodes: 1, processesPerNode: 0 })
    const { body } = await cluster.control.send<{ key: string }>('POST', '/api/v1/keys', {
      name: 'reader',
      readOnly: true,
      operator: true,
    })
    const browser = await openBrowser(t, chromium)
    const viewer = await InspectorUser.signIn(browser, cluster, body.key)
    const barriers: string[] = []
    for (const path of PAGES) {
      await viewer.goTo(path)
      // The themes differ only in their colors.
      for (const [colorScheme, rules] of [['light'], ['dark', ['color-contrast']]] as const) {
        await viewer.page.emulateMedia({ colorScheme })
        const found = await viewer.accessibilityViolations(rules)
        barriers.push(...found.map(one => `${path} in ${colorScheme}: ${one}`))
      }
    }
    t.deepEqual(barriers, [])
    const seq = await newestRecord(cluster)
    for (const path of PAGES) {
      await viewer.goTo(`${path}?at=${seq}`)
      t.deepEqual(await viewer.page.getByRole('alert').allInnerTexts(), [], `${path} in the past`)
    }
    await viewer.goTo(`/actors/group/web?at=${seq}`)
    await viewer.page.getByRole('slider', { name: 'Journal record to view' }).waitFor()
    await cluster.control.send('PUT', '/api/v1/config/web/limit', { value: 1 })
    await viewer.goTo('/groups/web')
    await viewer.page.locator('.rollout-now').getByText('limit').first().waitFor()
    t.is(await viewer.page.locator('.rollout-now .actions button').count(), 0)
    await viewer.goTo('/config/web')
    t.is(await viewer.page.getByRole('button', { name: /^Edit/ }).count(), 0)

    // A long list can be filtered and paged, and the back button restores the filter.
    const type = { 'Content-Type': 'application/yaml' }
    await cluster.control.send('POST', '/api/v1/apply', manyConfigSets(120), type)
    await viewer.goTo('/config')
    await viewer.waitForText('1 to 50 of 121')
    await viewer.page.getByRole('link', { name: 'Next' }).first().click()
    await viewer.page.getByRole('searchbox', { name: 'Filter: ConfigSets' }).fill('TEAM 119')
    await viewer.waitForText('1 match in 121')
    await viewer.page.waitForURL(/\?find=TEAM\+119$/)
    await viewer.page.getByRole('link', { name: '/team/119' }).click()
    await viewer.page.getByRole('heading', { name: '/team/119' }).waitFor()
    await viewer.page.goBack()
    await viewer.waitForText('1 match in 121')

    // A value that looks like a secret is masked everywhere until the user reveals it.
    await cluster.control.put('team/119/db-password', 'battery staple')
    await viewer.goTo('/config/team/119')
    await viewer.waitForText(/^hidden$/)
    await viewer.waitForText('Version 2')
    t.notRegex(await viewer.page.locator('body').innerText(), /battery/)
    await viewer.page.getByRole('button', { name: 'Show db-password' }).first().click()
    await viewer.waitForText('battery staple')

    // A secret is masked while it is typed, even for a new key, and appears nowhere else on the page.
    await cluster.control.send('POST', '/api/v1/apply', SECRET_TOKEN, type)
    const { page } = await InspectorUser.signIn(browser, cluster)
    await page.goto(`${viewer.url}/config/web`)
    await page.getByLabel('New key').fill('token')
    await page.keyboard.press('Enter')
    const field = page.getByLabel('Value of token', { exact: true })
    await page.getByRole('button', { name: 'Show the new value of token' }).waitFor()
    await page.keyboard.type('correct horse')
    t.is(await field.inputValue(), 'correct horse')
    t.is(await page.evaluate(TEXT_SECURITY), 'disc')
    await page.getByRole('heading', { name: 'Review changes' }).waitFor()
    t.notRegex(await page.locator('body').innerText(), /correct/)
    await page.getByRole('button', { name: 'Show the new value of token' }).click()
    t.is(await page.evaluate(TEXT_SECURITY), 'none')
  },
)
