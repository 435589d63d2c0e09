import type { Session } from '../../../runtime/cli/session.ts'
import type { PromiseNumber, Trial } from '../../company/promises.ts'
import { runCompany } from '../../company/run-company.ts'
import { renderTrace } from '../../trace/render-trace.ts'
import { parseSeeds, rejectSingleRunFlags, type SimulateFlags, usageError } from './parse-simulate.ts'

export const COMPANY = {
  name: 'company',
  shows: 'the five promises, amid merges and outages (accepts --seeds)',
  about:
    'Merges, approvals and outages meet deploys and failovers, in two services with staging and production.',
} as const

const CONFLICTING_FLAGS = ['jobs', 'for', 'set', 'only', 'shrink'] as const

const PROMISES: readonly {
  readonly promise: PromiseNumber
  readonly title: string
  readonly targetPercent: number
}[] = [
  { promise: 1, title: 'a good change arrives', targetPercent: 95 },
  { promise: 2, title: 'a harmful change stops', targetPercent: 95 },
  { promise: 3, title: 'a mitigation arrives and stays', targetPercent: 100 },
  { promise: 4, title: 'success is true', targetPercent: 100 },
  { promise: 5, title: 'an outage has an alert, and the fleet converges', targetPercent: 100 },
]

/** Runs `konor simulate --scenario company`. Returns whether each promise met its target. */
export async function runCompanySeeds(session: Session, flags: SimulateFlags): Promise<boolean> {
  const conflicting = CONFLICTING_FLAGS.find(flag => flags[flag] !== undefined)
  if (conflicting !== undefined) throw usageError(`--scenario cannot be combined with --${conflicting}`)
  const { from, to } = parseSeeds(flags) ?? { from: 1, to: 1 }
  if (from !== to) rejectSingleRunFlags(flags)
  const trials: (Trial & { readonly seed: number })[] = []
  let trace = ''
  for (let seed = from; seed <= to; seed++) {
    session.io.progress(`seed ${seed - from + 1} of ${to - from + 1}`)
    const run = await runCompany(seed)
    trials.push(...run.trials.map(one => ({ ...one, seed })))
    if (flags.trace === true) trace = renderTrace(run.traceLines(), { digits: 1 })
  }
  session.io.progress(undefined)
  const failures = trials.filter(({ failure }) => failure !== undefined)
  const promises = PROMISES.map(one => {
    const [total = 0, failed = 0] = [trials, failures].map(
      all => all.filter(({ promise }) => promise === one.promise).length,
    )
    return {
      ...one,
      total,
      held: total - failed,
      met: total > 0 && 100 * (total - failed) >= one.targetPercent * total,
    }
  })
  const lines = [
    ...failures.map(({ seed, promise, failure }) => `seed ${seed}, promise ${promise}: ${failure}`),
    ...promises.map(({ promise, title, held, total, targetPercent, met }) => {
      const percent = (Math.floor((1_000 * held) / (total || 1)) / 10).toFixed(1)
      return `${promise}. ${title}: ${held} of ${total} (${percent} %), target ${targetPercent} % ${met ? 'met' : 'MISSED'}`
    }),
    ...failures
      .slice(0, 1)
      .map(({ seed }) => `rerun:  konor simulate --scenario company --seed ${seed} --trace`),
  ]
  await session.print({
    data: { scenario: COMPANY.name, runs: to - from + 1, promises, failures, ...(trace && { trace }) },
    names: [`scenario/${COMPANY.name}`],
    text: () => `${trace}${lines.join('\n')}\n`,
  })
  return promises.every(({ met }) => met)
}
