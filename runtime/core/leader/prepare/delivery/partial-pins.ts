/*
 * A path's head has the changes of every accepted job, but a group may receive only some of them. For example:
 *
 *     version  edit            job                 staging   production
 *     1        pool=1 flag=on  committed           1         1
 *     2        pool=2          soaking in staging  2         1
 *     3        flag=off        urgent              3         1 plus 3: pool=1 flag=off
 *
 * Production gets a partial pin: its own entries with the keys of job 3. When job 2 arrives, it reaches the head.
 */
import { type JobContext, outcomeIn } from '../../../../../actors/job/context.ts'
import { jobAddress } from '../../../../../actors/domain/addresses.ts'
import type { Digest } from '../../../../../actors/domain/canonical/digest.ts'
import { includesVersion, type Pin } from '../../../../../actors/domain/revision.ts'
import type { Blob } from '../../../../journal/journal.ts'
import { contextAt, liveContextAt } from '../../../kernel/actor-record.ts'
import type { StateView } from '../../../kernel/kernel-state.ts'
import { canonicalForm } from '../../../manifest/canonical-entries.ts'
import { changedKeys } from '../../../manifest/edit-entries.ts'
import type { Entries } from '../../../manifest/manifest-document.ts'
import { groupsBehindHead, heldChange } from '../versions/baseline.ts'
import { failedNeighbors, hasValue } from './batches.ts'
import { overwrittenValues } from '../versions/busy-keys.ts'
import { editedKeys, writerOf } from '../versions/patches.ts'
import { pinnedEntries } from '../../committed-values.ts'
import { declaredSet, versionOfKey } from '../versions/documents-to-changes.ts'
import {
  type Change,
  changeOfJob,
  declaredChange,
  includesUnnamed,
  jobsChanging,
  mayStillDeliver,
  names,
  unionOf,
  versionOfJob,
  versionsAt,
  withValuesOf,
} from '../../job-scope.ts'
import type { Preparation } from '../../preparation.ts'
import { groupNamed, groupsLayering } from '../../state-queries.ts'

/** What the job that is being compiled may deliver. */
export interface Delivery {
  readonly job: Pick<
    JobContext,
    | 'id'
    | 'createdSeq'
    | 'immediate'
    | 'groupValues'
    | 'isGoingBack'
    | 'passesSchemas'
    | 'ignoresRequests'
    | 'skipsRejected'
  >
  changeOf(path: string): Change | undefined
  /** Whether a group also receives the changes of another open job, which then needs no rollout of its own. */
  readonly carries?: (job: JobContext, group: string) => boolean
  /** What a new job itself declares, without the changes that it takes over. */
  readonly declared?: ReadonlyMap<string, Change & { readonly entries: Entries }>
  /** Open jobs that this job ends in the same record. */
  readonly ended?: ReadonlySet<string>
}

interface Choice {
  readonly pin: Pin
  readonly isBatch: boolean
}

/** Chooses the pins of one plan, and collects the entries of those that are partial. */
export class PartialPins {
  /** The open jobs that a new group must join. */
  readonly joins = new Map<string, { readonly job: JobContext; readonly group: string }>()
  /** The groups whose pins carry values of queued jobs. */
  readonly batches = new Set<string>()
  readonly #preparation: Preparation
  readonly #delivery: Delivery
  readonly #entries: Map<Digest, Entries>
  readonly #blobs = new Map<Digest, Blob>()
  readonly #pins = new Map<string, Choice>()
  readonly #others = new Map<string, readonly JobContext[]>()

  /** @param declared The entries of the heads that are not stored yet. */
  constructor(preparation: Preparation, delivery: Delivery, declared: readonly Entries[]) {
    this.#preparation = preparation
    this.#delivery = delivery
    this.#entries = new Map(declared.map(entries => [canonicalForm(entries).digest, entries]))
  }

  get blobs(): readonly Blob[] {
    return [...this.#blobs.values()]
  }

  entriesOf(digest: Digest): Entries | undefined {
    return this.#entries.get(digest)
  }

  /** Implements `Desired.pinFor`. */
  readonly pinFor = (group: string, path: string, running: Pin, newest: Pin): Pin => {
    const restored = this.#delivery.job.groupValues?.find(
      one => one.path === path && one.groups.includes(group),
    )
    if (restored !== undefined) return this.#withGroupValues(path, running, newest, restored.digest)
    const head = this.ownHead(path, newest, running)
    if (running.digest === head.digest) return head
    const { view } = this.#preparation
    const pending = this.#otherJobsAt(path).filter(job => mayStillDeliver(view, job, group))
    const joining = pending.filter(job => this.#delivery.carries?.(job, group))
    const failed = failedNeighbors(view, this.#delivery.job, group).flatMap(({ pins }) => pins[path] ?? [])
    const key = JSON.stringify([
      path,
      running,
      failed,
      [pending, joining].map(all => all.map(({ id }) => id)),
    ])
    const { pin, isBatch } =
      this.#pins.get(key) ?? this.#choose(path, running, head, pending, joining, failed)
    this.#pins.set(key, { pin, isBatch })
    if (isBatch) this.batches.add(group)
    return pin
  }

  /**
   * Returns a group's first pin of a path. It lacks the changes that are still on their way through `upstream`.
   * The group must join their jobs to receive them.
   */
  firstPinFor(group: string, upstream: readonly string[], path: string, head: Pin): Pin {
    const { view } = this.#preparation
    const passing =
      upstream.length === 0 ? [] : this.#otherJobsAt(path).filter(job => canExtendDownstream(job, upstream))
    const behind = passing.flatMap(job => job.groups.filter(name => mayStillDeliver(view, job, name)))
    // While the job waited, an upstream group may have rolled back a later change, or begun its soak.
    const hasWaited = this.#delivery.job.createdSeq !== Infinity
    const held = hasWaited ? groupsBehindHead(view, path).filter(name => upstream.includes(name)) : []
    const [oldest] = [
      ...[...behind, ...held].flatMap(name => groupNamed(view, name)?.committed?.pins[path] ?? []),
      ...passing.flatMap(job => (job.groups.includes(group) ? pinBefore(view, job, path) : [])),
    ].sort((a, b) => a.version - b.version)
    if (oldest === undefined) return head
    for (const job of passing)
      if (!job.groups.includes(group) || outcomeIn(job.outcomes, group)?.reason === 'group-deleted')
        this.joins.set(`${job.id} ${group}`, { job, group })
    return this.#choose(path, oldest, head, passing, []).pin
  }

  /** With `skipsRejected`, removes from a group's first pin of a path the values that another group holds back. */
  withoutHeldValues(path: string, first: Pin): Pin {
    if (this.#delivery.job.skipsRejected !== true) return first
    const own = this.#delivery.changeOf(path) ?? { keys: new Set() }
    const entries = groupsLayering(this.#preparation.view, path).reduce((all, group) => {
      const running = group.committed?.pins[path]
      if (running === undefined) return all
      const held = [...(heldChange(this.#preparation, group, path).keys ?? [])]
      return withValuesOf(
        all,
        this.#load(running),
        held.filter(key => !names(own, key)),
      )
    }, this.#load(first))
    return this.restoredPin(path, entries, first, first)
  }

  /** Returns the head, with the job's own values in place of those that queue behind it. */
  ownHead(path: string, head: Pin, running?: Pin): Pin {
    const job = contextAt(this.#preparation.view, jobAddress(this.#delivery.job.id))
    const own = job?.ownVersions?.find(one => one.path === path)
    if (job === undefined || own === undefined) return head
    const declared = this.#load(head)
    const { keys, entries } = overwrittenValues(this.#preparation, job, path, declared)
    // A scope without a list still names the keys that an undo or an urgent change has taken from it.
    const isInexact = job.narrowedBy !== undefined && this.#delivery.changeOf(path)?.keys === undefined
    const open = isInexact && running ? changedKeys(this.#load(running), declared) : undefined
    const restored = withValuesOf(
      declared,
      entries,
      keys.filter(key => open?.has(key) ?? true),
    )
    const stored = declaredSet(this.#preparation, path)
    const later = [...changedKeys(entries, restored)].map(key => versionOfKey(stored, key))
    const plus = [...new Set([...(running?.plus ?? []), ...later])]
      .filter(one => one > own.version)
      .sort((a, b) => a - b)
    return this.pinOf(path, restored, own, plus)
  }

  #otherJobsAt(path: string): readonly JobContext[] {
    const { job, ended } = this.#delivery
    const others =
      this.#others.get(path) ??
      jobsChanging(this.#preparation.view, path).filter(({ id }) => id !== job.id && ended?.has(id) !== true)
    this.#others.set(path, others)
    return others
  }

  #choose(
    path: string,
    running: Pin,
    head: Pin,
    pending: readonly JobContext[],
    joining: readonly JobContext[],
    failed: readonly Pin[] = [],
  ): Choice {
    const [committed, declared] = [this.#load(running), this.#load(head)]
    const differing = [...changedKeys(committed, declared)]
    const mayDeliver = this.#keyTest(path, declared, pending, joining, failed)
    const [delivered, withheld] = [differing.filter(mayDeliver), differing.filter(key => !mayDeliver(key))]
    const isBatch = joining.length > 0 && !delivered.every(this.#keyTest(path, declared, pending, [], failed))
    if (withheld.length === 0) return { pin: head, isBatch }
    if (delivered.length === 0) return { pin: running, isBatch }
    const entries = withValuesOf(declared, committed, withheld)
    const versions = [...(running.plus ?? []), ...this.#versionsOf(path, head, declared, delivered, joining)]
    const plus = [...new Set(versions)].filter(one => one > running.version).sort((a, b) => a - b)
    return { pin: this.pinOf(path, entries, running, plus), isBatch }
  }

  #withGroupValues(path: string, running: Pin, head: Pin, digest: Digest): Pin {
    const [committed, values] = [this.#load(running), this.#load({ version: 0, digest })]
    const { job } = this.#delivery
    const keys = this.#delivery.changeOf(path)?.keys ?? editedKeys(this.#preparation.view, job.id, path) ?? []
    return this.restoredPin(path, withValuesOf(committed, values, [...keys]), running, head)
  }

  /** Returns the pin of entries from which a change was removed in one group. */
  restoredPin(path: string, entries: Entries, running: Pin, head: Pin): Pin {
    const { digest } = canonicalForm(entries)
    if (digest === running.digest) return running
    const versions = versionsAt(this.#preparation.view, path)
    const same = versions.find(one => one.digest === digest && !one.deleted)
    if (same !== undefined) return { version: same.version, digest }
    // A downstream group must not take this pin as evidence for the head's values.
    const declared = this.#load(head)
    const lacking = [...changedKeys(entries, declared)].flatMap(
      key => writerOf(this.#preparation, path, [key], [declared])?.version ?? [],
    )
    const version = Math.min(running.version, ...lacking.map(one => one - 1))
    const plus = versions
      .map(one => one.version)
      .filter(one => one > version && includesVersion(running, one) && !lacking.includes(one))
    return this.pinOf(path, entries, { ...running, version }, plus.toReversed())
  }

  /** Returns a pin for entries that derive from a running pin. It is partial unless a version declares them. */
  pinOf(path: string, entries: Entries, running: Pin, plus: readonly number[]): Pin {
    const { bytes, digest } = canonicalForm(entries)
    const newest = versionsAt(this.#preparation.view, path).find(({ version }) => version === plus.at(-1))
    if (newest?.digest === digest && !newest.deleted) return { version: newest.version, digest }
    this.#entries.set(digest, entries)
    this.#blobs.set(digest, { digest, bytes, like: running.digest })
    return { version: running.version, digest, ...(plus.length > 0 && { plus }) }
  }

  #keyTest(
    path: string,
    head: Entries,
    pending: readonly JobContext[],
    joining: readonly JobContext[],
    failed: readonly Pin[],
  ) {
    const { job } = this.#delivery
    const own = this.#delivery.changeOf(path) ?? { keys: new Set() }
    if (job.immediate !== undefined) return (key: string): boolean => names(own, key)
    const joined = new Set(joining)
    const changeOf = (one: JobContext): Change => changeOfJob(this.#preparation, one, path)
    const delivering = unionOf([own, ...joining.map(changeOf)])
    const waiting = pending.filter(one => !joined.has(one))
    const reserved = unionOf(waiting.map(changeOf))
    // Two jobs name one key only if the later one repeats the value. The value then belongs to the earlier job.
    const earlier = unionOf(waiting.filter(one => one.createdSeq <= job.createdSeq).map(changeOf))
    return (key: string): boolean =>
      names(delivering, key)
        ? !names(earlier, key)
        : !names(reserved, key) &&
          includesUnnamed(delivering, head, key) &&
          !failed.some(pin => hasValue(this.#preparation, pin, head, key))
  }

  /** Returns the versions that last changed these keys. A removed key has none, and counts as its job's change. */
  #versionsOf(
    path: string,
    head: Pin,
    declared: Entries,
    keys: readonly string[],
    joining: readonly JobContext[],
  ): readonly number[] {
    const stored = declaredSet(this.#preparation, path)
    const unstored = changedKeys(stored.entries, declared)
    const ownVersion = versionOfJob(this.#preparation.view, this.#delivery.job.id, path)?.version
    const own = ownVersion ?? head.version
    // A queued write may have overwritten the job's value, and later versions of other keys are not the job's.
    const { ownVersions } = contextAt(this.#preparation.view, jobAddress(this.#delivery.job.id)) ?? {}
    const written = ownVersions?.find(one => one.path === path)?.version ?? head.version
    const removalOf = (key: string): number | undefined => {
      const job = joining.find(one => names(changeOfJob(this.#preparation, one, path), key))
      if (job !== undefined) return versionOfJob(this.#preparation.view, job.id, path)?.version
      // A retry has no version, and the head may be that of another stopped job.
      return ownVersion ?? writerOf(this.#preparation, path, [key], [declared])?.version
    }
    const versions = keys.map(key =>
      unstored.has(key) ? written : versionOfKey(stored, key) || (removalOf(key) ?? own),
    )
    if (this.#delivery.job.immediate === undefined) return versions
    // The group also has a version whose keys all got newer values. That version's job may still wait for it.
    const { view } = this.#preparation
    const change = this.#delivery.changeOf(path) ?? { keys: new Set() }
    const overwritten = versionsAt(view, path).filter(({ job: id, version }) => {
      const job = version < own ? liveContextAt(view, jobAddress(id)) : undefined
      const theirs = job && declaredChange(this.#preparation, job, path).keys
      return theirs !== undefined && [...theirs].every(key => names(change, key))
    })
    return [...versions, ...overwritten.map(({ version }) => version), own]
  }

  #load(pin: Pin): Entries {
    return this.#entries.get(pin.digest) ?? pinnedEntries(this.#preparation, pin)
  }
}

function pinBefore(view: StateView, job: JobContext, path: string): readonly Pin[] {
  const own = versionOfJob(view, job.id, path)?.version ?? 0
  return versionsAt(view, path)
    .filter(({ version, deleted }) => version === own - 1 && !deleted)
    .map(({ version, digest }) => ({ version, digest }))
}

/** A job that started before fold version 16 cannot take another group. */
function canExtendDownstream(job: JobContext, upstream: readonly string[]): boolean {
  const canGrow = job.outcomes.length === 0 || job.hasOwnWaits === true
  const isRegular = job.kind === 'apply' && job.skipsWait !== true && job.isGoingBack !== true
  return canGrow && isRegular && upstream.some(group => job.groups.includes(group))
}
