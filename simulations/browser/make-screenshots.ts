// Regenerates the screenshots in the README and the guides, from a real central with simulated nodes:
//
//   npm run pictures [-- FOLDER WIDTH light|dark]
//
// `inspector-requests.png` needs real traffic. It shows the timeline of revision 3 in `npm start`.
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import { describeMissing, needSystemProgram } from '../kit/system-program.test.kit.ts'
import { openBrowser, InspectorUser } from './browse.ts'
import { startFleet } from './fleet.ts'

const SCREENSHOTS = [
  { name: 'overview', path: '/', shows: 'text=Promote', height: 820 },
  { name: 'group', path: '/groups/checkout', shows: '.course-wave', height: 960 },
  { name: 'fleet', path: '/nodes', shows: '.map-cells svg', height: 820 },
  { name: 'policy', path: '/policies/careful', shows: 'main svg', height: 960 },
] as const

const [folder = join('docs', 'images'), width = '1280', theme = 'light'] = process.argv.slice(2)
const { path: chromium } = needSystemProgram('chromium')
if (chromium === undefined) throw new Error(describeMissing('chromium'))
const teardowns: (() => unknown)[] = []
const run = { teardown: (end: () => unknown) => void teardowns.push(end) }
try {
  const fleet = await startFleet(run, { nodes: 600, stepMs: 600, refuses: turn => turn === 7 })
  await fleet.lose('us-2-web-40', 'us-2-web-41')
  await fleet.change(250)
  await fleet.promote()
  const person = await InspectorUser.signIn(await openBrowser(run, chromium), fleet)
  const { page } = person
  await page.emulateMedia({ colorScheme: theme === 'dark' ? 'dark' : 'light', reducedMotion: 'reduce' })
  mkdirSync(folder, { recursive: true })
  for (const { name, path, shows, height } of SCREENSHOTS) {
    await page.setViewportSize({ width: Number(width), height })
    await person.goTo(path)
    await page.locator(shows).first().waitFor()
    await page.screenshot({ path: join(folder, `inspector-${name}.png`) })
  }
} finally {
  for (const end of teardowns.toReversed()) await end()
}
