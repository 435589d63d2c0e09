import type { Step } from './mutant-process.ts'
import { firstDifference, type Judgement, runMutant } from './run-mutants.ts'
import { overlaps, screen } from './screen-mutants.ts'
import type { Site } from './sites.ts'

/** Each mutant runs alone on this many seeds. Most that change any seed change one of these. */
const ALONE_SEEDS = 4

/** Judges each mutant. Those that leave the first seeds unchanged run together until one of them changes a seed. */
export async function judgeAll(
  sites: readonly Site[],
  baseline: readonly Step[],
  jobs: number,
  report: (site: Site, judgement: Judgement) => void,
): Promise<void> {
  const first = baseline.slice(0, ALONE_SEEDS)
  const quiet: Site[] = []
  const changing: (readonly [Site, number])[] = []
  await inParallel(sites, jobs, async site => {
    if (!baseline.some(({ reached }) => reached.includes(site.id)))
      return report(site, { verdict: 'unreached' })
    const judgement = await runMutant(site, first)
    if (judgement.verdict.startsWith('found')) report(site, judgement)
    else if (judgement.verdict === 'differs' || sites.some(other => overlaps(site, other)))
      changing.push([site, 0])
    else quiet.push(site)
  })
  const differenceOf = async (pool: readonly Site[], from: number, to?: number): Promise<number> => {
    const index = await firstDifference(pool, baseline.slice(from, to))
    return index === -1 ? -1 : from + index
  }
  const pools = Array.from({ length: jobs }, (_, job) => quiet.filter((_site, index) => index % jobs === job))
  await inParallel(pools, jobs, async pool => {
    const same = await screen(pool, first.length, differenceOf, (site, index) => changing.push([site, index]))
    for (const site of same) report(site, { verdict: 'same' })
  })
  await inParallel(changing, jobs, async ([site, index]) => {
    const judgement = await runMutant(site, baseline.slice(index))
    // The site is reached, but not by the remaining seeds. It changed a run only together with another mutant.
    report(site, judgement.verdict === 'unreached' ? { verdict: 'same' } : judgement)
  })
}

async function inParallel<Item>(
  items: readonly Item[],
  jobs: number,
  work: (item: Item) => Promise<void>,
): Promise<void> {
  const queue = items.values()
  await Promise.all(
    Array.from({ length: jobs }, async () => {
      for (const item of queue) await work(item)
    }),
  )
}
