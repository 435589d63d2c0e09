import { flagEntry, splitEntry } from '../../runtime/core/manifest/flags/flag.test.kit.ts'
import { CrashCluster, manifest } from '../crash/crash-cluster.ts'
import { testWith } from '../kit/test-with.test.kit.ts'
import { InspectorUser, openBrowser } from './browse.ts'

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
