// Applies the rules to one process name in one pool of nodes. The first rule that matches decides.

import { failureRateOf, successesOf, sumOfRequests } from '../../../../actors/domain/request-counts.ts'
import { ANSWERS_MIN, isEnoughToJudge } from '../../../../actors/domain/traffic.ts'
import type { ProcessMemory } from '../../../../policies/vocabulary/request-record.ts'
import type { Finding } from '../evaluate-checks.ts'
import { provenWindows, suspectWindow } from './failure-rates.ts'
import { ejectionOf, hasRegained, haveOthersKeptPace, haveStopped } from './lost-traffic.ts'
import {
  isShared,
  judgedWindow,
  last,
  MINUTE,
  type ProcessEvidence,
  ratesText,
  referencesOf,
  TEN_SECONDS,
  usualOf,
} from './process-evidence.ts'
import { type Hold, holdOf } from './refusal-hold.ts'
import { type Refusals, refusalsOf } from './refusals.ts'

const HEALTHY_RATE_MAX = 0.5

export interface Rules {
  /** The number of slots for which a rise must last. */
  readonly shortest: number
  /** The slot at which the bake time is over. */
  readonly bakeDue: number
  /** The slot at which a wave stops waiting for its answers. */
  readonly answersDue: number
  /** The slot from which refusals raise a warning. */
  readonly warningsDue: number
  readonly stopsRefusals: boolean
  /** The name of the group, if a later group waits for it to commit the change. */
  readonly awaitedGroup: string | undefined
  /** The nodes have passed their bake, so only harm counts, and missing requests do not. */
  readonly hasPassed: boolean
}

export interface ProcessFinding extends Finding {
  /** `pending` waits without a suspicion, and `unclear` needs a person. `unjudged` and `warned` pass. */
  readonly status?: 'pending' | 'unclear' | 'unjudged' | 'warned'
  /** The finding is about the failure rate of a whole process. */
  readonly isFailing?: true
  readonly place?: { readonly process: string; readonly route?: string }
}

export interface ProcessVerdict extends ProcessFinding {
  readonly memory: ProcessMemory
  /** Clear refusals that roll nothing back. */
  readonly warning?: string
}

export function judgeProcess(process: ProcessEvidence, rules: Rules, known?: ProcessMemory): ProcessVerdict {
  const refusals = refusalsOf(process, rules.shortest)
  const stopping = rules.stopsRefusals && refusals?.verdict !== 'passed' ? refusals : undefined
  const ejection = ejectionFinding(process, known?.lostPace)
  const sum = sumOfRequests(process.recent)
  const answers = rules.stopsRefusals ? successesOf(sum) : sum.total - sum.failed
  const group = rules.stopsRefusals ? rules.awaitedGroup : undefined
  const hold = holdOf(process, refusals, { group, bakeDue: rules.bakeDue }, known)
  const memory: ProcessMemory = {
    process: process.name,
    answers: Math.min(ANSWERS_MIN, Math.max(answers, known?.answers ?? 0)),
    hasFailed: sum.failed > 0 || known?.hasFailed === true,
    ...(ejection && { lostPace: ejection.pace }),
    ...hold.memory,
  }
  const suspicion = suspicionOf(process) ?? stopping ?? hold.refusing
  const warning =
    refusals?.isClear && !stopping && process.slotCount >= rules.warningsDue ? refusals.text : undefined
  const finding =
    failureOf(process, rules, stopping) ??
    ejection ??
    (rules.hasPassed ? suspicion : blockerOf(process, rules, memory, hold, suspicion)) ??
    passOf(process, rules, warning)
  return { ...finding, place: { process: process.name }, memory, ...(warning !== undefined && { warning }) }
}

function failureOf(
  process: ProcessEvidence,
  { shortest }: Rules,
  refusals?: Refusals,
): ProcessFinding | undefined {
  const [window] = provenWindows(process, shortest)
  if (window !== undefined) return { verdict: 'failed', text: ratesText(process, window), isFailing: true }
  return refusals?.verdict === 'failed' ? refusals : undefined
}

/** `lostPace` continues a suspicion whose failures are older than the slots. */
function ejectionFinding(
  process: ProcessEvidence,
  lostPace: number | undefined,
): (ProcessFinding & { readonly pace: number }) | undefined {
  const unclear = { verdict: 'unknown', status: 'unclear' } as const
  const lost = 'Its successes have not regained half their pace'
  const ejection = ejectionOf(process)
  if (ejection === undefined) {
    // The oldest slots may precede the failures.
    const newest = process.recent.slice(0, MINUTE)
    if (lostPace === undefined || hasRegained(newest, lostPace) || isShared(process, MINUTE)) return undefined
    const verdict = process.slotCount < MINUTE ? ({ verdict: 'inconclusive' } as const) : unclear
    const text = `${process.name} failed requests with the change. ${lost}`
    return { ...verdict, pace: lostPace, text, isFailing: true }
  }
  // Just after a failure, no pace can be measured yet.
  const text =
    ejection.age > TEN_SECONDS
      ? `${ratesText(process, ejection.age)}. ${lost}`
      : ratesText(process, suspectWindow(process, judgedWindow(process)) ?? ejection.age)
  const found = { pace: ejection.pace, text, isFailing: true } as const
  if (Math.min(ejection.age, process.slotCount) < MINUTE) return { ...found, verdict: 'inconclusive' }
  return haveOthersKeptPace(process, ejection) ? { ...found, verdict: 'failed' } : { ...found, ...unclear }
}

function suspicionOf(process: ProcessEvidence): ProcessFinding | undefined {
  const window = suspectWindow(process, judgedWindow(process))
  if (window === undefined) return undefined
  const rates = ratesText(process, window)
  return isShared(process, Math.min(window, process.recent.length))
    ? { verdict: 'unknown', text: `${rates}, so the cause may be shared` }
    : { verdict: 'inconclusive', text: rates, isFailing: true }
}

/** Returns what keeps a bake from ending. */
function blockerOf(
  process: ProcessEvidence,
  { answersDue }: Rules,
  { answers, hasFailed }: ProcessMemory,
  { unrecovered, mayEnd }: Hold,
  suspicion: Finding | undefined,
): ProcessFinding | undefined {
  const { name, baseline, slotCount } = process
  if (suspicion?.verdict === 'unknown') return suspicion
  if (unrecovered !== undefined) return suspicion ?? unrecovered
  if (haveStopped(process) && !mayEnd)
    return (
      suspicion ?? {
        verdict: 'unknown',
        text: `${name} was busy before the change, and its requests have stopped`,
      }
    )
  const usual = usualOf(baseline)
  if (answers >= ANSWERS_MIN || successesOf(usual) === 0 || failureRateOf(usual) >= HEALTHY_RATE_MAX)
    return suspicion
  const text = `${name} has served ${answers} of the ${ANSWERS_MIN} good responses that it needs${hasFailed ? ', and failed at least one request' : ''}`
  if (slotCount < answersDue) return suspicion ?? { verdict: 'inconclusive', status: 'pending', text }
  return hasFailed ? { verdict: 'unknown', status: 'unclear', text } : suspicion
}

function passOf(process: ProcessEvidence, { hasPassed }: Rules, warning?: string): ProcessFinding {
  const window = judgedWindow(process)
  const { total, failed, refused = 0 } = last(process.recent, window)
  const unjudged = (cause: string): ProcessFinding => ({
    verdict: 'passed',
    text: `${cause}, so uptime decides`,
    status: 'unjudged',
  })
  if (!isEnoughToJudge(total)) return unjudged(`${process.name} served too few requests (${total})`)
  if (warning !== undefined) return { verdict: 'passed', status: 'warned', text: `warning: ${warning}` }
  const rates = ratesText(process, window)
  const share = Math.round((100 * refused) / total)
  if (referencesOf(process, window).length > 0)
    return { verdict: 'passed', text: share === 0 ? rates : `${rates}. It refused ${share}%` }
  const text = `${rates}, and there are no other requests to compare with`
  return failed * 2 > total && !hasPassed ? { verdict: 'unknown', text } : unjudged(text)
}
