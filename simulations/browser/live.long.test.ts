import type { ExecutionContext } from 'ava'
import type { Page } from 'playwright-core'
import { connect } from '../../agent/sdk/connect.ts'
import type { JobView } from '../../runtime/core/contract/views.ts'
import { flagEntry } from '../../runtime/core/manifest/flags/flag.test.kit.ts'
import { CrashCluster, manifest } from '../crash/crash-cluster.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { testWith } from '../kit/test-with.test.kit.ts'
import { InspectorUser, openBrowser } from './browse.ts'
import { createRequester } from './fleet.ts'
import { inspect } from './inspect.test.kit.ts'

const NODES = ['n1', 'n2', 'n3']
const WAIT = { timeoutMs: 120_000 }
const GOOD_HOST = 'db.example.com'

interface Shop {
  readonly cluster: CrashCluster
  readonly person: InspectorUser
  readonly page: Page
  readonly request: ReturnType<typeof createRequester>
}

type Step = (t: ExecutionContext, shop: Shop) => Promise<void>

/** Starts three nodes whose processes fail every request unless they have the good host. */
async function startShop(t: ExecutionContext, chromium: string): Promise<Shop> {
  const cluster = await CrashCluster.start(t, { groups: [], nodes: 0 })
  const { control } = cluster
  const targeting = { if: [{ '==': [{ var: 'country' }, 'NZ'] }, 'on', 'off'] }
  const entries = {
    host: GOOD_HOST,
    wrap: flagEntry({ defaultVariant: 'on' }),
    beta: flagEntry({ targeting }),
  }
  const body =
    manifest('ConfigSet', { path: '/shop' }, { entries }) +
    manifest('Policy', { name: 'slow' }, { uses: 'guarded', with: { bake: '5m' } }) +
    manifest('Group', { name: 'shop' }, { sets: ['/shop'], policy: 'slow' }) +
    manifest('Team', { name: 'platform' }, { members: [] }) +
    manifest(
      'Source',
      { name: 'platform-offers' },
      { url: `${control.url.replace('http', 'https')}/none.git` },
    )
  await control.run({ method: 'POST', path: '/api/v1/apply', body })
  const startNode = async (node: string): Promise<void> => {
    await cluster.addAgent(node, await cluster.token('shop'))
    const isServing = async () =>
      (await control.groupNodes('shop')).some(one => one.node === node && one.active !== null)
    await pollUntil(`${node} serves its group`, isServing, WAIT)
    const client = await connect({ group: 'shop', process: 'web', socket: cluster.socketOf(node) })
    const traffic = setInterval(() => client.countRequest(client.snapshot.values['host'] === GOOD_HOST), 20)
    t.teardown(() => {
      clearInterval(traffic)
      return client.close()
    })
  }
  await Promise.all(NODES.map(startNode))
  const person = await InspectorUser.signIn(await openBrowser(t, chromium), cluster)
  const request = createRequester(control.url, control.apiKey())
  return { cluster, person, page: person.page, request }
}

const searchesEveryKind: Step = async (_, { page }) => {
  await page.getByLabel('Search').fill('platform')
  await page.getByRole('link', { name: /^team platform/ }).waitFor()
  await page.getByRole('link', { name: /^source platform-offers/ }).waitFor()
  await page.getByLabel('Search').fill('started')
  await page.getByRole('link', { name: 'page Get started' }).waitFor()
}

const explainsUsedLink: Step = async (_, { person, request }) => {
  const { code } = await request<{ code: string }>('POST', 'session/codes', {})
  await person.context.request.post(`${person.url}/api/v1/session`, { data: { code } })
  const page = await person.context.browser()?.newPage()
  await page?.goto(`${person.url}/#code=${code}`)
  await page?.getByText('This sign-in link was already used, or has expired').waitFor({ timeout: 10_000 })
  await page?.close()
}

const endsKeys: Step = async (t, { person, page, request }) => {
  await request('POST', 'keys', { name: 'old', expires: '90d' })
  await request('DELETE', 'keys/old')
  await person.goTo('/keys')
  t.notRegex(await page.getByRole('row', { name: /^old revoked/ }).innerText(), /in \d+d/)
  await inspect(t, person, 'keys')
}

const findsJobsOfKey: Step = async (t, { person, page }) => {
  await person.goTo('/jobs?path=/shop/host')
  await person.waitForText('These jobs changed the key host')
  await page.getByRole('row').filter({ hasText: 'succeeded' }).waitFor()
  await inspect(t, person, 'jobs-of-key')
}

const looksUpPast: Step = async (t, { person, page }) => {
  await person.goTo(`/audit/ran?group=shop&time=${new Date().toISOString()}`)
  await page.locator('summary').filter({ hasText: 'targeting rules' }).click()
  await person.waitForText('"NZ"')
  await inspect(t, person, 'lookup')
}

const explainsLookupError: Step = async (t, { person, page }) => {
  await person.goTo('/audit/ran?group=shop&time=2020-01-01T00:00:00Z')
  t.notRegex(await page.getByRole('alert').innerText(), /\dT\d.*Z/)
}

const namesMissingRecord: Step = async (t, { person, page }) => {
  await person.goTo('/actors/group/shop?since=99999')
  await person.waitForText('Record 99999 does not exist')
  t.is(await page.getByText('The actor did not exist').count(), 0)
}

const keepsNamesInBoxes: Step = async (t, { person, page }) => {
  await person.goTo('/actors/configset/shop')
  const graph = page.getByRole('group', { name: 'Messages between actors' })
  await graph.waitFor()
  const crossing =
    await page.evaluate(`[...document.querySelectorAll('[aria-label^="Messages between"] .state text')]
    .filter(text => {
      const [own, box] = [text.getBBox(), text.closest('.state').querySelector('rect').getBBox()]
      return own.x < box.x || own.x + own.width > box.x + box.width
    }).map(text => text.textContent)`)
  t.deepEqual(crossing, [])
  await inspect(t, person, 'messages')
}

const startsBadChange: Step = async (_, { cluster, person, page, request }) => {
  await request('PUT', 'config/shop/host', { value: 'db.exmaple.com' })
  await pollUntil('it rolls out', async () => (await cluster.control.group('shop')).rollout !== undefined)
  await person.goTo('/actors/policy-run/shop/2')
  await page.getByRole('slider', { name: 'Journal record to view' }).fill('0')
  await person.waitForText(/the state at journal record/)
}

const showsHarmedCanary: Step = async (t, { cluster, person, page, request }) => {
  await person.goTo('/nodes')
  const isHarmed = async () => (await cluster.control.group('shop')).rollout?.evidence?.result === 'harmed'
  await pollUntil('the canary is harmed', isHarmed, WAIT)
  await request('POST', 'groups/shop/rollout/pause', {})
  const row = page.getByRole('row').filter({ hasText: 'harmed' })
  await row.waitFor()
  await page.getByRole('button', { name: '1 harmed' }).waitFor()
  t.is(await row.locator('.good').count(), 0)
  await inspect(t, person, 'nodes')
  await row.getByRole('link').click()
  await page.locator('.heading').getByText('harmed').waitFor()
  await page.getByText('Loading…').first().waitFor({ state: 'detached' })
  t.notRegex(await page.locator('main').innerText(), /\bhealthy/)
  await inspect(t, person, 'node')
}

const showsUndoneBake: Step = async (t, { cluster, person, page, request }) => {
  const job = (await cluster.control.group('shop')).rollout?.job
  const undo = await request<JobView>('POST', `jobs/${job}/undo`, {})
  await cluster.control.settled(undo.id)
  await person.goTo(`/jobs/${job}`)
  await page.getByRole('group', { name: 'shop', exact: true }).getByText('harmed', { exact: true }).waitFor()
  await inspect(t, person, 'undone-job')
  await person.goTo(`/jobs/${undo.id}`)
  const changes = await page.getByRole('region', { name: 'Changes by group' }).innerText()
  t.regex(changes, /db\.exmaple\.com.*db\.example\.com/s)
  await inspect(t, person, 'undo-job')
}

const showsStoppedProcess: Step = async (t, { cluster, person, page }) => {
  const { member } = cluster.addReader('n2', 'worker', ['shop'])
  await person.goTo('/nodes/n2')
  const row = page.getByRole('region', { name: 'Processes' }).getByRole('row').filter({ hasText: 'worker' })
  await row.getByText('running', { exact: true }).waitFor()
  const table = await person.context.newPage()
  await table.goto(`${person.url}/nodes`)
  const listed = table.getByRole('row').filter({ hasText: 'n2' })
  t.notRegex(await listed.innerText(), /not running/)
  await member.kill()
  // After about 35 s, even a page that does not poll is refreshed.
  const soon = { timeout: 20_000 }
  await Promise.all([
    t.notThrowsAsync(listed.getByText('process not running').waitFor(soon), 'the table is live'),
    t.notThrowsAsync(row.getByText('not running').waitFor(soon), "the node's page is live"),
  ])
  await page.locator('.heading').getByText('process not running').waitFor()
  await table.close()
}

const countsDeadNode: Step = async (t, { cluster, person, page }) => {
  await cluster.agents.find(({ name }) => name === 'n3')?.kill()
  const path = '/api/v1/config/shop/wrap?urgent=true'
  const { body: job } = await cluster.control.send<JobView>(
    'PUT',
    path,
    { value: flagEntry() },
    { 'Konor-Message': 'off' },
  )
  await cluster.control.settled(job.id)
  await person.goTo(`/jobs/${job.id}`)
  await person.waitForText(/Committed on [12] of 3 nodes/)
  await inspect(t, person, 'partial-job')
  await person.goTo('/flags')
  await page.getByRole('row').filter({ hasText: 'wrap' }).getByText('delivered to 2 of 3 nodes').waitFor()
  t.notRegex(await page.getByRole('row').filter({ hasText: 'beta' }).innerText(), /delivered to/)
  await inspect(t, person, 'partial-flags')
}

const reportsSilence: Step = async (t, { cluster, person, page }) => {
  await page.route('**/api/v1/needs', route => route.fulfill({ json: { items: [], unseen: [] } }))
  await person.goTo('/')
  await person.waitForText('Nothing needs attention')
  await page.getByRole('button', { name: 'Freeze' }).click()
  const dialog = page.getByRole('dialog')
  cluster.central.program.signal('SIGSTOP')
  try {
    const banner = page.getByText('Central is unreachable. This page').waitFor({ timeout: 5_000 })
    await Promise.all([banner, dialog.getByRole('button', { name: 'Freeze the cluster' }).click()])
    await dialog.getByText('Waiting for central').waitFor()
    await dialog.getByRole('button', { name: 'Close' }).click()
    await person.waitForText('Freeze the cluster: the result is unknown')
    await person.waitForText('The current state is unknown')
    await inspect(t, person, 'silent')
  } finally {
    cluster.central.program.signal('SIGCONT')
  }
  await person.waitForText('Freeze the cluster: central accepted the request')
  await page.getByText('Central is unreachable').waitFor({ state: 'detached' })
}

const reportsLostAnswer: Step = async (_, { person, page }) => {
  await person.goTo('/nodes/n1')
  await page.route('**/drain', route => route.abort())
  await page.getByRole('button', { name: 'Drain', exact: true }).click()
  await page.getByRole('button', { name: 'Drain n1', exact: true }).click()
  await page.getByRole('alert').getByText('The result is unknown').waitFor()
}

const signsOutExpiredKey: Step = async (_, { person, page, request }) => {
  await page.unrouteAll()
  await person.context.clearCookies()
  await person.goTo('/')
  const { key } = await request<{ key: string }>('POST', 'keys', { name: 'brief', expires: '6s' })
  await page.getByLabel('API key').fill(key)
  await page.getByRole('button', { name: 'Sign in' }).click()
  await page.getByRole('heading', { name: 'Overview' }).waitFor()
  await page.getByRole('heading', { name: 'Sign in' }).waitFor()
}

/** Each step continues from the state that the previous one leaves. */
const STEPS = [
  searchesEveryKind,
  explainsUsedLink,
  endsKeys,
  findsJobsOfKey,
  looksUpPast,
  startsBadChange,
  explainsLookupError,
  namesMissingRecord,
  keepsNamesInBoxes,
  showsHarmedCanary,
  showsUndoneBake,
  showsStoppedProcess,
  countsDeadNode,
  reportsSilence,
  reportsLostAnswer,
  signsOutExpiredKey,
]

testWith('chromium')('no page shows an old or a partial fact as the current one', async (t, chromium) => {
  t.timeout(10 * 60_000)
  const shop = await startShop(t, chromium)
  for (const step of STEPS) await step(t, shop)
  t.deepEqual(shop.person.pageErrors, [])
})
