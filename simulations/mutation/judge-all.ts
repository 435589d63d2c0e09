import type { Step } from './mutant-process.ts'
import { isStronger, type Judgement, reaches, runMutants } from './run-mutants.ts'
import { withRunners } from './runner.ts'
import { poolsOf, screenMutants } from './screen-mutants.ts'
import type { MutationSite } from './sites.ts'

/** Each mutant runs alone on this many seeds. Most that fail any seed fail one of these. */
const ALONE_SEEDS = 2

/**
 * Judges each mutant, and reports it again whenever its verdict gets stronger. Survivors with the same verdict run
 * together, until one of them has a stronger effect. Every verdict but `same` comes from a run of one mutant alone.
 */
export async function judgeAll(
  sites: readonly MutationSite[],
  steps: readonly Step[],
  jobs: number,
  report: (site: MutationSite, judgement: Judgement) => void,
): Promise<void> {
  // Seeds that evaluate more sites fail more mutants.
  const baseline = steps.toSorted((a, b) => b.reached.length - a.reached.length)
  const judgements = new Map<MutationSite, Judgement>()
  const record = (site: MutationSite, judgement: Judgement): void => {
    judgements.set(site, judgement)
    report(site, judgement)
  }
  await withRunners(sites, jobs, async (site, runner) => {
    const first = baseline.filter(step => reaches(step, [site])).slice(0, ALONE_SEEDS)
    record(site, await runMutants(runner, [site], first))
  })
  for (const tolerated of ['same', 'internal', 'differs'] as const) {
    const survivors = sites.filter(site => judgements.get(site)?.verdict === tolerated)
    await withRunners(poolsOf(survivors, jobs), jobs, (pool, runner) =>
      screenMutants(pool, ALONE_SEEDS, async (some, from, to) => {
        const judgement = await runMutants(runner, some, baseline.slice(from, to), tolerated)
        if (!isStronger(judgement.verdict, tolerated)) return -1
        if (some.length === 1) record(some[0] as MutationSite, judgement)
        return Math.max(
          from,
          baseline.findIndex(({ seed }) => seed === judgement.seed),
        )
      }),
    )
  }
}
