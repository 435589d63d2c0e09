import { performance } from 'node:perf_hooks'
import { chromium } from 'playwright-core'
import type { DeploymentsView } from '../../../runtime/core/contract/deployment-views.ts'
import type { DependenciesView } from '../../../runtime/core/contract/platform-views.ts'
import { drawDependencies } from '../../../runtime/core/drawing/dependency-picture.ts'
import { layOutGraph } from '../../../runtime/core/drawing/lay-out-in-process.ts'
import { svgFile } from '../../../runtime/core/drawing/shapes.ts'
import { quantile } from '../../kit/statistics.test.kit.ts'
import { needSystemProgram } from '../../kit/system-program.test.kit.ts'
import { tempDir } from '../../kit/temp-dir.test.kit.ts'
import type { Bench, BenchContext } from '../bench.ts'
import type { Figure } from '../figure.ts'
import { type CentralProgram, startCentralProgram } from '../programs/central.ts'
import { expectStatus } from '../programs/http-client.ts'
import { makeDeployments, NETWORK } from '../programs/many-deployments.ts'
import { openSignedInPage } from '../programs/signed-in-page.ts'

const DEPLOYMENTS = 10_000
const ROUNDS = 9
const QUERIES = {
  'the first 50, unhealthy first, with counts': 'deployments?sort=trouble&limit=50',
  'by state, offer and path': 'deployments?state=failed&uses=route&below=/shop&limit=50',
  'by text search': 'deployments?search=billing+service-29&limit=50',
  'a page of 1,000': 'deployments?limit=1000',
  'one deployment with thousands of dependents': `deployments${NETWORK}`,
  'the whole graph': 'dependencies',
  'the dependents of that deployment': `dependencies?path=${NETWORK}`,
} as const

export const deploymentsBench: Bench = {
  name: 'deployments',
  about: `${DEPLOYMENTS} deployments are listed, filtered and drawn`,
  isOnlyByName: true,
  async run(context) {
    const dataDir = tempDir(context)
    // The first start creates the cluster and its key.
    await (await startCentralProgram(context, { dataDir })).program.stop()
    await makeDeployments(context, dataDir, DEPLOYMENTS)
    const central = await startCentralProgram(context, { dataDir })
    const query = async (route: string) =>
      expectStatus(await central.http.send('GET', `/api/v1/${route}`), 200)
    const { counts } = (await query('deployments?limit=1')) as DeploymentsView
    const graph = (await query('dependencies')) as DependenciesView
    context.log(`${JSON.stringify(counts)}, ${graph.edges.length} references`)
    const figures: Figure[] = []
    for (const [name, route] of Object.entries(QUERIES)) figures.push(await timed(name, () => query(route)))
    const drawn = await timed('the whole graph, collapsed, laid out and rendered as SVG', () => {
      const picture = drawDependencies(graph)
      return svgFile(picture.shapes(layOutGraph(picture.graph)))
    })
    return [...figures, drawn, ...(await inBrowser(context, central))]
  },
}

async function inBrowser(context: BenchContext, { url, apiKey }: CentralProgram): Promise<readonly Figure[]> {
  const { path } = needSystemProgram('chromium')
  if (path === undefined) return []
  const browser = await chromium.launch({ executablePath: path, args: ['--no-sandbox'] })
  context.teardown(() => browser.close())
  const page = await openSignedInPage(browser, url, apiKey)
  const openPage = (address: string, selector: string) => async () => {
    await page.goto(`${url}${address}`)
    // Poll in every frame. A locator would back off and add its own delay.
    await page.evaluate(`new Promise(resolve => {
      const look = () => (document.querySelector('${selector}') ? resolve() : requestAnimationFrame(look))
      look()
    })`)
  }
  return [
    await timed('inspector load, until the list shows', openPage('/deployments', 'tbody tr')),
    await timed('inspector load, until the graph shows', openPage('/dependencies', 'svg a')),
  ]
}

async function timed(name: string, work: () => unknown): Promise<Figure> {
  const timesMs: number[] = []
  for (let round = 0; round < ROUNDS; round++) {
    const startMs = performance.now()
    await work()
    timesMs.push(performance.now() - startMs)
  }
  return { name, unit: 'ms', ours: { value: quantile(timesMs, 0.5) } }
}
