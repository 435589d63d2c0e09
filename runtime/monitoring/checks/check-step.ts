import {
  groupAddress,
  nodeAddress,
  policyRunAddress,
  rolloutAddress,
  subscriptionAddress,
} from '../../../actors/domain/addresses.ts'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { isKonorError } from '../../../actors/domain/errors/konor-error.ts'
import { nameOf } from '../../../actors/domain/places.ts'
import type { Revision } from '../../../actors/domain/revision.ts'
import type { RolloutContext } from '../../../actors/rollout/context.ts'
import { isEvidence } from '../../../actors/rollout/judged-status.ts'
import { judgedFields, type RequestResult } from '../../../policies/vocabulary/request-record.ts'
import { CHECKS_MAX } from '../../../policies/kit/check-options.ts'
import type { HealthStore } from '../health/health-store.ts'
import type { StepExecutor } from '../../core/leader/step-runner.ts'
import { contextAt, contextOf, isInState, liveContexts } from '../../core/kernel/actor-record.ts'
import type { ActorIndex, StateView } from '../../core/kernel/kernel-state.ts'
import type { Clock } from '../../lib/ports/clock.ts'
import { type Check, checkOf, isProbe, probeName } from './check.ts'
import { readHeartbeats } from './heartbeat-evidence.ts'
import { type HeartbeatName, isHeartbeatName } from './heartbeat-names.ts'
import {
  type ComparedSides,
  type CheckEvidence,
  evaluateChecks,
  type CheckResult,
} from './evaluate-checks.ts'
import { type MeasurementStore, bucketAt } from './measurement-store.ts'
import { resolveNamedCheck } from './named-checks.ts'
import type { RunProbe, ProbeResult } from './probes/probe.ts'
import { gatherEvidence } from './prometheus/gather-evidence.ts'
import type { QueryPrometheus } from './prometheus/prometheus.ts'
import { judgeRollout } from './requests/judge-rollout.ts'
import type { RequestPoll } from './requests/request-poll.ts'
import { readHeartbeatSeries, readMetricSeries, type Wave, waveScopeOf } from './wave-series.ts'

export interface CheckStepOptions {
  readonly view: StateView
  readonly clock: Clock
  readonly measured: MeasurementStore
  readonly requests: RequestPoll
  readonly health: HealthStore
  readonly askPrometheus: QueryPrometheus
  readonly askProbe: RunProbe
  /** Aborts pending requests when central shuts down. The next leader repeats them. */
  readonly closing: AbortSignal
}

/** The effect that a policy emits after its candidate has run for a while. */
interface CheckEffect {
  readonly group: string
  readonly revision: Revision
  /** Inline checks and names of Check resources. */
  readonly checks: readonly CborValue[]
  /** Only use samples from this most recent period. Defaults to all samples since the revision was first offered. */
  readonly lastMs?: number
  /** Set if the wave's requests decide. It is the record that asked, and `checks` then count only if they fail. */
  readonly requestsSeq?: number
}

interface StepResult extends CheckResult {
  readonly requests?: RequestResult
}

/** The canary nodes, the control nodes, and the start of the comparison. */
interface CanaryComparison {
  readonly group: string
  readonly revision: Revision
  readonly committed: Revision | undefined
  /** Null means all nodes of the group. */
  readonly members: readonly string[] | null
  readonly controls: readonly string[]
  readonly fromMs: number
}

/**
 * Creates the step that evaluates a policy's checks, using samples taken since the candidate was offered to its nodes.
 */
export function createCheckStep(options: CheckStepOptions): StepExecutor {
  return {
    // A check has no side effects, so the next leader can repeat it.
    class: 'pure',
    async perform(effect) {
      const data = effect.data as unknown as CheckEffect
      const waveOf = () => contextAt(options.view, rolloutAddress(data.group, data.revision))?.cohort?.wave
      const wave = waveOf()
      const judgement = await (data.requestsSeq === undefined ? runChecks : checkRequests)(options, data)
      // A late verdict on requests must not answer for the other checks, or the reverse.
      const isAwaited = (): boolean =>
        judgement.verdict === 'failed' ||
        contextAt(options.view, policyRunAddress(data.group, data.revision))?.requestsSeq === data.requestsSeq
      // A check may wait for a scrape while a user promotes its wave. Policies ignore this event.
      return () => ({
        event: waveOf() === wave && isAwaited() ? checkedEvent(judgement) : { type: 'CHECK_OUTDATED' },
      })
    },
    failed: (_, cause) => {
      const why = isKonorError(cause) ? `${cause.code}: ${cause.message}` : "see central's log"
      return checkedEvent({ verdict: 'unknown', findings: [`cannot run the checks: ${why}`] })
    },
  }
}

function checkedEvent({ verdict, findings, requests, comparisons }: StepResult) {
  return {
    type: 'CHECKED',
    verdict,
    findings,
    ...(requests && { requests: requests as unknown as CborValue }),
    ...(comparisons && { comparisons: comparisons as unknown as CborValue }),
  }
}

async function checkRequests(options: CheckStepOptions, effect: CheckEffect): Promise<StepResult> {
  const { verdict, findings, status, ...result } = await judgeRollout(options, effect)
  const own = { verdict, findings }
  const other: CheckResult = verdict === 'failed' ? own : await runChecks(options, effect)
  const requests = {
    ...result,
    ...(status && other.verdict !== 'failed' && { status }),
    finding: findings[0] ?? '',
    ...judgedFields(verdict, { status, latest: result.latest }),
  }
  const { comparisons } = other
  return { ...(other.verdict === 'failed' ? other : own), requests, ...(comparisons && { comparisons }) }
}

async function runChecks(
  options: CheckStepOptions,
  { group, revision, checks: listed, lastMs = Infinity }: CheckEffect,
): Promise<CheckResult> {
  const { view, clock } = options
  const checks = listed.flatMap(one =>
    typeof one === 'string' ? (resolveNamedCheck(view, one) ?? [one]) : [one],
  )
  const missing = checks.find(one => typeof one === 'string')
  if (missing !== undefined) return { verdict: 'unknown', findings: [`the Check ${missing} is not declared`] }
  const read = checks.map(checkOf)
  if (checks.length > CHECKS_MAX || read.includes(undefined)) {
    const finding = `expected at most ${CHECKS_MAX} checks, each with a data source and one of max, min or worseThanControl`
    return { verdict: 'unknown', findings: [finding] }
  }
  const known = read.filter(check => check !== undefined)
  const trial = canaryComparisonOf(view, group, revision)
  const fromMs = Math.max(trial.fromMs, clock.wallMs() - lastMs)
  const evidence = await evidenceFor(options, known, { ...trial, fromMs }, trial.fromMs)
  const isWave =
    lastMs !== Infinity && contextAt(view, rolloutAddress(group, revision))?.cohort?.control === undefined
  const wave = { group, revision, bakeMs: lastMs, nowMs: clock.wallMs() }
  return evaluateChecks(known, isWave ? await withWaveSeries(options, known, wave, evidence) : evidence)
}

async function withWaveSeries(
  options: CheckStepOptions,
  checks: readonly Check[],
  wave: Wave,
  evidence: CheckEvidence,
): Promise<CheckEvidence> {
  const compared = checks.filter(({ worseThanControl }) => worseThanControl !== undefined)
  if (compared.length === 0) return evidence
  const { view, measured } = options
  const scope = waveScopeOf(view, wave)
  const [metrics, heartbeats] = [{ ...evidence.metrics }, { ...evidence.heartbeats }]
  const none = { candidate: [], control: [] }
  for (const { source } of compared) {
    if ('metric' in source)
      metrics[source.metric] = {
        ...none,
        ...metrics[source.metric],
        series: readMetricSeries(measured, scope, source.metric),
      }
    if ('heartbeat' in source && isHeartbeatName(source.heartbeat)) {
      const series = await readHeartbeatSeries(options, scope, source.heartbeat)
      heartbeats[source.heartbeat] = { ...none, ...heartbeats[source.heartbeat], series }
    }
  }
  const { kind, mitigation } = contextAt(view, rolloutAddress(wave.group, wave.revision)) ?? {}
  return { ...evidence, metrics, heartbeats, isMitigation: kind === 'rollback' || mitigation !== undefined }
}

function canaryComparisonOf(view: StateView, group: string, revision: Revision): CanaryComparison {
  const rollout = view.get(rolloutAddress(group, revision))
  const context = rollout && contextOf(rollout)
  const record = view.get(groupAddress(group))
  return {
    group,
    revision,
    committed: record && contextOf(record).committed?.revision,
    members: context === undefined ? null : judgedMembers(view, context),
    controls: context?.cohort?.controls ?? [],
    // Exclude time that the rollout spent waiting for a calendar or deploying to other nodes.
    fromMs: context?.offeredAtMs ?? context?.startedAtMs ?? Infinity,
  }
}

/** Returns the members without the nodes that are no evidence. */
function judgedMembers(view: StateView, rollout: RolloutContext): readonly string[] | null {
  const { group, cohort, roster, excused = [] } = rollout
  const omitted = new Set(
    [...excused, ...(roster?.places ?? [])].flatMap(({ node }) => {
      const status = contextAt(view, subscriptionAddress(group, nameOf({ node })))?.told
      return status === undefined || isEvidence(rollout, node, status) ? [] : node
    }),
  )
  const members = cohort?.members ?? null
  return omitted.size === 0 ? members : (members ?? nodesOf(view, group)).filter(node => !omitted.has(node))
}

async function evidenceFor(
  options: CheckStepOptions,
  checks: readonly Check[],
  trial: CanaryComparison,
  offeredAtMs: number,
): Promise<CheckEvidence> {
  const sources = checks.map(({ source }) => source)
  const metrics = sources.flatMap(source => ('metric' in source ? [source.metric] : []))
  const heartbeats = sources.flatMap(source => ('heartbeat' in source ? [source.heartbeat] : []))
  const queries = new Set(sources.flatMap(source => ('prometheus' in source ? [source.prometheus] : [])))
  const { view } = options
  const group = queries.size === 0 ? [] : nodesOf(view, trial.group)
  const nodes = {
    offeredAtMs,
    fromMs: trial.fromMs,
    candidates: new Set((trial.members ?? group).filter(name => isOnline(view, name))),
    group: new Set(group),
    isNode: (name: string) => view.get(nodeAddress(name)) !== undefined,
  }
  const answers = [...queries].map(
    async query => [query, await gatherEvidence(options, query, nodes)] as const,
  )
  const probes = runProbes(options, checks, trial)
  return {
    metrics: Object.fromEntries(
      metrics.map(metric => [metric, readMetricSides(options.measured, metric, trial)]),
    ),
    heartbeats: await readHeartbeatSides(options, heartbeats.filter(isHeartbeatName), trial),
    prometheus: Object.fromEntries(await Promise.all(answers)),
    probes: await probes,
  }
}

/** Calls each URL and program once, even if several checks refer to it. */
async function runProbes(
  { view, askProbe, closing }: CheckStepOptions,
  checks: readonly Check[],
  { group, revision, members }: CanaryComparison,
): Promise<Record<string, ProbeResult>> {
  const probes = new Map(
    checks.flatMap(({ source }) => (isProbe(source) ? [[probeName(source), source] as const] : [])),
  )
  if (probes.size === 0) return {}
  const subject = { group, revision, nodes: members ?? nodesOf(view, group) }
  const answers = [...probes].map(
    async ([name, probe]) => [name, await askProbe(probe, subject, closing)] as const,
  )
  return Object.fromEntries(await Promise.all(answers))
}

function readMetricSides(store: MeasurementStore, metric: string, trial: CanaryComparison): ComparedSides {
  const { group, revision, committed, members, controls, fromMs } = trial
  const nodes = members === null ? null : new Set(members)
  return {
    // The candidate never ran before, so its first bucket counts even if the bucket started earlier.
    candidate: store.read({ group, revision, metric, nodes, fromMs: bucketAt(fromMs) }),
    control:
      committed === undefined
        ? []
        : store.read({ group, revision: committed, metric, nodes: new Set(controls), fromMs }),
  }
}

async function readHeartbeatSides(
  { view, health, clock }: CheckStepOptions,
  names: readonly HeartbeatName[],
  { group, members, controls, fromMs }: CanaryComparison,
): Promise<Record<string, ComparedSides>> {
  const range = { fromMs, toMs: clock.wallMs() }
  const candidate = await readHeartbeats(health, members ?? nodesOf(view, group), names, range)
  const control = await readHeartbeats(health, controls, names, range)
  return Object.fromEntries(
    names.map(name => [name, { candidate: candidate[name] ?? [], control: control[name] ?? [] }]),
  )
}

/** An offline node has no new samples. The rollout decides whether its wave may advance without it. */
function isOnline(view: StateView, name: string): boolean {
  const node = view.get(nodeAddress(name))
  return (
    node !== undefined && (isInState(node, 'liveness', 'alive') || isInState(node, 'liveness', 'suspect'))
  )
}

const NODES_BY_GROUP: ActorIndex<'node'> = {
  kind: 'node',
  keysOf: node => Object.keys(contextOf(node).groups),
}

function nodesOf(view: StateView, group: string): string[] {
  return liveContexts(view.listUnder(NODES_BY_GROUP, group)).map(({ name }) => name)
}
