import { BOUND_LABELS_MAX } from '../../../actors/domain/node-labels.ts'
import { NAME_LENGTH_MAX, PATH_LENGTH_MAX } from '../../../actors/domain/names.ts'
import type { DocumentKind } from './document-kind.ts'
import { closed, type Schema, text } from './json-schema.ts'
import { LABELS_MAX, LABEL_LENGTH_MAX } from './manifest-bounds.ts'

export const API_VERSION = 'konorkestra/v1'

const SEGMENT = '[a-z0-9]([a-z0-9._-]{0,126}[a-z0-9])?'

/** Matches `isName`. Error messages use `description`. */
export const nameSchema = {
  ...text(),
  minLength: 1,
  maxLength: NAME_LENGTH_MAX,
  pattern: `^${SEGMENT}$`,
  description: 'Lower-case letters, digits, `-`, `.` and `_`. Starts and ends with a letter or digit.',
} as const

/** Matches `isPath`. */
export const pathSchema = {
  ...text(),
  minLength: 2,
  maxLength: PATH_LENGTH_MAX,
  pattern: `^(/${SEGMENT})+$`,
  description: 'A ConfigSet path: one or more names, each preceded by `/`, for example `/teams/payments`.',
} as const

const ownerSchema = {
  ...pathSchema,
  description:
    'The path of the Namespace whose roles and approval rules apply to this resource, for example `/bank`.',
} as const

const labelsSchema = {
  type: 'object',
  maxProperties: LABELS_MAX,
  propertyNames: nameSchema,
  additionalProperties: { type: 'string', maxLength: LABEL_LENGTH_MAX },
} as const

/** The schema for token labels and group selectors. */
export const nodeLabelsSchema: Schema<Readonly<Record<string, string>>> = {
  ...labelsSchema,
  minProperties: 1,
  maxProperties: BOUND_LABELS_MAX,
}

export function documentSchema({ kind, namedBy, spec, isOwnable }: DocumentKind): Schema {
  const named = { [namedBy]: namedBy === 'name' ? nameSchema : pathSchema }
  return closed({
    apiVersion: { const: API_VERSION },
    kind: { const: kind },
    metadata: closed(named, { labels: labelsSchema, ...(isOwnable === true && { namespace: ownerSchema }) }),
    spec,
  })
}
