import type { ConfigSetRow, HistoryView } from '../../contract/views.ts'
import { configSetRowSchema, historySchema, keySchema, pathPageSchema } from '../../contract/config-views.ts'
import type { DocumentText } from '../../manifest/document-kind.ts'
import { closed } from '../../manifest/json-schema.ts'
import { ENTRIES_MAX } from '../../manifest/manifest-bounds.ts'
import type { ConfigSetDocument } from '../../manifest/manifest-document.ts'
import type { Column } from '../column.ts'
import { defineKind } from '../kind.ts'
import { entriesFromSchema, UNREAD_ENTRIES_FROM } from './entries-from.ts'

/** `checkEntries` validates keys and values, because a schema cannot express those rules. */
const entries = {
  type: 'object',
  maxProperties: ENTRIES_MAX,
  description:
    'The key-value pairs. A key is a single-line string, and a value is any JSON value. { "$secret": "…" } is an opaque reference to an external secret. { "$flag": … } is a feature flag in the format of flagd.',
}

/** The entries at a path. They are read and written per key, so the kind has custom routes: `config/{path}/{key}`. */
export const configSet = defineKind<ConfigSetRow>({
  kind: 'ConfigSet',
  singular: 'configset',
  plural: 'configsets',
  namedBy: 'path',
  spec: closed({}, { entries, entriesFrom: entriesFromSchema }),
  read: ({
    name: path,
    labels,
    spec,
    origin,
  }: DocumentText<Partial<Pick<ConfigSetDocument, 'entries'>>>) => ({
    kind: 'ConfigSet',
    path,
    labels,
    entries: spec.entries ?? {},
    origin,
  }),
  check(document: ConfigSetDocument, checks, { spec }) {
    if ('entriesFrom' in spec) return [UNREAD_ENTRIES_FROM]
    if (!('entries' in spec)) return [{ pointer: '/spec', message: 'expected the field "entries"' }]
    return checks.entries(document.entries, ['spec', 'entries'])
  },
  components: {
    ConfigSet: configSetRowSchema,
    History: historySchema,
    Key: keySchema,
    Path: pathPageSchema,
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
