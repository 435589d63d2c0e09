import type { Schema } from '../../core/manifest/json-schema.ts'
import { DOCUMENT_BYTES_MAX } from '../../core/manifest/manifest-bounds.ts'
import { isSchema, mapParts } from '../../core/manifest/schema-parts.ts'

/** Leaves room for the other fields of the offer. */
const FORM_BYTES_MAX = DOCUMENT_BYTES_MAX - 16 * 1024

/** Whether an offer can hold the form, if necessary without its descriptions. */
export function isSmallEnough(form: Schema): boolean {
  return sizeOf(withoutDescriptions(form)) <= FORM_BYTES_MAX
}

/** Returns the form unchanged if it fits in an offer, and otherwise without its descriptions. */
export function shrinkToFit(form: Schema): Schema {
  return sizeOf(form) <= FORM_BYTES_MAX ? form : withoutDescriptions(form)
}

function withoutDescriptions({ description: _description, title: _title, ...schema }: Schema): Schema {
  return mapParts(schema, part => (isSchema(part) ? withoutDescriptions(part) : part))
}

function sizeOf(form: Schema): number {
  return Buffer.byteLength(JSON.stringify(form))
}
