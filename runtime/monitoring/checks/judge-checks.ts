import { type Check, isProbe, probeName } from './check.ts'
import { compareWithControl, PAIRS_MIN } from './compare-with-control.ts'
import { HEARTBEAT_NAMES, isHeartbeatName } from './heartbeat-evidence.ts'
import type { ProbeAnswer } from './probes/probe.ts'
import type { PrometheusAnswer } from './prometheus/prometheus.ts'
import { meanOf, type Stretch } from './measured-store.ts'

/** What can come of checks, the worst first. `unknown`: there was nothing to judge by, which is not healthy. */
export const CHECK_VERDICTS = ['failed', 'unknown', 'inconclusive', 'passed'] as const
export type CheckVerdict = (typeof CHECK_VERDICTS)[number]

/** Findings of one verdict: they are journaled. */
export const FINDINGS_MAX = 32
const NAME_SHOWN_MAX = 80

/** What was measured of one thing while the rollout ran. */
export interface ComparedSides {
  readonly candidate: readonly Stretch[]
  readonly control: readonly Stretch[]
}

/** All that checks are judged by, under the names that they use. What is missing was not measured. */
export interface CheckEvidence {
  readonly metrics: Readonly<Record<string, ComparedSides>>
  readonly heartbeats: Readonly<Record<string, ComparedSides>>
  readonly prometheus: Readonly<Record<string, PrometheusAnswer>>
  /** By `probeName`. */
  readonly probes?: Readonly<Record<string, ProbeAnswer>>
}

export interface Judgement {
  readonly verdict: CheckVerdict
  /** One plain sentence for each check, the worst first. */
  readonly findings: readonly string[]
}

interface Finding {
  readonly verdict: CheckVerdict
  readonly text: string
}

/** Judges checks by what was measured; the worst verdict of all counts. No checks have passed. */
export function judgeChecks(checks: readonly Check[], evidence: CheckEvidence): Judgement {
  const found = checks.flatMap(check => findingsOf(check, evidence))
  const sorted = found.toSorted(
    (a, b) => CHECK_VERDICTS.indexOf(a.verdict) - CHECK_VERDICTS.indexOf(b.verdict),
  )
  return {
    verdict: sorted[0]?.verdict ?? 'passed',
    findings: sorted.slice(0, FINDINGS_MAX).map(({ text }) => text),
  }
}

function findingsOf(check: Check, evidence: CheckEvidence): Finding[] {
  const { source } = check
  if ('prometheus' in source) return judgeAnswer(check, source.prometheus, evidence.prometheus)
  if (isProbe(source)) return judgeProbe(check, probeName(source), evidence.probes)
  const [name, measured] =
    'metric' in source ? [source.metric, evidence.metrics] : [source.heartbeat, evidence.heartbeats]
  const sides = Object.hasOwn(measured, name) ? measured[name] : undefined
  const { candidate = [], control = [] } = sides ?? {}
  if ('heartbeat' in source && !isHeartbeatName(name))
    return [
      { verdict: 'unknown', text: `agents do not measure ${name}: use one of ${HEARTBEAT_NAMES.join(', ')}` },
    ]
  const mean = meanOf(candidate)
  if (mean === undefined) return [{ verdict: 'unknown', text: `no node with the candidate reported ${name}` }]
  const { worseThanControl: allowed } = check
  const compared = allowed === undefined ? [] : [judgeAgainstControl(name, { candidate, control }, allowed)]
  return [...judgeBounds(name, check, [mean]), ...compared]
}

function judgeAnswer(
  check: Check,
  query: string,
  answers: Readonly<Record<string, PrometheusAnswer>>,
): Finding[] {
  const answer = Object.hasOwn(answers, query) ? answers[query] : undefined
  const name =
    query.length <= NAME_SHOWN_MAX ? query : `${query.slice(0, NAME_SHOWN_MAX - 1).toWellFormed()}…`
  if (answer === undefined) return [{ verdict: 'unknown', text: `${name} was not queried` }]
  if ('failure' in answer) return [{ verdict: 'unknown', text: `${name}: ${answer.failure}` }]
  return judgeBounds(name, check, answer.values)
}

/** A limit is held against the number that a probe gave, and only when the probe itself says that all is well. */
function judgeProbe(check: Check, name: string, answers: CheckEvidence['probes']): Finding[] {
  const answer = answers?.[name]
  if (answer === undefined) return [{ verdict: 'unknown', text: `${name} was not queried` }]
  const { verdict, how, value } = answer
  if (verdict !== 'passed' || (check.max === undefined && check.min === undefined))
    return [{ verdict, text: `${name} ${how}` }]
  if (value === undefined)
    return [{ verdict: 'unknown', text: `${name} returned no number to compare with its limit` }]
  return judgeBounds(name, check, [value])
}

/** The highest of the values must not be above `max`, the lowest not below `min`. */
function judgeBounds(name: string, { max, min }: Check, values: readonly number[]): Finding[] {
  const found: Finding[] = []
  if (max !== undefined) {
    const highest = Math.max(...values)
    const isAbove = highest > max
    const text = `${name} ${plain(highest, max)} is ${isAbove ? '' : 'not '}above ${max}`
    found.push({ verdict: isAbove ? 'failed' : 'passed', text })
  }
  if (min !== undefined) {
    const lowest = Math.min(...values)
    const isBelow = lowest < min
    const text = `${name} ${plain(lowest, min)} is ${isBelow ? '' : 'not '}below ${min}`
    found.push({ verdict: isBelow ? 'failed' : 'passed', text })
  }
  return found
}

function judgeAgainstControl(name: string, sides: ComparedSides, allowedShare: number): Finding {
  if (sides.control.length === 0) return { verdict: 'unknown', text: `no control node reported ${name}` }
  const { outcome, pairs, candidate, control } = compareWithControl(sides, allowedShare)
  const allowed = `${plain(allowedShare * 100)} %`
  const [ours, theirs] = [plain(candidate, control), plain(control, candidate)]
  switch (outcome) {
    case 'worse': {
      const share = control === 0 ? '' : `${plain(((candidate - control) / Math.abs(control)) * 100)} % `
      return { verdict: 'failed', text: `${name} ${ours} is ${share}worse than the control's ${theirs}` }
    }
    case 'no-worse':
      return {
        verdict: 'passed',
        text: `${name} ${ours} is not more than ${allowed} worse than the control's ${theirs}`,
      }
    case 'unclear':
      return {
        verdict: 'inconclusive',
        text: `inconclusive whether ${name} ${ours} is more than ${allowed} worse than the control's ${theirs}`,
      }
    case 'too-few':
      return {
        verdict: 'inconclusive',
        text: `${name} has too little data to compare (${pairs} of ${PAIRS_MIN} time buckets)`,
      }
  }
}

/** A number for people: three digits that count, or as many as it takes to tell it from the one beside it. */
function plain(value: number, beside?: number): string {
  for (const digits of [3, 5, 8]) {
    const short = Math.abs(value) >= 10 ** digits ? Math.round(value) : Number(value.toPrecision(digits))
    if (short !== beside || value === beside) return String(short)
  }
  return String(value)
}
