import { array, text } from '../manifest/json-schema.ts'

/** Only in responses to writes. */
export const writeWarnings = array(text('a warning about input that is valid but probably a mistake'))
