import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import {
  anyValue,
  array,
  boolean,
  digest,
  type Infer,
  integer,
  mapOf,
  narrow,
  nullable,
  object,
  oneOf,
  opaque,
  ref,
  text,
  time,
} from '../manifest/json-schema.ts'
import type { EntryDiff } from './diff-views.ts'
import { type GroupOutcome, type JobState, type PublishedRequest, versionEffects } from './job-views.ts'
import { originSchema } from './promotion-views.ts'

const running = { version: integer, groups: array(text()) }

const runningGroups = object(running, {
  plus: {
    ...array(integer),
    description:
      'present if the running values differ from `version`. It lists the later versions that contributed, if any',
  },
})
/** Groups that run a version of a path other than the head. */
export interface RunningView extends Infer<typeof runningGroups> {}

export const configSetRowSchema = object({ path: text(), version: integer, keys: integer })
export interface ConfigSetRow extends Infer<typeof configSetRowSchema> {}

export const keySchema = object(
  { path: text(), key: text(), value: anyValue, version: integer, updatedAt: time, by: text() },
  {
    /** Omitted if every group runs this value. `value` is omitted if that version lacks the key. */
    running: array(object(running, { value: anyValue })),
    warning: text('a warning that explains why this value should be changed'),
  },
)
export interface KeyView extends Infer<typeof keySchema> {}

export const pathPageSchema = object(
  {
    path: text(),
    version: integer,
    labels: mapOf(text()),
    updatedAt: time,
    by: text(),
    items: array(object({ key: text(), value: anyValue })),
    next: nullable(text('the cursor for the next page')),
  },
  {
    /** Omitted if every group runs this version. */
    running: array(runningGroups),
    /**
     * With `running`, the versions that groups run or are about to run, newest first. An edit starts from one of them.
     */
    startsFrom: {
      ...array(runningGroups),
      description: 'the versions that an edit can be based on, newest first',
    },
    /** For a head in a Namespace, the required approvals and the path of its schema. */
    rules: object(
      { approvals: integer },
      { schema: text('the path of the schema that validates this ConfigSet') },
    ),
    /** Omitted if empty, and for an earlier version. */
    edited: {
      ...array(object({ key: text(), op: oneOf('added', 'changed', 'removed') })),
      description: 'the first 1,000 keys that differ from the last manifest',
    },
    unrecorded: { ...boolean, description: 'true if no manifest is recorded for the ConfigSet' },
    /** Omitted if empty. */
    warnings: { ...mapOf(text()), description: 'warnings by key, for values that should be changed' },
  },
)

/** Holds all entries. The API returns one page of them, as `items` and `next`. */
export interface PathView extends Omit<Infer<typeof pathPageSchema>, 'items' | 'next'> {
  readonly entries: Readonly<Record<string, CborValue>>
}

export const historySchema = object(
  {
    path: text(),
    version: integer,
    digest,
    keys: integer,
    sizeBytes: integer,
    deleted: boolean,
    at: time,
    by: text(),
    job: text(),
  },
  {
    /** With `changes`, the first few of the `changed` keys. Absent if the previous version is no longer retained. */
    changes: array(ref<EntryDiff>('EntryDiff')),
    changed: integer,
    ...versionEffects,
    request: ref<PublishedRequest>('PublishedRequest'),
    promotedFrom: {
      ...originSchema,
      description: 'the ConfigSet version that the changes were promoted from',
    },
    /** Set only with `changes`. */
    message: text('the change message, available while the job is retained'),
    /** With `changes`, the job's outcome while it is retained. */
    outcome: object(
      { state: narrow<JobState>(text()), groups: array(opaque<GroupOutcome>()) },
      { reason: text(), undone: { ...boolean, description: 'whether a later version undid this one' } },
    ),
  },
)
export interface HistoryView extends Infer<typeof historySchema> {}
