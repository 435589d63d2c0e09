import { join } from 'node:path'
import type { ExecutionContext } from 'ava'
import type { InspectorUser } from './browse.ts'

const VIEWS = [
  ['dark', 1280, 'dark'],
  ['phone', 375, 'light'],
  ['light', 1280, 'light'],
] as const

/** Checks the page in both themes and at phone width. `KONOR_SCREENSHOTS=DIR` saves each view. */
export async function inspect(t: ExecutionContext, person: InspectorUser, state: string): Promise<void> {
  const { page } = person
  const directory = process.env['KONOR_SCREENSHOTS']
  const size = page.viewportSize()
  await person.waitForEditPreview()
  for (const [view, width, colorScheme] of VIEWS) {
    await page.emulateMedia({ colorScheme })
    await page.setViewportSize({ width, height: 900 })
    // The timeline chooses its labels by its measured width, one frame after the resize.
    await page.evaluate('new Promise(done => requestAnimationFrame(() => requestAnimationFrame(done)))')
    // A dialog is fixed to the viewport.
    const fullPage = (await page.getByRole('dialog').count()) === 0
    if (directory !== undefined)
      await page.screenshot({ path: join(directory, `${state}-${view}.png`), fullPage })
    t.is(await page.evaluate('document.documentElement.scrollWidth'), width, `${state} ${view}`)
    if (view !== 'phone') t.deepEqual(await person.accessibilityViolations(), [], `${state} ${view}`)
  }
  if (size !== null) await page.setViewportSize(size)
}
