import { array, boolean, type Infer, integer, mapOf, object, opaque, text } from '../manifest/json-schema.ts'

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
  },
)
/** An RFC 9457 problem document with our extension members. */
export interface Problem extends Infer<typeof problemSchema> {}

/** Only in responses to writes. */
export const writeWarnings = array(text('a warning about input that is valid but probably a mistake'))
