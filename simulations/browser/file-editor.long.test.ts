import type { Page, Route } from 'playwright-core'
import { manifests } from '../kit/central.test.kit.ts'
import { testWith } from '../kit/test-with.test.kit.ts'
import { type Scenario, runScenarios } from './run-scenarios.test.kit.ts'

const testInBrowser = testWith('chromium')
const click = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).click()

const keepsTypingDuringTheLoad: Scenario = async (t, { ben, person, page }) => {
  const bundle = '**/assets/code-editor-*.js'
  for (const outcome of ['abort', 'continue'] as const) {
    await ben('PUT', `config/${outcome}/hosts`, { value: 'a\r\nb' })
    const requested = new Promise<Route>(resolve => void page.route(bundle, resolve))
    await person.goTo(`/config/${outcome}`)
    await click(page, 'Edit hosts')
    await page.keyboard.press('1')
    await (await requested)[outcome]()
    await person.waitForText(outcome === 'abort' ? 'The editor did not load' : 'Tab indents')
    await page.keyboard.press('2')
    await person.clickAndConfirm('Apply')
    t.is((await ben('GET', `config/${outcome}/hosts`)).body.value, '12a\r\nb')
  }
}

/** The group gets a new revision, although the edited ConfigSet keeps its version. */
const refreshesTheEffect: Scenario = async (_, { ben, person, page }) => {
  const sets = ['low', 'high'].map(name => `ConfigSet /${name} { entries: { ${name}: 1 } }`)
  await ben('POST', 'apply', manifests(...sets, 'Group web { sets: [/low, /high], policy: eventual }'))
  await person.goTo('/config/low')
  await click(page, 'Edit low')
  await page.getByLabel('Value of low').fill('2')
  await page.getByRole('heading', { name: 'web', exact: true }).waitFor()
  await ben('PUT', 'config/high/low', { value: 3 })
  await person.waitForText('This change has no effect')
}

testInBrowser('an edit survives a slow or failed load, and its effect stays current', (t, chromium) =>
  runScenarios(t, chromium, { adminOf: ['/abort', '/continue', '/low', '/high'] }, [
    keepsTypingDuringTheLoad,
    refreshesTheEffect,
  ]),
)
