import type { Locator, Page } from 'playwright-core'
import type { GroupView } from '../../runtime/core/contract/views.ts'
import { flagEntry, splitEntry } from '../../runtime/core/manifest/flags/flag.test.kit.ts'
import { manifest } from '../crash/crash-cluster.ts'
import { manifests } from '../kit/central.test.kit.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { testWith } from '../kit/test-with.test.kit.ts'
import { InspectorUser, openBrowser } from './browse.ts'
import { startFleet } from './fleet.ts'
import { inspect } from './inspect.test.kit.ts'
import { runScenarios, type Scenario } from './run-scenarios.test.kit.ts'

const testInBrowser = testWith('chromium')
const PHONE = { width: 390, height: 700 }
const DESKTOP = { width: 1440, height: 900 }
const ON = flagEntry({ defaultVariant: 'on' })
const SETTINGS = Object.fromEntries(Array.from({ length: 20 }, (_, at) => [`setting-${at}`, at]))

const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true })
const field = (page: Page, name: string) => page.getByLabel(name, { exact: true })
const barOf = (page: Page) => page.getByRole('complementary', { name: 'Unsent changes' })
const configSet = (path: string, entries: object) => manifest('ConfigSet', { path }, { entries })

async function edgesOf(part: Locator): Promise<{ readonly top: number; readonly bottom: number }> {
  const { y = NaN, height = NaN } = (await part.boundingBox()) ?? {}
  return { top: y, bottom: y + height }
}

const keepsEditsInSight: Scenario = async (t, { ben, person, page }) => {
  await ben('POST', 'apply', configSet('/app', { checkout: ON, file: 'a\nb\n', old: 1, ...SETTINGS }))
  await person.goTo('/config/app')
  const bar = barOf(page)
  await button(page, 'Edit setting-0').click()
  t.is(await bar.count(), 0, 'an opened field is no change')
  await page.getByRole('switch').uncheck()
  await bar.getByText('1 unsent change').waitFor()
  t.is((await edgesOf(bar)).bottom, DESKTOP.height)
  await person.waitForText('Not applied yet. After you apply it, everyone gets off.')
  await button(page, 'Remove old').click()
  await (await person.openEditor('file')).fill('a\nc\n')
  await field(page, 'Value of setting-0').fill('many')
  await bar.getByText('the value of setting-0 is invalid').waitFor()
  await field(page, 'Value of setting-0').fill('5')
  await ben('PUT', 'config/app/setting-0', { value: 6 })
  await bar.getByText('setting-0 changed while you were editing').waitFor()
  await inspect(t, person, 'edits')
  await button(page, 'Discard the edit of setting-0').click()

  await page.reload()
  await bar.getByText('3 unsent changes').waitFor()
  await page.getByText('unsent removal').waitFor()
  t.is(await page.locator('.tag.unsent').count(), 3)
  await person.goTo('/')
  t.regex(await bar.innerText(), /3 unsent changes in \/app/)
  await inspect(t, person, 'unsent-overview')
  await bar.getByRole('link', { name: 'Review' }).click()
  await page.locator('h3:focus', { hasText: 'Review changes' }).waitFor()
  await inspect(t, person, 'unsent-review')
  t.true((await edgesOf(button(page, 'Apply'))).bottom < (await edgesOf(bar)).top)
  await person.clickAndConfirm('Apply')
  await page.waitForURL(/\/jobs\//)
  await page.locator('h1:focus', { hasText: '/app' }).waitFor()
  t.is(await bar.count(), 0)
}

const coversNoField: Scenario = async (t, { person, page }) => {
  await page.setViewportSize(PHONE)
  await person.goTo('/config/app')
  await button(page, 'Edit setting-5').click()
  await page.evaluate(`document.activeElement.scrollIntoView({ block: 'end' })`)
  await page.keyboard.type('1')
  const isClear = `document.activeElement.getBoundingClientRect().bottom <=
    document.querySelector('.unsent-bar')?.getBoundingClientRect().top`
  await barOf(page).waitFor()
  await page.evaluate('new Promise(done => requestAnimationFrame(() => requestAnimationFrame(done)))')
  t.true(await page.evaluate(isClear), 'when the bar appears')
  await inspect(t, person, 'phone-field')
  for (let presses = 1; presses <= 12; presses++) {
    await page.keyboard.press('Tab')
    t.true(await page.evaluate(isClear), `after ${presses} presses of Tab`)
  }
  await button(page, 'Discard changes').click()
}

const turnsOffOneFlag: Scenario = async (t, { ben, person, page }) => {
  const targeting = { if: [{ ends_with: [{ var: 'email' }, '@example.com'] }, 'on'] }
  const entries = { pay: ON, search: splitEntry(10), staff: flagEntry({ targeting }), limit: 1 }
  const group = manifests('Group shop { sets: [/shop], policy: eventual }')
  await ben('POST', 'apply', configSet('/shop', entries) + '---\n' + group, { prefer: 'wait=30' })
  await page.setViewportSize(PHONE)
  await person.goTo('/config/shop')
  await button(page, 'Edit limit').click()
  await field(page, 'Value of limit').fill('2')
  const flags = () => page.getByRole('navigation').getByRole('link', { name: 'Flags' }).click()
  const row = (name: string) => page.getByRole('row').filter({ hasText: name })
  const ways = [
    {
      key: 'pay',
      start: '/config/shop',
      off: flagEntry(),
      first: () => page.getByRole('switch', { name: 'pay' }).click(),
    },
    { key: 'search', start: '/', off: splitEntry(0), first: flags },
    { key: 'staff', start: '/', off: flagEntry(), first: flags },
  ]
  for (const { key, start, off, first } of ways) {
    await person.goTo(start)
    await page.evaluate(`clicks = 0; addEventListener('click', () => clicks++, true)`)
    await first()
    const place = start === '/' ? row(key) : page.getByRole('group', { name: `Flag ${key}` })
    await place.getByRole('button', { name: 'Turn off now' }).click()
    const confirm = button(page, `Turn off ${key} in /shop`)
    await page.getByRole('dialog').getByRole('heading', { name: 'shop', exact: true }).waitFor()
    t.true(await confirm.isDisabled(), 'the reason is required')
    await page.keyboard.type('incident 7')
    if (key !== 'staff') await inspect(t, person, `phone-off-${key}`)
    await confirm.click()
    await page.waitForURL(/\/jobs\//)
    t.is(await page.evaluate('clicks'), 3)
    const { body: job } = await ben('GET', `jobs/${page.url().split('/').at(-1)}`)
    t.like(job, { urgent: true, message: 'incident 7', summary: `/shop: set ${key}` })
    t.deepEqual((await ben('GET', `config/shop/${key}`)).body.value, off)
    t.is((await ben('GET', 'config/shop/limit')).body.value, 1)
    t.regex(await barOf(page).innerText(), /1 unsent change in \/shop/)
  }
  await barOf(page).getByRole('link', { name: 'Review' }).click()
  await button(page, 'Discard changes').click()
  await page.setViewportSize(DESKTOP)
}

const usesTheSchema: Scenario = async (t, { ben, person, page }) => {
  const properties = {
    level: { description: 'How much the service logs.', $ref: '#/$defs/level' },
    currency: { 'x-confman-allowed-values': { eur: 'Euro', chf: 'Swiss franc' } },
    pool: { type: 'integer', maximum: 50, not: { enum: [13] } },
    password: { 'x-confman-encrypted': true },
  }
  const schema = { type: 'object', properties, $defs: { level: { enum: ['info', '7', 7] } } }
  const applied = await ben(
    'POST',
    'apply',
    manifest('Schema', { path: '/typed' }, { schema }) +
      manifest(
        'Namespace',
        { path: '/typed' },
        { approvals: 0, schema: '/typed', roles: { admin: ['everyone'] } },
      ) +
      configSet('/typed/web', { level: 'info', pool: 5, password: 'first-sample' }),
  )
  t.is(applied.status, 202, applied.body.detail)
  await person.goTo('/config/typed/web')
  await person.waitForText('How much the service logs.')
  await button(page, 'Edit level').click()
  await field(page, 'Value of level').selectOption({ index: 1 })
  await page.getByLabel('New key').fill('currency')
  await button(page, 'Add').click()
  await field(page, 'Value of currency').selectOption('chf (Swiss franc)')
  await button(page, 'Edit pool').click()
  await field(page, 'Value of pool').fill('99')
  await barOf(page)
    .getByText(/pool .* 50/)
    .waitFor()
  await button(page, 'Edit password').click()
  await page.keyboard.insertText(' pasted-sample\n')
  await person.waitForText('This value starts with whitespace and ends with a line break')
  await person.waitForText('is part of the value of password')
  await inspect(t, person, 'schema')
  await button(page, 'Trim').click()
  await page.keyboard.press('Enter')
  await page.locator('h3:focus', { hasText: 'Review changes' }).waitFor()
  await field(page, 'Value of pool').fill('9')
  await page.getByLabel('New key').fill('motd')
  await button(page, 'Add').click()
  for (const key of ['a', 'Shift+Enter']) await page.keyboard.press(key)
  await person.waitForText('Tab indents')
  await page.keyboard.press('b')
  t.notRegex(await person.clickAndConfirm('Apply'), /Whitespace|pasted/)
  const expected = { level: '7', currency: 'chf', password: 'pasted-sample', motd: 'a\nb' }
  for (const [key, value] of Object.entries(expected))
    t.is((await ben('GET', `config/typed/web/${key}?reveal=true`)).body.value, value)
}

const guidesANewConfigSet: Scenario = async (t, { ben, person, page }) => {
  await person.goTo('/begin/config')
  await field(page, 'Path').fill('/typed/new')
  await field(page, 'Key 1').fill('level')
  await person.waitForText('How much the service logs.')
  await field(page, 'Value 1').selectOption('info')
  await button(page, 'Add a key').click()
  await field(page, 'Key 2').fill('host')
  await field(page, 'Value 2').fill('db.internal\u200B ')
  await person.waitForText('This value ends with whitespace')
  await inspect(t, person, 'unsent-new-set')
  await button(page, 'Trim').click()
  await button(page, 'Add a key').click()
  await field(page, 'Key 3').fill('db-pw')
  await field(page, 'Value 3').fill('tiger')
  await field(page, 'Value 2').press('Enter')
  await button(page, 'Apply').click()
  await page.waitForURL('**/config/typed/new')
  t.is((await ben('GET', 'config/typed/new/host')).body.value, 'db.internal')
  t.truthy((await ben('GET', 'config/typed/new/db-pw')).body.value.$sealed)
  await page.getByLabel('New key').fill('mail-pw')
  await button(page, 'Add').click()
  await field(page, 'Value of mail-pw').fill('lily')
  await person.clickAndConfirm('Apply')
  await page.waitForURL('**/jobs/*')
  t.truthy((await ben('GET', 'config/typed/new/mail-pw')).body.value.$sealed)
}

const describesTheRollout: Scenario = async (t, { ben, person, page }) => {
  const chain = manifests(
    'ConfigSet /chain { entries: { a: 1 } }',
    'Group staging { sets: [/chain], policy: eventual }',
    'Group prod { sets: [/chain], policy: eventual, after: { groups: [staging], soak: 1h } }',
  )
  await ben('POST', 'apply', chain, { prefer: 'wait=30' })
  await person.goTo('/config/chain')
  await button(page, 'Edit a').click()
  await field(page, 'Value of a').fill('2')
  await person.waitForText('A rollout starts')
  t.regex(
    await person.clickAndConfirm('Apply'),
    /starts in staging \([^)]*\)\. prod \([^)]*\) waits for staging, and then for a soak of 1h\./,
  )
  await person.goTo('/config/chain')
  await person.waitForText('Version 2 is on its way. prod runs version 1 until the rollout commits.')
  await ben('POST', 'groups/staging/rollback', undefined, { prefer: 'wait=30' })
  await person.waitForText(/Version 2 was rolled back or stopped\. .*staging.* runs? version 1\./)
}

const respectsApprovals: Scenario = async (t, { ben, person, page }) => {
  await ben('PUT', 'config/shop/pay', { value: ON }, { prefer: 'wait=30' })
  await ben('POST', 'apply', manifests('Namespace /shop { approvals: 1, roles: { publisher: [everyone] } }'))
  await person.goTo('/flags')
  await button(page, 'Turn off now').click()
  await page.keyboard.type('incident 8')
  const edit = page.getByRole('dialog').getByRole('link', { name: 'edit the flag' })
  await edit.waitFor()
  t.true(await button(page, 'Turn off pay in /shop').isDisabled())
  await edit.click()
  await page.getByRole('switch', { name: 'pay' }).uncheck()
  t.is(await button(page, 'Turn off now').count(), 0)
  await person.clickAndConfirm('Request')
  await page.waitForURL(/\/requests\//)
  await page.locator('h1:focus').waitFor()
  t.is(await barOf(page).count(), 0)
  t.deepEqual((await ben('GET', 'config/shop/pay')).body.value, ON)
}

const allowsAJump: Scenario = async (t, { ben, person, page }) => {
  const documents = manifests(
    'Schema /schemas/edge { schema: { additionalProperties: { x-confman-max-change: 25% } } }',
    'Namespace /edge { schema: /schemas/edge, approvals: 0, roles: { publisher: [everyone] } }',
    'ConfigSet /edge/test { entries: { ips: [1] } }',
    'ConfigSet /edge/prod { entries: { ips: [1, 2], old: [1], older: [1] } }',
    'Group edge-test { sets: [/edge/test], policy: eventual }',
    'Group edge-prod { sets: [/edge/prod], policy: eventual }',
  )
  const { body } = await ben('POST', 'apply', documents, { prefer: 'wait=30' })
  t.is(body.state, 'succeeded', body.detail)
  const choice = page.getByRole('checkbox', { name: 'Allow the jump' })
  await person.goTo('/environments?groups=edge-test,edge-prod')
  await page.getByRole('checkbox', { name: 'ips' }).check()
  await button(page, 'Promote').click()
  await choice.check()
  await button(page, 'Promote 1 key to /edge/prod').click()
  await page.waitForURL(/\/jobs\//)

  await person.goTo('/config/edge/prod')
  await button(page, 'Remove old').click()
  await choice.waitFor()
  await inspect(t, person, 'jump')
  await choice.check()
  await person.clickAndConfirm('Apply')
  await page.waitForURL(/\/jobs\//)

  await person.goTo('/config/edge/prod')
  await button(page, 'Remove older').click()
  await choice.check()
  await person.clickAndConfirm('Request')
  await person.waitForText('This request allows a jump in the size of older.')
  t.like((await ben('GET', 'config/edge/prod/')).body, { items: [{ value: [1] }, { key: 'older' }] })
}

testInBrowser('an edit stays in sight until it is sent, and sends only what the user saw', (t, chromium) =>
  runScenarios(t, chromium, { adminOf: ['/app', '/shop', '/chain'] }, [
    keepsEditsInSight,
    coversNoField,
    turnsOffOneFlag,
    usesTheSchema,
    guidesANewConfigSet,
    describesTheRollout,
    respectsApprovals,
    allowsAJump,
  ]),
)

testInBrowser('a decision shows what differs in brief, and no secret', async (t, chromium) => {
  t.timeout(4 * 60_000)
  const fleet = await startFleet(t, { nodes: 3, policy: { waves: [1, '100%'], bake: '1s' } })
  const values = (n: number) => ({
    a: { host: 'orders-primary.db.internal', database: 'orders', retry: { backoffMs: 7000 + n } },
    b: `sealed-sample-${n}`,
    c: Array.from({ length: 50 }, (_, at) => `line ${at} of text ${n}`).join('\n'),
    d: 8000 + n,
  })
  const change = async (n: number): Promise<void> => {
    await fleet.request('PATCH', 'config/shop/checkout/', { set: values(n), seal: ['b'] })
    await pollUntil('the rollout waits', async () => (await group()).rollout?.needsPerson === true)
  }
  const group = () => fleet.request<GroupView>('GET', 'groups/checkout')
  await change(1)
  await pollUntil('the change is committed', async () => {
    const { rollout } = await group()
    if (rollout?.needsPerson === true) await fleet.promote()
    return rollout === undefined
  })
  await change(2)
  const person = await InspectorUser.signIn(await openBrowser(t, chromium), fleet)
  const { page } = person
  const item = page.getByRole('region', { name: 'Needs attention' })
  await item.getByRole('button', { name: 'Show 1 more key' }).waitFor()
  t.regex(await item.innerText(), /7001[^]*7002[^]*line 0 of text 1/)
  t.notRegex(await item.innerText(), /line 20|8002/)
  await inspect(t, person, 'decision')
  await item.getByRole('button', { name: 'Promote', exact: true }).click()
  await page.getByRole('dialog').getByText('8002').waitFor()
  t.regex(await page.getByRole('dialog').innerText(), /7001[^]*7002/)
  await inspect(t, person, 'decision-dialog')
  t.notRegex(await page.content(), /sealed-sample/)
})
