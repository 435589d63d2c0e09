import { writeFileSync } from 'node:fs'
import { parseArgs } from 'node:util'
import { parseJobs, parseSeeds } from '../commands/simulate/parse-simulate.ts'
import { programCommit } from '../commands/simulate/render-run.ts'
import { judgeAll } from './judge-all.ts'
import { type Judgement, runBaseline, type Verdict, VERDICTS } from './run-mutants.ts'
import {
  allSites,
  describeSite,
  drawSites,
  FOLDERS,
  type MutationSite,
  type SiteView,
  viewOf,
} from './sites.ts'

// Measures the share of mechanical mutants that the simulator finds. The README of this folder describes the method.

const USAGE =
  'npm run mutate -- [--seed 1] [--count 120] [--seeds 1..100] [--jobs 1] [--only ID,ID] [--list] [--out FILE]'

interface Request {
  readonly seed: number
  readonly drawn: readonly MutationSite[]
  readonly seeds: readonly number[]
  readonly jobs: number
  readonly isList: boolean
  readonly out: string | undefined
}

const sites = allSites()
const request = requestOrExit()
const counts = FOLDERS.map(
  name => `${name} ${sites.filter(({ file }) => file.startsWith(`${name}/`)).length}`,
)
console.log(
  `commit ${programCommit()}  ${request.drawn.length} of ${sites.length} sites: ${counts.join(', ')}`,
)
if (request.isList) for (const site of request.drawn) console.log(describeSite(viewOf(site)))
else await measure(request)

function requestOrExit(): Request {
  try {
    const text = { type: 'string' } as const
    const { values } = parseArgs({
      options: {
        seed: text,
        count: text,
        seeds: text,
        jobs: text,
        only: text,
        out: text,
        list: { type: 'boolean' },
      },
    })
    const seed = integerOf('--seed', values.seed ?? '1')
    const count = integerOf('--count', values.count ?? '120')
    const { from, to } = parseSeeds({ seeds: values.seeds ?? '1..100' }) ?? { from: 1, to: 1 }
    const seeds = Array.from({ length: to - from + 1 }, (_, index) => from + index)
    const drawn = values.only?.split(',').map(siteOf) ?? drawSites(sites, seed, count)
    const jobs = parseJobs({ jobs: values.jobs ?? '1' })
    return { seed, drawn, seeds, jobs, isList: values.list === true, out: values.out }
  } catch (error) {
    console.error(`${error instanceof Error ? error.message : String(error)}\n${USAGE}`)
    return process.exit(2)
  }
}

function integerOf(flag: string, text: string): number {
  if (/^\d{1,15}$/.test(text)) return Number(text)
  throw new Error(`${flag}: expected a non-negative integer, got ${JSON.stringify(text)}`)
}

function siteOf(id: string): MutationSite {
  const site = sites.find(one => one.id === id)
  if (site === undefined) throw new Error(`--only: no site has the ID ${JSON.stringify(id)}`)
  return site
}

async function measure({ seed, drawn, seeds, jobs, out }: Request): Promise<void> {
  const baseline = await runBaseline(drawn, seeds, jobs)
  const broken = baseline.filter(({ failure }) => failure !== undefined)
  const cpuSeconds = Math.round(baseline.reduce((sum, { cpuMs }) => sum + cpuMs, 0) / 1_000)
  console.log(`baseline: ${seeds.length} seeds in ${cpuSeconds} s of CPU time`)
  for (const one of broken)
    console.log(`FAILED without a mutant, and skipped: seed ${one.seed}: ${one.failure}`)
  if (broken.length > 0) process.exitCode = 1

  const judged = new Map<MutationSite, SiteView & Judgement>()
  const head = { commit: programCommit(), seed, seeds, skippedSeeds: broken.map(one => one.seed) }
  const report = (site: MutationSite, judgement: Judgement): void => {
    const mutant = { ...viewOf(site), ...judgement }
    const mutants = [...judged.set(site, mutant).values()]
    console.log(`${describeSite(mutant)}  ${describeJudgement(mutant)}`)
    // Write after each mutant, so that an interrupted run keeps its results.
    const all = { ...head, sites: sites.length, counts: countsOf(mutants), mutants }
    if (out !== undefined) writeFileSync(out, `${JSON.stringify(all, null, 2)}\n`)
  }
  await judgeAll(
    drawn,
    baseline.filter(({ failure }) => failure === undefined),
    jobs,
    report,
  )
  console.log(summaryOf(countsOf([...judged.values()]), judged.size))
}

function describeJudgement({ verdict, seed, violation }: Judgement): string {
  return [
    verdict.toUpperCase(),
    ...(seed === undefined ? [] : [`seed ${seed}`]),

    ...(violation?.split('\n', 1) ?? []),
  ].join('  ')
}

function countsOf(mutants: readonly Judgement[]): Record<string, number> {
  return Object.fromEntries(VERDICTS.map(name => [name, mutants.filter(one => one.verdict === name).length]))
}

function summaryOf(byVerdict: Readonly<Record<string, number>>, total: number): string {
  const count = (...names: Verdict[]): number => names.reduce((sum, name) => sum + (byVerdict[name] ?? 0), 0)
  const seen = count('found', 'found-at-load', 'found-hanging')
  const found = seen + count('found-internal')
  const share = (part: number, of: number): string =>
    `${part} of ${of} (${Math.round((100 * part) / Math.max(of, 1))}%)`
  return [
    VERDICTS.map(name => `${byVerdict[name]} ${name}`).join(', '),
    `found, of all mutants: ${share(found, total)}`,
    `found, of the mutants that changed a run: ${share(found, found + count('differs', 'internal'))}`,
    `found, of the mutants that changed behavior: ${share(seen, seen + count('differs'))}`,
  ].join('\n')
}
