import { groupAddress, jobAddress } from '../vocabulary/addresses.ts'
import type { GroupOutcome, GroupPlan } from '../vocabulary/group-plan.ts'
import type { GroupOrder, GroupStatus, Upstream } from '../vocabulary/group-order.ts'
import { emit, type Instruction, send } from '../vocabulary/instruction.ts'
import { includesVersion, type Revision } from '../vocabulary/revision.ts'
import { type Start, startGroup } from '../vocabulary/start-group.ts'
import { defineStatechart, type On } from '../vocabulary/statechart.ts'

export interface WaitInput extends GroupOrder, Start {
  /** The name in the wait's address. Absent before fold version 16, when the job kept the group's lock. */
  readonly name?: string
  /** Null if the group needs a new plan. */
  readonly plan: GroupPlan | null
}

export interface WaitContext extends WaitInput {
  /** The revision that the job committed in each upstream group that has finished. Null if it changed nothing there. */
  readonly finished: readonly (readonly [group: string, revision: Revision | null])[]
  /** The upstream groups that are known to run the change. */
  readonly ready: readonly string[]
  /** The total time of the finished slices of the soak. */
  readonly soakedMs: number
}

/**
 * Journal time resumes at the last record after a restart, so an idle central would lose the progress of a soak. A soak
 * therefore runs in slices that each end with a record.
 */
const SLICES = 20
const SLICE_MS_MIN = 1_000

export const ROLLED_BACK_WHILE_WAITING = 'the group was rolled back while the change waited'

/** Returns the length of the soak's current slice. */
export function sliceMs({ soakMs, soakedMs }: WaitContext): number {
  return Math.min(soakMs - soakedMs, Math.max(SLICE_MS_MIN, Math.ceil(soakMs / SLICES)))
}

type WaitEvent =
  | ({ readonly type: 'GROUP_STATUS' } & GroupStatus)
  | {
      readonly type: 'UPSTREAM_ENDED'
      readonly job: string
      readonly group: string
      readonly revision: Revision | null
      readonly outcome: GroupOutcome
    }
  | { readonly type: 'STOP'; readonly job: string; readonly reason: string }
  | { readonly type: 'START'; readonly job: string }
  | { readonly type: 'DISMISS'; readonly job: string }
  | { readonly type: 'SKIP' }
  | { readonly type: 'DISCARD_PLAN'; readonly job: string }
  /** The job lost the group's lock. */
  | { readonly type: 'DEFER'; readonly job: string }
  /** `plan` is null if the job has nothing left to change in the group. */
  | { readonly type: 'PLANNED'; readonly plan: GroupPlan | null }
  | { readonly type: 'PLAN_FAILED'; readonly reason: string }

type Status = On<WaitEvent, 'GROUP_STATUS'>
type Ended = On<WaitEvent, 'UPSTREAM_ENDED'>

const ON_STATUS = [
  { guard: 'isBadStatus', target: 'ended', actions: 'reportBadStatus' },
  { actions: 'noteStatus' },
] as const

declare module '../vocabulary/instruction.ts' {
  interface Events {
    readonly wait: WaitEvent
  }
  interface Inputs {
    readonly wait: WaitInput
  }
}

/**
 * Holds back one group of a job until its upstream groups have run the change for the soak time. The job then locks
 * the group. If other jobs changed the group meanwhile, the wait compiles a new plan.
 */
export const waitStatechart = defineStatechart<WaitContext>()({
  kind: 'wait',
  name: 'wait@1',
  sinceFold: 15,
  initialContext: input => ({ finished: [], ready: [], soakedMs: 0, ...input }),
  config: {
    initial: 'checking',
    on: {
      STOP: { guard: 'isOwnJob', target: '.ended', actions: 'reportStop' },
      DISMISS: { guard: 'isOwnJob', target: '.ended' },
      DISCARD_PLAN: { guard: 'isOwnJob', actions: 'discardPlan' },
    },
    states: {
      checking: {
        description: "Verifying that the plan starts from the group's committed revision.",
        entry: 'watchOwnGroup',
        always: { guard: 'hasNoPlan', target: 'due' },
        on: {
          GROUP_STATUS: [
            { guard: 'isBadStatus', target: 'ended', actions: 'reportStale' },
            { target: 'waiting', actions: ['noteStatus', 'reportWaiting'] },
          ],
        },
      },
      waiting: {
        description: 'At least one upstream group does not run the change yet.',
        always: [
          { guard: 'isReadyWithoutSoak', target: 'due' },
          { guard: 'isReady', target: 'soaking', actions: 'announceSoak' },
        ],
        on: {
          UPSTREAM_ENDED: [
            { guard: 'hasFailed', target: 'ended', actions: 'reportFailure' },
            { guard: 'isOwnJob', actions: ['noteFinished', 'watchUpstream'] },
          ],
          GROUP_STATUS: ON_STATUS,
          SKIP: { target: 'due' },
        },
      },
      soaking: {
        after: {
          slice: [
            { guard: 'isLastSlice', target: 'due' },
            { target: 'soaking', reenter: true, actions: 'noteSlice' },
          ],
        },
        on: { GROUP_STATUS: ON_STATUS, SKIP: { target: 'due' } },
      },
      due: {
        description: "Waiting for the group's lock and for the freeze check.",
        entry: 'reportDue',
        on: {
          UPSTREAM_ENDED: { guard: 'hasFailed', target: 'ended', actions: 'reportFailure' },
          GROUP_STATUS: ON_STATUS,
          START: [
            { guard: 'hasNoPlan', target: 'planning' },
            { guard: 'isOwnJob', target: 'ended', actions: 'startRollout' },
          ],
        },
      },
      planning: {
        entry: 'requestPlan',
        on: {
          UPSTREAM_ENDED: { guard: 'hasFailed', target: 'ended', actions: 'reportFailure' },
          GROUP_STATUS: ON_STATUS,
          DEFER: 'due',
          PLANNED: { target: 'ended', actions: ['setPlan', 'startRollout'] },
          PLAN_FAILED: { target: 'ended', actions: 'reportStop' },
        },
      },
      ended: { type: 'final', entry: 'unwatch' },
    },
  },
  delays: { slice: sliceMs },
  guards: {
    isOwnJob: ({ job }, event: On<WaitEvent, 'STOP'>) => event.job === job,
    hasNoPlan: ({ plan }) => plan === null,
    isBadStatus: (context, status: Status) => problemOf(context, status) !== undefined,
    hasFailed: ({ job }, event: Ended) =>
      event.job === job && event.outcome !== 'committed' && event.outcome !== 'unchanged',
    isLastSlice: context => context.soakedMs + sliceMs(context) >= context.soakMs,
    isReady: ({ upstream, ready }) => ready.length === upstream.length,
    isReadyWithoutSoak: ({ upstream, ready, soakMs }) => ready.length === upstream.length && soakMs === 0,
  },
  updates: {
    noteSlice: context => ({ soakedMs: context.soakedMs + sliceMs(context) }),
    noteFinished: ({ finished }, { group, revision, outcome }: Ended) => ({
      finished: [
        ...finished.filter(([name]) => name !== group),
        [group, outcome === 'committed' ? revision : null],
      ],
    }),
    discardPlan: () => ({ plan: null }),
    setPlan: (_, { plan }: On<WaitEvent, 'PLANNED'>) => ({ plan }),
    noteStatus({ name, group, plan, ready }, status: Status) {
      if (status.group === group) {
        const isValid = plan !== null && (name === undefined || plan.base === status.revision)
        return { plan: isValid ? { ...plan, base: status.revision } : null }
      }
      return status.state !== 'settled' || ready.includes(status.group)
        ? {}
        : { ready: [...ready, status.group] }
    },
  },
  instructions: {
    watchOwnGroup: ({ group, name = group }) => send(groupAddress(group), { type: 'WATCH', watcher: name }),
    watchUpstream: ({ group, name = group }, event: Ended) =>
      send(groupAddress(event.group), { type: 'WATCH', watcher: name }),
    unwatch: ({ group, name = group, finished }) =>
      [group, ...finished.map(([one]) => one)].map(one =>
        send(groupAddress(one), { type: 'UNWATCH', watcher: name }),
      ),
    requestPlan: ({ job, group, restoresAs }, { at }: On<WaitEvent, 'START'>) => ({
      do: 'effect',
      key: `wait/${group}/${job}#plan.${at.seq}`,
      kind: 'replan',
      data: { job, group, isRevert: restoresAs === 'rolled-back' },
    }),
    reportStale: ({ job, group }) => send(jobAddress(job), { type: 'GROUP_STALE', group }),
    reportWaiting: ({ job, group, upstream }) => [
      send(jobAddress(job), { type: 'GROUP_WAITING', group }),
      emit('rollout.waiting', { group, job, after: upstream.map(one => one.group) }),
    ],
    announceSoak: ({ job, group, soakMs }) => emit('rollout.soaking', { group, job, soakMs }),
    reportDue: ({ job, group }) => send(jobAddress(job), { type: 'GROUP_DUE', group }),
    startRollout(context) {
      const { job, group, plan, restoresAs } = context
      if (plan !== null) return startGroup(context, plan)
      const outcome = restoresAs === 'rolled-back' ? restoresAs : 'unchanged'
      return send(jobAddress(job), { type: 'GROUP_ENDED', group, revision: null, outcome, reason: null })
    },
    reportStop: (context, { reason }: On<WaitEvent, 'STOP'>) => stopped(context, reason),
    reportBadStatus: (context, status: Status) => stopped(context, problemOf(context, status) ?? ''),
    reportFailure: (context, { group, outcome }: Ended) =>
      stopped(
        context,
        `upstream group ${group} ${outcome === 'rolled-back' ? 'rolled back' : 'did not commit'} the change`,
      ),
  },
})

/** Returns why a watched group's status ends the wait, or undefined if the wait continues. */
function problemOf(
  { name, group, plan, upstream, finished }: WaitContext,
  status: GroupStatus,
): string | undefined {
  if (status.group === group && name !== undefined)
    return status.state === 'deleted' ? 'group-deleted' : undefined
  // A wait that keeps the lock sees only rollbacks, and immediate jobs that discard its plan.
  if (status.group === group)
    return plan === null || isSameBase(plan, status) ? undefined : ROLLED_BACK_WHILE_WAITING
  const subject = `upstream group ${status.group}`
  if (status.state === 'deleted') return `${subject} was deleted`
  const committed = finished.find(([one]) => one === status.group)?.[1] ?? 0
  if (status.restores !== null && status.restores < committed) return `${subject} rolled back the change`
  if (status.state === 'degraded') return `${subject} is degraded`
  // The rollout in progress may be the one that delivers the missing version.
  if (status.state === 'rolling') return undefined
  const { needs = [], layers = status.layers } = upstream.find(one => one.group === status.group) ?? {}
  if (layers !== status.layers) return `${subject} does not run its change of sets, merge or overrides`
  const missing = needs.find(need => !isMet(need, status))
  return missing && `${subject} does not run version ${missing.version} of ${missing.path}`
}

/** A group reissues its content under a new number, for example when a node's labels change. */
function isSameBase({ base }: GroupPlan, { revision, restores }: GroupStatus): boolean {
  return revision === base || (base !== null && restores === base)
}

function isMet({ path, version, digest }: Upstream['needs'][number], { pins }: GroupStatus): boolean {
  return includesVersion(pins[path], version) || pins[path]?.digest === digest
}

function stopped({ job, group }: WaitContext, reason: string): readonly Instruction[] {
  return [
    emit('rollout.stopped', { group, job, reason }),
    send(jobAddress(job), { type: 'GROUP_ENDED', group, revision: null, outcome: 'aborted', reason }),
  ]
}
