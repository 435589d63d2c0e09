// A job's versions show only the ConfigSets that it changed. One blob records the rest of what its manifests declared.

import { jobAddress } from '../../../../../actors/domain/addresses.ts'
import type { JobContext, JobInput } from '../../../../../actors/job/context.ts'
import type { Blob } from '../../../../journal/journal.ts'
import { contextAt } from '../../../kernel/actor-record.ts'
import { canonicalForm, mapInBlob } from '../../../manifest/canonical-entries.ts'
import type { Entries } from '../../../manifest/manifest-document.ts'
import { NO_ENTRIES } from '../../../planner/observed.ts'
import { editTo, versionOfJob, versionsAt } from '../../job-scope.ts'
import type { Preparation, ValueReading } from '../../preparation.ts'
import { recordedEntries } from './manifest-records.ts'
import { type Merges, undeclaredKeys } from './merge-edits.ts'

/** The stored form of one manifest. */
export type SubmittedSet = {
  /** The head after the job was accepted. */
  readonly version: number
  /** Turns that version into the manifest. Values keep their sealed form. */
  readonly edit?: { readonly set: Entries; readonly remove: readonly string[] }
  /** The rejected keys that the job left out. */
  readonly skipped?: readonly string[]
}

/** `versioned` lists the paths that get a new version. */
export function recordSubmission(
  preparation: Preparation,
  merges: Merges,
  versioned: ReadonlySet<string>,
): { readonly field: Pick<JobInput, 'submitted'>; readonly blobs: readonly Blob[] } {
  const sets = [...merges].flatMap(([path, merge]): [string, SubmittedSet][] => {
    const [keys, skipped] = [undeclaredKeys(merge), merge.skipped.map(({ key }) => key)]
    if (versioned.has(path) && keys.length + skipped.length === 0) return []
    const set = {
      version: merge.base + Number(versioned.has(path)),
      ...(keys.length > 0 && { edit: editTo(recordedEntries(preparation, path) ?? NO_ENTRIES, keys) }),
      ...(skipped.length > 0 && { skipped }),
    }
    return [[path, set]]
  })
  if (sets.length === 0) return { field: {}, blobs: [] }
  const { digest, bytes } = canonicalForm(Object.fromEntries(sets))
  return { field: { submitted: digest }, blobs: [{ digest, bytes }] }
}

/** Returns every ConfigSet that a job declared or edited, by path. The version is 0 if it is no longer known. */
export function submittedSets(
  { view, blob }: ValueReading,
  job: JobContext,
): ReadonlyMap<string, SubmittedSet> {
  const paths = [...job.touched, ...(job.edits ?? []).map(({ path }) => path)]
  // An edit that repeats the head has no version of its own.
  const headAtAcceptance = (path: string): number | undefined =>
    versionsAt(view, path).find(
      one =>
        one.atMs <= job.createdAtMs &&
        (contextAt(view, jobAddress(one.job))?.createdSeq ?? 0) < job.createdSeq,
    )?.version
  const recorded = job.submitted === undefined ? {} : mapInBlob(blob(job.submitted))
  return new Map([
    ...paths.map(
      path =>
        [
          path,
          { version: versionOfJob(view, job.id, path)?.version ?? headAtAcceptance(path) ?? 0 },
        ] as const,
    ),
    ...Object.entries(recorded as Readonly<Record<string, SubmittedSet>>),
  ])
}
