import { reasonExcerpt } from '../../../../actors/domain/reason-excerpt.ts'
import type { RolloutContext } from '../../../../actors/rollout/context.ts'
import {
  CLUSTER,
  groupAddress,
  jobAddress,
  policyRunAddress,
  rolloutAddress,
} from '../../../../actors/domain/addresses.ts'
import { type Cohort, isOffered, type WaveSize } from '../../../../actors/domain/cohort.ts'
import type { RequestResult } from '../../../../policies/vocabulary/request-record.ts'
import type {
  TimelineCheck,
  TimelineDecision,
  TimelinePhase,
  TimelineRequests,
} from '../../../core/contract/timeline-views.ts'
import { isCountingRequests } from '../../../core/contract/bake-phases.ts'
import { awaitsUser } from '../../../core/leader/awaits-user.ts'
import { freezeOf } from '../../../core/leader/state-queries.ts'
import type { FoldedStep } from '../../../core/leader/leader.ts'
import {
  type ActorRecord,
  contextAt,
  contextOf,
  isDone,
  isInState,
  isKind,
} from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { decodeInputs, decodeOutputs } from '../../../core/kernel/record-codec.ts'
import { type NodeRolloutStatus, nodeStatusOf } from '../../../core/contract/node-status.ts'
import { isoTime } from '../../../lib/text/iso-time.ts'
import { AUDIT_OUTPUT } from './folded-feed.ts'
import { statusFacts } from './group-reads.ts'
import { stateText } from './lookup.ts'
import { requestFindingField } from './request-evidence.ts'

/** The last traced wave includes all further ones. */
const WAVES_MAX = 100
import { firstLineOf } from '../../../core/contract/change-message.ts'
import { waveOutlook } from '../../../core/leader/waves/wave-outlook.ts'
import { describeWave } from '../../../../policies/kit/describe-wave.ts'

/** Maximum steps retained per node. A flapping node retains its first steps and its last. */
const STEPS_MAX = 12
/** Maximum phases, checks and decisions retained, each. The oldest are dropped. */
const MARKS_MAX = 500
/** Number of records for which late nodes are traced after the rollout ends. */
const LATE_RECORDS_MAX = 10_000
const REASON_LENGTH_MAX = 500

export interface RecordTime {
  readonly seq: number
  readonly wallMs: number
}

export interface TracedStep extends RecordTime {
  readonly is: NodeRolloutStatus
  readonly reason?: string
}

export interface TracedWave extends RecordTime {
  /** The policy's offer number. Undefined if the revision went to all remaining nodes. */
  readonly offer: number | undefined
  readonly target: string
  readonly isSkipped?: true
  /** Targets of the waves that the policy plans after this one. */
  readonly later: readonly string[]
  readonly nodes: Map<string, TracedStep[]>
}

type Decision = Pick<TimelineDecision, 'action' | 'by' | 'detail'>

/** Builds the timeline of one rollout from journal records. It observes the fold, so it works for every policy. */
export class TimelineTrace {
  readonly waves: TracedWave[] = []
  readonly phases: TimelinePhase[] = []
  readonly checks: TimelineCheck[] = []
  readonly decisions: TimelineDecision[] = []
  requests: readonly TimelineRequests[] = []
  /** The first warning of each kind, by its field in the view. */
  readonly warnings = new Map<string, { readonly seq: number; readonly text: string }>()
  leftOut = 0
  /** The last processed record, and the record in which the rollout ended. */
  last: RecordTime | undefined
  ended: (RecordTime & { readonly isUndone: boolean }) | undefined
  /** True once later records can add nothing. */
  isOver = false
  readonly group: string
  readonly revision: number
  readonly #stepsByNode = new Map<string, TracedStep[]>()
  #rollout: RolloutContext | undefined
  #phase = ''
  #isChecking = false
  /** The request verdicts that are already listed, as `WAVE VERDICT`. */
  readonly #listedVerdicts = new Set<string>()

  constructor(group: string, revision: number) {
    this.group = group
    this.revision = revision
  }

  /** `view` is the state after the step. */
  recordStep(step: FoldedStep, view: StateView): void {
    const { record, changes } = step
    const actor = view.get(rolloutAddress(this.group, this.revision))
    if (actor === undefined) {
      this.isOver = true
      return
    }
    const now = { seq: record.seq, wallMs: record.wallMs }
    const rollout = contextOf(actor)
    const subs = changes.flatMap(({ after }) =>
      after !== undefined && isKind(after, 'sub') && contextOf(after).group === this.group ? [after] : [],
    )
    const wavesBefore = this.waves.length
    if (this.ended === undefined) this.#recordOffers(now, view, rollout, subs)
    for (const sub of subs) this.#recordNode(now, view, sub)
    if (this.ended === undefined) {
      this.#recordChecks(record, view)
      this.#recordWarnings(record.seq, view)
      this.#recordDecisions(step, view, actor, this.waves.slice(wavesBefore))
      this.#recordPhase(record, view, rollout)
      if (isDone(actor) || isInState(actor, 'tracked'))
        this.ended = { ...now, isUndone: isInState(actor, 'undone') }
    }
    this.#rollout = rollout
    this.last = now
    const { nodes, applied, rejected } = rollout.counts
    const isPastLateRecords = now.seq - (this.ended?.seq ?? now.seq) >= LATE_RECORDS_MAX
    const hasNext = (contextAt(view, groupAddress(this.group))?.lastRevision ?? 0) > this.revision
    this.isOver = this.ended !== undefined && (hasNext || isPastLateRecords || applied + rejected >= nodes)
  }

  #recordOffers(
    now: RecordTime,
    view: StateView,
    rollout: RolloutContext,
    changed: readonly ActorRecord<'sub'>[],
  ): void {
    if (!isReleased(rollout)) return
    const before = this.#rollout
    const cohort = rollout.committed ? undefined : rollout.cohort
    const membersBefore = before?.committed === false ? before.cohort?.members : undefined
    const isFurther = before === undefined || !isReleased(before) || cohort?.members !== membersBefore
    for (const sub of isFurther ? view.listBelow(`sub/${this.group}/`) : changed) {
      const { node } = contextOf(sub)
      if (this.#stepsByNode.has(node) || !isInState(sub, 'following') || !isOffered(cohort, node)) continue
      const steps: TracedStep[] = [{ ...now, is: 'offered' }]
      this.#stepsByNode.set(node, steps)
      this.#waveOf(now, view, rollout).nodes.set(node, steps)
      this.#recordNode(now, view, sub)
    }
    // A wave may add no node, such as 10% of a small group.
    if (cohort !== undefined && cohort.counts !== null) this.#waveOf(now, view, rollout)
  }

  #waveOf(now: RecordTime, view: StateView, rollout: RolloutContext): TracedWave {
    const { cohort: chosen, committed, policy } = rollout
    const cohort = committed ? undefined : chosen
    const last = this.waves.at(-1)
    if (last !== undefined && last.offer === cohort?.offer) return last
    if (last !== undefined && this.waves.length >= WAVES_MAX) return last
    const planned = policy?.options.waves
    const isPlanned =
      cohort !== undefined &&
      Array.isArray(planned) &&
      (cohort.plan !== undefined || planned.length === cohort.of)
    // A skipped wave starts and ends within one record, so no state shows it.
    if (isPlanned && policy?.options.skipEmptyWaves === true)
      for (const target of skippedTargets(planned, cohort, last))
        this.waves.push({
          ...now,
          offer: undefined,
          target,
          isSkipped: true,
          later: [],
          nodes: new Map(),
        })
    const outlook = cohort && waveOutlook(view, rollout, cohort)
    const wave = {
      ...now,
      offer: cohort?.offer,
      target: outlook?.target ?? (last === undefined ? 'all' : 'the rest'),
      later: outlook?.later ?? (isPlanned ? planned.slice(cohort.wave).map(to => describeWave(to)) : []),
      ...(this.waves.length === WAVES_MAX - 1 && { target: 'all further waves', later: [] }),
      nodes: new Map(),
    }
    this.waves.push(wave)
    return wave
  }

  #recordNode(now: RecordTime, view: StateView, sub: ActorRecord<'sub'>): void {
    const { node, progress, known = [] } = contextOf(sub)
    const steps = this.#stepsByNode.get(node)
    // Reports from a node that is on a later revision do not concern this one.
    if (steps === undefined || (progress?.revision ?? 0) > this.revision) return
    const is = isDone(sub) ? 'left' : nodeStatusOf(statusFacts(view, sub, undefined), this.revision)
    if (steps.at(-1)?.is === is) return
    const ofProgram = known.find(({ state }) => state === is)
    const reason = (is === 'refused' ? progress?.reason : undefined) ?? ofProgram?.said
    if (steps.length >= STEPS_MAX) steps.pop()
    steps.push({ ...now, is, ...(reason && { reason: reasonExcerpt(reason, REASON_LENGTH_MAX) }) })
  }

  /** Reads verdicts from the input, because a policy may discard a verdict in the same record that delivers it. */
  #recordChecks({ seq, wallMs, payload }: FoldedStep['record'], view: StateView): void {
    if (!this.#isChecking) return
    const run = view.get(policyRunAddress(this.group, this.revision))
    const prefix = `${policyRunAddress(this.group, this.revision)}#check.`
    for (const { route, body } of decodeInputs(payload)) {
      if (route !== 'effect') continue
      const { key, event } = body as unknown as {
        key: string
        event: Pick<TimelineCheck, 'verdict' | 'findings'> & { type: string; requests?: RequestResult }
      }
      if (!key.startsWith(prefix) || event.type !== 'CHECKED') continue
      if (run !== undefined && event.requests !== undefined) {
        this.#recordRequests(seq, run)
        if (!this.#admitRequestVerdict(run, event.verdict)) continue
      }
      const { verdict, findings, requests } = event
      // Every health check reports a finding. A canary also asks for a verdict if it has no check.
      const isUnjudged = verdict === 'passed' && (requests?.isUnjudged ?? findings.length === 0)
      this.#keep(this.checks, {
        seq,
        at: isoTime(wallMs),
        verdict,
        findings,
        ...(isUnjudged && { isUnjudged }),
      })
    }
  }

  #recordWarnings(seq: number, view: StateView): void {
    const { warning, slowWarning, workWarning } =
      contextAt(view, policyRunAddress(this.group, this.revision))?.requests ?? {}
    for (const [field, text] of Object.entries({
      refusals: warning,
      slowness: slowWarning,
      stoppedWork: workWarning,
    }))
      if (text !== undefined && !this.warnings.has(field)) this.warnings.set(field, { seq, text })
  }

  #recordRequests(seq: number, run: ActorRecord<'policy-run'>): void {
    const seqs = new Map(this.requests.map(one => [one.at, one.seq]))
    this.requests = (contextOf(run).requests?.samples ?? []).map(
      ({ atMs, hasPassed: _hasPassed, ...sample }) => {
        const at = isoTime(atMs)
        return { ...sample, at, seq: seqs.get(at) ?? seq }
      },
    )
  }

  /** Requests are judged every five seconds. A wave lists only its first suspicions and its last verdict. */
  #admitRequestVerdict(run: ActorRecord<'policy-run'>, verdict: string): boolean {
    if (!isCountingRequests(stateText(run))) return true
    if (requestFindingField(contextOf(run)).requestFinding === undefined) return false
    if (contextOf(run).requests?.status === 'pending') return false
    const key = `${contextOf(run).wave} ${verdict}`
    const isNew = verdict !== 'passed' && !this.#listedVerdicts.has(key)
    this.#listedVerdicts.add(key)
    return isNew
  }

  #recordDecisions(
    step: FoldedStep,
    view: StateView,
    actor: ActorRecord<'rollout'>,
    begun: readonly TracedWave[],
  ): void {
    const { record } = step
    const before = this.#rollout
    const { job, kind, policy, paused, committed, reason } = contextOf(actor)
    const decide = (one: Decision): void =>
      this.#keep(this.decisions, { seq: record.seq, at: isoTime(record.wallMs), ...one })
    const asked = before === undefined ? [] : this.#userActionsIn(step, job)
    if (before === undefined) {
      // A rollback carries the job of an earlier change.
      const { by, message } = (kind !== 'restore' && job !== '' && contextAt(view, jobAddress(job))) || {}
      decide({ action: 'start', ...(by && { by }), ...(message && { detail: firstLineOf(message) }) })
    }
    asked.forEach(decide)
    if (policy === null) return
    const by = `policy/${(before?.policy ?? policy).name}`
    const why = reason === null ? {} : { detail: reason }
    if (committed && before?.committed !== true) decide({ action: 'commit', by })
    for (const { target, isSkipped } of begun) if (!isSkipped) decide({ action: 'offer', by, detail: target })
    if (asked.length > 0) return
    if (paused && before?.paused !== true) decide({ action: 'pause', by, ...why })
    // A policy that failed the rollout has a finished actor. An overridden policy is stopped and has none.
    const isOwn = view.get(policyRunAddress(this.group, this.revision)) !== undefined
    if (isInState(actor, 'undone')) decide({ action: 'roll-back', ...(isOwn && { by }), ...why })
  }

  /** Returns the user actions on this rollout, from the record's audit entries. */
  #userActionsIn(
    { record, outputs = decodeOutputs(record.outputs) }: FoldedStep,
    job: string,
  ): readonly Decision[] {
    const about: Readonly<Record<string, RegExp>> = {
      [groupAddress(this.group)]: /^rollout\./,
      [`job/${job}`]: /^job\.cancel$/,
      [CLUSTER]: /freeze$|thaw$/,
    }
    return outputs.flatMap(({ type, address, data }) => {
      if (type !== AUDIT_OUTPUT || data['outcome'] !== 'accepted') return []
      const { action, actor, message } = data as { action: string; actor: string; message?: string }
      if (about[address]?.test(action) !== true) return []
      return {
        action: action.slice(action.indexOf('.') + 1),
        by: actor,
        ...(message && { detail: firstLineOf(message) }),
      }
    })
  }

  #recordPhase(
    { seq, wallMs, timeMs }: FoldedStep['record'],
    view: StateView,
    { committed }: RolloutContext,
  ): void {
    const run = view.get(policyRunAddress(this.group, this.revision))
    if (run === undefined || isDone(run)) return
    this.#isChecking = contextOf(run).verdict === null
    const isFrozen = !committed && freezeOf(view) !== null
    const [state = ''] = isFrozen ? ['frozen'] : stateText(run).split('.')
    const bake = Object.entries(run.deadlines).find(([timer]) => timer.startsWith('xstate.after.bake.'))?.[1]
    const waits: Partial<TimelinePhase> =
      isFrozen || awaitsUser(run)
        ? { waitsFor: 'person' }
        : { ...(bake && { waitsFor: 'bake', until: isoTime(wallMs + bake.dueMs - timeMs) }) }
    // Processes finish their bakes just after the policy's timer, so every healthy wave passes this state.
    if (state === 'rebaking' && waits.waitsFor === undefined && this.phases.at(-1)?.waitsFor === 'bake')
      return
    const phase = `${state} ${waits.waitsFor} ${contextOf(run).offers}`
    if (phase !== this.#phase) this.#keep(this.phases, { seq, at: isoTime(wallMs), state, ...waits })
    this.#phase = phase
  }

  #keep<Mark>(marks: Mark[], mark: Mark): void {
    if (marks.push(mark) <= MARKS_MAX) return
    marks.shift()
    this.leftOut++
  }
}

/** Whether the revision has been released to any node. */
function isReleased({ stage, committed }: RolloutContext): boolean {
  return stage || committed
}

/** Returns the targets of the waves between the last traced one and the current one. */
function skippedTargets(
  listed: readonly WaveSize[],
  { offer, wave }: Cohort,
  last?: TracedWave,
): readonly string[] {
  const count = offer - (last?.offer ?? 0) - 1
  return count >= wave - 1
    ? listed.slice(0, wave - 1).map(to => describeWave(to))
    : (last?.later.slice(0, count) ?? [])
}
