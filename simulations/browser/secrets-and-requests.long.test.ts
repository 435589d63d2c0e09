import type { Page } from 'playwright-core'
import type { RequestView } from '../../runtime/core/contract/request-views.ts'
import { type ApiCall, manifests } from '../kit/central.test.kit.ts'
import { testWith } from '../kit/test-with.test.kit.ts'
import type { InspectorUser } from './browse.ts'
import { inspect } from './inspect.test.kit.ts'
import { runScenarios, type Scenario } from './run-scenarios.test.kit.ts'

const testInBrowser = testWith('chromium')
const WAIT = { prefer: 'wait=30' }

const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true })
const field = (page: Page, name: string) => page.getByLabel(name, { exact: true })
const mainText = (page: Page) => page.locator('main').innerText()

async function addKey(page: Page, key: string, text: string): Promise<void> {
  await field(page, 'New key').fill(key)
  await button(page, 'Add').click()
  await field(page, `Value of ${key}`).and(page.locator('textarea, .cm-content')).waitFor()
  await page.keyboard.insertText(text)
}

/** Returns a key's plain value, and whether central stores it sealed. */
async function stored(ben: ApiCall, key: string): Promise<readonly [unknown, boolean]> {
  const { value } = (await ben('GET', `config${key}`)).body
  return [(await ben('GET', `config${key}?reveal=true`)).body.value, value?.$sealed !== undefined]
}

async function requestsAt(ben: ApiCall, path: string): Promise<readonly RequestView[]> {
  const items: readonly RequestView[] = (await ben('GET', 'requests')).body.items
  return items.filter(({ base }) => path in base)
}

const sealsAnyValue: Scenario = async (t, { ben, person, page }) => {
  await ben('PATCH', 'config/mail/', { set: { sender: 'shop', db: 'zq81Kd93xLm2Pw' }, seal: ['db'] }, WAIT)
  await person.goTo('/config/mail')
  await button(page, 'Edit sender').click()
  await field(page, 'Seal sender').check()
  await addKey(page, 'greeting', '4711')
  await field(page, 'Seal greeting').check()
  await addKey(page, 'api-token', 'not-a-real-one-1')
  await field(page, 'Seal api-token').uncheck()
  await addKey(page, 'copy', 'with zq81Kd93xLm2Pw')
  await field(page, 'Seal copy').and(page.locator(':checked')).waitFor()
  await page.getByLabel('Message').fill('seal the sender')
  await page.getByRole('link', { name: 'Jobs', exact: true }).click()
  await page.getByRole('link', { name: 'Review /mail' }).click()
  t.is(await page.getByLabel('Message').inputValue(), 'seal the sender')
  await person.waitForText('Earlier versions still have the plain value of sender')
  t.regex(await page.locator('.review .changes').first().innerText(), /sender\s*sealed, value unchanged/)
  await inspect(t, person, 'seal')
  t.notRegex(await person.clickAndConfirm('Apply'), /4711|zq81/)
  t.deepEqual(await stored(ben, '/mail/sender'), ['shop', true])
  t.deepEqual(await stored(ben, '/mail/greeting'), ['4711', true])
  t.deepEqual(await stored(ben, '/mail/api-token'), ['not-a-real-one-1', false])
  t.deepEqual(await stored(ben, '/mail/copy'), ['with zq81Kd93xLm2Pw', true])
}

const storesTextAsTyped: Scenario = async (t, { ben, person, page }) => {
  await ben('PATCH', 'config/typed/', { set: { a: 1 } }, WAIT)
  await person.goTo('/config/typed')
  const file = '{"z": 1.0, "10": "b", "2": "a"}'
  const secret = '{"y": 2.0, "10": "d", "2": "c"}'
  await addKey(page, 'api-secret', '"quoted-secret-1"')
  await addKey(page, 'password', '12345678')
  await addKey(page, 'needs-password', 'true')
  await addKey(page, 'settings.json', file)
  await addKey(page, 'credentials', secret)
  await person.clickAndConfirm('Apply')
  t.deepEqual(await stored(ben, '/typed/api-secret'), ['"quoted-secret-1"', true])
  t.deepEqual(await stored(ben, '/typed/password'), ['12345678', true])
  t.deepEqual(await stored(ben, '/typed/needs-password'), [true, false])
  t.deepEqual(await stored(ben, '/typed/settings.json'), [file, false])
  t.deepEqual(await stored(ben, '/typed/credentials'), [secret, true])
}

const keepsSecretsOutOfAManifest: Scenario = async (t, { ben, person, page }) => {
  const documents = manifests(
    'Schema /pay { schema: { properties: { supplier: { x-confman-encrypted: true } } } }',
    'Namespace /pay { schema: /pay, approvals: 0, roles: { admin: [everyone] } }',
  )
  await ben('POST', 'apply', documents, WAIT)
  await person.goTo('/begin/config')
  await field(page, 'Path').fill('/pay/web')
  await field(page, 'Key 1').fill('supplier')
  await field(page, 'Value 1').fill('okapi')
  await t.notThrowsAsync(page.locator('textarea.covered').waitFor(), 'the Schema masks the field')
  await button(page, 'Add a key').click()
  await field(page, 'Key 2').fill('bank')
  await field(page, 'Value 2').fill('4711')
  await field(page, 'Seal value 2').check()
  t.notRegex(await mainText(page), /okapi|4711/)
  await button(page, 'Review').click()
  await button(page, 'Apply').waitFor()
  const manifest = await page.getByRole('region', { name: 'Manifest' }).innerText()
  t.is(manifest.match(/\$sealed/g)?.length, 2)
  await inspect(t, person, 'new-set')
  await button(page, 'Apply').click()
  await page.waitForURL('**/config/pay/web')
  t.deepEqual(await stored(ben, '/pay/web/bank'), ['4711', true])
}

const readsASchemaOfAnotherTeam: Scenario = async (t, { ben, person, page }) => {
  const documents = manifests(
    'Namespace /schemas { approvals: 0, roles: { admin: [platform] } }',
    'Schema /schemas/web { schema: { properties: { supplier: { x-confman-encrypted: true } } } }',
    'Namespace /web { schema: /schemas/web, approvals: 0, roles: { publisher: [everyone] } }',
    'ConfigSet /web { entries: { pool: 5 } }',
  )
  await ben('POST', 'apply', documents, WAIT)
  await person.goTo('/config/web')
  await button(page, 'Edit pool').click()
  await field(page, 'Value of pool').fill('77')
  const masked = page.locator('textarea.covered')
  await t.notThrowsAsync(masked.waitFor({ state: 'detached' }), 'a number is not masked')
  await addKey(page, 'supplier', 'okapi')
  await field(page, 'Seal supplier').and(page.locator(':checked')).waitFor()
  const dialog = await person.clickAndConfirm('Apply')
  t.regex(dialog, /pool\s+5\s+77/)
  t.notRegex(dialog, /okapi/)
}

const reachesEveryKey: Scenario = async (t, { ben, person, page }) => {
  const set = Object.fromEntries(Array.from({ length: 1_100 }, (_, at) => [`k${1_000 + at}`, `old-${at}`]))
  await ben('PATCH', 'config/large/', { set }, WAIT)
  await person.goTo('/config/large')
  await field(page, 'New key').fill('k2050')
  await button(page, 'Add').click()
  await field(page, 'Value of k2050').fill('fresh')
  t.regex(await page.locator('.review .changes').first().innerText(), /old-1050[^]*fresh/)
  t.regex(await mainText(page), /Showing 1001 of 1100 keys[^]*k2050 already exists/)
  await field(page, 'Find a key').fill('k2099')
  await person.waitForText('old-1099')
  await inspect(t, person, 'large')
  await button(page, 'Discard changes').click()
}

const discardsEditsOfADeletedSet: Scenario = async (t, { ben, person, page }) => {
  await ben('PATCH', 'config/gone/', { set: { a: 1 } }, WAIT)
  await person.goTo('/config/gone')
  await button(page, 'Remove a').click()
  await page.getByRole('link', { name: 'Jobs', exact: true }).click()
  t.true((await ben('DELETE', 'config/gone/', undefined, WAIT)).status < 300)
  await button(page, 'Discard the edits of /gone').click()
  await page.getByRole('complementary', { name: 'Unsent changes' }).waitFor({ state: 'detached' })
}

const FILE = 'one\ntwo\nthree\nfour\n'

/** Declares a ConfigSet whose changes need an approval. */
async function declareShop(ben: ApiCall, path: string): Promise<void> {
  await ben('PATCH', `config${path}/`, { set: { file: FILE, limit: 1 } }, WAIT)
  const documents = manifests(
    `Schema ${path} { schema: { properties: { limit: { maximum: 50 } } } }`,
    `Namespace ${path} { schema: ${path}, approvals: 1, roles: { publisher: [everyone] } }`,
  )
  await ben('POST', 'apply', documents, WAIT)
}

/** Publishes a colleague's change without a review. */
async function publishAsBen(ben: ApiCall, path: string, set: object): Promise<void> {
  const { id } = (await ben('POST', 'requests', { changes: [{ path, set }] })).body
  await ben('POST', `requests/${id}/publish`, { breakGlass: 'an incident' })
}

async function requestLimit({ page }: InspectorUser, limit: string): Promise<void> {
  await button(page, 'Edit limit').click()
  await field(page, 'Value of limit').fill(limit)
  await button(page, 'Request').click()
}

const confirmButton = (page: Page) => page.getByRole('dialog').getByRole('button', { name: /^Request / })

const checksTheVersion: Scenario = async (t, { ben, person, page }) => {
  await declareShop(ben, '/moved')
  await person.goTo('/config/moved')
  await requestLimit(person, '2')
  await publishAsBen(ben, '/moved', { limit: 3 })
  await confirmButton(page).click()
  await person.waitForText('/moved is at version 2, not 1')
  t.is((await requestsAt(ben, '/moved')).length, 1)
  await button(page, 'Cancel').click()
  await button(page, 'Discard changes').click()
}

const leavesNoDraft: Scenario = async (t, { ben, person, page }) => {
  await declareShop(ben, '/invalid')
  await person.goTo('/config/invalid')
  await requestLimit(person, '99')
  await confirmButton(page).click()
  await page.getByRole('dialog').getByRole('alert').waitFor()
  t.deepEqual(await requestsAt(ben, '/invalid'), [])
  await button(page, 'Cancel').click()
  await button(page, 'Discard changes').click()
}

const requestsOnce: Scenario = async (t, { ben, person, page }) => {
  await declareShop(ben, '/once')
  await person.goTo('/config/once')
  await page.route('**/api/v1/requests', route => route.fetch().then(() => route.abort()), { times: 1 })
  await requestLimit(person, '2')
  await confirmButton(page).click()
  await page.getByRole('dialog').getByRole('alert').waitFor()
  await person.goTo('/config/once')
  await person.clickAndConfirm('Request')
  await page.waitForURL('**/requests/*')
  t.is((await requestsAt(ben, '/once')).length, 1)
}

const mergesAColleaguesLines: Scenario = async (t, { ben, person, page }) => {
  await declareShop(ben, '/lines')
  await person.goTo('/config/lines')
  await (await person.openEditor('file')).fill(FILE.replace('four', 'mine'))
  await addKey(page, 'password', 'zq-sample-1')
  await person.clickAndConfirm('Request')
  await page.waitForURL('**/requests/*')
  const id = page.url().split('/').at(-1)
  await publishAsBen(ben, '/lines', { file: FILE.replace('one', 'theirs') })
  await page.getByText('stale', { exact: true }).waitFor()
  t.regex((await ben('POST', `requests/${id}/submit`)).body.detail ?? '', /would revert .* file in \/lines/)
  await person.clickAndConfirm('Edit')
  await button(page, 'Merge').waitFor()
  await inspect(t, person, 'edit-request')
  await button(page, 'Merge').click()
  await person.clickAndConfirm('Update')
  await page.waitForURL(`**/requests/${id}`)
  const { review } = (await ben('GET', `requests/${id}`)).body
  await ben('POST', `requests/${id}/approve`, { review })
  await ben('POST', `requests/${id}/publish`)
  t.deepEqual(await stored(ben, '/lines/file'), ['theirs\ntwo\nthree\nmine\n', false])
  t.deepEqual(await stored(ben, '/lines/password'), ['zq-sample-1', true])
}

const keepsDecisions: Scenario = async (t, { ben, person, page }) => {
  await declareShop(ben, '/shop')
  await person.goTo('/config/shop')
  await button(page, 'Edit limit').click()
  await field(page, 'Value of limit').fill('49')
  await page.getByLabel('Message').fill('Sale')
  await person.clickAndConfirm('Request')
  await page.waitForURL('**/requests/*')
  const id = page.url().split('/').at(-1)
  await ben('POST', `requests/${id}/reject`, { reason: 'too high' })
  await person.waitForText('too high')
  await person.clickAndConfirm('Edit')
  await field(page, 'Value of limit').fill('23')
  await person.clickAndConfirm('Update')
  await page.waitForURL(`**/requests/${id}`)
  const { review } = (await ben('GET', `requests/${id}`)).body
  await ben('POST', `requests/${id}/approve`, { review, reason: 'load tested' })
  await ben('POST', `requests/${id}/publish`)
  await page.getByRole('link', { name: 'View job' }).waitFor()
  await page.locator('.changes', { hasText: /limit.*1.*23/s }).waitFor()
  t.regex(await mainText(page), /rejected\s+key\/admin.*too high.*approved\s+key\/admin.*load tested/s)
  await inspect(t, person, 'closed-request')
}

const editsADraft: Scenario = async (t, { ana, ben, person, page }) => {
  await declareShop(ben, '/draft')
  const body = { changes: [{ path: '/draft', set: { limit: 7 } }] }
  const { id, state } = (await ana('POST', 'requests', body)).body
  t.is(state, 'draft')
  await person.goTo(`/requests/${id}`)
  t.is(await button(page, 'Edit').count(), 1, 'a draft can be edited')
  await person.clickAndConfirm('Edit')
  await field(page, 'Value of limit').fill('8')
  await person.clickAndConfirm('Update')
  await page.waitForURL(`**/requests/${id}`)
  t.like(await requestsAt(ben, '/draft'), [{ id, changes: [{ set: { limit: 8 } }] }])
}

const auditsRequestsByPath: Scenario = async (t, { ana, ben, person, page }) => {
  await declareShop(ben, '/audited')
  const changes = [{ path: '/audited', set: { limit: 37 } }]
  const { id, review } = (await ben('POST', 'requests', { title: 'More', changes, submit: true })).body
  await ana('POST', `requests/${id}/approve`, { review })
  for (const step of ['reject', 'withdraw']) await ben('POST', `requests/${id}/${step}`)
  await person.goTo('/audit?resource=/audited')
  for (const step of ['create', 'approve', 'reject']) {
    const rows = await page.getByRole('row', { name: `request.${step}` }).allInnerTexts()
    t.regex(rows.join(), /More.*\/audited/s, step)
  }
  t.is(await page.locator('main a[href^="/actors/"]').count(), 0)
  await inspect(t, person, 'audit')
  await page.getByRole('link', { name: 'More' }).first().click()
  await page.locator('.changes', { hasText: /limit.*1.*37/s }).waitFor()
}

testInBrowser('an edit is sealed, stored and requested as the user saw it', (t, chromium) =>
  runScenarios(t, chromium, { adminOf: ['/mail', '/typed', '/large', '/gone'] }, [
    sealsAnyValue,
    storesTextAsTyped,
    keepsSecretsOutOfAManifest,
    readsASchemaOfAnotherTeam,
    reachesEveryKey,
    discardsEditsOfADeletedSet,
    checksTheVersion,
    leavesNoDraft,
    requestsOnce,
    mergesAColleaguesLines,
    keepsDecisions,
    editsADraft,
    auditsRequestsByPath,
  ]),
)
