import { groupAddress, jobAddress } from '../domain/addresses.ts'
import { type Digest, digestOf } from '../domain/canonical/digest.ts'
import type { GroupOutcome, GroupPlan } from '../domain/group-plan.ts'
import type { GroupOrder, GroupStatus, Upstream } from '../domain/group-order.ts'
import { emit, type Instruction, send } from '../domain/instruction.ts'
import { includesVersion, type Revision } from '../domain/revision.ts'
import { type StartOptions, startGroup } from '../domain/start-group.ts'
import { defineStatechart, type On, type Stamped } from '../domain/statechart.ts'
import { trackOutages, type UpstreamOutages } from './restart-soak.ts'
import {
  checkTrouble,
  type Crash,
  crashesTooOften,
  crashesWith,
  troubleUpdates,
  upstreamBudget,
  type UpstreamTrouble,
} from './upstream-trouble.ts'

export interface WaitInput extends GroupOrder, StartOptions {
  /** The name in the wait's address. Absent before fold version 16, when the job kept the group's lock. */
  readonly name?: string
  /** Null if the group needs a new plan. */
  readonly plan: GroupPlan | null
}

/** The open job without which a group's plan fails the gate. */
export interface Blocker {
  readonly job: string
  readonly cause: string
  /** The `pinsDigest` of the committed values that the plan started from. */
  readonly pins: Digest
}

export function pinsDigest(pins: GroupStatus['pins']): Digest {
  return digestOf(Object.fromEntries(Object.entries(pins).map(([path, { digest }]) => [path, digest])))
}

/** The upstream group of a check for restart keys, or null for the check for hidden keys. */
type KeyCheck = string | null

export interface WaitContext extends WaitInput, UpstreamTrouble, UpstreamOutages {
  /** A batch has included the job. It may have ended since. */
  readonly wasCarried?: true
  /** Set only in the state `blocked`. */
  readonly blocker?: Blocker | undefined
  /** The revision that the job committed in each upstream group that has finished. Null if it changed nothing there. */
  readonly finished: readonly (readonly [group: string, revision: Revision | null])[]
  /** The upstream groups that are known to run the change. */
  readonly ready: readonly string[]
  /** The total time of the finished slices of the soak. */
  readonly soakedMs: number
  /** The start of the current slice, in journal time. The remaining fields are also set only with `evidence`. */
  readonly sliceStartMs?: number
  /** The last status of each group in `evidence`. */
  readonly statuses?: readonly Pick<GroupStatus, 'group' | 'revision' | 'isRunning'>[]
  /** The changed keys that those groups no longer have in effect. */
  readonly hidden?: readonly string[]
  /** The changed keys that processes of each upstream group will use only after a restart. */
  readonly restarts?: readonly { readonly group: string; readonly keys: readonly string[] }[]
  /** The upstream groups whose entry in `restarts` is being checked. */
  readonly checking?: readonly string[]
  /** The checks that have no result because their last attempt failed. */
  readonly failedChecks?: readonly KeyCheck[]
}

/**
 * Journal time resumes at the last record after a restart, so an idle central would lose the progress of a soak. A soak
 * therefore runs in slices that each end with a record.
 */
const SLICES = 20
const SLICE_MS_MIN = 1_000
const REPEAT_CHECK_MS = 60_000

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
  | { readonly type: 'CARRIED' }
  /** Another job's revision has committed the change. */
  | { readonly type: 'DELIVERED'; readonly revision: Revision }
  | {
      readonly type: 'DISCARD_PLAN'
      readonly job: string
      readonly isNarrowed?: true
      readonly lostPaths?: readonly string[]
    }
  | { readonly type: 'PLAN_BLOCKED'; readonly blocker: Blocker }
  /** The blocker has ended in the group, or delivers other keys now. */
  | { readonly type: 'RECHECK' }
  /** The job lost the group's lock. */
  | { readonly type: 'DEFER'; readonly job: string }
  /** `plan` is null if the job has nothing left to change in the group. */
  | { readonly type: 'PLANNED'; readonly plan: GroupPlan | null }
  | ({ readonly type: 'CRASHED' } & Crash)
  /** `excess` describes the failed nodes, if they are too many. */
  | { readonly type: 'TROUBLE_CHECKED'; readonly group: string; readonly excess?: string }
  | { readonly type: 'KEYS_CHECKED'; readonly hidden: readonly string[] }
  | { readonly type: 'KEY_CHECK_FAILED'; readonly check: KeyCheck }
  | { readonly type: 'RESTARTS_CHECKED'; readonly group: string; readonly keys: readonly string[] }
  | { readonly type: 'PLAN_FAILED'; readonly reason: string }

type Status = On<WaitEvent, 'GROUP_STATUS'>
type Crashed = On<WaitEvent, 'CRASHED'>
type TroubleChecked = On<WaitEvent, 'TROUBLE_CHECKED'>
type Ended = On<WaitEvent, 'UPSTREAM_ENDED'>

const ON_STATUS = [
  { guard: 'isBadStatus', target: 'ended', actions: 'reportBadStatus' },
  {
    actions: [
      'checkHiddenKeys',
      'checkRestarts',
      'markChecking',
      'checkTrouble',
      'markCounting',
      'recordGroupStatus',
      'recordEvidence',
    ],
  },
] as const

const DURING_SOAK = {
  GROUP_STATUS: ON_STATUS,
  SKIP: { target: 'due' },
  CRASHED: [
    { guard: 'crashesTooOften', target: 'ended', actions: 'reportCrashes' },
    { actions: ['checkTrouble', 'markCounting', 'countCrash'] },
  ],
} as const

declare module '../domain/instruction.ts' {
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
      KEYS_CHECKED: { actions: 'setHiddenKeys' },
      TROUBLE_CHECKED: [
        { guard: 'hasExcessTrouble', target: '.ended', actions: 'reportTrouble' },
        { actions: 'clearCounting' },
      ],
      KEY_CHECK_FAILED: { actions: 'recordFailedCheck' },
      RESTARTS_CHECKED: { actions: ['setRestartKeys', 'reportRestartKeys'] },
    },
    states: {
      checking: {
        description: "Verifying that the plan starts from the group's committed revision.",
        entry: 'watchOwnGroup',
        always: { guard: 'needsOnlyPlan', target: 'due' },
        on: {
          GROUP_STATUS: [
            { guard: 'isBadStatus', target: 'ended', actions: 'reportStalePlan' },
            { target: 'waiting', actions: ['recordGroupStatus', 'reportWaiting'] },
          ],
        },
      },
      waiting: {
        description: 'At least one upstream group does not run the change yet.',
        always: [
          { guard: 'isReadyButUntested', target: 'untested' },
          { guard: 'isReadyWithoutSoak', target: 'due' },
          { guard: 'isReady', target: 'soaking', actions: 'announceSoak' },
        ],
        on: {
          UPSTREAM_ENDED: [
            { guard: 'hasUpstreamFailed', target: 'ended', actions: 'reportUpstreamFailure' },
            { guard: 'isOwnJob', actions: ['recordUpstreamEnd', 'watchUpstream'] },
          ],
          GROUP_STATUS: ON_STATUS,
          SKIP: { target: 'due' },
        },
      },
      soaking: {
        entry: 'startSlice',
        always: { guard: 'lacksEvidence', target: 'stalled', actions: 'endSlice' },
        after: {
          slice: [
            { guard: 'isLastSlice', target: 'due' },
            { target: 'soaking', reenter: true, actions: 'countFullSlice' },
          ],
        },
        on: DURING_SOAK,
      },
      stalled: {
        description:
          'An upstream group does not run the change, so this time does not count toward the soak.',
        initial: 'recent',
        always: { guard: 'hasEvidence', target: 'soaking' },
        on: DURING_SOAK,
        states: {
          recent: {
            always: { guard: 'hasFailedCheck', target: 'unchecked', actions: 'announceStall' },
            after: { pause: 'paused' },
          },
          paused: { entry: 'announceStall', always: { guard: 'hasFailedCheck', target: 'unchecked' } },
          unchecked: {
            description: 'Central could not check the changed keys, and repeats the check.',
            always: { guard: 'hasNoFailedCheck', target: 'recent' },
            after: { repeat: { target: 'unchecked', reenter: true, actions: 'repeatFailedChecks' } },
          },
        },
      },
      untested: {
        description:
          'Upstream processes do not run some changed keys. A person must restart them, or decide.',
        entry: 'announceStall',
        always: { guard: 'isTested', target: 'waiting' },
        on: { GROUP_STATUS: ON_STATUS, SKIP: { target: 'due' } },
      },
      due: {
        description: "Waiting for the group's lock and for the freeze check.",
        entry: 'reportDue',
        on: {
          UPSTREAM_ENDED: { guard: 'hasUpstreamFailed', target: 'ended', actions: 'reportUpstreamFailure' },
          GROUP_STATUS: ON_STATUS,
          CARRIED: { actions: 'markCarried' },
          DELIVERED: { target: 'ended', actions: 'reportDelivery' },
          START: [
            { guard: 'hasNoPlan', target: 'planning' },
            { guard: 'isOwnJob', target: 'ended', actions: 'startRollout' },
          ],
        },
      },
      planning: {
        entry: 'requestPlan',
        on: {
          UPSTREAM_ENDED: { guard: 'hasUpstreamFailed', target: 'ended', actions: 'reportUpstreamFailure' },
          GROUP_STATUS: ON_STATUS,
          DEFER: 'due',
          PLANNED: { target: 'ended', actions: ['setPlan', 'startRollout'] },
          PLAN_FAILED: { target: 'ended', actions: 'reportStop' },
          PLAN_BLOCKED: { target: 'blocked', actions: ['setBlocker', 'reportBlocked'] },
        },
      },
      blocked: {
        description: 'The plan passes the gate only after another job. The group is unlocked meanwhile.',
        exit: ['leaveBlocker', 'clearBlocker'],
        on: {
          UPSTREAM_ENDED: { guard: 'hasUpstreamFailed', target: 'ended', actions: 'reportUpstreamFailure' },
          GROUP_STATUS: [ON_STATUS[0], { guard: 'hasOtherValues', target: 'due' }, ON_STATUS[1]],
          DISCARD_PLAN: { guard: 'isNarrowed', target: 'due' },
          RECHECK: 'due',
        },
      },
      ended: { type: 'final', entry: 'unwatch' },
    },
  },
  delays: {
    slice: sliceMs,
    repeat: () => REPEAT_CHECK_MS,
    pause: ({ evidence }) => evidence?.pauseAfterMs ?? 0,
  },
  guards: {
    isOwnJob: ({ job }, event: { readonly job: string }) => event.job === job,
    hasNoPlan: ({ plan }) => plan === null,
    needsOnlyPlan: ({ plan, upstream }) => plan === null && upstream.length === 0,
    isReadyButUntested: context => isReady(context) && isUntested(context),
    isTested: context => !isUntested(context),
    isNarrowed: (_, { isNarrowed }: On<WaitEvent, 'DISCARD_PLAN'>) => isNarrowed === true,
    // A new revision is not enough. An urgent job causes one when it interrupts its blocker, and would do so forever.
    hasOtherValues: ({ group, blocker }, status: Status) =>
      status.group === group && status.state === 'settled' && pinsDigest(status.pins) !== blocker?.pins,
    hasFailedCheck,
    hasNoFailedCheck: context => !hasFailedCheck(context),
    hasEvidence,
    lacksEvidence: context => !hasEvidence(context),
    crashesTooOften,
    hasExcessTrouble: (_, { excess }: TroubleChecked) => excess !== undefined,
    isBadStatus: (context, status: Status) => problemOf(context, status) !== undefined,
    hasUpstreamFailed: ({ job }, event: Ended) =>
      event.job === job && event.outcome !== 'committed' && event.outcome !== 'unchanged',
    isLastSlice: context => context.soakedMs + sliceMs(context) >= context.soakMs,
    isReady,
    isReadyWithoutSoak: context => isReady(context) && context.soakMs === 0 && !hasFailedCheck(context),
  },
  updates: {
    ...troubleUpdates,
    countFullSlice: context => ({ soakedMs: context.soakedMs + sliceMs(context) }),
    recordUpstreamEnd: ({ finished }, { group, revision, outcome }: Ended) => ({
      finished: [
        ...finished.filter(([name]) => name !== group),
        [group, outcome === 'committed' ? revision : null],
      ],
    }),
    startSlice: ({ evidence }, { at }: Stamped) => (evidence ? { sliceStartMs: at.timeMs } : {}),
    endSlice: (context, { at }: Stamped) => ({
      soakedMs:
        context.soakedMs + Math.min(sliceMs(context), at.timeMs - (context.sliceStartMs ?? at.timeMs)),
    }),
    recordEvidence: (context, status: Status) => {
      const { evidence, statuses = [] } = context
      const { group, revision: committed, candidate } = status
      if (evidence?.groups.includes(group) !== true) return {}
      const own = { group, revision: candidate ?? committed, isRunning: runsChange(context, status) }
      return {
        statuses: [...statuses.filter(one => one.group !== group), own],
        ...trackOutages(context, status, ownRevision(context, status)),
      }
    },
    setHiddenKeys: ({ failedChecks }, { hidden }: On<WaitEvent, 'KEYS_CHECKED'>) => ({
      hidden,
      ...(failedChecks && { failedChecks: failedChecks.filter(check => check !== null) }),
    }),
    recordFailedCheck: (
      { failedChecks = [], checking = [] },
      { check }: On<WaitEvent, 'KEY_CHECK_FAILED'>,
    ) => ({
      failedChecks: [...new Set([...failedChecks, check])],
      checking: checking.filter(name => name !== check),
    }),
    markChecking: (context, status: Status) =>
      needsRestartCheck(context, status) ? { checking: [...(context.checking ?? []), status.group] } : {},
    setRestartKeys: (
      { restarts = [], checking = [], failedChecks },
      { group, keys }: On<WaitEvent, 'RESTARTS_CHECKED'>,
    ) => ({
      checking: checking.filter(name => name !== group),
      ...(failedChecks && { failedChecks: failedChecks.filter(check => check !== group) }),
      restarts: [
        ...restarts.filter(one => one.group !== group),
        ...(keys.length > 0 ? [{ group, keys }] : []),
      ],
    }),
    setBlocker: (_, { blocker }: On<WaitEvent, 'PLAN_BLOCKED'>) => ({ blocker }),
    // The job's own plan could still be valid after an abort of the batch.
    markCarried: () => ({ wasCarried: true, plan: null }),
    clearBlocker: () => ({ blocker: undefined }),
    discardPlan: ({ upstream }, { lostPaths }: On<WaitEvent, 'DISCARD_PLAN'>) => ({
      plan: null,
      ...(lostPaths && {
        upstream: upstream.map(one => ({
          ...one,
          needs: one.needs.filter(({ path }) => !lostPaths.includes(path)),
        })),
      }),
    }),
    setPlan: (_, { plan }: On<WaitEvent, 'PLANNED'>) => ({ plan }),
    recordGroupStatus({ name, group, plan, ready }, status: Status) {
      if (status.group === group) {
        const isValid = plan !== null && (name === undefined || plan.base === status.revision)
        return { plan: isValid ? { ...plan, base: status.revision } : null }
      }
      return status.state === 'rolling' || ready.includes(status.group)
        ? {}
        : { ready: [...ready, status.group] }
    },
  },
  instructions: {
    checkTrouble,
    reportTrouble: (context, { group, excess }: TroubleChecked) =>
      withdrawn(context, `upstream group ${group} has too many failed nodes: ${excess}`),
    watchOwnGroup: ({ group, name = group }) => send(groupAddress(group), { type: 'WATCH', watcher: name }),
    watchUpstream: ({ group, name = group }, event: Ended) =>
      send(groupAddress(event.group), { type: 'WATCH', watcher: name }),
    unwatch: ({ group, name = group, finished }) =>
      [group, ...finished.map(([one]) => one)].map(one =>
        send(groupAddress(one), { type: 'UNWATCH', watcher: name }),
      ),
    // A later revision of an upstream group may hide a key of this change.
    checkHiddenKeys: ({ job, group, evidence, statuses = [] }, status: Status) =>
      evidence?.groups.includes(status.group) === true &&
      !statuses.some(
        one => one.group === status.group && one.revision === (status.candidate ?? status.revision),
      )
        ? requestCheck({ job, group }, null, status)
        : [],
    checkRestarts: (context, status: Status) =>
      needsRestartCheck(context, status) ? requestCheck(context, status.group, status) : [],
    repeatFailedChecks: (context, event: Stamped) =>
      (context.failedChecks ?? []).map(check => requestCheck(context, check, event)),
    reportRestartKeys: context =>
      send(jobAddress(context.job), {
        type: 'GROUP_UNTESTED',
        group: context.group,
        keys: restartKeys(context),
      }),
    announceStall: ({ job, group }) => emit('rollout.stalled', { group, job }),
    reportCrashes(context, event: Crashed) {
      const times = crashesWith(context, event)
      const crashes = `${event.process} on ${event.node} crashed ${times === 1 ? 'once' : `${times} times`}`
      return stopped(context, `${crashes} during the soak in upstream group ${event.group}`)
    },
    requestPlan: ({ job, group, restoresAs }, { at }: Stamped) => ({
      do: 'effect',
      key: `wait/${group}/${job}#plan.${at.seq}`,
      kind: 'replan',
      data: { job, group, isRevert: restoresAs === 'rolled-back' },
    }),
    reportBlocked: ({ job, group, name = group }, { blocker }: On<WaitEvent, 'PLAN_BLOCKED'>) => [
      send(jobAddress(blocker.job), { type: 'WAIT_BLOCKED', name, group }),
      send(jobAddress(job), { type: 'GROUP_BLOCKED', group }),
    ],
    leaveBlocker: ({ blocker, group, name = group }) =>
      blocker === undefined ? [] : send(jobAddress(blocker.job), { type: 'WAIT_UNBLOCKED', name }),
    reportStalePlan: ({ job, group }) => send(jobAddress(job), { type: 'GROUP_STALE', group }),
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
    reportDelivery: ({ job, group }, { revision }: On<WaitEvent, 'DELIVERED'>) =>
      send(jobAddress(job), { type: 'GROUP_ENDED', group, revision, outcome: 'committed', reason: null }),
    // Any other stop also ends the group's rollout, which must not start again.
    reportStop: (context, { reason }: On<WaitEvent, 'STOP' | 'PLAN_FAILED'>) =>
      reason === 'cancelled' ? withdrawn(context, reason) : stopped(context, reason),
    reportBadStatus: (context, status: Status) => withdrawn(context, problemOf(context, status) ?? ''),
    reportUpstreamFailure: (context, { group, outcome }: Ended) =>
      withdrawn(
        context,
        `upstream group ${group} ${outcome === 'rolled-back' ? 'rolled back' : 'did not commit'} the change`,
      ),
  },
})

/** Returns the groups in `evidence` whose values do not run. */
export function idleGroups({ statuses = [] }: WaitContext): readonly string[] {
  return statuses.filter(({ isRunning }) => !isRunning).map(({ group }) => group)
}

/** Whether the time counts for this change. That depends on which of the group's failures are older than it. */
function runsChange(context: WaitContext, status: GroupStatus): boolean {
  const { group, brokenSince = -1, flaggedUpTo = Infinity } = status
  const own = ownRevision(context, status)
  const shared = context.evidence?.shared?.find(one => one.group === group)?.revision ?? 0
  return brokenSince < own && (status.isRunning || flaggedUpTo <= Math.min(shared, own - 1))
}

function ownRevision({ finished }: WaitContext, { group, revision }: GroupStatus): Revision {
  return finished.find(([name]) => name === group)?.[1] ?? revision ?? 0
}

function requestCheck(
  { job, group }: Pick<WaitContext, 'job' | 'group'>,
  upstream: KeyCheck,
  { at }: Stamped,
): Instruction {
  const key = `wait/${group}/${job}#${upstream === null ? 'keys' : `restarts.${upstream}`}.${at.seq}`
  return upstream === null
    ? { do: 'effect', key, kind: 'hidden-keys', data: { job, group } }
    : { do: 'effect', key, kind: 'restart-keys', data: { job, group, upstream } }
}

function hasFailedCheck({ failedChecks = [] }: WaitContext): boolean {
  return failedChecks.length > 0
}

function hasEvidence(context: WaitContext): boolean {
  if (hasFailedCheck(context)) return false
  return idleGroups(context).length === 0 && (context.hidden ?? []).length === 0 && !awaitsRestart(context)
}

/** Returns the changed keys that upstream processes will use only after a restart, sorted. */
export function restartKeys({ restarts = [] }: WaitContext): readonly string[] {
  return [...new Set(restarts.flatMap(({ keys }) => keys))].sort()
}

export function awaitsRestart({ awaitsRestarts, restarts = [] }: WaitContext): boolean {
  return awaitsRestarts === true && restarts.length > 0
}

function isUntested(context: WaitContext): boolean {
  // Only the state `stalled` repeats a failed check.
  return context.isHeld === true || (awaitsRestart(context) && !hasFailedCheck(context))
}

function isReady({ upstream, ready, checking = [], counting = [] }: WaitContext): boolean {
  return ready.length === upstream.length && checking.length + counting.length === 0
}

/** A check reads the state in which its result is folded, so one open check covers every later status. */
function needsRestartCheck(
  { group, restarts = [], checking = [] }: WaitContext,
  status: GroupStatus,
): boolean {
  if (status.group === group || !status.mayNeedRestart || checking.includes(status.group)) return false
  // A group that lost all its processes has not tested their keys.
  return status.isRunning || !restarts.some(one => one.group === status.group)
}

/** Returns why a watched group's status ends the wait, or undefined if the wait continues. */
function problemOf(context: WaitContext, status: GroupStatus): string | undefined {
  const { name, group, plan, upstream, finished } = context
  if (status.group === group && name !== undefined)
    return status.state === 'deleted' ? 'group-deleted' : undefined
  // A wait that keeps the lock sees only rollbacks, and immediate jobs that discard its plan.
  if (status.group === group)
    return plan === null || isSameBase(plan, status) ? undefined : ROLLED_BACK_WHILE_WAITING
  const subject = `upstream group ${status.group}`
  if (status.state === 'deleted') return `${subject} was deleted`
  const committed = finished.find(([one]) => one === status.group)?.[1] ?? 0
  if (status.restores !== null && status.restores < committed) return `${subject} rolled back the change`
  if (status.state === 'degraded' && upstreamBudget(context, status.group) === undefined)
    return `${subject} is degraded`
  // The rollout in progress may be the one that delivers the missing version.
  if (status.state === 'rolling') return undefined
  const { needs = [], layers = status.layers } = upstream.find(one => one.group === status.group) ?? {}
  if (layers !== status.layers) return `${subject} does not run its change of sets, merge or overrides`
  const missing = needs.find(need => !isRequirementMet(need, status))
  return missing && `${subject} does not run version ${missing.version} of ${missing.path}`
}

/** A group reissues its content under a new number, for example when a node's labels change. */
function isSameBase({ base }: GroupPlan, { revision, restores }: GroupStatus): boolean {
  return revision === base || (base !== null && restores === base)
}

function isRequirementMet(
  { path, version, digest }: Upstream['needs'][number],
  { pins }: GroupStatus,
): boolean {
  return includesVersion(pins[path], version) || pins[path]?.digest === digest
}

function stopped({ job, group }: WaitContext, reason: string): readonly Instruction[] {
  return [
    emit('rollout.stopped', { group, job, reason }),
    send(jobAddress(job), { type: 'GROUP_ENDED', group, revision: null, outcome: 'aborted', reason }),
  ]
}

/** Like `stopped`. A batch that carries the job starts again without it. */
function withdrawn(context: WaitContext, reason: string): readonly Instruction[] {
  const { job, group } = context
  const leave = send(groupAddress(group), { type: 'LEAVE_BATCH', job, reason: `interrupted by job ${job}` })
  return [...stopped(context, reason), ...(context.wasCarried ? [leave] : [])]
}
