import { startUpgrades } from '../end-to-end/upgrades.test.kit.ts'
import { testWith } from '../kit/test-with.test.kit.ts'
import { openBrowser, InspectorUser } from './browse.ts'

const testInBrowser = testWith('chromium')

testInBrowser(
  "the owner follows an upgrade on the offer's page, promotes it, and rolls it back",
  async (t, chromium) => {
    const policy = { waves: ['100%'], bake: '1s', promote: 'manual' }
    const { url, key, release } = await startUpgrades(t, policy, ['first', 'other'])
    const person = await InspectorUser.signIn(await openBrowser(t, chromium), {
      control: { url, apiKey: key },
    })
    person.page.setDefaultTimeout(120_000)
    await person.goTo('/catalog/db')
    await release(2)
    await person.waitForText('wave 1 of 2 is complete')
    await person.waitForText('waiting for its wave')
    t.deepEqual(await person.accessibilityViolations(), [])
    await person.clickAndConfirm('Promote')
    await person.waitForText('2 upgraded')
    await person.clickAndConfirm('Roll back')
    await person.waitForText('2 rolled-back')
  },
)
