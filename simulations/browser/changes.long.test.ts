import type { HistoryView, Page } from '../../runtime/core/contract/views.ts'
import { manifests } from '../kit/central.test.kit.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { testWith } from '../kit/test-with.test.kit.ts'
import { type Scenario, runScenarios } from './run-scenarios.test.kit.ts'

const testInBrowser = testWith('chromium')

const collapsesUnchangedLines: Scenario = async (t, { ben, person, page }) => {
  const hosts = Array.from({ length: 40 }, (_, at) => `host-${at}`)
  const file = (port: number): string => ['password: hunter2-abc', ...hosts, `port: ${port}`].join('\n')
  await ben(
    'POST',
    'apply',
    manifests(`ConfigSet /folded ${JSON.stringify({ entries: { hosts, file: file(1) } })}`),
  )
  await ben('PATCH', 'config/folded/', { set: { hosts: hosts.with(20, 'other'), file: file(2) } })
  await person.goTo('/config/folded')
  const newest = page.locator('.history > li').first()
  t.notRegex(await newest.innerText(), /"host-5"/)
  await newest.getByRole('button', { name: 'Show 18 unchanged lines' }).click()
  t.regex(await newest.innerText(), /"host-5"[^]*-\s+"host-20"\n\+\s+"other"/)
  await newest.getByText('38 unchanged lines', { exact: true }).waitFor()
  t.notRegex(await page.content(), /hunter2/)
  t.deepEqual(await person.accessibilityViolations(), [])
}

const keepsWhatWasTyped: Scenario = async (t, { ben, person, page }) => {
  await ben('POST', 'apply', manifests('ConfigSet /kept { entries: { limit: 1, password: abcdef } }'))
  await person.goTo('/config/kept')
  for (const [key, text] of Object.entries({ limit: '250', password: 'hunter2-abc' })) {
    await page.getByRole('button', { name: `Edit ${key}` }).click()
    await page.getByLabel(`Value of ${key}`, { exact: true }).fill(text)
  }
  await page.getByRole('link', { name: 'Config', exact: true }).click()
  await person.waitForText(/^unsent changes$/)
  await page.getByRole('link', { name: '/kept', exact: true }).click()
  t.is(await page.getByLabel('Value of password', { exact: true }).inputValue(), 'hunter2-abc')

  // Read the storage from a same-origin page that is not the inspector.
  await page.goto(`${person.url}/health`)
  const stored = await page.evaluate<string>('JSON.stringify([{ ...sessionStorage }, { ...localStorage }])')
  t.regex(stored, /250/)
  t.notRegex(stored, /hunter2|abcdef/)
  await person.goTo('/')
  await person.waitForText('The reload discarded your edit of password')
  await person.goTo('/config/kept')
  t.is(await page.getByLabel('Value of limit').inputValue(), '250')
  await person.waitForText('Your edit of password was discarded')
  await page.getByLabel('Message').fill('for the sale – 50 %')
  await person.clickAndConfirm('Apply')
  await person.goTo('/jobs')
  const row = page.getByRole('row', { name: /\/kept: set limit/ })
  t.regex(await row.innerText(), /^for the sale – 50 % \(\/kept: set limit\)\s+key\/ana[^]*\d+[sm] ago/)
  t.regex((await row.locator('time').getAttribute('title')) ?? '', /\d{4}.*\d\d:\d\d:\d\d/)
}

const showsWhoChangedAValue: Scenario = async (t, { ben, person, page }) => {
  for (let at = 0; at < 22; at++) await ben('PUT', 'config/kept/other', { value: at })
  await person.goTo('/config/kept')
  await page.getByRole('link', { name: 'History of limit' }).click()
  const newest = page.getByRole('region', { name: 'History of limit' }).getByRole('listitem').first()
  t.regex(await newest.innerText(), /Version 2 by key\/ana[^]*job\s+for the sale – 50 %[^]*1\s+250/)
  t.deepEqual(await person.accessibilityViolations(), [])
  await ben('DELETE', 'config/kept/limit')
  await ben('PUT', 'config/kept/other', { value: 'between' })
  await ben('PUT', 'config/kept/limit', { value: 250 })
  const { items } = (await ben('GET', 'history/kept?key=limit')).body as Page<HistoryView>
  const told = items.map(({ version, changes = [] }) => `${version} ${changes.map(({ op }) => op).join()}`)
  t.deepEqual(told, ['27 added', '25 removed', '2 changed', '1 added'])
}

const showsWhatRan: Scenario = async (t, { ben, person, page }) => {
  const group = 'Group ran { sets: [/ran], policy: eventual }'
  await ben('POST', 'apply', manifests('ConfigSet /ran { entries: { colour: blue } }', group), {
    prefer: 'wait=30',
  })
  const time = Math.ceil(Date.now() / 1_000) * 1_000
  await pollUntil('that second is over', async () => Date.now() > time + 1)
  await ben('PUT', 'config/ran/colour', { value: 'green' }, { prefer: 'wait=30' })
  await person.goTo('/audit/ran?group=ran')
  await page.getByRole('button', { name: 'Show' }).click()
  await person.waitForText('the oldest retained record')
  const local = new Date(time - new Date(time).getTimezoneOffset() * 60_000).toISOString().slice(0, 19)
  await page.getByLabel(/^Time \(/).fill(local.replace(/:00$/, ''))
  await page.getByRole('button', { name: 'Show' }).click()
  await person.waitForText('ran ran revision 1')
  await page.reload()
  await page.getByRole('row', { name: 'colour blue' }).waitFor()
  t.deepEqual(await person.accessibilityViolations(), [])
}

testInBrowser('the inspector shows what changed, who changed it, and what ran before', (t, chromium) =>
  runScenarios(t, chromium, { adminOf: ['/folded', '/kept', '/ran'] }, [
    collapsesUnchangedLines,
    keepsWhatWasTyped,
    showsWhoChangedAValue,
    showsWhatRan,
  ]),
)
