import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Page } from 'playwright-core'
import { typedValue } from '../../runtime/cli/typed-entries.ts'
import { manifests } from '../kit/central.test.kit.ts'
import { group as groupKind } from '../../runtime/core/kinds/group/group.ts'
import { manifest } from '../crash/crash-cluster.ts'
import { tempDir } from '../kit/temp-dir.test.kit.ts'
import { testWith } from '../kit/test-with.test.kit.ts'
import { InspectorUser, openBrowser } from './browse.ts'
import { runScenarios, type Scenario } from './run-scenarios.test.kit.ts'
import { startServices } from './services.test.kit.ts'

const testInBrowser = testWith('chromium')

const press = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).click()
const field = (page: Page, name: string) => page.getByLabel(name, { exact: true })

async function reviewAndApply(page: Page, path: string): Promise<void> {
  await press(page, 'Review')
  await press(page, 'Apply')
  await page.waitForURL(`**${path}`)
}

const METADATA = { name: 'prod', namespace: '/shop', labels: { owner: 'Shop, "EU"' } }
const SPEC = {
  sets: ['/shop/a', '/shop/b'],
  policy: 'eventual',
  merge: 'deep',
  overrides: [{ where: { region: 'eu' }, set: '/shop/eu' }],
  absentAfter: '2h',
  nodes: { role: 'web' },
  nodesOf: '/shop',
  after: { groups: ['dev'], untested: 'warn' },
  processes: ['web server'],
  acceptRisks: ['uncounted'],
}

const infersTypesLikeTheCli: Scenario = async (t, { ben, person, page }) => {
  await person.goTo('/begin/config')
  await field(page, 'Path').fill('/typed')
  await field(page, 'Key 1').fill('batch')
  await field(page, 'Value 1').fill('{"a":1,"a":2}')
  await press(page, 'Review')
  await person.waitForText('duplicate key')
  await field(page, 'Value 1').fill('50')
  t.is(await field(page, 'Type of value 1').locator(':checked').innerText(), 'number (auto)')
  await reviewAndApply(page, '/config/typed')
  const texts = { version: '1.10', debug: 'true', ports: '[1, 2]', id: '9007199254740993' }
  for (const [key, text] of Object.entries({ ...texts, port: '8080' })) {
    await page.getByLabel('New key').fill(key)
    await press(page, 'Add')
    await field(page, `Value of ${key}`).fill(text)
  }
  await field(page, 'Type of port').selectOption('text')
  await person.clickAndConfirm('Apply')
  for (const [key, text] of Object.entries({ ...texts, batch: '50' }))
    t.deepEqual((await ben('GET', `config/typed/${key}`)).body.value, typedValue(text), key)
  await person.goTo('/config/typed')
  t.regex(await page.locator('.entries').innerText(), /batch\s+50\s+number[^]*port edited\s+"8080"\s+text/)
}

const editsAGroup: Scenario = async (t, { ben, person, page }) => {
  t.deepEqual(Object.keys(SPEC), Object.keys(groupKind.spec['properties'] ?? {}), 'the test sets every field')
  await ben(
    'POST',
    'apply',
    manifests('Team shop { members: [ana] }', 'Namespace /shop { approvals: 0, roles: { admin: [shop] } }'),
  )
  const sets = ['a', 'b', 'c', 'eu', 'us'].map(
    name => `ConfigSet /shop/${name} { entries: { from: ${name} } }`,
  )
  const groups = ['dev', 'staging'].map(name => `Group ${name}@/shop { sets: [/shop/a], policy: eventual }`)
  const created = await ben(
    'POST',
    'apply',
    manifests(...sets, ...groups) + manifest('Group', METADATA, SPEC),
  )
  t.is(created.status, 202, created.body.detail)
  await person.goTo('/groups/prod')
  await page.getByRole('link', { name: 'Edit group' }).click()
  await press(page, 'Review')
  await person.waitForText('nothing has changed')
  await field(page, 'ConfigSets').selectOption('/shop/c')
  await press(page, 'Move up /shop/c')
  await press(page, 'Remove /shop/a')
  await field(page, 'Overrides').selectOption('/shop/us')
  await person.waitForText('the override /shop/us needs node labels')
  await field(page, 'Node labels for /shop/us').fill('region=us')
  await field(page, 'Upstream groups').selectOption('staging')
  await field(page, 'Soak').fill('30m')
  await field(page, 'Policy').selectOption('strong')
  await field(page, 'Processes').fill('processes: [web, mailer] # once every node runs them')
  await field(page, 'Accepted risks').fill('one-node, uncounted:mailer')
  await field(page, 'Labels').fill(`${await field(page, 'Labels').inputValue()}, env=prod`)
  await press(page, 'Review')
  await person.waitForText('Nodes in prod with region=us receive 1 change')

  await ben('POST', 'apply', manifest('Group', METADATA, { ...SPEC, absentAfter: '3h' }))
  // The notice moves the buttons, so a click during its arrival could miss.
  await field(page, 'Concurrent change').waitFor()
  await press(page, 'Apply')
  await person.waitForText('group/prod was changed or deleted after you read it')
  t.regex(await field(page, 'Concurrent change').innerText(), /absentAfter\s*2h\s*3h/)
  t.deepEqual(await person.accessibilityViolations(), [])
  await press(page, 'Continue my edit')
  await reviewAndApply(page, '/groups/prod')
  const expected = manifest(
    'Group',
    { ...METADATA, labels: { ...METADATA.labels, env: 'prod' } },
    {
      ...SPEC,
      sets: ['/shop/c', '/shop/b'],
      overrides: [...SPEC.overrides, { where: { region: 'us' }, set: '/shop/us' }],
      after: { groups: ['dev', 'staging'], soak: '30m', untested: 'warn' },
      policy: 'strong',
      absentAfter: '3h',
      processes: ['web', 'mailer'],
      acceptRisks: ['one-node', 'uncounted:mailer'],
    },
  )
  t.like(await ben('POST', 'diff', expected), { status: 200, body: { documents: undefined } })
}

const editsAPolicy: Scenario = async (t, { ben, person, page }) => {
  const declare = (bake: string) =>
    ben(
      'POST',
      'apply',
      manifests(
        `Policy slow@/shop { uses: gradual, with: { waves: [1, 100%], bake: ${bake}, promote: manual } }`,
      ),
    )
  const stored = async (name = 'slow') => (await ben('GET', `policies/${name}`)).body
  await declare('1m')
  await person.goTo('/policies/slow')
  await page.getByRole('link', { name: 'Edit options' }).click()
  await field(page, 'bake').fill('5m')
  await field(page, 'promote').selectOption('')
  await reviewAndApply(page, '/policies/slow')
  t.like(await stored(), { namespace: '/shop', with: { waves: [1, '100%'], bake: '5m', promote: undefined } })

  const draft = field(page, 'Policy YAML')
  const replace = async (old: string, next: string) =>
    draft.fill((await draft.inputValue()).replace(old, next))
  await page.getByRole('link', { name: 'Edit a draft' }).click()
  await replace('5m', '7m')
  await press(page, 'Check')
  // The model check takes several CPU seconds, which busy cores multiply.
  await page.getByText('meets every guarantee').first().waitFor({ timeout: 180_000 })
  await declare('2m')
  await field(page, 'Concurrent change').waitFor()
  await press(page, 'Review')
  await person.waitForText('policy/slow was changed')
  await person.waitForText('Your edit overwrites their change of with')
  await press(page, 'Continue and overwrite')
  await reviewAndApply(page, '/policies/slow')
  t.like(await stored(), { namespace: '/shop', with: { bake: '7m' } })

  await person.goTo('/policies/gradual?draft=open')
  await replace('my-gradual', 'slow')
  await press(page, 'Review')
  await person.waitForText('slow already exists')
  await replace('slow', 'copy, namespace: /shop')
  await reviewAndApply(page, '/policies/copy')
  t.like(await stored('copy'), { uses: 'gradual' })
}

const requestsApproval: Scenario = async (t, { ben, person, page }) => {
  await ben('POST', 'apply', manifests('Namespace /shop { approvals: 1, roles: { editor: [shop] } }'))
  const requestAndPublish = async (): Promise<void> => {
    await press(page, 'Review')
    await field(page, 'Message').fill('before the sale')
    await press(page, 'Submit request')
    await page.waitForURL(/\/requests\//)
    await person.waitForText('before the sale')
    for (const step of ['approve', 'publish'])
      await ben('POST', `requests/${page.url().split('/').at(-1)}/${step}`, {})
  }
  await person.goTo('/groups/dev/edit')
  await field(page, 'Policy').selectOption('slow')
  await requestAndPublish()
  t.like((await ben('GET', 'groups/dev')).body, { policy: 'slow' })
  await person.goTo('/policies/slow/edit')
  await field(page, 'bake').fill('9m')
  await requestAndPublish()
  t.like((await ben('GET', 'policies/slow')).body, { with: { bake: '9m' } })
}

const namesTheOwningSource: Scenario = async (t, { ben, person, page }) => {
  const folder = tempDir(t)
  writeFileSync(join(folder, 'owned.yaml'), manifests('Policy owned@/typed { uses: strong }'))
  await ben('POST', 'apply', manifest('Source', { name: 'platform', namespace: '/typed' }, { url: folder }))
  await ben('POST', 'sources/platform/sync')
  for (const view of ['', '/edit', '?draft=open']) {
    await person.goTo(`/policies/owned${view}`)
    await person.waitForText('The source platform manages this policy. To change it, edit owned.yaml there.')
    t.is(await page.getByText(/^(Review|Edit options)$/).count(), 0)
  }
}

testInBrowser('a user edits values, groups and policies in forms', (t, chromium) =>
  runScenarios(t, chromium, { adminOf: ['/typed'] }, [
    infersTypesLikeTheCli,
    editsAGroup,
    editsAPolicy,
    requestsApproval,
    namesTheOwningSource,
  ]),
)

testInBrowser('a user finds each chain and group among 40 services', async (t, chromium) => {
  t.timeout(3 * 60_000)
  const { author } = await startServices(t, { hasNodes: false })
  const person = await InspectorUser.signIn(await openBrowser(t, chromium), author)
  const { page } = person
  const chains = field(page, 'Rollout chains').getByRole('link')
  await person.goTo('/environments')
  await person.waitForText('Showing 6 of 40 chains')
  await press(page, 'Show all')
  t.is(await chains.count(), 40)
  await field(page, 'Filter: Rollout chains').fill('service=tax')
  t.deepEqual(await chains.allInnerTexts(), ['tax-dev → tax-staging → tax-prod'])
  await person.goTo('/environments?groups=checkout-staging,checkout-prod')
  t.regex(await page.getByRole('row', { name: /^new-checkout/ }).innerText(), /flag: on 25%[^]*flag: off/)
  await person.goTo('/groups?find=env=prod')
  await person.waitForText('40 matches in 120')
})
