import { type ComparisonNote, isComparisonWarning } from '../../../policies/vocabulary/comparison-record.ts'
import { clipText } from '../../network/links/clip-text.ts'
import { type Check, isProbe, probeName } from './check.ts'
import { compareWave, type WaveSeries } from './compare-wave.ts'
import { compareWithControl, PAIRS_MIN } from './compare-with-control.ts'
import { GAP_REASONS } from './comparison-text.ts'
import { HEARTBEAT_NAMES, isHeartbeatName } from './heartbeat-names.ts'
import type { ProbeResult } from './probes/probe.ts'
import type { PrometheusEvidence } from './prometheus/gather-evidence.ts'
import { meanOf, type Bucket } from './measurement-store.ts'

/** Check verdicts, worst first. `unknown` means that there was no data, which does not count as healthy. */
const CHECK_VERDICTS = ['failed', 'unknown', 'inconclusive', 'passed'] as const
export type CheckVerdict = (typeof CHECK_VERDICTS)[number]

/** Maximum number of findings per verdict. Findings are written to the journal. */
const FINDINGS_MAX = 32
const NAME_SHOWN_MAX = 80

/** The samples of one metric during the rollout, for the candidate and the control. */
export interface ComparedSides {
  readonly candidate: readonly Bucket[]
  readonly control: readonly Bucket[]
  /** In a wave, `worseThanControl` compares these instead. */
  readonly series?: WaveSeries | undefined
}

/** All inputs to the checks, keyed by the names that the checks use. A missing key was not measured. */
export interface CheckEvidence {
  readonly metrics: Readonly<Record<string, ComparedSides>>
  readonly heartbeats: Readonly<Record<string, ComparedSides>>
  readonly prometheus: Readonly<Record<string, PrometheusEvidence>>
  /** Keyed by `probeName`. */
  readonly probes?: Readonly<Record<string, ProbeResult>>
  /** A wave's comparison never stops a rollback or an urgent change. */
  readonly isMitigation?: boolean
}

export interface CheckResult {
  readonly verdict: CheckVerdict
  /** One sentence per check, worst first. */
  readonly findings: readonly string[]
  /** Set if a wave was compared. It lists the comparisons that only warned, or tested nothing. */
  readonly comparisons?: readonly ComparisonNote[]
}

export interface Finding {
  readonly verdict: CheckVerdict
  readonly text: string
  readonly comparisons?: readonly ComparisonNote[]
}

/** Evaluates checks against the evidence and returns the worst verdict. An empty list passes. */
export function evaluateChecks(checks: readonly Check[], evidence: CheckEvidence): CheckResult {
  return worstOf(checks.flatMap(check => findingsOf(check, evidence)))
}

export function worstOf(found: readonly Finding[]): CheckResult {
  const sorted = found.toSorted(
    (a, b) => CHECK_VERDICTS.indexOf(a.verdict) - CHECK_VERDICTS.indexOf(b.verdict),
  )
  return {
    verdict: sorted[0]?.verdict ?? 'passed',
    findings: sorted.slice(0, FINDINGS_MAX).map(({ text }) => text),
    ...(found.some(one => one.comparisons) && { comparisons: found.flatMap(one => one.comparisons ?? []) }),
  }
}

function findingsOf(check: Check, evidence: CheckEvidence): Finding[] {
  const { source } = check
  if ('prometheus' in source) return evaluatePrometheus(check, source.prometheus, evidence.prometheus)
  if (isProbe(source)) return evaluateProbe(check, probeName(source), evidence.probes)
  const [name, measured] =
    'metric' in source ? [source.metric, evidence.metrics] : [source.heartbeat, evidence.heartbeats]
  const sides = Object.hasOwn(measured, name) ? measured[name] : undefined
  const { candidate = [], control = [], series } = sides ?? {}
  if ('heartbeat' in source && !isHeartbeatName(name))
    return [
      { verdict: 'unknown', text: `agents do not measure ${name}: use one of ${HEARTBEAT_NAMES.join(', ')}` },
    ]
  const mean = meanOf(candidate)
  const unreported: Finding = { verdict: 'unknown', text: `no node with the candidate reported ${name}` }
  const { worseThanControl: allowed } = check
  if (series !== undefined && allowed !== undefined) {
    const hasLimit = (check.max ?? check.min) !== undefined
    const bounds = mean === undefined ? [unreported] : evaluateBounds(name, check, [mean])
    return [...(hasLimit ? bounds : []), evaluateWave(name, series, allowed, evidence.isMitigation === true)]
  }
  if (mean === undefined) return [unreported]
  const compared =
    allowed === undefined ? [] : [evaluateAgainstControl(name, { candidate, control }, allowed)]
  return [...evaluateBounds(name, check, [mean]), ...compared]
}

function evaluatePrometheus(
  check: Check,
  query: string,
  answers: Readonly<Record<string, PrometheusEvidence>>,
): Finding[] {
  const answer = Object.hasOwn(answers, query) ? answers[query] : undefined
  const name = clipText(query, NAME_SHOWN_MAX)
  if (answer === undefined) return [{ verdict: 'unknown', text: `${name} was not queried` }]
  if ('failure' in answer) return [{ verdict: 'unknown', text: `${name}: ${answer.failure}` }]
  const gaps: Finding[] =
    answer.gap === undefined ? [] : [{ verdict: 'unknown', text: `${name}: ${answer.gap}` }]
  const bounds = evaluateBounds(name, check, answer.values).map(({ verdict, text }) => ({
    verdict,
    text: verdict === 'passed' && answer.basis !== undefined ? `${text} (${answer.basis})` : text,
  }))
  return [...bounds, ...gaps]
}

/** Compares a probe's value with its limits only if the probe itself passed. */
function evaluateProbe(check: Check, name: string, answers: CheckEvidence['probes']): Finding[] {
  const answer = answers?.[name]
  if (answer === undefined) return [{ verdict: 'unknown', text: `${name} was not queried` }]
  const { verdict, how, value } = answer
  if (verdict !== 'passed' || (check.max === undefined && check.min === undefined))
    return [{ verdict, text: `${name} ${how}` }]
  if (value === undefined)
    return [{ verdict: 'unknown', text: `${name} returned no number to compare with its limit` }]
  return evaluateBounds(name, check, [value])
}

/** Compares the highest value with `max` and the lowest with `min`. */
function evaluateBounds(name: string, { max, min }: Check, values: readonly number[]): Finding[] {
  const found: Finding[] = []
  if (max !== undefined) {
    const highest = Math.max(...values)
    const isAbove = highest > max
    const text = `${name} ${formatNumber(highest, max)} is ${isAbove ? '' : 'not '}above ${max}`
    found.push({ verdict: isAbove ? 'failed' : 'passed', text })
  }
  if (min !== undefined) {
    const lowest = Math.min(...values)
    const isBelow = lowest < min
    const text = `${name} ${formatNumber(lowest, min)} is ${isBelow ? '' : 'not '}below ${min}`
    found.push({ verdict: isBelow ? 'failed' : 'passed', text })
  }
  return found
}

function evaluateAgainstControl(name: string, sides: ComparedSides, allowedShare: number): Finding {
  if (sides.control.length === 0) return { verdict: 'unknown', text: `no control node reported ${name}` }
  const { outcome, pairs, candidate, control } = compareWithControl(sides, allowedShare)
  const allowed = `${formatNumber(allowedShare * 100)} %`
  const [ours, theirs] = [formatNumber(candidate, control), formatNumber(control, candidate)]
  switch (outcome) {
    case 'worse': {
      const share =
        control === 0 ? '' : `${formatNumber(((candidate - control) / Math.abs(control)) * 100)} % `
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

/** Only harm stops a wave. Missing evidence lets it continue, with a note for the job's result. */
function evaluateWave(
  name: string,
  series: WaveSeries,
  allowedShare: number,
  isMitigation: boolean,
): Finding {
  const { outcome, earlier, others } = compareWave(series, allowedShare)
  const references = (
    [
      [earlier, 'expected from its earlier values'],
      [others, 'on the unchanged nodes'],
    ] as const
  ).flatMap(([one, source]) =>
    one?.outcome === outcome ? `${formatNumber(one.control, one.candidate)} ${source}` : [],
  )
  const subject = `${name} ${formatNumber((others ?? earlier)?.candidate ?? 0)}`
  const margin = `more than ${formatNumber(allowedShare * 100)} % worse than ${references.join(' and ')}`
  if (outcome === 'no-worse')
    return { verdict: 'passed', text: `${subject} is not ${margin}`, comparisons: [] }
  if (outcome === 'worse' && !isMitigation)
    return { verdict: 'failed', text: `${subject} is ${margin}`, comparisons: [] }
  const note: ComparisonNote = {
    name: clipText(name, NAME_SHOWN_MAX),
    gap: outcome === 'worse' ? 'worse-but-mitigation' : outcome,
  }
  const text = `${isComparisonWarning(note) ? 'warning' : 'untested'}: ${note.name} ${GAP_REASONS[note.gap]}`
  return { verdict: 'passed', text, comparisons: [note] }
}

/** Formats a number with three significant digits, or more if needed to distinguish it from `other`. */
function formatNumber(value: number, other?: number): string {
  for (const digits of [3, 5, 8]) {
    const short = Math.abs(value) >= 10 ** digits ? Math.round(value) : Number(value.toPrecision(digits))
    if (short !== other || value === other) return String(short)
  }
  return String(value)
}
