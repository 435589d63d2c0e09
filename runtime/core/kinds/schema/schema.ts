import type { SchemaSpec } from '../../governance/vocabulary.ts'
import { closed } from '../../manifest/json-schema.ts'
import { plainKind } from '../plain-kind.ts'

/** A JSON Schema 2020-12 for ConfigSet entries, which Namespaces reference. */
export const schema = plainKind<SchemaSpec>({
  kind: 'Schema',
  plural: 'schemas',
  namedBy: 'path',
  spec: closed({
    schema: { type: 'object', description: 'a JSON Schema 2020-12 for the entries of a ConfigSet' },
  }),
  check: ({ schema: entries }, checks) => checks.schema(entries, ['spec', 'schema']),
  columns: [
    { title: 'KEYS', cell: ({ schema: entries }) => Object.keys(entries['properties'] ?? {}).join(',') },
  ],
})
