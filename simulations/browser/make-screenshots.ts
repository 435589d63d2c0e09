// Regenerates the screenshots in the README and the guides. They show `konor demo` with its real traffic, and a real
// central with simulated nodes:
//
//   npm run pictures [-- FOLDER WIDTH light|dark]
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import type { Browser, Page } from 'playwright-core'
import { describeMissing, needSystemProgram } from '../kit/system-program.test.kit.ts'
import type { TeardownContext } from '../kit/teardown-context.test.kit.ts'
import { openBrowser, InspectorUser } from './browse.ts'
import { playDemo } from './demo.ts'
import { startFleet } from './fleet.ts'

const FLEET_SCREENSHOTS = [
  { name: 'overview', path: '/', shows: 'text=Promote', height: 820 },
  { name: 'group', path: '/groups/checkout', shows: '.course-wave', height: 960 },
  { name: 'fleet', path: '/nodes', shows: '.map-cells svg', height: 820 },
  { name: 'policy', path: '/policies/careful', shows: 'main svg', height: 960 },
] as const

const [folder = join('docs', 'images'), width = '1280', theme = 'light'] = process.argv.slice(2)
const { path: chromium } = needSystemProgram('chromium')
if (chromium === undefined) throw new Error(describeMissing('chromium'))
mkdirSync(folder, { recursive: true })
for (const photograph of [photographDemo, photographFleet]) {
  const teardowns: (() => unknown)[] = []
  const run = { teardown: (end: () => unknown) => void teardowns.push(end) }
  try {
    await photograph(run, await openBrowser(run, chromium))
  } finally {
    for (const end of teardowns.toReversed()) await end()
  }
}

async function photographDemo(run: TeardownContext, browser: Browser): Promise<void> {
  const { links } = await playDemo(run)
  const page = await browser.newPage()
  await setScreen(page, 960)
  await page.goto(links.group)
  await page.getByText('acne', { exact: true }).first().waitFor()
  await page.getByText('harmed', { exact: true }).first().waitFor()
  const timeline = page.getByRole('region', { name: /^Rollout of revision/ })
  await timeline.getByText('Failed requests').waitFor()
  // Both pictures end above the timeline's list of events, which repeats the reason.
  const [panel, events] = [await timeline.boundingBox(), await timeline.getByText('Events').boundingBox()]
  if (panel === null || events === null) throw new Error('the timeline of the typo is not visible')
  await setScreen(page, Math.floor(events.y))
  await page.screenshot({ path: fileOf('stopped') })
  await page.screenshot({ path: fileOf('requests'), clip: { ...panel, height: events.y - panel.y } })
}

async function photographFleet(run: TeardownContext, browser: Browser): Promise<void> {
  const fleet = await startFleet(run, {
    nodes: 600,
    isOperator: true,
    stepMs: 600,
    refuses: turn => turn === 7,
  })
  await fleet.lose('us-2-web-40', 'us-2-web-41')
  await fleet.change(250)
  await fleet.promote()
  const person = await InspectorUser.signIn(browser, fleet)
  const { page } = person
  for (const { name, path, shows, height } of FLEET_SCREENSHOTS) {
    await setScreen(page, height)
    await person.goTo(path)
    await page.locator(shows).first().waitFor()
    await page.screenshot({ path: fileOf(name) })
  }
}

async function setScreen(page: Page, height: number): Promise<void> {
  await page.emulateMedia({ colorScheme: theme === 'dark' ? 'dark' : 'light', reducedMotion: 'reduce' })
  await page.setViewportSize({ width: Number(width), height })
}

function fileOf(name: string): string {
  return join(folder, `inspector-${name}.png`)
}
