import { groupAddress, policyRunAddress, rolloutAddress, subscriptionAddress } from '../domain/addresses.ts'
import { defineStatechart, type On } from '../domain/statechart.ts'
import { type Cohort, isOffered, isRepeating, needsMoreMembers, type WaveList } from '../domain/cohort.ts'
import { NO_COUNTS, recount, recountProcesses } from '../domain/counts.ts'
import { SINCE } from '../domain/fold-version.ts'
import { PAUSED_BY_USER } from '../domain/start-group.ts'
import { isOpen, nameOf } from '../domain/places.ts'
import { reasonExcerpt } from '../domain/reason-excerpt.ts'
import { emit, type Instruction, type Stamp, send, spawn } from '../domain/instruction.ts'
import type { RolloutContext, RolloutEvent } from './context.ts'
import { awaitedNodes, exposedNodes, nodesText } from './judge-losses.ts'
import { rosterUpdates } from './roster-updates.ts'
import { fromDelta } from './selection-delta.ts'
import { silenceGuards, silenceInstructions, silenceUpdates, watchSilence } from './silence.ts'
import { isTracked, newRoster } from './track-places.ts'
import {
  countAwaitedNodes,
  countRejections,
  excusedField,
  hasRejected,
  legacyExcusesForRestore,
  skippedField,
} from './judged-status.ts'
import {
  countStuckNodes,
  isUndoTolerated,
  mitigationCounts,
  mitigationField,
  newMitigation,
} from './mitigation.ts'
import { policyCounts, toleratedField, withEvidenceOfNode } from './wave-evidence.ts'
import { digestOf } from '../domain/canonical/digest.ts'
import { refusalCodesOf, verdictInstructions } from './verdict.ts'
import { failureCodes } from '../domain/process-outcome.ts'

/** How long a job waits for restored content to settle. An undo waits again while the awaited nodes become fewer. */
const RESTORE_SETTLE_MS = 60_000
/** How long an undo waits for hung or ended processes that would fail it. A later urgent change waits for the undo. */
const STUCK_SETTLE_MS = 15_000

/** Maximum number of finished rollouts that stay readable. */
export const ROLLOUTS_KEPT_MAX = 200

/** Limits on the number and length of retained rejection reasons. */
const REJECTIONS_KEPT_MAX = 3
/** With the node's name, a rejection fits in the 500 characters of a turn's or an alert's reason. */
const REJECTION_LENGTH_MAX = 400
const OLD_REJECTION_LENGTH_MAX = 200
/** Policy reasons to which the nodes' rejection reasons and the lost nodes are appended. */
const REASONS_WITH_REJECTIONS = new Set(['rejected', 'apply-failure', 'progress-timeout', 'stage-timeout'])

type SubscriptionChanged = On<RolloutEvent, 'SUB_CHANGED'>

/**
 * Delivers one revision to the nodes of a group. The rollout counts node progress and executes its policy's intents,
 * and reports lost nodes to it. After the commit, it keeps counting until the next revision commits.
 */
export const rolloutStatechart = defineStatechart<RolloutContext>()({
  kind: 'rollout',
  name: 'rollout@2',
  retain: ROLLOUTS_KEPT_MAX,
  intercept: watchSilence,
  initialContext(input, at) {
    const { nodes, offline, programs, isMitigation, partialServices, ...initial } = input
    const restored = initial.policy === null
    const counts = { ...NO_COUNTS, nodes, offline }
    return {
      ...initial,
      counts,
      ...(isMitigation && {
        mitigation: {
          ...newMitigation({ counts, programs: { ...counts, ...programs } }),
          ...(partialServices && { partialServices }),
        },
      }),
      ...(at.fold < SINCE.processesDecide ? {} : { programs: { ...counts, ...programs } }),
      ...(!restored && at.fold >= SINCE.lostNodesKeepPlaces && { roster: newRoster(at.seq) }),
      ...(!restored && at.fold >= SINCE.wavesRepeat && { mayRepeatWaves: true as const }),
      stage: restored,
      activate: restored,
      paused: initial.awaitsResume === true,
      committed: restored,
      reason: initial.awaitsResume ? PAUSED_BY_USER : null,
      refusals: [],
      startedAtMs: at.wallMs,
    }
  },
  config: {
    initial: 'born',
    states: {
      born: {
        always: [
          { guard: 'isRestore', target: 'restoring' },
          { guard: 'awaitsResume', target: 'rolling', actions: 'reportPaused' },
          { target: 'rolling' },
        ],
      },
      rolling: {
        entry: ['announceStarted', 'spawnPolicyRun', 'requestCensus', 'watchSilence'],
        on: {
          SUB_CHANGED: {
            actions: [
              'forgetRemovedNamesake',
              'updateNodeCounts',
              'updateEvidence',
              'updatePlaceOfNode',
              'requestCohortIfPending',
              'sendCountsToPolicy',
            ],
          },
          OFFER: { actions: ['markWavePassed', 'startWave', 'announceWave', 'requestCohortIfPending'] },
          CHOSEN: {
            actions: [
              'announcePlannedWave',
              'setCohort',
              'setPlaces',
              'sendCountsToPolicy',
              'markReplacedNodesAbsent',
            ],
          },
          COUNTED: { actions: ['setCensus', 'sendCountsToPolicy'] },
          SILENCE_CHECKED: {
            actions: ['announceSilentNodes', 'setCensus', 'setStallingNodes', 'sendCountsToPolicy'],
          },
          REFILL: { actions: ['releaseOpenPlaces', 'requestCohortIfPending'] },
          LABELLED: {
            guard: 'selectsCohortByLabel',
            actions: ['markCohortPending', 'requestCohortIfPending'],
          },
          PROCEED: {
            actions: ['markWavePassed', 'switchToNextPolicy', 'announceNextPolicy', 'spawnPolicyRun'],
          },
          STAGE: { actions: 'allowStaging' },
          ACTIVATE: { actions: 'allowActivation' },
          COMMIT: { target: 'committed', actions: ['markCommitted', 'dropRoster'] },
          HOLD: { actions: ['markPaused', 'reportPaused'] },
          START: { actions: ['markStarted', 'markResumed', 'reportResumed', 'spawnPolicyRun'] },
          CONTINUE: { actions: ['markResumed', 'reportResumed'] },
          TIMED_OUT: { actions: 'setBlockers' },
          ROLL_BACK: { target: 'undone', actions: ['setRollbackReason', 'recordVerdict'] },
          UNDO: { target: 'undone', actions: ['setRollbackReason', 'recordVerdict', 'stopPolicyRun'] },
          WITHDRAW: { target: 'undone', actions: ['setRollbackReason', 'recordVerdict', 'stopPolicyRun'] },
        },
      },
      committed: {
        description: 'The revision is committed. The policy still watches the nodes apply it.',
        entry: 'reportCommitted',
        on: {
          SUB_CHANGED: { actions: ['updateNodeCounts', 'sendCountsToPolicy'] },
          SILENCE_CHECKED: { actions: ['announceSilentNodes', 'setCensus', 'sendCountsToPolicy'] },
          CRASHED: { actions: 'reportUnexcusedCrash' },
          ACTIVATE: { actions: 'allowActivation' },
          TIMED_OUT: { actions: 'setBlockers' },
          ROLL_BACK: { target: 'undone', actions: ['setRollbackReason', 'recordVerdict'] },
          UNDO: { target: 'undone', actions: ['setRollbackReason', 'recordVerdict', 'stopPolicyRun'] },
          WITHDRAW: { target: 'tracked', actions: ['recordVerdict', 'stopPolicyRun'] },
          FINISH: { target: 'tracked', actions: 'recordVerdict' },
        },
      },
      restoring: {
        entry: 'watchSilence',
        always: [
          { guard: 'allLiveNodesResponded', target: 'tracked' },
          { guard: 'beginsToAwaitStuck', target: 'restoring', reenter: true, actions: 'markAwaitsStuck' },
        ],
        on: {
          SUB_CHANGED: { actions: 'updateNodeCounts' },
          SILENCE_CHECKED: { guard: 'mustGiveWay', target: 'tracked', actions: 'markGaveWay' },
          CRASHED: { actions: 'reportUnexcusedCrash' },
          SUPERSEDED: 'superseded',
        },
        after: {
          settle: [
            { guard: 'awaitsFewerNodes', target: 'restoring', reenter: true, actions: 'recordAwaitedNodes' },
            { target: 'tracked' },
          ],
        },
      },
      tracked: {
        description: 'The policy has finished. The rollout keeps counting nodes, including late ones.',
        entry: 'reportSettled',
        on: {
          SUB_CHANGED: [
            {
              guard: 'changesRejectionCount',
              actions: ['updateNodeCounts', 'reportRejectionCount', 'reportLateHarm'],
            },
            { actions: 'updateNodeCounts' },
          ],
          RECALL: { actions: 'reportRejectionCount' },
          CRASHED: { actions: 'reportUnexcusedCrash' },
          SUPERSEDED: 'superseded',
        },
      },
      undone: { type: 'final', entry: ['announceRolledBack', 'reportRolledBack'] },
      superseded: { type: 'final' },
    },
  },
  delays: {
    settle: ({ settleMs = 0, awaitsStuck }) =>
      awaitsStuck ? STUCK_SETTLE_MS : Math.max(settleMs, RESTORE_SETTLE_MS),
  },
  guards: {
    ...silenceGuards,
    awaitsResume: ({ awaitsResume }) => awaitsResume === true,
    isRestore: ({ policy }) => policy === null,
    allLiveNodesResponded: context =>
      countAwaitedNodes(context) <= 0 && (countStuckNodes(context) === 0 || isUndoTolerated(context)),
    beginsToAwaitStuck: context => countAwaitedNodes(context) <= 0 && context.awaitsStuck !== true,
    // A new node's name is known before its labels.
    selectsCohortByLabel: ({ cohort, roster }) =>
      cohort !== undefined &&
      cohort.askedSeq === null &&
      cohort.members !== null &&
      (typeof cohort.to === 'object' || cohort.list !== undefined) &&
      !isWaveFull(cohort, roster),
    changesRejectionCount: (context, { node, before, after }: SubscriptionChanged) =>
      hasRejected(context, node, before) !== hasRejected(context, node, after),
  },
  updates: {
    ...rosterUpdates,
    ...silenceUpdates,
    updateNodeCounts: (context, event: SubscriptionChanged) => ({
      counts: recount(context.counts, context, event.before, event.after),
      ...(context.programs === undefined
        ? {}
        : { programs: recountProcesses(context.programs, context, event.before, event.after) }),
      ...countMember(context, event),
      ...recordRejection(context, event),
      ...excusedField(context, event),
      ...mitigationField(context, event),
    }),
    markAwaitsStuck: () => ({ awaitsStuck: true as const }),
    setCensus: ({ mitigation }, { result }: On<RolloutEvent, 'COUNTED' | 'SILENCE_CHECKED'>) =>
      mitigation === undefined ? {} : { mitigation: { ...mitigation, ...result } },
    updateEvidence: (context, event: SubscriptionChanged) =>
      context.cohort?.evidence === undefined
        ? {}
        : {
            cohort: withEvidenceOfNode(context, event),
            ...skippedField(context, event),
            ...toleratedField(context, event),
          },
    // Stages on all nodes, which includes any cohort of an earlier policy.
    allowStaging: (context, { at }: On<RolloutEvent, 'STAGE'>) => ({
      stage: true,
      ...(context.cohort === undefined ? {} : { cohort: undefined }),
      ...recordFirstOffer(context, at),
    }),
    startWave: (context, { offer, to, list, control, salt, wave, of, at }: On<RolloutEvent, 'OFFER'>) => ({
      stage: true,
      ...recordFirstOffer(context, at),
      cohort: {
        offer,
        to,
        salt,
        wave,
        of,
        ...(control === undefined ? {} : { control }),
        ...(list && { list, ...continuedPlan(context.cohort, list, wave) }),
        members: context.cohort === undefined ? firstMembers(context) : context.cohort.members,
        controls: [],
        wanted: 0,
        counts: null,
        askedSeq: at.seq,
      },
    }),
    markCohortPending: ({ cohort }, { at }: On<RolloutEvent, 'LABELLED'>) =>
      cohort === undefined ? {} : { cohort: { ...cohort, askedSeq: at.seq } },
    setCohort(context, event: On<RolloutEvent, 'CHOSEN'>) {
      if (context.cohort === undefined) return {}
      const selection = fromDelta(context, event)
      const { members, controls, wanted, counts, programs, plan, evidence, excused, replaced } = selection
      return {
        cohort: {
          ...context.cohort,
          members,
          controls,
          wanted,
          ...(plan && { plan, to: plan.to, of: plan.of }),
          counts,
          ...(programs === undefined ? {} : { programs }),
          evidence,
          askedSeq: null,
        },
        excused,
        replaced,
      }
    },
    // Nodes that run the candidate keep it. No other node activates it until the next policy allows that.
    switchToNextPolicy: ({ policy, offeredAtMs, cohort }) => ({
      ...(cohort?.evidence && { cohort: { ...cohort, evidence: undefined } }),
      policy: policy?.then ?? null,
      activate: false,
      ran: true as const,
      ...(offeredAtMs === undefined ? {} : { offeredAtMs: undefined }),
    }),
    allowActivation: () => ({ activate: true }),
    // After the commit, the cohort is the whole group.
    markCommitted: ({ cohort, counts, programs }) =>
      cohort === undefined
        ? { committed: true }
        : {
            committed: true,
            ...((cohort.evidence?.trouble?.overdue ?? 0) > 0 && { hadOverdueNodes: true as const }),
            cohort: {
              ...cohort,
              members: null,
              evidence: undefined,
              counts,
              ...(programs === undefined ? {} : { programs }),
              askedSeq: null,
            },
          },
    markPaused: (_, { reason }: On<RolloutEvent, 'HOLD'>) => ({ paused: true, reason }),
    markStarted: (_, { at }: On<RolloutEvent, 'START'>) => ({
      awaitsResume: undefined,
      roster: newRoster(at.seq),
    }),
    markResumed: () => ({ paused: false, reason: null }),
    setBlockers: (_, { blockers }: On<RolloutEvent, 'TIMED_OUT'>) => ({ blockers }),
    setRollbackReason(context, { reason }: { readonly reason: string }) {
      const lost = context.roster?.losses.status === 'lost' ? awaitedNodes(context) : []
      const causes = [...context.refusals, ...(lost.length === 0 ? [] : [`the wave lost ${nodesText(lost)}`])]
      const text =
        causes.length === 0 || !REASONS_WITH_REJECTIONS.has(reason)
          ? reason
          : `${reason}: ${causes.join('; ')}`
      if (context.blockers === undefined) return { reason: text }
      return { reason: `${text}${text.includes(': ') ? ';' : ':'} still blocked: ${context.blockers}` }
    },
  },
  instructions: {
    ...silenceInstructions,
    ...verdictInstructions,
    announceStarted: ({ group, revision, job, policy }) =>
      emit('rollout.started', { group, revision, job, policy: policy?.name ?? '' }),
    announceWave({ group, revision, cohort }, { wave, of, list, at }: On<RolloutEvent, 'OFFER'>) {
      if (at.fold < SINCE.processHealth || list?.waves.some(isRepeating)) return []
      const total = list === undefined ? of : Math.max(wave, cohort?.of ?? of)
      return emit('rollout.wave', { group, revision, wave, of: total })
    },
    // Only the selection knows the target and the number of waves that repeat.
    announcePlannedWave: ({ group, revision, cohort }, { plan }: On<RolloutEvent, 'CHOSEN'>) =>
      plan === undefined || !cohort?.list?.waves.some(isRepeating) || cohort.plan?.offer === plan.offer
        ? []
        : emit('rollout.wave', {
            group,
            revision,
            wave: cohort.wave,
            of: plan.of,
            to: plan.to,
            kind: plan.kind,
          }),
    announceNextPolicy: ({ group, revision, policy }, { at }: On<RolloutEvent, 'PROCEED'>) =>
      at.fold < SINCE.processHealth
        ? []
        : emit('rollout.handed-over', { group, revision, policy: policy?.name ?? '' }),
    spawnPolicyRun,
    sendCountsToPolicy,
    // The next policy may need a quorum, which must not include a machine that no longer exists.
    markReplacedNodesAbsent: ({ group }, { places = [] }: On<RolloutEvent, 'CHOSEN'>) =>
      places
        .filter(({ state }) => state === 'replaced')
        .map(place => send(subscriptionAddress(group, nameOf(place)), { type: 'ABSENT' })),
    requestCohortIfPending,
    requestCensus: ({ group, revision, mitigation }) =>
      mitigation?.counts.nodes
        ? {
            do: 'effect',
            key: `${rolloutAddress(group, revision)}#census`,
            kind: 'census',
            data: { group, revision },
          }
        : [],
    stopPolicyRun: ({ group, revision }) => ({ do: 'stop', address: policyRunAddress(group, revision) }),
    reportCommitted: ({ group, revision }) =>
      send(groupAddress(group), { type: 'ROLLOUT_COMMITTED', revision }),
    reportSettled: context =>
      send(groupAddress(context.group), {
        type: 'ROLLOUT_SETTLED',
        revision: context.revision,
        rejected: countRejections(context),
        unanswered: countAwaitedNodes(context) + countStuckNodes(context),
        ...(isUndoTolerated(context) && { isTolerated: true }),
        ...(context.mitigation?.paused?.[0] !== undefined && { paused: context.mitigation.paused }),
      }),
    reportUnexcusedCrash: (
      { group, excused = [], mitigation },
      { node, process, times }: On<RolloutEvent, 'CRASHED'>,
    ) =>
      mitigation !== undefined || excused.some(one => one.node === node)
        ? []
        : send(groupAddress(group), { type: 'CRASHED', node, process, times }),
    reportRejectionCount: context =>
      send(groupAddress(context.group), {
        type: 'ROLLOUT_TRACKED',
        revision: context.revision,
        rejected: countRejections(context),
      }),
    reportPaused: ({ group, reason }) =>
      send(groupAddress(group), { type: 'ROLLOUT_PAUSED', reason: reason ?? '' }),
    reportResumed: ({ group }) => send(groupAddress(group), { type: 'ROLLOUT_RESUMED' }),
    announceRolledBack: ({ group, revision, reason }) =>
      emit('rollout.undone', { group, revision, reason: reason ?? '' }),
    reportRolledBack(context, event: RolloutEvent) {
      const { group, revision, activate, committed, reason, ran = false } = context
      const exposed = exposedNodes(context)
      return send(groupAddress(group), {
        type: 'ROLLOUT_UNDONE',
        revision,
        activated: activate || committed || ran,
        committed,
        reason: reason ?? '',
        ...((event.type === 'ROLL_BACK' || (event.type === 'UNDO' && event.isVerdict)) &&
          isRejection(context, event.reason) && { isRejected: true }),
        ...(exposed && { exposed }),
        ...(context.excused &&
          reason !== 'rolled-back' && { excused: legacyExcusesForRestore(context.excused) }),
      })
    },
  },
})

function spawnPolicyRun(context: RolloutContext): Instruction | [] {
  const { group, revision, policy, cohort, awaitsResume, mayRepeatWaves, mitigation } = context
  if (policy === null || awaitsResume) return []
  const { counts, programs } = mitigation === undefined ? context : mitigationCounts(context, mitigation)
  const input = {
    group,
    revision,
    options: policy.options,
    counts: { ...counts },
    ...(programs === undefined ? {} : { programs: { ...programs } }),
    ...(cohort === undefined ? {} : { offers: cohort.offer }),
    ...(mayRepeatWaves && { mayRepeatWaves }),
    ...(mitigation && { isUrgent: true as const, groupSize: (context.programs ?? context.counts).nodes }),
  }
  return spawn(policyRunAddress(group, revision), input, policy.chart)
}

/** Whether a policy rolls back because a process or a check rejected the revision, and no node is lost. */
function isRejection(context: RolloutContext, reason: string): boolean {
  if (reason === 'aborted' || context.roster?.losses.status === 'lost') return false
  const codes = refusalCodesOf(context)
  if (codes.includes('host-crash')) return false
  return reason.startsWith('check-failed') || codes.some(code => code !== 'unacknowledged')
}

/** Sends no facts during cohort selection, because the policy would advance without the next members. */
function sendCountsToPolicy(
  context: RolloutContext,
  event: On<RolloutEvent, 'CHOSEN' | 'COUNTED' | 'SILENCE_CHECKED' | 'SUB_CHANGED'>,
): Instruction | [] {
  const { group, revision, cohort } = context
  const losses = isTracked(context) ? context.roster.losses : undefined
  // A policy that must wait cannot advance, and has to learn that at once.
  if (cohort !== undefined && cohort.askedSeq !== null && (losses?.status ?? 'clear') === 'clear') return []
  const { group: all, members, trouble } = policyCounts(context)
  const isRefilled =
    event.type === 'CHOSEN' && event.places?.some(({ state }) => state === 'replaced') === true
  const facts = {
    type: 'FACTS',
    ...all,
    ...(losses && { losses }),
    ...(trouble && { trouble }),
    ...(isRefilled && { isRefilled }),
    ...(event.type === 'CHOSEN' && event.reach && { reach: event.reach }),
  } as const
  if (cohort === undefined || cohort.counts === null || members === undefined)
    return send(policyRunAddress(group, revision), facts)
  const plan = cohort.plan && { kind: cohort.plan.kind, next: cohort.plan.next }
  const offered = { offer: cohort.offer, ...(plan && { plan }), ...members }
  return send(policyRunAddress(group, revision), { ...facts, offered })
}

/** A policy that offers the same list again continues at its position. */
function continuedPlan(before: Cohort | undefined, list: WaveList, wave: number): Partial<Cohort> {
  const isContinued = wave > 1 && digestOf(before?.list?.waves ?? null) === digestOf(list.waves)
  return isContinued && before?.plan ? { plan: before.plan, of: before.of } : {}
}

function firstMembers({ firstWave = [] }: RolloutContext): Cohort['members'] {
  return firstWave === 'all' ? null : firstWave
}

function recordFirstOffer({ offeredAtMs }: RolloutContext, { fold, wallMs }: Stamp): Partial<RolloutContext> {
  return offeredAtMs !== undefined || fold < SINCE.timeOfFirstOffer ? {} : { offeredAtMs: wallMs }
}

/**
 * Cohort selection depends on all nodes, so it runs as an effect outside the fold, and the journal records its result.
 */
function requestCohortIfPending(
  { group, revision, cohort }: RolloutContext,
  { at }: On<RolloutEvent, 'LABELLED' | 'OFFER' | 'SUB_CHANGED'>,
): Instruction | [] {
  if (cohort?.askedSeq !== at.seq) return []
  const key = `${rolloutAddress(group, revision)}#cohort.${at.seq}`
  return { do: 'effect', key, kind: 'cohort', data: { group, revision } }
}

function countMember(context: RolloutContext, event: SubscriptionChanged): Partial<RolloutContext> {
  const { cohort } = context
  if (cohort === undefined || cohort.members === null || cohort.counts === null) return {}
  const { before, after } = event
  const isMember = isOffered(cohort, event.node)
  const counts = isMember ? recount(cohort.counts, context, before, after) : cohort.counts
  const programs =
    isMember && cohort.programs !== undefined
      ? { programs: recountProcesses(cohort.programs, context, before, after) }
      : {}
  const next = { ...cohort, counts, ...programs }
  const mustSelect = mustReselectCohort(next, event) && (isMember || !isWaveFull(next, context.roster))
  return { cohort: mustSelect ? { ...next, askedSeq: event.at.seq } : next }
}

/**
 * Returns whether the cohort must be selected again. A new node may replace one that left, and a reconnected node may
 * fill a gap. A selection in progress already includes them.
 */
function mustReselectCohort(cohort: Cohort, { node, before, after }: SubscriptionChanged): boolean {
  if (cohort.askedSeq !== null) return false
  const isOther = after === null || before?.offline !== after.offline
  const changesPlan = cohort.list !== undefined && !isOffered(cohort, node)
  return before === null || (isOther && (changesPlan || needsMoreMembers(cohort)))
}

/**
 * Whether a further node cannot change the selection. It can change a plan of waves, the control nodes and the excuses
 * of a `where`. A selection from before fold version 28 has no `trouble`, and is repeated for each node.
 */
function isWaveFull(cohort: Cohort, roster: RolloutContext['roster']): boolean {
  const { to, list, control, wanted, counts, evidence } = cohort
  if (roster === undefined || evidence?.trouble === undefined || evidence.added === 0 || wanted === 0)
    return false
  if (list !== undefined || control !== undefined || (typeof to === 'object' && 'where' in to)) return false
  const judged = { ...cohort, counts: evidence.judged?.members.counts ?? counts }
  return !needsMoreMembers(judged) && !roster.places.some(isOpen)
}

function recordRejection(
  context: RolloutContext,
  { node, after, at }: SubscriptionChanged,
): Partial<RolloutContext> {
  const { refusals } = context
  if (!hasRejected(context, node, after)) return {}
  const outcomes = after?.condition?.outcomes
  const codes = outcomes && {
    refusalCodes: [...new Set([...refusalCodesOf(context), ...failureCodes(outcomes)])],
  }
  if (refusals.length >= REJECTIONS_KEPT_MAX) return { ...codes }
  const reason = after?.progress?.reason ?? 'no reason given'
  const text = `${node}: ${shortened(reason, at.fold)}`
  return { ...codes, refusals: refusals.includes(text) ? refusals : [...refusals, text] }
}

function shortened(reason: string, fold: number): string {
  if (fold >= SINCE.rejectionsKeepErrors) return reasonExcerpt(reason, REJECTION_LENGTH_MAX)
  const isMarked = reason.length > OLD_REJECTION_LENGTH_MAX && fold >= SINCE.truncationIsMarked
  return `${reason.slice(0, OLD_REJECTION_LENGTH_MAX).toWellFormed()}${isMarked ? '…' : ''}`
}
