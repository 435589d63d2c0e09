import { chromium, type Page } from 'playwright-core'
import { startCheckpointer } from '../../../runtime/server/central/operations/journal-maintenance.ts'
import { TestCore, declare } from '../../../runtime/core/leader/core.test.kit.ts'
import { SqliteJournal } from '../../../runtime/journal/sqlite-journal.ts'
import { silentLogger } from '../../../runtime/lib/ports/logger.ts'
import { needSystemProgram } from '../../kit/system-program.test.kit.ts'
import { tempDir } from '../../kit/temp-dir.test.kit.ts'
import { quantile } from '../../kit/statistics.test.kit.ts'
import type { Bench, BenchContext } from '../bench.ts'
import type { Figure } from '../figure.ts'
import { startCentralProgram } from '../programs/central.ts'
import { openSignedInPage } from '../programs/signed-in-page.ts'

const NODES = 10_000
const GROUPS = 10
const EVENTS = 50_000
/** The number of batches in which a group's nodes join concurrently. */
const JOIN_BATCHES = 50
/** The sections that the benchmark clicks through in each round. */
const PATHS = ['Nodes', 'Groups', 'Jobs', 'Overview', 'Actors', 'Policies', 'Config', 'Audit'] as const
const ROUNDS = 25

export const inspectorBench: Bench = {
  name: 'inspector',
  about: `inspector response time and memory use with ${NODES} nodes`,
  isOnlyByName: true,
  async run(context) {
    const dataDir = tempDir(context)
    // The first start creates the cluster and its key.
    await (await startCentralProgram(context, { dataDir })).program.stop()
    const events = await fillJournal(context, dataDir)
    const { path } = needSystemProgram('chromium')
    if (path === undefined) return []
    const { url, apiKey } = await startCentralProgram(context, { dataDir })
    const browser = await chromium.launch({ executablePath: path, args: ['--no-sandbox'] })
    context.teardown(() => browser.close())
    const page = await openSignedInPage(browser, url, apiKey)
    const devtools = await page.context().newCDPSession(page)
    const retainedHeapBytes = async (): Promise<number> => {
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
      heaps.push(await retainedHeapBytes())
      const heldMb = ((heaps.at(-1) ?? 0) / 1e6).toFixed(1)
      context.log(`round ${round + 1}: ${took.join(', ')} ms, page memory ${heldMb} MB`)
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

/** Fills the journal as a fleet would: nodes join, apply a revision, go offline and return. */
async function fillJournal(context: BenchContext, dataDir: string): Promise<number> {
  const journal = await SqliteJournal.open(dataDir)
  const core = await TestCore.start(journal)
  let events = 0
  core.leader.onFolded(({ outputs }) => void (events += outputs.length))
  for (let group = 0; group < GROUPS; group++) {
    const name = `g${group}`
    await core.apply(declare('one', 'eventual', `/${name}`, name))
    const nodes = nodesOf(group)
    const batches = Array.from({ length: JOIN_BATCHES }, (_, batch) =>
      nodes.filter((_, index) => index % JOIN_BATCHES === batch),
    )
    // Run concurrently so that they share disk writes.
    await Promise.all(
      batches.map(async batch => {
        await core.join(name, ...batch)
        await core.applied(name, 1, ...batch)
      }),
    )
    context.log(`${(group + 1) * nodes.length} nodes have joined`)
  }
  for (let turn = 0; events < EVENTS; turn++) {
    const nodes = nodesOf(turn % GROUPS)
    await core.liveness('offline', ...nodes)
    await core.liveness('alive', ...nodes)
    context.log(`${events} events`)
  }
  await core.quiet()
  const { leader, kernel } = core
  // Take a checkpoint as a stopping central does, so that the next one need not replay the whole journal.
  await startCheckpointer({ leader, state: kernel.state, journal, logger: silentLogger, lastSeq: 0 }).take()
  await core.stop()
  await journal.close()
  return events
}

function nodesOf(group: number): readonly string[] {
  return Array.from({ length: NODES / GROUPS }, (_, index) => `n${group}-${index}`)
}

/** Measures the time from a click to the first frame of the new page, as reported by the browser. */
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
