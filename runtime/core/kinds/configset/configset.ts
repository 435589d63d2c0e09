import type { HistoryView } from '../../contract/views.ts'
import type { DocumentText } from '../../manifest/document-kind.ts'
import {
  anyValue,
  array,
  boolean,
  closed,
  digest,
  integer,
  mapOf,
  nullable,
  object,
  ref,
  text,
  time,
} from '../../manifest/json-schema.ts'
import { ENTRIES_MAX } from '../../manifest/manifest-bounds.ts'
import type { ConfigSetDocument } from '../../manifest/manifest-document.ts'
import type { Column } from '../column.ts'
import { defineKind } from '../kind.ts'

export interface ConfigSetRow {
  readonly path: string
  readonly version: number
  readonly keys: number
}

/** `checkEntries` validates keys and values, because a schema cannot express those rules. */
const entries = {
  type: 'object',
  maxProperties: ENTRIES_MAX,
  description:
    'The key-value pairs. A key is a single-line string, and a value is any JSON value. { "$secret": "…" } is an opaque reference to an external secret.',
}

/** Groups that run a version other than the head. */
const running = { version: integer, groups: array(text()) }

/** The entries at a path. They are read and written per key, so the kind has custom routes: `config/{path}/{key}`. */
export const configSet = defineKind<ConfigSetRow>({
  kind: 'ConfigSet',
  singular: 'configset',
  plural: 'configsets',
  namedBy: 'path',
  spec: closed({ entries }),
  read: ({ name: path, labels, spec, origin }: DocumentText<Pick<ConfigSetDocument, 'entries'>>) => ({
    kind: 'ConfigSet',
    path,
    labels,
    entries: spec.entries,
    origin,
  }),
  check: (document: ConfigSetDocument, checks) => checks.entries(document.entries, ['spec', 'entries']),
  components: {
    ConfigSet: object({ path: text(), version: integer, keys: integer }),
    History: object(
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
        changes: array(ref('EntryDiff')),
        changed: integer,
        message: text('the change message, available while the job is retained'),
        outcome: object({ state: text(), groups: array(anyValue) }, { reason: text() }),
      },
    ),
    Key: object(
      { path: text(), key: text(), value: anyValue, version: integer, updatedAt: time, by: text() },
      {
        running: array(object(running, { value: anyValue })),
        warning: text('a warning that explains why this value should be changed'),
      },
    ),
    Path: object(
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
        running: array(object(running)),
        startsFrom: {
          ...array(object(running)),
          description: 'the versions that an edit can be based on, newest first',
        },
        rules: object(
          { approvals: integer },
          { schema: text('the path of the schema that validates this ConfigSet') },
        ),
        warnings: { ...mapOf(text()), description: 'warnings by key, for values that should be changed' },
      },
    ),
  },
  nameOf: set => set.path,
  columns: [
    { title: 'PATH', cell: set => set.path },
    { title: 'VERSION', cell: set => set.version },
    { title: 'KEYS', cell: set => set.keys },
  ],
  parts: [],
})

export const historyColumns: readonly Column<HistoryView>[] = [
  { title: 'VERSION', cell: version => version.version },
  { title: 'KEYS', cell: version => version.keys },
  { title: 'BYTES', cell: version => version.sizeBytes },
  { title: 'DELETED', cell: version => version.deleted },
  { title: 'BY', cell: version => version.by },
  { title: 'JOB', cell: version => version.job },
  { title: 'DIGEST', cell: version => version.digest, wide: true },
  { title: 'CREATED', age: 'AGE', cell: version => version.at },
]
