import type { Violation } from '../../checkers/evidence.ts'
import type { RunSummary } from '../../run/run-summary.ts'
import { describeOptions, type SimulationOptions } from '../../run/simulation-options.ts'
import { programVersion } from '../../../runtime/cli/program-version.ts'

/** The guarantees, indexed by their numbers in the architecture document. */
const GUARANTEES: readonly string[] = [
  'the run completes',
  'an accepted job is never lost and always finishes',
  'a process never sees a mix of revisions, or a revision that its policy did not allow',
  'a policy commits only when its conditions are met',
  'a node returns to earlier content only through a rollback or a reported fallback',
  'after faults, every live node runs the committed revision or reports why it does not',
  'the same journal produces the same state, and the same seed the same trace',
  'an effect is applied at most once',
  'each epoch has one writer',
  'conflicting jobs never run concurrently, and no job starves',
  'a crashed node is detected, and a live node is not declared offline',
  'every change has one audit record',
  'corrupt data is detected and never used, and resource use is bounded',
  'a wave does not advance before its processes have baked',
  "one team's commands never change another team's state",
  'reading values requires a role',
  'a change reaches a group only after its upstream groups ran it for the soak time',
  'a replaced value goes no further',
  'an undo is immediate',
  'an urgent change passes all waits and carries no other change',
  'a change goes as far and as fast as its policy allows, and no further',
  'the API shows what happened',
  'a rollback restores the earlier values, and its value does not return unasked',
  'fresh reads and writes of a key are linearizable',
  'a value that takes its nodes down stops there, and a harmless one commits without a person',
]

/** Maximum number of violations to print per guarantee. */
const SHOWN_PER_GUARANTEE_MAX = 3

/** Returns the line that identifies a run. It suffices to reproduce the run. */
export function renderRunIdentity(commit: string, options: SimulationOptions): string {
  return `seed ${options.seed}  commit ${commit}  ${describeOptions(options)}\n`
}

/** Returns the command that reproduces the run exactly. */
export function rerunCommand(
  { seed, only }: SimulationOptions,
  set: readonly string[],
  ...flags: string[]
): string {
  const settings = set.map(text => `--set ${text}`)
  const chosen = only === null ? [] : [`--only ${only.join(',') || 'none'}`]
  return ['konor simulate', `--seed ${seed}`, ...settings, ...chosen, ...flags].join(' ')
}

export function renderVerdict(run: RunSummary): string {
  const { violations, commits, records, events, virtualMs, traceHash } = run
  const figures = `${commits} commits, ${records} records, ${events} events in ${(virtualMs / 1_000).toFixed(0)} s of virtual time`
  if (violations.length === 0 && commits === 0)
    return `FAILED: no revision was committed, so the run proves nothing (${figures})\n`
  if (violations.length === 0) return `all invariants held: ${figures}, trace ${traceHash}\n`
  return `FAILED (${figures}, trace ${traceHash})\n${renderViolations(violations)}`
}

/** Formats violations by guarantee, in order of discovery. Shows the first few of each and counts the rest. */
export function renderViolations(violations: readonly Violation[]): string {
  const guarantees = [...new Set(violations.map(({ promise }) => promise))]
  return guarantees
    .map(promise => {
      const lines = violations.filter(one => one.promise === promise).map(({ what }) => `          ${what}\n`)
      const rest = lines.length - SHOWN_PER_GUARANTEE_MAX
      const more = rest > 0 ? `          and ${rest} more (-o json lists all)\n` : ''
      return `  violated: ${promise}. ${GUARANTEES[promise] ?? ''}\n${lines.slice(0, SHOWN_PER_GUARANTEE_MAX).join('')}${more}`
    })
    .join('')
}

/** Returns the commit of this build, or its version if the build has no commit. */
export function programCommit(): string {
  const version = programVersion()
  return /\+([0-9a-f]+(?:\.changed)?)$/.exec(version)?.[1] ?? `v${version}`
}
