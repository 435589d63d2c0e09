import { type Browser, chromium, type Page } from 'playwright-core'
import { startCheckpointer } from '../../../runtime/server/central/operations/journal-upkeep.ts'
import { TestEngine, declare } from '../../../runtime/core/leader/engine.test.kit.ts'
import { SqliteJournal } from '../../../runtime/journal/sqlite-journal.ts'
import { silentLogger } from '../../../runtime/lib/ports/logger.ts'
import { needSystemProgram } from '../../kit/system-program.test.kit.ts'
import { tempDir } from '../../kit/temp-dir.test.kit.ts'
import { quantile } from '../../kit/statistics.test.kit.ts'
import type { Bench, BenchContext } from '../bench.ts'
import type { Figure } from '../figure.ts'
import { startCentralProgram } from '../programs/central.ts'

const NODES = 10_000
const GROUPS = 10
const EVENTS = 50_000
/** Parts of a group that join side by side. */
const CREWS = 50
/** What somebody clicks on, one after the other, and again. */
const PATHS = ['Nodes', 'Groups', 'Jobs', 'Overview', 'Actors', 'Policies', 'Config', 'Audit'] as const
const ROUNDS = 25

export const inspectorBench: Bench = {
  name: 'inspector',
  about: `inspector response time and memory use with ${NODES} nodes`,
  isOnlyByName: true,
  async run(context) {
    const dataDir = tempDir(context)
    // It makes the cluster and its key.
    await (await startCentralProgram(context, { dataDir })).program.stop()
    const events = await fillJournal(context, dataDir)
    const { path } = await needSystemProgram('chromium')
    if (path === undefined) return []
    const { url, apiKey } = await startCentralProgram(context, { dataDir })
    const browser = await chromium.launch({ executablePath: path, args: ['--no-sandbox'] })
    context.teardown(() => browser.close())
    const page = await signedIn(browser, url, apiKey)
    const devtools = await page.context().newCDPSession(page)
    const heldBytes = async (): Promise<number> => {
      await devtools.send('HeapProfiler.collectGarbage')
      return (await devtools.send('Runtime.getHeapUsage')).usedSize
    }
    const clicks: number[] = []
    const heaps: number[] = []
    for (let round = 0; round < ROUNDS; round++) {
      const took: string[] = []
      for (const name of PATHS) {
        const ms = await click(page, name)
        clicks.push(ms)
        took.push(`${name} ${ms.toFixed(0)}`)
      }
      heaps.push(await heldBytes())
      const heldMb = ((heaps.at(-1) ?? 0) / 1e6).toFixed(1)
      context.say(`round ${round + 1}: ${took.join(', ')} ms, page memory ${heldMb} MB`)
    }
    const note = `${NODES} nodes, ${events} events in the journal`
    return [
      {
        name: 'click → page painted, median',
        unit: 'ms',
        ours: { value: quantile(clicks, 0.5) },
        note,
      },
      {
        name: 'click → page painted, p95',
        unit: 'ms',
        ours: { value: quantile(clicks, 0.95) },
        note,
      },
      ...[1, Math.ceil(ROUNDS / 2), ROUNDS].map(rounds => ({
        name: `page memory after ${rounds} rounds through all sections`,
        unit: 'MB' as const,
        ours: { value: (heaps[rounds - 1] ?? 0) / 1e6 },
      })),
    ] satisfies Figure[]
  },
}

/** Nodes join, take a revision, go away and come back: what a fleet leaves in a journal. */
async function fillJournal(context: BenchContext, dataDir: string): Promise<number> {
  const journal = await SqliteJournal.open(dataDir)
  const engine = await TestEngine.start(journal)
  let events = 0
  engine.leader.onFolded(({ outputs }) => void (events += outputs.length))
  for (let group = 0; group < GROUPS; group++) {
    const name = `g${group}`
    await engine.apply(declare('one', 'eventual', `/${name}`, name))
    const nodes = nodesOf(group)
    const crews = Array.from({ length: CREWS }, (_, crew) =>
      nodes.filter((_, index) => index % CREWS === crew),
    )
    // At once, so that they share the writes of the disk.
    await Promise.all(
      crews.map(async crew => {
        await engine.join(name, ...crew)
        await engine.applied(name, 1, ...crew)
      }),
    )
    context.say(`${(group + 1) * nodes.length} nodes have joined`)
  }
  for (let turn = 0; events < EVENTS; turn++) {
    const nodes = nodesOf(turn % GROUPS)
    await engine.liveness('offline', ...nodes)
    await engine.liveness('alive', ...nodes)
    context.say(`${events} events`)
  }
  await engine.quiet()
  const { leader, kernel } = engine
  // As a central leaves one when it ends: the next one need not fold all of this first.
  await startCheckpointer({ leader, state: kernel.state, journal, logger: silentLogger, lastSeq: 0 }).take()
  await engine.stop()
  await journal.close()
  return events
}

function nodesOf(group: number): readonly string[] {
  return Array.from({ length: NODES / GROUPS }, (_, index) => `n${group}-${index}`)
}

export async function signedIn(browser: Browser, url: string, apiKey: string): Promise<Page> {
  const page = await browser.newPage()
  await page.goto(url)
  await page.getByLabel('API key').fill(apiKey)
  await page.getByRole('button', { name: 'Sign in' }).click()
  await page.getByRole('heading', { name: 'Overview' }).waitFor()
  return page
}

/** From the click to the first frame in which the page is another one, as the browser itself tells it. */
async function click(page: Page, name: string): Promise<number> {
  const ms = await page.evaluate<number>(`new Promise(resolve => {
    const link = [...document.querySelectorAll('nav li a')].find(one => one.textContent === ${JSON.stringify(name)})
    const began = performance.now()
    link.click()
    requestAnimationFrame(() => setTimeout(() => resolve(performance.now() - began)))
  })`)
  await page.getByRole('heading', { name, level: 1 }).waitFor()
  await page.waitForTimeout(300)
  return ms
}
