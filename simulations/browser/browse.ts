import { existsSync, readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { type Browser, type BrowserContext, chromium, type Locator, type Page } from 'playwright-core'
import type { CrashCluster } from '../crash/crash-cluster.ts'
import type { TeardownContext } from '../kit/teardown-context.test.kit.ts'

const AXE = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8')

/** A user of a cluster's inspector, with a separate context in a real browser. */
export class InspectorUser {
  readonly context: BrowserContext
  readonly page: Page
  readonly url: string
  /** Uncaught page errors. */
  readonly pageErrors: string[] = []

  private constructor(context: BrowserContext, page: Page, url: string) {
    this.context = context
    this.page = page
    this.url = url
    page.on('pageerror', error => this.pageErrors.push(error.message))
  }

  static async signIn(
    browser: Browser,
    { control }: { readonly control: Pick<CrashCluster['control'], 'url' | 'apiKey'> },
    apiKey?: string,
  ): Promise<InspectorUser> {
    const context = await browser.newContext({ viewport: { width: 1440, height: 900 } })
    const person = new InspectorUser(context, await context.newPage(), control.url)
    await person.goTo('/')
    await person.page.getByLabel('API key').fill(apiKey ?? control.apiKey())
    await person.page.getByRole('button', { name: 'Sign in' }).click()
    await person.page.getByRole('heading', { name: 'Overview' }).waitFor()
    return person
  }

  async goTo(path: string): Promise<void> {
    await this.page.goto(`${this.url}${path}`)
    await this.page.locator('h1').waitFor()
    // Wait until all requests have loaded.
    const asking = this.page.getByText('Loading…')
    while ((await asking.count()) > 0) await asking.first().waitFor({ state: 'detached' })
  }

  /** Clicks a button and confirms its dialog. Returns the dialog's text. */
  async clickAndConfirm(label: string): Promise<string> {
    await this.page.getByRole('button', { name: label, exact: true }).click()
    const dialog = this.page.getByRole('dialog')
    // Some dialogs first request a preview from central.
    const agree = dialog.getByRole('button', { name: new RegExp(`^${label} `), disabled: false })
    await agree.waitFor()
    const text = await dialog.innerText()
    await agree.click()
    await dialog.waitFor({ state: 'detached' })
    return text
  }

  /** Waits for the debounced preview of an unsent edit, if the page has one. */
  async waitForEditPreview(): Promise<void> {
    await this.page.getByText('Computing the effect in each group…').waitFor({ state: 'detached' })
  }

  /** Starts the edit of a file or JSON value, and waits until the editor has replaced the plain field. */
  async openEditor(key: string): Promise<Locator> {
    await this.page.getByRole('button', { name: `Edit ${key}`, exact: true }).click()
    const editor = this.page.locator('.code-editor').getByLabel(`Value of ${key}`, { exact: true })
    await editor.waitFor()
    return editor
  }

  async waitForText(text: string | RegExp): Promise<void> {
    await this.page.getByText(text).first().waitFor()
  }

  /**
   * Returns the page's accessibility violations. It injects axe through CDP, because the Content Security Policy
   * blocks other ways.
   */
  async accessibilityViolations(rules?: readonly string[]): Promise<readonly string[]> {
    await this.waitForEditPreview()
    const session = await this.context.newCDPSession(this.page)
    const options = { resultTypes: ['violations'], ...(rules && { runOnly: rules }) }
    const run = `${AXE}; axe.run(document, ${JSON.stringify(options)}).then(({ violations }) =>
      violations.map(({ id, nodes }) =>
        id + ': ' + nodes.map(({ html }) => html.slice(0, 120)).slice(0, 3).join(' | ')))`
    const { result } = await session.send('Runtime.evaluate', {
      expression: run,
      awaitPromise: true,
      returnByValue: true,
    })
    await session.detach()
    return result.value as readonly string[]
  }
}

/** Opens a browser that closes with the test. Chromium's sandbox does not work as root. */
export async function openBrowser(t: TeardownContext, path: string): Promise<Browser> {
  // The headless shell loads no browser interface, which saves about a second of CPU time for each window.
  const executablePath = existsSync(`${path}-headless-shell`) ? `${path}-headless-shell` : path
  const browser = await chromium.launch({ executablePath, args: ['--no-sandbox'] })
  t.teardown(() => browser.close())
  return browser
}
