import { manifests } from '../kit/central.test.kit.ts'
import { testWith } from '../kit/test-with.test.kit.ts'
import { type Scenario, runScenarios } from './run-scenarios.test.kit.ts'

const confirmsASimilarKey: Scenario = async (t, { ben, person, page }) => {
  const shop = manifests('ConfigSet /shop { entries: { checkout: true } }', 'Group shop { sets: [/shop] }')
  await ben('POST', 'apply', shop, { prefer: 'wait=60' })
  await person.goTo('/config/shop')
  await page.getByLabel('New key').fill('checkout2')
  await page.getByRole('button', { name: 'Add', exact: true }).click()
  await page.getByLabel('Value of checkout2').fill('false')
  await page.getByRole('checkbox', { name: 'Urgent' }).check()
  await page.getByLabel('Message').fill('incident')
  const dialog = page.getByRole('dialog')
  const confirm = (disabled: boolean) => dialog.getByRole('button', { name: /^Apply /, disabled })
  // The second round shows that a closed dialog forgets the confirmation.
  for (const isLast of [false, true]) {
    await page.getByRole('button', { name: 'Apply', exact: true }).click()
    await person.waitForText('did you mean checkout?')
    await confirm(true).waitFor()
    await dialog.getByLabel('This change is intended').check()
    await confirm(false).waitFor()
    await (isLast ? confirm(false).click() : page.keyboard.press('Escape'))
    await dialog.waitFor({ state: 'detached' })
  }
  t.is((await ben('GET', 'config/shop/checkout2')).body.value, false)
}

testWith('chromium')('an urgent change that looks misspelled needs a confirmation', (t, chromium) =>
  runScenarios(t, chromium, { adminOf: ['/shop'] }, [confirmsASimilarKey]),
)
