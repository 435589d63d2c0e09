import type { ExecutionContext } from 'ava'
import type { EffectiveView, GroupView, JobView } from '../../runtime/core/contract/views.ts'
import { flagEntry } from '../../runtime/core/manifest/flags/flag.test.kit.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { testWith } from '../kit/test-with.test.kit.ts'
import { InspectorUser, openBrowser } from './browse.ts'
import { type FleetOptions, startFleet } from './fleet.ts'

const testInBrowser = testWith('chromium')

/** An ordinary change stops after its first wave here, so only an undo or an urgent change commits automatically. */
async function startShop(t: ExecutionContext, chromium: string, options: Partial<FleetOptions> = {}) {
  t.timeout(3 * 60_000)
  const fleet = await startFleet(t, { nodes: 3, policy: { waves: [1, '100%'], bake: '1s' }, ...options })
  const person = await InspectorUser.signIn(await openBrowser(t, chromium), fleet)
  const commit = async (set: object): Promise<string> => {
    const { id } = await fleet.request<JobView>('PATCH', 'config/shop/checkout/', { set })
    await pollUntil('the change is committed', async () => {
      const { rollout, committed } = await fleet.request<GroupView>('GET', 'groups/checkout')
      if (rollout?.needsPerson === true) await fleet.promote()
      return committed?.job === id
    })
    return id
  }
  const values = async () => (await fleet.request<EffectiveView>('GET', 'groups/checkout/effective')).entries
  const succeeds = () => person.page.locator('.heading').getByText('succeeded').waitFor()
  return { fleet, person, page: person.page, commit, values, succeeds }
}

testInBrowser('Undo previews a job, passes a freeze, and links to a conflicting job', async (t, chromium) => {
  const { fleet, person, page, commit, values, succeeds } = await startShop(t, chromium)
  const bad = await commit({ 'rate-limit': 3 })
  const other = await commit({ currency: 'USD' })
  const later = await commit({ currency: 'CHF' })
  await fleet.requestAsRoot('POST', 'freeze')

  await person.goTo(`/jobs/${other}`)
  await page.getByRole('button', { name: 'Undo', exact: true }).click()
  const link = page.getByRole('dialog').getByRole('link', { name: 'View the conflicting job' })
  t.is(await link.getAttribute('href'), `/jobs/${later}`)
  t.true(await page.getByRole('button', { name: 'Undo this change' }).isDisabled())
  t.deepEqual(await person.accessibilityViolations(), [])
  await link.click()
  await page.locator('.heading').getByText(`job ${later}`).waitFor()
  t.is(await page.getByRole('dialog').count(), 0)

  await person.goTo(`/jobs/${bad}`)
  const preview = await person.clickAndConfirm('Undo')
  t.regex(preview, new RegExp(`checkout[^]*rate-limit\\s*3\\s*100[^]*konor job undo ${bad}`))
  t.notRegex(preview, /currency/)
  await person.waitForText(`Undoes job ${bad}`)
  await succeeds()
  t.deepEqual(await values(), { 'rate-limit': 100, currency: 'CHF' })
  await page.getByRole('link', { name: bad }).first().click()
  await person.waitForText('Undone by job')
  t.deepEqual(person.pageErrors, [])
})

testInBrowser('Restore previews a version, and rejects an unseen newer one', async (t, chromium) => {
  const { person, page, commit, values, succeeds } = await startShop(t, chromium)
  await commit({ 'rate-limit': 3 })
  await person.goTo('/config/shop/checkout')
  const dialog = page.getByRole('dialog')
  const confirm = dialog.getByRole('button', { name: 'Restore version 1', disabled: false })
  const open = async (): Promise<string> => {
    await page.getByRole('button', { name: 'Restore', exact: true }).last().click()
    await confirm.waitFor()
    return dialog.innerText()
  }
  t.regex(await open(), /checkout\n[^]*rate-limit\s*3\s*100/)
  await commit({ currency: 'USD' })
  await confirm.click()
  await dialog.getByRole('alert').waitFor()

  await person.goTo('/config/shop/checkout')
  t.regex(await open(), /currency\s*"?USD"?\s*"?EUR/)
  await confirm.click()
  await succeeds()
  t.deepEqual(await values(), { 'rate-limit': 100, currency: 'EUR' })
  t.deepEqual(person.pageErrors, [])
})

testInBrowser('an urgent switch of a flag needs a message, and skips the waves', async (t, chromium) => {
  const { person, page, commit, values, succeeds } = await startShop(t, chromium)
  await commit({ banner: flagEntry({ defaultVariant: 'on' }) })
  await person.goTo('/config/shop/checkout')
  await page.getByRole('switch', { name: 'On for everyone: banner' }).uncheck()
  await page.getByRole('checkbox', { name: 'Urgent' }).check()
  await page.getByRole('button', { name: 'Apply' }).press('Enter')
  await person.waitForText('Unavailable: an urgent change needs a message')
  await page.getByLabel('Message').fill('incident')
  t.deepEqual(await person.accessibilityViolations(), [])
  t.regex(await person.clickAndConfirm('Apply'), /checkout\n[^]*banner[^]*--urgent --message incident/)

  await person.goTo('/jobs')
  await page
    .getByRole('row', { name: /urgent/ })
    .getByRole('link')
    .first()
    .click()
  await succeeds()
  t.deepEqual((await values())['banner'], flagEntry({ defaultVariant: 'off' }))
  await person.goTo('/audit')
  await page.getByRole('row', { name: /config\.change urgent/ }).waitFor()
  t.deepEqual(person.pageErrors, [])
})

testInBrowser(
  'after an automatic rollback, Restore warns and the overview offers Undo',
  async (t, chromium) => {
    let isRefusing = false
    const { fleet, person, page, commit, succeeds } = await startShop(t, chromium, {
      refuses: () => isRefusing,
    })
    await commit({ currency: 'USD' })
    isRefusing = true
    const { rolledBack } = await fleet.change(0)
    await person.goTo('/groups/checkout?from=1')
    await page.getByRole('button', { name: 'Restore revision 1', exact: true }).click()
    t.regex(
      await page.getByRole('dialog').getByRole('alert').innerText(),
      new RegExp(`konor job undo ${rolledBack?.job}`),
    )

    await person.goTo('/')
    t.regex(
      await person.clickAndConfirm('Undo'),
      /No committed values change in any group[^]*rate-limit\s*0\s*100/,
    )
    await succeeds()
    t.like(await fleet.request('GET', 'config/shop/checkout/rate-limit'), { value: 100 })
    t.deepEqual(person.pageErrors, [])
  },
)

testInBrowser(
  'the overview offers to undo the job after which a group began to fail',
  async (t, chromium) => {
    const { fleet, person, page, commit, values, succeeds } = await startShop(t, chromium)
    const bad = await commit({ 'rate-limit': 3 })
    await fleet.crashLoop()
    await commit({ currency: 'USD' })
    await person.goTo('/')
    await page.getByRole('heading', { name: 'checkout is failing' }).waitFor()
    t.is(await page.locator('.need').count(), 1)
    t.regex(await person.clickAndConfirm('Undo'), new RegExp(`konor job undo ${bad}`))
    await succeeds()
    t.deepEqual(await values(), { 'rate-limit': 100, currency: 'USD' })
  },
)
