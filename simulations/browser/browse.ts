import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { type Browser, type BrowserContext, chromium, type Page } from 'playwright-core'
import type { CrashCluster } from '../crash/crash-cluster.ts'
import type { TeardownContext } from '../kit/teardown-context.test.kit.ts'

const AXE = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8')

/** A person at the inspector of a cluster: a real browser with a window of its own. */
export class Person {
  readonly context: BrowserContext
  readonly page: Page
  readonly url: string
  /** What the browser complained of. */
  readonly complaints: string[] = []

  private constructor(context: BrowserContext, page: Page, url: string) {
    this.context = context
    this.page = page
    this.url = url
    page.on('pageerror', error => this.complaints.push(error.message))
  }

  static async arrives(
    browser: Browser,
    { control }: { readonly control: Pick<CrashCluster['control'], 'url' | 'apiKey'> },
    apiKey?: string,
  ): Promise<Person> {
    const context = await browser.newContext({ viewport: { width: 1440, height: 900 } })
    const person = new Person(context, await context.newPage(), control.url)
    await person.goTo('/')
    await person.page.getByLabel('API key').fill(apiKey ?? control.apiKey())
    await person.page.getByRole('button', { name: 'Sign in' }).click()
    await person.page.getByRole('heading', { name: 'Overview' }).waitFor()
    return person
  }

  async goTo(path: string): Promise<void> {
    await this.page.goto(`${this.url}${path}`)
    await this.page.locator('h1').waitFor()
    // Everything that was asked for is there.
    const asking = this.page.getByText('Loading…')
    while ((await asking.count()) > 0) await asking.first().waitFor({ state: 'detached' })
  }

  /** Presses a button, reads what it is about to do, and agrees. */
  async does(verb: string): Promise<string> {
    await this.page.getByRole('button', { name: verb, exact: true }).click()
    const dialog = this.page.getByRole('dialog')
    // Some questions ask central first what would come of it.
    const agree = dialog.getByRole('button', { name: new RegExp(`^${verb} `), disabled: false })
    await agree.waitFor()
    const said = await dialog.innerText()
    await agree.click()
    await dialog.waitFor({ state: 'detached' })
    return said
  }

  async sees(text: string | RegExp): Promise<void> {
    await this.page.getByText(text).first().waitFor()
  }

  /** What automatic checks of accessibility find here. The policy of the page lets no other code in but this way. */
  async barriers(rules?: readonly string[]): Promise<readonly string[]> {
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

/** Opens a browser that ends with the test. As root chromium has no sandbox of its own. */
export async function openBrowser(t: TeardownContext, executablePath: string): Promise<Browser> {
  const browser = await chromium.launch({ executablePath, args: ['--no-sandbox'] })
  t.teardown(() => browser.close())
  return browser
}
