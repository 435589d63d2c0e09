import type { Step } from './mutant-process.ts'
import { instrumented, mutated } from './operators.ts'
import { type StepResult, type Runner, withRunners } from './runner.ts'
import { compiledText, compiledUrl, type MutationSite } from './sites.ts'

/** From the strongest effect to the weakest. */
export const VERDICTS = [
  'found',
  'found-at-load',
  'found-hanging',
  'found-internal',
  'differs',
  'internal',
  'same',
  'unreached',
] as const
export type Verdict = (typeof VERDICTS)[number]

export interface Judgement {
  readonly verdict: Verdict
  /** A seed that shows the verdict. */
  readonly seed?: number
  readonly violation?: string
}

/** A mutant hangs if a seed takes this much more CPU time than in the baseline. */
const SPARE_CPU_MS = 20_000
const CPU_FACTOR = 5
const BASELINE_CPU_MS_MAX = 600_000

export function isStronger(one: Verdict, other: Verdict): boolean {
  return VERDICTS.indexOf(one) < VERDICTS.indexOf(other)
}

/** Runs the seeds on the unchanged product, and records which of the sites each seed evaluates. */
export async function runBaseline(
  sites: readonly MutationSite[],
  seeds: readonly number[],
  jobs: number,
): Promise<Step[]> {
  const sources = sourcesOf(sites, (text, own) =>
    instrumented(
      text,
      own.map(({ id, expression }) => ({ ...expression, call: `globalThis.reachedSites.add('${id}')` })),
    ),
  )
  const shares = Map.groupBy(seeds, seed => seed % jobs)
  const steps: Step[] = []
  await withRunners([...shares.values()], jobs, async (share, runner) => {
    const load = await runner.load(sources)
    if (load.failure !== undefined) throw new Error(`the baseline did not load: ${load.failure}`)
    for (const seed of share) {
      const step = await runner.run(seed, BASELINE_CPU_MS_MAX)
      if (step.runHash === undefined)
        throw new Error(`the baseline did not finish seed ${seed}: ${step.failure}`)
      steps.push({ ...step, reached: [...load.reached, ...step.reached] })
    }
  })
  return steps.sort((a, b) => (a.seed ?? 0) - (b.seed ?? 0))
}

export function reaches({ reached }: Step, sites: readonly MutationSite[]): boolean {
  return sites.some(({ id }) => reached.includes(id))
}

/**
 * Runs mutants together on the seeds that evaluate one of them, until a verdict is stronger than `tolerated`. Returns
 * the strongest verdict.
 */
export async function runMutants(
  runner: Runner,
  sites: readonly MutationSite[],
  baseline: readonly Step[],
  tolerated: Verdict = 'differs',
): Promise<Judgement> {
  const steps = baseline.filter(step => reaches(step, sites))
  if (steps.length === 0) return { verdict: 'unreached' }
  const { failure } = await runner.load(
    sourcesOf(sites, (text, own) => own.toSorted((a, b) => b.start - a.start).reduce(mutated, text)),
  )
  if (failure !== undefined) return { verdict: 'found-at-load', violation: failure }
  let strongest: Judgement = { verdict: 'same' }
  for (const step of steps) {
    const judgement = judge(await runner.run(step.seed ?? 0, SPARE_CPU_MS + CPU_FACTOR * step.cpuMs), step)
    if (isStronger(judgement.verdict, tolerated)) return judgement
    if (isStronger(judgement.verdict, strongest.verdict)) strongest = judgement
  }
  return strongest
}

function sourcesOf(
  sites: readonly MutationSite[],
  change: (text: string, own: readonly MutationSite[]) => string,
): Record<string, string> {
  return Object.fromEntries(
    [...Map.groupBy(sites, ({ file }) => file)].map(([file, own]) => [
      compiledUrl(file).href,
      change(compiledText(file), own),
    ]),
  )
}

export function judge(
  { seed = 0, failure, isHanging, runHash, seenHash }: StepResult,
  baseline: Step,
): Judgement {
  const isSeen = seenHash !== baseline.seenHash
  if (failure !== undefined) {
    const verdict = isHanging === true ? 'found-hanging' : isSeen ? 'found' : 'found-internal'
    return { verdict, seed, violation: failure }
  }
  return runHash === baseline.runHash
    ? { verdict: 'same' }
    : { verdict: isSeen ? 'differs' : 'internal', seed }
}
