import { manifests } from '../kit/central.test.kit.ts'
import { testWith } from '../kit/test-with.test.kit.ts'
import { type Scenario, runScenarios } from './run-scenarios.test.kit.ts'

const testInBrowser = testWith('chromium')

/** An edit does not silently overwrite a concurrent change. */
const confirmsBeforeOverwrite: Scenario = async (t, { ben, person, page }) => {
  await ben('POST', 'apply', manifests('ConfigSet /edited { entries: { limits: { a: 1, b: 1 }, on: true } }'))
  await person.goTo('/config/edited')
  await (await person.openEditor('limits')).fill('{ "a": 2, "b": 1 }')
  await ben('PUT', 'config/edited/limits', { value: { a: 1, b: 2 } })
  await person.waitForText('Your edit would overwrite the new values')
  t.is(
    await page.getByRole('button', { name: /unavailable, limits changed while you were editing/ }).count(),
    2,
  )
  await page.getByRole('button', { name: 'Overwrite' }).click()
  await person.clickAndConfirm('Apply')
  t.deepEqual((await ben('GET', 'config/edited/limits')).body.value, { a: 2, b: 1 })
}

/** A rollback restores the previewed content, even if that is not the previous revision. */
const rollsBackToPreview: Scenario = async (t, { ben, person }) => {
  const group = 'Group undone { sets: [/undone], policy: eventual }'
  await ben('POST', 'apply', manifests('ConfigSet /undone { entries: { a: 1 } }', group))
  for (const value of [2, 3]) await ben('PUT', 'config/undone/a', { value })
  await person.goTo('/groups/undone?from=1')
  t.regex(await person.clickAndConfirm('Restore revision 1'), /content of revision 1/)
  t.is((await ben('GET', 'config/undone/a')).body.running[0].value, 1)
}

/** The overview and the group's page show a soaking change with its diff, its end and Undo. */
const undoesSoakingChange: Scenario = async (t, { ben, person, page }) => {
  await ben(
    'POST',
    'apply',
    manifests(
      'ConfigSet /ledger { entries: { pool: 10 } }',
      'Group ledger-staging { sets: [/ledger], policy: eventual }',
      'Group ledger-prod { sets: [/ledger], policy: eventual, after: { groups: [ledger-staging], soak: 2h } }',
    ),
  )
  const { body: job } = await ben('PUT', 'config/ledger/pool', { value: 20 }, { prefer: 'wait=0' })
  const hasText = /soaking.*pool\s*10\s*20.*The soak ends at/s
  for (const [path, selector, buttons] of [
    ['/', '.card', ['Undo']],
    ['/groups/ledger-prod', '.rollout-now', ['Skip the wait', 'Undo']],
  ] as const) {
    await person.goTo(path)
    const change = page.locator(selector).filter({ hasText })
    await change.waitFor()
    t.deepEqual(await change.getByRole('button').allInnerTexts(), [...buttons])
  }
  t.regex(await person.clickAndConfirm('Undo'), new RegExp(`konor job undo ${job.id}`))
  t.is((await ben('GET', 'config/ledger/pool')).body.value, 10)

  // The Jobs filter accepts a part of a group's name.
  await person.goTo('/jobs?group=ledger')
  await person.waitForText('These are the jobs of ledger-prod, ledger-staging')
  await page.locator(`a[href="/jobs/${job.id}"]`).first().waitFor()
  t.is(await page.getByRole('row', { name: /\/undone/ }).count(), 0)
}

/** The Jobs page loads one page, and its text filter still finds an older job. */
const loadsOnePageOfJobs: Scenario = async (t, { ben, person, page }) => {
  await ben('PUT', 'config/paged/a', { value: 0 }, { 'konor-message': 'The oldest of its kind' })
  for (let value = 1; value <= 50; value++) await ben('PUT', 'config/paged/a', { value })
  const oldest = page.getByRole('row', { name: /The oldest of its kind/ })
  const listed = page.waitForResponse(/api\/v1\/jobs\?/)
  await person.goTo('/jobs')
  t.is((await (await listed).json()).items.length, 50)
  await page.getByRole('link', { name: 'Older jobs' }).click()
  await oldest.waitFor()
  await page.getByRole('link', { name: 'Newest jobs' }).click()
  await oldest.waitFor({ state: 'detached' })
  await page.getByRole('searchbox', { name: /Jobs, newest first/i }).fill('oldest of its')
  await oldest.waitFor()
  await person.goTo('/jobs')
  await page.getByRole('link', { name: 'All jobs in progress' }).click()
  await person.waitForText('No rows in state “in progress”.')
}

/** Tabs share a session. A tab adopts a new session and reports when the session ends. */
const sharesSessionAcrossTabs: Scenario = async (_, { ben, person, page }) => {
  await page.clock.install()
  await person.goTo('/')
  const other = await person.context.newPage()
  const { body } = await ben('POST', 'session/codes')
  await other.goto(`${person.url}/#code=${body.code}`)
  await other.getByText('admin', { exact: true }).waitFor()
  await page.bringToFront()
  // The page makes a background write every 30 seconds. It must not switch to admin's session before it notifies ana.
  const observed = page.waitForResponse('**/api/v1/session')
  await page.clock.fastForward(30_000)
  await (await observed).finished()
  await page.getByRole('button', { name: 'Freeze' }).click()
  await page.getByRole('button', { name: 'Freeze the cluster' }).click()
  await person.waitForText('the signed-in user changed from ana to admin')
  await page.getByRole('button', { name: 'Freeze the cluster' }).click()
  await person.waitForText('The cluster is frozen')

  // The session expires during an edit. The input is preserved, and signing in on one tab unblocks the other.
  await ben('POST', 'thaw')
  await person.goTo('/config/edited')
  await page.getByRole('button', { name: 'Edit on' }).click()
  await page.getByLabel('Value of on').fill('false')
  await person.waitForEditPreview()
  await person.context.clearCookies()
  await ben('PUT', 'config/other/a', { value: 2 })
  await person.waitForText('Your session has expired.')
  const again = await ben('POST', 'session/codes')
  await other.goto('about:blank')
  await other.goto(`${person.url}/#code=${again.body.code}`)
  await page.getByText('Your session has expired.').waitFor({ state: 'detached' })
  await person.clickAndConfirm('Apply')

  await person.context.clearCookies()
  await ben('PUT', 'config/other/a', { value: 3 })
  await page.getByRole('heading', { name: 'Sign in' }).waitFor()
  await other.bringToFront()
  await other.getByRole('heading', { name: 'Sign in' }).waitFor()
}

/** The policy page runs a policy check, and shows the counterexample if a guarantee fails. */
const showsPolicyCounterexample: Scenario = async (t, { ben, person, page }) => {
  const undone = '{ target: undone, actions: { type: rollback, params: { reason: aborted } } }'
  const states = `
      begin: { on: { ABORT: ${undone} }, after: { 10m: { target: settled, actions: commit } } }
      settled: { type: final, entry: finish }
      undone: { type: final }`
  const hasty = `
apiVersion: konorkestra/v1
kind: Policy
metadata: { name: hasty }
spec:
  unverified: for a try
  machine:
    initial: begin
    states: ${states}`
  t.is((await ben('POST', 'apply', hasty)).status, 202)
  const verified = async (name: string): Promise<string> => {
    await person.goTo(`/policies/${name}`)
    await page.getByRole('button', { name: 'Check' }).click()
    const guarantees = page.getByRole('region', { name: 'Guarantees' })
    await guarantees.getByRole('status').waitFor()
    return guarantees.innerText()
  }
  // The check also works for a built-in policy.
  const eventual = await verified('eventual')
  t.regex(eventual, /The policy meets every guarantee/)
  t.notRegex(eventual, /refuted/)
  t.regex(
    await verified('hasty'),
    /a rollout starts\s+10m later\s+it commits, and 0 of 4 nodes have applied it/,
  )
}

/** Transitions are lines with arrowheads in every diagram, and the plan graph highlights a running step. */
const stylesDiagrams: Scenario = async (t, { ben, person, page }) => {
  const styleOf = async (selector: string): Promise<Record<'fill' | 'stroke' | 'markerEnd', string>> => {
    await page.locator(selector).first().waitFor({ state: 'attached' })
    return page.evaluate(`(({ fill, stroke, markerEnd }) => ({ fill, stroke, markerEnd }))(
      getComputedStyle(document.querySelector('${selector}')))`)
  }
  const assertArrow = async (selector: string, head: string): Promise<void> => {
    const { fill, stroke, markerEnd } = await styleOf(`.statechart > ${selector}`)
    t.deepEqual({ fill, markerEnd }, { fill: 'none', markerEnd: `url("#${head}")` }, page.url())
    t.not(stroke, 'none', page.url())
    t.is(await page.locator(`marker#${head}`).count(), 1, page.url())
  }
  await person.goTo('/policies/gradual')
  await assertArrow('path:not(.usual)', 'head-quiet')
  await assertArrow('path.usual', 'head-usual')
  await page.getByRole('img', { name: 'state rebaking', exact: true }).focus()
  await assertArrow('path.raised', 'head-raised')

  const group = 'Group drawn { sets: [/drawn], policy: eventual }'
  await ben('POST', 'apply', manifests('ConfigSet /drawn { entries: { a: 1 } }', group))
  const { body: job } = await ben('PUT', 'config/drawn/a', { value: 2 })
  await person.goTo('/actors')
  await assertArrow('path.raised', 'head-raised')

  // The group has no nodes, so its step ends immediately. Report the step as running.
  await page.route(`**/api/v1/jobs/${job.id}`, async route => {
    const json = await (await route.fetch()).json()
    for (const step of json.plan.steps) step.state = 'running'
    await route.fulfill({ json })
  })
  await person.goTo(`/jobs/${job.id}`)
  await page.getByText('Details: groups, steps and plan').click()
  t.is((await styleOf('.statechart > path')).fill, 'none')
  const configSet = await styleOf('.statechart > g:first-of-type > rect')
  const runningStep = await styleOf('.statechart > g:last-of-type > rect')
  t.not(runningStep.stroke, configSet.stroke)
}

const SCENARIOS = [
  confirmsBeforeOverwrite,
  rollsBackToPreview,
  undoesSoakingChange,
  showsPolicyCounterexample,
  stylesDiagrams,
  loadsOnePageOfJobs,
  // Must run last, because it signs out.
  sharesSessionAcrossTabs,
]

testInBrowser(
  'pages confirm before overwriting or rolling back, and never act as another user',
  (t, chromium) => runScenarios(t, chromium, 'operator', SCENARIOS),
)
