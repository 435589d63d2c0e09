// The real programs that watch a company while a shared key soaks.

import { chromium, type Page } from 'playwright-core'
import type { BenchContext } from '../bench.ts'
import { openSignedInPage } from '../programs/signed-in-page.ts'
import type { Company } from './company.ts'
import { range } from './repository.ts'

export const WATCHERS = 10

/**
 * Starts a pipeline for each of the services, and as many overview tabs. Each pipeline merges one key and then waits.
 * Returns a function that throws unless all still watch, because a watcher that has failed would flatter the result.
 */
export async function startWatchers(
  context: BenchContext,
  company: Company,
  firstService: number,
  executablePath: string,
): Promise<() => void> {
  const jobs: string[] = []
  for (const service of range(WATCHERS).map(index => firstService + index)) {
    company.commit(service)
    jobs.push(await company.merge(service, 'whole'))
  }
  await company.untilNoRollout()

  const browser = await chromium.launch({ executablePath, args: ['--no-sandbox'] })
  context.teardown(() => browser.close())
  const pages: Page[] = []
  while (pages.length < WATCHERS)
    pages.push(await openSignedInPage(browser, company.url, company.keys.onCall))

  const waits = jobs.map(job => company.spawn('read', 'wait', `job/${job}`, '--for=committed'))
  for (const wait of waits) await wait.waitForOutput(/\S/, { timeoutMs: 120_000 })

  const refreshed = new Set<Page>()
  for (const page of pages)
    page.on('response', response => {
      if (response.ok() && response.url().includes('/api/v1/overview')) refreshed.add(page)
    })
  return () => {
    const ended = waits.find(({ running }) => !running)
    if (ended !== undefined) throw new Error(`a pipeline stopped waiting: ${ended.describe()}`)
    if (refreshed.size < WATCHERS) throw new Error(`only ${refreshed.size} tabs refreshed their overview`)
  }
}
