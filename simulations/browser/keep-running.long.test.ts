import { CrashCluster, manifest } from '../crash/crash-cluster.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { testWith } from '../kit/test-with.test.kit.ts'
import { openBrowser, InspectorUser } from './browse.ts'

const KEEP = 'Keep the running version'
const testInBrowser = testWith('chromium')

testInBrowser('after a rollback, Keep appears only if Undo fails', async (t, chromium) => {
  t.timeout(5 * 60_000)
  const groups = [{ name: 'pay', uses: 'strong' }] as const
  const cluster = await CrashCluster.start(t, { groups, nodes: 2, processesPerNode: 1 })
  const { control } = cluster
  const failed = await control.put('pay/behave', 'reject n2-a')
  t.is(failed?.state, 'failed')
  const { committed } = await control.group('pay')
  const person = await InspectorUser.signIn(await openBrowser(t, chromium), cluster)
  const { page } = person
  for (const path of ['/', `/jobs/${failed?.id}`, '/groups/pay']) {
    await person.goTo(path)
    const names = await page.getByRole('button', { name: /^(Undo|Retry|Keep|Abort|Cancel)/ }).allInnerTexts()
    t.deepEqual(names.sort(), ['Retry', 'Undo'], path)
    t.deepEqual(await person.accessibilityViolations(), [], path)
  }
  await page.route('**/undo?dryRun=true', route => route.fulfill({ status: 409, json: {} }))
  await page.getByRole('button', { name: 'Undo', exact: true }).click()
  await page.getByRole('button', { name: KEEP, exact: true }).click()
  await person.waitForText('konor rollout keep pay')
  await page
    .getByRole('dialog')
    .getByRole('button', { name: `${KEEP} of pay`, disabled: false })
    .click()
  await page.getByRole('button', { name: 'Retry', exact: true }).waitFor({ state: 'detached' })
  const after = await pollUntil('the new head is committed', async () => {
    const group = await control.group('pay')
    return group.committed?.revision !== committed?.revision && group.state === 'steady' ? group : undefined
  })
  t.deepEqual([after.held, after.committed?.digest], [[], committed?.digest])
  await person.goTo('/')
  await person.waitForText('Nothing needs attention')
  t.deepEqual(person.pageErrors, [])
})

testInBrowser('the page of a queued job shows the command that ends its wait', async (t, chromium) => {
  t.timeout(5 * 60_000)
  const groups = [{ name: 'web', uses: 'gradual', with: { waves: [1, '100%'], bake: '1h' } }] as const
  const cluster = await CrashCluster.start(t, { groups, nodes: 2, processesPerNode: 0 })
  const put = (body: string) => cluster.control.submit({ method: 'POST', path: '/api/v1/apply', body })
  await put(manifest('ConfigSet', { path: '/web' }, { entries: { a: 1 } }))
  const queued = await put(manifest('ConfigSet', { path: '/web' }, { entries: { a: 1, b: 2 } }))
  const person = await InspectorUser.signIn(await openBrowser(t, chromium), cluster)
  await person.goTo(`/jobs/${queued}`)
  await person.waitForText('if its change is unwanted, run konor job undo')
  t.deepEqual(person.pageErrors, [])
})
