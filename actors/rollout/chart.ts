import { groupAddress, policyRunAddress, rolloutAddress } from '../vocabulary/addresses.ts'
import { defineChart, type On } from '../vocabulary/chart.ts'
import { type Cohort, isOffered, isShort } from '../vocabulary/cohort.ts'
import { NO_COUNTS, phaseFor, recount, recountPrograms } from '../vocabulary/counts.ts'
import { SINCE } from '../vocabulary/fold-version.ts'
import { emit, type Instruction, type Stamp, tell } from '../vocabulary/instruction.ts'
import type { RolloutContext, RolloutEvent } from './context.ts'

/** Longest that a restored content holds up its job; nodes that are slower are counted while it is tracked. */
export const RESTORE_SETTLE_MS = 60_000

/** Rollouts that ended and stay readable. */
export const ROLLOUTS_KEPT_MAX = 200

/** Refusals whose reason is kept, and how much of each. */
export const REFUSALS_KEPT_MAX = 3
const REFUSAL_LENGTH_MAX = 200
/** Reasons of a policy that refusals explain. */
const BY_REFUSAL = new Set(['rejected', 'apply-failure', 'progress-timeout', 'stage-timeout'])

type SubEvent = On<RolloutEvent, 'SUB_CHANGED'>

/**
 * One revision on its way to the nodes of a group. It counts how far nodes have come, and carries out what its policy
 * intends; it never decides. After its commit it goes on counting, until the next revision commits.
 */
export const rolloutChart = defineChart<RolloutContext>({
  kind: 'rollout',
  name: 'rollout@2',
  retain: ROLLOUTS_KEPT_MAX,
  initialContext(input, at) {
    const { nodes, offline, programs, ...born } = input as unknown as Pick<
      RolloutContext,
      'group' | 'revision' | 'digest' | 'kind' | 'job' | 'policy'
    > & { readonly nodes: number; readonly offline: number; readonly programs?: object }
    const restored = born.policy === null
    return {
      ...born,
      counts: { ...NO_COUNTS, nodes, offline },
      ...((at.fold ?? 0) < SINCE.programsDecide
        ? {}
        : { programs: { ...NO_COUNTS, nodes, offline, ...programs } }),
      stage: restored,
      activate: restored,
      paused: false,
      committed: restored,
      reason: null,
      refusals: [],
      startedAtMs: at.wallMs,
    }
  },
  config: {
    initial: 'born',
    states: {
      born: { always: [{ guard: 'isRestored', target: 'restoring' }, { target: 'rolling' }] },
      rolling: {
        entry: ['announceStarted', 'spawnPolicyRun'],
        on: {
          SUB_CHANGED: { actions: ['count', 'choose', 'tellPolicy'] },
          OFFER: { actions: ['noteOffer', 'announceWave', 'choose'] },
          CHOSEN: { actions: ['noteChosen', 'tellPolicy'] },
          LABELLED: { guard: 'choosesByLabel', actions: ['noteAsking', 'choose'] },
          PROCEED: { actions: ['noteNextPolicy', 'announceHandover', 'spawnPolicyRun'] },
          STAGE: { actions: 'noteStage' },
          ACTIVATE: { actions: 'noteActivate' },
          COMMIT: { target: 'committed', actions: 'noteCommit' },
          HOLD: { actions: ['notePause', 'tellPaused'] },
          CONTINUE: { actions: ['noteContinue', 'tellResumed'] },
          ROLL_BACK: { target: 'undone', actions: 'noteReason' },
          UNDO: { target: 'undone', actions: ['noteReason', 'stopPolicyRun'] },
        },
      },
      committed: {
        description: 'The revision is committed. The policy still watches the nodes apply it.',
        entry: 'tellCommitted',
        on: {
          SUB_CHANGED: { actions: ['count', 'tellPolicy'] },
          ACTIVATE: { actions: 'noteActivate' },
          ROLL_BACK: { target: 'undone', actions: 'noteReason' },
          UNDO: { target: 'undone', actions: ['noteReason', 'stopPolicyRun'] },
          FINISH: 'tracked',
        },
      },
      restoring: {
        always: { guard: 'everyLiveNodeAnswered', target: 'tracked' },
        on: { SUB_CHANGED: { actions: 'count' }, SUPERSEDED: 'superseded' },
        after: { settle: 'tracked' },
      },
      tracked: {
        description: 'The policy has finished. The rollout keeps counting nodes, including late ones.',
        entry: 'tellSettled',
        on: {
          SUB_CHANGED: [{ guard: 'changesVerdict', actions: ['count', 'tellTracked'] }, { actions: 'count' }],
          RECALL: { actions: 'tellTracked' },
          SUPERSEDED: 'superseded',
        },
      },
      undone: { type: 'final', entry: ['announceUndone', 'tellUndone'] },
      superseded: { type: 'final' },
    },
  },
  delays: { settle: () => RESTORE_SETTLE_MS },
  guards: {
    isRestored: ({ policy }) => policy === null,
    everyLiveNodeAnswered: ({ counts }) =>
      counts.applied -
        counts.appliedOffline +
        counts.rejected -
        counts.rejectedOffline +
        (counts.missing ?? 0) >=
      counts.nodes - counts.offline,
    // A node that has just joined is known by its name before its labels are.
    choosesByLabel: ({ cohort }) =>
      cohort !== undefined &&
      cohort.askedSeq === null &&
      cohort.members !== null &&
      typeof cohort.to === 'object',
    changesVerdict: (wanted, { before, after }: SubEvent) =>
      (before !== null && phaseFor(before, wanted) === 'rejected') !==
      (after !== null && phaseFor(after, wanted) === 'rejected'),
  },
  updates: {
    count: (context, event: SubEvent) => ({
      counts: recount(context.counts, context, event.before, event.after),
      ...(context.programs === undefined
        ? {}
        : { programs: recountPrograms(context.programs, context, event.before, event.after) }),
      ...countMember(context, event),
      ...noteRefusal(context, event),
    }),
    // To all: a cohort that an earlier policy went to first is part of them.
    noteStage: (context, { at }: On<RolloutEvent, 'STAGE'>) => ({
      stage: true,
      ...(context.cohort === undefined ? {} : { cohort: undefined }),
      ...firstOffered(context, at),
    }),
    noteOffer: (context, { offer, to, control, salt, wave, of, at }: On<RolloutEvent, 'OFFER'>) => ({
      stage: true,
      ...firstOffered(context, at),
      cohort: {
        offer,
        to,
        salt,
        wave,
        of,
        ...(control === undefined ? {} : { control }),
        members: context.cohort === undefined ? [] : context.cohort.members,
        controls: [],
        wanted: 0,
        counts: null,
        askedSeq: at.seq,
      },
    }),
    noteAsking: ({ cohort }, { at }: On<RolloutEvent, 'LABELLED'>) =>
      cohort === undefined ? {} : { cohort: { ...cohort, askedSeq: at.seq } },
    noteChosen: ({ cohort }, { members, controls, wanted, counts, programs }: On<RolloutEvent, 'CHOSEN'>) =>
      cohort === undefined
        ? {}
        : {
            cohort: {
              ...cohort,
              members,
              controls,
              wanted,
              counts,
              ...(programs === undefined ? {} : { programs }),
              askedSeq: null,
            },
          },
    // Nodes that run the candidate go on with it. No other node begins until the next policy says so.
    noteNextPolicy: ({ policy, offeredAtMs }) => ({
      policy: policy?.then ?? null,
      activate: false,
      ran: true as const,
      ...(offeredAtMs === undefined ? {} : { offeredAtMs: undefined }),
    }),
    noteActivate: () => ({ activate: true }),
    // From now on it is for all.
    noteCommit: ({ cohort, counts, programs }) =>
      cohort === undefined
        ? { committed: true }
        : {
            committed: true,
            cohort: {
              ...cohort,
              members: null,
              counts,
              ...(programs === undefined ? {} : { programs }),
              askedSeq: null,
            },
          },
    notePause: (_, { reason }: On<RolloutEvent, 'HOLD'>) => ({ paused: true, reason }),
    noteContinue: () => ({ paused: false, reason: null }),
    noteReason: ({ refusals }, { reason }: On<RolloutEvent, 'UNDO'>) => ({
      reason: refusals.length === 0 || !BY_REFUSAL.has(reason) ? reason : `${reason}: ${refusals.join('; ')}`,
    }),
  },
  instructions: {
    announceStarted: ({ group, revision, job, policy }) =>
      emit('rollout.started', { group, revision, job, policy: policy?.name ?? '' }),
    announceWave: ({ group, revision }, { wave, of, at }: On<RolloutEvent, 'OFFER'>) =>
      (at.fold ?? 0) < SINCE.processHealth ? [] : emit('rollout.wave', { group, revision, wave, of }),
    announceHandover: ({ group, revision, policy }, { at }: On<RolloutEvent, 'PROCEED'>) =>
      (at.fold ?? 0) < SINCE.processHealth
        ? []
        : emit('rollout.handed-over', { group, revision, policy: policy?.name ?? '' }),
    spawnPolicyRun: ({ group, revision, policy, counts, programs, cohort }) =>
      policy === null
        ? []
        : {
            do: 'spawn',
            address: policyRunAddress(group, revision),
            chart: policy.chart,
            input: {
              group,
              revision,
              options: policy.options,
              counts: { ...counts },
              ...(programs === undefined ? {} : { programs: { ...programs } }),
              ...(cohort === undefined ? {} : { offers: cohort.offer }),
            },
          },
    // While nodes are chosen nothing is said: the policy would go on without those that come next.
    tellPolicy: ({ group, revision, counts, programs, cohort }) => {
      if (cohort !== undefined && cohort.askedSeq !== null) return []
      const all = { counts: { ...counts }, ...(programs === undefined ? {} : { programs: { ...programs } }) }
      if (cohort === undefined || cohort.counts === null)
        return tell(policyRunAddress(group, revision), { type: 'FACTS', ...all })
      const members = {
        counts: { ...cohort.counts },
        ...(cohort.programs === undefined ? {} : { programs: { ...cohort.programs } }),
      }
      const offered = { offer: cohort.offer, ...(cohort.members === null ? all : members) }
      return tell(policyRunAddress(group, revision), { type: 'FACTS', ...all, offered })
    },
    choose: chooseNodes,
    stopPolicyRun: ({ group, revision }) => ({ do: 'stop', address: policyRunAddress(group, revision) }),
    tellCommitted: ({ group, revision }) =>
      tell(groupAddress(group), { type: 'ROLLOUT_COMMITTED', revision }),
    tellSettled: ({ group, revision, counts }) =>
      tell(groupAddress(group), { type: 'ROLLOUT_SETTLED', revision, rejected: counts.rejected }),
    tellTracked: ({ group, revision, counts }) =>
      tell(groupAddress(group), { type: 'ROLLOUT_TRACKED', revision, rejected: counts.rejected }),
    tellPaused: ({ group, reason }) =>
      tell(groupAddress(group), { type: 'ROLLOUT_PAUSED', reason: reason ?? '' }),
    tellResumed: ({ group }) => tell(groupAddress(group), { type: 'ROLLOUT_RESUMED' }),
    announceUndone: ({ group, revision, reason }) =>
      emit('rollout.undone', { group, revision, reason: reason ?? '' }),
    tellUndone: ({ group, revision, activate, committed, reason, ran = false }) =>
      tell(groupAddress(group), {
        type: 'ROLLOUT_UNDONE',
        revision,
        activated: activate || committed || ran,
        committed,
        reason: reason ?? '',
      }),
  },
})

function firstOffered({ offeredAtMs }: RolloutContext, { fold = 0, wallMs }: Stamp): Partial<RolloutContext> {
  return offeredAtMs !== undefined || fold < SINCE.timeOfFirstOffer ? {} : { offeredAtMs: wallMs }
}

/** Which nodes have the next turn depends on all of them: it is worked out beside the fold, and its answer recorded. */
function chooseNodes(
  { group, revision, cohort }: RolloutContext,
  { at }: On<RolloutEvent, 'LABELLED' | 'OFFER' | 'SUB_CHANGED'>,
): Instruction | [] {
  if (cohort?.askedSeq !== at.seq) return []
  const key = `${rolloutAddress(group, revision)}#cohort.${at.seq}`
  return { do: 'effect', key, kind: 'cohort', data: { group, revision } }
}

function countMember(context: RolloutContext, event: SubEvent): Partial<RolloutContext> {
  const { cohort } = context
  if (cohort === undefined || cohort.members === null || cohort.counts === null) return {}
  const { before, after } = event
  const isMember = isOffered(cohort, event.node)
  const counts = isMember ? recount(cohort.counts, context, before, after) : cohort.counts
  const programs =
    isMember && cohort.programs !== undefined
      ? { programs: recountPrograms(cohort.programs, context, before, after) }
      : {}
  const next = { ...cohort, counts, ...programs }
  return { cohort: mustChoose(next, event) ? { ...next, askedSeq: event.at.seq } : next }
}

/**
 * Whether the nodes of a cohort must be chosen again: a node that joins may replace one that left, and one that is back
 * may be the one that was missing. A choice that is under way takes them along.
 */
function mustChoose(cohort: Cohort, { before, after }: SubEvent): boolean {
  if (cohort.askedSeq !== null) return false
  const isOther = after === null || before?.offline !== after.offline
  return before === null || (isOther && isShort(cohort))
}

function noteRefusal(context: RolloutContext, { node, after }: SubEvent): Partial<RolloutContext> {
  const { refusals } = context
  if (after === null || phaseFor(after, context) !== 'rejected' || refusals.length >= REFUSALS_KEPT_MAX)
    return {}
  return { refusals: withRefusal(refusals, node, after.progress?.reason ?? 'no reason given') }
}

function withRefusal(refusals: readonly string[], node: string, reason: string): readonly string[] {
  const text = `${node}: ${reason.slice(0, REFUSAL_LENGTH_MAX).toWellFormed()}`
  return refusals.includes(text) ? refusals : [...refusals, text]
}
