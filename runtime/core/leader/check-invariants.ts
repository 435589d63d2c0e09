import type { LockContext } from '../../../actors/lock/statechart.ts'
import type { RolloutContext } from '../../../actors/rollout/context.ts'
import { isExcusedFromMitigation } from '../../../actors/rollout/judged-status.ts'
import type { SubscriptionContext } from '../../../actors/subscription/statechart.ts'
import { groupAddress, jobAddress, lockAddress, rolloutAddress } from '../../../actors/domain/addresses.ts'
import { SINCE } from '../../../actors/domain/fold-version.ts'
import { type ActorRecord, contextOf, isDone, isInState } from '../kernel/actor-record.ts'
import type { Input, Output } from '../kernel/input.ts'
import type { KernelState } from '../kernel/kernel-state.ts'

/** A violated guarantee, with its number in the architecture guide. */
export class InvariantViolation extends Error {
  readonly promise: number

  constructor(guarantee: number, what: string) {
    super(what)
    this.promise = guarantee
  }
}

/** A group's revisions after the previous record. */
interface GroupRevisions {
  readonly last: number
  readonly committed: number
}

export interface InvariantHistory {
  readonly groups: Map<string, GroupRevisions>
  /** By lock, its holder followed by the waiting jobs. */
  readonly locks: Map<string, readonly string[]>
  /** Groups that an earlier fold version left steady despite a rejection. Their next change corrects that. */
  readonly legacySteady: Set<string>
}

/** Returns the initial history for a check that starts in the middle of a journal. */
export function invariantHistoryOf(state: KernelState): InvariantHistory {
  const groups = state.list('group').map((record): [string, GroupRevisions] => {
    const { name, lastRevision: last, committed } = contextOf(record)
    return [name, { last, committed: isDone(record) ? 0 : (committed?.revision ?? 0) }]
  })
  const locks = state.list('lock').map(contextOf)
  const legacySteady = state
    .list('group')
    .filter(record => isInState(record, 'steady') && isRejected(state, record))
  return {
    groups: new Map(groups),
    locks: new Map(locks.map(lock => [lock.resource, grantOrderOf(lock)])),
    legacySteady: new Set(legacySteady.map(record => contextOf(record).name)),
  }
}

/**
 * Checks the invariants that must hold after every record. It recounts the subscriptions and recomputes quorums. From
 * the code under test, it takes only whether a rejection repeats an old fault.
 */
export function checkRecord(
  state: KernelState,
  outputs: readonly Output[],
  inputs: readonly Input[],
  history: InvariantHistory,
): void {
  checkGroups(state, outputs, history.groups)
  checkCounters(state)
  checkVerdicts(state, history.legacySteady)
  checkLocks(state, history.locks)
  // With several facts in one record, the final state may differ from the state at the commit. Check commits only for
  // a single fact.
  const isSingleFact = inputs.length === 1 && !MULTI_NODE_COMMANDS.has(inputs[0]?.route ?? '')
  if (isSingleFact)
    for (const output of outputs) if (output.type === 'group.committed') checkCommit(state, output)
}

/** Commands whose inputs cover many nodes at once. */
const MULTI_NODE_COMMANDS: ReadonlySet<string> = new Set(['liveness', 'absence', 'forget'])

function checkGroups(
  state: KernelState,
  outputs: readonly Output[],
  history: InvariantHistory['groups'],
): void {
  const announced = outputs
    .filter(({ type }) => type === 'group.committed')
    .map(({ address, data }) => `${address}@${String(data['revision'])}`)
  const deleted = new Set(
    outputs.filter(({ type }) => type === 'group.deleted').map(({ data }) => data['group']),
  )
  for (const record of state.list('group')) {
    const { name, lastRevision: last, revisions, committed } = contextOf(record)
    const known = history.get(name) ?? { last: 0, committed: 0 }
    // A recreated group has no commit yet, but its revision numbers continue.
    const before = deleted.has(name) ? { ...known, committed: 0 } : known
    if (isDone(record)) {
      history.set(name, { last, committed: 0 })
      continue
    }
    const now = { last, committed: committed?.revision ?? 0 }
    assertInvariant(
      4,
      now.last >= before.last,
      `${name}: the last revision fell from ${before.last} to ${now.last}`,
    )
    assertInvariant(
      4,
      now.committed >= before.committed,
      `${name}: the committed revision fell from ${before.committed} to ${now.committed}`,
    )
    assertInvariant(
      4,
      now.committed <= now.last,
      `${name}: committed ${now.committed} is above the last ${now.last}`,
    )
    if (now.committed !== before.committed)
      assertInvariant(
        4,
        announced.includes(`${record.address}@${now.committed}`),
        `${name}: revision ${now.committed} was committed without an event`,
      )
    for (const [index, one] of revisions.entries())
      assertInvariant(
        4,
        index === 0 || one.revision < (revisions[index - 1]?.revision ?? 0),
        `${name}: revisions out of order`,
      )
    history.set(name, now)
  }
}

/** Returns the subscriptions that a group counts. */
function countedSubscriptionsOf(state: KernelState, group: string): readonly SubscriptionContext[] {
  return state
    .listBelow(`sub/${group}/`)
    .filter(record => isInState(record, 'following'))
    .map(contextOf)
}

function checkCounters(state: KernelState): void {
  for (const record of state.list('group')) {
    if (isDone(record)) continue
    const { name, nodes, offline } = contextOf(record)
    const followers = countedSubscriptionsOf(state, name)
    assertInvariant(3, nodes === followers.length, `${name} counts ${nodes} nodes of ${followers.length}`)
    assertInvariant(
      3,
      offline === followers.filter(one => one.offline).length,
      `${name} counts ${offline} offline`,
    )
  }
  for (const record of state.list('rollout')) {
    if (isDone(record)) continue
    const rollout = contextOf(record)
    const { group, counts } = rollout
    const followers = countedSubscriptionsOf(state, group)
    checkCohort(record.address, rollout, followers)
    for (const phase of ['staged', 'activated', 'applied', 'rejected'] as const) {
      const there = followers.filter(one => phaseIn(one, rollout) === phase)
      const offlineCount = there.filter(one => one.offline).length
      const found = `${counts[phase]}/${counts[`${phase}Offline`]}`
      assertInvariant(
        3,
        found === `${there.length}/${offlineCount}`,
        `${record.address} counts ${found} ${phase} of ${there.length}/${offlineCount}`,
      )
    }
  }
}

/**
 * Returns a node's phase for a rollout's revision. The same number with different content is a different revision. A
 * node with a missing process has not applied it.
 */
function phaseIn(
  { active, digest, progress, programs }: SubscriptionContext,
  { revision, digest: wanted, bundles = [wanted] }: RolloutContext,
): string | undefined {
  const isForeign = active === revision && digest !== null && !bundles.includes(digest)
  if (progress?.revision !== revision || isForeign) return undefined
  return progress.phase === 'applied' && programs === 'missing' ? 'activated' : progress.phase
}

/** Checks the counts of a rollout's cohort. */
function checkCohort(
  address: string,
  rollout: RolloutContext,
  followers: readonly SubscriptionContext[],
): void {
  const { cohort } = rollout
  if (cohort === undefined || cohort.counts === null || cohort.members === null) return
  const { members, counts } = cohort
  const there = followers.filter(({ node }) => members.includes(node))
  const applied = there.filter(one => phaseIn(one, rollout) === 'applied').length
  assertInvariant(
    3,
    counts.nodes === there.length,
    `${address} counts ${counts.nodes} of ${there.length} in its cohort`,
  )
  assertInvariant(
    3,
    counts.applied === applied,
    `${address} counts ${counts.applied} of ${applied} applied in its cohort`,
  )
}

/** Returns whether a counted node rejects the committed revision, or undefined until the rollout has settled. */
function isRejected(state: KernelState, group: ActorRecord<'group'>): boolean | undefined {
  const { name, tracked } = contextOf(group)
  const rollout = tracked === null ? undefined : state.get(rolloutAddress(name, tracked))
  if (rollout === undefined || !isInState(rollout, 'tracked')) return undefined
  const wanted = contextOf(rollout)
  const isExcused = ({ node, faults = [], told }: SubscriptionContext): boolean =>
    faults.some(({ since }) => since < wanted.revision) &&
    (wanted.mitigation
      ? isExcusedFromMitigation(wanted, told)
      : wanted.excused?.some(one => one.node === node && one.counted === 'rejected') === true)
  return countedSubscriptionsOf(state, name).some(
    one => phaseIn(one, wanted) === 'rejected' && !isExcused(one),
  )
}

/** A group is degraded if and only if a counted node rejects the committed revision, unless it was excused. */
function checkVerdicts(state: KernelState, legacySteady: InvariantHistory['legacySteady']): void {
  for (const record of state.list('group')) {
    const { name, tracked, revisions } = contextOf(record)
    const rejected = isRejected(state, record)
    assertInvariant(
      5,
      rejected !== false || !isInState(record, 'degraded'),
      `${name} is degraded, and no node rejects ${tracked}`,
    )
    if (rejected !== true || !isInState(record, 'steady')) {
      legacySteady.delete(name)
      continue
    }
    const isRolledBack = revisions[0]?.revision !== tracked
    if (isRolledBack && state.position.foldVersion < SINCE.degradedOutlastsUndo) legacySteady.add(name)
    assertInvariant(5, legacySteady.has(name), `${name} is steady, and a node rejects ${tracked}`)
  }
}

const LOCK_HOLDING_STATES = ['compiling', 'admitting', 'rolling'] as const

/** Returns a lock's holder, followed by the waiting jobs in grant order. */
function grantOrderOf({ holder, queue }: LockContext): readonly string[] {
  return holder === null ? queue : [holder, ...queue]
}

function isRolling(state: KernelState, job: string): boolean {
  const record = state.get(jobAddress(job))
  return record !== undefined && isInState(record, 'rolling') && contextOf(record).sharesGroups === true
}

function checkLocks(state: KernelState, history: InvariantHistory['locks']): void {
  for (const record of state.list('lock')) {
    const lock = contextOf(record)
    const { holder, resource, queue } = lock
    const line = grantOrderOf(lock)
    const before = history.get(resource) ?? []
    const regular = line.filter(job => lock.immediate?.includes(job) !== true)
    // A job that released the lock to wait for upstream groups may queue again in the same record.
    const stayed = before.filter(job => regular.includes(job) && !isRolling(state, job))
    assertInvariant(
      9,
      stayed.every((job, index) => regular.filter(one => !isRolling(state, one))[index] === job),
      `${resource}: a job overtook the waiting jobs`,
    )
    history.set(resource, line)
    assertInvariant(9, (holder !== null) === isInState(record, 'held'), `${resource} is held and free`)
    for (const job of line) {
      const found = state.get(`job/${job}` as ActorRecord['address'])
      assertInvariant(
        9,
        found !== undefined && !isDone(found),
        `${resource} is held or awaited by ${job}, which ended`,
      )
    }
    assertInvariant(
      9,
      new Set(queue).size === queue.length && !queue.includes(holder ?? ''),
      `${resource} is awaited twice`,
    )
  }
  for (const record of state.list('group')) {
    const { name, candidate, holder } = contextOf(record)
    if (candidate === null || isDone(record)) continue
    const owner = contextOf(state.get(lockAddress(`group/${name}`)) ?? record).holder
    assertInvariant(9, owner === holder, `${holder} rolls out to ${name}, which ${owner} holds`)
  }
  for (const record of state.list('job')) {
    const { id, kind, locks, outcomes, onFailure, sharesGroups } = contextOf(record)
    // The check above covers the candidates of a job that shares its groups.
    if (
      kind === 'rollback' ||
      sharesGroups === true ||
      !LOCK_HOLDING_STATES.some(name => isInState(record, name))
    )
      continue
    const isReleasing = state.position.foldVersion >= SINCE.groupsReleasedEarly && onFailure === 'keep'
    const ended =
      isReleasing && isInState(record, 'rolling') ? outcomes.filter(one => one.outcome !== 'pending') : []
    for (const resource of locks) {
      if (ended.some(({ group }) => resource === `group/${group}`)) continue
      const lock = state.get(lockAddress(resource))
      const holder = lock === undefined ? null : contextOf(lock).holder
      assertInvariant(9, holder === id, `${id} continues without ${resource}, which ${holder} holds`)
    }
  }
}

/** Checks that the policy's conditions held at a commit. Restored content commits without a policy. */
function checkCommit(state: KernelState, { data }: Output): void {
  const { group, revision, kind } = data as { group: string; revision: number; kind: string }
  if (kind === 'rollback' || kind === 'restore' || kind === 'adopted') return
  // The next queued job may have deleted the group in the same record.
  const owner = state.get(groupAddress(group))
  if (owner === undefined || isDone(owner)) return
  const record = state.get(rolloutAddress(group, revision))
  assertInvariant(3, record !== undefined, `${group} committed ${revision} without a rollout`)
  if (record === undefined) return
  const { policy, mitigation } = contextOf(record)
  const followers = countedSubscriptionsOf(state, group)
  const phaseOf = ({ progress }: SubscriptionContext) =>
    progress?.revision === revision ? progress.phase : 'pending'
  if (mitigation !== undefined) return checkUrgentCommit(contextOf(record), followers, phaseOf)
  if (policy?.chart === 'policy:strong@1') {
    const missing = followers.filter(one => !['staged', 'activated', 'applied'].includes(phaseOf(one)))
    assertInvariant(
      3,
      missing.length === 0,
      `strong committed ${group}@${revision} without ${missing.map(one => one.node).join()}`,
    )
    return
  }
  if (policy?.chart.startsWith('policy:eventual@') !== true) {
    const ran = followers.some(one => phaseOf(one) === 'applied')
    return assertInvariant(
      3,
      ran || followers.length === 0,
      `${group} committed ${revision}, which no node has applied`,
    )
  }
  // If any node has a process, nodes without one do not vote.
  const isProgramKnown = followers.some(({ programs = 'none' }) => programs !== 'none')
  const asked = isProgramKnown ? followers.filter(({ programs }) => programs !== 'none') : followers
  const voters = asked.filter(
    one => !one.offline || ['staged', 'activated', 'applied', 'rejected'].includes(phaseOf(one)),
  )
  const applied = asked.filter(one => !one.offline && phaseOf(one) === 'applied').length
  const { quorum, floor } = policy?.options ?? {}
  assertInvariant(
    3,
    asked.length === 0 || (isQuorum(applied, voters.length, quorum) && isFloor(applied, asked.length, floor)),
    `eventual committed ${group}@${revision} with ${applied} of ${voters.length}`,
  )
}

/** The working nodes that lack an urgent change must be few enough for the whole group to reach its quorum. */
function checkUrgentCommit(
  { group, revision, policy, mitigation, gaveWay }: RolloutContext,
  followers: readonly SubscriptionContext[],
  phaseOf: (node: SubscriptionContext) => string,
): void {
  const hasAccepted = (one: SubscriptionContext) => ['staged', 'activated', 'applied'].includes(phaseOf(one))
  const isSilent = (one: SubscriptionContext): boolean =>
    !['applied', 'rejected'].includes(phaseOf(one)) &&
    (gaveWay === true || mitigation?.census?.silent?.includes(one.node) === true)
  const working = followers.filter(
    one => !one.offline && !isSilent(one) && !one.faults?.length && !one.progress?.excused,
  )
  const subject = `${group} committed the urgent ${revision}`
  assertInvariant(
    3,
    working.length === 0 || followers.some(hasAccepted),
    `${subject}, which no node has accepted`,
  )
  const isStrong = policy?.chart === 'policy:strong@1'
  const lacking = working
    .filter(({ node }) => mitigation?.census?.unlinked.includes(node) !== true)
    .filter(one => (isStrong ? !hasAccepted(one) : one.programs !== 'none' && phaseOf(one) !== 'applied'))
  const { quorum = '100%', failureBudget = 0 } = policy?.options ?? {}
  const others = followers.length - lacking.length + Number(failureBudget)
  assertInvariant(
    3,
    lacking.length === 0 || isQuorum(others, followers.length, quorum),
    `${subject} without ${lacking.map(({ node }) => node).join()}`,
  )
}

function isQuorum(applied: number, voters: number, quorum: unknown): boolean {
  if (typeof quorum === 'number') return applied >= quorum
  if (quorum === 'majority') return voters === 0 || applied * 2 > voters
  return applied * 100 >= Number.parseInt(String(quorum), 10) * voters
}

function isFloor(applied: number, followers: number, floor: unknown): boolean {
  return floor === 'third' ? applied * 3 >= followers : applied >= Math.min(Number(floor), followers)
}

/** Checks that no work remains after every node has responded and every deadline has passed. */
export function checkFinalState(state: KernelState): void {
  for (const record of state.list('job'))
    assertInvariant(
      1,
      isDone(record),
      `${record.address} never ends: ${JSON.stringify(record.snapshot.value)}`,
    )
  for (const record of state.list('lock'))
    assertInvariant(1, isInState(record, 'free'), `${record.address} is still held`)
  assertInvariant(1, state.effectCount() === 0, 'the outbox is not empty')
  const cluster = state.list('cluster')[0]
  if (cluster !== undefined)
    assertInvariant(1, contextOf(cluster).waiting.length === 0, 'jobs wait at an open gate')
  for (const record of state.list('sub')) {
    const { group } = contextOf(record)
    assertInvariant(1, state.get(groupAddress(group)) !== undefined, `${record.address} outlived its group`)
  }
}

function assertInvariant(guarantee: number, holds: boolean, what: string): void {
  if (!holds) throw new InvariantViolation(guarantee, what)
}
