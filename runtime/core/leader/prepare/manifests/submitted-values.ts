// A job's versions show only the ConfigSets that it changed. One blob records the rest of what its manifests declared.

import { jobAddress } from '../../../../../actors/domain/addresses.ts'
import type { JobContext, JobInput } from '../../../../../actors/job/context.ts'
import type { Blob } from '../../../../journal/journal.ts'
import { contextAt } from '../../../kernel/actor-record.ts'
import type { StateView } from '../../../kernel/kernel-state.ts'
import { canonicalForm, mapInBlob } from '../../../manifest/canonical-entries.ts'
import type { Entries, ManifestDocument } from '../../../manifest/manifest-document.ts'
import { editTo, versionOfJob, versionsAt } from '../../job-scope.ts'
import type { Preparation, ValueReading } from '../../preparation.ts'
import { type Merged, undeclaredKeys } from './merge-edits.ts'
import { undoneBy } from './layer-state.ts'

/** The stored form of one manifest. */
export type SubmittedSet = {
  /** The head after the job was accepted. */
  readonly version: number
  /** Turns that version into the manifest. Values keep their sealed form. */
  readonly edit?: { readonly set: Entries; readonly remove: readonly string[] }
  /** The rejected keys that the job left out. */
  readonly skipped?: readonly string[]
}

export type SubmissionRecord = {
  readonly sets: Readonly<Record<string, SubmittedSet>>
  /** The declared groups whose layers the job does not change. If an undo keeps those out, this has the undone job. */
  readonly groups: Readonly<Record<string, string | null>>
}

/** `versioned` lists the paths that get a new version, and the groups that get new layers. */
export function recordSubmission(
  preparation: Preparation,
  { merges, layers, declared }: Merged & { readonly declared: readonly ManifestDocument[] },
  versioned: ReadonlySet<string>,
): { readonly field: Pick<JobInput, 'submitted'>; readonly blobs: readonly Blob[] } {
  const sets = [...merges].flatMap(([path, merge]): [string, SubmittedSet][] => {
    const [keys, skipped] = [undeclaredKeys(merge), merge.skipped.map(({ key }) => key)]
    if (versioned.has(path) && keys.length + skipped.length === 0) return []
    const set = {
      version: merge.base + Number(versioned.has(path)),
      ...(keys.length > 0 && { edit: editTo(merge.last, keys) }),
      ...(skipped.length > 0 && { skipped }),
    }
    return [[path, set]]
  })
  const groups = declared
    .filter(one => one.kind === 'Group')
    .flatMap(({ name }) =>
      versioned.has(name) ? [] : [[name, undoneBy(preparation.view, layers.kept.get(name)) ?? null] as const],
    )
  if (sets.length + groups.length === 0) return { field: {}, blobs: [] }
  const record: SubmissionRecord = { sets: Object.fromEntries(sets), groups: Object.fromEntries(groups) }
  const { digest, bytes } = canonicalForm(record)
  return { field: { submitted: digest }, blobs: [{ digest, bytes }] }
}

type Listing = { readonly paths: readonly string[]; readonly groups: readonly string[] }

/** Names every ConfigSet and group of the manifests. The journal stores one such blob until the files change. */
export function recordListing(documents: readonly ManifestDocument[]): {
  readonly field: Pick<JobInput, 'listed'>
  readonly blobs: readonly Blob[]
} {
  const listing: Listing = {
    paths: documents.flatMap(one => (one.kind === 'ConfigSet' ? one.path : [])),
    groups: documents.flatMap(one => (one.kind === 'Group' ? one.name : [])),
  }
  const { digest, bytes } = canonicalForm(listing)
  return { field: { listed: digest }, blobs: [{ digest, bytes }] }
}

/** Every ConfigSet and group that a job declared or edited. */
export interface Submission {
  /** Undefined for a ConfigSet that `plainSubmittedSet` describes. */
  readonly sets: ReadonlyMap<string, SubmittedSet | undefined>
  /** As in `SubmissionRecord`. */
  readonly groups: ReadonlyMap<string, string | null>
}

/** Reads no actor, so the result stays valid while other jobs change the ConfigSets. */
export function submissionOf({ blob }: Pick<ValueReading, 'blob'>, job: JobContext): Submission {
  const listing = job.listed && (mapInBlob(blob(job.listed)) as Listing)
  const recorded = job.submitted && (mapInBlob(blob(job.submitted)) as SubmissionRecord)
  const paths = [...(listing?.paths ?? []), ...job.touched, ...(job.edits ?? []).map(({ path }) => path)]
  const groups = [...(listing?.groups ?? []), ...job.relayered]
  return {
    sets: new Map([
      ...paths.map(path => [path, undefined] as const),
      ...Object.entries(recorded?.sets ?? {}),
    ]),
    groups: new Map([
      ...groups.map(name => [name, null] as const),
      ...Object.entries(recorded?.groups ?? {}),
    ]),
  }
}

/** Describes a ConfigSet that equals one of its versions. The version is 0 if it is no longer known. */
export function plainSubmittedSet(view: StateView, job: JobContext, path: string): SubmittedSet {
  // A settled manifest, or an edit that repeats the head, has no version of its own.
  const own =
    versionOfJob(view, job.id, path) ??
    versionsAt(view, path).find(
      one =>
        one.atMs <= job.createdAtMs &&
        (contextAt(view, jobAddress(one.job))?.createdSeq ?? 0) < job.createdSeq,
    )
  return { version: own?.version ?? 0 }
}
