import type { ExecutionContext } from 'ava'
import { manifest } from '../crash/crash-cluster.ts'
import { testWith } from '../kit/test-with.test.kit.ts'
import { InspectorUser, openBrowser } from './browse.ts'
import { SEALED_TEXT, type Services, startServices } from './services.test.kit.ts'

const testInBrowser = testWith('chromium')
const NO_EFFECT = 'no effect in checkout-prod: overridden by /checkout/prod'

testInBrowser('questions about values take at most two clicks from the overview', async (t, chromium) => {
  t.timeout(10 * 60_000)
  const services = await startServices(t)
  const browser = await openBrowser(t, chromium)
  const author = await InspectorUser.signIn(browser, services.author)
  const approver = await InspectorUser.signIn(browser, services.approver)
  await whatNodeRuns(t, author, services)
  await whoUses(t, author)
  await whichFlags(t, author)
  await whatEditDoes(t, author, approver, services)
  t.deepEqual([...author.pageErrors, ...approver.pageErrors], [])
})

/** Clicks a section, and then at most one link. */
async function fromOverview(user: InspectorUser, section: string, link?: string): Promise<void> {
  await user.goTo('/')
  await user.page.getByRole('navigation').getByRole('link', { name: section }).click()
  await user.page.getByRole('heading', { name: section, level: 1 }).waitFor()
  if (link !== undefined) await user.page.getByRole('link', { name: link, exact: true }).first().click()
}

async function cellsOf({ page }: InspectorUser, table: string, text: string): Promise<readonly string[]> {
  const row = page.getByRole('table', { name: table }).getByRole('row').filter({ hasText: text })
  await row.waitFor()
  return (await row.getByRole('cell').allInnerTexts()).map(cell => cell.replaceAll(/\s+/g, ' ').trim())
}

async function whatNodeRuns(t: ExecutionContext, user: InspectorUser, { cluster }: Services): Promise<void> {
  const overridden = [
    'otel-endpoint',
    'otel.eu.example.com:4317',
    '/checkout/eu region=eu',
    'otel.example.com:4317 in /shared',
  ]
  await fromOverview(user, 'Nodes', 'prod-eu-1')
  t.like(await cellsOf(user, 'Values of this node', 'otel-endpoint'), overridden)
  t.regex(
    (await cellsOf(user, 'Values of this node', 'pool')).join('|'),
    /40\|.*10 in \/checkout\/base\|.*revision 1\|/,
  )
  t.regex((await cellsOf(user, 'Values of this node', 'db-password')).join('|'), /sealed.*revision 2\|/)
  t.false((await user.page.content()).includes(SEALED_TEXT))
  t.deepEqual(await user.accessibilityViolations(), [])

  await user.goTo('/groups/checkout-prod?node=prod-eu-1')
  t.like(await cellsOf(user, 'Effective values', 'otel-endpoint'), overridden)
  await user.goTo(`/audit/ran?group=checkout-prod&time=${new Date().toISOString()}`)
  await user.waitForText('Nodes with region=eu get otel-endpoint from /checkout/eu')
  await user.page.getByLabel('Values of').selectOption('prod-eu-1')
  t.like(await cellsOf(user, 'Values at that time', 'otel.eu'), overridden)

  const { stdout } = await cluster.konor('get', 'values', '--node', 'prod-eu-1')
  t.regex(stdout, /"otel.eu.example.com:4317" +\/checkout\/eu where region=eu +1 .*\/shared: "otel/)
}

async function whoUses(t: ExecutionContext, user: InspectorUser): Promise<void> {
  const { page } = user
  const production = ['checkout-prod', '1', '2', 'checkout on 2 nodes']
  await fromOverview(user, 'Config', '/checkout/base')
  t.deepEqual(await cellsOf(user, 'Used by', 'checkout-prod'), [...production, 'pool by /checkout/prod'])
  await page.getByRole('button', { name: 'Remove pool' }).click()
  await user.waitForText('pool disappears from checkout-dev, checkout-staging: no other layer sets it')
  await page.getByRole('button', { name: 'Discard changes' }).click()

  await user.goTo('/')
  await page.getByRole('searchbox', { name: 'Search', exact: true }).fill('checkout retries')
  await page.getByRole('link', { name: 'retries in /checkout/base' }).click()
  t.deepEqual(await cellsOf(user, 'retries is used by', 'checkout-prod'), [...production, 'none'])
}

async function whichFlags(t: ExecutionContext, user: InspectorUser): Promise<void> {
  await fromOverview(user, 'Flags')
  t.deepEqual(await cellsOf(user, 'Flags', 'new-checkout'), [
    'new-checkout',
    'checkout-dev Turn off now',
    'checkout-staging (on 25%, off 75%) Turn off now',
    'checkout-prod',
    '',
  ])
  t.regex((await cellsOf(user, 'Flags', 'fuzzy-match')).at(-1) ?? '', /search-prod \(disabled\)/)
  t.deepEqual(await user.accessibilityViolations(), [])
}

async function whatEditDoes(
  t: ExecutionContext,
  author: InspectorUser,
  approver: InspectorUser,
  { apply }: Services,
): Promise<void> {
  const { page } = author
  const effect = /checkout-dev, checkout-staging[^]*pool\s*10\s*25/
  await apply(
    manifest('Namespace', { path: '/checkout' }, { approvals: 1, roles: { publisher: ['everyone'] } }),
  )
  await fromOverview(author, 'Config', '/checkout/base')
  await page.getByRole('button', { name: 'Edit pool' }).click()
  await page.getByLabel('Value of pool').fill('25')
  await author.waitForText(NO_EFFECT)
  await author.waitForText('checkout-prod (2 nodes, policy careful)')
  t.regex(await page.locator('.review').innerText(), effect)
  await page.getByLabel('Message').fill('Raise the pool')
  await author.clickAndConfirm('Request')

  await fromOverview(approver, 'Requests', 'Raise the pool')
  await approver.waitForText(NO_EFFECT)
  t.regex(await approver.page.getByRole('main').innerText(), effect)
  await approver.clickAndConfirm('Approve')
  await approver.clickAndConfirm('Publish')
  await author.goTo('/config/checkout/base')
  await author.waitForText(`This change had ${NO_EFFECT}`)
}
