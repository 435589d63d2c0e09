import { groupAddress, nodeAddress } from '../domain/addresses.ts'
import { digestOf } from '../domain/canonical/digest.ts'
import { isSameData } from '../domain/canonical/same-data.ts'
import { defineStatechart, type On } from '../domain/statechart.ts'
import {
  outstandingOf,
  processPresence,
  requestStatusOf,
  runningRevision,
  baselinesOf,
  type CountedNode,
} from '../domain/counts.ts'
import { SINCE } from '../domain/fold-version.ts'
import { emit, type Stamp, send } from '../domain/instruction.ts'
import type { Fault } from '../domain/node-condition.ts'
import type { Departure } from '../domain/places.ts'
import type { GroupReport, ProcessReport } from '../domain/report.ts'
import { type Absences, absencesAfter } from './absences.ts'
import { newBusyTimes } from './busy-times.ts'
import { conditionOf, faultsAfter, finishedAfter, isCrashLoop, serviceOf } from './derive-condition.ts'
import { withoutIdleProcesses } from './idle-processes.ts'
import { type PendingRestart, pendingRestartsAfter } from './pending-restarts.ts'
import { outcomesOf } from './reported-outcomes.ts'
import { type Run, runsAfter } from './short-runs.ts'
import { endOfStay, type Stay, stayAfterReport } from './stays.ts'

export interface SubscriptionContext
  extends Absences, Omit<CountedNode, 'baselines' | 'condition' | 'requests' | 'service'> {
  readonly group: string
  readonly node: string
  /** Set while only the group's selector subscribes the node. Cleared once a token does. */
  readonly via?: 'labels' | undefined
  /** The record in which the node joined the group. Absent before fold version 20. */
  readonly joinedSeq?: number
  /** The status last sent to the group, so that only changes are sent. */
  readonly told: CountedNode
  readonly activation: number
  readonly fallback: GroupReport['fallback']
  readonly processes: number
  /** The status of each process on the node. A stored report may lack it. */
  readonly known?: readonly ProcessReport[] | undefined
  /** The processes that `known` omits because they are idle. */
  readonly idle?: readonly ProcessReport[] | undefined
  /** When the node last got an idle process, in wall-clock milliseconds. */
  readonly idleAtMs?: number
  /** Absent processes that an admin stopped waiting for. `known` omits them until they run again. */
  readonly forgotten?: readonly Pick<ProcessReport, 'process' | 'instance'>[] | undefined
  /** Set while the node bakes again, because a process that had not finished its bake was forgotten. */
  readonly rebakeMs?: number | undefined
  /** The last reported number of crashes, by process name. */
  readonly exits?: Readonly<Record<string, number>>
  /** What a soak counts as untested. Only reports since fold version 23 have such keys. */
  readonly pendingRestarts?: readonly PendingRestart[] | undefined
  /** Absent until the first report since fold version 26. */
  readonly faults?: readonly Fault[]
  /** The status has `service`. Set by the first report since fold version 28. */
  readonly countsService?: true
  /** As in `NodeCondition`. */
  readonly finished?: readonly string[] | undefined
  readonly outcomes?: GroupReport['outcomes']
  /** As in `GroupReport`. */
  readonly ended?: readonly string[] | undefined
  readonly ranOnce?: true | undefined
  /** The last records in which the node lost its last process, and in which it got one while it had none. */
  readonly emptiedSeq?: number
  readonly occupiedSeq?: number
  /** The node is absent because it went silent, and did not leave gracefully. */
  readonly isSilent?: true | undefined
  /** Only a pod or container has one. It is null while that node is offline. */
  readonly stay?: Stay | null | undefined
  readonly serviceRuns?: readonly Run[] | undefined
  /** Wall-clock time of the last change. */
  readonly sinceMs: number
}

type SubscriptionEvent =
  | { readonly type: 'REPORT'; readonly report: GroupReport; readonly isEphemeral?: true }
  | {
      readonly type: 'LIVENESS'
      readonly offline: boolean
      readonly departure?: Departure
      readonly isUnseen?: true
    }
  | { readonly type: 'REDEEMED' }
  /** `bakeMs` is set when the process had not finished its bake. */
  | { readonly type: 'FORGET'; readonly process: string; readonly bakeMs?: number }
  | { readonly type: 'ABSENT'; readonly isSilent?: true }
  | { readonly type: 'DRAIN' }
  | { readonly type: 'UNDRAIN' }
  | { readonly type: 'REMOVE' }

type Report = On<SubscriptionEvent, 'REPORT'>
type Liveness = On<SubscriptionEvent, 'LIVENESS'>
type Forget = On<SubscriptionEvent, 'FORGET'>

type SubscriptionInput = Pick<SubscriptionContext, 'group' | 'node' | 'via'> & { readonly offline?: boolean }

const ON_REPORT = [
  'reportCrashes',
  'reportChangedRestarts',
  'reportBusyTimes',
  'reportStay',
  'recordStay',
  'recordReport',
  'recordFinishedBake',
  'reportStatusChange',
  'recordSentStatus',
  'reportPhaseToNode',
] as const

/** Maximum number of process names whose crashes a subscription remembers. */
const EXITS_KEPT_MAX = 64

const INITIAL_STATUS: CountedNode = { offline: false, active: null, digest: null, progress: null }

declare module '../domain/instruction.ts' {
  interface Events {
    readonly sub: SubscriptionEvent
  }
  interface Inputs {
    readonly sub: SubscriptionInput
  }
}

/**
 * One node's membership in one group, with its agent's last report. It converts reports and liveness events into
 * status changes, which the group and its rollouts count.
 */
export const subscriptionStatechart = defineStatechart<SubscriptionContext>()({
  kind: 'sub',
  name: 'sub@1',
  initialContext: (input, at) => ({
    ...INITIAL_STATUS,
    ...input,
    told: { ...INITIAL_STATUS, offline: input.offline ?? false },
    ...(at.fold >= SINCE.lostNodesKeepPlaces && { joinedSeq: at.seq }),
    activation: 0,
    fallback: null,
    processes: 0,
    sinceMs: at.wallMs,
  }),
  config: {
    initial: 'following',
    on: { REDEEMED: { actions: 'markJoinedByToken' }, FORGET: { actions: 'forgetProcess' } },
    states: {
      following: {
        entry: ['announceJoined', 'reportJoined', 'reportPendingRestarts', 'clearSilent'],
        initial: 'waiting',
        on: {
          REPORT: [
            report('staging'),
            report('staged'),
            report('activated'),
            report('applied'),
            {
              ...report('rejected'),
              actions: [
                'reportCrashes',
                'reportChangedRestarts',
                'reportBusyTimes',
                'reportStay',
                'recordStay',
                'recordReport',
                'announceRejected',
                'reportStatusChange',
                'recordSentStatus',
                'reportPhaseToNode',
              ],
            },
            { target: '.waiting', actions: ON_REPORT },
          ],
          LIVENESS: { actions: ['reportEndOfStay', 'setLiveness', 'reportStatusChange', 'recordSentStatus'] },
          FORGET: [
            {
              guard: 'interruptsBake',
              target: '.rebaking',
              actions: ['forgetProcess', 'beginRebake', 'reportStatusChange', 'recordSentStatus'],
            },
            { actions: ['forgetProcess', 'reportStatusChange', 'recordSentStatus'] },
          ],
          ABSENT: {
            guard: 'isOffline',
            target: 'absent',
            actions: ['markSilent', 'announceAbsent', 'reportLeft', 'reportPendingRestarts'],
          },
          DRAIN: { target: 'draining', actions: ['reportLeft', 'reportPendingRestarts'] },
          REMOVE: { target: 'removed', actions: ['announceLeft', 'reportLeft', 'reportPendingRestarts'] },
        },
        states: {
          waiting: { description: 'The node has no desired revision, or has not reported yet.' },
          staging: {},
          staged: {},
          activated: { description: 'The agent notified its processes and waits for acknowledgements.' },
          applied: {},
          rejected: {},
          rebaking: {
            description:
              'The revision is applied. A process was forgotten during the bake, so the node must bake again.',
            exit: 'endRebake',
            on: {
              REPORT: { guard: 'isStillApplied', actions: ON_REPORT },
            },
            after: { rebake: { target: 'applied', actions: ['reportStatusChange', 'recordSentStatus'] } },
          },
        },
      },
      absent: {
        description: 'The node left or stayed offline too long. Rollouts do not count it until it returns.',
        on: {
          REPORT: { actions: 'recordReport' },
          LIVENESS: {
            guard: 'isBackOnline',
            target: 'following',
            actions: ['setLiveness', 'recordSentStatus'],
          },
          DRAIN: 'draining',
          REMOVE: { target: 'removed', actions: 'announceLeft' },
        },
      },
      draining: {
        description: 'Rollouts no longer count the node. It keeps its current revision.',
        on: {
          REPORT: { actions: 'recordReport' },
          LIVENESS: { actions: 'setLiveness' },
          UNDRAIN: { target: 'following', actions: 'recordSentStatus' },
          REMOVE: { target: 'removed', actions: 'announceLeft' },
        },
      },
      removed: { type: 'final' },
    },
  },
  delays: { rebake: ({ rebakeMs = 0 }) => rebakeMs },
  guards: {
    interruptsBake: ({ progress }, { bakeMs }: Forget) =>
      bakeMs !== undefined && progress?.phase === 'applied',
    isStillApplied: ({ progress }, { report: received }: Report) =>
      received.progress?.phase === 'applied' && received.progress.revision === progress?.revision,
    isPhase: (_, event: Report, { phase }: { readonly phase: string }) =>
      event.report.progress?.phase === phase,
    isOffline: ({ offline }) => offline,
    isBackOnline: (_, { offline }: Liveness) => !offline,
  },
  updates: {
    recordReport,
    // An agent that never reported a running bake may not measure one.
    recordFinishedBake: ({ told: lastSent, owes, runs }, { at }: Report) =>
      at.fold >= SINCE.lostNodesKeepPlaces &&
      lastSent.owes === 'uptime' &&
      owes === undefined &&
      runs === lastSent.progress?.revision
        ? { baked: runs }
        : {},
    forgetProcess: (context, { process, at }: Forget) => {
      const { known = [], forgotten = [] } = context
      const named = known.filter(one => one.process === process && isAbsent(one))
      const added = named.map(({ instance }) => ({ process, instance }))
      const next = processesOf({ ...context, programs: known }, added, at)
      const faults = context.faults?.filter(one => one.process !== process)
      return {
        ...next,
        ...(faults && { faults }),
        ...rebakeRequirement(context.rebakeMs),
        forgotten: [...forgotten, ...added],
      }
    },
    beginRebake: (_, { bakeMs }: Forget) => ({ rebakeMs: bakeMs, ...rebakeRequirement(bakeMs) }),
    endRebake: ({ progress, processes, known = [] }) => ({
      rebakeMs: undefined,
      owes: outstandingOf({ progress, processes, programs: known }),
    }),
    recordStay(context, event: Report) {
      const { stay } = stayChangeOf(context, event)
      return stay === context.stay ? {} : { stay }
    },
    setLiveness: ({ stay }, { offline }: Liveness) => ({ offline, ...(stay && offline && { stay: null }) }),
    markSilent: (_, { isSilent }: On<SubscriptionEvent, 'ABSENT'>) => (isSilent ? { isSilent } : {}),
    clearSilent: ({ isSilent }) => (isSilent ? { isSilent: undefined } : {}),
    markJoinedByToken: () => ({ via: undefined }),
    recordSentStatus: context => ({ told: currentStatus(context) }),
  },
  instructions: {
    // An absent node that returns enters this state like a new node, but has not joined again.
    announceJoined: ({ group, node }, { type }: { readonly type: string }) =>
      emit(type === 'LIVENESS' ? 'subscription.returned' : 'subscription.joined', { group, node }),
    announceAbsent: ({ group, node }) => emit('subscription.absent', { group, node }),
    announceLeft: ({ group, node }) => emit('subscription.left', { group, node }),
    announceRejected: ({ group, node }, { report: { progress } }: Report) =>
      emit('subscription.rejected', {
        group,
        node,
        revision: progress?.revision ?? 0,
        reason: progress?.reason ?? '',
      }),
    reportJoined: ({ group, node, told: lastSent, isSilent }) =>
      send(groupAddress(group), {
        type: 'SUB_CHANGED',
        node,
        before: null,
        after: toEventData(lastSent),
        ...(isSilent && { isSilent }),
      }),
    reportLeft: ({ group, node, told: lastSent, isSilent }) =>
      send(groupAddress(group), {
        type: 'SUB_CHANGED',
        node,
        before: toEventData(lastSent),
        after: null,
        ...(isSilent && { isSilent }),
      }),
    reportStatusChange: (context, { departure }: { readonly departure?: Departure }) => {
      const { group, node, told: lastSent } = context
      const after = currentStatus(context)
      return isSame(lastSent, after)
        ? []
        : send(groupAddress(group), {
            type: 'SUB_CHANGED',
            node,
            before: toEventData(lastSent),
            after: toEventData(after),
            ...(departure && { departure }),
          })
    },
    // The agent's counter starts again when the agent restarts.
    reportCrashes: ({ group, node, exits = {}, faults = [] }, { report: received }: Report) =>
      [...exitsIn(received)].flatMap(([process, count]) => {
        const times = count - (Object.hasOwn(exits, process) ? (exits[process] ?? 0) : 0)
        const isOld = faults.some(
          one =>
            one.process === process &&
            isCrashLoop(one.cause) &&
            one.since < (received.progress?.revision ?? 0),
        )
        const crash = { node, process, times, revision: received.progress?.revision ?? 0 }
        return times > 0
          ? send(groupAddress(group), { type: 'CRASHED', ...crash, ...(isOld && { isOld }) })
          : []
      }),
    reportChangedRestarts(context, { report: received }: Report) {
      const [before, after] = [context.pendingRestarts, pendingRestartsAfter(context, received)]
      return before === after || digestOf(before ?? null) === digestOf(after ?? null)
        ? []
        : send(groupAddress(context.group), { type: 'RESTARTS_CHANGED' })
    },
    reportBusyTimes({ group, known = [] }, { report: { programs = [] }, at }: Report) {
      const times = newBusyTimes(known, programs, at.wallMs)
      return times.length === 0 ? [] : send(groupAddress(group), { type: 'WAS_BUSY', times })
    },
    reportStay: (context, event: Report) =>
      stayChangeOf(context, event).events.map(one => send(groupAddress(context.group), one)),
    reportEndOfStay(context, { departure, isUnseen, at }: Liveness) {
      const exit = departure?.isGraceful ? 'graceful' : isUnseen ? 'unseen' : 'vanished'
      const events = departure ? endOfStay(context, exit, at.wallMs) : []
      return events.map(one => send(groupAddress(context.group), one))
    },
    reportPendingRestarts: ({ group, pendingRestarts }) =>
      pendingRestarts === undefined ? [] : send(groupAddress(group), { type: 'RESTARTS_CHANGED' }),
    reportPhaseToNode: ({ group, node, progress }) =>
      send(nodeAddress(node), { type: 'GROUP_PHASE', group, phase: progress?.phase ?? 'waiting' }),
  },
})

/** Returns whether a process cannot acknowledge a rollout, because it is not running or cannot receive changes. */
export function isAbsent({ state }: ProcessReport): boolean {
  return state === 'gone' || state === 'stale'
}

function stayChangeOf(
  context: SubscriptionContext,
  { report: received, isEphemeral, at }: Report,
): ReturnType<typeof stayAfterReport> {
  return at.fold < SINCE.endsAreRecorded
    ? { stay: undefined, events: [] }
    : stayAfterReport(context, withoutIdleProcesses(received).counted, isEphemeral === true, at.wallMs)
}

function recordReport(
  context: SubscriptionContext,
  { report: whole, at }: Report,
): Partial<SubscriptionContext> {
  const { counted: received, idle } = withoutIdleProcesses(whole)
  const { forgotten, rebakeMs, exits, active, pendingRestarts } = context
  const processes = at.fold < SINCE.processesDecide ? {} : processesOf(received, forgotten, at)
  const absences = at.fold < SINCE.absencesHaveCauses ? {} : absencesAfter(context, received, at.wallMs)
  return {
    active: received.active,
    digest: received.digest,
    activation: received.activation,
    progress: received.progress,
    fallback: received.fallback,
    processes: received.processes,
    sinceMs: at.wallMs,
    ...processes,
    ...rebakeRequirement(rebakeMs),
    ...exitsAfter(exits, whole),
    ...absences,
    ...(at.fold >= SINCE.endsAreRecorded && {
      serviceRuns: runsAfter(context, absences, processes.known, at.wallMs),
    }),
    ...((idle ?? context.idle) && { idle }),
    ...(idle && !context.idle && { idleAtMs: at.wallMs }),
    ...((received.ranOnce ?? context.ranOnce) && { ranOnce: received.ranOnce }),
    ...(at.fold >= SINCE.rejectionsHaveOutcomes && { outcomes: outcomesOf(received) }),
    ...((pendingRestarts !== undefined || received.programs?.some(one => one.restartRequired)) && {
      pendingRestarts: pendingRestartsAfter({ active, pendingRestarts }, received),
    }),
    ...(at.fold >= SINCE.soaksNeedHalf && {
      countsService: true,
      finished: finishedAfter(context, whole),
    }),
    ...(at.fold >= SINCE.faultsHaveOnset && {
      faults: faultsAfter(context, { ...received, programs: processes.known ?? [] }, at.fold),
      ended: received.ended,
      ...(context.programs === 'none' && processes.programs === 'running' && { occupiedSeq: at.seq }),
      ...(context.programs !== 'none' && processes.programs === 'none' && { emptiedSeq: at.seq }),
    }),
  }
}

/** Derives the process status that rollouts count from a report, excluding forgotten processes. */
function processesOf(
  report: Pick<GroupReport, 'active' | 'progress' | 'processes' | 'programs'>,
  forgotten: SubscriptionContext['forgotten'] = [],
  { fold }: Stamp,
): Partial<SubscriptionContext> {
  const isForgotten = (one: ProcessReport): boolean =>
    isAbsent(one) &&
    forgotten.some(({ process, instance }) => process === one.process && instance === one.instance)
  const known = forgotten.length === 0 ? report.programs : report.programs?.filter(one => !isForgotten(one))
  const counted = { ...report, ...(known && { programs: known }) }
  const programs = processPresence(counted, fold >= SINCE.crashedProcessCounts)
  if (fold < SINCE.processHealth) return { known, programs }
  const still = report.programs?.filter(isForgotten).map(({ process, instance }) => ({ process, instance }))
  const runs = fold >= SINCE.groupsMeasureRuns && { runs: runningRevision(counted, fold) }
  return {
    known,
    programs,
    owes: outstandingOf(counted),
    forgotten: still?.length ? still : undefined,
    ...runs,
  }
}

function exitsIn({ programs = [] }: GroupReport): ReadonlyMap<string, number> {
  return new Map(programs.map(({ process, exits = 0 }) => [process, exits]))
}

/** A process that stopped cleanly is not listed, but its agent remembers its crashes. */
function exitsAfter(
  before: SubscriptionContext['exits'],
  received: GroupReport,
): Partial<SubscriptionContext> {
  const listed = exitsIn(received)
  const unlisted = Object.entries(before ?? {}).filter(([process]) => !listed.has(process))
  const kept = [...listed, ...unlisted.sort(([a], [b]) => (a < b ? -1 : 1))].filter(([, count]) => count > 0)
  return before === undefined && kept.length === 0
    ? {}
    : { exits: Object.fromEntries(kept.slice(0, EXITS_KEPT_MAX)) }
}

function rebakeRequirement(rebakeMs: number | undefined): Partial<SubscriptionContext> {
  return rebakeMs === undefined ? {} : { owes: 'uptime' }
}

function report<Phase extends string>(phase: Phase) {
  return {
    guard: { type: 'isPhase', params: { phase } },
    target: `.${phase}`,
    actions: ON_REPORT,
  } as const
}

/** Runs twice per report, so it must not copy the context. */
function currentStatus(context: SubscriptionContext): CountedNode {
  const condition = context.faults && conditionOf(context)
  const service = context.countsService && condition && serviceOf(context, condition)
  return statusOf(context, {
    requests: requestStatusOf(context.known),
    baselines: baselinesOf(context.known),
    condition,
    service,
  })
}

function statusOf(
  { offline, active, digest, progress, programs, owes, runs, baked }: CountedNode,
  {
    requests,
    baselines,
    condition,
    service,
  }: Pick<CountedNode, 'requests' | 'baselines' | 'condition' | 'service'>,
): CountedNode {
  return {
    offline,
    active,
    digest,
    progress,
    ...(programs && { programs }),
    ...(owes && { owes }),
    ...(runs && { runs }),
    ...(baked && { baked }),
    ...(requests && { requests }),
    ...(baselines && { baselines }),
    ...(service !== undefined && { service }),
    ...(condition && { condition }),
  }
}

function isSame(a: CountedNode, b: CountedNode): boolean {
  return (
    a.offline === b.offline &&
    a.active === b.active &&
    a.digest === b.digest &&
    a.programs === b.programs &&
    a.owes === b.owes &&
    a.runs === b.runs &&
    a.requests === b.requests &&
    a.baselines?.length === b.baselines?.length &&
    a.service === b.service &&
    a.progress?.revision === b.progress?.revision &&
    a.progress?.phase === b.progress?.phase &&
    a.progress?.excused === b.progress?.excused &&
    isSameData(a.condition, b.condition) &&
    // A rollout quotes the reason. Before fold version 31, it also decides whether a rejection only repeats a fault.
    ((a.condition?.faults ?? a.service) === undefined || a.progress?.reason === b.progress?.reason)
  )
}

/** Converts a node status to event data. */
function toEventData(node: CountedNode): CountedNode {
  return { ...statusOf(node, node), progress: node.progress && { ...node.progress } }
}
