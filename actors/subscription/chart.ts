import { groupAddress, nodeAddress } from '../vocabulary/addresses.ts'
import { defineChart, type On } from '../vocabulary/chart.ts'
import { owedBy, programsThere, type CountedNode } from '../vocabulary/counts.ts'
import { SINCE } from '../vocabulary/fold-version.ts'
import { emit, type Stamp, tell } from '../vocabulary/instruction.ts'
import type { GroupReport, ProgramReport } from '../vocabulary/report.ts'

export interface SubscriptionContext extends CountedNode {
  readonly group: string
  readonly node: string
  /** Set while only the selector of the group holds the node; left out once a token does. */
  readonly via?: 'labels' | undefined
  /** The standing that the group was last told, so that it hears of changes only. */
  readonly told: CountedNode
  readonly activation: number
  readonly fallback: GroupReport['fallback']
  readonly processes: number
  /** What is known of each program there; left out in what agents of before said. */
  readonly known?: readonly ProgramReport[] | undefined
  /** Absent processes that an admin stopped waiting for. They are left out of `known` until they run again. */
  readonly forgotten?: readonly Pick<ProgramReport, 'process' | 'instance'>[] | undefined
  /** Set while the node bakes again, because a process that had not finished its bake was forgotten. */
  readonly rebakeMs?: number | undefined
  /** Wall clock of the last change. */
  readonly sinceMs: number
}

export type SubscriptionEvent =
  | { readonly type: 'REPORT'; readonly report: GroupReport }
  | { readonly type: 'LIVENESS'; readonly offline: boolean }
  | { readonly type: 'REDEEMED' }
  /** `bakeMs` is set when the process had not finished its bake. */
  | { readonly type: 'FORGET'; readonly process: string; readonly bakeMs?: number }
  | { readonly type: 'ABSENT' }
  | { readonly type: 'DRAIN' }
  | { readonly type: 'UNDRAIN' }
  | { readonly type: 'REMOVE' }

type Report = On<SubscriptionEvent, 'REPORT'>
type Forget = On<SubscriptionEvent, 'FORGET'>

type Birth = Pick<SubscriptionContext, 'group' | 'node' | 'via'> & { readonly offline?: boolean }

const NOWHERE: CountedNode = { offline: false, active: null, digest: null, progress: null }

/**
 * One node in one group: what its agent last reported. It turns reports and liveness into changes of standing, which
 * is all that a group and its rollouts need to count.
 */
export const subscriptionChart = defineChart<SubscriptionContext>({
  kind: 'sub',
  name: 'sub@1',
  initialContext: (input, at) => ({
    ...NOWHERE,
    ...(input as unknown as Birth),
    told: { ...NOWHERE, offline: (input as unknown as Birth).offline ?? false },
    activation: 0,
    fallback: null,
    processes: 0,
    sinceMs: at.wallMs,
  }),
  config: {
    initial: 'following',
    on: { REDEEMED: { actions: 'noteToken' }, FORGET: { actions: 'forget' } },
    states: {
      following: {
        entry: ['announceJoined', 'tellGroupJoined'],
        initial: 'waiting',
        on: {
          REPORT: [
            report('staging'),
            report('staged'),
            report('activated'),
            report('applied'),
            {
              ...report('rejected'),
              actions: ['note', 'announceRejected', 'tellChange', 'noteTold', 'tellNode'],
            },
            { target: '.waiting', actions: ['note', 'tellChange', 'noteTold', 'tellNode'] },
          ],
          LIVENESS: { actions: ['noteLiveness', 'tellChange', 'noteTold'] },
          FORGET: [
            {
              guard: 'interruptsBake',
              target: '.rebaking',
              actions: ['forget', 'beginRebake', 'tellChange', 'noteTold'],
            },
            { actions: ['forget', 'tellChange', 'noteTold'] },
          ],
          ABSENT: { guard: 'isOffline', target: 'absent', actions: ['announceAbsent', 'tellGroupLeft'] },
          DRAIN: { target: 'draining', actions: 'tellGroupLeft' },
          REMOVE: { target: 'removed', actions: ['announceLeft', 'tellGroupLeft'] },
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
              REPORT: { guard: 'isStillApplied', actions: ['note', 'tellChange', 'noteTold', 'tellNode'] },
            },
            after: { rebake: { target: 'applied', actions: ['tellChange', 'noteTold'] } },
          },
        },
      },
      absent: {
        description: 'The node left or stayed offline too long. Rollouts do not count it until it returns.',
        on: {
          REPORT: { actions: 'note' },
          LIVENESS: { guard: 'isBack', target: 'following', actions: ['noteLiveness', 'noteTold'] },
          DRAIN: 'draining',
          REMOVE: { target: 'removed', actions: 'announceLeft' },
        },
      },
      draining: {
        description: 'Rollouts no longer count the node. It keeps its current revision.',
        on: {
          REPORT: { actions: 'note' },
          LIVENESS: { actions: 'noteLiveness' },
          UNDRAIN: { target: 'following', actions: 'noteTold' },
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
    isStillApplied: ({ progress }, { report: heard }: Report) =>
      heard.progress?.phase === 'applied' && heard.progress.revision === progress?.revision,
    isPhase: (_, event: Report, { phase }: { readonly phase: string }) =>
      event.report.progress?.phase === phase,
    isOffline: ({ offline }) => offline,
    isBack: (_, { offline }: On<SubscriptionEvent, 'LIVENESS'>) => !offline,
  },
  updates: {
    note: ({ forgotten, rebakeMs }, { report: heard, at }: Report) => ({
      active: heard.active,
      digest: heard.digest,
      activation: heard.activation,
      progress: heard.progress,
      fallback: heard.fallback,
      processes: heard.processes,
      sinceMs: at.wallMs,
      ...((at.fold ?? 0) < SINCE.programsDecide ? {} : processesOf(heard, forgotten, at)),
      ...owedForRebake(rebakeMs),
    }),
    forget: (context, { process, at }: Forget) => {
      const { known = [], forgotten = [] } = context
      const named = known.filter(one => one.process === process && isAbsent(one))
      const added = named.map(({ instance }) => ({ process, instance }))
      const next = processesOf({ ...context, programs: known }, added, at)
      return { ...next, ...owedForRebake(context.rebakeMs), forgotten: [...forgotten, ...added] }
    },
    beginRebake: (_, { bakeMs }: Forget) => ({ rebakeMs: bakeMs, ...owedForRebake(bakeMs) }),
    endRebake: ({ progress, processes, known = [] }) => ({
      rebakeMs: undefined,
      owes: owedBy({ progress, processes, programs: known }),
    }),
    noteLiveness: (_, { offline }: On<SubscriptionEvent, 'LIVENESS'>) => ({ offline }),
    noteToken: () => ({ via: undefined }),
    noteTold: context => ({ told: standingOf(context) }),
  },
  instructions: {
    // A node that was absent comes the same way as a new one, and nobody invited it again.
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
    tellGroupJoined: ({ group, node, told }) =>
      tell(groupAddress(group), { type: 'SUB_CHANGED', node, before: null, after: plain(told) }),
    tellGroupLeft: ({ group, node, told }) =>
      tell(groupAddress(group), { type: 'SUB_CHANGED', node, before: plain(told), after: null }),
    tellChange: context => {
      const { group, node, told } = context
      const after = standingOf(context)
      return isSame(told, after)
        ? []
        : tell(groupAddress(group), { type: 'SUB_CHANGED', node, before: plain(told), after: plain(after) })
    },
    tellNode: ({ group, node, progress }) =>
      tell(nodeAddress(node), { type: 'GROUP_PHASE', group, phase: progress?.phase ?? 'waiting' }),
  },
})

/** Whether a process is one that a rollout waits for in vain: it is not running, or cannot receive changes. */
export function isAbsent({ state }: ProgramReport): boolean {
  return state === 'gone' || state === 'stale'
}

/** What a report means for the rollouts, without the forgotten processes. */
function processesOf(
  report: Pick<GroupReport, 'progress' | 'processes' | 'programs'>,
  forgotten: SubscriptionContext['forgotten'] = [],
  { fold = 0 }: Stamp,
): Partial<SubscriptionContext> {
  const isForgotten = (one: ProgramReport): boolean =>
    isAbsent(one) &&
    forgotten.some(({ process, instance }) => process === one.process && instance === one.instance)
  const known = forgotten.length === 0 ? report.programs : report.programs?.filter(one => !isForgotten(one))
  const counted = { ...report, ...(known && { programs: known }) }
  const programs = programsThere(counted, fold >= SINCE.crashedProgramCounts)
  if (fold < SINCE.processHealth) return { known, programs }
  const still = report.programs?.filter(isForgotten).map(({ process, instance }) => ({ process, instance }))
  return { known, programs, owes: owedBy(counted), forgotten: still?.length ? still : undefined }
}

function owedForRebake(rebakeMs: number | undefined): Partial<SubscriptionContext> {
  return rebakeMs === undefined ? {} : { owes: 'uptime' }
}

function report(phase: string) {
  return {
    guard: { type: 'isPhase', params: { phase } },
    target: `.${phase}`,
    actions: ['note', 'tellChange', 'noteTold', 'tellNode'],
  }
}

function standingOf({ offline, active, digest, progress, programs, owes }: CountedNode): CountedNode {
  return { offline, active, digest, progress, ...(programs && { programs }), ...(owes && { owes }) }
}

function isSame(a: CountedNode, b: CountedNode): boolean {
  return (
    a.offline === b.offline &&
    a.active === b.active &&
    a.digest === b.digest &&
    a.programs === b.programs &&
    a.owes === b.owes &&
    a.progress?.revision === b.progress?.revision &&
    a.progress?.phase === b.progress?.phase
  )
}

/** A standing as event data. */
function plain({ offline, active, digest, progress, programs, owes }: CountedNode) {
  const said = { offline, active, digest, progress: progress === null ? null : { ...progress } }
  return { ...said, ...(programs && { programs }), ...(owes && { owes }) }
}
