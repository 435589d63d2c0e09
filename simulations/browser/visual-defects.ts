import type { Page } from 'playwright-core'

/** Evaluates to the rendered classes that no loaded style sheet selects. */
const UNSTYLED = `(() => {
  const css = [...document.styleSheets].flatMap(sheet => [...sheet.cssRules].map(rule => rule.cssText)).join()
  const selected = new Set(css.match(/(?<=\\.)[a-z][\\w-]*/g))
  const used = new Set([...document.querySelectorAll('[class]')].flatMap(one => [...one.classList]))
  return [...used].filter(name => !selected.has(name)).map(name => 'no style for the class ' + name)
})()`

/** Evaluates to the innermost boxes whose content spills out sideways. A box that scrolls or clips is fine. */
const OVERFLOWING = `(() => {
  const spilling = [...document.querySelectorAll('*')].filter(one =>
    one instanceof HTMLElement && one.clientWidth > 1 && one.scrollWidth > one.clientWidth + 1 &&
    one.checkVisibility() && getComputedStyle(one).overflowX === 'visible')
  return spilling
    .filter(one => !spilling.some(other => other !== one && one.contains(other)))
    .map(one => 'overflow by ' + (one.scrollWidth - one.clientWidth) + ' px: ' + one.outerHTML.slice(0, 120))
})()`

/** Evaluates to the shapes that have the default black fill of SVG, which means that no style reached them. */
const UNPAINTED = `[...document.querySelectorAll('svg :is(path, polyline, rect, circle):not(clipPath *)')]
  .filter(one => getComputedStyle(one).fill === 'rgb(0, 0, 0)' && one.getBBox().width * one.getBBox().height > 0)
  .map(one => 'black shape: ' + one.outerHTML.slice(0, 120))`

/** Returns what is visibly broken on the page, at most three faults of each kind. */
export async function findVisualDefects(page: Page): Promise<readonly string[]> {
  const found = await page.evaluate<string[][]>(`[${[UNSTYLED, OVERFLOWING, UNPAINTED].join()}]`)
  return found.flatMap(faults => faults.slice(0, 3))
}
