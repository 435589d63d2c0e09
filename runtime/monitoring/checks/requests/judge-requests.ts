/*
 * Judges a wave by its requests. The nodes are pooled for each process name, because a test of each node would
 * stop nearly every good change in a large fleet. With 0.5 % failures before the change:
 *
 *     the wave           other nodes   verdict
 *     0.6 %              any           passed
 *     10 % for 15 s      0.5 %         inconclusive: it may be a burst or a warm-up
 *     10 % for 30 s      0.5 %         failed
 *     10 %               10 %          unknown: the cause may be shared
 *     no more requests   any           unknown
 *     100 %, then none   0.5 %         failed after 60 s: a load balancer has ejected it
 */
import {
  REQUEST_PROCESSES_MAX,
  REQUEST_SLOT_MS,
  type RequestCount,
  sumOfRequests,
} from '../../../../actors/domain/request-counts.ts'
import type { NodeRequests } from '../../../../actors/domain/request-reports.ts'
import type { PolicyOptions } from '../../../../actors/domain/policy-options.ts'
import type {
  RequestHarm,
  RequestMemory,
  RequestResult,
} from '../../../../policies/vocabulary/request-record.ts'
import { type CheckResult, type Finding, worstOf } from '../evaluate-checks.ts'
import { judgeProcess, type ProcessFinding, type ProcessVerdict } from './judge-process.ts'
import type { RouteVerdict } from './judge-routes.ts'
import { judgeSymptoms, type SymptomOptions } from './judge-symptoms.ts'
import { evidenceOf, HALF_MINUTE, MINUTE, type ProcessEvidence } from './process-evidence.ts'
import { brokenRouteText, routeHistoryText } from './route-text.ts'

/** `silent` is a node that did not answer. */
export type NodeAnswer = NodeRequests | 'silent'

export interface RequestEvidence extends SymptomOptions {
  /** The nodes that the wave added. */
  readonly wave: readonly NodeAnswer[]
  /** The nodes without the candidate. */
  readonly controls: readonly NodeAnswer[]
  /** The nodes of earlier waves. */
  readonly earlier?: readonly NodeAnswer[]
  /** The routes that roll the candidate back. */
  readonly routes?: readonly RouteVerdict[]
  readonly onRefusals?: PolicyOptions['onRefusals']
  /** The name of the group, if a later group waits for it to commit the change. */
  readonly awaitedGroup?: string | undefined
  /** The rollout waits, so the wave is judged like the earlier ones. */
  readonly isWaiting?: boolean
  /** From the last verdict on this wave. */
  readonly memory?: RequestMemory | undefined
}

export interface RequestVerdict extends CheckResult, Omit<RequestResult, 'finding'> {
  readonly memory: RequestMemory
}

/** How long a bake continues for a wave's first answers. */
const ANSWERS_WAIT_MS_MAX = 180_000
/** A new session key refuses each client once, which deserves no alert. */
const WARNINGS_WAIT_MS_MAX = 15_000
/** A wave cannot pass while a larger share of its nodes is silent. */
const SILENT_SHARE_MAX = 0.1

export function judgeRequests(evidence: RequestEvidence): RequestVerdict {
  const { bakeMs, wave, isWaiting = false } = evidence
  const [own, earlier] = [judgePool(evidence, 'wave'), judgePool(evidence, 'earlier')]
  const changed = withCandidate(wave)
  const symptoms = judgeSymptoms(
    {
      wave: changed,
      earlier: withCandidate(evidence.earlier ?? []),
      unchanged: withoutCandidate(evidence.controls),
    },
    evidence,
  )
  const findings: readonly ProcessFinding[] = [
    ...own,
    ...symptoms.findings,
    ...earlier
      .filter(one => one.verdict !== 'passed' || (isWaiting && own.length === 0))
      .map(one => ({ ...one, text: `in an earlier wave, ${one.text}` })),
    ...(evidence.routes ?? []).map(one => routeFinding(one, mayStop(evidence.controls))),
    ...(isWaiting ? [] : gapsOf(wave, changed.length, own.length)),
  ]
  const order = ['unclear', 'warned', undefined, 'pending', 'unjudged']
  const result = worstOf(findings.toSorted((a, b) => order.indexOf(a.status) - order.indexOf(b.status)))
  const hasPassed = result.verdict === 'passed'
  const verdict = hasPassed && !isWaiting && isTooEarly(changed, bakeMs) ? 'inconclusive' : result.verdict
  const isPending =
    verdict !== 'passed' && findings.every(one => one.verdict === 'passed' || one.status === 'pending')
  const unjudged = own.flatMap(({ status, process }) => (status === 'unjudged' ? process.name : []))
  const warning = [...own, ...earlier].find(one => one.warning !== undefined)?.warning
  const harm = verdict === 'unknown' ? undefined : harmOf(findings)
  const newest = (side: 'recent' | 'controls'): RequestCount =>
    sumOfRequests(own.flatMap(({ process }) => process[side].slice(0, 1)))
  return {
    ...result,
    verdict,
    latest: { changed: newest('recent'), unchanged: newest('controls'), ...symptoms.latest },
    isUnjudged: hasPassed && unjudged.length === own.length,
    unjudged: unjudged.map(process => ({ process, hasCounts: true })),
    memory: { wave: memoryAfter(evidence, 'wave', own), earlier: memoryAfter(evidence, 'earlier', earlier) },
    ...(isPending && { status: 'pending' }),
    ...(verdict === 'unknown' &&
      findings.some(({ status }) => status === 'unclear') && { status: 'unclear' }),
    ...(warning !== undefined && { warning }),
    ...symptoms.warnings,
    ...(harm && { harm }),
  }
}

/** Names the place of the worst finding. A route is more exact than its process. */
function harmOf(findings: readonly ProcessFinding[]): RequestHarm | undefined {
  const proven = findings.filter(({ verdict }) => verdict === 'failed')
  const found = [...proven, ...findings.filter(one => one.verdict === 'inconclusive' && !one.status)]
  if (found.length === 0) return undefined
  const failing = found.find(({ isFailing }) => isFailing)
  const { place } = failing ?? found[0] ?? {}
  const route = found.find(one => one.place?.route !== undefined && one.place.process === place?.process)
  return {
    basis: failing ? 'failed-requests' : 'worse-requests',
    isProven: proven.length > 0,
    ...(route?.place ?? place),
  }
}

function judgePool(
  evidence: RequestEvidence,
  pool: keyof RequestMemory,
): readonly (ProcessVerdict & { readonly process: ProcessEvidence })[] {
  const { bakeMs, controls, progressTimeoutMs = Infinity, onRefusals, isWaiting, memory } = evidence
  const changed = withCandidate(evidence[pool] ?? [])
  const unchanged = withoutCandidate(controls)
  const others = [...unchanged, ...withCandidate(pool === 'wave' ? (evidence.earlier ?? []) : [])]
  const rules = {
    shortest: bakeMs > MINUTE * REQUEST_SLOT_MS ? MINUTE : HALF_MINUTE,
    bakeDue: Math.floor(bakeMs / REQUEST_SLOT_MS),
    answersDue: (bakeMs + Math.min(ANSWERS_WAIT_MS_MAX, progressTimeoutMs)) / REQUEST_SLOT_MS,
    warningsDue: Math.floor(Math.min(bakeMs, WARNINGS_WAIT_MS_MAX) / REQUEST_SLOT_MS),
    stopsRefusals: onRefusals === 'rollback',
    awaitedGroup: evidence.awaitedGroup,
    hasPassed: pool === 'earlier' || isWaiting === true,
  }
  // A restarted agent omits a process until its first request, which is no evidence of a recovery.
  const unrecovered = (memory?.[pool] ?? []).filter(one => (one.heldPace ?? one.lostPace) !== undefined)
  const reported = changed.flatMap(({ processes }) => processes)
  const names = new Set([...reported, ...unrecovered].map(({ process }) => process))
  return [...names].sort().map(name => {
    const process = evidenceOf(name, changed, unchanged, others)
    const found = judgeProcess(
      process,
      rules,
      memory?.[pool].find(one => one.process === name),
    )
    const stops = found.verdict === 'failed' || found.status === 'unclear'
    const { status: _status, warning: _warning, ...suspicion } = found
    return stops && !mayStop(controls)
      ? { process, ...suspicion, verdict: 'inconclusive' }
      : { process, ...found, text: found.text + logNote(name, found, changed) }
  })
}

/** A log level is configuration too. Hidden lines look like stopped requests, and hidden successes like failures. */
function logNote(name: string, { verdict }: Finding, changed: readonly NodeRequests[]): string {
  const fromLog = changed.some(({ processes }) => processes.some(one => one.process === name && one.fromLog))
  const remedy = verdict === 'failed' ? 'retry' : 'abort and retry'
  return fromLog && (verdict === 'failed' || verdict === 'unknown')
    ? `. The counts come from its access log. If the change only hides log lines, ${remedy} it with --ignore-requests`
    : ''
}

/** After a restart of central, the wave may reconnect before the nodes that would show a shared outage. */
function mayStop(controls: readonly NodeAnswer[]): boolean {
  return !controls.includes('silent') || withoutCandidate(controls).length > 0
}

function routeFinding(route: RouteVerdict, hasControls: boolean): ProcessFinding {
  const text = `${brokenRouteText(route, 'the change')}. ${routeHistoryText(route)}`
  const place = { process: route.process, route: route.route }
  return { verdict: route.isPending || !hasControls ? 'inconclusive' : 'failed', text, place }
}

/** One silent poll must not clear what is known about a process. */
function memoryAfter(
  { memory }: RequestEvidence,
  pool: keyof RequestMemory,
  verdicts: readonly ProcessVerdict[],
) {
  const all = [...(memory?.[pool] ?? []), ...verdicts.map(one => one.memory)]
  return [...new Map(all.map(one => [one.process, one])).values()].slice(-REQUEST_PROCESSES_MAX)
}

function withCandidate(answers: readonly NodeAnswer[]): readonly NodeRequests[] {
  return answersIn(answers).filter(({ candidateMs }) => candidateMs !== null)
}

function withoutCandidate(answers: readonly NodeAnswer[]): readonly NodeRequests[] {
  return answersIn(answers).filter(({ candidateMs }) => candidateMs === null)
}

/** An agent restart loses the counts, also in an extended bake. That must not clear a suspicion. */
function isTooEarly(changed: readonly NodeRequests[], bakeMs: number): boolean {
  const neededMs = Math.min(bakeMs, HALF_MINUTE * REQUEST_SLOT_MS)
  return changed.length > 0 && changed.every(({ candidateMs }) => (candidateMs ?? 0) < neededMs)
}

function answersIn(answers: readonly NodeAnswer[]): readonly NodeRequests[] {
  return answers.filter(one => typeof one !== 'string')
}

function gapsOf(wave: readonly NodeAnswer[], answered: number, processes: number): readonly Finding[] {
  const silent = wave.length - answered
  if (silent > wave.length * SILENT_SHARE_MAX)
    return [
      { verdict: 'unknown', text: `${silent} of ${wave.length} nodes did not send their request counts` },
    ]
  return processes > 0 ? [] : [{ verdict: 'passed', text: 'no process counted requests, so uptime decides' }]
}
