import { fork } from 'node:child_process'
import { once } from 'node:events'
import { groupBy } from '../../runtime/lib/ports/group-by.ts'
import type { Step, Trial } from './mutant-process.ts'
import { instrumented, mutated } from './operators.ts'
import { compiledText, compiledUrl, type Site } from './sites.ts'

export const FOUND_VERDICTS = ['found', 'found-at-load', 'found-hanging'] as const
export const VERDICTS = [...FOUND_VERDICTS, 'differs', 'same', 'unreached'] as const

export interface Judgement {
  readonly verdict: (typeof VERDICTS)[number]
  /** The first seed that failed. For `differs`, the first seed that differed from the baseline. */
  readonly seed?: number
  readonly violation?: string
  /** For `differs`, the first seed in which processes saw other snapshots, or saw them at other times. */
  readonly seenSeed?: number
}

/** A step of a trial. If the process ended during the step, `failure` describes how. */
export type Ended = Step & { readonly isHanging?: boolean }

/** A mutant hangs if a seed takes this much more CPU time than in the baseline. */
const SPARE_CPU_MS = 20_000
const CPU_FACTOR = 5
const BASELINE_CPU_MS_MAX = 600_000

/** Runs the seeds on the unchanged product, and records which of the sites each seed evaluates. */
export async function runBaseline(
  sites: readonly Site[],
  seeds: readonly number[],
  jobs: number,
): Promise<Step[]> {
  const sources = Object.fromEntries(
    [...new Set(sites.map(({ file }) => file))].map(file => {
      const probes = sites
        .filter(site => site.file === file)
        .map(({ id, expression }) => ({ ...expression, call: `globalThis.reachedSites.add('${id}')` }))
      return [compiledUrl(file).href, instrumented(compiledText(file), probes)]
    }),
  )
  const shares = Array.from({ length: Math.min(jobs, seeds.length) }, async (_, job) => {
    const share = seeds.filter((_seed, index) => index % jobs === job)
    const limited = share.map(seed => ({ seed, cpuMsMax: BASELINE_CPU_MS_MAX }))
    const [load, ...steps] = await runTrial({ sources, seeds: limited, stopsAtFailure: false })
    if (load === undefined || steps.length < share.length)
      throw new Error(`the baseline did not finish: ${(steps.at(-1) ?? load)?.failure}`)
    return steps.map(step => ({ ...step, reached: [...load.reached, ...step.reached] }))
  })
  return (await Promise.all(shares)).flat().toSorted((a, b) => (a.seed ?? 0) - (b.seed ?? 0))
}

/** Runs a mutant on the seeds that evaluate its site, until one fails. `baseline` has only seeds that pass. */
export async function runMutant(site: Site, baseline: readonly Step[]): Promise<Judgement> {
  const seeds = baseline.filter(({ reached }) => reached.includes(site.id)).map(limitOf)
  if (seeds.length === 0) return { verdict: 'unreached' }
  return judge(await runTrial({ sources: sourcesOf([site]), seeds, stopsAtFailure: true }), baseline)
}

/** Runs mutants together, and returns the index of the first seed that does not run as in the baseline, or -1. */
export async function firstDifference(sites: readonly Site[], baseline: readonly Step[]): Promise<number> {
  const seeds = baseline.map(step => ({ ...limitOf(step), runHash: step.runHash ?? '' }))
  const [, ...steps] = await runTrial({ sources: sourcesOf(sites), seeds, stopsAtFailure: true })
  return baseline.findIndex(({ runHash }, index) => steps[index]?.runHash !== runHash)
}

function limitOf({ seed = 0, cpuMs }: Step): Trial['seeds'][number] {
  return { seed, cpuMsMax: SPARE_CPU_MS + CPU_FACTOR * cpuMs }
}

function sourcesOf(sites: readonly Site[]): Trial['sources'] {
  return Object.fromEntries(
    [...groupBy(sites, ({ file }) => file)].map(([file, own]) => [
      compiledUrl(file).href,
      own.toSorted((a, b) => b.start - a.start).reduce(mutated, compiledText(file)),
    ]),
  )
}

export function judge(steps: readonly Ended[], baseline: readonly Step[]): Judgement {
  const { seed, failure, isHanging } = steps.at(-1) ?? {}
  if (failure !== undefined) {
    const verdict = isHanging === true ? 'found-hanging' : seed === undefined ? 'found-at-load' : 'found'
    return { verdict, ...(seed !== undefined && { seed }), violation: failure }
  }
  const firstOther = (...hashes: readonly ('runHash' | 'seenHash')[]): number | undefined =>
    steps.find(step =>
      hashes.some(hash => step[hash] !== baseline.find(one => one.seed === step.seed)?.[hash]),
    )?.seed
  const [first, seenSeed] = [firstOther('runHash'), firstOther('seenHash')]
  if (first === undefined) return { verdict: 'same' }
  return { verdict: 'differs', seed: first, ...(seenSeed !== undefined && { seenSeed }) }
}

export async function runTrial(trial: Trial): Promise<Ended[]> {
  const child = fork(new URL('mutant-process.js', import.meta.url))
  const steps: Ended[] = []
  child.on('message', (step: Step) => steps.push(step))
  child.send(trial)
  const [code, signal] = (await once(child, 'close')) as [number | null, string | null]
  if (code === 0) return steps
  const seed = trial.seeds[steps.length - 1]?.seed
  const isHanging = signal === 'SIGALRM'
  const failure = isHanging ? 'it used up its CPU time' : `its process exited with ${code ?? signal}`
  return [...steps, { ...(seed !== undefined && { seed }), failure, isHanging, reached: [], cpuMs: 0 }]
}
