import { manifests } from '../kit/central.test.kit.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { testWith } from '../kit/test-with.test.kit.ts'
import { type Scenario, runScenarios } from './run-scenarios.test.kit.ts'

const testInBrowser = testWith('chromium')

/** The diff shows a change deep inside a long value, and a change of type only. */
const showsWhereValuesDiffer: Scenario = async (t, { ben, person, page }) => {
  const entries = (last: number): string => JSON.stringify({ limit: last, long: `${'x'.repeat(400)}${last}` })
  await ben('POST', 'apply', manifests(`ConfigSet /long { entries: ${entries(1)} }`))
  await ben('PATCH', 'config/long/', { set: { limit: '1', long: `${'x'.repeat(400)}2` } })
  await person.goTo('/config/long')
  const [change = ''] = await page.locator('.history .changes').allInnerTexts()
  t.regex(change, /1\s+"1"\s+a number became text/)
  t.regex(change, /…x+1\s+…x+2/)
  await page.getByText('Full value').first().click()
  await page.locator('.whole ins', { hasText: /^x{400}2$/ }).waitFor()
  const file = (port: number): string => ['a', 'b', 'c', 'd', `listen ${port};`, 'e', ''].join('\n')
  await ben('PATCH', 'config/long/', { set: { file: file(80) } })
  await ben('PATCH', 'config/long/', { set: { file: file(8080) } })
  const lines = page.locator('.history .text-lines').first()
  await lines.locator('ins', { hasText: 'listen 8080;' }).waitFor()
  t.regex(await lines.innerText(), /^Show 1 unchanged line\n b\n c\n d\n-listen 80;\n\+listen 8080;\n e/)
}

/** The audit page can page through the whole audit log. */
const pagesThroughAuditLog: Scenario = async (t, { ben, person, page }) => {
  await ben('POST', 'apply', manifests('ConfigSet /audited { entries: { limit: 0 } }'))
  const changes = Array.from({ length: 101 }, (_, at) => ben('PUT', `config/audited/${at}`, { value: at }))
  await Promise.all(changes)
  await person.goTo('/audit?resource=configset/audited')
  t.is(await page.getByRole('row').count(), 101)
  await page.getByRole('link', { name: 'Older' }).click()
  await page.getByRole('link', { name: 'Newest' }).waitFor()
  await pollUntil('the rest is there', async () => (await page.getByRole('row').count()) === 3)
  await page.getByLabel('From').fill('2001-02-03T04:05')
  t.notRegex(String(await page.evaluate('location.search')), /from=/, 'the user is still typing')
  await page.getByLabel('To', { exact: true }).fill('2001-02-03T04:06')
  await page.getByLabel('To', { exact: true }).press('Enter')
  await person.waitForText('No entries match.')
  t.regex(page.url(), /from=2001-02-0\dT\d\d%3A\d\d%3A00.000Z/)
}

/** The page updates when nodes apply a change after its rollout has finished. */
const updatesForSlowNodes: Scenario = async (_, { ben, person, page }) => {
  await ben(
    'POST',
    'apply',
    manifests('ConfigSet /web { entries: { a: 1 } }', 'Group web { sets: [/web], policy: eventual }'),
  )
  const group: Record<string, unknown> = { counts: { nodes: 5, live: 5, has: 5, programs: 5, applied: 3 } }
  const known = { liveness: 'alive', active: 1, processes: [], programs: 'running' }
  const node = { node: 'n1', ...known, progress: { revision: 1, phase: 'applied' } }
  await page.route('**/api/v1/groups/web', async route => {
    const response = await route.fetch()
    await route.fulfill({ response, json: { ...(await response.json()), ...group } })
  })
  await page.route('**/api/v1/groups/web/nodes?*', route =>
    route.fulfill({ json: { items: [node], next: null } }),
  )
  await page.clock.install()
  await person.goTo('/groups/web')
  await person.waitForText(/on 3 of 5 nodes/)
  group['counts'] = { nodes: 5, live: 5, has: 5, programs: 5, applied: 5 }
  await page.clock.fastForward(5_000)
  await person.waitForText(/on 5 of 5 nodes/)

  // The group was healthy at page load. A later rollout emits an event only when it starts.
  Object.assign(group, { state: 'rolling' })
  node.progress = { revision: 1, phase: 'staging' }
  await ben('PUT', 'config/other/a', { value: 1 })
  await page.getByRole('cell', { name: 'staging' }).waitFor()
  node.progress.phase = 'activated'
  await page.clock.fastForward(5_000)
  await page.getByRole('cell', { name: 'delivered' }).waitFor()
}

/** After one group rolls back, an edit starts from the base version that the user selects. */
const editsFromSelectedVersion: Scenario = async (t, { ben, person, page }) => {
  const groups = ['one', 'other'].map(name => `Group ${name} { sets: [/layered], policy: eventual }`)
  await ben('POST', 'apply', manifests('ConfigSet /layered { entries: { a: 1, b: 1 } }', ...groups))
  await ben('PUT', 'config/layered/a', { value: 2 })
  await ben('POST', 'groups/other/rollback')
  const begin = async (): Promise<void> => {
    await person.goTo('/config/layered')
    for (const key of ['a', 'b']) {
      await page.getByRole('button', { name: `Edit ${key}` }).click()
      await page.getByLabel(`Value of ${key}`, { exact: true }).fill('3')
    }
    const unclear = page.getByRole('button', { name: /unavailable, groups run different versions/ })
    await unclear.first().waitFor()
    await page.getByLabel('Base version').selectOption('version 1: other')
    // No blocker remains. `a` is 2 in the other version, but that is not a concurrent change.
    await page
      .getByRole('button', { name: /unavailable/ })
      .first()
      .waitFor({ state: 'detached' })
    await page.locator('.review', { hasText: /a\s*1\s*3/ }).waitFor()
  }
  await begin()
  t.regex(await person.clickAndConfirm('Request'), /konor request create \/layered a=3 b=3 --from 1 --submit/)
  await person.waitForText(/^Changes$/)
  const [request] = (await ben('GET', 'requests')).body.items
  t.deepEqual(request.changes, [{ path: '/layered', set: { a: 3, b: 3 }, remove: [], from: 1 }])
  await begin()
  t.regex(await person.clickAndConfirm('Apply'), /konor config set \/layered a=3 b=3 --from 1/)
  for (const key of ['a', 'b']) t.is((await ben('GET', `config/layered/${key}`)).body.value, 3)
}

/** Pages show the first failure, the remedy, and only the relevant rows of a long list. */
const showsCauseAndRemedy: Scenario = async (t, { person, page }) => {
  const answer = (path: string, json: object) =>
    page.route(`**/api/v1/${path}`, route => route.fulfill({ json }))
  const refused = { group: 'web', revision: 4, undone: 3, outcome: 'rolled-back' }
  const job = { id: 'j1', kind: 'apply', state: 'failed', by: 'ana', plan: { digest: null, steps: [] } }
  await answer('jobs/j1', { ...job, createdAt: '2001-01-01T00:00:00Z', groups: [refused] })
  await person.goTo('/jobs/j1')
  await page.getByText('Details: groups, steps and plan').click()
  t.regex(await page.getByRole('row', { name: /web/ }).innerText(), /web\s+3\s/)

  const counts = { nodes: 3, live: 1, has: 0, programs: 0, applied: 0, absent: 1 }
  const degraded = {
    name: 'web',
    sets: [],
    policy: 'eventual',
    state: 'degraded',
    statuses: [{ subject: 'failure', phase: 'degraded', actions: ['retry'] }],
    committed: null,
    held: [],
    counts,
  }
  await answer('groups/web', degraded)
  const items = [
    { node: 'gone', liveness: 'offline', absent: true },
    { node: 'resting', liveness: 'alive', draining: true },
    { node: 'ill', liveness: 'alive', progress: { phase: 'rejected' } },
  ].map(one => ({ ...one, processes: [], programs: 'none' }))
  await answer('groups/web/nodes?*', { items, next: null })
  await answer('groups/web/rollout/retry', {})
  await person.goTo('/groups/web')
  const trouble = page.getByRole('table', { name: 'Nodes in progress or with problems' })
  t.is(await trouble.getByRole('row').count(), 2)
  const retryRequest = page.waitForRequest('**/rollout/retry')
  await person.clickAndConfirm('Retry')
  t.is((await retryRequest).headers()['if-match'], undefined)
}

/**
 * A point-in-time view survives navigation. A page that was idle overnight still counts as current until it
 * disconnects.
 */
const separatesPastFromPresent: Scenario = async (t, { person, page }) => {
  await page.route('**/api/v1/groups?*at=4*', route => route.abort(), { times: 1 })
  await person.goTo('/jobs?at=4')
  await page.getByRole('link', { name: 'Groups', exact: true }).click()
  t.regex(page.url(), /\/groups\?at=4$/)
  await person.waitForText('No groups yet.')
  await page.keyboard.press('g')
  await page.keyboard.press('n')
  await page.getByRole('link', { name: 'Return to the present' }).click()
  t.regex(page.url(), /\/nodes$/)

  await page.clock.install()
  const first = page.waitForResponse('**/session/tickets')
  await person.goTo('/')
  await first
  const retryRequest = page.waitForResponse('**/session/tickets')
  await page.clock.fastForward('05:00:00')
  await (await retryRequest).finished()
  await person.context.setOffline(true)
  // Offline mode leaves the open event stream intact. The page notices the outage at its next ticket request.
  await page.clock.fastForward(30_000)
  const said = await page.getByText(/Central is unreachable. This page was last updated/).innerText()
  t.regex(said, /updated \d+s ago/)
  await person.context.setOffline(false)
}

const SCENARIOS = [
  showsWhereValuesDiffer,
  pagesThroughAuditLog,
  updatesForSlowNodes,
  editsFromSelectedVersion,
  showsCauseAndRemedy,
  separatesPastFromPresent,
]

testInBrowser('pages show the current state and stay up to date', (t, chromium) =>
  runScenarios(t, chromium, { adminOf: ['/long', '/audited', '/web', '/other', '/layered'] }, SCENARIOS),
)
