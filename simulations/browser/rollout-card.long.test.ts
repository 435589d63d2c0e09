import type { ExecutionContext } from 'ava'
import { connect } from '../../agent/sdk/connect.ts'
import type { JobView } from '../../runtime/core/contract/views.ts'
import { CrashCluster, manifest } from '../crash/crash-cluster.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { testWith } from '../kit/test-with.test.kit.ts'
import { InspectorUser, openBrowser } from './browse.ts'
import { inspect } from './inspect.test.kit.ts'

const WAIT = { timeout: 120_000 }

/** Starts staging with one node and production with four. Only production fails its requests with the typo. */
async function startShop(t: ExecutionContext, mayRestore: Promise<void>): Promise<CrashCluster> {
  const cluster = await CrashCluster.start(t, { groups: [], nodes: 0 })
  const group = (name: string, bake: string, spec: object = {}): string =>
    manifest('Policy', { name }, { uses: 'guarded', with: { bake } }) +
    manifest('Group', { name }, { sets: ['/shop'], policy: name, ...spec })
  const body =
    manifest('ConfigSet', { path: '/shop' }, { entries: { host: 'db.example.com' } }) +
    group('staging', '50s') +
    group('prod', '2m', { after: { groups: ['staging'], soak: '1h' } }) +
    group('prod-asia', '2m', { after: { groups: ['prod'] } })
  await cluster.control.run({ method: 'POST', path: '/api/v1/apply', body })
  let served = 0
  const startNode = async (name: string, at: number): Promise<void> => {
    const node = `${name}-${at}`
    await cluster.addAgent(node, await cluster.token(name))
    const isServing = async () =>
      (await cluster.control.groupNodes(name)).some(one => one.node === node && one.active !== null)
    await pollUntil(`${node} serves its group`, isServing, { timeoutMs: WAIT.timeout })
    const client = await connect({ group: name, process: 'web', socket: cluster.socketOf(node) })
    client.onChange(() => client.snapshot.values['host'] === 'db.example.com' && mayRestore)
    const traffic = setInterval(() => {
      served++
      client.countRequest(name === 'staging' || client.snapshot.values['host'] === 'db.example.com')
    }, 50)
    t.teardown(() => {
      clearInterval(traffic)
      return client.close()
    })
  }
  await Promise.all(['staging', 'prod', 'prod', 'prod', 'prod'].map(startNode))
  await pollUntil('the processes have a baseline', () => served > 1_000, { timeoutMs: WAIT.timeout })
  return cluster
}

/** Runs in the browser. */
function paintOf(element: unknown, property: string): string {
  const page = globalThis as unknown as {
    getComputedStyle(of: unknown): { getPropertyValue(name: string): string }
  }
  return page.getComputedStyle(element).getPropertyValue(property)
}

testWith('chromium')('the rollout card follows the evidence in each environment', async (t, chromium) => {
  t.timeout(10 * 60_000)
  let restore = (): void => {}
  const cluster = await startShop(t, new Promise(resolve => (restore = resolve)))
  const { control } = cluster
  const person = await InspectorUser.signIn(await openBrowser(t, chromium), cluster)
  const { page } = person
  const row = (name: string) =>
    page.getByRole('list', { name: 'Rollout order' }).getByRole('group', { name, exact: true })
  const shows = (name: string, hasText: RegExp) => row(name).filter({ hasText }).waitFor(WAIT)
  const waves = (name: string) => row(name).locator('.wave-bar > span').allInnerTexts()
  const { body: job } = await control.send<JobView>('PUT', '/api/v1/config/shop/host', {
    value: 'db.exmaple.com',
  })

  // A group of one node has one wave, and is untested until its requests have a verdict.
  await shows('staging', /untested.*Baking on 1 node\. No verdict yet/)
  await shows('prod', /awaiting-upstream/)
  t.deepEqual(await waves('staging'), ['1'])
  await inspect(t, person, 'untested')
  await shows('staging', /(?<!un)tested.*Baking on 1 node.*With the change[\d,]+0%/)
  await inspect(t, person, 'tested')
  await person.goTo('/groups/prod')
  await shows('staging', /(?<!un)tested.*Committed on 1 node/)
  await shows('prod', /soaking.*The soak ends at/)
  await inspect(t, person, 'soaking')

  // Before its rollback, a canary that fails its requests looks healthy on no page, and raises no page.
  await cluster.konor('rollout', 'skip-wait', 'prod')
  const harmed = /harmed.*Baking on 1 of 4 nodes\. Requests fail.*With the change.*Without it[\d,]+0%/
  await shows('prod', harmed)
  t.notRegex(await page.locator('main').innerText(), /next deadline/i)
  t.deepEqual(await waves('prod'), ['1', '2', '4'])
  t.is(await page.getByText('No nodes are in progress or have problems').count(), 0)
  await shows('prod', /Most affected: process web/)
  const red = await row('prod').locator('.shape.bad').first().evaluate(paintOf, 'color')
  const step = page.locator('[data-harmed] .course .step.paint-done')
  t.is(await step.evaluate(paintOf, 'background-color'), red)
  const redCells = page.locator('.map-cells .paint-ill')
  t.is(await redCells.evaluate(paintOf, 'fill'), red)
  const status = await cluster.konor('rollout', 'status', 'prod', '--no-follow')
  t.regex(status.stderr, /^prod: evidence: harmed \(failed-requests\)$/m)
  await page.getByRole('button', { name: 'Promote', exact: true }).click()
  await page.getByRole('dialog').getByText('Requests failed with the change').waitFor()
  await page.keyboard.press('Escape')
  await person.goTo(`/jobs/${job.id}`)
  await shows('prod', harmed)
  const skipWait = row('prod-asia').getByRole('button', { name: 'Skip the wait' })
  await skipWait.waitFor()
  await person.goTo('/')
  await page.getByRole('heading', { name: 'prod has worse requests with a change' }).waitFor()
  await shows('prod', harmed)
  await inspect(t, person, 'harmed')
  t.notRegex((await cluster.konor('get', 'alerts', '-o', 'json')).stdout, /"critical"/)

  // A pause hides no harm.
  await cluster.konor('rollout', 'pause', 'prod')
  await person.goTo('/groups/prod')
  await shows('prod', /harmed.*Paused at 1 of 4 nodes/)
  await inspect(t, person, 'paused')
  await person.goTo('/nodes')
  await page
    .getByRole('group', { name: 'prod', exact: true })
    .getByText(/^A change harms [\w-]+\.$/)
    .waitFor()
  t.is(await redCells.evaluate(paintOf, 'fill'), red)
  await inspect(t, person, 'harmed-node')
  await person.goTo('/groups/prod')
  await cluster.konor('rollout', 'resume', 'prod')

  await shows('prod', /harmed.*Rolling back from 1 of 4 nodes/)
  await person.goTo(`/jobs/${job.id}`)
  await shows('prod', /harmed.*Rolling back from 1 of 4 nodes/)
  await inspect(t, person, 'rolling-back')
  t.is(await skipWait.count(), 0)
  await person.goTo('/')
  await page.getByText('The change is rolling back.').waitFor()
  await person.goTo(`/jobs/${job.id}`)
  restore()
  await shows('prod', /rolled-back.*harmed.*Stopped at 1 of 4 nodes.*With the change[\d,]+100%/)
  t.notRegex(await row('prod').innerText(), /check-failed|\d+ requests/)
  await page.locator('[data-harmed] .course').waitFor()
  await inspect(t, person, 'rolled-back')
  await person.goTo('/environments')
  await page
    .locator('.compared-group')
    .filter({ hasText: /^prod\s+held/ })
    .waitFor()
  t.deepEqual(person.pageErrors, [])
})
