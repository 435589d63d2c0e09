import { testWith } from '../kit/test-with.test.kit.ts'
import { openBrowser, InspectorUser } from './browse.ts'
import { REJECTION_REASON, startFleet } from './fleet.ts'

const testInBrowser = testWith('chromium')

testInBrowser('a stale confirmation dialog does not promote a later wave', async (t, chromium) => {
  const fleet = await startFleet(t, { nodes: 12, stepMs: 20, policy: { bake: '1s' } })
  await fleet.change(250)
  const person = await InspectorUser.signIn(await openBrowser(t, chromium), fleet)
  // The page closes the dialog when it learns of the next wave, so freeze that list. The reload ends any request that
  // was sent before the freeze.
  const json = await fleet.request('GET', 'needs')
  await person.page.route('**/api/v1/needs*', route => route.fulfill({ json }))
  await person.goTo('/')
  await person.page.getByRole('button', { name: 'Promote', exact: true }).click()
  await person.waitForText('It has reached up to 1 node')
  const { rollout } = await fleet.promote()
  await person.page
    .getByRole('dialog')
    .getByRole('button', { name: /^Promote / })
    .click()
  await person.waitForText(/cannot promote wave 1: .* is at wave 2/)
  t.like(await fleet.request('GET', 'groups/checkout'), { rollout: { wave: rollout?.wave } })
})

testInBrowser(
  'the rollout timeline shows progress, and a red cell shows the reason for a rejection',
  async (t, chromium) => {
    t.timeout(5 * 60_000)
    const fleet = await startFleet(t, {
      nodes: 600,
      stepMs: 20,
      refuses: turn => turn === 7,
      policy: { bake: '1s' },
    })
    const { rollout } = await fleet.change(250)
    const person = await InspectorUser.signIn(await openBrowser(t, chromium), fleet)
    const { page } = person

    // The page prompts for promotion, and the timeline reflects the decision.
    await person.goTo('/groups/checkout')
    await page.getByRole('heading', { name: 'Revision 2 is waiting for promotion' }).waitFor()
    const top = page.locator('.rollout-now')
    const diffFirst =
      /rate-limit\s*100\s*250.*By key\/ana.*untested.*Waiting for promotion at 1 of 600 nodes/s
    await top.filter({ hasText: diffFirst }).waitFor()
    const wave = page.getByRole('group', { name: 'Wave 2: 10%' })
    await wave.getByText('planned').waitFor()
    await person.clickAndConfirm('Promote')
    await wave.getByText('58 applied').waitFor()
    await wave.getByText('1 rejected').waitFor()
    const [refusing = ''] = fleet.refusing
    t.is(await wave.getByRole('button').count(), 1, 'of a large wave only the node in trouble stays single')
    await page.getByRole('listitem').filter({ hasText: 'ana promoted the rollout' }).waitFor()
    for (const colorScheme of ['light', 'dark'] as const) {
      await page.emulateMedia({ colorScheme })
      t.deepEqual(await person.accessibilityViolations(), [])
    }

    // A failing node is the first cell in its section.
    await person.goTo('/nodes')
    await page.getByLabel('Group by').selectOption('tier')
    t.regex(page.url(), /by=tier/)
    const part = page.getByRole('group', { name: /^(core|edge)$/ }).filter({ hasText: refusing })
    await part.locator('.map-cells svg').click({ position: { x: 4, y: 4 } })
    const why = page.getByRole('region', { name: `Node ${refusing}` })
    await why.getByText('This node rejected revision 2').waitFor()
    await why.filter({ hasText: /rate-limit\s*100\s*250/ }).waitFor()
    t.regex(await why.innerText(), new RegExp(`billing.*${REJECTION_REASON}`, 's'))
    t.deepEqual(await person.accessibilityViolations(), [])
    await page.keyboard.press('Escape')
    await why.waitFor({ state: 'detached' })

    // Repeat with only the keyboard. Focus must return to the element that opened the panel.
    const name = part.getByRole('button', { name: refusing })
    await name.press('Enter')
    await why.getByText(REJECTION_REASON).waitFor()
    await page.keyboard.press('Escape')
    await name.and(page.locator(':focus')).waitFor()

    // The job page still shows the timeline after the rollback.
    await fleet.request('POST', 'groups/checkout/rollback', {})
    await person.goTo(`/jobs/${rollout?.job}`)
    await page.getByRole('listitem').filter({ hasText: 'rolled back the revision' }).first().waitFor()
    await wave.getByRole('button', { name: refusing }).click()
    await why.getByText('This node rejected revision 2').waitFor()

    // The diff shows the key of a changed sealed value, but not the value.
    await fleet.request('PUT', 'config/shop/checkout/supplier', { value: 'okapi-and-sons', seal: true })
    await person.goTo(`/nodes?node=${refusing}`)
    await why.filter({ hasText: /supplier.*sealed/s }).waitFor()
    t.notRegex(await page.content(), /okapi/)
    t.deepEqual(person.pageErrors, [])
  },
)
