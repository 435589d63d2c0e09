import type { Page } from 'playwright-core'
import { testWith } from '../kit/test-with.test.kit.ts'
import { type Scenario, runScenarios } from './run-scenarios.test.kit.ts'

const testInBrowser = testWith('chromium')
const click = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).click()

async function press(page: Page, ...keys: readonly string[]): Promise<void> {
  for (const key of keys) await page.keyboard.press(key)
}

const LINES = Array.from({ length: 299 }, (_, at) => `r${at + 1}:${at % 7 === 0 ? '\n' : '\r\n'}`)
/** 300 lines with a byte order mark, mixed line ends and no final newline. */
const ROUTES = `\uFEFF${LINES.join('')}end:`

const editsAndMergesAFile: Scenario = async (t, { ben, person, page }) => {
  const blocked: string[] = []
  page.on('console', one => void (/Content.Security.Policy/.test(one.text()) && blocked.push(one.text())))
  await ben('PUT', 'config/files/routes.yaml', { value: ROUTES })
  await person.goTo('/config/files')
  await person.openEditor('routes.yaml')
  await press(page, 'Control+f')
  await page.keyboard.type('r28:')
  await press(page, 'Enter', 'Escape', 'End', 'Enter', 'Shift+Tab', 'Tab')
  // Outside a field, these keys are shortcuts.
  await page.keyboard.type('uri: /go?f')
  await page.locator('.cm-lineNumbers .cm-activeLineGutter').getByText('29').waitFor()

  // The keyboard leaves the editor and presses Discard.
  await press(page, 'Shift+Home', 'Escape', 'Tab', 'Space')
  await person.waitForText('You discarded your edit of routes.yaml')
  await press(page, 'Control+z')
  await click(page, 'Discard changes')
  await page.reload()
  await click(page, 'Restore edit')

  await ben('PUT', 'config/files/routes.yaml', { value: ROUTES.replace('r29:', 'new:\nr29:') })
  await person.waitForText('cannot be merged')
  const theirs = ROUTES.replace('r208:', 'r208: ben')
  await ben('PUT', 'config/files/routes.yaml', { value: theirs })
  await click(page, 'Merge')
  // Neither Ctrl-Z nor further typing reverts the other user's line.
  await page.getByLabel('Value of routes.yaml').focus()
  await press(page, 'Control+z', 'Control+Home', 'x')
  t.notRegex(await person.clickAndConfirm('Apply'), /YAML/)
  t.is(
    (await ben('GET', 'config/files/routes.yaml')).body.value,
    theirs.replace('r1:', 'xr1:').replace('r28:', 'r28:\r\n  uri: /go?f'),
  )
  t.deepEqual(blocked, [])
}

const warnsAndMasks: Scenario = async (t, { ben, person, page }) => {
  await ben('PUT', 'config/broken/app.yaml', { value: 'a:\n\tb: 1\n' })
  await person.goTo('/config/broken')
  const editor = await person.openEditor('app.yaml')
  await person.waitForText('Invalid YAML in line 2: Tabs')
  await press(page, 'Control+f')
  await page.emulateMedia({ colorScheme: 'dark' })
  t.deepEqual(await person.accessibilityViolations(['color-contrast', 'aria-input-field-name']), [])
  await press(page, 'Escape', 'Control+End')
  await page.keyboard.type('token: abcd')
  await press(page, 'Backspace')
  await page.locator('.covered').getByLabel('Value of app.yaml').waitFor()
  t.notRegex(await editor.innerText(), /abc/)
  // A reload would discard the secret.
  await Promise.all([
    page.waitForEvent('dialog').then(one => one.dismiss()),
    page.evaluate('location.reload()'),
  ])
  t.regex(await person.clickAndConfirm('Apply'), /app.yaml: Invalid YAML in line 2/)
  t.is((await ben('GET', 'config/broken/app.yaml')).body.value, 'a:\n\tb: 1\ntoken: abc')
}

const reviewsACutFile: Scenario = async (t, { ben, person, page }) => {
  const value = `[\n${'"host",\n'.repeat(4_117)}"host"\n]\n`
  const warnings = [
    '/edge: blocklist.json shrinks from 4,120 lines to 1',
    '/edge: blocklist.json no longer parses as JSON, because of an error in line 1',
  ]
  await ben('PUT', 'config/edge/blocklist.json', { value })
  const changes = [{ path: '/edge', set: { 'blocklist.json': '"host",' } }]
  const { body } = await ben('POST', 'requests?allowJump=blocklist.json', { changes, submit: true })
  await person.goTo(`/requests/${body.id}`)
  for (const warning of warnings) await person.waitForText(warning)

  await person.goTo('/config/edge')
  await person.openEditor('blocklist.json')
  await press(page, 'Control+a')
  await page.keyboard.type('host')
  await page.getByLabel('Allow the jump').check()
  for (const warning of warnings) await person.waitForText(warning)
  t.regex(await person.clickAndConfirm('Apply'), /shrinks from 4,120 lines to 1/)
}

testInBrowser('the file editor loses no edit, and changes only what the user typed', (t, chromium) =>
  runScenarios(t, chromium, { adminOf: ['/files', '/broken', '/edge'] }, [
    editsAndMergesAFile,
    warnsAndMasks,
  ]),
)

testInBrowser('the reviews of a request and of an edit warn about a file that was cut off', (t, chromium) =>
  runScenarios(t, chromium, { adminOf: ['/files', '/broken', '/edge'] }, [reviewsACutFile]),
)
