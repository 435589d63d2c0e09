import { chromium, type Page } from 'playwright-core'
import type { RolloutTimelineView } from '../../../runtime/core/contract/timeline-views.ts'
import { startFleet } from '../../browser/fleet.ts'
import { quantile } from '../../kit/statistics.test.kit.ts'
import { needSystemProgram } from '../../kit/system-program.test.kit.ts'
import type { Bench } from '../bench.ts'
import { openSignedInPage } from '../programs/signed-in-page.ts'

const NODES = 10_000
const ROUNDS = 7

export const mapBench: Bench = {
  name: 'map',
  about: `time to render a map of ${NODES} nodes in the inspector, and to return their rollout timeline`,
  isOnlyByName: true,
  async run(context) {
    const { path } = needSystemProgram('chromium')
    if (path === undefined) return []
    const fleet = await startFleet(context, { nodes: NODES, refuses: turn => turn % 97 === 7 })
    await fleet.change(250)
    await fleet.promote()
    await fleet.promote()
    const startMs = performance.now()
    let timeline: RolloutTimelineView
    do timeline = await fleet.request<RolloutTimelineView>('GET', 'groups/checkout/revisions/2/timeline')
    while (timeline.isPartial)
    const timelineMs = performance.now() - startMs
    const browser = await chromium.launch({ executablePath: path, args: ['--no-sandbox'] })
    context.teardown(() => browser.close())
    const page = await openSignedInPage(browser, fleet.control.url, fleet.control.apiKey())
    const maps: number[] = []
    for (let round = 0; round < ROUNDS; round++) {
      maps.push(await untilMap(page))
      await page.getByRole('navigation').getByRole('link', { name: 'Policies' }).click()
      await page.getByRole('heading', { name: 'Policies', level: 1 }).waitFor()
    }
    context.log(`the map after ${maps.map(ms => ms.toFixed(0)).join(', ')} ms`)
    const note = `${NODES} nodes, with the rollout at 50%`
    return [
      {
        name: 'click on Nodes → map painted, median',
        unit: 'ms',
        ours: { value: quantile(maps, 0.5) },
        note,
      },
      {
        name: 'rollout timeline, first request',
        unit: 'ms',
        ours: { value: timelineMs },
        note,
      },
    ]
  },
}

/** Measures the time from the click to the frame after the first one with cells. */
function untilMap(page: Page): Promise<number> {
  return page.evaluate<number>(`new Promise(resolve => {
    const began = performance.now()
    document.querySelector('nav a[href$="/nodes"]').click()
    const look = () => document.querySelector('.map-cells path')
      ? setTimeout(() => resolve(performance.now() - began))
      : requestAnimationFrame(look)
    requestAnimationFrame(look)
  })`)
}
