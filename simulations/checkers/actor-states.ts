import { isDeepStrictEqual } from 'node:util'
import { policyCounts } from '../../actors/rollout/wave-evidence.ts'
import type { SubscriptionContext } from '../../actors/subscription/statechart.ts'
import {
  CLUSTER,
  groupAddress,
  jobAddress,
  lockAddress,
  policyRunAddress,
  rolloutAddress,
  waitAddress,
} from '../../actors/domain/addresses.ts'
import type { Counts } from '../../actors/domain/counts.ts'
import { FOLD_VERSION } from '../../actors/domain/fold-version.ts'
import {
  type ActorRecord,
  contextAt,
  contextOf,
  isDone,
  isInState,
  liveAt,
  liveContextAt,
  liveContexts,
} from '../../runtime/core/kernel/actor-record.ts'
import type { StateView } from '../../runtime/core/kernel/kernel-state.ts'
import type { Facts } from '../../policies/vocabulary/context.ts'
import { nodesIn } from './policy-terms.ts'
import { violatedRules, hasSameItems, type Rules } from './rules.ts'

/** The states in which a policy waits for a bake, the calendar or a person. */
const PROMOTABLE = [
  'baking',
  'watching',
  'guarding',
  'rebaking',
  'confirming',
  'overtime',
  'asking',
  'closed',
  'undecided',
  'waiting',
]

/**
 * Guarantee 21, between any two records: each actor has the fields that the comment of its context lists for its
 * state, and what it knows of other actors is current. A lost message thus fails a run before it misleads a decision.
 */
export function impossibleStates(view: StateView, customGroups: readonly string[] = []): string[] {
  const check = <Kind extends string>(
    kind: Kind,
    rulesOf: (view: StateView, record: ActorRecord<Kind>) => Rules,
  ): string[] =>
    view
      .list(kind)
      .flatMap(record => (isDone(record) ? [] : violatedRules(record.address, rulesOf(view, record))))
  return [
    ...check('group', groupRules),
    ...check('group', groupCountRules),
    ...check('rollout', rolloutRules),
    ...check('policy-run', policyRules),
    // A custom statechart need not handle every control.
    ...check('policy-run', (_, record) =>
      customGroups.includes(contextOf(record).group) ? {} : controlRules(view, record),
    ),
    ...check('wait', waitRules),
    ...check('job', jobRules),
    ...check('job', jobLockRules),
    ...check('cluster', (_, record) => ({
      'holds only unfinished jobs at a freeze': contextOf(record).waiting.every(job =>
        liveAt(view, jobAddress(job)),
      ),
    })),
  ]
}

function groupRules(view: StateView, record: ActorRecord<'group'>): Rules {
  const {
    name,
    holder,
    candidate,
    committed,
    tracked,
    attempt,
    reason,
    waiting,
    restoreTo,
    revisions,
    watchers = [],
  } = contextOf(record)
  const isResting = isInState(record, 'steady') || isInState(record, 'degraded')
  const rollouts = liveContexts(view.listBelow(`rollout/${name}/`)).map(({ revision }) => revision)
  const watching = liveContexts(view.list('wait')).filter(
    ({ group, finished }) => group === name || finished.some(([one]) => one === name),
  )
  return {
    'has a holder if and only if it rolls': isInState(record, 'rolling') === (holder !== null),
    'has a candidate only for its holder': candidate === null || candidate.job === holder,
    'has a reason if and only if it is paused or degraded':
      (reason !== null) === (isInState(record, 'rolling', 'paused') || isInState(record, 'degraded')),
    'has no waiting rollback at rest': !isResting || waiting.length === 0,
    'has no content left to restore': restoreTo === null,
    'tracks its committed revision': tracked === (committed?.revision ?? null),
    'has a pending attempt if and only if it has a candidate':
      (attempt?.outcome === 'pending') === (candidate !== null),
    'lists only its candidate as pending': revisions.every(
      one => (one.outcome === 'pending') === (one.revision === candidate?.revision),
    ),
    'has a rollout for its candidate': candidate === null || rollouts.includes(candidate.revision),
    'is watched by the waits that depend on it': hasSameItems(
      watchers,
      watching.map(one => one.name ?? one.group),
    ),
  }
}

function groupCountRules(view: StateView, record: ActorRecord<'group'>): Rules {
  const { name, committed, programs, running = {}, runTime, requests, revisions } = contextOf(record)
  const members = membersOf(view, name)
  const runs = members.flatMap(one => (one.offline ? [] : (one.runs ?? [])))
  const serving = members.flatMap(one => (one.offline ? [] : (one.told.requests ?? [])))
  const flagged = serving.filter(one => one !== 'counted').length
  const afterUrgent = serving.filter(onset =>
    revisions.some(one => one.revision === onset && one.isUrgent),
  ).length
  const isFailing = flagged > afterUrgent && flagged - afterUrgent >= serving.length / 3
  const current = runs.filter(revision => !isFailing && revision >= (committed?.revision ?? Infinity))
  const isMeasuring = typeof runTime?.sinceMs === 'number'
  return {
    'counts the nodes with processes':
      programs === undefined
        ? members.every(one => one.programs === undefined)
        : countsReaders(programs, members),
    'counts the nodes on which each revision runs':
      runs.every(revision => revision in running) &&
      Object.entries(running).every(
        ([revision, count]) => count > 0 && count === runs.filter(one => one === Number(revision)).length,
      ),
    'counts the nodes that serve requests, and the flagged ones':
      (requests?.nodes ?? 0) === serving.length &&
      Object.values(requests?.flagged ?? {}).reduce((sum, count) => sum + count, 0) === flagged,
    'measures time only while its values run': !isMeasuring || current.length > 0,
    'measures time while its values run on half of its online nodes':
      isMeasuring || current.length === 0 || 2 * current.length < members.filter(one => !one.offline).length,
    'knows which revision runs':
      !isMeasuring || current.includes(runTime?.candidate ?? committed?.revision ?? 0),
  }
}

function rolloutRules(view: StateView, record: ActorRecord<'rollout'>): Rules {
  const {
    group,
    revision,
    counts,
    programs,
    cohort,
    committed,
    paused,
    reason,
    stage,
    activate,
    offeredAtMs,
    ran,
    awaitsResume,
  } = contextOf(record)
  const { candidate, tracked } = liveContextAt(view, groupAddress(group)) ?? {}
  const members = membersOf(view, group)
  const isRolling = isInState(record, 'rolling')
  const chosen = cohort?.counts && cohort.members
  return {
    'delivers the candidate or the committed revision':
      revision === (isRolling ? candidate?.revision : tracked),
    'is committed unless it rolls': committed !== isRolling,
    'has a policy until it settles':
      (liveAt(view, policyRunAddress(group, revision)) !== undefined) ===
      ((isRolling && !awaitsResume) || isInState(record, 'committed')),
    'has a reason if and only if it is paused': paused === (reason !== null),
    'remembers that an earlier policy activated its candidate':
      cohort === undefined || activate || ran === true,
    'activates only what it stages': stage || !activate,
    'knows when nodes first got its candidate': !isRolling || !activate || offeredAtMs !== undefined,
    'counts all nodes':
      counts.nodes === members.length && counts.offline === members.filter(one => one.offline).length,
    'counts the nodes with processes': countsReaders(programs, members),
    'counts the nodes with processes in its wave':
      !chosen ||
      countsReaders(
        cohort.programs,
        members.filter(({ node }) => chosen.includes(node)),
      ),
    'selects nodes while its wave needs them':
      typeof cohort?.askedSeq !== 'number' ||
      [...view.effects().values()].some(({ from }) => from === record.address),
    'reaches all nodes after its commit': isRolling || !cohort?.members,
  }
}

function policyRules(view: StateView, record: ActorRecord<'policy-run'>): Rules {
  const {
    group,
    revision,
    counts,
    programs,
    offered,
    offeredPrograms,
    pauseReason,
    heard = 0,
    gate,
    options,
  } = contextOf(record)
  const rollout = liveContextAt(view, rolloutAddress(group, revision))
  if (rollout === undefined) return { 'ends with its rollout': false }
  const { cohort } = rollout
  const isSelecting = typeof cohort?.askedSeq === 'number'
  // A policy that waits for lost nodes sets aside the counts on which it would advance.
  const deferred = gate?.facts as Facts | undefined
  const known = deferred ? [deferred.counts, deferred.programs] : [counts, programs]
  const { group: all, members: wave } = policyCounts(rollout)
  return {
    'is paused together with its rollout':
      isInState(record, 'paused') === rollout.paused &&
      (pauseReason === 'requests-unclear'
        ? rollout.reason?.startsWith(pauseReason) === true
        : (pauseReason ?? null) === rollout.reason),
    'knows the progress of all nodes': isSelecting || isDeepStrictEqual(known, [all.counts, all.programs]),
    'has restarted its silence timeout for each node that made progress':
      !isInState(record, 'listening') ||
      heard >= counts.staged + counts.activated + counts.applied + counts.rejected,
    'is within its failure budget, or paused':
      !offered ||
      rollout.paused ||
      offered.rejected <= nodesIn(options.failureBudget as number | string, offered.nodes, Math.floor),
    'knows the progress of its wave':
      isSelecting ||
      offered === undefined ||
      isDeepStrictEqual(
        deferred ? [deferred.offered?.counts, deferred.offered?.programs] : [offered, offeredPrograms],
        [{ ...wave?.counts }, { ...wave?.programs }],
      ),
  }
}

/** Tries each control without keeping the result, because few requests of a run meet a short state. */
function controlRules(view: StateView, record: ActorRecord<'policy-run'>): Rules {
  const { group, revision } = contextOf(record)
  const { paused, committed } = contextAt(view, rolloutAddress(group, revision)) ?? {}
  const at = { seq: record.changedSeq, timeMs: 0, wallMs: 0, fold: FOLD_VERSION }
  const after = (type: string) => record.machine.step(record.snapshot, { type }, at)
  const causes = (type: string, intent: string): boolean =>
    after(type).instructions.some(one => one.do === 'tell' && one.event.type === intent)
  return {
    'would roll back after an abort': causes('ABORT', 'ROLL_BACK'),
    'would pause or resume':
      committed === true || (paused === true ? causes('RESUME', 'CONTINUE') : causes('PAUSE', 'HOLD')),
    'would accept a promotion':
      !PROMOTABLE.some(state => isInState(record, state)) || after('PROMOTE').handled,
  }
}

function waitRules(view: StateView, record: ActorRecord<'wait'>): Rules {
  const {
    job,
    group,
    upstream,
    finished,
    ready,
    evidence,
    statuses = [],
    hidden = [],
    soakedMs,
    soakMs,
    blocker,
  } = contextOf(record)
  const { outcomes = [] } = liveContextAt(view, jobAddress(job)) ?? {}
  const own = outcomes.find(one => one.group === group)
  const isPending = (name: string): boolean =>
    outcomes.some(one => one.group === name && one.outcome === 'pending')
  const runs = (name: string): boolean => {
    const { runTime, soak, committed } = contextAt(view, groupAddress(name)) ?? {}
    const { brokenSince = -1, flaggedUpTo = Infinity } = soak?.onsets ?? {}
    const change = finished.find(([one]) => one === name)?.[1] ?? committed?.revision ?? 0
    // A service that broke with the change or later always stalls its soak.
    if (brokenSince >= change) return false
    // Only failed requests that are older than the change may be excused.
    const isExcused = flaggedUpTo < change && statuses.some(one => one.group === name && one.isRunning)
    return typeof runTime?.sinceMs === 'number' || isExcused
  }
  const isSoak = isInState(record, 'soaking') || isInState(record, 'stalled')
  return {
    'is a waiting group of an unfinished job':
      isPending(group) && own?.revision === null && own.reason !== null,
    'is blocked if and only if an unfinished job will wake it':
      isInState(record, 'blocked') ===
      (blocker !== undefined &&
        liveContextAt(view, jobAddress(blocker.job))?.blocks?.some(one => one.name === `${group}/${job}`) ===
          true),
    'knows which upstream groups have finished':
      !isInState(record, 'waiting') ||
      upstream.every(one => isPending(one.group) !== finished.some(([name]) => name === one.group)),
    'knows which upstream groups have settled': finished.every(([name]) => {
      const found = view.get(groupAddress(name))
      return (
        found === undefined ||
        ready.includes(name) ||
        !isInState(found, 'steady') ||
        contextOf(found).isResuming === true
      )
    }),
    'knows whether upstream processes run': statuses.every(one => one.isRunning === runs(one.group)),
    'soaks if and only if upstream processes run the change':
      !isSoak ||
      isInState(record, 'soaking') === (hidden.length === 0 && (evidence?.groups ?? []).every(runs)),
    'has a status of each group in which it soaks':
      !isSoak ||
      hasSameItems(
        statuses.map(one => one.group),
        evidence?.groups ?? [],
      ),
    'soaks only after all upstream groups':
      !isSoak ||
      hasSameItems(
        ready,
        upstream.map(one => one.group),
      ),
    'counts no more than its soak': soakedMs >= 0 && soakedMs <= (isInState(record, 'waiting') ? 0 : soakMs),
  }
}

function jobRules(view: StateView, record: ActorRecord<'job'>): Rules {
  const { id, outcomes, finishedAtMs, isGoingBack, onFailure, supersededBy, reason } = contextOf(record)
  const isAtFreeze = contextAt(view, CLUSTER)?.waiting.includes(id) === true
  const isDelivered = (group: string): boolean => {
    const { holder, waiting = [] } = liveContextAt(view, groupAddress(group)) ?? {}
    return (
      holder === id ||
      waiting.some(({ job }) => job === id) ||
      liveAt(view, waitAddress(`${group}/${id}`)) !== undefined
    )
  }
  return {
    'lists each group once': new Set(outcomes.map(({ group }) => group)).size === outcomes.length,
    'has no end time': finishedAtMs === null,
    'rolls back all groups only under rollback-all': isGoingBack !== true || onFailure === 'rollback-all',
    'has a rollout or a wait for each pending group': outcomes.every(
      ({ group, outcome }) => outcome !== 'pending' || isDelivered(group),
    ),
    'follows an unfinished job, without outcomes of its own':
      !isInState(record, 'following') ||
      (outcomes.length === 0 && liveAt(view, jobAddress(supersededBy ?? '')) !== undefined),
    'waits at a freeze if and only if it is in a state for that':
      isInState(record, 'rolling') ||
      isAtFreeze === (isInState(record, 'admitting') || isInState(record, 'thawing')),
    'has a reason if and only if it is frozen, paused or replaced':
      (reason !== null) ===
      (isInState(record, 'rolling')
        ? isInState(record, 'rolling', 'paused')
        : isAtFreeze || isInState(record, 'following')),
  }
}

function jobLockRules(view: StateView, record: ActorRecord<'job'>): Rules {
  const { id, held, locks, lost = [], groups } = contextOf(record)
  const holds = (resource: string): boolean => contextAt(view, lockAddress(resource))?.holder === id
  const waitsForUpstream = (group: string): boolean => {
    const wait = liveAt(view, waitAddress(`${group}/${id}`))
    return wait !== undefined && !isInState(wait, 'due') && !isInState(wait, 'planning')
  }
  return {
    'holds no more locks than it needs': held <= locks.length,
    'knows which locks it holds':
      !isInState(record, 'locking') ||
      locks.every((one, index) => holds(one) === (index < held && !lost.includes(one))),
    'locks no group that it only waits for': !groups.some(
      group => holds(groupAddress(group)) && (isInState(record, 'following') || waitsForUpstream(group)),
    ),
  }
}

function membersOf(view: StateView, group: string): SubscriptionContext[] {
  return view
    .listBelow(`sub/${group}/`)
    .filter(record => isInState(record, 'following'))
    .map(contextOf)
}

/** A node that has not reported yet may have a process. */
function countsReaders(
  counts: Pick<Counts, 'nodes' | 'offline' | 'known'> | undefined,
  members: readonly SubscriptionContext[],
): boolean {
  const readers = members.filter(({ programs }) => programs !== 'none')
  return (
    counts?.nodes === readers.length &&
    counts.offline === readers.filter(({ offline }) => offline).length &&
    (counts.known ?? 0) === readers.filter(({ programs }) => programs !== undefined).length
  )
}
