import {
  array,
  boolean,
  type Infer,
  integer,
  mapOf,
  object,
  opaque,
  ref,
  text,
} from '../manifest/json-schema.ts'
import type { DiffView } from './diff-views.ts'

export const problemSchema = object(
  {
    type: { ...text(), format: 'uri-reference', description: 'the page that documents the code' },
    title: text(),
    status: integer,
    detail: text(),
    instance: text(),
    code: text('KONOR_AREA_WHAT'),
    retryable: boolean,
    traceId: text('W3C trace id'),
    errors: array(
      object({ message: text() }, { pointer: text('JSON pointer'), file: text(), line: integer }),
    ),
  },
  {
    help: text("the next step, if it differs from the advice on the code's page"),
    /** Details of this occurrence, such as the changed version or the exceeded limit. */
    details: mapOf(opaque<unknown>()),
    /** From `POST /diff`, the changes of files that need a change request which cannot be submitted. */
    diff: ref<DiffView>('Diff'),
  },
)
/** An RFC 9457 problem document with our extension members. */
export interface Problem extends Infer<typeof problemSchema> {}
