import type { LockContext } from '../../../actors/lock/chart.ts'
import type { RolloutContext } from '../../../actors/rollout/context.ts'
import type { SubscriptionContext } from '../../../actors/subscription/chart.ts'
import { groupAddress, lockAddress, rolloutAddress } from '../../../actors/vocabulary/addresses.ts'
import { SINCE } from '../../../actors/vocabulary/fold-version.ts'
import { type ActorRecord, contextOf, isDone, isIn } from '../kernel/actor-record.ts'
import type { Input, Output } from '../kernel/input.ts'
import type { KernelState } from '../kernel/kernel-state.ts'

/** A promise that the state broke, by its number in the architecture guide, with where. */
export class Broken extends Error {
  readonly promise: number

  constructor(promise: number, what: string) {
    super(what)
    this.promise = promise
  }
}

/** What was seen of a group, to compare the next record with. */
interface Seen {
  readonly last: number
  readonly committed: number
}

export interface Memory {
  /** Group → what was seen of it. */
  readonly groups: Map<string, Seen>
  /** Lock → its holder and the jobs that wait, in their order. */
  readonly locks: Map<string, readonly string[]>
  /** Groups that an earlier fold version left steady against the word of a node: their next change mends that. */
  readonly unheard: Set<string>
}

/** What a check that begins in the middle of a journal compares the first record with. */
export function memoryOf(state: KernelState): Memory {
  const groups = state.list('group').map((record): [string, Seen] => {
    const { name, lastRevision: last, committed } = contextOf(record)
    return [name, { last, committed: isDone(record) ? 0 : (committed?.revision ?? 0) }]
  })
  const locks = state.list('lock').map(contextOf)
  const unheard = state.list('group').filter(record => isIn(record, 'steady') && isRejected(state, record))
  return {
    groups: new Map(groups),
    locks: new Map(locks.map(lock => [lock.resource, lineOf(lock)])),
    unheard: new Set(unheard.map(record => contextOf(record).name)),
  }
}

/**
 * What must hold after every record, told from the state alone and without the code that it checks: numbers are
 * counted again from the subscriptions, quorums are worked out from them.
 */
export function checkRecord(
  state: KernelState,
  outputs: readonly Output[],
  inputs: readonly Input[],
  memory: Memory,
): void {
  checkGroups(state, outputs, memory.groups)
  checkCounters(state)
  checkVerdicts(state, memory.unheard)
  checkLocks(state, memory.locks)
  // Several facts in a record are folded one after the other: the state after the record can judge a commit only where
  // there was one fact.
  const lone = inputs.length === 1 && !SEVERAL.has(inputs[0]?.route ?? '')
  if (lone) for (const output of outputs) if (output.type === 'group.committed') checkCommit(state, output)
}

/** Inputs that tell of many nodes at once. */
const SEVERAL: ReadonlySet<string> = new Set(['liveness', 'absence', 'forget'])

function checkGroups(state: KernelState, outputs: readonly Output[], memory: Memory['groups']): void {
  const told = outputs
    .filter(({ type }) => type === 'group.committed')
    .map(({ address, data }) => `${address}@${String(data['revision'])}`)
  const deleted = new Set(
    outputs.filter(({ type }) => type === 'group.deleted').map(({ data }) => data['group']),
  )
  for (const record of state.list('group')) {
    const { name, lastRevision: last, revisions, committed } = contextOf(record)
    const known = memory.get(name) ?? { last: 0, committed: 0 }
    // Made anew it has committed nothing yet, but its numbers go on.
    const before = deleted.has(name) ? { ...known, committed: 0 } : known
    if (isDone(record)) {
      memory.set(name, { last, committed: 0 })
      continue
    }
    const now = { last, committed: committed?.revision ?? 0 }
    must(4, now.last >= before.last, `${name}: the last revision fell from ${before.last} to ${now.last}`)
    must(
      4,
      now.committed >= before.committed,
      `${name}: the committed revision fell from ${before.committed} to ${now.committed}`,
    )
    must(4, now.committed <= now.last, `${name}: committed ${now.committed} is above the last ${now.last}`)
    if (now.committed !== before.committed)
      must(
        4,
        told.includes(`${record.address}@${now.committed}`),
        `${name}: revision ${now.committed} was committed without an event`,
      )
    for (const [index, one] of revisions.entries())
      must(
        4,
        index === 0 || one.revision < (revisions[index - 1]?.revision ?? 0),
        `${name}: revisions out of order`,
      )
    memory.set(name, now)
  }
}

/** The subscriptions of a group that count. */
function followersOf(state: KernelState, group: string): readonly SubscriptionContext[] {
  return state
    .listBelow(`sub/${group}/`)
    .filter(record => isIn(record, 'following'))
    .map(contextOf)
}

function checkCounters(state: KernelState): void {
  for (const record of state.list('group')) {
    if (isDone(record)) continue
    const { name, nodes, offline } = contextOf(record)
    const followers = followersOf(state, name)
    must(3, nodes === followers.length, `${name} counts ${nodes} nodes of ${followers.length}`)
    must(3, offline === followers.filter(one => one.offline).length, `${name} counts ${offline} offline`)
  }
  for (const record of state.list('rollout')) {
    if (isDone(record)) continue
    const rollout = contextOf(record)
    const { group, counts } = rollout
    const followers = followersOf(state, group)
    checkCohort(record.address, rollout, followers)
    for (const phase of ['staged', 'activated', 'applied', 'rejected'] as const) {
      const there = followers.filter(one => phaseIn(one, rollout) === phase)
      const away = there.filter(one => one.offline).length
      const found = `${counts[phase]}/${counts[`${phase}Offline`]}`
      must(
        3,
        found === `${there.length}/${away}`,
        `${record.address} counts ${found} ${phase} of ${there.length}/${away}`,
      )
    }
  }
}

/**
 * How far a node is with what a rollout brings. The same number with another content is another revision. A node with
 * a missing process has not applied it.
 */
function phaseIn(
  { active, digest, progress, programs }: SubscriptionContext,
  { revision, digest: wanted }: RolloutContext,
): string | undefined {
  const isForeign = active === revision && digest !== null && digest !== wanted
  if (progress?.revision !== revision || isForeign) return undefined
  return progress.phase === 'applied' && programs === 'missing' ? 'activated' : progress.phase
}

/** What a rollout counts of the nodes that it went to first. */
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
  must(3, counts.nodes === there.length, `${address} counts ${counts.nodes} of ${there.length} in its cohort`)
  must(
    3,
    counts.applied === applied,
    `${address} counts ${counts.applied} of ${applied} applied in its cohort`,
  )
}

/** Whether a node that counts rejects what is committed; undefined until that is settled. */
function isRejected(state: KernelState, group: ActorRecord<'group'>): boolean | undefined {
  const { name, tracked } = contextOf(group)
  const rollout = tracked === null ? undefined : state.get(rolloutAddress(name, tracked))
  if (rollout === undefined || !isIn(rollout, 'tracked')) return undefined
  const wanted = contextOf(rollout)
  return followersOf(state, name).some(one => phaseIn(one, wanted) === 'rejected')
}

/** A group is degraded exactly while a node that counts rejects what is committed. */
function checkVerdicts(state: KernelState, unheard: Memory['unheard']): void {
  for (const record of state.list('group')) {
    const { name, tracked, revisions } = contextOf(record)
    const rejected = isRejected(state, record)
    must(
      5,
      rejected !== false || !isIn(record, 'degraded'),
      `${name} is degraded, and no node rejects ${tracked}`,
    )
    if (rejected !== true || !isIn(record, 'steady')) {
      unheard.delete(name)
      continue
    }
    const isTakenBack = revisions[0]?.revision !== tracked
    if (isTakenBack && state.position.foldVersion < SINCE.degradedOutlastsUndo) unheard.add(name)
    must(5, unheard.has(name), `${name} is steady, and a node rejects ${tracked}`)
  }
}

const HOLDING = ['compiling', 'admitting', 'rolling'] as const

/** The job that holds a lock, and those that wait for it, in the order in which they get it. */
function lineOf({ holder, queue }: LockContext): readonly string[] {
  return holder === null ? queue : [holder, ...queue]
}

function checkLocks(state: KernelState, memory: Memory['locks']): void {
  for (const record of state.list('lock')) {
    const lock = contextOf(record)
    const { holder, resource, queue } = lock
    const line = lineOf(lock)
    const before = memory.get(resource) ?? []
    const stayed = before.filter(job => line.includes(job))
    must(
      9,
      stayed.every((job, index) => line[index] === job),
      `${resource}: a job overtook the waiting jobs`,
    )
    memory.set(resource, line)
    must(9, (holder !== null) === isIn(record, 'held'), `${resource} is held and free`)
    for (const job of line) {
      const found = state.get(`job/${job}` as ActorRecord['address'])
      must(9, found !== undefined && !isDone(found), `${resource} is held or awaited by ${job}, which ended`)
    }
    must(
      9,
      new Set(queue).size === queue.length && !queue.includes(holder ?? ''),
      `${resource} is awaited twice`,
    )
  }
  for (const record of state.list('group')) {
    const { name, candidate, holder } = contextOf(record)
    if (candidate === null || isDone(record)) continue
    const owner = contextOf(state.get(lockAddress(`group/${name}`)) ?? record).holder
    must(9, owner === holder, `${holder} rolls out to ${name}, which ${owner} holds`)
  }
  for (const record of state.list('job')) {
    const { id, kind, locks, outcomes, onFailure } = contextOf(record)
    if (kind === 'rollback' || !HOLDING.some(name => isIn(record, name))) continue
    const isReleasing = state.position.foldVersion >= SINCE.groupsReleasedEarly && onFailure === 'keep'
    const ended =
      isReleasing && isIn(record, 'rolling') ? outcomes.filter(one => one.outcome !== 'pending') : []
    for (const resource of locks) {
      if (ended.some(({ group }) => resource === `group/${group}`)) continue
      const lock = state.get(lockAddress(resource))
      const holder = lock === undefined ? null : contextOf(lock).holder
      must(9, holder === id, `${id} continues without ${resource}, which ${holder} holds`)
    }
  }
}

/** A commit that its policy may not have made. Restored content is committed without asking. */
function checkCommit(state: KernelState, { data }: Output): void {
  const { group, revision, kind } = data as { group: string; revision: number; kind: string }
  if (kind === 'rollback' || kind === 'restore' || kind === 'adopted') return
  // The job that waited next may have deleted the group in the very same record.
  const owner = state.get(groupAddress(group))
  if (owner === undefined || isDone(owner)) return
  const record = state.get(rolloutAddress(group, revision))
  must(3, record !== undefined, `${group} committed ${revision} without a rollout`)
  if (record === undefined) return
  const { policy } = contextOf(record)
  const followers = followersOf(state, group)
  const phaseOf = ({ progress }: SubscriptionContext) =>
    progress?.revision === revision ? progress.phase : 'pending'
  if (policy?.chart === 'policy:strong@1') {
    const missing = followers.filter(one => !['staged', 'activated', 'applied'].includes(phaseOf(one)))
    must(
      3,
      missing.length === 0,
      `strong committed ${group}@${revision} without ${missing.map(one => one.node).join()}`,
    )
    return
  }
  if (policy?.chart.startsWith('policy:eventual@') !== true) {
    const ran = followers.some(one => phaseOf(one) === 'applied')
    return must(3, ran || followers.length === 0, `${group} committed ${revision}, which no node has applied`)
  }
  // Nodes without a program have nothing to say, where others have some.
  const isProgramKnown = followers.some(({ programs = 'none' }) => programs !== 'none')
  const asked = isProgramKnown ? followers.filter(({ programs }) => programs !== 'none') : followers
  const voters = asked.filter(
    one => !one.offline || ['staged', 'activated', 'applied', 'rejected'].includes(phaseOf(one)),
  )
  const applied = asked.filter(one => !one.offline && phaseOf(one) === 'applied').length
  const { quorum, floor } = policy?.options ?? {}
  must(
    3,
    asked.length === 0 || (isQuorum(applied, voters.length, quorum) && isFloor(applied, asked.length, floor)),
    `eventual committed ${group}@${revision} with ${applied} of ${voters.length}`,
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

/** When every node answered and every deadline passed, nothing is left over. */
export function checkEnd(state: KernelState): void {
  for (const record of state.list('job'))
    must(1, isDone(record), `${record.address} never ends: ${JSON.stringify(record.snapshot.value)}`)
  for (const record of state.list('lock')) must(1, isIn(record, 'free'), `${record.address} is still held`)
  must(1, state.effectCount() === 0, 'the outbox is not empty')
  const cluster = state.list('cluster')[0]
  if (cluster !== undefined) must(1, contextOf(cluster).waiting.length === 0, 'jobs wait at an open gate')
  for (const record of state.list('sub')) {
    const { group } = contextOf(record)
    must(1, state.get(groupAddress(group)) !== undefined, `${record.address} outlived its group`)
  }
}

function must(promise: number, holds: boolean, what: string): void {
  if (!holds) throw new Broken(promise, what)
}
