// Finds the undos and rollbacks of a path in its retained versions and revisions. It reads no values.

import type { VersionEntry } from '../../../../actors/configset/statechart.ts'
import { jobAddress } from '../../../../actors/domain/addresses.ts'
import type { Digest } from '../../../../actors/domain/canonical/digest.ts'
import type { Pin } from '../../../../actors/domain/revision.ts'
import type { GroupContext } from '../../../../actors/group/context.ts'
import { contextAt } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { versionsAt } from '../../../core/leader/job-scope.ts'
import { groupsLayering } from '../../../core/leader/state-queries.ts'
import { NO_ENTRIES_DIGEST } from '../../../core/planner/observed.ts'
import { mitigationOfJob } from '../../../core/leader/mitigation.ts'

/** Maximum number of reversals per path that a write is compared with. The newest count. */
const REVERSALS_MAX = 50

/** An undo or a rollback, which replaced the entries `discarded` with `restored`. */
export interface Reversal {
  readonly discarded: Digest
  readonly restored: Digest
  /** The undo job, or the group whose rollout was rolled back. */
  readonly by: { readonly job: string } | { readonly group: string }
  /** The job that delivered the discarded entries. Earlier jobs may have set some of them. */
  readonly job: string
  /** The versions that may have set the discarded values, newest first. */
  readonly origins: readonly VersionEntry[]
  /** The entries that were committed afterwards. A value in one of them has returned successfully. */
  readonly committedSince: readonly Digest[]
}

/** Only the newest reversals are built. Groups with the same history have the same `id`. */
interface Found {
  readonly id: string
  readonly atMs: number
  readonly build: () => Reversal
}

/** Returns the newest reversal first. With `group`, returns only that group's own. */
export function reversalsOf(view: StateView, path: string, group?: string): readonly Reversal[] {
  const versions = versionsAt(view, path)
  const groups = groupsLayering(view, path).filter(({ name }) => name === (group ?? name))
  const found = [
    ...(group === undefined ? undoneVersions(view, path, versions, groups) : []),
    ...groups.flatMap(one => rolledBackRevisions(one, path, versions)),
  ].sort((a, b) => b.atMs - a.atMs)
  const distinct = new Map<string, Reversal>()
  for (const { id, build } of found)
    if (distinct.size < REVERSALS_MAX && !distinct.has(id)) distinct.set(id, build())
  return [...distinct.values()]
}

export function entriesDigest({ deleted, digest }: VersionEntry): Digest {
  return deleted ? NO_ENTRIES_DIGEST : digest
}

function undoneVersions(
  view: StateView,
  path: string,
  versions: readonly VersionEntry[],
  groups: readonly GroupContext[],
): readonly Found[] {
  return versions.flatMap((version, index) => {
    const before = versions[index + 1]
    const job = contextAt(view, jobAddress(version.job))
    if (before === undefined || before.deleted || job === undefined || !mitigationOfJob(job).isUndo) return []
    const committedDigests = (): readonly Digest[] =>
      groups.flatMap(({ revisions }) =>
        revisions.flatMap(({ outcome, pins: { [path]: pin } }) =>
          outcome === 'committed' && pin && newestIn(pin) > version.version ? pin.digest : [],
        ),
      )
    const build = (): Reversal => ({
      discarded: entriesDigest(before),
      restored: entriesDigest(version),
      by: { job: job.id },
      job: job.undoes ?? before.job,
      origins: versions.slice(index + 1),
      committedSince: [
        ...new Set(groups.length === 0 ? versions.slice(0, index).map(entriesDigest) : committedDigests()),
      ],
    })
    return { id: String(version.version), atMs: version.atMs, build }
  })
}

function rolledBackRevisions(
  { name, revisions, committed }: GroupContext,
  path: string,
  versions: readonly VersionEntry[],
): readonly Found[] {
  return revisions.flatMap((one, index) => {
    // The jobs of a rejected batch run again alone, which shows the one at fault.
    if (one.batch === 'split') return []
    // Nothing is known against a withdrawn candidate.
    const hasFailed = (one.outcome === 'rolled-back' || one.outcome === 'aborted') && one.isWithdrawn !== true
    if (!hasFailed && one.kind !== 'rollback' && one.kind !== 'restore') return []
    const earlier = revisions.find(({ outcome }, at) => at > index && outcome === 'committed')
    const [discarded, restored] = hasFailed ? [one, earlier] : [earlier, one]
    const [pin, kept] = [discarded?.pins[path], restored?.pins[path]]
    if (discarded === undefined || pin === undefined || pin.digest === kept?.digest) return []
    if (versions.some(({ version, deleted }) => deleted && version === pin.version)) return []
    // The rollback of a new layer is no evidence against the values that the path already had.
    if (kept === undefined && versions.find(({ version }) => version === 1)?.job !== discarded.job) return []
    const build = (): Reversal => ({
      discarded: pin.digest,
      restored: kept?.digest ?? NO_ENTRIES_DIGEST,
      by: one.kind === 'rollback' && !hasFailed ? { job: one.job } : { group: name },
      job: discarded.job,
      origins: versions.filter(({ version }) => version <= newestIn(pin)),
      committedSince: revisions
        .slice(0, index)
        .flatMap(({ outcome, pins }) => (outcome === 'committed' ? (pins[path]?.digest ?? []) : [])),
    })
    const id = [pin.digest, kept?.digest, committed?.pins[path]?.digest].join()
    return { id, atMs: one.atMs, build }
  })
}

function newestIn({ version, plus }: Pin): number {
  return plus?.at(-1) ?? version
}
