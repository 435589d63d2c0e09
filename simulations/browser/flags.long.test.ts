import type { Locator } from 'playwright-core'
import { flagEntry, splitEntry } from '../../runtime/core/manifest/flags/flag.test.kit.ts'
import { CrashCluster, manifest } from '../crash/crash-cluster.ts'
import { manifests } from '../kit/central.test.kit.ts'
import { testWith } from '../kit/test-with.test.kit.ts'
import { InspectorUser, openBrowser } from './browse.ts'
import { runScenarios, type Scenario } from './run-scenarios.test.kit.ts'

const testInBrowser = testWith('chromium')

testInBrowser('the controls of a flag prepare a change, and leave its rules intact', async (t, chromium) => {
  t.timeout(5 * 60_000)
  const cluster = await CrashCluster.start(t, { groups: [], nodes: 0 })
  const { control } = cluster
  const apply = (body: string) => control.run({ method: 'POST', path: '/api/v1/apply', body })
  const targeting = { if: [{ ends_with: [{ var: 'email' }, '@example.com'] }, 'on'] }
  const entries = { checkout: splitEntry(10), banner: flagEntry(), staff: flagEntry({ targeting }), limit: 1 }
  await apply(manifest('ConfigSet', { path: '/shop' }, { entries }))
  const person = await InspectorUser.signIn(await openBrowser(t, chromium), cluster)
  const { page } = person
  const percent = page.getByLabel('Percentage for on: checkout')

  await person.goTo('/config/shop')
  t.regex(await page.getByRole('region', { name: 'Targeting of staff' }).innerText(), /ends_with/)
  t.is(await page.getByRole('spinbutton').count(), 1)
  await percent.fill('500')
  await person.waitForText('expected 0 to 100')
  await percent.fill('')
  await percent.pressSequentially('50')
  await page.getByRole('switch', { name: 'On for everyone: banner' }).press('Space')
  await page.getByRole('switch', { name: 'Enabled: staff' }).uncheck()
  await person.waitForText('use the default in their code')
  t.regex(
    await page.locator('.review').innerText(),
    /checkout\.split\s*"?on 10%, off 90%"?\s*"?on 50%, off 50%/,
  )
  for (const colorScheme of ['dark', 'light'] as const) {
    await page.emulateMedia({ colorScheme })
    t.deepEqual(await person.accessibilityViolations(), [], colorScheme)
  }
  await person.clickAndConfirm('Apply')
  await page.locator('.review').waitFor({ state: 'detached' })
  const stored = await control.all<{ key: string; value: unknown }>('/api/v1/config/shop/')
  t.deepEqual(Object.fromEntries(stored.map(({ key, value }) => [key, value])), {
    checkout: splitEntry(50),
    banner: flagEntry({ defaultVariant: 'on' }),
    staff: flagEntry({ targeting, state: 'DISABLED' }),
    limit: 1,
  })

  await apply(manifest('Namespace', { path: '/shop' }, { approvals: 1 }))
  await person.goTo('/config/shop')
  await percent.fill('75')
  const editor = await person.openEditor('checkout')
  t.deepEqual(JSON.parse(await editor.innerText()), splitEntry(75))
  await person.clickAndConfirm('Request')
  await page.waitForURL(/\/requests\//)
  await person.waitForText('on 75%, off 25%')
  t.deepEqual(person.pageErrors, [])
})

const turnsOffLateFlags: Scenario = async (t, { ben, person, page }) => {
  const on = flagEntry({ defaultVariant: 'on' })
  const plain = Object.fromEntries(Array.from({ length: 1_000 }, (_, at) => [`k${at}`, at]))
  const documents = manifests(
    `ConfigSet /large ${JSON.stringify({ entries: { ...plain, search: on, wrap: on } })}`,
    'Group large { sets: [/large], policy: eventual }',
  )
  await ben('POST', 'apply', documents, { prefer: 'wait=30' })
  const dialog = page.getByRole('dialog')
  const turnOff = async (row: Locator, name: string): Promise<void> => {
    await row.filter({ hasText: name }).getByRole('button', { name: 'Turn off now' }).click()
    await dialog.getByLabel('Reason').fill('incident')
    await dialog.getByText('Loading…').waitFor({ state: 'detached' })
    t.notRegex(await dialog.innerText(), /has no variant/)
    await dialog.getByRole('button', { name: /^Turn off/, disabled: false }).click()
    await page.locator('.heading').getByText('succeeded').waitFor()
  }
  const running = async () => (await ben('GET', 'groups/large/effective')).body.entries

  await person.goTo('/flags')
  await turnOff(page.getByRole('row'), 'wrap')
  t.deepEqual(await running(), { ...plain, search: on, wrap: flagEntry() })
  await person.goTo('/config/large')
  await page.getByLabel('Find a key').fill('search')
  await turnOff(page.locator('.entries > li'), 'search')
  t.deepEqual(await running(), { ...plain, search: flagEntry(), wrap: flagEntry() })
}

testInBrowser('the kill switch reaches a flag after the first 1,000 keys', (t, chromium) =>
  runScenarios(t, chromium, { adminOf: ['/large'] }, [turnsOffLateFlags]),
)
